"""A conversation's trusted fields, for team rules and the blanks of notices.

See docs/reference/team-rules.md. The writer reads those of a chat by itself, with its other rows.
"""

from typing import Any

from zmqchat.config.field_rules import Fields, merge_fields
from zmqchat.features.email.intake.lookup import list_owned
from zmqchat.features.email.intake.queries import decode_envelope, in_conversation
from zmqchat.features.persons import graph, profiles
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models.incoming_mail import IncomingMailTable
from zmqchat.store.writer import customer_fields

RECENT_MAILS = 20  # searched for the customer's last one


def read(database: Database, customer: str, checked_sender: str = "") -> Fields:
    """Return an account's own fields, or those of an address and the accounts that have proved it.

    The accounts count only if the customer's last mail has passed the sender check: anybody can
    forge a mail from an address that was verified once. ``checked_sender`` is the address of such a
    mail that is not stored yet.
    """
    is_mail = get_customer_channel(customer) == EMAIL_CHANNEL
    address = checked_sender or next(iter(list_owned(database, customer) if is_mail else ()), "")
    if not address:
        return customer_fields.read(database, [customer]).get(customer)
    own = merge_fields(customer_fields.read_for_address(database, address))
    if not (checked_sender or _has_passed_check(database, customer, address)):
        return own
    accounts = _list_accounts(database, customer, address)
    found, replaced = customer_fields.read(database, accounts), {name for name, _ in own}
    return own.union(one for name in accounts for one in found.get(name) if one[0] not in replaced)


def _has_passed_check(database: Database, customer: str, address: str) -> bool:
    mails = (decode_envelope(stored) for (stored,) in _select_envelopes(database, customer))
    last = next((one for one in mails if one.from_customer), None)
    if last is None or last.sender is None or last.via:
        return False
    return bool(last.verified) and last.sender.address == address


@PreparedQuery
def _select_envelopes(customer: str) -> Any:
    table = IncomingMailTable
    query = table.select(table.envelope).where(in_conversation(customer))
    return query.order_by(table.seq.desc()).limit(RECENT_MAILS)


def _list_accounts(database: Database, customer: str, address: str) -> list[str]:
    """List the chat accounts that have proved an address, unless an agent has unlinked them."""
    separate = graph.find_separate(database, graph.find_members(database, customer))
    return sorted(
        name
        for name in profiles.find_candidates(database, [address], separate)
        if not get_customer_channel(name) and address in list_owned(database, name)
    )
