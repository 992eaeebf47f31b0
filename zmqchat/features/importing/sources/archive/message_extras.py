"""Stores what belongs to new messages: earlier texts, delivery states, mails and reply routes."""

import secrets
from collections.abc import Callable

import msgspec
from msgspec.structs import replace

from zmqchat.features.email.intake.records import Envelope
from zmqchat.features.email.reading import limits
from zmqchat.features.importing.format.records import Time, to_ms
from zmqchat.features.importing.format.source import PlacedMessage, Placement
from zmqchat.features.importing.sources.archive import datasets
from zmqchat.features.importing.sources.archive.index import RecordIndex
from zmqchat.protocol.channels import MAX_COPIES
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES
from zmqchat.protocol.customer_profile import MAX_EMAIL_CHARS
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.protocol.names import one_line
from zmqchat.store.channels import routes
from zmqchat.store.models import DeliveryStateTable, MessageEditTable
from zmqchat.store.models.incoming_mail import IncomingMailTable

_DATASETS = (datasets.EARLIER_TEXTS, datasets.DELIVERIES, datasets.MAILS, datasets.ROUTES)


def prepare(index: RecordIndex, name: str) -> Callable[[Placement], None] | None:
    """Return a customer's `History.store_extras`, unless there is nothing to store."""
    if not any(index.count(dataset, name) for dataset in _DATASETS):
        return None
    return lambda placement: _Writer(index, name, placement).write()


def count_chars(index: RecordIndex, name: str, message_id: str) -> int:
    texts = index.read_at(datasets.EARLIER_TEXTS, name, message_id)
    mails = index.read_at(datasets.MAILS, name, message_id)
    return sum(len(one.msg) for one in texts) + sum(len(one.text + one.folded) for one in mails)


class _Writer:
    def __init__(self, index: RecordIndex, name: str, placement: Placement) -> None:
        self._index = index
        self._name = name
        self._placement = placement
        self._database = placement.transactions.database
        self._mask = placement.transactions.mask
        self._now_ms = placement.transactions.now_ms()

    def write(self) -> None:
        index, name = self._index, self._name
        first = index.first(datasets.MESSAGES, name)
        for message in self._placement.messages:
            key, seq = str(message.record.id), message.record.seq
            for text in index.read_at(datasets.EARLIER_TEXTS, name, key):
                self._add_earlier_text(message, text)
            for delivery in index.read_at(datasets.DELIVERIES, name, key):
                self._add_delivery(message, delivery)
            if mail := next(index.read_at(datasets.MAILS, name, key), None):
                self._add_mail(message, mail)
            if first and seq:
                start = 0 if seq == first.seq else seq
                for route in index.read_range(datasets.ROUTES, name, start, seq):
                    self._add_route(message, route)

    def _add_earlier_text(self, message: PlacedMessage, text: datasets.EarlierText) -> None:
        if text.version >= message.record.version:  # its row would block the next edit
            return
        max_name_chars = MessageEditTable.file_name.max_length
        MessageEditTable.insert(
            conversation=self._placement.conversation_id,
            message=message.id,
            version=text.version,
            msg=self._mask(text.msg).encode()[:MAX_MESSAGE_BYTES].decode(errors="ignore"),
            file_name=text.file_name and self._clean_line(text.file_name, max_name_chars),
            at=self._past_ms(text.replace_time),
        ).on_conflict_ignore().execute(self._database)

    def _add_delivery(self, message: PlacedMessage, delivery: datasets.Delivery) -> None:
        is_queued = delivery.state is DeliveryState.QUEUED  # no attempt will follow here
        DeliveryStateTable.insert(
            conversation=self._placement.conversation_id,
            message=message.id,
            channel=delivery.channel,
            version=message.record.version,
            state=str(DeliveryState.UNKNOWN if is_queued else delivery.state),
            reason=None if is_queued else delivery.reason,
            attempts=delivery.attempts,
            at=self._past_ms(delivery.time),
        ).on_conflict_ignore().execute(self._database)

    def _add_mail(self, message: PlacedMessage, mail: datasets.ReceivedMail) -> None:
        sender = mail.envelope.sender.address if mail.envelope.sender else ""
        IncomingMailTable.insert(
            key=secrets.token_hex(16),
            mailbox=mail.mailbox,
            customer=self._placement.customer,
            message=message.id,
            seq=message.seq,
            last_seq=max(message.seq, self._find_seq(message, mail.last_seq or 0)),
            address=(sender if mail.address is None else mail.address)[:MAX_EMAIL_CHARS],
            id_hash=mail.id_hash,
            at=self._past_ms(mail.create_time),
            envelope=msgspec.json.encode(self._convert_envelope(message, mail.envelope)).decode(),
            body=self._mask(mail.text)[: limits.MAX_BODY_CHARS],
            folded=self._mask(mail.folded)[: limits.MAX_BODY_CHARS],
        ).execute(self._database)

    def _convert_envelope(self, message: PlacedMessage, envelope: Envelope) -> Envelope:
        return replace(
            envelope,
            subject=self._clean_line(envelope.subject, limits.MAX_SUBJECT_CHARS),
            layout="",  # its seqs may change, and its links have not been cleaned here
            picture_seqs=[self._find_seq(message, seq) for seq in envelope.picture_seqs],
            folded_seqs=[self._find_seq(message, seq) for seq in envelope.folded_seqs],
            repeated_pictures=[
                replace(
                    one,
                    seq=self._placement.find_quoted(one.seq, message.seq) or 0,
                    name=self._mask(one.name),
                )
                for one in envelope.repeated_pictures
            ],
            refused_files=[
                replace(file, seq=self._find_seq(message, file.seq), name=self._mask(file.name))
                for file in envelope.refused_files
            ],
        )

    def _add_route(self, message: PlacedMessage, record: datasets.Route) -> None:
        old = record.route
        route = replace(
            old,
            channel=one_line(old.channel),
            to=one_line(old.to),
            tagged_to=one_line(old.tagged_to),
            copies=tuple(map(one_line, old.copies[:MAX_COPIES])),
            offered_copies=tuple(map(one_line, old.offered_copies[: limits.MAX_ADDRESSES])),
            subject=self._clean_line(old.subject, limits.MAX_SUBJECT_CHARS),
            references=tuple(map(one_line, old.references)),
            thread=one_line(old.thread),
            first_seq=old.first_seq and self._find_seq(message, old.first_seq),
            question_seqs=tuple(self._find_seq(message, seq) for seq in old.question_seqs),
            sender=one_line(old.sender),
            letter=None,  # only pinned routes have one, and they are not imported
        )
        seq = max(message.seq - 1, self._find_seq(message, record.after_seq))
        at_ms = self._past_ms(record.create_time)
        routes.add(self._database, at_ms, self._placement.customer, seq, route)

    def _find_seq(self, message: PlacedMessage, source_seq: int) -> int:
        """Translate a seq that a message's record names. Later messages may not be stored yet."""
        distance = source_seq - (message.record.seq or source_seq)
        if distance < 0:
            return self._placement.find_seq(max(0, source_seq))
        return message.seq + min(distance, limits.MAX_PARTS * 2)

    def _clean_line(self, text: str, max_chars: int) -> str:
        return one_line(self._mask(text))[:max_chars]

    def _past_ms(self, time: Time) -> int:
        """Nodes poll for recent rows, and would find a future one again and again."""
        return max(1, min(to_ms(time), self._now_ms))
