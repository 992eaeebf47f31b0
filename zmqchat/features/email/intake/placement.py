"""Reads what the `rules` need to know about a mail, and applies them."""

from __future__ import annotations

from typing import Any, NamedTuple

from msgspec.structs import replace

from zmqchat.config.sections.mailboxes import MailboxConfig
from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.answers.sent_mails import SentMail
from zmqchat.features.email.intake import rules
from zmqchat.features.email.intake.rules import AsideReason, Origin, Relation
from zmqchat.features.email.reading.headers import normalize_address
from zmqchat.features.email.reading.mail import Mail, MailAddress
from zmqchat.protocol.channels import MAX_COPIES, ReplyRoute, uses_messenger
from zmqchat.protocol.customer_profile import list_addresses
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses, routes
from zmqchat.store.channels.addresses import Contact
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import ConversationTable

RECENT_ROUTES = 50  # searched for the thread of a reply


class Arrival(NamedTuple):
    """A parsed mail, with the settings under which it arrived."""

    mail: Mail
    mailbox: MailboxConfig
    own: OwnAddresses
    position: str | None = None  # the mailbox's read position after it
    is_taken: bool = False  # an agent has taken it from the set-aside list

    @property
    def writer(self) -> MailAddress | None:
        return rules.find_writer(self.mail, self.own)

    @property
    def is_verified(self) -> bool | None:
        return rules.check_sender(self.mail, self.writer, self.mailbox.trusted_server)


class Aside(NamedTuple):
    """The decision to set a mail aside. ``sent`` is the mail of ours that it responds to."""

    reason: AsideReason
    sent: SentMail | None


class Placement(NamedTuple):
    """The decision to store a mail as messages."""

    contact: Contact  # its writer
    sent: SentMail | None
    relation: Relation | None  # to the conversation that it replies to
    customer: str | None  # None if the writer needs a new conversation
    team: str | None  # of a new conversation
    route: ReplyRoute
    has_new_subject: bool

    @property
    def other_sender(self) -> str:
        """The writer's address, unless it is the customer's."""
        return "" if self.contact.address == self.route.to else self.contact.address


def place(database: Database, arrival: Arrival) -> Aside | Placement:
    mail, writer = arrival.mail, arrival.writer
    sent = sent_mails.find_for(database, mail)
    reason = rules.find_aside_reason(mail, writer)
    if sent is not None and sent_mails.is_own(sent, mail):
        reason = AsideReason.OWN
    if writer is None or (reason and not arrival.is_taken):
        return Aside(reason or AsideReason.NO_SENDER, sent)
    placement = _find_conversation(database, arrival, writer, sent)
    names = {placement.customer, sent.customer if sent and sent.to == writer.address else None}
    names |= {one.customer for one in addresses.find_all(database, writer.address)}
    found = (accounts.find(database, name) for name in names if name and not uses_messenger(name))
    is_blocked = any(account and account.disabled for account in found)
    return Aside(AsideReason.BLOCKED, sent) if is_blocked else placement


def _find_conversation(
    database: Database, arrival: Arrival, writer: MailAddress, sent: SentMail | None
) -> Placement:
    mail, mailbox, address = arrival.mail, arrival.mailbox, writer.address
    is_verified = bool(arrival.is_verified)
    known = addresses.find(database, mailbox.channel, address)
    customer, team, relation = known.customer if known else None, mailbox.team, None
    previous = ReplyRoute(mailbox.channel, address)
    if sent is not None:
        origin = _read_origin(database, sent)
        is_new = customer is None or not _select_team(customer).exists(database)
        relation = rules.relate(mail, address, origin, is_verified=is_verified, is_new=is_new)
        team = _select_team(sent.customer).scalar(database) or team
        if relation is Relation.JOIN:
            customer, owner = sent.customer, addresses.find_by_customer(database, sent.customer)
            previous = ReplyRoute((owner or mailbox).channel, sent.to, tuple(sent.copies))
    is_placed = relation is Relation.JOIN or (sent is not None and sent.to == address)
    if not is_placed and (shared := _find_shared(database, arrival, address)):
        relation, (customer, previous) = Relation.JOIN, shared
    recent = routes.list_recent(database, customer, RECENT_ROUTES) if customer else []
    thread = rules.find_thread(mail, [route for route in recent if route.to == previous.to])
    if thread is not None:
        copies, offered = thread.copies, rules.list_left_out(thread, recent)
    else:
        offered = tuple(one for one in previous.copies if rules.is_left_out(one, recent))
        copies = tuple(one for one in previous.copies if one not in offered)
    previous = ReplyRoute(previous.channel, previous.to, copies, offered)
    is_in_route = thread is not None or (sent is not None and sent.is_reply)  # a letter has none
    subjects = [route.subject for route in recent if route.subject] if is_in_route else []
    route = rules.make_route(mail, address, previous, arrival.own, is_verified=is_verified)
    return Placement(
        Contact(EMAIL_CHANNEL, mailbox.channel, address, writer.name, mailbox.site, address),
        sent,
        relation,
        customer,
        team,
        replace(route, first_seq=rules.find_first_seq(mail, recent, answers_us=sent is not None)),
        has_new_subject=not (sent or thread) or rules.has_new_subject(mail, subjects),
    )


def _find_shared(
    database: Database, arrival: Arrival, writer: str
) -> tuple[str, ReplyRoute] | None:
    """Find the e-mail conversation of a recipient, if this replies to a mail that named the writer.

    The writer's own conversation comes first, since anyone in copy can reuse a Message-ID.
    """
    mail = arrival.mail
    if not (mail.in_reply_to or mail.references):
        return None
    for address in (writer, *rules.list_recipients(mail)[: 2 * MAX_COPIES]):
        if (known := addresses.find(database, arrival.mailbox.channel, address)) is None:
            continue
        recent = routes.list_recent(database, known.customer, RECENT_ROUTES)
        parent = rules.find_parent(mail, recent)
        if parent and address == writer:
            return None
        if parent and writer in (*parent.copies, *parent.offered_copies):
            return known.customer, parent
    return None


def _read_origin(database: Database, sent: SentMail) -> Origin:
    copies, offered = set(sent.copies), set[str]()
    for route in routes.list_recent(database, sent.customer, RECENT_ROUTES):
        copies.update(route.copies)
        offered.update(route.offered_copies)
    is_verified = sent.to in list_owned(database, sent.customer)
    return Origin(sent.customer, sent.to, is_verified, copies, offered)


def list_owned(database: Database, customer: str) -> list[str]:
    """List the addresses whose mail belongs to a customer."""
    if uses_messenger(customer):  # its address there proves nothing, even if it looks like one
        return []
    if (own := addresses.find_by_customer(database, customer)) is not None:
        return [own.address]
    entered = list_addresses(*customer_profile.find_with_edits(database, customer))
    return [normalize_address(one.address) for one in entered if one.verified]


def _select_team(customer: str) -> Any:
    return ConversationTable.select(ConversationTable.team).where(
        ConversationTable.customer == customer
    )
