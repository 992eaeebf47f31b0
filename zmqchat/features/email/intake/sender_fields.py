"""Finds the fields by which a mail is routed; see docs/reference/team-rules.md."""

from zmqchat.config import Config
from zmqchat.config.field_rules import Fields, merge_fields
from zmqchat.features.email.intake.arrival import Arrival
from zmqchat.features.email.intake.lookup import list_owned
from zmqchat.features.email.intake.placement import Placement
from zmqchat.features.persons import graph, profiles
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases import topics
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.writer import customer_fields


def read(
    database: Database, config: Config, arrival: Arrival, placement: Placement, customer: str
) -> Fields | None:
    """Return the fields of the sender's address, and of the accounts that have proved it.

    Return None if no field rule applies. This very mail must pass the sender check: anybody can
    forge a later mail from an address that was verified once.
    """
    writer = placement.writer
    if not any(team.fields for team in config.teams) or arrival.mailbox.team or placement.team:
        return None
    if writer is None or writer != arrival.mail.sender or not arrival.check(writer):
        return None
    if placement.other_sender or placement.answer or not get_customer_channel(customer):
        return None
    row = topics.find_conversation(database, customer) if placement.customer else None
    if row is not None and row.last_seq and not row.is_done:
        return None
    own = merge_fields(customer_fields.read_for_address(database, writer.address))
    accounts = _list_accounts(database, customer, writer.address)
    found, replaced = customer_fields.read(database, accounts), {name for name, _ in own}
    return own.union(one for name in accounts for one in found.get(name) if one[0] not in replaced)


def _list_accounts(database: Database, customer: str, address: str) -> list[str]:
    """List the chat accounts that have proved an address, unless an agent has unlinked them."""
    separate = graph.find_separate(database, graph.find_members(database, customer))
    return [
        name
        for name in profiles.find_candidates(database, [address], separate)
        if not get_customer_channel(name) and address in list_owned(database, name)
    ]
