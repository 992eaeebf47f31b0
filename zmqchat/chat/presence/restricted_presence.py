"""Customer presence for agents who may see only some conversations.

Each of these agents has a separate online list, with its own count and version, since the shared
count and version would reveal the activity of other teams. Customers without a conversation are not
listed.

A conversation's *owner* is its team and assignee.
"""

import asyncio
import dataclasses
import itertools
from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, KeysView, Mapping, Sequence

from zmqchat.chat.sessions.heads import read_with_retry
from zmqchat.chat.sessions.hub import Hub, Session
from zmqchat.cluster.cluster import Cluster
from zmqchat.cluster.online import OnlineStatus
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.server_events import PresenceChange
from zmqchat.store.accounts import accounts
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import owners
from zmqchat.store.messages.owners import Owner, is_visible
from zmqchat.tasks import Batcher, Tasks

# Each agent who connects needs a read of all online customers. After one, more can share the next.
LARGE_READ = 16  # customers
PAUSE_S = 0.2

_Customers = tuple[dict[str, Owner], dict[str, str]]  # their owners and display names


@dataclasses.dataclass(slots=True)
class OnlineList:
    """The online customers that have been reported to one agent."""

    users: dict[str, OnlineStatus] = dataclasses.field(default_factory=dict)
    version: int = 0

    def update(
        self, names: KeysView[str], visible: Mapping[str, OnlineStatus]
    ) -> PresenceChange | None:
        """Keep only the ``visible`` ones of ``names``; return the change, if there is one."""
        closed = sorted(name for name in self.users.keys() & names if name not in visible)
        change = PresenceChange(Key.CLOSE, [], closed, [], 0, self.version + 1)
        for name in closed:
            del self.users[name]
        for name, status in visible.items():
            if status is not self.users.get(name):
                self.users[name] = status
                (change.opened if status is OnlineStatus.ONLINE else change.unknown).append(name)
        if not (change.opened or change.closed or change.unknown):
            return None
        self.version += 1
        change.key, change.online = Key.OPEN if change.opened else Key.CLOSE, len(self.users)
        return change


class _OnlineByOwner:
    """Groups online customers, so that no viewer needs a pass over those of all teams."""

    def __init__(
        self,
        names: Iterable[str],
        owner_by_name: Mapping[str, Owner],
        online: Mapping[str, OnlineStatus],
    ) -> None:
        self._groups = defaultdict[Owner, list[tuple[int, str, OnlineStatus]]](list)
        for position, name in enumerate(names):
            if name in online and name in owner_by_name:
                self._groups[owner_by_name[name]].append((position, name, online[name]))

    def list_visible(self, viewer: Viewer) -> dict[str, OnlineStatus]:
        """The result has the order of ``names``."""
        groups = (group for owner, group in self._groups.items() if is_visible(viewer, owner))
        return {name: status for _, name, status in sorted(itertools.chain(*groups))}


class RestrictedPresence:
    """Maintains an online list for each connected restricted agent.

    ``send`` delivers a list change to the agent's sessions.
    """

    def __init__(
        self,
        store: Store,
        hub: Hub,
        cluster: Cluster,
        send: Callable[[Sequence[Session], PresenceChange], None],
    ) -> None:
        self._store = store
        self._hub = hub
        self._cluster = cluster
        self._send = send
        self._lists: dict[Viewer, OnlineList] = {}  # an agent whose access changes gets a new list
        self._pending: dict[str, None] = {}  # customers to check, in order of arrival
        self._read_lock = asyncio.Lock()  # an older read must not replace a newer one
        self._full_reads = Batcher(self._update_all)  # desks that connect together share one
        self._tasks = Tasks()
        self.is_busy = False

    def last_sent_list(self, viewer: Viewer) -> OnlineList:
        return self._lists.get(viewer) or OnlineList()

    async def read(self, viewer: Viewer) -> OnlineList:
        """Return an up-to-date list, even for an agent without a session on this node."""
        lists = await self._full_reads.submit(viewer)
        return lists[viewer]

    def on_agents_changed(self) -> None:
        previous_lists = self._lists
        viewers = {session.viewer for session in self._hub.restricted}
        self._lists = {viewer: self.last_sent_list(viewer) for viewer in viewers}
        if viewers - previous_lists.keys():
            self.recheck(self._cluster.online.users)

    def on_owner_changed(self, conversation: str, owner: Owner) -> None:
        if conversation not in self._cluster.online.users:
            return
        is_current = all(
            (conversation in online.users) == is_visible(viewer, owner)
            for viewer, online in self._lists.items()
        )
        if not is_current or self._read_lock.locked():  # that read may return an older owner
            self.recheck([conversation])

    def recheck(self, names: Iterable[str]) -> None:
        """Report changes in the status or visibility of these customers."""
        if not self._lists:
            return
        self._pending |= dict.fromkeys(names)
        if not self.is_busy:
            self.is_busy = True
            self._tasks.spawn(self._run())

    async def stop(self) -> None:
        await self._full_reads.stop()
        await self._tasks.cancel()

    async def _update_all(self, viewers: set[Viewer]) -> dict[Viewer, OnlineList]:
        async with self._read_lock:
            listed = [name for viewer in viewers for name in self.last_sent_list(viewer).users]
            names = dict.fromkeys([*self._cluster.online.users, *listed])
            online = await self._update(names.keys(), viewers)
        return {
            viewer: OnlineList(online.list_visible(viewer), self.last_sent_list(viewer).version)
            for viewer in viewers
        }

    async def _run(self) -> None:
        async def update() -> None:
            async with self._read_lock:
                await self._update(names.keys())

        try:
            while self._pending:
                names, self._pending = self._pending, {}
                await read_with_retry(update)
                if len(names) >= LARGE_READ:
                    await asyncio.sleep(PAUSE_S)
        finally:
            self.is_busy = False

    async def _update(self, names: KeysView[str], only: Collection[Viewer] = ()) -> _OnlineByOwner:
        owner_by_name, display_names = await self._read_customers(names)
        online = _OnlineByOwner(names, owner_by_name, self._cluster.online.users)
        for viewer in only or self._find_affected(names, owner_by_name):
            if viewer not in self._lists:
                continue
            if change := self._lists[viewer].update(names, online.list_visible(viewer)):
                change.display_names = {
                    name: display_names[name] for name in change.opened if name in display_names
                }
                sessions = self._hub.sessions_by_user(viewer.user)
                self._send([one for one in sessions if one.viewer == viewer], change)
        return online

    async def _read_customers(self, names: KeysView[str]) -> _Customers:
        if not any(name in self._cluster.online.users for name in names):
            return {}, {}  # they leave every list, whoever owns them

        def read(database: Database) -> _Customers:
            owner_by_name = owners.read(database, names)
            return owner_by_name, accounts.display_names(database, owner_by_name)

        return await self._store.read(read)

    def _find_affected(
        self, names: KeysView[str], owner_by_name: Mapping[str, Owner]
    ) -> set[Viewer]:
        """Return the viewers who list any of these customers, or may see one."""
        affected = {
            viewer for viewer, one in self._lists.items() if not one.users.keys().isdisjoint(names)
        }
        for owner in set(owner_by_name.values()):
            affected.update(session.viewer for session in self._hub.list_allowed(*owner))
        return affected
