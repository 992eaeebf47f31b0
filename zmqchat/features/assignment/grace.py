"""Stores until when each agent keeps their waiting chats without a connection.

A node renews this deadline for the agents connected to it, and shortens it when one leaves. A node
that fails or drains does not shorten it, so its agents have longer to return. Since only a
connection renews it, neither a restart nor a new holder of the lease extends it.

An agent whose last page was frozen has not left. That is stored too, until the agent connects or
leaves on any node, and assignment treats the agent as away meanwhile.
"""

from collections.abc import Collection, Set

from zmqchat.chat.presence.availability import AgentAvailability
from zmqchat.chat.sessions.hub import Hub
from zmqchat.cluster.cluster import Cluster
from zmqchat.protocol.mesh_frames import NodeState
from zmqchat.settings.live import LiveSettings
from zmqchat.store.accounts import absence
from zmqchat.store.database import Store
from zmqchat.store.db import key_values
from zmqchat.store.db.clock import Pause
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import TimeKey
from zmqchat.store.models import SettingTable
from zmqchat.tasks import PeriodicTask

OUTAGE_GRACE_MS = 60_000
LEAVE_GRACE_MS = 20_000
RENEW_AFTER_MS = 10_000
FORGET_AFTER_MS = 3_600_000
FORGET_FROZEN_AFTER_MS = 86_400_000  # the longest time to react
CHECK_INTERVAL_S = 2.0
MIN_INTERVAL_S = 0.25  # desks that connect together share a write
_PREFIX = "keeps_chats "
_FROZEN_PREFIX = "frozen_at "
STORED_TIMES = [
    TimeKey(_PREFIX, OUTAGE_GRACE_MS, is_prefix=True),
    TimeKey(_FROZEN_PREFIX, is_prefix=True),
]


class GraceRecorder:
    """Stores the deadlines of this node's agents while automatic assignment is on."""

    def __init__(
        self,
        settings: LiveSettings,
        store: Store,
        hub: Hub,
        availability: AgentAvailability,
        cluster: Cluster,
    ) -> None:
        self.recheck = PeriodicTask(
            "store which agents are connected",
            self._record,
            lambda: CHECK_INTERVAL_S,
            min_s=MIN_INTERVAL_S,
            is_needed=lambda: settings.config.routing.auto_assign,
        )
        self._settings = settings
        self._store = store
        self._hub = hub
        self._availability = availability
        self._cluster = cluster
        self._agents: Set[str] = frozenset()
        self._pause = Pause()
        self._has_restored = False
        availability.on_connections_change(self.recheck.run_soon)
        settings.on_change(self.recheck.run_soon)
        self.recheck.run_soon()

    async def _record(self) -> None:
        if not self._has_restored:
            await self._restore_reservations()
            self._has_restored = True
        store, agents = self._store, {session.user for session in self._hub.agents}
        if not agents and not self._agents:
            return
        if self._cluster.is_cut_off or self._cluster.state is not NodeState.UP:
            self._agents &= agents  # the others did not choose to leave
        closed = self._agents - agents
        frozen = closed & self._hub.frozen_agents
        now_ms = await store.time_ms()
        is_due = not self._pause.is_active(now_ms)
        renewed = agents if is_due else agents - self._agents
        if renewed or closed:
            groups = (_hashes(store, group) for group in (renewed, closed - frozen, frozen))
            await store.write(_save, *groups)
        self._agents = agents
        if is_due:
            self._pause.start(now_ms, RENEW_AFTER_MS)

    async def _restore_reservations(self) -> None:
        """Keep the chats of agents who are not back yet out of their colleagues' lists."""
        store, teams = self._store, self._settings.teams
        absent = await store.read(absence.list_absent)
        active = {name for name, account in teams.staff.items() if account.active}
        deadlines = await read_deadlines(store, active - absent.keys() - teams.auditors)
        now_ms = await store.time_ms()
        self._availability.reserve({one: (at - now_ms) / 1000 for one, at in deadlines.items()})


async def read_deadlines(store: Store, agents: Collection[str]) -> dict[str, int]:
    """Return the deadlines of those agents who have one."""
    return await _read_times(store, _PREFIX, agents)


async def read_frozen(store: Store, agents: Collection[str]) -> set[str]:
    """Return those of the disconnected agents whose last page was frozen."""
    return set(await _read_times(store, _FROZEN_PREFIX, agents))


async def _read_times(store: Store, prefix: str, agents: Collection[str]) -> dict[str, int]:
    if not agents:
        return {}
    stored = await store.read(_read_all, prefix)
    keys = {prefix + one: agent for one, agent in _hashes(store, agents).items()}
    return {agent: stored[key] for key, agent in keys.items() if key in stored}


def _hashes(store: Store, agents: Collection[str]) -> dict[str, str]:
    """Map hashes to agents. The table must not contain names."""
    return {store.name_hash(agent)[:32]: agent for agent in agents}


def _read_all(database: Database, prefix: str) -> dict[str, int]:
    return {key: int(value) for key, value in key_values.with_prefix(database, prefix).items()}


def _save(
    transactions: Transactions,
    connected: Collection[str],
    left: Collection[str],
    frozen: Collection[str],
) -> None:
    """Store the changes of this node's agents, who are given as hashes."""
    database = transactions.database
    with transactions.write() as now_ms:
        renewed, shortened = ([_PREFIX + one for one in group] for group in (connected, left))
        _save_deadlines(database, renewed, shortened, now_ms)
        _save_frozen(database, frozen, {*connected, *left}, now_ms)


def _save_deadlines(database: Database, connected: list[str], left: list[str], now_ms: int) -> None:
    table, stored = SettingTable, _read_all(database, _PREFIX)
    renewed_ms, shortened_ms = now_ms + OUTAGE_GRACE_MS, now_ms + LEAVE_GRACE_MS
    for keys in batched(sorted(key for key in connected if key not in stored)):
        rows = [{"key": key, "value": str(renewed_ms)} for key in keys]
        table.insert_many(rows).on_conflict_ignore().execute(database)
    shortened = [key for key in left if stored.get(key, 0) > shortened_ms]
    for changed, deadline_ms in ((connected, renewed_ms), (shortened, shortened_ms)):
        for keys in batched(sorted(changed)):
            table.update(value=str(deadline_ms)).where(table.key.in_(keys)).execute(database)
    for key, deadline_ms in stored.items():
        if deadline_ms < now_ms - FORGET_AFTER_MS:
            _forget(database, key, deadline_ms)


def _save_frozen(database: Database, frozen: Collection[str], awake: Set[str], now_ms: int) -> None:
    for key, at_ms in _read_all(database, _FROZEN_PREFIX).items():
        if key.removeprefix(_FROZEN_PREFIX) in awake or at_ms < now_ms - FORGET_FROZEN_AFTER_MS:
            _forget(database, key, at_ms)
    for one in sorted(frozen):
        key_values.put(database, _FROZEN_PREFIX + one, str(now_ms))


def _forget(database: Database, key: str, time_ms: int) -> None:
    """Delete a key, unless another node has just changed it."""
    table = SettingTable
    table.delete().where(table.key == key, table.value == str(time_ms)).execute(database)
