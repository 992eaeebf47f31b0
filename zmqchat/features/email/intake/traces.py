"""Finds and erases what a customer's e-mail address has left outside their own conversations."""

import re
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import msgspec

from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.intake.lookup import list_owned
from zmqchat.features.email.intake.originals import CHUNK_LENGTH, list_deletions
from zmqchat.features.email.intake.subjects import strip_prefixes
from zmqchat.protocol.client_events import ERASED_TEXT
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.channels import contacts
from zmqchat.store.db.bulk import RowChange, paced, scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import earlier_texts, edits
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable, ReplyRouteTable
from zmqchat.store.models.incoming_mail import IncomingMailTable, MailChunkTable
from zmqchat.store.models.sent_mail import SentMailTable
from zmqchat.store.person import Person

_FROM_PROGRAMS = ("list", "own", "no_sender", "notice")  # reasons for setting mail aside


def list_mails(database: Database, address: str) -> list[tuple[Any, ...]]:
    """List the id, conversation and seqs of an address's mails in other people's conversations.

    These are replies from a person in copy, and the sources and copies of *Answer somebody else*.
    All copies of a mail share its key, but only the last has its author's address.
    """
    table, own = IncomingMailTable, IncomingMailTable.alias()
    keys = own.select(own.key).where(own.address == address)
    # JSON escapes the quotation marks of a text, so no subject can match.
    is_earlier_copy = table.envelope.contains('"redirected":true')
    query = table.select(table.id, table.customer, table.seq, table.last_seq).where(
        table.key.in_(keys),  # outside the OR, so that its index is used
        (table.address == address) | is_earlier_copy,
        table.seq.is_null(False),
        table.customer.not_in(contacts.select_customers(address)),
    )
    rows = fetch_rows(database, query.order_by(table.id))
    return [row for row in rows if address not in list_owned(database, row[1])]


def list_notices(database: Database, address: str) -> dict[int, bool]:
    """Find set-aside forms and notices that name an address, and whether they name no other."""
    table, found = IncomingMailTable, {}
    pattern = re.compile(rf"(?<![a-z0-9_.+-]){re.escape(address)}(?!\.?[a-z0-9-])", re.IGNORECASE)
    query = table.select(table.id, table.address, table.aside_reason, table.envelope, table.body)
    is_named = table.body.contains(address) | table.envelope.contains(address)
    query = query.where(table.expires_at > 0, table.aside_reason.is_null(False), is_named)
    for row_id, writer, reason, envelope, body in fetch_rows(database, query):
        if _is_address(msgspec.json.decode(envelope).get("suggested"), address):
            found[row_id] = True
        elif (not writer or reason in _FROM_PROGRAMS) and pattern.search(body):
            found[row_id] = "@" not in pattern.sub("", body)
    return found


def _is_address(person: dict[str, Any] | None, address: str) -> bool:
    return person is not None and person.get("address") == address


def erase(transactions: Transactions, person: Person) -> int:
    """Erase the traces of a person's addresses, except of one that keeps an e-mail conversation."""
    database = transactions.database
    return sum(
        _erase_address(transactions, address, person)
        for address in person.addresses
        if not _keeps_conversation(database, address, person.name)
    )


def _keeps_conversation(database: Database, address: str, erased: str) -> bool:
    others = contacts.select_customers(address).where(ChannelAddressTable.customer != erased)
    if get_customer_channel(erased) == EMAIL_CHANNEL:  # its threads are erased with it
        others = others.where(ChannelAddressTable.thread == "")
    return bool(others.exists(database))


def _erase_address(transactions: Transactions, address: str, person: Person) -> int:
    database = transactions.database
    row_count = 0
    for row_id, customer, first, last in list_mails(database, address):
        row_count += _erase_answers(transactions, customer, address)
        row_count += erase_mail(transactions, row_id, customer, range(first, last + 1))
    changes = _remove_address(database, address, person)
    return row_count + sum(change.apply_gradually(transactions) for change in changes)


def erase_mail(transactions: Transactions, row_id: int, customer: str, seqs: range) -> int:
    """Withdraw its messages, since seqs have no gaps. Its row goes last, so a retry finds it."""
    database, mail, known = transactions.database, IncomingMailTable, ChannelAddressTable
    _withdraw(transactions, customer, seqs)

    def without_subject(route: dict[str, Any]) -> None:
        if route.get("first_seq") in seqs:  # the mail began its thread
            route.pop("subject", None)

    is_own = ReplyRouteTable.customer == customer
    changes = list(rewrite(database, ReplyRouteTable.route, is_own, without_subject))
    if 1 in seqs:
        changes.append(RowChange(known, known.customer == customer, {"subject": ""}))
    changes += list_deletions((mail.id == row_id) & (mail.customer == customer))
    return sum(change.apply_gradually(transactions) for change in changes)


