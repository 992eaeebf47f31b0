"""The client API: receive events, send messages.

A *seq* is a message's number in its conversation. A *case* is the state of a conversation at the
desk, such as its assignee.
"""

import asyncio
import collections
import contextlib
import datetime
import secrets
import time
from collections.abc import AsyncIterator, Callable, Iterable, Sequence
from ssl import SSLContext
from typing import Any, Self, TypedDict, Unpack, cast, overload
from urllib.parse import quote, urlencode

import msgspec
from msgspec.json import Decoder

from zmqchat.client.connection import retry_delay_s
from zmqchat.client.events import Case, Event, Receipt, ScheduledMessage, Welcome
from zmqchat.client.logins import Login
from zmqchat.client.outbox import SendQueue
from zmqchat.client.reconnecting import Reconnector
from zmqchat.client.rest import PAGE_SIZE, RestResponse
from zmqchat.client.scheduling import DeliveryTime, ScheduleFields, schedule_fields, to_ms
from zmqchat.client.transmitter import RECEIPT_DECODER, Transmitter
from zmqchat.errors import ErrorCode, Refused, Unreachable, ZmqchatError
from zmqchat.protocol.cases import CaseAction, Entry
from zmqchat.protocol.client_events import MarkRead, Message, Rate, Role, Send, Typing

RETRIES = 2  # as in the producer of the tutorial system
ATTEMPT_TIMEOUT_S = 2.0
PATIENCE_S = 30.0  # by default, an unanswered message is retried this long, to outlast a failover
FLUSH_TIMEOUT_S = 10.0  # timeout for pending messages when the client closes
MAX_QUEUED_EVENTS = 1000  # maximum events queued while the program is not reading
SCHEDULED_PATH = "/api/messages/scheduled"
_SHORT_TOPIC_MESSAGES = 30  # most topics fit, so a bot need not load the history for each turn

_SCHEDULED_DECODER = Decoder(RestResponse[list[ScheduledMessage]])
_MESSAGE_DECODER = Decoder(RestResponse[Message])
_ANY_DECODER = Decoder(RestResponse[Any])


class MailThread(msgspec.Struct, frozen=True):
    """Describes an e-mail conversation. All threads of an address have the same ``contact``."""

    subject: str = ""
    contact: str = ""
    via: str = ""  # another sender, such as a form, who has only named the address


_THREAD_DECODER = Decoder(RestResponse[MailThread])


class _CaseResponse(msgspec.Struct):
    case: Case


class _EntriesResponse(msgspec.Struct):
    data: list[Entry]
    case: Case | None


_CASE_DECODER = Decoder(RestResponse[_CaseResponse])
_ENTRIES_DECODER = Decoder(_EntriesResponse)


class Options(TypedDict, total=False):
    """Options accepted for every message."""

    to: str | None
    client_id: str | None
    reply_to: int | None
    formatted: bool
    buttons: Sequence[str]
    wants_person: bool
    generated: bool
    interim: bool
    start_done: bool
    seq: int | None


