"""Closes sessions after a sign-out or password change, or when an account is disabled or erased.

It also closes those whose access has ended, such as by *Forget*; see `link_access`. Every user's
account is also checked when the user connects.

CLI commands change only the database, and a sign-out reaches only one node. Every node therefore
polls for changed accounts every `ACCOUNT_RECHECK_S`, and also when the store rejects a write by a
disabled or erased account. The query covers the last `ACCOUNT_LOOK_BACK_MS`, which exceeds the
lifetime of connection tickets, to catch sessions that were authorized just before the change.

The database stores only a hash of an erased user's name. The hash is matched against the names
known to this node. If no name matches, agents get an ERASED event without a name, and reload.
"""

import asyncio
import logging
from collections.abc import Iterable, Sequence

from zmqchat.chat.lists.desk_lists import DeskLists
from zmqchat.chat.messages.feeds import Feeds
from zmqchat.chat.poll_position import PollPosition
from zmqchat.chat.sessions.event_filter import EventFilter
from zmqchat.chat.sessions.hub import Hub, Session
from zmqchat.config import Config
from zmqchat.errors import CloseCode, ErrorCode, Refused, StoreUnavailable
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.client_frames import erased_frame
from zmqchat.protocol.tokens import TICKET_LIFETIME_S
from zmqchat.store.accounts import access_checks, accounts, link_access, returns, sign_in_rules
from zmqchat.store.database import Store
from zmqchat.store.db import audit_log, erased_names
from zmqchat.store.db.records import Access, AccountRecord, AuditEntry, Erasure
from zmqchat.tasks import PeriodicTask, Tasks

log = logging.getLogger(__name__)

ACCOUNT_RECHECK_S = 5.0
ACCOUNT_LOOK_BACK_MS = 2 * TICKET_LIFETIME_S * 1000
HASH_BATCH_SIZE = 1000  # names hashed per event-loop iteration


