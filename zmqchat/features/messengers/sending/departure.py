"""Decides which part of an answer leaves next, and stores it before and after its request."""

import secrets
from collections.abc import Sequence
from typing import NamedTuple

from zmqchat.features.messengers.sending import pieces, sent_parts
from zmqchat.features.messengers.sending.pieces import BotLayout, Piece
from zmqchat.features.messengers.sending.sent_parts import SentPart
from zmqchat.outbound.channels.channel import HandoverResult
from zmqchat.outbound.results import ObsoleteError
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.delivery import TEMPLATE_PREFIX, DeliveryState, FailureReason
from zmqchat.store.channels import addresses, receipts
from zmqchat.store.channels.allowance import Allowance, get_allowance
from zmqchat.store.channels.automatic_replies import get_announced_opening, get_away_allowance
from zmqchat.store.channels.templates import find_template_time
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.outbound.channel_answers import QueuedAnswer


class Departure(NamedTuple):
    """The next part of one answer, or the only part of several joined ones."""

    answers: Sequence[QueuedAnswer]
    address: addresses.ChannelAddress
    piece: Piece
    number: int
    total: int
    is_last: bool  # of the parts that must still be sent
    part_id: str
    replaces: SentPart | None  # the row of an earlier attempt
    quoted_id: str
    cost: int  # of the quota

    @property
    def repeats(self) -> SentPart | None:
        """The earlier attempt, if it had the same id."""
        return self.replaces if self.replaces and self.replaces.part_id == self.part_id else None

    def begin(self, database: Database) -> None:
        """Store the part as unknown, so that a status can find it before the response arrives."""
        is_new = False
        for answer in self.answers:
            _check_version(database, answer)
            row = self._to_row(answer)
            if (old := self._find(database, answer)) == row:
                continue
            if answer is self.answers[0] and old != self.replaces:
                raise ObsoleteError  # a status has just arrived, or another node was faster
            if old:
                sent_parts.delete(database, old)
            sent_parts.add(database, row)
            is_new = True
        if self.total > 1:
            _renumber(database, self.answers, self.total)
        if is_new:
            self._count(database, self.cost)

    def finish(self, result: HandoverResult, outside_id: str, database: Database) -> bool:
        """Store the result. Return whether the part is accepted, and has not failed meanwhile."""
        found = (self._find(database, answer) for answer in self.answers)
        parts = [part for part in found if part and part.part_id == self.part_id]
        had_no_effect = result.state in (DeliveryState.QUEUED, DeliveryState.FAILED)
        if had_no_effect and any(part.state == DeliveryState.UNKNOWN for part in parts):
            self._count(database, -self.cost)
        for part in parts:
            if result.state is not DeliveryState.QUEUED:
                sent_parts.report(database, part, result.state, result.reason, outside_id)
            elif _is_open(part) and not (self.repeats and self.repeats.may_have_arrived):
                sent_parts.change(database, part, state=str(DeliveryState.QUEUED))
        if result.reason is FailureReason.BLOCKED:
            table, address = ChannelAddressTable, self.address
            has_not_written = table.last_received_at == address.last_received_at
            update = table.update(is_blocked=True)
            update.where(table.customer == address.customer, has_not_written).execute(database)
        has_failed = any(part.state == DeliveryState.FAILED for part in parts)
        return result.state is DeliveryState.SENT and not has_failed

    def _find(self, database: Database, answer: QueuedAnswer) -> SentPart | None:
        parts = sent_parts.read(database, self.address.customer, answer.message.seq)
        return next((part for part in parts if part.number == self.number), None)

    def _to_row(self, answer: QueuedAnswer) -> SentPart:
        digest = self.piece.digest
        return SentPart(
            message=int(answer.message.id, 16),
            number=self.number,
            total=self.total,
            part_id=self.part_id,
            outside_id="",
            digest=digest if self.repeats is None or self.repeats.digest == digest else "",
            version=answer.message.version,
            event=answer.row,
            attempt=answer.attempt,
            state=str(DeliveryState.UNKNOWN),
            reason=None,
        )

    def _count(self, database: Database, change: int) -> None:
        if change:
            table = ChannelAddressTable
            where = (table.customer == self.address.customer) & (table.sent_count >= -change)
            table.update(sent_count=table.sent_count + change).where(where).execute(database)


