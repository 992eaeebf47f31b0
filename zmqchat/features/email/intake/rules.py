"""Checks a mail's sender, and decides where its answers go; see docs/reference/mail-rules.md."""

from collections.abc import Sequence

from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.intake import subjects
from zmqchat.features.email.reading.mail import Mail, MailAddress
from zmqchat.features.email.reading.sender_check import is_forgeable, normalize_server
from zmqchat.protocol.channels import MAX_COPIES, ReplyRoute
from zmqchat.protocol.customer_profile import is_email

MAX_REFERENCES = 20


def find_writer(mail: Mail, own: OwnAddresses) -> MailAddress | None:
    """Return the person who wrote an imported mail. A contact form names them in ``Reply-To``."""
    sender = mail.sender if mail.sender and mail.sender.address not in own else None
    if sender is not None and not mail.is_form:
        return sender
    return next((one for one in mail.reply_to if one.address not in own), sender)


def is_for_team(mail: Mail, own: OwnAddresses) -> bool:
    """Whether this is a mail of ours to the team, such as a password reset, or its bounce."""
    if mail.report is not None:
        return mail.is_team_mail
    is_ours = mail.sender is not None and mail.sender.address in own
    # A mailbox may still hold old mails of ours, which have no mark.
    is_old = mail.had_token and mail.is_generated and not mail.has_form_fields
    return is_ours and (mail.is_team_mail or is_old)


def get_via(mail: Mail, writer: MailAddress | None) -> str:
    """Return the sender's address, unless it is the writer's."""
    sender = mail.sender.address if mail.sender else ""
    return "" if writer and writer.address == sender else sender


def check_sender(
    mail: Mail,
    writer: MailAddress | None,
    trusted_server: str | None,
    imap_server: str | None = None,
) -> bool | None:
    """Whether the receiving server has verified the writer; None if no server is trusted."""
    if writer != mail.sender:
        return False
    if trusted_server is None:
        return None
    check = mail.sender_check
    return (
        check is not None
        and normalize_server(check.server) == normalize_server(trusted_server)
        and not is_forgeable(trusted_server, imap_server)
        and check.dmarc == "pass"
    )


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


def is_new_matter(mail: Mail, known: Sequence[str]) -> bool:
    return all(subjects.is_new_matter(one, known) for one in mail.subject_readings)


def replies_to(mail: Mail, earlier: str) -> bool:
    return any(subjects.replies_to(one, earlier) for one in mail.subject_readings)


def find_first_seq(mail: Mail, routes: Sequence[ReplyRoute], *, answers_us: bool) -> int:
    """Return where a mail's thread starts, or 0. A replaced subject starts a new thread."""
    known = {route.subject for route in routes}
    same = {one for one in known if not is_new_matter(mail, [one])}
    alike = [one for one in routes if one.subject in same]
    unreferenced = (
        route
        for route in alike
        if (answers_us and not route.question_seqs) or replies_to(mail, route.subject)
    )
    thread = find_thread(mail, alike) or next(unreferenced, None)
    return thread.first_seq if thread else 0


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
    relays = {*mail.delivered_to, get_via(mail, MailAddress(writer))}  # they only passed it on
    recipients = list_recipients(mail)
    if not any(address in own for address in recipients):
        is_verified = False  # one of them is an unknown alias of ours, or we got a blind copy
    present = (writer, *recipients)
    others = [
        address
        for address in dict.fromkeys((*present, *(one.address for one in mail.reply_to)))
        if address != previous.to and address not in own and address not in relays
        if is_email(address)
    ]
    allowed = set(previous.copies)
    if is_verified and writer == previous.to:
        allowed |= set(recipients) - set(previous.offered_copies)
    copies = [address for address in others if address in allowed and address in present]
    copies = copies[:MAX_COPIES] if previous.to else []
    ids = list(dict.fromkeys(filter(None, (*mail.references, *mail.in_reply_to, mail.message_id))))
    references = (*ids[:1], *ids[1:][1 - MAX_REFERENCES :])  # the first id, and the newest
    return ReplyRoute(
        previous.channel,
        previous.to,
        tuple(copies),
        tuple(address for address in others if address not in copies)[:MAX_COPIES],
        mail.subject,
        references,
        mail.thread_index,
        is_automated=mail.is_automated,
        stops_bots=mail.stops_bots,
    )
