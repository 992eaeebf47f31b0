"""Hands queued answers to a channel, each at most once; see `channel_answers`."""

import asyncio
import itertools
import logging
import secrets
from collections.abc import Callable, Sequence

from zmqchat.errors import StoreUnavailable, UnreadableFile
from zmqchat.outbound.channels.channel import Channel, EditingChannel, Handover, HandoverResult
from zmqchat.outbound.event_sender import Backlog, Outcome
from zmqchat.outbound.gate import Gate
from zmqchat.outbound.results import ObsoleteError, Verdict
from zmqchat.outbound.sender import POLL_INTERVAL_S, SenderContext
from zmqchat.protocol.delivery import DeliveryState, FailureReason
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.messages.delivery_states import Recorded
from zmqchat.store.outbound import channel_answers, former_addresses
from zmqchat.store.outbound.channel_answers import ChannelStep, EditCheck, QueuedAnswer
from zmqchat.store.outbound.event_queue import BATCH_EVENTS, QueuedEvent

log = logging.getLogger(__name__)

MAX_GATHER_MS = 20_000  # the longest wait for further answers and for uploads


class ChannelTransport:
    """An `EventTransport` for one channel."""

    paused = False
    reads_ahead = True

    def __init__(
        self,
        context: SenderContext,
        channel_id: str,
        channel: Channel,
        on_recorded: Callable[[str, Recorded], None],
    ) -> None:
        self.label = channel_id.replace("-", " ", 1)  # such as "mailbox support"
        self._channel_id = channel_id
        self.channel = channel  # replaced when the settings change
        self._store = context.store
        self._now_ms = context.now_ms
        self._on_recorded = on_recorded

    @property
    def gate(self) -> Gate:
        return self.channel.gate

    @property
    def check_edit(self) -> EditCheck | None:
        return self.channel.check_edit if isinstance(self.channel, EditingChannel) else None

    async def send(self, backlog: Backlog) -> Outcome:
        events = list(itertools.takewhile(lambda one: not _is_edit(one), backlog.events))
        if not events:
            return await self._send_edit(backlog)
        messages = {one.row: one.event.message for one in events if one.event and one.event.message}
        if events[0].row not in messages:  # its message was deleted
            return Outcome(Verdict.SKIPPED)
        customer = messages[events[0].row].conversation
        queued = await self._store.read(channel_answers.read, customer, messages)
        if not queued or (first := queued[0]).row != events[0].row:
            return Outcome(Verdict.SKIPPED)
        if first.is_claimed or first.route.channel != self._channel_id:
            backlog.check()
            log.warning("%s: an answer to %s was not confirmed, giving up", self.label, customer)
            recorded = await self._store.write(channel_answers.give_up, customer, [first.row], None)
            self._on_recorded(customer, recorded)
            return Outcome(Verdict.DROPPED)
        if first.is_to_former_address:  # the change of the address has not moved it yet
            await self._store.write(former_addresses.reroute, customer)
            return Outcome(Verdict.SKIPPED, 0)
        if first.route.letter:
            queued = await self._store.read(channel_answers.read_letter, first)
        elif await self._expects_more(backlog, customer):
            return Outcome(Verdict.DEFERRED)
        alike = list(itertools.takewhile(lambda one: _is_alike(first, one), queued))
        answers = alike[: self.channel.count_together(alike)]
        return _to_outcome(await self._attempt(backlog, answers), len(answers))

    async def _send_edit(self, backlog: Backlog) -> Outcome:
        (queued,) = await backlog.reload(1)
        row, event = queued.row, queued.event
        if not (event and event.message and isinstance(self.channel, EditingChannel)):
            return Outcome(Verdict.SKIPPED)
        result = await self.channel.send_edit(event.message, backlog.check)
        if result.state is not DeliveryState.QUEUED:
            failed = result.state is DeliveryState.FAILED
            recorded = await self._store.write(channel_answers.finish_edit, row, has_failed=failed)
            self._on_recorded(event.conversation, recorded)
        return _to_outcome(result, 1)

    async def _expects_more(self, backlog: Backlog, customer: str) -> bool:
        now_ms, gather_ms = self._now_ms(), self.channel.gather_ms
        since_ms, (first, *later) = now_ms - MAX_GATHER_MS, backlog.events
        if not gather_ms or first.at_ms < since_ms or len(backlog.events) >= BATCH_EVENTS:
            return False
        is_writing = any(now_ms - event.at_ms < gather_ms for event in later)
        return (
            is_writing
            or await self._store.read(channel_answers.has_upload, customer, since_ms)
            # In this order, a file that has just been sent is not missed.
            or await self._store.read(channel_answers.has_later, backlog.events[-1].row)
        )

    async def _attempt(self, backlog: Backlog, answers: Sequence[QueuedAnswer]) -> HandoverResult:
        token, has_claimed = secrets.token_hex(8), False

        async def begin(step: ChannelStep | None = None, *, is_repeatable: bool = False) -> None:
            nonlocal has_claimed
            backlog.check()
            if not await self._store.write(
                channel_answers.claim, answers, token, step, is_repeatable=is_repeatable
            ):
                raise ObsoleteError
            has_claimed = not is_repeatable

        handover = Handover(answers, backlog.events[0].at_ms, begin, backlog.priority)
        try:
            result = await self.channel.send(handover)
        except StoreUnavailable:  # without a claim nothing has left, even if the claim was stored
            result = HandoverResult(DeliveryState.UNKNOWN if has_claimed else DeliveryState.QUEUED)
        except UnreadableFile as error:  # files are read before the claim
            state = DeliveryState.FAILED if error.is_lost else DeliveryState.QUEUED
            result = HandoverResult(state, FailureReason(error.code), is_outage=False)
        await self._finish(answers, result, token, has_claimed=has_claimed)
        return result

    async def _finish(
        self,
        answers: Sequence[QueuedAnswer],
        result: HandoverResult,
        token: str,
        *,
        has_claimed: bool,
    ) -> None:
        """Store a result, however long the database is unavailable."""
        while True:
            try:
                recorded = await self._store.write(
                    channel_answers.finish,
                    answers,
                    result.state,
                    result.reason,
                    token,
                    has_claimed=has_claimed,
                    step=result.step,
                )
            except StoreUnavailable:
                await asyncio.sleep(POLL_INTERVAL_S)
            else:
                self._on_recorded(answers[0].message.conversation, recorded)
                return


def _is_alike(first: QueuedAnswer, other: QueuedAnswer) -> bool:
    is_same = (first.route, first.is_automatic) == (other.route, other.is_automatic)
    return is_same and not other.is_claimed


def _is_edit(queued: QueuedEvent) -> bool:
    return queued.event is not None and queued.event.kind == EventKind.EDITED


def _to_outcome(result: HandoverResult, events: int) -> Outcome:
    if result.wait_ms is None:
        return Outcome(_to_verdict(result), events)
    return Outcome(Verdict.DEFERRED if result.wait_ms else Verdict.SKIPPED, 0, result.wait_ms)


def _to_verdict(result: HandoverResult) -> Verdict:
    if result.is_held:
        return Verdict.HELD
    if result.state is DeliveryState.QUEUED:
        return Verdict.FAILED if result.is_outage else Verdict.REFUSED
    has_failed = result.state in (DeliveryState.FAILED, DeliveryState.UNKNOWN)
    return Verdict.DROPPED if has_failed else Verdict.SENT
