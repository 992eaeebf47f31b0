"""Keeps a user connected to one of the nodes, until a node closes the connection permanently."""

import asyncio
import contextlib
import logging
import math
from collections.abc import Callable, Iterable
from ssl import SSLContext

from zmqchat.client.backfill import Backfill
from zmqchat.client.connection import Connection, retry_delay_s
from zmqchat.client.events import Erased, Event, Welcome
from zmqchat.client.logins import Login
from zmqchat.client.rest import Rest, node_url
from zmqchat.client.session import NodeSession
from zmqchat.client.verdicts import Move, Verdicts
from zmqchat.errors import CloseCode, Closed, Limited, Unreachable, may_reconnect
from zmqchat.protocol.client_events import PROOF_PREFIX, PROTOCOL_V1, Message

log = logging.getLogger(__name__)

START_TIMEOUT_S = 15.0  # timeout for the first connection
STABLE_AFTER_S = 5.0  # the retry delay is reset if a connection lasted this long
MAX_TICKET_RETRIES = 2  # maximum consecutive retries after a rejected ticket
HANDSHAKE_REPEATS = 8  # after a verdict: a balancer that ignores ``via`` may choose the silent node
MIN_REPEAT_S = 1.0  # such a handshake is repeated after this, or after five round trips


class Reconnector:
    """Connects a client, and reconnects when the connection drops; passes events to ``emit``."""

    def __init__(
        self,
        nodes: Iterable[str],
        login: Login,
        since_ms: int | None,
        tls: SSLContext | None,
        emit: Callable[[Event], None],
    ) -> None:
        loop = asyncio.get_running_loop()
        self.rest = Rest(nodes, login, tls)
        self.welcome: Welcome  # from the last node; set once `start` returns
        self._tls = tls
        self._emit = emit
        self._backfill = Backfill(self.rest, self._deliver, since_ms)
        self._verdicts = Verdicts(self.rest)
        self._login_proof: str | None = None  # sent on reconnect, to continue the same login
        self._last_error: Exception = Unreachable("no node is reachable")
        self._failures = 0  # consecutive failures
        self._message_at = -math.inf  # a chat stays active from one session to the next
        self._ticket_retries = 0
        self._is_pinned = False  # whether the next address must be that of the responding node
        self._session: asyncio.Future[NodeSession] = loop.create_future()  # current session
        self.connection_task = loop.create_task(self._stay_connected())
        self.connection_task.add_done_callback(self._on_stopped)

    async def start(self) -> None:
        """Wait for the first connection; raise an error if it fails."""
        try:
            async with asyncio.timeout(START_TIMEOUT_S):
                await self.session()
        except TimeoutError:
            raise self._last_error from None

    @property
    def connected(self) -> bool:
        return self._session.done() and self._session.exception() is None

    async def session(self) -> NodeSession:
        """Return the current session. If disconnected, wait for a reconnect.

        Raises an error if the client has stopped reconnecting.
        """
        if not (pending := self._session).done():
            await asyncio.wait([pending])  # `shield` logs a failure that follows a timeout
        session = pending.result()
        if session.is_closed:
            await asyncio.sleep(0)  # let `_run_session` replace the closed session
            return await self.session()
        return session

    async def close(self) -> None:
        """Close the connection, and stop reconnecting."""
        self.connection_task.cancel()
        await asyncio.wait([self.connection_task])
        await self.rest.close()

    # Connections.

    async def _stay_connected(self) -> None:
        move: Move | None = None
        while True:
            try:
                address = await self._look_up() if move is None else move.address
                try:
                    move = await self._run_session(await self._open(address, move))
                except Unreachable:
                    self.rest.nodes.mark_failed(node_url(address))
                    raise
                if move is not None:
                    log.info("a node says that the connection is lost, moving to that node")
                    self.rest.nodes.mark_failed(node_url(address))
                    self._failures = 0
                    self._is_pinned = True
            except (Unreachable, Limited) as error:
                log.info("not connected, will retry: %s", error)
                move = None
                self._last_error = error
                await asyncio.sleep(max(error.retry_after_s, retry_delay_s(self._failures)))
                self._failures += 1

    async def _look_up(self) -> str:
        if not self.rest.user:
            await self.rest.log_in()
        address = await self.rest.socket_address(is_pinned=self._is_pinned)
        # Until a WELCOME, alternate: the less loaded node may be out of this client's reach, and
        # the responding one may be full.
        self._is_pinned = not self._is_pinned
        return address

    async def _open(self, address: str, move: Move | None) -> Connection:
        """Open a WebSocket. After a verdict, repeat a handshake that hangs."""
        proof = [] if self._login_proof is None else [PROOF_PREFIX + self._login_proof]
        if move is not None:
            for _ in range(HANDSHAKE_REPEATS):
                with contextlib.suppress(TimeoutError):
                    async with asyncio.timeout(max(MIN_REPEAT_S, 5 * move.round_trip_s)):
                        return await Connection.open(address, PROTOCOL_V1, *proof, tls=self._tls)
        return await Connection.open(address, PROTOCOL_V1, *proof, tls=self._tls)

    async def _run_session(self, connection: Connection) -> Move | None:
        """Run until a verdict or a DRAIN; raise `Unreachable` if the connection drops."""
        session = NodeSession(connection, lambda event: self._on_event(session, event))
        session.message_at = self._message_at
        coroutines = (
            session.read(),
            session.keep_alive(),
            self._verdicts.watch(session),
            session.close_on_drain(),
            self._backfill.run(session),
            self._backfill.check_periodically(session),
        )
        tasks = [asyncio.ensure_future(coroutine) for coroutine in coroutines]
        try:
            await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        finally:
            if self._session.done():
                self._session = asyncio.get_running_loop().create_future()
            self._message_at = session.message_at
            for task in tasks:
                task.cancel()
            results = await asyncio.gather(*tasks, return_exceptions=True)
            move = next((one for one in results if isinstance(one, Move)), None)
            if move is not None:
                await connection.drop()  # the closing handshake would time out
            await connection.close()
        if move is None or connection.close_code is not None:
            self._raise_close_reason(session, results)
        return move

    def _raise_close_reason(self, session: NodeSession, results: Iterable[object]) -> None:
        """Raise an error for a closed connection, unless the node has redirected the client."""
        code, reason = session.connection.close_code, session.connection.close_reason
        if session.duration_s >= STABLE_AFTER_S:
            self._failures = 0
        if code == CloseCode.UNKNOWN:
            self.rest.user = ""  # log in again, for example with a new site token
            raise Unreachable(reason)
        if code is not None and not may_reconnect(code):
            # A rejected ticket (the one-time credential in the address) is worth a retry, since
            # tickets expire within seconds, and also when their node restarts.
            was_accepted = session.duration_s or code != CloseCode.SIGN_IN_AGAIN
            self._ticket_retries += 1
            if was_accepted or self._ticket_retries > MAX_TICKET_RETRIES:
                raise Closed(code, reason)
        if session.next_url is not None:
            self.rest.nodes.update([session.next_url])
            return
        for result in results:
            if isinstance(result, Exception) and not (code and isinstance(result, Unreachable)):
                raise result
        raise Unreachable(f"closed with {code}: {reason}" if code else "connection lost")

    # Events.

    def _on_event(self, session: NodeSession, event: Event) -> None:
        if isinstance(event, Message):
            self._backfill.add_live(event)
            return
        if isinstance(event, Welcome):
            self.welcome, self._login_proof = event, event.continue_
            self._ticket_retries = 0
            self._is_pinned = False
            self.rest.nodes.update(event.nodes)
            self.rest.renew(event.renewal)
            self._backfill.on_connected(event)
            self._session.set_result(session)
        elif isinstance(event, Erased):
            self._backfill.forget(event.conversation)
        self._emit(event)

    def _deliver(self, messages: Iterable[Message]) -> None:
        for message in messages:
            self._emit(message)

    def _on_stopped(self, connection_task: asyncio.Task[None]) -> None:
        """Fail all calls that are waiting for a connection."""
        error = None if connection_task.cancelled() else connection_task.exception()
        self._session.set_exception(error or Closed(CloseCode.NORMAL, "closed by the program"))
        self._session.exception()  # mark it as retrieved: it may never be awaited
