"""Finds the fields by which a mail is routed; see docs/reference/team-rules.md."""

from zmqchat.config import Config
from zmqchat.config.field_rules import Fields
from zmqchat.features.email import trusted_fields
from zmqchat.features.email.intake.arrival import Arrival
from zmqchat.features.email.intake.placement import Placement
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.cases import topics
from zmqchat.store.db.dialects.base import Database


def read(
    database: Database, config: Config, arrival: Arrival, placement: Placement, customer: str
) -> Fields | None:
    """Return None if no field rule applies, or if this very mail fails the sender check."""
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
    return trusted_fields.read(database, customer, writer.address)