def plan(
    database: Database,
    answers: Sequence[QueuedAnswer],
    can: Capabilities,
    now_ms: int,
    bot: BotLayout | None = None,
) -> Departure | HandoverResult:
    """Return the next part to send, or else the final result."""
    first, messages = answers[0], [answer.message for answer in answers]
    customer = first.message.conversation
    wanted = (
        [pieces.join(messages, can, bot)] if messages[1:] else pieces.cut(messages[0], can, bot)
    )
    stored = {part.number: part for part in sent_parts.read(database, customer, first.message.seq)}
    if reason := pieces.find_obstacle(wanted, can) or _find_failure(first, list(stored.values())):
        return HandoverResult(DeliveryState.FAILED, reason)
    missing = [n for n, one in enumerate(wanted) if not _is_done(stored.get(n), one, first, can)]
    if not missing:
        total = len(wanted)
        return HandoverResult(DeliveryState.SENT, step=lambda db: _renumber(db, answers, total))
    if (address := addresses.find_by_customer(database, customer)) is None:
        return HandoverResult(DeliveryState.FAILED, FailureReason.NO_SUCH_ADDRESS)
    number = missing[0]
    repeats = _find_repeated(stored.get(number), wanted[number], can)
    is_counted = bool(repeats and repeats.may_have_arrived and repeats.event == first.row)
    before = address._replace(sent_count=address.sent_count - is_counted)
    _, left, reason = _get_allowance(database, first, can, before, now_ms)
    if reason or (left is not None and left < len(missing)):
        return HandoverResult(DeliveryState.FAILED, reason or FailureReason.QUOTA_USED)
    return Departure(
        answers=answers,
        address=address,
        piece=wanted[number],
        number=number,
        total=len(wanted),
        is_last=len(missing) == 1,
        part_id=repeats.part_id if repeats else secrets.token_hex(16),
        replaces=stored.get(number),
        quoted_id="" if number else _find_quoted(database, customer, first.message.reply_to),
        cost=int(bool(can.quota) and not is_counted),
    )


def is_template(answer: QueuedAnswer) -> bool:
    has_prefix = (answer.message.client_id or "").startswith(TEMPLATE_PREFIX)
    return has_prefix and answer.message.interim and not answer.is_automatic


def _get_allowance(
    database: Database,
    answer: QueuedAnswer,
    can: Capabilities,
    address: addresses.ChannelAddress,
    now_ms: int,
) -> Allowance:
    if opens_at := get_announced_opening(answer.message):
        if now_ms >= opens_at:  # an outage has made it wrong
            return Allowance(reason=FailureReason.UNAVAILABLE)
        return get_away_allowance(can, address, now_ms)
    if is_template(answer):  # a reply, a later template or a new text makes it obsolete
        latest = iso_time(find_template_time(database, address.customer, now_ms) or 0)
        is_current = (answer.message.create_time, answer.message.msg) == (latest, can.template)
        return Allowance(reason=None if is_current else FailureReason.REFUSED)
    return get_allowance(can, address, now_ms, is_automatic=answer.is_automatic)


def _is_open(part: SentPart) -> bool:
    return part.state in (DeliveryState.QUEUED, DeliveryState.UNKNOWN)


def _is_done(part: SentPart | None, piece: Piece, answer: QueuedAnswer, can: Capabilities) -> bool:
    if part is None or not part.is_accepted:
        return False
    will_be_edited = can.edits and part.version != answer.message.version
    return will_be_edited or part.digest in ("", piece.digest)


def _find_failure(answer: QueuedAnswer, parts: Sequence[SentPart]) -> FailureReason | None:
    """A part that has failed since the answer was queued stops the remaining ones."""
    reasons = (part.reason for part in parts if part.event == answer.row)
    return next((FailureReason(reason) for reason in reasons if reason), None)


def _find_repeated(part: SentPart | None, piece: Piece, can: Capabilities) -> SentPart | None:
    """A service may ignore an id that it knows, so other content needs a new id or an edit."""
    if part is None or not _is_open(part):
        return None
    return part if part.digest == piece.digest or (can.edits and part.may_have_arrived) else None


def _find_quoted(database: Database, customer: str, seq: int | None) -> str:
    if seq is None:
        return ""
    parts = sent_parts.read(database, customer, seq)
    return parts[0].outside_id if parts else receipts.find_outside_id(database, customer, seq)


def _check_version(database: Database, answer: QueuedAnswer) -> None:
    if sent_parts.find_version(database, int(answer.message.id, 16)) != answer.message.version:
        raise ObsoleteError


def _renumber(database: Database, answers: Sequence[QueuedAnswer], total: int) -> None:
    """Let the statuses of earlier parts count for the current attempt."""
    for answer in answers:
        sent_parts.change_all(database, answer.message, total=total, attempt=answer.attempt)
