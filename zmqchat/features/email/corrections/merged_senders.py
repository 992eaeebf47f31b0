"""Repairs the threads that were stored without the ``+tag`` of a ``Reply-To``.

In them, mail from ``orders@market.example`` with ``Reply-To: orders+ann@market.example`` is under
the shared address, and only the reply route has the tag. All buyers are thus one contact.

A thread with one writer moves to the tagged address. A *mixed* thread, with several, is no single
person's: it loses its contact, and each mail in it becomes its writer's, like a reply from a person
in copy. The repair runs once per database, and after each import: archives have such threads too.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

import msgspec
from msgspec.structs import replace
from peewee import fn

from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.answers.own_addresses import can_send_to
from zmqchat.features.email.intake import queries, traces
from zmqchat.features.email.intake.records import Envelope
from zmqchat.features.email.reading.mail import MailAddress
from zmqchat.features.persons.graph import PairState
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.names import clean_name
from zmqchat.store.accounts import accounts
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.channels import addresses, contacts, routes
from zmqchat.store.channels.address_tags import adds_tag, list_untagged
from zmqchat.store.channels.addresses import ChannelAddress
from zmqchat.store.db import key_values
from zmqchat.store.db.bulk import paced, scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import ConversationTable, UserTable, fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable, ReplyRouteTable
from zmqchat.store.models.customer_records import CustomerRecordTable
from zmqchat.store.models.incoming_mail import IncomingMailTable, SenderRuleTable
from zmqchat.store.models.letters import LetterTable
from zmqchat.store.models.persons import PersonLinkTable
from zmqchat.store.models.sent_mail import SentMailTable

_TAG_KEY = '"tagged_to":'  # JSON escapes the quotation marks of a text, so no subject can match
_BLOCKS_UNTIL = "merged_senders_blocked"  # earlier blocks may have been meant for another person


def repair_all(transactions: Transactions) -> None:
    table = ReplyRouteTable
    # As a condition, it would make one page read the whole table.
    rows = scan(transactions.reader, (table.customer, table.route.contains(_TAG_KEY)))
    for customer in dict.fromkeys(name for _, name, has_tag in rows if has_tag):
        with paced(), transactions.serialized() as now_ms:
            _repair(transactions, now_ms, customer)


def _repair(transactions: Transactions, now_ms: int, customer: str) -> None:
    database, table = transactions.database, ReplyRouteTable
    if transactions.erased_names.is_erased(database, customer):  # its rows are being deleted
        return
    lock_case(database, customer)
    stored = dict(scan(database, [table.route], table.customer == customer))
    old = [msgspec.json.decode(one, type=ReplyRoute) for one in stored.values()]
    if (shared := next((one.to for one in old if one.tagged_to), None)) is None:
        return  # another node was faster
    thread = {row_id: routes.decode(one) for row_id, one in stored.items()}
    mails = _read_mails(database, customer, shared)
    writers = _find_writers(shared, thread.values(), mails)
    people = {*writers.values(), *(one.to for one in thread.values() if _is_tag(one.to, shared))}
    is_mixed, owner = len(people) > 1, shared
    known = addresses.find_by_customer(database, customer)
    if known and people and _can_move(database, known, shared, "" if is_mixed else min(people)):
        owner = "" if is_mixed else min(people)
        _move(transactions, now_ms, known, owner)
    for seq, address in writers.items():
        _assign_mail(database, *mails[seq], address, is_mixed=is_mixed)
    for row_id, route in thread.items():
        new = replace(route, to=owner or shared) if route.to == shared else route
        if (encoded := msgspec.json.encode(new).decode()) != stored[row_id]:
            table.update(route=encoded).where(table.id == row_id).execute(database)
    _readdress_sent_mails(database, customer, shared, owner)
    if current := routes.find_current(database, customer):
        _readdress_drafts(database, customer, shared, current.route.to)


def _is_tag(address: str, shared: str) -> bool:
    return shared in list_untagged(address) and can_send_to(address)  # an import can hold any text


def _read_mails(database: Database, customer: str, shared: str) -> dict[int, tuple[int, Envelope]]:
    """Return the id and the envelope of each mail from the shared address, by its first seq."""
    table = IncomingMailTable
    where = queries.in_conversation(customer) & (table.address == shared)
    rows = scan(database, (table.seq, table.envelope), where)
    return {seq: (row_id, queries.decode_envelope(stored)) for row_id, seq, stored in rows}


def _find_writers(
    shared: str, thread: Iterable[ReplyRoute], mails: Mapping[int, tuple[int, Envelope]]
) -> dict[int, str]:
    """Return the ``Reply-To`` of each mail that had one, by its first seq.

    If it did not become the thread's tag, as after a failed sender check, it was offered as a copy.
    """
    writers: dict[int, str] = {}
    for route in thread:  # later routes of the same mail have an agent's changes
        if (seq := min(route.question_seqs, default=0)) in mails and seq not in writers:
            _, envelope = mails[seq]
            named = [one for one in route.offered_copies if one not in (*envelope.to, *envelope.cc)]
            tag = route.to if _is_tag(route.to, shared) else ""
            writers[seq] = next(filter(can_send_to, named), tag)
    return {seq: address for seq, address in writers.items() if address}


def _can_move(database: Database, known: ChannelAddress, shared: str, owner: str) -> bool:
    """A conversation for all threads of a sender stays that sender's."""
    is_free = addresses.find(database, known.channel, owner, known.thread) is None
    return known.address == shared and bool(known.thread) and is_free


