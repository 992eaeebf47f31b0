"""Repairs the threads in which release 0.8 ignored the ``+tag`` of a ``Reply-To``.

It stored mail from ``orders@market.example`` with ``Reply-To: orders+ann@market.example`` under the
shared address, and kept the tag only in the reply route. All buyers were thus one contact.

A thread with one tag moves to the tagged address. A thread with several tags is no single person's:
it stays under the shared address, and each mail in it becomes its writer's, like a reply from a
person in copy. This is no migration, since such threads also arrive from nodes of 0.8 during an
upgrade, and from its archives.
"""

from __future__ import annotations

import logging
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

from zmqchat.features.email.answers.own_addresses import list_untagged
from zmqchat.features.email.intake import queries, traces
from zmqchat.features.email.reading.mail import MailAddress
from zmqchat.features.persons.graph import PairState
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.names import clean_name
from zmqchat.store.accounts import accounts
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.channels import addresses, contacts, routes
from zmqchat.store.channels.addresses import ChannelAddress
from zmqchat.store.db import key_values
from zmqchat.store.db.bulk import SCAN_ROWS, paced, scan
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

log = logging.getLogger(__name__)

OVERLAP_MS = 600_000  # recent routes are checked again, since commits can be late
MAX_THREADS = 20  # per step

_PROGRESS = "merged_senders_checked"
_BLOCKS_UNTIL = "merged_senders_blocked"  # earlier blocks may have been meant for another person


class Progress(NamedTuple):
    """The last route that was checked since the last import."""

    imported_at: int
    at_ms: int = 0
    row_id: int = 0


def repair_all(transactions: Transactions) -> None:
    progress: Progress | None = read_progress(transactions.reader)
    while progress:
        progress = repair_next(transactions, progress)


def read_progress(database: Database) -> Progress:
    """Return where to start. An import adds old routes, so all are checked again after it."""
    start = Progress(int(key_values.get(database, key_values.IMPORTED_AT) or 0))
    stored = Progress(*map(int, (key_values.get(database, _PROGRESS) or "0").split()))
    return stored if stored.imported_at == start.imported_at else start


def repair_next(transactions: Transactions, progress: Progress) -> Progress | None:
    """Repair the next few threads; return None if there was nothing left to check."""
    rows = _list_routes(transactions.reader, progress)
    settled_ms = transactions.now_ms() - OVERLAP_MS
    settled, customers = None, dict[str, None]()
    for at_ms, row_id, customer, has_tag in rows:
        progress = Progress(progress.imported_at, at_ms, row_id)
        settled = progress if at_ms < settled_ms else settled
        if has_tag:
            customers[customer] = None
        if len(customers) == MAX_THREADS:
            break
    for customer in customers:
        with paced(), transactions.serialized() as now_ms:
            _repair(transactions, now_ms, customer)
    if settled:
        with transactions.write():
            key_values.put(transactions.database, _PROGRESS, " ".join(map(str, settled)))
    return progress if rows else None


def _list_routes(database: Database, after: Progress) -> list[tuple[Any, ...]]:
    table, at_ms, row_id = ReplyRouteTable, after.at_ms, after.row_id
    # JSON escapes the quotation marks of a text, so no subject can match.
    query = table.select(table.at, table.id, table.customer, table.route.contains('"tagged_to":'))
    query = query.where(table.at >= at_ms, (table.at > at_ms) | (table.id > row_id))
    return fetch_rows(database, query.order_by(table.at, table.id).limit(SCAN_ROWS))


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
    writers = _find_writers(shared, list(thread.values()))
    tags = {one.to for one in thread.values() if shared in list_untagged(one.to)}
    tags.update(writers.values())
    known = addresses.find_by_customer(database, customer)
    owner = shared
    if known and len(tags) == 1 and _can_move(database, known, shared, *tags):
        (owner,) = tags
        _move(transactions, now_ms, known, owner)
    elif len(tags) > 1:
        log.warning("e-mail: conversation %s has mail with several tags of one sender", customer)
    _assign_mails(database, customer, shared, writers, is_mixed=len(tags) > 1)
    for row_id, route in thread.items():
        new = replace(route, to=owner) if route.to == shared else route
        if (encoded := msgspec.json.encode(new).decode()) != stored[row_id]:
            table.update(route=encoded).where(table.id == row_id).execute(database)
    if current := routes.find_current(database, customer):
        _readdress_drafts(database, customer, shared, current.route.to)