class Client:
    """A connected user; reconnects automatically. Create it with `connect`.

    ``async for event in client`` yields events, each message once and in order. It raises `Closed`
    if a node has closed the connection permanently.
    """

    def __init__(
        self,
        nodes: Iterable[str],
        login: Login,
        *,
        since_ms: int | None,
        retries: int,
        timeout_s: float,
        tls: SSLContext | None,
        patience_s: float = 0.0,
    ) -> None:
        self._events: collections.deque[Event] = collections.deque()
        self._events_ready = asyncio.Event()
        self._readers = 0
        self._retries = retries
        self._reconnector = Reconnector(nodes, login, since_ms, tls, self._on_event)
        self._reconnector.connection_task.add_done_callback(lambda _: self._events_ready.set())
        transmitter = Transmitter(self._reconnector, timeout_s)
        self._send_queue = SendQueue(transmitter.attempt, retries, timeout_s, patience_s)

    @classmethod
    @contextlib.asynccontextmanager
    async def connect(
        cls,
        nodes: str | Iterable[str],
        login: Login,
        *,
        since: datetime.datetime | None = None,
        retries: int | None = None,
        timeout: float | None = None,  # noqa: ASYNC109 - a per-message timeout
        tls: SSLContext | None = None,
    ) -> AsyncIterator[Self]:
        """Stay connected while the block runs.

        ``nodes`` is one or more node URLs. If ``since`` is set, messages written since that time
        are also delivered. A message that no node answers is retried for about 30 seconds. If you
        pass ``timeout`` or ``retries``, each attempt times out after ``timeout`` seconds (2), and
        is retried up to ``retries`` times (2).

        Raises `Unreachable` if no node responds, or `Refused` if the login is rejected.
        """
        client = cls(
            (nodes,) if isinstance(nodes, str) else nodes,
            login,
            since_ms=None if since is None else to_ms(since, "since"),
            retries=RETRIES if retries is None else retries,
            timeout_s=ATTEMPT_TIMEOUT_S if timeout is None else timeout,
            tls=tls,
            patience_s=PATIENCE_S if retries is None and timeout is None else 0.0,
        )
        try:
            await client._reconnector.start()
            yield client
            await client._send_queue.finish(FLUSH_TIMEOUT_S)
        finally:
            await client._reconnector.close()
            await client._send_queue.finish()  # pending calls get an error

    @property
    def welcome(self) -> Welcome:
        """The WELCOME event, which describes the node and this user."""
        return self._reconnector.welcome

    @property
    def token(self) -> str | None:
        """A token for logging in to any node with `Token`; None if ``auth.mode`` is "open"."""
        return self._reconnector.rest.token

    @property
    def connected(self) -> bool:
        return self._reconnector.connected

    async def reconnect(self) -> None:
        """Drop this connection and open another, for example after a network change."""
        if self.connected:
            await (await self._reconnector.session()).connection.drop()

    # Receiving.

    async def __aiter__(self) -> AsyncIterator[Event]:
        self._readers += 1
        try:
            while True:
                while self._events:
                    yield self._events.popleft()
                if self._reconnector.connection_task.done():
                    if not self._reconnector.connection_task.cancelled():
                        self._reconnector.connection_task.result()
                    return
                self._events_ready.clear()
                await self._events_ready.wait()
        finally:
            self._readers -= 1

    def _on_event(self, event: Event) -> None:
        if not self._readers and len(self._events) >= MAX_QUEUED_EVENTS:
            self._events.popleft()
        self._events.append(event)
        self._events_ready.set()

    # Sending.

    @overload
    async def send(self, text: str, **options: Unpack[Options]) -> Message: ...

    @overload
    async def send(self, text: str, *, delay: float, **options: Unpack[Options]) -> Receipt: ...

    @overload
    async def send(
        self, text: str, *, deliver_at: datetime.datetime, **options: Unpack[Options]
    ) -> Receipt: ...

    @overload
    async def send(self, text: str, *, level: int, **options: Unpack[Options]) -> Receipt: ...

    async def send(
        self,
        text: str,
        *,
        to: str | None = None,
        client_id: str | None = None,
        reply_to: int | None = None,
        formatted: bool = False,
        buttons: Sequence[str] = (),
        wants_person: bool = False,
        generated: bool = False,
        interim: bool = False,
        start_done: bool = False,
        seq: int | None = None,
        **when: Unpack[DeliveryTime],
    ) -> Message | Receipt:
        """Send a message. Return the stored message, or a receipt if it was scheduled.

        Agents must specify the customer in ``to``. Messages with the same ``client_id`` are stored
        once. ``reply_to`` is the seq of a message to quote. With ``formatted``, an agent's or
        bot's text is read as a subset of Markdown; ``buttons`` are the labels to offer below it.
        With ``wants_person``, no bot can end the customer's wait. ``generated`` marks an agent's or
        bot's text as machine-generated. With ``interim``, a bot's message is a notice, which ends
        no wait; with ``start_done`` too, a conversation that it creates starts as done.
        ``seq`` is the newest message that a bot has seen: its answer is then refused with
        ``unread`` if the customer has written since, and with ``forbidden`` in a person's topic.
        Raise `Refused` with the node's error code, or `Unanswered`.
        """
        return await self._enqueue(
            text,
            to,
            client_id or new_client_id(),
            schedule_fields(when),
            reply_to,
            formatted=formatted,
            buttons=buttons,
            wants_person=wants_person,
            generated=generated,
            interim=interim,
            start_done=start_done,
            seq=seq,
        )

    def send_soon(
        self,
        text: str,
        *,
        on_done: Callable[[Message | Receipt | Exception], None],
        to: str | None = None,
        client_id: str | None = None,
        reply_to: int | None = None,
        formatted: bool = False,
        buttons: Sequence[str] = (),
        wants_person: bool = False,
        generated: bool = False,
        interim: bool = False,
        start_done: bool = False,
        seq: int | None = None,
        **when: Unpack[DeliveryTime],
    ) -> None:
        """Send a message in the background; ``on_done`` gets what `send` returns or raises."""

        def report_outcome(outcome: asyncio.Future[Message | Receipt]) -> None:
            failure = outcome.exception()
            on_done(failure if isinstance(failure, Exception) else outcome.result())

        outcome = self._enqueue(
            text,
            to,
            client_id or new_client_id(),
            schedule_fields(when),
            reply_to,
            formatted=formatted,
            buttons=buttons,
            wants_person=wants_person,
            generated=generated,
            interim=interim,
            start_done=start_done,
            seq=seq,
        )
        outcome.add_done_callback(report_outcome)

    def send_and_forget(
        self,
        text: str,
        *,
        to: str | None = None,
        interim: bool = False,
        start_done: bool = False,
        **when: Unpack[DeliveryTime],
    ) -> None:
        """Send a message once, without waiting for the result or retrying."""
        self._enqueue(text, to, None, schedule_fields(when), interim=interim, start_done=start_done)

    async def edit(self, message: Message, text: str, *, formatted: bool | None = None) -> Message:
        """Replace the text of this user's message; raise `Refused` if it is too late to edit.

        By default, the message stays formatted or unformatted. It loses its buttons.
        """
        return await self._post_action(
            _message_path(message), _MESSAGE_DECODER, act="edit", msg=text, formatted=formatted
        )

    async def withdraw(self, message: Message) -> Message:
        """Withdraw this user's message; raise `Refused` if it is too late."""
        return await self._post_action(_message_path(message), _MESSAGE_DECODER, act="withdraw")

    async def tell(self, event: MarkRead | Typing | Rate) -> None:
        """Send an event other than a message: a read mark, a typing status, or a rating."""
        await (await self._reconnector.session()).send_event(event)

    # Conversations.

    async def history(self, conversation: str, *, before: int | None = None) -> list[Message]:
        """Return up to 500 of the newest messages, oldest first.

        If ``before`` is set, only messages with a lower seq are returned.
        """
        bounds = {} if before is None else {"before": before}
        return (await self._reconnector.rest.history(conversation, **bounds)).data

    async def topic(self, conversation: str) -> list[Message]:
        """Return the part of `history` that belongs to the conversation's newest topic."""
        topics = await self.request(f"{_conversation_path(conversation)}/topics")
        first_seq = topics[-1]["firstSeq"] if topics else 0
        page = await self._reconnector.rest.history(conversation, limit=_SHORT_TOPIC_MESSAGES)
        is_complete = not page.has_more or page.data[0].seq <= first_seq
        messages = page.data if is_complete else await self.history(conversation)
        return [one for one in messages if one.seq >= first_seq]

    async def waiting(self) -> list[str]:
        """Return the conversations whose customer waits for an answer, longest wait first."""
        rows: list[dict[str, Any]] = []
        has_more = True
        while has_more:
            page = await self._reconnector.rest.request(
                "/api/conversations",
                _ANY_DECODER,
                list="waiting",
                limit=PAGE_SIZE,
                before=rows[-1]["cursor"] if rows else "",
            )
            rows += page.data
            has_more = page.has_more
        return list(dict.fromkeys(row["conversation"] for row in rows))

    async def case(self, conversation: str) -> tuple[Case, list[Entry]]:
        """Return a conversation's case and its entries (agents' actions and notes), oldest first.

        Raise `Refused` if the conversation does not exist.
        """
        response = await self._reconnector.rest.request(
            f"{_conversation_path(conversation)}/entries", _ENTRIES_DECODER
        )
        if response.case is None:
            raise Refused(ErrorCode.NOT_FOUND, f"no conversation {conversation!r}")
        return response.case, response.data

    async def mail_thread(self, conversation: str) -> MailThread:
        """Return a conversation's subject and e-mail address; both are "" for a chat."""
        path = f"/api/customers/{quote(conversation, safe='')}"
        return (await self._reconnector.rest.request(path, _THREAD_DECODER)).data

    async def act(
        self,
        act: CaseAction,
        on: str,
        *,
        to: str | None = None,
        seen: str | None = None,
        team: str | None = None,
        seq: int | None = None,
        no_answer_needed: bool = False,
    ) -> Case:
        """Change a case, for example by taking it or giving it to a colleague.

        Pass the conversation as ``on``, the colleague as ``to``, and the assignee that this user
        last saw as ``seen``. If another agent has taken the case since then, `Refused` is raised
        with the code ``taken``. When giving a case to a team, pass the team's id as ``team``, or ""
        to remove the team.

        To close or snooze a case, pass the newest message that this user has dealt with as ``seq``.
        If a later question waits, or any without ``seq``, the code is ``unread``. A wait that is
        closed with ``no_answer_needed`` does not count as unanswered in the statistics.
        """
        body: dict[str, object] = {"act": act, "to": to, "seen": seen, "seq": seq}
        if team is not None:
            body["team"] = team
        if no_answer_needed:
            body["noAnswerNeeded"] = True
        return await self._change_case(on, body)

    async def hand_over(
        self, conversation: str, *, note: str = "", notice: str = "", seq: int | None = None
    ) -> Case:
        """As a bot, leave a topic to a person. The customer keeps waiting.

        ``note`` is for the team, and ``notice`` for the customer. With ``seq``, the newest message
        that the bot has seen, a topic that is done or already a person's is ``forbidden``.
        """
        body: dict[str, object] = {"act": CaseAction.WAIT, "msg": note, "seq": seq}
        if notice:
            body["notice"] = notice
        # The client id makes a repeat on another node change nothing.
        return await self._change_case(conversation, body | {"clientId": new_client_id()})

    async def _change_case(self, conversation: str, body: dict[str, object]) -> Case:
        path = f"{_conversation_path(conversation)}/case"
        return (await self._reconnector.rest.request(path, _CASE_DECODER, body)).data.case

    # Other operations.

    async def request(self, path: str, body: object = None, **query: str | int) -> Any:
        """GET a path of the REST API, or POST ``body`` to it, and return the response's ``data``.

        If a node does not respond, the request is repeated on the next one.
        """
        if not path.startswith("/") or "?" in path:
            raise ValueError(f"path: expected one like /api/replies, with no query, got {path!r}")
        target = quote(path, safe="/%") + (f"?{urlencode(query)}" if query else "")
        return (await self._reconnector.rest.request(target, _ANY_DECODER, body)).data

    # Scheduled messages.

    async def scheduled(self) -> list[ScheduledMessage]:
        """Return this user's scheduled messages that have not been delivered yet."""
        messages: list[ScheduledMessage] = []
        has_more = True
        while has_more:
            cursor = messages[-1].client_id if messages else ""
            page = await self._reconnector.rest.request(
                SCHEDULED_PATH, _SCHEDULED_DECODER, sender=self._sender, after=cursor
            )
            messages += page.data
            has_more = page.has_more
        return messages

    async def cancel(self, client_id: str) -> None:
        """Cancel a scheduled message; raise `Refused` with ``delivered`` if it is too late."""
        await self._update_scheduled(client_id, "cancel")

    @contextlib.asynccontextmanager
    async def prepared(
        self,
        text: str,
        *,
        to: str | None = None,
        timeout: float = 60,  # noqa: ASYNC109 - the message's expiry
        interim: bool = False,
        start_done: bool = False,
    ) -> AsyncIterator[Receipt]:
        """Send a message if the block succeeds, and cancel it if the block raises.

        The message is stored before the block begins. If the program crashes in the block, the
        message expires after ``timeout`` seconds without being sent.
        """
        client_id = new_client_id()
        hold_ms = round(timeout * 1000)
        receipt = await self._enqueue(
            text, to, client_id, {"holdMs": hold_ms}, interim=interim, start_done=start_done
        )
        try:
            yield cast("Receipt", receipt)
        except BaseException:
            with contextlib.suppress(ZmqchatError):  # the message expires anyway
                await self.cancel(client_id)
            raise
        await self._update_scheduled(client_id, "deliver")

    @property
    def _sender(self) -> str:
        """The sender name for this user's messages. Agents send as the desk account."""
        welcome = self.welcome
        return welcome.user if welcome.role == Role.CUSTOMER else welcome.desk

    async def _update_scheduled(self, client_id: str, act: str) -> Receipt:
        """Deliver or cancel a scheduled message."""
        path = f"{SCHEDULED_PATH}/{quote(client_id, safe='')}"
        return await self._post_action(path, RECEIPT_DECODER, act=act)

    async def _post_action[Data](
        self, path: str, decoder: Decoder[RestResponse[Data]], **fields: object
    ) -> Data:
        """Post an idempotent action on one of this user's messages, with retries."""
        body = fields | {"sender": self._sender}
        for failures in range(self._retries):
            with contextlib.suppress(Unreachable):
                return (await self._reconnector.rest.request(path, decoder, body)).data
            await asyncio.sleep(retry_delay_s(failures))
        return (await self._reconnector.rest.request(path, decoder, body)).data

    # The send queue.

    def _enqueue(
        self,
        text: str,
        to: str | None,
        client_id: str | None,
        schedule: ScheduleFields | None,
        reply_to: int | None = None,
        *,
        formatted: bool = False,
        buttons: Sequence[str] = (),
        wants_person: bool = False,
        generated: bool = False,
        interim: bool = False,
        start_done: bool = False,
        seq: int | None = None,
    ) -> asyncio.Future[Message | Receipt]:
        sender, desk = self._sender, self.welcome.desk
        if sender != desk:
            if to not in (None, desk):
                raise ValueError(f"to: customers can only write to {desk!r}, got {to!r}")
            to = desk
        if to is None:
            raise ValueError("to: expected the name of a customer")
        labels = tuple(buttons)
        if isinstance(buttons, str) or not all(isinstance(label, str) for label in labels):
            raise ValueError("buttons: expected a list of strings")
        request = Send(
            text,
            sender,
            to,
            client_id,
            reply_to=reply_to,
            formatted=formatted,
            buttons=labels,
            wants_person=wants_person,
            generated=generated,
            interim=interim,
            start_done=start_done,
            seq=seq,
        )
        return self._send_queue.put(to if sender == desk else sender, request, schedule)


def _conversation_path(conversation: str) -> str:
    return f"/api/conversations/{quote(conversation, safe='')}"


def _message_path(message: Message) -> str:
    return f"{_conversation_path(message.conversation)}/messages/{message.seq}"


def new_client_id() -> str:
    """Create a time-prefixed id of 32 hex digits; increasing ids are cheaper to store."""
    return f"{time.time_ns() // 1_000_000:012x}{secrets.token_hex(10)}"
