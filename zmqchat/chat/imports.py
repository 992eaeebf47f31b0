"""Makes open desks reload their lists after an import, which sends no mesh frames."""

from zmqchat.chat.poll_position import PollPosition
from zmqchat.chat.polls import DatabasePolls
from zmqchat.chat.sessions.hub import Hub
from zmqchat.protocol.client_frames import hidden_frame
from zmqchat.store.cases import imported
from zmqchat.store.database import Store
from zmqchat.store.db.records import LOOK_BACK_MS


class ImportWatcher:
    """Sends each agent one event per import. Without agents, it reads nothing."""

    def __init__(self, store: Store, hub: Hub, polls: DatabasePolls) -> None:
        self.recheck = polls.add("check for imports", self.check)
        self._store = store
        self._hub = hub
        self._position = PollPosition(store, LOOK_BACK_MS)
        self._imported_ms: int | None = None  # as of the last check

    async def check(self) -> None:
        if not self._hub.agents:
            self._position.skip()  # a desk loads its lists when it connects
            self._imported_ms = None
            return
        # After the first check, an import is found whatever its date.
        window = await self._position.begin() if self._imported_ms is None else None
        imported_ms = await self._store.poll(imported.last_import_ms)
        is_new = imported_ms > window.since_ms if window else imported_ms != self._imported_ms
        self._imported_ms = imported_ms
        if is_new:
            for session in list(self._hub.agents):
                if session.v1:
                    session.push(hidden_frame(None))
