"""The records that an agent sees beside a conversation."""

from collections.abc import Iterator
from typing import Any

from zmqchat.config import Config
from zmqchat.features.customer_records import queries
from zmqchat.features.customer_records.queries import StoredRecord
from zmqchat.features.email.intake.lookup import list_owned
from zmqchat.features.orders.queries import read_facts
from zmqchat.features.orders.rules import EmailProof, choose_lookup
from zmqchat.features.persons import graph, profiles
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.customer_record import CustomerNote, RecordOverview, SharedRecord
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import contacts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer, may_see
from zmqchat.store.messages import owners
from zmqchat.store.models.customer_records import CustomerRecordTable


def read(
    database: Database, customer: str, viewer: Viewer, config: Config
) -> tuple[dict[str, str], RecordOverview]:
    """Return the customer's own fields, and the rest."""
    editable = not (viewer.auditor or queries.is_read_only(database, customer))
    if not _select_any(database):
        return {}, RecordOverview(None, [], editable, unverified=False)
    key = queries.find_key(database, customer)
    own = queries.read(database, key)
    others = list(_read_others(database, customer, viewer))
    unverified = False
    if key.address and (others or not own.is_empty):
        lookup = choose_lookup(read_facts(database, customer, config))
        unverified = lookup.proof is not EmailProof.VERIFIED
    return own.fields, RecordOverview(_describe_note(database, own), others, editable, unverified)


@PreparedQuery
def _select_any() -> Any:
    return CustomerRecordTable.select(CustomerRecordTable.id).limit(1)


def list_showing(database: Database, customer: str) -> set[str]:
    """List the recent conversations that show this customer's record."""
    same_person = [customer, *_list_same_person(database, customer, UNRESTRICTED)]
    return {name for owner in same_person for name in contacts.list_recent(database, owner)}


def _list_same_person(database: Database, customer: str, viewer: Viewer) -> list[str]:
    """List a site user's imported histories, and the others who own one of her addresses."""
    names = graph.find_same_user(database, customer)
    visible = _list_visible_chats(database, set(names), viewer)
    return list(dict.fromkeys([*visible, *_list_address_owners(database, customer, viewer)]))


def _list_address_owners(database: Database, customer: str, viewer: Viewer) -> list[str]:
    """Omit those whom an agent has unlinked. An agent's link proves nothing, and adds none."""
    if not (owned := set(list_owned(database, customer))):
        return []
    without = graph.find_separate(database, graph.find_members(database, customer))
    without.add(graph.to_member(database, customer))
    candidates = profiles.find_candidates(database, owned, without)
    listed = profiles.read_members(database, candidates, viewer)
    names = [one.customer for one in listed if not owned.isdisjoint(one.addresses)]
    unlisted = candidates - {one.member for one in listed}
    names += _list_visible_chats(database, unlisted, viewer)
    return [name for name in names if owned.intersection(list_owned(database, name))]


def _list_visible_chats(database: Database, customers: set[str], viewer: Viewer) -> list[str]:
    """List the chat accounts, also without a conversation. An expired one still has its team."""
    names = sorted(name for name in customers if not get_customer_channel(name))
    if not names:
        return []
    existing = owners.read(database, names)
    return [name for name in names if name not in existing or may_see(viewer, *existing[name])]


def _read_others(database: Database, customer: str, viewer: Viewer) -> Iterator[SharedRecord]:
    names = _list_same_person(database, customer, viewer)
    by_key = {queries.find_key(database, name): name for name in names}
    by_key.pop(queries.find_key(database, customer), None)
    for key, name in by_key.items():
        record = queries.read(database, key)
        if not record.is_empty:
            note = _describe_note(database, record)
            yield SharedRecord(name, get_customer_channel(name), note, record.fields)


def _describe_note(database: Database, record: StoredRecord) -> CustomerNote | None:
    if record.noted_at is None:
        return None
    author = accounts.find(database, record.author) if record.author else None
    agent = author.display_name if author else ""
    return CustomerNote(record.note, agent, iso_time(record.noted_at))
