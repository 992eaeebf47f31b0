"""Decides where a mail belongs, and where its answers go; see docs/owners/mail-rules.md.

Anyone can type another person's address into the chat, or into ``From``. Neither may give them
that person's mail, or a copy of the answers.
"""

from __future__ import annotations

import enum
from collections.abc import Collection, Sequence
from typing import NamedTuple

from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.reading.automatic import REPLY_SUBJECT
from zmqchat.features.email.reading.mail import Mail, MailAddress, MailKind
from zmqchat.protocol.channels import MAX_COPIES, ReplyRoute
from zmqchat.protocol.customer_profile import is_email
from zmqchat.protocol.names import get_customer_channel

NAMELESS_SERVER = "microsoft"  # the ``trusted_server`` for results that name no server
MAX_REFERENCES = 20


class AsideReason(enum.StrEnum):
    """Why a mail opened no conversation. The first five are also values of `MailKind`."""

    AUTO_REPLY = "auto-reply"
    BOUNCE = "bounce"
    DELAYED = "delayed"
    COMPLAINT = "complaint"
    LIST = "list"
    OWN = "own"
    BLOCKED = "blocked"
    NO_SENDER = "no_sender"


class Origin(NamedTuple):
    """The conversation of the mail of ours whose reply key a mail contains."""

    customer: str
    to: str  # the recipient of our mail
    is_verified: bool  # whether ``to`` is known to be the customer's address
    copies: Collection[str]  # all addresses that have been in copy
    offered: Collection[str]  # those that a mail has only named


class Relation(enum.Enum):
    """How a reply relates to its `Origin`."""

    JOIN = enum.auto()  # it is stored there
    LINK = enum.auto()  # it goes to its sender's conversation, which is linked with the origin
    OFFER = enum.auto()  # the same, but the desk only offers the link


def find_writer(mail: Mail, own: OwnAddresses) -> MailAddress | None:
    """Return the person who wrote a mail. A contact form names them in ``Reply-To``."""
    sender = mail.sender if mail.sender and mail.sender.address not in own else None
    if sender is not None and not mail.is_form:
        return sender
    return next((one for one in mail.reply_to if one.address not in own), sender)


def is_for_team(mail: Mail, own: OwnAddresses) -> bool:
    """Whether this is a mail of ours to the team, such as a password reset, or its bounce."""
    if mail.report is not None:
        return mail.is_team_mail
    is_ours = mail.sender is not None and mail.sender.address in own
    # Upgrade from 0.3: its mails have no mark.
    return is_ours and (mail.is_team_mail or (mail.had_token and mail.kind is MailKind.AUTO_REPLY))


def find_aside_reason(mail: Mail, writer: MailAddress | None) -> AsideReason | None:
    if mail.report is None and writer is None:
        return AsideReason.OWN if mail.sender else AsideReason.NO_SENDER
    return AsideReason(mail.kind.value) if mail.kind.is_automatic else None


def check_sender(mail: Mail, writer: MailAddress | None, trusted_server: str | None) -> bool | None:
    """Whether the receiving server has verified the writer; None if no server is trusted."""
    if writer != mail.sender:
        return False
    if trusted_server is None:
        return None
    check = mail.sender_check
    return (
        check is not None
        and (check.server or NAMELESS_SERVER) == trusted_server.lower()
        and check.dmarc == "pass"
    )


def relate(mail: Mail, writer: str, origin: Origin, *, is_verified: bool, is_new: bool) -> Relation:
    """Place a reply. ``is_new`` says that its writer has no conversation yet."""
    is_chat = not get_customer_channel(origin.customer)
    if writer == origin.to:
        return Relation.LINK if is_chat and not origin.is_verified else Relation.JOIN
    if writer in origin.copies and not is_chat:
        return Relation.JOIN
    if writer in origin.copies or writer in origin.offered:
        # A browser reads a chat, and anyone can name an address: the customer must have the mail.
        may_read = origin.is_verified and origin.to in list_recipients(mail)
        return Relation.JOIN if may_read else Relation.OFFER
    # Probably the customer's other address. A key alone must not link a forged one.
    return Relation.LINK if is_verified and is_new else Relation.OFFER