def erase_repeated_subject(transactions: Transactions, customer: str, last_seq: int) -> None:
    """Replies to a forward repeat its subject. They keep their text, but not their original."""
    database, mail, route = transactions.database, IncomingMailTable, ReplyRouteTable
    subjects = {contacts.read_heading(database, customer).subject}
    for _, stored in scan(database, [route.route], route.customer == customer):
        fields = msgspec.json.decode(stored)
        if 0 < fields.get("first_seq", 0) <= last_seq:
            subjects.add(fields.get("subject", ""))
    topics = {strip_prefixes(one) for one in subjects} - {""}
    query = mail.select(mail.id, mail.envelope)
    for row_id, stored in fetch_rows(
        database, query.where(mail.customer == customer, mail.seq > 0)
    ):
        envelope = msgspec.json.decode(stored)
        if any(topic in envelope.get("subject", "") for topic in topics):
            is_chunk = MailChunkTable.mail == row_id
            RowChange(MailChunkTable, is_chunk, chars=CHUNK_LENGTH).apply_gradually(transactions)
            values = {"envelope": msgspec.json.encode(envelope | {"subject": ""}).decode()}
            RowChange(
                mail, (mail.id == row_id) & (mail.envelope == stored), values
            ).apply_gradually(transactions)


def _withdraw(transactions: Transactions, customer: str, seqs: Iterable[int]) -> None:
    database = transactions.database
    messages = MessageTable.select(MessageTable.id).join(ConversationTable)
    for seq in seqs:
        own = messages.where(ConversationTable.customer == customer, MessageTable.seq == seq)
        with paced(), transactions.write() as now_ms:
            for (message,) in fetch_rows(database, own):
                withdrawal = edits.ImportedEdit(seq, None, None, 0, now_ms)
                edits.change_imported(database, customer, withdrawal)
                MessageTable.update(msg=ERASED_TEXT).where(MessageTable.id == message).execute(
                    database
                )
                earlier_texts.delete_texts(database, message)


def _erase_answers(transactions: Transactions, customer: str, address: str) -> int:
    """A mixed thread, which took several people for one, has answers to each of them."""

    def without_recipient(route: dict[str, Any]) -> None:
        if route.get("to") == address:
            del route["to"]

    database = transactions.database
    is_own = ReplyRouteTable.customer == customer
    changes = list(rewrite(database, ReplyRouteTable.route, is_own, without_recipient))
    for sent in sent_mails.list_for(database, customer):
        if sent.to == address:
            _withdraw(transactions, customer, sent.attempts)
            changes.append(RowChange(SentMailTable, SentMailTable.reply_key == sent.key))
    return sum(change.apply_gradually(transactions) for change in changes)


def _remove_address(database: Database, address: str, person: Person) -> Iterator[RowChange]:
    """Remove an address from the recipients and headers of other people's mail."""

    def from_headers(headers: dict[str, Any]) -> None:
        if "letter" in headers:
            from_headers(headers["letter"])
        for key in ("to", "cc", "copies", "offered_copies", "blind_copies"):
            if isinstance(headers.get(key), list):
                headers[key] = [one for one in headers[key] if one != address]
        if _is_address(headers.get("suggested"), address):
            headers["suggested"] = None
        if _is_address(headers.get("via"), address):
            headers["via"] = {"address": person.pseudonym, "name": ""}

    quoted = msgspec.json.encode(address).decode()
    for column in (ReplyRouteTable.route, IncomingMailTable.envelope):
        yield from rewrite(database, column, column.contains(quoted), from_headers)
    for column in (SentMailTable.copies, SentMailTable.blind_copies):
        is_named = column.contains(quoted)
        yield from rewrite(database, column, is_named, lambda one: one.pop(address, ""))
    known = ChannelAddressTable
    yield RowChange(known, known.via == address, {"via": person.pseudonym})


def rewrite(
    database: Database, column: Any, where: Any, change: Callable[[dict[str, Any]], object]
) -> Iterator[RowChange]:
    """Change a JSON column in the matching rows."""
    for row_id, old in scan(database, [column], where):
        change(value := msgspec.json.decode(old))
        if value != msgspec.json.decode(old):
            values = {column.name: msgspec.json.encode(value).decode()}
            yield RowChange(column.model, (column.model.id == row_id) & (column == old), values)
