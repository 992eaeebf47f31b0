"""Agent availability: which agents are present, and which remain assigned to cases.

- An agent with an open session is *present* unless marked as away, either manually or after a
  period of inactivity. The away flag is stored in the account, and nodes poll it.
- Agents who left less than `GRACE_S` ago keep their cases, since they may return soon.
- A connected bot is listed as available, but staffs no desk and keeps no case; see `turn_rules`.
- Auditors never count as present, since they cannot answer.
"""

import asyncio
from collections.abc import Callable, Mapping, Sequence, Set

from zmqchat.chat.sessions.hub import Hub, Session
from zmqchat.protocol.client_frames import team_frame
from zmqchat.settings.teams import TeamDirectory
from zmqchat.store.accounts import absence, bots
from zmqchat.store.database import Store
from zmqchat.store.db.records import AccountRecord
from zmqchat.tasks import Batcher, PeriodicTask

GRACE_S = 120.0
AWAY_RECHECK_S = 3.0
# Every desk gets lists of all agents, so a large team pauses between reading or sending them.
PAUSE_PER_100_AGENTS_S = 0.1


class AgentAvailability:
    """Reports team presence to agents; `desk_status` reports it to customers."""

    def __init__(
        self,
        store: Store,
        hub: Hub,
        teams: TeamDirectory,
        on_change: Callable[[], None],
    ) -> None:
        self.recheck = PeriodicTask(
            "load agent availability",
            lambda: self._away_reads.submit(None),
            lambda: AWAY_RECHECK_S,
        )
        self._store = store
        self._hub = hub
        self._agent_reads: Batcher[None, list[AccountRecord]] = Batcher(
            lambda _: store.read(bots.list_team), lambda: self._pause_s
        )
        self._away_reads: Batcher[None, None] = Batcher(lambda _: self._load_away_status())
        self._teams = teams
        self._loop = asyncio.get_running_loop()
        self._connected: frozenset[str] = frozenset()
        self._status_loaded: frozenset[str] = frozenset()  # agents whose away flag was read
        self._away: Set[str] = frozenset()
        self._bots: frozenset[str] = frozenset()
        self._available: frozenset[str] = frozenset()  # present agents, and bots
        self.present_agents: frozenset[str] = frozenset()  # `_available` without the bots
        self._grace_deadlines: dict[str, float] = {}  # agent who left -> end of grace period
        self._last_team_frame = b""
        self._on_change = on_change
        self._connection_listeners: list[Callable[[], object]] = []
        self._timer: asyncio.TimerHandle | None = None
        self._send_timer: asyncio.TimerHandle | None = None
        self.recheck.run_soon()
        teams.on_change(self._update)

    def on_connections_change(self, listener: Callable[[], object]) -> None:
        self._connection_listeners.append(listener)

    def get_presence(self, user: str) -> str:
        """Return an agent's presence: "here" (present), "away" (connected) or "gone" (offline)."""
        if user in self._status_loaded:
            return "here" if user in self._available else "away"
        return "gone"

    def list_reserving(self, user: str) -> list[str]:
        """List the user's colleagues who are available, or have only just left."""
        return sorted(self._available.union(self._grace_deadlines) - self._bots - {user})

    async def list_agents(self) -> Sequence[AccountRecord]:
        """Read all agents and bots. Desks that connect together share a read."""
        return await self._agent_reads.submit(None)

    def send_team_presence(self, session: Session) -> None:
        session.push(self._team_frame())

    def set_connected_agents(self, connected: Sequence[str]) -> None:
        """Record which accounts have an open session anywhere in the cluster."""
        self._connected = frozenset(connected)
        self._status_loaded &= self._connected
        self._update()
        if self._status_loaded != self._connected:
            self.recheck.run_soon()
        for listener in self._connection_listeners:
            listener()

    def reserve(self, remaining_s: Mapping[str, float]) -> None:
        """Continue the grace periods of agents who left before this node started."""
        now = self._loop.time()
        deadlines = {user: now + seconds for user, seconds in remaining_s.items()}
        self._grace_deadlines = deadlines | self._grace_deadlines
        self._update()

    async def load_first_agents(self) -> None:
        """Wait for the status of agents who have just connected, if no other one is present."""
        if not self.present_agents and self._status_loaded != self._connected:
            await self._away_reads.submit(None)

    async def set_away(self, user: str, *, away: bool) -> None:
        """Every desk that connects repeats its status, which costs only a shared read."""
        await self._away_reads.submit(None)
        if away != (user in self._away):
            await self._store.write(absence.set_away, user, away=away)
            await self._away_reads.submit(None)

    async def stop(self) -> None:
        await self._agent_reads.stop()
        await self._away_reads.stop()
        for timer in (self._timer, self._send_timer):
            if timer is not None:
                timer.cancel()

    @property
    def _pause_s(self) -> float:
        return len(self._available) // 100 * PAUSE_PER_100_AGENTS_S

    async def _load_away_status(self) -> None:
        connected_before = self._connected
        absent = await self._store.poll(absence.list_absent)
        self._status_loaded = connected_before & self._connected
        self._bots = frozenset(user for user, is_bot in absent.items() if is_bot)
        self._away = absent.keys() - self._bots
        self._update()

    def _update(self) -> None:
        now = self._loop.time()
        previously_available = self._available
        self._available = self._status_loaded - self._away - self._teams.auditors
        self.present_agents = self._available - self._bots
        deadlines = self._grace_deadlines | dict.fromkeys(
            previously_available - self._available, now + GRACE_S
        )
        self._grace_deadlines = {
            user: until
            for user, until in deadlines.items()
            if until > now and user not in self._available
        }
        self._arm_timer()
        if (event := self._team_frame()) != self._last_team_frame:
            self._last_team_frame = event
            self._send_soon()
        self._on_change()

    def _send_soon(self) -> None:
        if self._send_timer is not None:
            return
        if self._pause_s:
            self._send_timer = self._loop.call_later(self._pause_s, self._send)
        else:
            self._send()

    def _send(self) -> None:
        self._send_timer = None
        for session in [agent for agent in self._hub.agents if agent.v1]:
            session.push(self._last_team_frame)

    def _team_frame(self) -> bytes:
        return team_frame(sorted(self._available), sorted(self._grace_deadlines))

    def _arm_timer(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
            self._timer = None
        if self._grace_deadlines:
            self._timer = self._loop.call_at(min(self._grace_deadlines.values()), self._update)
