"""Export, erasure and expiry of the addresses and reply routes of channels."""

from collections.abc import Iterator
from typing import Any

from msgspec.json import decode
from peewee import fn

from zmqchat.store.cases import open_questions
from zmqchat.store.channels import addresses, contacts, foreign_mail
from zmqchat.store.db.bulk import RowChange, scan
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import IS_LISTED
from zmqchat.store.declarations import PersonalData, PurgeRule, Record
from zmqchat.store.models import ConversationTable, MessageTable, UserTable, fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable, ReplyRouteTable
from zmqchat.store.models.customer_records import CustomerRecordTable
from zmqchat.store.models.incoming_mail import IncomingMailTable
from zmqchat.store.models.persons import PersonLinkTable
from zmqchat.store.person import Person, eraser_by_name


def list_sources(database: Database, name: str) -> list[str]:
    """List the conversations without an address whose mails all turned out to be a contact's."""
    if not (address := contacts.read_heading(database, name).contact):
        return []
    table, mail, other = ChannelAddressTable, IncomingMailTable, IncomingMailTable.alias()
    of_others = other.select(other.id).where(
        other.customer == mail.customer, other.seq.is_null(False), other.address != address
    )
    query = mail.select(mail.customer).join(table, on=table.customer == mail.customer)
    query = query.where(mail.address == address, mail.seq.is_null(False), table.address == "")
    return [one for (one,) in fetch_rows(database, query.where(~fn.EXISTS(of_others)).distinct())]


def _export_address(database: Database, name: str) -> Iterator[Record]:
    if (found := addresses.find_by_customer(database, name)) is not None:
        record = {"channel": found.channel, "address": found.address, "verified": found.is_verified}
        optional = {key: getattr(found, key) for key in ("handle", "thread", "subject", "via")}
        if foreign_mail.find_last_seq(database, name):
            del optional["subject"]
        yield record | {key: value for key, value in optional.items() if value}


def _is_unused_address(cutoff_ms: int) -> Any:
    """An address stays while its customer is blocked or linked, or can still expect an answer.

    It also stays with a recent record, which export and erasure find only through this row.
    """
    table, case = ChannelAddressTable, ConversationTable
    account = UserTable.select(UserTable.id).where(UserTable.name == table.customer)
    listed = case.select(case.id).where(case.customer == table.customer, IS_LISTED)
    is_unused = (table.created_at < cutoff_ms) & ~fn.EXISTS(account) & ~fn.EXISTS(listed)
    for side in (PersonLinkTable.customer, PersonLinkTable.other):
        is_unused &= ~fn.EXISTS(PersonLinkTable.select(side).where(side == table.customer))
    record = CustomerRecordTable
    recent = record.select(record.id).where(
        record.customer == "", record.address == table.address, record.changed_at >= cutoff_ms
    )
    return is_unused & ~(contacts.IS_EMAIL & fn.EXISTS(recent))


def _has_old_subject(cutoff_ms: int) -> Any:
    """A subject expires with its thread's last message, also if the address stays."""
    table, case, message = ChannelAddressTable, ConversationTable, MessageTable
    own = case.select(case.id).where(case.customer == table.customer)
    is_last = (message.conversation == case.id) & (message.seq == case.last_seq)
    recent = own.join(message, on=is_last).where(message.create_time >= cutoff_ms)
    has_begun = (table.created_at < cutoff_ms) | fn.EXISTS(own)
    return (table.subject != "") & has_begun & ~fn.EXISTS(recent)


def _export_routes(database: Database, name: str) -> Iterator[Record]:
    table = ReplyRouteTable
    has_foreign_subject = foreign_mail.find_last_seq(database, name) > 0
    for _, seq, route in scan(database, (table.seq, table.route), table.customer == name):
        fields = decode(route)
        fields.get("letter", {}).pop("blind_copies", None)  # the customer must not learn of them
        if has_foreign_subject:
            fields.pop("subject", None)
        yield {"afterSeq": seq, "route": fields}


def _route_rows(_: Database, person: Person) -> Iterator[RowChange]:
    yield RowChange(ReplyRouteTable, ReplyRouteTable.customer == person.name)


ADDRESS = PersonalData(
    "channel address", _export_address, eraser_by_name(ChannelAddressTable.customer)
)
OLD_ADDRESSES = PurgeRule(
    "channel addresses", ChannelAddressTable, _is_unused_address, is_in_summary=False
)
OLD_SUBJECTS = PurgeRule(
    "thread subjects",
    ChannelAddressTable,
    _has_old_subject,
    {"subject": ""},
    is_in_summary=False,
    spared=lambda ms: open_questions.has_spared(ChannelAddressTable.customer, ms),
)
ROUTE = PersonalData("reply route", _export_routes, rows=_route_rows)
OLD_ROUTES = PurgeRule(
    "reply routes",
    ReplyRouteTable,
    lambda ms: ReplyRouteTable.at < ms,
    is_in_summary=False,
    spared=lambda ms: open_questions.has_spared(ReplyRouteTable.customer, ms),
)