def _move(transactions: Transactions, now_ms: int, known: ChannelAddress, owner: str) -> None:
    """Give a thread to its writer, as if this release had received it, or with "" to no contact."""
    database, customer, shared = transactions.database, known.customer, known.address
    has_other_writers = not owner or _has_other_writers(database, shared, owner)
    table = ChannelAddressTable
    moved = table.update(address=owner, via=shared, is_verified=False)
    moved.where(table.customer == customer).execute(database)
    if has_other_writers:
        _doubt_links(database, customer)
    elif not contacts.select_customers(shared).exists(database):
        _move_record(database, shared, owner)
    if (account := accounts.find(database, customer)) is None:  # it has expired
        return
    details, edits = customer_profile.lock(transactions, now_ms, customer)
    if has_other_writers:  # an agent's name for one of them was copied to all
        edits = replace(edits, name="", replaced_name="")
        first = queries.list_page(database, customer, before=2)
        name = clean_name(first[0].sender.name) if owner and first and first[0].sender else ""
        accounts.change(
            database, now_ms, customer, display_name=name or clean_name(owner or shared)
        )
    email = owner if details.email == shared else details.email
    customer_profile.save(database, customer, replace(details, email=email), edits)
    if account.disabled:
        key_values.put(database, _BLOCKS_UNTIL, str(now_ms))


def _has_other_writers(database: Database, shared: str, tagged: str) -> bool:
    """Whether a shared address has more than this one tag, in repaired threads or in others."""
    table, route = ChannelAddressTable, ReplyRouteTable
    repaired = (_select_tagged(shared).where(table.address != tagged), _select_mixed(shared))
    others = route.select(route.id).join(table, on=table.customer == route.customer)
    has_same_tag = route.route.contains(f"{_TAG_KEY}{msgspec.json.encode(tagged).decode()}")
    others = others.where(table.address == shared, route.route.contains(_TAG_KEY), ~has_same_tag)
    return any(query.exists(database) for query in (*repaired, others))


def _select_tagged(shared: str) -> Any:
    """Select the threads whose contacts are tags of an address, and write through it."""
    table = ChannelAddressTable
    return table.select(table.address).where(adds_tag(table.address, shared), table.via == shared)


def _select_mixed(shared: str) -> Any:
    table = ChannelAddressTable
    return table.select(table.id).where(table.address == "", table.via == shared)


def _doubt_links(database: Database, customer: str) -> None:
    """A link to the shared address is stored with its oldest thread, which may be another's."""
    table = PersonLinkTable
    is_own = (table.customer == customer) | (table.other == customer)
    offer = table.update(state=PairState.OFFERED.value)
    offer.where(is_own, table.state == PairState.LINKED.value).execute(database)


def _move_record(database: Database, shared: str, tagged: str) -> None:
    table = CustomerRecordTable
    if not table.select().where(table.customer == "", table.address == tagged).exists(database):
        moved = table.update(address=tagged).where(table.customer == "", table.address == shared)
        moved.execute(database)