def _find_writers(shared: str, thread: list[ReplyRoute]) -> dict[int, str]:
    """Return the tagged address of each mail, by its first seq.

    A mail that failed the sender check kept the thread's tag, and its own was offered as a copy.
    """
    writers = {}
    for route in reversed(thread):  # later routes of the same mail have an agent's changes
        if route.question_seqs:
            named = (*route.offered_copies, route.to)
            tagged = (one for one in named if shared in list_untagged(one))
            writers[route.question_seqs[0]] = next(tagged, "")
    return {seq: address for seq, address in writers.items() if address}


def _can_move(database: Database, known: ChannelAddress, shared: str, tagged: str) -> bool:
    """A conversation for all threads of a sender stays that sender's."""
    is_free = addresses.find(database, known.channel, tagged, known.thread) is None
    return known.address == shared and bool(known.thread) and is_free


def _move(transactions: Transactions, now_ms: int, known: ChannelAddress, tagged: str) -> None:
    """Give a thread to its writer, as if this release had received it."""
    database, customer, shared = transactions.database, known.customer, known.address
    has_other_writers = _has_other_writers(database, shared, tagged)
    table = ChannelAddressTable
    moved = table.update(address=tagged, via=shared, is_verified=False)
    moved.where(table.customer == customer).execute(database)
    own = ConversationTable.select(ConversationTable.id).where(
        ConversationTable.customer == customer
    )
    is_sent = SentMailTable.conversation.in_(own) & (SentMailTable.recipient == shared)
    SentMailTable.update(recipient=tagged).where(is_sent).execute(database)
    if has_other_writers:
        _doubt_links(database, customer)
    else:
        _move_record(database, shared, tagged)
    if (account := accounts.find(database, customer)) is None:  # it has expired
        return
    details, edits = customer_profile.lock(transactions, now_ms, customer)
    if has_other_writers:  # an agent's name for one of them was copied to all
        edits = replace(edits, name="", replaced_name="")
        first = queries.list_page(database, customer, before=2)
        name = first[0].sender.name if first and first[0].sender else ""
        accounts.change(database, now_ms, customer, display_name=clean_name(name) or tagged)
    email = tagged if details.email == shared else details.email
    customer_profile.save(database, customer, replace(details, email=email), edits)
    if account.disabled:
        key_values.put(database, _BLOCKS_UNTIL, str(now_ms))


def _has_other_writers(database: Database, shared: str, tagged: str) -> bool:
    """Whether a shared address has more than this one tag, in repaired threads or in others."""
    table, route = ChannelAddressTable, ReplyRouteTable
    if _select_tagged(shared).where(table.address != tagged).exists(database):
        return True
    others = route.select(route.id).join(table, on=table.customer == route.customer)
    has_tag = route.route.contains(msgspec.json.encode(tagged).decode())
    return bool(others.where(table.address == shared, ~has_tag).exists(database))


def _select_tagged(shared: str) -> Any:
    """Select the threads whose contacts are tags of an address, and write through it."""
    table, local = ChannelAddressTable, shared.rpartition("@")[0]
    has_tag = (table.address > f"{local}+") & (table.address < f"{local},")  # uses the index
    return table.select(table.customer).where(has_tag, table.via == shared)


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


def _assign_mails(
    database: Database, customer: str, shared: str, writers: Mapping[int, str], *, is_mixed: bool
) -> None:
    table = IncomingMailTable
    where = queries.in_conversation(customer) & (table.address == shared)
    for row_id, seq, stored in scan(database, (table.seq, table.envelope), where):
        envelope = queries.decode_envelope(stored)
        if seq in writers and envelope.sender:
            envelope = replace(
                envelope,
                sender=MailAddress(writers[seq], envelope.sender.name),
                via=envelope.sender,
                verified=False,
                from_customer=not is_mixed,
            )
            values = {"address": writers[seq], "envelope": msgspec.json.encode(envelope).decode()}
            table.update(values).where(table.id == row_id).execute(database)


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
        if via in list_untagged(address) and blocked_ms <= until_ms:
            found.setdefault(via, []).append(customer)
        elif address and not via and _select_tagged(address).exists(database):
            found.setdefault(address, []).append(customer)
    return found
