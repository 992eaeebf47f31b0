"""Reply routes. Rows are only added, so an answer keeps the recipients that its author saw.

In a chat conversation, a route ends with the customer's next message. A message that comes through
a channel therefore adds a route for its own seq.

An answer that is scheduled, has a quote or names a route is *pinned*: it has a separate row.
A messenger's customer has no rows: every answer goes to their current address.

A chat's route to a former address only records the past: no further answer takes it.
"""

import hashlib
from collections.abc import Collection, Iterable, Mapping
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace
from peewee import fn

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.channels import MAX_COPIES, ReplyRoute, uses_messenger
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.channels import addresses
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.lockstep import read_each
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery, insert_row
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import conversations, customer_profile
from zmqchat.store.models import ConversationTable, MessageTable
from zmqchat.store.models.channels import ChannelAddressTable, ReplyRouteTable

NO_CHANNEL = "no-channel"  # no channel has this id, so the answers fail
RECENT = 200  # routes that are searched for a thread
_AFTER_ALL = 2**62  # a seq
_decode_stored = msgspec.json.Decoder(ReplyRoute).decode


class CurrentRoute(NamedTuple):
    """A conversation's last route to a channel."""

    route: ReplyRoute
    is_active: bool  # otherwise the next answer stays in the chat


class RouteRow(NamedTuple):
    """A route with the id by which an answer can name it."""

    id: int
    route: ReplyRoute


def decode(stored: str) -> ReplyRoute:
    route = _decode_stored(stored)
    return replace(route, to=route.tagged_to, tagged_to="") if route.tagged_to else route


def add(database: Database, now_ms: int, customer: str, seq: int, route: ReplyRoute) -> None:
    """Set the route of the answers after message ``seq``, in an open transaction."""
    _insert(database, replace(route, letter=None), customer=customer, answer="", seq=seq, at=now_ms)


def _insert(database: Database, route: ReplyRoute, **columns: Any) -> None:
    insert_row(database, ReplyRouteTable, columns | {"route": _encode(route)})


def _encode(route: ReplyRoute) -> str:
    return msgspec.json.encode(route).decode()


def answer_key(author: str, client_id: str | None, message_id: int = 0) -> str:
    """Identify an answer. A scheduled one has a client id, but no message id yet."""
    return hashlib.sha256(msgspec.json.encode((author, client_id or message_id))).hexdigest()[:32]


def pin(database: Database, at_ms: int, customer: str, key: str, route: ReplyRoute) -> None:
    """Set the route of one answer, unless it has one. Retention counts from ``at_ms``."""
    pin_all(database, at_ms, key, {customer: route})


def pin_all(database: Database, at_ms: int, key: str, routes: Mapping[str, ReplyRoute]) -> None:
    """Like `pin`, for answers with the same key; ``routes`` are by customer."""
    names = [name for name in routes if not uses_messenger(name)]
    pinned = read_each(database, lambda _, name: _select_pinned(database, name, [key]), names)
    rows = [
        {"customer": name, "answer": key, "seq": 0, "at": at_ms, "route": _encode(routes[name])}
        for name, found in zip(names, pinned, strict=True)
        if not found
    ]
    if rows:
        ReplyRouteTable.insert_many(rows).execute(database)


def filter_former(
    database: Database, customer: str, candidates: Iterable[ReplyRoute]
) -> set[ReplyRoute]:
    """Return the routes to an address that a chat has lost. An e-mail conversation loses none."""
    by_mail = [] if get_customer_channel(customer) else [one for one in candidates if one.channel]
    if not by_mail:
        return set()
    details = customer_profile.find(database, customer)
    return {route for route in by_mail if not details.gets_mail_at(route.to)}


def is_former(database: Database, customer: str, route: ReplyRoute) -> bool:
    return bool(filter_former(database, customer, [route]))


def end_former(database: Database, now_ms: int, customer: str) -> None:
    """End the last route if it is former, so that it stays ended if the address returns."""
    if filter_former(database, customer, _find_after(database, customer, [_AFTER_ALL]).values()):
        add(database, now_ms, customer, conversations.last_seq(database, customer), ReplyRoute())


def move_former(database: Database, now_ms: int, customer: str, seqs: Collection[int]) -> set[int]:
    """Pin those of these answers to the chat whose route is former, and return their seqs."""
    found = find_for_answers(database, customer, seqs)
    former = filter_former(database, customer, found.values())
    moved = [seq for seq, route in found.items() if route in former]
    for _, _, *identity in _select_written_after(database, customer, moved) if moved else ():
        key = answer_key(*identity)
        unpin(database, customer, key)
        pin(database, now_ms, customer, key, ReplyRoute())
    return set(moved)


def unpin(database: Database, customer: str, key: str) -> None:
    _delete_pinned.execute(database, (customer, key))


@PreparedQuery
def _delete_pinned(customer: str, key: str) -> Any:
    table = ReplyRouteTable
    return table.delete().where(table.customer == customer, table.answer == key)


