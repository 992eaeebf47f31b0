"""Decides which addresses and conversations are proven to be one person's.

Every route of export and erasure asks `find`, so that they all cover the same data. Features get
its addresses as an argument, and never look them up.
"""

import re
from collections.abc import Collection, Iterator
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.errors import InvalidField
from zmqchat.features.email.intake.lookup import list_owned, to_address_name
from zmqchat.features.email.letters.records import decode
from zmqchat.features.email.reading.headers import normalize_address
from zmqchat.features.persons import graph
from zmqchat.features.privacy.entered_addresses import find_customers
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses, contacts, notices
from zmqchat.store.channels.address_tags import adds_tag
from zmqchat.store.db.bulk import scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import PSEUDONYM_PREFIX, ErasedNames, to_silent
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.messages import conversations
from zmqchat.store.models import (
    ConversationTable,
    ErasureTable,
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

    proven: list[str]  # each follows the conversation through which it was found
    unproven: list[str]  # only linked, or with a shared, unverified or tagged address
    tagged: list[str]  # those of `unproven` that have an address with a tag
    addresses: list[str]  # the person's own, with or without e-mail conversations


class _Walk(NamedTuple):
    """What following a person's proven addresses has found."""

    proven: list[str]
    addresses: list[str]
    included: set[str]  # the given and the proven conversations, with all their threads
    candidates: set[str]  # all conversations with a visited address
    visited: list[str]  # addresses, including those that prove nothing


def parse_address(email: str) -> str:
    if not (address := normalize_address(email)):
        raise InvalidField("email", "expected an e-mail address", reason="invalid_email")
    return address


def find(database: Database, names: list[str], address: str = "") -> Ownership:
    """The caller vouches that the accounts ``names`` and ``address``, if any, are one person's.

    Their own addresses, and those of the accounts found, are followed as far as they are proven.
    So are the links between a site user and her imported histories.

    An address that several accounts have verified, such as an office's, proves nothing, even
    after their erasure. Neither does one whose e-mails an agent has unlinked from the account.
    """
    walk = _walk(database, names, address)
    unproven = graph.find_members(database, *names, *walk.proven)
    unproven.update(graph.to_member(database, name) for name in walk.candidates)
    tagged = {
        next((name for name in threads if name in unproven), threads[0])
        for current in walk.visited
        for threads in _list_tagged(database, current)
    }
    others = sorted((unproven | tagged) - walk.included)
    return Ownership(walk.proven, others, sorted(tagged - walk.included), walk.addresses)


def list_proven(database: Database, name: str) -> list[str]:
    """Return only `Ownership.proven`, which takes fewer queries, all of them prepared."""
    return _walk(database, [name], "").proven


def _walk(database: Database, names: list[str], address: str) -> _Walk:
    included = {one for name in names for one in contacts.list_all(database, name)}
    candidates: set[str] = set()
    owned = [one for name in names for one in _list_owned(database, name)]
    queue = list(dict.fromkeys(filter(None, (address, *owned))))
    found = _Walk([], [], included, candidates, queue)

    def include(name: str) -> None:
        if name not in included and is_customer(database, name):
            found.proven.append(name)
            included.update(contacts.list_all(database, name))
            queue.extend(one for one in _list_owned(database, name) if one not in queue)
            include_same_user(name)

    def include_same_user(name: str) -> None:
        for other in sorted(graph.find_proven(database, name)):
            include(other)

    for name in names:
        include_same_user(name)
    for current in queue:  # it grows with each proven account
        mails = contacts.list_anchors(database, current)
        chats = _list_chats(database, current)
        candidates.update(mails, (one for one in chats if is_customer(database, one)))
        owners = [one for one in chats if current in _list_owned(database, one)]
        if current != address:
            former = _list_former_owners(database, current) - included.union(owners)
            if former:  # her own earlier chat is no other owner
                former -= graph.find_members(database, *names, *found.proven)
            has_doubt = bool(former) or _is_unlinked(database, mails, owners)
            if included.isdisjoint(mails):
                if has_doubt or not included.issuperset(owners) or _was_shared(database, current):
                    continue
            elif has_doubt or len(owners) != 1 or not _proves_account(database, current):
                owners = []
        found.addresses.append(current)
        for name in (*mails, *owners):
            include(name)
    return found


def _is_unlinked(database: Database, mails: list[str], owners: list[str]) -> bool:
    separate = graph.find_neighbours(database, owners, graph.PairState.SEPARATE)
    return any(graph.to_member(database, name) in separate for name in mails)


def _list_former_owners(database: Database, address: str) -> set[str]:
    """List the chats whose own address has replied into them, which only a verified one can."""
    return {name for (name,) in _select_replied_into(database, address) if not _is_mail(name)}


@PreparedQuery
def _select_replied_into(address: str) -> Any:
    mail, sent, case = IncomingMailTable, SentMailTable, ConversationTable
    answers = sent.select(sent.id).join(case, on=sent.conversation == case.id)
    answers = answers.where(case.customer == mail.customer, sent.recipient == address)
    query = mail.select(mail.customer).where(mail.address == address, mail.seq.is_null(False))
    return query.where(fn.EXISTS(answers)).distinct()


def _was_shared(database: Database, address: str) -> bool:
    return _has_tombstone(database, to_shared_name(address))


def _proves_account(database: Database, address: str) -> bool:
    """Whether the sender is verified, and no erased account may have shared the address."""
    if _has_tombstone(database, to_address_name(address)) or _was_shared(database, address):
        return False
    names = contacts.list_samples(database, address)
    senders = (addresses.find_by_customer(database, name) for name in names)
    return any(sender and sender.is_verified for sender in senders)


def _has_tombstone(database: Database, name: str) -> bool:
    name_hash = ErasedNames.read(database).hash_name(name)
    return bool(_select_tombstones(database, [name_hash, to_silent(name_hash)]))


@PreparedQuery
def _select_tombstones(hashes: list[str]) -> Any:
    return ErasureTable.select(ErasureTable.name_hash).where(ErasureTable.name_hash.in_(hashes))


def to_shared_name(address: str) -> str:
    """Return the name in the tombstone that says an address was not only an erased account's.

    The address's own tombstone does not say so: an interrupted erasure also leaves one.
    """
    return f"shared\n{address}"


def list_shared(database: Database, name: str) -> list[str]:
    """List a chat's verified addresses that another chat has verified too."""
    return [
        address
        for address in ([] if _is_mail(name) else _list_owned(database, name))
        if any(
            other != name and address in _list_owned(database, other)
            for other in _list_chats(database, address)
        )
    ]


def _list_chats(database: Database, address: str) -> list[str]:
    return [one for one in find_customers(database, address) if not _is_mail(one)]


def _is_mail(name: str) -> bool:
    return get_customer_channel(name) == EMAIL_CHANNEL


def _list_owned(database: Database, name: str) -> list[str]:
    return [one for one in list_owned(database, name) if one and is_customer(database, name)]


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


def needs_erasure(database: Database, name: str, address: str = "") -> bool:
    """Whether a person has an account, a conversation, a linked history or a scheduled e-mail."""
    if accounts.find(database, name) or conversations.last_seq(database, name):
        return True
    if graph.find_proven(database, name):
        return True
    if not address:
        return False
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
