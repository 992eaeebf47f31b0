"""Finds the conversations of the person who owns an e-mail address."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from typing import NamedTuple

from peewee import fn

from zmqchat.errors import InvalidField
from zmqchat.features.email.intake.lookup import list_owned
from zmqchat.features.email.letters.records import decode
from zmqchat.features.email.reading.headers import normalize_address
from zmqchat.features.persons import graph
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.customer_profile import list_addresses
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import contacts, notices
from zmqchat.store.channels.address_tags import adds_tag
from zmqchat.store.db.bulk import scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import PSEUDONYM_PREFIX, ErasedNames
from zmqchat.store.messages import conversations, customer_profile
from zmqchat.store.models import (
    CustomerDetailsTable,
    ReadLogTable,
    ScheduledMessageTable,
    fetch_rows,
)
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.models.customer_records import CustomerRecordTable
from zmqchat.store.models.incoming_mail import IncomingMailTable, SenderRuleTable
from zmqchat.store.models.letters import LetterTable
from zmqchat.store.models.sent_mail import SentMailTable

_SEPARATORS = re.compile(r'\\.|[\s"<>,;:()]')  # also an escape in JSON


class Ownership(NamedTuple):
    """A person's further conversations. One thread stands for all threads of its address."""

    proven: list[str]
    unproven: list[str]  # they are only linked, or have the address without proof or with a tag
    tagged: list[str]  # those of `unproven` that have it with a tag


def parse_address(email: str) -> str:
    if not (address := normalize_address(email)):
        raise InvalidField("email", "expected an e-mail address")
    return address


def find(database: Database, names: list[str], address: str) -> Ownership:
    """The caller vouches that the accounts ``names`` and the address are one person's."""
    included = {one for name in names for one in contacts.list_all(database, name)}
    proven: list[str] = []
    unproven: set[str] = set()
    for name in (*contacts.list_anchors(database, address), *_find_entered(database, address)):
        if name in included or not is_customer(database, name):
            continue
        if address in list_owned(database, name):
            proven.append(name)
            included.update(contacts.list_all(database, name))
        else:
            unproven.add(name)
    for name in (*names, *proven):
        unproven.update(graph.find_members(database, name))
    tagged = {
        next((name for name in threads if name in unproven), threads[0])
        for threads in _list_tagged(database, address)
    }
    return Ownership(proven, sorted((unproven | tagged) - included), sorted(tagged - included))


def find_tagged(database: Database, names: list[str]) -> list[str]:
    """Return `Ownership.tagged` for the addresses that these accounts own."""
    included = {one for name in names for one in contacts.list_all(database, name)}
    owned = {address for name in names for address in list_owned(database, name)}
    tagged = {threads[0] for address in owned for threads in _list_tagged(database, address)}
    return sorted(tagged - included)


def _list_tagged(database: Database, address: str) -> list[list[str]]:
    """List the conversations that came from an address with a ``+tag``, grouped by contact."""
    table, mail = ChannelAddressTable, IncomingMailTable
    # A direct reply clears `via`. An erasure replaces it, and a repeat must still list these.
    is_sender = table.via.in_([address, ""]) | table.via.startswith(PSEUDONYM_PREFIX)
    query = table.select(table.id, table.customer, table.address, table.thread)
    query = query.where(is_sender, contacts.IS_EMAIL)
    rows = fetch_rows(database, query.where(adds_tag(table.address, address)))
    # A thread with several tags has no contact. LENGTH avoids the index of all such threads.
    written_in = mail.select(mail.customer).where(
        adds_tag(mail.address, address), mail.seq.is_null(False)
    )
    mixed = query.where(table.customer.in_(written_in), fn.LENGTH(table.address) == 0)
    groups: dict[str, list[str]] = {}
    for _, name, contact, thread in sorted(rows + fetch_rows(database, mixed)):
        groups.setdefault(contact if contact and thread else name, []).append(name)
    return list(groups.values())


def is_customer(database: Database, name: str) -> bool:
    account = accounts.find(database, name)
    return account is None or account.role is Role.CUSTOMER


def find_name_problem(database: Database, name: str, sites: Collection[str] | None) -> str | None:
    """Return why no customer can have had a name. ``sites`` is None in open mode."""
    problem = None if sites is None else notices.find_receiver_problem(database, name, sites)
    if problem and not ErasedNames.read(database).is_erased(database, name):
        return problem
    return None


def needs_erasure(database: Database, name: str, address: str) -> bool:
    """Whether a person has an account, a conversation or a scheduled e-mail."""
    if accounts.find(database, name) or conversations.last_seq(database, name):
        return True
    column = ScheduledMessageTable.letter
    letters = (decode(text) for _, text in scan(database, [column], column.is_null(False)))
    if any(letter.kind != "answer" and letter.to == address for letter in letters):
        return True
    return bool(find(database, [name], address).proven)


def scan_addresses(database: Database) -> Iterator[str]:
    """Yield the stored addresses that may have no conversation, with duplicates."""
    mail = IncomingMailTable
    sources = (
        ([ScheduledMessageTable.letter], True),
        ([LetterTable.content], True),
        ([mail.address, mail.envelope], True),
        ([mail.body], mail.aside_reason.is_null(False)),
        ([SentMailTable.copies, SentMailTable.blind_copies], True),
        ([SenderRuleTable.sender], True),
        ([CustomerRecordTable.address], True),
        ([ReadLogTable.detail], ReadLogTable.detail.is_null(False)),
    )
    for columns, where in sources:
        for _, *texts in scan(database, columns, where):
            for word in _SEPARATORS.split(" ".join(filter(None, texts))):
                if "@" in word and (address := normalize_address(word.rstrip("."))):
                    yield address


def _find_entered(database: Database, address: str) -> Iterator[str]:
    """Scan all details for an address: the search index lags, and limits its matches."""
    table = CustomerDetailsTable
    local_part = address.rpartition("@")[0].lower()
    for _, name, details, edits in scan(
        database, (table.customer, table.details_json, table.edits)
    ):
        if local_part not in details.lower():
            continue
        entered = list_addresses(*customer_profile.decode(details, edits))
        if any(normalize_address(one.address) == address for one in entered):
            yield name
