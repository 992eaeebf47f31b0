"""Lets agents' reads take turns, so that hundreds of desks can reload at once.

Without turns, they all slow down until they time out, and the node works on for clients that have
left. Sign-ins, new sockets and customers wait behind them.

The newest read goes first: its client is surely still waiting, and it may be an agent's click.
"""

from __future__ import annotations

import asyncio

from zmqchat.store.db.threads import POOL_SIZE

AT_ONCE = 2 * POOL_SIZE  # keeps the threads busy while the event loop responds
MAX_TURN_S = 1.0  # a slower read, such as a search, goes on without its turn
MAX_WAIT_S = 15.0  # longer than a page waits; a more patient client then starts anyway

Turn = asyncio.Future[bool]  # True when it starts; False if it has ended before


class ReadTurns:
    """Each turn has a timer for its time limit."""

    def __init__(self) -> None:
        self._waiting: dict[Turn, asyncio.TimerHandle] = {}
        self._running: dict[Turn, asyncio.TimerHandle] = {}

    def request(self) -> Turn:
        loop = asyncio.get_running_loop()
        turn: Turn = loop.create_future()
        self._waiting[turn] = loop.call_later(MAX_WAIT_S, self._start, turn)
        self._start_newest()
        return turn

    def end(self, turn: Turn) -> None:
        """End a waiting or running turn. Repeating this has no effect."""
        if timer := self._waiting.pop(turn, None) or self._running.pop(turn, None):
            timer.cancel()
        if not turn.done():
            turn.set_result(False)
        self._start_newest()

    def _start_newest(self) -> None:
        while self._waiting and len(self._running) < AT_ONCE:
            self._start(next(reversed(self._waiting)))

    def _start(self, turn: Turn) -> None:
        self._waiting.pop(turn).cancel()
        if not turn.cancelled():
            self._running[turn] = turn.get_loop().call_later(MAX_TURN_S, self.end, turn)
            turn.set_result(True)