def _assign_mail(
    database: Database, row_id: int, old: Envelope, address: str, *, is_mixed: bool
) -> None:
    sender = MailAddress(address, old.sender.name if old.sender else "")
    new = replace(old, sender=sender, via=old.sender, verified=False, from_customer=not is_mixed)
    table, envelope = IncomingMailTable, msgspec.json.encode(new).decode()
    table.update(address=address, envelope=envelope).where(table.id == row_id).execute(database)


def _readdress_sent_mails(database: Database, customer: str, shared: str, owner: str) -> None:
    """Replies, bounces and erasures find an e-mail by its recipient."""
    table = SentMailTable
    for sent in sent_mails.list_for(database, customer):
        if sent.to == shared:
            used = routes.find_for_answers(database, customer, list(sent.attempts)).values()
            to = next((route.to for route in used if can_send_to(route.to)), owner or shared)
            table.update(recipient=to).where(table.reply_key == sent.key).execute(database)


def _readdress_drafts(database: Database, customer: str, shared: str, to: str) -> None:
    """*Send* refuses an answer whose recipient is not that of its route."""

    def readdress(content: dict[str, Any]) -> None:
        if content.get("to") == shared:
            route = routes.find(database, customer, content.get("replyRoute") or 0)
            content["to"] = route.to if route else to

    table = LetterTable
    is_answer = (table.conversation == customer) & (table.kind == "answer")
    where = is_answer & table.content.is_null(False)
    for change in traces.rewrite(database, table.content, where, readdress):
        change.apply(database)


# -- what only a person can decide ------------------------------------------------------------


def list_spam_rules(database: Database) -> Iterator[tuple[str, str]]:
    """Yield the mailbox and the address of each spam rule that hits all tags of that address."""
    table = SenderRuleTable
    for _, mailbox, sender in scan(database, (table.mailbox, table.sender), table.is_spam):
        if _select_tagged(sender).exists(database):
            yield mailbox, sender


def list_blocked(database: Database) -> dict[str, list[str]]:
    """Return, by shared address, the conversations whose block may hit the wrong people."""
    table, found = ChannelAddressTable, dict[str, list[str]]()
    until_ms = int(key_values.get(database, _BLOCKS_UNTIL) or 0)
    query = table.select(table.customer, table.address, table.via, UserTable.disabled_at)
    query = query.join(UserTable, on=UserTable.name == table.customer)
    query = query.where(UserTable.disabled_at.is_null(False), contacts.IS_EMAIL)
    for customer, address, via, blocked_ms in fetch_rows(database, query.order_by(table.id)):
        if via and (not address or via in list_untagged(address)) and blocked_ms <= until_ms:
            found.setdefault(via, []).append(customer)
        elif address and not via and _select_tagged(address).exists(database):
            found.setdefault(address, []).append(customer)
    return {
        shared: names for shared, names in found.items() if not _is_one_contact(database, shared)
    }


def _is_one_contact(database: Database, shared: str) -> bool:
    """Whether all threads from an address have the same tag."""
    tagged = _select_tagged(shared).limit(1).scalar(database)
    if not tagged or contacts.select_customers(shared).exists(database):
        return False
    return not _has_other_writers(database, shared, tagged)


def list_hidden_records(database: Database) -> list[str]:
    """List the shared addresses that have a note or fields, but no conversation to show them."""
    table, known = CustomerRecordTable, ChannelAddressTable
    own = known.select(known.id).where(known.address == table.address, contacts.IS_EMAIL)
    has_content = (table.note != "") | (table.fields_json != "{}")
    query = table.select(table.address).where(table.customer == "", has_content, ~fn.EXISTS(own))
    return [
        address
        for (address,) in fetch_rows(database, query.order_by(table.address))
        if _select_tagged(address).exists(database) or _select_mixed(address).exists(database)
    ]


def list_mixed(database: Database) -> list[str]:
    """List the mixed threads that are not done. An answer goes to the writer of the last mail."""
    table, case, mail = ChannelAddressTable, ConversationTable, IncomingMailTable
    query = table.select(table.customer, table.via, mail.address)
    query = query.join(case, on=case.customer == table.customer)
    query = query.join(mail, on=mail.customer == table.customer)
    query = query.where(table.address == "", ~case.is_done, mail.seq.is_null(False))
    rows = fetch_rows(database, query.order_by(table.id))
    return list(dict.fromkeys(name for name, via, writer in rows if via in list_untagged(writer)))