class Revocation:
    """Closes revoked sessions; ``node`` is this node's name, for the audit log."""

    def __init__(
        self,
        store: Store,
        hub: Hub,
        feeds: Feeds,
        event_filter: EventFilter,
        *,
        lists: DeskLists,
        node: str,
        should_check_passwords: bool,
    ) -> None:
        self.recheck = PeriodicTask(
            "check for revoked sessions",
            self._recheck,
            lambda: ACCOUNT_RECHECK_S,
        )
        self.recheck_count = 0
        self._store = store
        self._hub = hub
        self._feeds = feeds
        self._filter = event_filter
        self._lists = lists
        self._node = node
        self._should_check_passwords = should_check_passwords
        self._position = PollPosition(store, ACCOUNT_LOOK_BACK_MS)
        self._erasure_times: dict[str, int] = {}  # erasures already reported to agents
        self._tasks = Tasks()

    async def stop(self) -> None:
        await self._tasks.finish()

    async def _recheck(self) -> None:
        if not len(self._hub):
            self._position.skip()  # accounts are checked when sessions open
            return
        self.recheck_count += 1
        window = await self._position.begin()
        since_ms = window.since_ms
        # Skip sessions that open during these reads: their accounts may have been re-enabled since
        # being read. Such sessions are checked when they open.
        sessions_before = set(self._hub.sessions)
        changed_accounts, erasures, signed_out = await asyncio.gather(
            self._store.poll(accounts.changed_since, since_ms),
            self._store.poll(erased_names.erased_since, since_ms),
            self._store.poll(access_checks.signed_out_since, since_ms),
        )
        for account in changed_accounts:
            sessions = self._hub.sessions_by_user(account.name)
            self._check_account(
                account, [session for session in sessions if session in sessions_before]
            )
        self._close_signed_out(signed_out)
        await self._on_erased(erasures)
        self._position.finish(window)

    # Accounts and sign-ins.

    def check(self, session: Session, access: Access) -> None:
        """Check the account of a connecting user; raise `Refused` if it is not allowed."""
        if returns.is_ended(session.user, session.identity.issued_at_ms, access.erased_at_ms):
            raise Refused(ErrorCode.ERASED)
        if access.error_code is ErrorCode.ERASED:
            session.identity = session.identity._replace(is_returning=True)
        elif access.error_code is not None:
            raise Refused(access.error_code)
        if not self._should_check_passwords:
            return
        identity = session.identity
        if access.password_version != identity.password_version:
            raise Refused(ErrorCode.UNAUTHENTICATED, "the password was changed")
        if access.ended_access.covers(identity.link):
            raise Refused(ErrorCode.UNAUTHENTICATED, link_access.ENDED)
        if access.display_name is not None:
            session.identity = identity._replace(display_name=access.display_name)

    def _check_account(self, account: AccountRecord, sessions: list[Session]) -> None:
        if account.disabled:
            self._close_sessions(account.name, sessions, CloseCode.BANNED, ErrorCode.DISABLED.text)
        elif self._should_check_passwords:
            if account.role.is_agent:  # update the display name of open sessions
                for session in sessions:
                    session.identity = session.identity._replace(display_name=account.display_name)
            version = account.password_version
            stale = [session for session in sessions if session.identity.password_version < version]
            is_customer = account.role is Role.CUSTOMER
            code = CloseCode.UNKNOWN if is_customer else CloseCode.SIGN_IN_AGAIN
            self._close_sessions(account.name, stale, code, "the password or token has changed")
            ended = [one for one in sessions if account.ended_access.covers(one.identity.link)]
            self._close_sessions(account.name, ended, CloseCode.UNKNOWN, link_access.ENDED)

    async def expire_sign_ins(self, config: Config) -> None:
        """Revoke the sign-ins that `sign_in_rules` no longer allows."""
        if not sign_in_rules.any_rule_enabled(config):
            return
        store = self._store
        identities = (session.identity for session in self._hub.agents)
        connected = {identity.sign_in: identity.user for identity in identities if identity.sign_in}
        to_expire = await store.read(
            sign_in_rules.find_to_expire, config, await store.time_ms(), connected
        )
        for sign_in, user in to_expire.items():
            await store.write(sign_in_rules.expire, user, sign_in, by=self._node)
            self.recheck.run_soon()

    def kick(self, user: str, by: str) -> int:
        """Close a user's sessions on this node and return the count; the user may reconnect."""
        sessions = self._hub.sessions_by_user(user)
        self._close_sessions(user, sessions, CloseCode.KICKED, audit_log.ENDED_BY + by)
        return len(sessions)

    def _close_signed_out(self, sign_ins: set[str]) -> None:
        signed_out = self._hub.sessions_by_sign_in(sign_ins) if sign_ins else []
        for user in {session.user for session in signed_out}:
            user_sessions = [session for session in signed_out if session.user == user]
            self._close_sessions(user, user_sessions, CloseCode.SIGN_IN_AGAIN, "signed out")

    def _close_sessions(
        self, user: str, sessions: list[Session], code: CloseCode, reason: str
    ) -> None:
        for session in sessions:
            session.end(code)
        if sessions:
            log.info("closed an account's sessions (%d): %s", len(sessions), reason)
            entry = AuditEntry("session_closed", self._node, subject=user, detail=reason)
            self._tasks.spawn(self._audit(entry))

    async def _audit(self, entry: AuditEntry) -> None:
        try:
            await self._store.write(audit_log.record, entry)
        except StoreUnavailable as error:
            log.warning(
                "cannot write %s to the audit log: %s",
                entry.action,
                error,
                extra={"audit_action": entry.action},
            )

    # Erased users.

    async def _on_erased(self, erasures: Sequence[Erasure]) -> None:
        # Keyed by the returned hash, since a return changes a row's hash. The latest row counts.
        latest = {erased_names.to_returned(one.name_hash): one for one in erasures}
        if not latest:
            return
        times = {name_hash: one.erased_at_ms for name_hash, one in latest.items()}
        new_hashes = {one for one, at_ms in times.items() if at_ms != self._erasure_times.get(one)}
        # Do this before the first `await`, so that no more frames about these users are delivered.
        self._erasure_times |= times
        self._feeds.erase(times)
        active = self._hub.users.union(self._feeds.conversations(), self._filter.conversations)
        names = await self._resolve_hashes(set(latest), active)
        unknown = new_hashes - names.keys()
        if unknown:
            names |= await self._resolve_hashes(unknown, self._feeds.forgotten_names)
        for name_hash, erasure in latest.items():
            name, is_new = names.get(name_hash), name_hash in new_hashes
            if is_new:
                self._lists.on_erased()
                self._notify_agents(name)
                if name is not None and erased_names.is_returned(erasure.name_hash):
                    self._notify_agents(None)  # they have just dropped her new conversation too
            if name is not None:
                self._end_sessions(name, erasure, is_new=is_new)

    async def _resolve_hashes(self, hashes: set[str], names: Iterable[str]) -> dict[str, str]:
        names_by_hash = {}
        for count, name in enumerate(names, 1):
            if (name_hash := erased_names.to_returned(self._store.name_hash(name))) in hashes:
                names_by_hash[name_hash] = name
            if count % HASH_BATCH_SIZE == 0:
                await asyncio.sleep(0)
        return names_by_hash

    def _notify_agents(self, name: str | None) -> None:
        if name is not None and any(
            session.is_agent for session in self._hub.sessions_by_user(name)
        ):
            name = None
        event = erased_frame(name)
        for session in list(self._hub.agents):
            if session.v1 and (name is None or self._filter.was_visible(session.viewer, name)):
                session.push(event)
            elif session.v1:  # the agent may see a forward, which has lost its text
                session.push(erased_frame(None))

    def _forget(self, name: str) -> None:
        self._feeds.forget(name)
        self._filter.forget(name)
        for session in (*self._hub.agents, *self._hub.sessions_by_user(name)):
            if name in session.resuming:
                session.resuming[name] = True  # a running resume rereads the now empty history

    def _end_sessions(self, name: str, erasure: Erasure, *, is_new: bool) -> None:
        """Close the sessions from before an erasure. A site user may have later ones."""
        sessions: list[Session] = []
        later: list[Session] = []
        for session in self._hub.sessions_by_user(name):
            is_ended = returns.is_ended(name, session.identity.issued_at_ms, erasure.erased_at_ms)
            (sessions if is_ended else later).append(session)
        if is_new or not (later or erased_names.is_returned(erasure.name_hash)):
            self._forget(name)
            for session in later:
                session.end(CloseCode.NORMAL)  # it reconnects, and gets a new feed
        event = erased_frame(name)
        for session in sessions:
            if session.v1 and not session.is_agent:
                session.final_event = event
        self._close_sessions(name, sessions, CloseCode.BANNED, ErrorCode.ERASED.text)