def find_pinned(database: Database, customer: str, keys: list[str]) -> dict[str, ReplyRoute]:
    return {key: decode(route) for key, route in _select_pinned(database, customer, keys)}


@PreparedQuery
def _select_pinned(customer: str, keys: list[str]) -> Any:
    table = ReplyRouteTable
    query = table.select(table.answer, table.route)
    return query.where(table.customer == customer, table.answer.in_(keys))


def find(database: Database, customer: str, row: int) -> ReplyRoute | None:
    """Return the route that an answer names, unless it is gone or former."""
    found = (decode(route) for (route,) in _select_row(database, customer, row))
    return next((route for route in found if not is_former(database, customer, route)), None)


@PreparedQuery
def _select_row(customer: str, row: int) -> Any:
    table = ReplyRouteTable
    query = table.select(table.route).where(table.customer == customer, table.id == row)
    return query.where(table.answer == "")


def list_rows(database: Database, customer: str, limit: int) -> list[RouteRow]:
    """Return a conversation's routes, newest first."""
    rows = _select_rows(database, customer, limit)
    return [RouteRow(row, decode(route)) for row, route in rows]


@PreparedQuery
def _select_rows(customer: str, limit: int) -> Any:
    table = ReplyRouteTable
    query = table.select(table.id, table.route).where(
        table.customer == customer, table.answer == ""
    )
    return query.order_by(table.seq.desc(), table.id.desc()).limit(limit)


def list_recent(database: Database, customer: str, limit: int) -> list[ReplyRoute]:
    return [row.route for row in list_rows(database, customer, limit)]


def find_newest(database: Database, customer: str, route: ReplyRoute) -> ReplyRoute:
    """Return the newest route that answers the same mail."""
    recent = list_recent(database, customer, RECENT)
    same = (one for one in recent if one.channel and one.parent == route.parent)
    return next(same, replace(route, letter=None))


def has_any(database: Database) -> bool:
    return any(table.select().exists(database) for table in (ReplyRouteTable, ChannelAddressTable))


def filter_customers(database: Database, customers: Collection[str]) -> set[str]:
    """Return the customers whose answers may go to a channel."""
    found = {customer for customer in customers if get_customer_channel(customer)}
    for batch in batched(set(customers) - found):
        found.update(customer for (customer,) in _select_customers(database, list(batch)))
    return found


@PreparedQuery
def _select_customers(customers: list[str]) -> Any:
    column = ReplyRouteTable.customer
    return ReplyRouteTable.select(column).where(column.in_(customers)).distinct()


def find_for_answers(
    database: Database, customer: str, seqs: Collection[int]
) -> dict[int, ReplyRoute]:
    """Return, by seq, the routes of those answers that go to a channel."""
    if not seqs:
        return {}
    rows = _select_written_after(database, customer, list(seqs))
    if uses_messenger(customer):
        return dict.fromkeys((seq for seq, *_ in rows), _default_route(database, customer))
    usual = _find_after(database, customer, {after for _, after, *_ in rows})
    found = {seq: usual[after] for seq, after, *_ in rows if after in usual}
    by_key = {answer_key(*identity): seq for seq, _, *identity in rows}
    for key, route in find_pinned(database, customer, list(by_key)).items():
        found[by_key[key]] = route
    return {seq: route for seq, route in found.items() if route.channel}


def list_unpinned(database: Database, customer: str, seqs: Collection[int]) -> list[int]:
    """Return those of these answers that took the current route."""
    rows = _select_written_after(database, customer, list(seqs))
    by_key = {answer_key(*identity): seq for seq, _, *identity in rows}
    pinned = find_pinned(database, customer, list(by_key))
    return [seq for key, seq in by_key.items() if key not in pinned]


@PreparedQuery
def _select_written_after(customer: str, seqs: list[int]) -> Any:
    seq, identity = MessageTable.seq, (MessageTable.author, MessageTable.client_id, MessageTable.id)
    query = MessageTable.select(seq, fn.COALESCE(MessageTable.after_seq, seq - 1), *identity)
    return query.join(ConversationTable).where(
        ConversationTable.customer == customer, seq.in_(seqs), MessageTable.author != customer
    )


def _find_after(database: Database, customer: str, seqs: Collection[int]) -> dict[int, ReplyRoute]:
    """Return the channel route that applies after each of these messages, if there is one."""
    rows = _select_routes(database, customer, min(seqs), max(seqs)) if seqs else []
    has_chat, found = not get_customer_channel(customer), {}
    for seq in seqs:
        _, encoded, ended_by = next((row for row in rows if row[0] <= seq), (0, "{}", None))
        route = decode(encoded)
        if not has_chat:
            found[seq] = route if route.channel else _default_route(database, customer)
        elif route.channel and (ended_by is None or seq < ended_by):
            found[seq] = route
    return found


