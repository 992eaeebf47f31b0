"""Sends agents the online status of customers."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Sequence

from zmqchat.chat.hub import Hub, Session
from zmqchat.cluster.cluster import Cluster
from zmqchat.cluster.online import OnlineChange
from zmqchat.errors import StoreUnavailable
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.client_frames import (
    PresenceChange,
    presence_change_frame,
    presence_lists_frame,
)
from zmqchat.store import accounts, conversations
from zmqchat.store.database import Store
from zmqchat.tasks import Tasks

log = logging.getLogger(__name__)

LIST_LIMIT = 1000  # maximum number of names per list for clients without zmqchat.v1
NAMES_TIMEOUT_S = 0.5  # on timeout, changes are sent without display names


class DeskPresence:
    """Sends OPEN or CLOSE to agents: changes to ``zmqchat.v1`` clients, full lists to others.

    These lists include users whose status is unknown.
    """

    def __init__(self, store: Store, hub: Hub, cluster: Cluster) -> None:
        self._store = store
        self._hub = hub
        self._cluster = cluster
        self._order = asyncio.Lock()  # changes are numbered, and sent in that order
        self._tasks = Tasks()

    def on_change(self, change: OnlineChange) -> None:
        if agents := list(self._hub.agents):
            self._tasks.spawn(self._send_change(agents, change))

    async def stop(self) -> None:
        await self._tasks.cancel()

    async def _send_change(self, sessions: Sequence[Session], change: OnlineChange) -> None:
        key = Key.OPEN if change.opened else Key.CLOSE
        async with self._order:
            online = len(self._cluster.online.users)
            if v1 := [session for session in sessions if session.v1]:
                names = await self._display_names(change.opened)
                event = PresenceChange(
                    key, change.opened, change.closed, change.unknown, online, change.version, names
                )
                _push(v1, presence_change_frame(event))
        others = [session for session in sessions if not session.v1]
        if others and change.list_changed:
            await self._send_lists(others, key)

    async def send_current(self, session: Session) -> None:
        """Send the online list to a new session. V1 clients get only its version, and use REST."""
        online = self._cluster.online
        if session.v1:
            no_change = PresenceChange(Key.OPEN, [], [], [], len(online.users), online.version)
            session.push(presence_change_frame(no_change))
        else:
            await self._send_lists([session], Key.OPEN)

    async def _display_names(self, users: Sequence[str]) -> dict[str, str]:
        if not users:
            return {}
        try:
            async with asyncio.timeout(NAMES_TIMEOUT_S):
                return await self._store.read(accounts.display_names, users)
        except (StoreUnavailable, TimeoutError) as error:
            log.warning("cannot read display names: %s", error or "timeout")
            return {}

    async def _send_lists(self, sessions: Sequence[Session], key: Key) -> None:
        try:
            customers = await self._store.read(conversations.customers, LIST_LIMIT)
        except StoreUnavailable as error:
            log.warning("cannot read the list of customers: %s", error)
            customers = []
        online = self._cluster.online.users
        newest = list(online)[-LIST_LIMIT:][::-1]
        _push(sessions, presence_lists_frame(key, newest, customers, len(online)))


def _push(sessions: Sequence[Session], frame: bytes) -> None:
    for session in sessions:
        session.push(frame)
