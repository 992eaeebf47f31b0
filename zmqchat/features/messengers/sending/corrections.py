"""Finds the sent parts that differ from an edited or withdrawn answer."""

from typing import NamedTuple

from zmqchat.features.messengers.sending import pieces, sent_parts
from zmqchat.features.messengers.sending.pieces import BotLayout, Piece
from zmqchat.features.messengers.sending.sent_parts import SentPart
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.client_events import Message
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.channels import addresses
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions


class Correction(NamedTuple):
    """A part that the customer may see, with the content that it should have."""

    address: str
    part: SentPart
    piece: Piece | None  # None to delete it
    total: int


def find_next(
    database: Database, message: Message, can: Capabilities, bot: BotLayout | None
) -> Correction | None:
    """Unconfirmed parts come last, since they may be impossible to change."""
    if (known := addresses.find_by_customer(database, message.conversation)) is None:
        return None
    wanted = dict(enumerate(pieces.cut(message, can, bot)))
    parts = sent_parts.read(database, message.conversation, message.seq)
    for part in sorted(parts, key=lambda part: not part.outside_id):
        piece = wanted.get(part.number)
        if part.may_have_arrived and (piece is None or piece.digest != part.digest):
            return Correction(known.address, part, piece, len(wanted))
    return None


def store(transactions: Transactions, message: Message, done: Correction) -> None:
    database = transactions.database
    with transactions.write():
        lock_case(database, message.conversation)
        if done.piece is None:
            sent_parts.delete(database, done.part)
        else:
            sent_parts.change(
                database, done.part, digest=done.piece.digest, version=message.version
            )
        if done.total:
            sent_parts.change_all(database, message, total=done.total)