@PreparedQuery
def _select_routes(customer: str, first_seq: int, last_seq: int) -> Any:
    """Select the routes for a range, newest first, each with the customer's next message."""
    table, other, message = ReplyRouteTable, ReplyRouteTable.alias(), MessageTable
    start = other.select(fn.MAX(other.seq)).where(
        other.customer == customer, other.answer == "", other.seq <= first_seq
    )
    later = message.select(message.seq).join(ConversationTable)
    later = later.where(
        ConversationTable.customer == customer, message.seq > table.seq, message.author == customer
    )
    query = table.select(table.seq, table.route, later.order_by(message.seq).limit(1))
    in_range = (table.seq >= fn.COALESCE(start, 0)) & (table.seq <= last_seq)
    query = query.where(table.customer == customer, table.answer == "", in_range)
    return query.order_by(table.seq.desc(), table.id.desc())


def _default_route(database: Database, customer: str) -> ReplyRoute:
    """Return the route of a channel's customer without stored ones, as after retention."""
    known = addresses.find_by_customer(database, customer)
    if known is None:
        return ReplyRoute(NO_CHANNEL)
    return ReplyRoute(known.channel, known.address, subject=known.subject)


def find_current(database: Database, customer: str) -> CurrentRoute | None:
    """Return a conversation's last route to a channel, unless it has none or that is former."""
    if not filter_customers(database, [customer]):  # most chats, which then take one query
        return None
    last = _find_last(database, customer)
    return None if last is None or is_former(database, customer, last.route) else last


def _find_last(database: Database, customer: str) -> CurrentRoute | None:
    if route := _find_after(database, customer, [_AFTER_ALL]).get(_AFTER_ALL):
        return CurrentRoute(route, is_active=True)
    recent = list_recent(database, customer, 2)  # `change` never adds two rows for the chat
    return next((CurrentRoute(one, is_active=False) for one in recent if one.channel), None)


def has_automated_route() -> Any:
    """Match the rows of `ConversationTable` whose customer's last message came from a program."""
    table, message, case = ReplyRouteTable, MessageTable, ConversationTable
    later = message.select(message.id).where(
        message.conversation == case.id, message.seq > table.seq, message.author == case.customer
    )
    # JSON escapes the quotation marks of a text, so no subject can match.
    query = table.select(table.route.contains('"is_automated":true') & ~fn.EXISTS(later))
    query = query.where(table.customer == case.customer, table.answer == "")
    return fn.COALESCE(query.order_by(table.seq.desc(), table.id.desc()).limit(1), 0) == 1


def change(
    transactions: Transactions,
    customer: str,
    viewer: Viewer,
    *,
    active: bool | None,
    copies: tuple[str, ...] | None,
    reply_route: int | None = None,
) -> None:
    """Apply an agent's choice between the channel and the chat, or of a mail's copies."""
    database = transactions.database
    with transactions.write() as now_ms:
        last_seq = cases.lock(database, customer, viewer).last_seq
        if (current := find_current(database, customer)) is None:
            raise Refused(ErrorCode.BAD_ARGUMENT, "this conversation has only the chat")
        is_active = current.is_active if active is None else active
        if not is_active and get_customer_channel(customer):
            raise Refused(ErrorCode.BAD_ARGUMENT, "active: this customer has no chat")
        seen = find(database, customer, reply_route) if reply_route else current.route
        if seen is None or not seen.channel:
            raise Refused(ErrorCode.BAD_ARGUMENT, "replyRoute: no such route")
        if copies and not seen.to:
            raise Refused(ErrorCode.BAD_ARGUMENT, "copies: this e-mail has no recipient yet")
        before = find_newest(database, customer, seen)
        route = before if copies is None else with_copies(before, copies)
        if (route, is_active) != (before, current.is_active):
            add(database, now_ms, customer, last_seq, route)
            if route.first_seq != current.route.first_seq:  # the current thread stays the same
                add(database, now_ms, customer, last_seq, current.route)
            if not is_active:
                add(database, now_ms, customer, last_seq, ReplyRoute())


def keep_subject(transactions: Transactions, customer: str, sent: ReplyRoute, subject: str) -> None:
    """Give a changed subject to later answers. A reply with it then stays in its thread."""
    database = transactions.database
    with transactions.write() as now_ms:
        lock_case(database, customer)
        last_seq = conversations.last_seq(database, customer)
        current, before = find_current(database, customer), find_newest(database, customer, sent)
        if last_seq and current and before.subject != subject:
            add(database, now_ms, customer, last_seq, replace(before, subject=subject))
            if before.parent != current.route.parent:
                add(database, now_ms, customer, last_seq, current.route)
            if not current.is_active:
                add(database, now_ms, customer, last_seq, ReplyRoute())


def with_copies(route: ReplyRoute, copies: tuple[str, ...]) -> ReplyRoute:
    """Replace the copies. Removed ones are offered, so that the change can be undone."""
    chosen = tuple(one for one in dict.fromkeys(copies) if one != route.to)
    offered = tuple(one for one in (*route.copies, *route.offered_copies) if one not in chosen)
    return replace(route, copies=chosen, offered_copies=offered[: 2 * MAX_COPIES])