def list_recipients(mail: Mail) -> list[str]:
    return [one.address for one in (*mail.to, *mail.cc)]


def find_thread(mail: Mail, routes: Sequence[ReplyRoute]) -> ReplyRoute | None:
    """Return the first of the ``routes`` whose thread a mail continues."""
    ids = {*mail.references, *mail.in_reply_to}
    return next((route for route in routes if not ids.isdisjoint(route.references)), None)


def find_parent(mail: Mail, routes: Sequence[ReplyRoute]) -> ReplyRoute | None:
    """Return the route of the received mail that a mail directly replies to."""
    ids = set(mail.in_reply_to or mail.references[-1:])
    return next((route for route in routes if ids.intersection(route.references[-1:])), None)


def find_first_seq(mail: Mail, routes: Sequence[ReplyRoute], *, answers_us: bool) -> int:
    """Return where a mail's thread starts, or 0. A changed subject starts a new thread."""
    subject = strip_prefixes(mail.subject)
    alike = [route for route in routes if strip_prefixes(route.subject) == subject]
    ours = (route for route in alike if answers_us and not route.question_seqs)
    thread = find_thread(mail, alike) or next(ours, None)
    return thread.first_seq if thread else 0


def has_new_subject(mail: Mail, known: Collection[str]) -> bool:
    """Whether a reply's subject says something new. If ours is unknown, ``Re:`` decides."""
    if not REPLY_SUBJECT.match(mail.subject):
        return True
    return bool(known) and strip_prefixes(mail.subject) not in map(strip_prefixes, known)


def strip_prefixes(subject: str) -> str:
    while prefix := REPLY_SUBJECT.match(subject):
        subject = subject[prefix.end() :]
    return subject.strip()


def is_left_out(address: str, routes: Sequence[ReplyRoute]) -> bool:
    """Whether the first of the ``routes`` that names an address only offers it."""
    naming = (route for route in routes if address in (*route.copies, *route.offered_copies))
    return next((address in route.offered_copies for route in naming), False)


def list_left_out(route: ReplyRoute, routes: Sequence[ReplyRoute]) -> tuple[str, ...]:
    """Return the addresses that a route, or a later mail of its thread, only offers."""
    thread = [one for one in routes if one.first_seq == route.first_seq]
    later = (name for one in thread if one.parent > route.parent for name in one.offered_copies)
    return (*route.offered_copies, *(name for name in later if is_left_out(name, thread)))


def make_route(
    mail: Mail, writer: str, previous: ReplyRoute, own: OwnAddresses, *, is_verified: bool
) -> ReplyRoute:
    """Return the route for answers to a mail, given the recipients of its thread so far.

    Only the customer's verified mail adds a copy, and never one that an agent has left out.
    """
    received_as = set(mail.delivered_to)  # an alias that forwards to the mailbox
    recipients = list_recipients(mail)
    if not any(address in own for address in recipients):
        is_verified = False  # one of them is an unknown alias of ours, or we got a blind copy
    present = (writer, *recipients)
    others = [
        address
        for address in dict.fromkeys((*present, *(one.address for one in mail.reply_to)))
        if address != previous.to and address not in own and address not in received_as
        if is_email(address)
    ]
    allowed = set(previous.copies)
    if is_verified and writer == previous.to:
        allowed |= set(recipients) - set(previous.offered_copies)
    copies = [address for address in others if address in allowed and address in present]
    copies = copies[:MAX_COPIES]
    ids = list(dict.fromkeys(filter(None, (*mail.references, *mail.in_reply_to, mail.message_id))))
    return ReplyRoute(
        previous.channel,
        previous.to,
        tuple(copies),
        tuple(address for address in others if address not in copies)[:MAX_COPIES],
        mail.subject,
        (*ids[:1], *ids[1:][1 - MAX_REFERENCES :]),
        mail.thread_index,
    )
