"""Enforces a single session per user for the roles that require it: the newest login wins.

A *login* is a page's claim to be its user's only session. The database assigns each login an
increasing number, its *epoch*, and the highest one wins. Nodes are notified of logins by mesh
frames, and also poll the database, since frames may be lost. Late or duplicate notifications have
no effect.
"""

import asyncio
from collections.abc import Iterable

from zmqchat.chat.sessions.hub import Session
from zmqchat.cluster.cluster import THAW_S, Cluster
from zmqchat.config import Config
from zmqchat.errors import CloseCode, ErrorCode, Limited
from zmqchat.mesh.bus import Bus
from zmqchat.protocol.client_events import Role, iso_time
from zmqchat.protocol.client_frames import re_open_frame
from zmqchat.protocol.mesh_frames import Header, Takeover
from zmqchat.protocol.tokens import Proofs
from zmqchat.store.database import Store
from zmqchat.store.db.records import Login
from zmqchat.store.writer import logins
from zmqchat.tasks import PeriodicTask, Tasks

PUBLISH_DELAYS_S = (0.0, 0.2, 0.8)  # a frame may be lost, so each login is published three times
LOGIN_RECHECK_S = 30.0  # how long an old session can stay open if all three frames are lost


class ExclusiveSessions:
    """The local sessions of users who are limited to a single session."""

    def __init__(self) -> None:
        self._sessions: dict[str, dict[Session, Login]] = {}

    @property
    def users(self) -> list[str]:
        return list(self._sessions)

    def add(self, session: Session, login: Login) -> list[tuple[Session, CloseCode]]:
        """Add a logged-in session; return the sessions to close, possibly including this one."""
        sessions = self._sessions.setdefault(login.user, {})
        sessions[session] = login
        return self.on_login(max(sessions.values(), key=lambda entry: entry.epoch))

    def remove(self, session: Session) -> None:
        sessions = self._sessions.get(session.user, {})
        sessions.pop(session, None)
        if not sessions:
            self._sessions.pop(session.user, None)

    def on_login(self, newest: Login) -> list[tuple[Session, CloseCode]]:
        """Remove and return the sessions superseded by a login, with their close codes."""
        sessions = self._sessions.get(newest.user, {})
        superseded = [
            (session, _close_code(login, newest))
            for session, login in sessions.items()
            if login.epoch < newest.epoch
        ]
        for session, _ in superseded:
            self.remove(session)
        return superseded


def _close_code(older: Login, newest: Login) -> CloseCode:
    is_reconnect = older.session == newest.session  # the same page reconnected; it needs no notice
    return CloseCode.NORMAL if is_reconnect else CloseCode.LOGGED_IN_ELSEWHERE


class SingleSession:
    """Logs sessions in, and closes local sessions that a newer login has replaced.

    ``secret`` is the key for signing the proofs that reconnecting pages use to continue a login.
    """

    def __init__(
        self, store: Store, bus: Bus, cluster: Cluster, config: Config, secret: bytes
    ) -> None:
        self.recheck = PeriodicTask(
            "check for duplicate logins", self._recheck, lambda: LOGIN_RECHECK_S
        )
        self._store = store
        self._bus = bus
        self._cluster = cluster
        self._peers = cluster.peers
        self._single_session_roles = frozenset(filter(config.has_single_session, Role))
        self.proofs = Proofs(secret)
        self._sessions = ExclusiveSessions()
        self._tasks = Tasks()

    async def log_in(self, session: Session, proof: str | None) -> str | None:
        """Log a session in; return a proof that lets its page continue after reconnecting.

        There is no login if the user is allowed multiple sessions, for a standby session, or for a
        returning identity, whose name must not be stored yet. If ``proof`` refers to a superseded
        login, close the session and return None. Raise `Refused` if the account is disabled or
        erased, and `StoreUnavailable` on a database error.
        """
        is_limited = session.identity.role in self._single_session_roles
        if not is_limited or session.is_standby or session.identity.is_returning:
            return self.proofs.make_without_login(session.user)
        if self._cluster.is_thawing:
            await self._refuse_if_elsewhere(session.user)
        continued_login = None if proof is None else self.proofs.check(session.user, proof)
        this_node = self._peers.own
        login_name = continued_login or this_node.session_name(session.number)
        login = await self._store.log_in(
            session.user,
            login_name,
            continues=continued_login is not None,
            node=this_node.number,
            incarnation=this_node.incarnation,
        )
        if login.session != login_name:
            self._close_sessions([(session, CloseCode.LOGGED_IN_ELSEWHERE)], login)
            return None
        session.login_epoch = login.epoch
        self._close_sessions(self._sessions.add(session, login), login)
        if login.epoch > 1:
            self._tasks.spawn(self._publish(login))
        return self.proofs.make(session.user, login_name)

    async def _refuse_if_elsewhere(self, user: str) -> None:
        """Raise `Limited` instead of replacing a login that may be newer than this handshake.

        A proxy can hold a handshake open at a frozen node after its page has moved on.
        """
        latest = await self._store.read(logins.read_latest, [user])
        if any(login.node != self._peers.own.number for login in latest):
            raise Limited(ErrorCode.UNAVAILABLE, "this node is resuming after a pause", THAW_S)

    def close(self, session: Session) -> None:
        self._sessions.remove(session)

    def on_takeover(self, header: Header, takeover: Takeover) -> None:
        self._on_login(Login(takeover.user, takeover.login_epoch, takeover.session, header.node))

    async def _recheck(self) -> None:
        for login in await self._store.read(logins.read_latest, self._sessions.users):
            self._on_login(login)

    async def stop(self) -> None:
        await self._tasks.cancel()

    def _on_login(self, login: Login) -> None:
        self._close_sessions(self._sessions.on_login(login), login)

    def _close_sessions(
        self, superseded: Iterable[tuple[Session, CloseCode]], newest: Login
    ) -> None:
        for session, code in superseded:
            if code is CloseCode.LOGGED_IN_ELSEWHERE:
                now = iso_time(self._store.time.now_ms())
                session.final_event = re_open_frame(self._peers.node_name(newest.node), now)
            session.end(code)

    async def _publish(self, login: Login) -> None:
        takeover = Takeover(login.user, login.epoch, login.session)
        for delay_s in PUBLISH_DELAYS_S:
            await asyncio.sleep(delay_s)
            self._bus.publish_control(takeover)
