"""Reads the facts for `rules`."""

import msgspec

from zmqchat.config import Config
from zmqchat.features.email.intake.queries import decode_envelope, in_conversation
from zmqchat.features.orders.rules import CustomerFacts, MailEvidence
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.customer_profile import list_addresses
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel, get_customer_site
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import imported
from zmqchat.store.channels import addresses
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import MessageTable, fetch_rows
from zmqchat.store.models.channels import ReplyRouteTable
from zmqchat.store.models.incoming_mail import IncomingMailTable

MAX_MAILS = 1000  # in a longer conversation, the agent must ask


def read_facts(database: Database, customer: str, config: Config) -> CustomerFacts:
    if get_customer_channel(customer) == EMAIL_CHANNEL:
        own = addresses.find_by_customer(database, customer)
        if own is None or not own.address:
            return CustomerFacts()
        return CustomerFacts("", [(own.address, own.is_verified)], _read_evidence(database, own))
    listed = list_addresses(*customer_profile.find_with_edits(database, customer))
    is_known = config.find_site(get_customer_site(customer)) and accounts.find(database, customer)
    user_id = customer.partition(":")[2] if is_known else ""
    return CustomerFacts(user_id, [(one.address, one.verified) for one in listed])


def _read_evidence(database: Database, own: addresses.ChannelAddress) -> MailEvidence:
    checks, routes = _read_checks(database, own.customer), _read_routes(database, own.customer)
    return MailEvidence(
        checks,
        has_others=any(map(_has_others, routes)),
        is_second_hand=bool(own.via) or imported.is_only_imported(database, own.customer),
        is_complete=max(len(checks), len(routes)) <= MAX_MAILS,
    )


def _has_others(route: ReplyRoute) -> bool:
    blind_copies = route.letter.blind_copies if route.letter else ()
    return bool(route.copies or route.offered_copies or blind_copies)


def _read_checks(database: Database, customer: str) -> list[bool | None]:
    """Leave out the answers that the team has sent from a mail program."""
    query = IncomingMailTable.select(IncomingMailTable.envelope).join(MessageTable)
    query = query.where(in_conversation(customer), MessageTable.author == customer)
    mails = (decode_envelope(one) for (one,) in fetch_rows(database, query.limit(MAX_MAILS + 1)))
    return [mail.from_customer and mail.verified for mail in mails]


def _read_routes(database: Database, customer: str) -> list[ReplyRoute]:
    """Include those of single answers."""
    query = ReplyRouteTable.select(ReplyRouteTable.route)
    query = query.where(ReplyRouteTable.customer == customer).limit(MAX_MAILS + 1)
    return [msgspec.json.decode(one, type=ReplyRoute) for (one,) in fetch_rows(database, query)]
