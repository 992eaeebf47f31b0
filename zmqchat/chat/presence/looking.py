"""Records which of this node's agents are looking at the desk, so that they are not alerted."""

from zmqchat.chat.sessions.hub import Session
from zmqchat.chat.sessions.permissions import check_is_agent
from zmqchat.protocol.client_events import Looking
from zmqchat.store.database import Store
from zmqchat.store.notifications import looking
from zmqchat.tasks import PeriodicTask

RENEW_INTERVAL_S = looking.TTL_MS / 1000 / 3
MIN_INTERVAL_S = 0.5  # each run rewrites all rows of this node


class LookingAgents:
    """Stores the set of looking agents whenever it changes, and renews the rows periodically."""

    def __init__(self, store: Store, node: int) -> None:
        self.recheck = PeriodicTask(
            "store which agents are viewing the desk",
            self._save,
            lambda: RENEW_INTERVAL_S,
            min_s=MIN_INTERVAL_S,
        )
        self._store = store
        self._node = node
        self._sessions: set[Session] = set()
        self._agents: frozenset[str] = frozenset()
        self._has_rows = False

    def on_looking(self, session: Session, event: Looking) -> None:
        check_is_agent(session.identity)
        if event.looking:
            self._sessions.add(session)
            self._update()
        else:
            self.close(session)

    def close(self, session: Session) -> None:
        if session in self._sessions:
            self._sessions.remove(session)
            self._update()

    def _update(self) -> None:
        agents = frozenset(session.user for session in self._sessions)
        if agents != self._agents:
            self._agents = agents
            self.recheck.run_soon()

    async def _save(self) -> None:
        agents = self._agents
        if agents or self._has_rows:
            await self._store.write(looking.replace, self._node, agents)
            self._has_rows = bool(agents)
