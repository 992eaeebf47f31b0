"""Stores what a received mail has beside its messages: its key, headers, quotes and reply route."""

from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

from zmqchat.config.sections.mailboxes import CHANNEL_PREFIX
from zmqchat.features.email.answers import imported
from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.intake import rules
from zmqchat.features.email.intake.records import RepeatedPicture
from zmqchat.features.email.intake.storing import make_envelope
from zmqchat.features.email.reading.mail import Mail
from zmqchat.features.importing.format.source import Placement
from zmqchat.features.importing.sources.mbox.filing import find_writer
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.store.channels import addresses, receipts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery, insert_new_rows
from zmqchat.store.models import MessageTable
from zmqchat.store.models.base import Table
from zmqchat.store.models.channels import ReplyRouteTable
from zmqchat.store.models.incoming_mail import IncomingMailTable


class PlacedMail(NamedTuple):
    """A mail whose last message has just been stored."""

    mail: Mail
    at_ms: int
    thread_seq: int
    seqs: range
    logos: tuple[str, ...]  # the hashes of its first messages
    repeated: list[RepeatedPicture]


def store_mail(placement: Placement, own: OwnAddresses, placed: PlacedMail) -> None:
    database, mail, seqs = placement.transactions.database, placed.mail, placed.seqs
    if (known := addresses.find_by_customer(database, placement.customer)) is None:
        return
    previous = ReplyRoute(known.channel, known.address)
    route = rules.make_route(mail, known.address, previous, own, is_verified=False)
    if find_writer(mail, own):
        _store_received(placement, own, placed, known)
        route, seq = replace(route, question_seqs=tuple(seqs)), seqs[-1]
    else:  # the route before an answer names its thread
        seq = seqs[0] - 1
    encoded = msgspec.json.encode(replace(route, first_seq=placed.thread_seq)).decode()
    values = {"customer": known.customer, "answer": "", "seq": seq, "at": placed.at_ms}
    _insert(database, ReplyRouteTable, route=encoded, **values)


def _store_received(
    placement: Placement, own: OwnAddresses, placed: PlacedMail, known: addresses.ChannelAddress
) -> None:
    database, mail, seqs = placement.transactions.database, placed.mail, placed.seqs
    key = imported.to_key(mail.identity)
    receipts.add_key(database, key)
    envelope = replace(
        make_envelope(mail, own, is_verified=None),
        folded_seqs=list(seqs[: len(placed.logos)]),
        logo_hashes=list(placed.logos),
        repeated_pictures=placed.repeated,
    )
    for (message_id,) in _select_message(database, placement.conversation_id, seqs[0]):
        _insert(
            database,
            IncomingMailTable,
            key=key[:32],
            key_hash=key,
            mailbox=known.channel.removeprefix(CHANNEL_PREFIX),
            customer=known.customer,
            message_id=message_id,
            seq=seqs[0],
            last_seq=seqs[-1],
            address=known.address,
            at=placed.at_ms,
            envelope=msgspec.json.encode(envelope).decode(),
            body=mail.body,
            folded=mail.folded,
        )


@PreparedQuery
def _select_message(conversation_id: int, seq: int) -> Any:
    table = MessageTable
    return table.select(table.id).where(table.conversation == conversation_id, table.seq == seq)


def _insert(database: Database, table: type[Table], **values: Any) -> None:
    insert_new_rows(database, table, [f"`{name}`" for name in values], [tuple(values.values())])
