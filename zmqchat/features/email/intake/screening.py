"""Decides which mail is set aside; see docs/reference/mail-rules.md. In doubt, it comes in."""

import enum
import re

from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.intake.sender_rules import SenderAction
from zmqchat.features.email.reading.automatic import has_response_subject
from zmqchat.features.email.reading.mail import Mail, MailKind
from zmqchat.store.cases.thanks import is_question

# A form can have its customer's subject, so "New order 17 has not arrived" must not match.
_NOTICE_SUBJECT = re.compile(
    r"(?:new (?:customer )?order|neue (?:kunden)?bestellung|nouvelle commande|nuevo pedido"
    r"|nuovo ordine|novo pedido|nieuwe bestelling|nowe zamówienie|новый заказ|新订单)"
    r"(?: received)?\W*+(?:n[or°]\W*+)?[a-z]{0,4}-?\d[\w-]*+\)?"
    r"(?:\W*$| - | \(| (?:from|by|von|de|placed|received)\b)"
    r"|\] ?:? ?order \S+ (?:has (?:failed|been cancell?ed)|placed)|order #\S+ placed by"
    r"|\] (?:comment:|please moderate:|new user registration)",
    re.IGNORECASE,
)
# A hosted shop sends these from the platform's domain, with the shop's name in brackets.
_PLATFORM_NOTICE = re.compile(r"\[[^\]]+\] Order #\S+ placed by ")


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
    SPAM = "spam"
    RULE = "rule"
    NOTICE = "notice"  # from the shop's own software, such as for a new order
    TOO_MANY = "too_many"  # its sender has too many open conversations


def find_aside_reason(
    mail: Mail,
    own: OwnAddresses,
    rule: SenderAction | None,
    *,
    is_reply: bool,
    is_follow_up: bool = False,
) -> AsideReason | None:
    """Return why a mail is set aside, given the ``rule`` for its From address.

    ``is_reply`` says that it belongs to a known thread, and ``is_follow_up`` that it answers no
    mail of ours there.
    """
    if mail.report is not None or (is_reply and mail.kind is MailKind.AUTO_REPLY):
        return AsideReason(mail.kind.value)
    if mail.sender is not None and mail.sender.address in own and _is_outgoing(mail, own):
        return AsideReason.OWN
    if rule is SenderAction.SET_ASIDE and (is_follow_up or not is_reply):
        return AsideReason.RULE
    if _is_absence_note(mail):
        return AsideReason.AUTO_REPLY
    if is_reply or rule is SenderAction.LET_IN:
        return None
    if _is_notice(mail, own):
        return AsideReason.NOTICE
    return None if rule is SenderAction.FORM else _guess_reason(mail, own)


def _is_absence_note(mail: Mail) -> bool:
    """Some programs also mark their first mails as automatic replies. A rule lets only those in."""
    is_response = bool(mail.in_reply_to) or has_response_subject(mail.subject)
    return mail.kind is MailKind.AUTO_REPLY and is_response


def _guess_reason(mail: Mail, own: OwnAddresses) -> AsideReason | None:
    if mail.is_spam:
        return AsideReason.SPAM
    if mail.kind is MailKind.LIST and not mail.is_campaign:
        # Customers write to the shop's own groups, or put a group of theirs in copy.
        named = (*mail.list_addresses, *(one.address for one in mail.to))
        if mail.list_addresses and any(_is_ours(address, own) for address in named):
            return None
    if mail.kind.is_automatic:
        return AsideReason(mail.kind.value)
    return AsideReason.NO_SENDER if mail.sender is None and mail.problem else None


def _is_ours(address: str, own: OwnAddresses) -> bool:
    return address in own or own.has_domain(address)


def _is_outgoing(mail: Mail, own: OwnAddresses) -> bool:
    """Whether the shop's mail is meant for others. A form may go to the owner's private address."""
    recipients = {one.address for one in mail.to}
    if mail.has_form_fields or all(_is_ours(address, own) for address in recipients):
        return False
    if mail.in_reply_to:
        return True
    writers = {one.address for one in mail.reply_to if not _is_ours(one.address, own)}
    return not writers - recipients and not any(address in own for address in recipients)


def _is_notice(mail: Mail, own: OwnAddresses) -> bool:
    if mail.sender is None or mail.kind is not MailKind.MESSAGE or mail.has_form_fields:
        return False
    if not _is_ours(mail.sender.address, own):
        return bool(_PLATFORM_NOTICE.match(mail.subject))
    is_order = not is_question(mail.subject) and _NOTICE_SUBJECT.search(mail.subject)
    return bool(is_order) or (mail.is_generated and _is_outgoing(mail, own))
