"""Recognises other people's e-mail in a contact's conversation.

A redirected copy that stays its sender's is neither quoted by default, nor in the new contact's
data download. Other people's mail that the contact has received is only counted there.
"""

from typing import Any

import msgspec

from zmqchat.protocol.cases import ReferenceReason
from zmqchat.store.cases import references
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import MessageTable, fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable


class _StoredAddress(msgspec.Struct):
    address: str


class Authorship(msgspec.Struct, rename="camel"):
    """The part of a stored envelope that says who wrote the mail."""

    sender: _StoredAddress | None = None
    via: _StoredAddress | None = None
    original_bytes: int = 0
    from_customer: bool = True

    @property
    def is_redirected_copy(self) -> bool:
        return self.via is not None and not self.original_bytes

    def is_foreign(self, owner: str) -> bool:
        """Whether it is a redirected copy whose row belongs to another address than the contact."""
        return self.is_redirected_copy and self.sender is not None and self.sender.address != owner


read_authorship = msgspec.json.Decoder(Authorship).decode


def find_last_seq(database: Database, customer: str) -> int:
    """Return the last seq of a foreign copy that begins a conversation, or 0 without one."""
    table = IncomingMailTable
    query = table.select(table.envelope, table.address, table.last_seq)
    query = query.where(table.customer == customer, table.seq == 1)
    for envelope, owner, last_seq in fetch_rows(database, query):
        if read_authorship(envelope).is_foreign(owner):
            return int(last_seq)
    return 0


def find_third_party_seqs(database: Database, customer: str) -> set[int]:
    """Return the messages of people in copy, and those that the team forwarded to the contact."""
    table = IncomingMailTable
    query = table.select(table.envelope, table.seq, table.last_seq).join(MessageTable)
    query = query.where(table.customer == customer, MessageTable.author == customer)
    seqs: set[int] = set()
    for envelope, first, last in fetch_rows(database, query):
        if not read_authorship(envelope).from_customer:
            seqs.update(range(first, last + 1))
    is_forward = references.has_reason(ReferenceReason.FORWARDED_FROM)
    for copy in references.read(database, customer, is_forward):
        seqs.update(range(copy.first_seq, copy.last_seq + 1))
    return seqs


def mark(record: dict[str, Any], *, is_third_party: bool) -> dict[str, Any]:
    """Mark a record of a data download if it has another person's words."""
    return record | {"thirdParty": True} if is_third_party else record


def is_marked(record: dict[str, Any]) -> bool:
    return "thirdParty" in record
