"""Sends agents the online status of customers."""

import asyncio
import logging
from collections.abc import Mapping, Sequence

from zmqchat.chat.presence.restricted_presence import (
    LARGE_READ,
    PAUSE_S,
    OnlineList,
    RestrictedPresence,
)
from zmqchat.chat.sessions.hub import MAX_OUTBOX_BYTES, Hub, Session
from zmqchat.chat.sessions.permissions import Identity, check_is_agent
from zmqchat.cluster.cluster import Cluster
from zmqchat.cluster.online import OnlineChange, OnlineStatus, OnlineUsers
from zmqchat.errors import StoreUnavailable
from zmqchat.protocol.client_events import Key, ListOnline
from zmqchat.protocol.client_frames import online_frame, presence_change_frame, presence_lists_frame
from zmqchat.protocol.server_events import OnlineSnapshot, PresenceChange
from zmqchat.store.accounts import accounts
from zmqchat.store.database import Store
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer
from zmqchat.store.messages import conversations
from zmqchat.tasks import Tasks
from zmqchat.timeouts import scaled

log = logging.getLogger(__name__)

LIST_LIMIT = 1000  # maximum number of names per list for clients without zmqchat.v1
MAX_SNAPSHOT_NAMES = 5000  # a longer list is loaded over REST, in pages
NAMES_TIMEOUT_S = scaled(0.5)  # on timeout, changes are sent without display names


class DeskPresence:
    """Sends OPEN and CLOSE events to agents: deltas to ``zmqchat.v1`` clients, lists to others.

    The full lists include users whose status is unknown. A *viewer* describes an agent's access;
    *restricted* viewers may see only some conversations, and have their own lists.
    """

    def __init__(self, store: Store, hub: Hub, cluster: Cluster) -> None:
        self._store = store
        self._hub = hub
        self._cluster = cluster
        self._send_lock = asyncio.Lock()  # changes are numbered, and sent in that order
        self._tasks = Tasks()
        self._requesters: set[Session] = set()
        self._snapshot_lock = asyncio.Lock()  # those who ask meanwhile share the next read
        self.restricted = RestrictedPresence(store, hub, cluster, self._send_restricted)

    async def online_for(self, agent: Identity) -> tuple[Mapping[str, OnlineStatus], int]:
        """Return the online customers that an agent may see, and the version of that list."""
        # Flush pending changes first. Otherwise a customer who leaves before the next flush would
        # stay listed.
        self._cluster.flush_online()
        viewer = self._hub.get_viewer(agent)
        online = await self.restricted.read(viewer) if viewer.restricted else self._cluster.online
        return online.users, online.version

    def request_snapshot(self, session: Session, _request: ListOnline) -> None:
        """Send the list over the socket: behind a load balancer, REST may reach another node."""
        check_is_agent(session.identity)
        if not self._requesters:
            self._tasks.spawn(self._send_snapshots())
        self._requesters.add(session)

    async def _send_snapshots(self) -> None:
        async with self._snapshot_lock:
            viewers = {session: session.viewer for session in self._requesters}
            self._requesters = set()
            try:
                snapshots = await self._read_snapshots(list(viewers))
            except StoreUnavailable:
                snapshots = {}
            for session, viewer in viewers.items():
                frame = online_frame(snapshots.get(session))
                is_usable = session.viewer == viewer and len(frame) * 2 <= MAX_OUTBOX_BYTES
                session.push(frame if is_usable else online_frame(None))
            if len(self._cluster.online.users) >= LARGE_READ:
                await asyncio.sleep(PAUSE_S)

    async def _read_snapshots(self, sessions: list[Session]) -> dict[Session, OnlineSnapshot]:
        snapshots = {}

        async def read(session: Session) -> None:
            users, version = await self.online_for(session.identity)
            if len(users) <= MAX_SNAPSHOT_NAMES:
                unknown = [name for name in users if users[name] is OnlineStatus.UNKNOWN]
                snapshots[session] = OnlineSnapshot(sorted(users), unknown, {}, version)

        await asyncio.gather(*map(read, sessions))
        everybody = {name for one in snapshots.values() for name in one.names}
        names = await self._store.read(accounts.display_names, everybody)
        for one in snapshots.values():
            one.display_names.update((name, names[name]) for name in one.names if name in names)
        return snapshots

    def version_for(self, agent: Identity) -> int:
        return self._list_for(self._hub.get_viewer(agent)).version

    def on_change(self, change: OnlineChange) -> None:
        if agents := self._hub.unrestricted:
            self._tasks.spawn(self._send_change(agents, change))
        self.restricted.recheck([*change.opened, *change.closed, *change.unknown])

    async def stop(self) -> None:
        await self.restricted.stop()
        await self._tasks.cancel()

    def _list_for(self, viewer: Viewer) -> OnlineUsers | OnlineList:
        return self.restricted.last_sent_list(viewer) if viewer.restricted else self._cluster.online

    def _send_restricted(self, sessions: Sequence[Session], change: PresenceChange) -> None:
        for session in sessions:
            if session.v1:
                session.push(presence_change_frame(change))
            else:
                self._tasks.spawn(self._send_lists([session], session.viewer, Key(change.key)))

    async def _send_change(self, sessions: Sequence[Session], change: OnlineChange) -> None:
        key = Key.OPEN if change.opened else Key.CLOSE
        async with self._send_lock:
            online_count = len(self._cluster.online.users)
            if v1_sessions := [session for session in sessions if session.v1]:
                names = await self._display_names(change.opened)
                event = PresenceChange(
                    key,
                    change.opened,
                    change.closed,
                    change.unknown,
                    online_count,
                    change.version,
                    names,
                )
                _push(v1_sessions, UNRESTRICTED, presence_change_frame(event))
        legacy_sessions = [session for session in sessions if not session.v1]
        if legacy_sessions and change.list_changed:
            await self._send_lists(legacy_sessions, UNRESTRICTED, key)

    async def send_current(self, session: Session) -> None:
        """Send the online list to a new session.

        ``zmqchat.v1`` clients get only the list's version number, and then request the list.
        """
        online = self._list_for(session.viewer)
        if session.v1:
            no_change = PresenceChange(Key.OPEN, [], [], [], len(online.users), online.version)
            session.push(presence_change_frame(no_change))
        else:
            await self._send_lists([session], session.viewer, Key.OPEN)

    async def _display_names(self, users: Sequence[str]) -> dict[str, str]:
        if not users:
            return {}
        try:
            async with asyncio.timeout(NAMES_TIMEOUT_S):
                return await self._store.read(accounts.display_names, users)
        except (StoreUnavailable, TimeoutError) as error:
            log.warning("cannot read display names: %s", str(error) or "timeout")
            return {}

    async def _send_lists(self, sessions: Sequence[Session], viewer: Viewer, key: Key) -> None:
        try:
            customers = await self._store.read(
                conversations.list_customers, LIST_LIMIT, viewer=viewer
            )
        except StoreUnavailable as error:
            log.warning("cannot read the list of customers: %s", error)
            customers = []
        online = self._list_for(viewer).users
        newest = list(online)[-LIST_LIMIT:][::-1]
        _push(sessions, viewer, presence_lists_frame(key, newest, customers, len(online)))


def _push(sessions: Sequence[Session], viewer: Viewer, frame: bytes) -> None:
    """Push a frame built for ``viewer``, except to sessions whose access has changed since."""
    for session in sessions:
        if session.viewer.visible_teams == viewer.visible_teams:
            session.push(frame)
