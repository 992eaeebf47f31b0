"""Adds and removes the sender rule for a conversation that an agent marks as spam."""

from zmqchat.config.sections.mailboxes import CHANNEL_PREFIX
from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.intake import queries, sender_rules
from zmqchat.features.email.intake.sender_rules import SenderAction, SenderRule
from zmqchat.features.email.reading import relays
from zmqchat.store.accounts import missed_mail
from zmqchat.store.channels import addresses, routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions


def add_rule(transactions: Transactions, customer: str, own: OwnAddresses) -> SenderRule | None:
    """Set the customer's further mail aside, unless that could hit other people."""
    database = transactions.database
    with transactions.write() as now_ms:
        known = addresses.find_by_customer(database, customer)
        if known is None or not _has_written_directly(database, known):
            return None
        mailbox_id, address = known.channel.removeprefix(CHANNEL_PREFIX), _get_sender(known)
        is_decided = sender_rules.find_chosen_action(database, mailbox_id, address) is not None
        if not address or is_decided or address in own or own.has_domain(address):
            return None
        action = SenderAction.SET_ASIDE
        return sender_rules.add(database, now_ms, mailbox_id, address, action, is_spam=True)


def delete_rule(transactions: Transactions, customer: str) -> None:
    """Let the sender's mail in again, and show what was set aside meanwhile."""
    database = transactions.database
    with transactions.write() as now_ms:
        missed_mail.renew(database, now_ms, customer)
        known = addresses.find_by_customer(database, customer)
        if known is not None:
            mailbox_id = known.channel.removeprefix(CHANNEL_PREFIX)
            sender_rules.delete_spam_rule(database, mailbox_id, _get_sender(known))


def _get_sender(known: addresses.ChannelAddress) -> str:
    """Return the address that a rule is for, or "" if it writes for other people."""
    if known.address:
        return "" if known.via else known.address
    return known.via if relays.is_no_reply(known.via) else ""


def _has_written_directly(database: Database, known: addresses.ChannelAddress) -> bool:
    """Whether the latest mail is the customer's own, and does not read like a form."""
    customer = known.customer
    mails = queries.list_page(database, customer)
    if not mails or mails[-1].via or not mails[-1].from_customer:
        return False
    if not known.address and mails[-1].verified is False:  # it may imitate a payment service
        return False
    # With one conversation per sender, a marketplace's Reply-To is only offered as a copy.
    for route in routes.list_recent(database, customer, 1):
        if {*route.copies, *route.offered_copies} - {*mails[-1].to, *mails[-1].cc}:
            return False
    text = queries.get(database, mails[-1].id, queries.in_conversation(customer)).text.text
    return not relays.has_form_fields(mails[-1].subject, text)
