"""The rules with which a mailbox lets a sender in, or sets their mail aside."""

import enum
from typing import Any

import msgspec

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.email.intake.records import Envelope
from zmqchat.features.email.reading.relays import is_no_reply
from zmqchat.protocol.cases import ClosingReason
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.customer_profile import clean_email
from zmqchat.store.cases import references
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import CaseEntryTable, ConversationTable, fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable, SenderRuleTable

MAX_RULES = 2000  # per mailbox


class SenderAction(enum.StrEnum):
    """What a mailbox does with a sender's mail."""

    LET_IN = "let_in"
    SET_ASIDE = "set_aside"
    FORM = "form"  # it comes in, and is written for the person in Reply-To


class SenderRule(msgspec.Struct, frozen=True):
    """A rule for an address, or for an `@domain` and its subdomains."""

    sender: str
    action: SenderAction
    spam: bool  # added by marking a conversation as spam
    time: str


def parse_sender(text: str) -> str:
    """Return a typed address or domain as it is stored, or raise `Refused`.

    >>> parse_sender(" Ann@Home.example"), parse_sender("home.example"), parse_sender("*@b.example")
    ('ann@home.example', '@home.example', '@b.example')
    """
    local, _, domain = text.strip().lower().rpartition("@")
    try:
        if local in ("", "*"):
            return clean_email(f"a@{domain}")[1:]
        return clean_email(f"{local}@{domain}")
    except ValueError:
        expected = "expected an address or a domain, such as @example.com"
        raise InvalidField("sender", expected) from None


def find_action(
    database: Database, mailbox_id: str, address: str, *, is_verified: bool = False
) -> SenderAction | None:
    rule = _find_for_mail(database, mailbox_id, address, is_verified=is_verified)
    return rule.action if rule else None


def find_chosen_action(database: Database, mailbox_id: str, address: str) -> SenderAction | None:
    """Like `find_action`, without the rules that marking spam has added."""
    rule = _find(database, mailbox_id, address, with_spam=False)
    return rule.action if rule else None


def is_set_aside_by_admin(database: Database, mailbox_id: str, address: str) -> bool:
    """Agents set a sender aside only by marking spam, so any other such rule is an admin's."""
    return find_chosen_action(database, mailbox_id, address) is SenderAction.SET_ASIDE


def find_relayed_action(
    database: Database, mailbox_id: str, sender: str, writer: str, *, is_verified: bool = False
) -> SenderAction | None:
    """Return the action for a mail that names its ``writer`` in Reply-To."""
    rule = _find_for_mail(database, mailbox_id, sender, is_verified=is_verified)
    # A marketplace sends its advertising and its buyers' questions from one address.
    action = rule.action if rule and not (rule.spam and is_no_reply(sender)) else None
    own_rules = _read(database, _is_for(mailbox_id, writer))
    is_let_in = any(one.action is SenderAction.LET_IN for one in own_rules)
    return SenderAction.LET_IN if is_let_in and action is not SenderAction.FORM else action


def _find_for_mail(
    database: Database, mailbox_id: str, address: str, *, is_verified: bool
) -> SenderRule | None:
    """Spam that failed the sender check must not silence the real owner of its address."""
    rule = _find(database, mailbox_id, address)
    if rule and rule.spam and is_verified and _may_be_forged(database, mailbox_id, address):
        return _find(database, mailbox_id, address, with_spam=False)
    return rule


def _may_be_forged(database: Database, mailbox_id: str, address: str) -> bool:
    """Whether the address's mail that was last marked as spam failed the check, or is deleted."""
    if is_no_reply(address):  # a failed check adds no rule for it
        return False
    mail = IncomingMailTable
    entry = CaseEntryTable
    query = (
        mail.select(mail.envelope)
        .join(ConversationTable, on=ConversationTable.customer == mail.customer)
        .join(entry, on=entry.conversation == ConversationTable.id)
        .where(mail.address == address, mail.mailbox == mailbox_id, mail.seq <= entry.seq)
        .where(references.has_reason(ClosingReason.SPAM))
    )
    envelope = query.order_by(entry.id.desc(), mail.seq.desc()).limit(1).scalar(database)
    return envelope is None or msgspec.json.decode(envelope, type=Envelope).verified is False


def _find(
    database: Database, mailbox_id: str, address: str, *, with_spam: bool = True
) -> SenderRule | None:
    """Return the most specific rule: for the address, its domain, or a parent domain."""
    table, labels = SenderRuleTable, address.rpartition("@")[2].split(".")
    senders = [address, *(f"@{'.'.join(labels[start:])}" for start in range(len(labels) - 1))]
    rules = _read(database, (table.mailbox == mailbox_id) & table.sender.in_(senders))
    rules = [rule for rule in rules if with_spam or not rule.spam]
    return max(rules, key=lambda rule: len(rule.sender), default=None)


def list_all(database: Database, mailbox_id: str) -> list[SenderRule]:
    return _read(database, SenderRuleTable.mailbox == mailbox_id)


def list_mailboxes(database: Database) -> set[str]:
    query = SenderRuleTable.select(SenderRuleTable.mailbox).distinct()
    return {mailbox_id for (mailbox_id,) in fetch_rows(database, query)}


def add(
    database: Database,
    now_ms: int,
    mailbox_id: str,
    sender: str,
    action: SenderAction,
    *,
    is_spam: bool = False,
) -> SenderRule | None:
    """Add or change a rule in an open transaction.

    Return None if the list is full, or if marking spam would replace a rule that a person chose.
    """
    table, where = SenderRuleTable, _is_for(mailbox_id, sender)
    values = {"action": str(action), "is_spam": is_spam, "at": now_ms}
    if existing := _read(database, where):
        if is_spam and not existing[0].spam:
            return None
        table.update(values).where(where).execute(database)
    elif _make_room(database, mailbox_id):
        insert = table.insert(values, mailbox=mailbox_id, sender=sender)
        insert.on_conflict_ignore().execute(database)
    else:
        return None
    return SenderRule(sender, action, is_spam, iso_time(now_ms))


def save(
    transactions: Transactions, mailbox_id: str, text: str, action: SenderAction | None
) -> None:
    """Store a typed rule, or remove it if ``action`` is None."""
    database = transactions.database
    with transactions.write() as now_ms:
        # A learned address need not be a valid one.
        sender = text if _read(database, _is_for(mailbox_id, text)) else parse_sender(text)
        if action is None:
            SenderRuleTable.delete().where(_is_for(mailbox_id, sender)).execute(database)
        elif add(database, now_ms, mailbox_id, sender, action) is None:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"a mailbox has at most {MAX_RULES} sender rules")


def let_in(
    transactions: Transactions, mailbox_id: str, address: str, action: SenderAction
) -> SenderRule | None:
    """Let a sender in from now on. A form remains one."""
    with transactions.write() as now_ms:
        if find_action(transactions.database, mailbox_id, address) is SenderAction.FORM:
            return None
        return add(transactions.database, now_ms, mailbox_id, address, action)


def delete_spam_rule(database: Database, mailbox_id: str, address: str) -> None:
    table = SenderRuleTable
    table.delete().where(_is_for(mailbox_id, address), table.is_spam).execute(database)


def delete_all(database: Database, mailbox_id: str) -> None:
    SenderRuleTable.delete().where(SenderRuleTable.mailbox == mailbox_id).execute(database)


def _make_room(database: Database, mailbox_id: str) -> bool:
    """In a full list, the oldest spam rule is deleted."""
    table = SenderRuleTable
    rules = table.select(table.id).where(table.mailbox == mailbox_id)
    if rules.count(database) < MAX_RULES:
        return True
    oldest = rules.where(table.is_spam).order_by(table.at, table.id).limit(1).scalar(database)
    return bool(oldest and table.delete().where(table.id == oldest).execute(database))


def _is_for(mailbox_id: str, sender: str) -> Any:
    return (SenderRuleTable.mailbox == mailbox_id) & (SenderRuleTable.sender == sender)


def _read(database: Database, where: Any) -> list[SenderRule]:
    table = SenderRuleTable
    query = table.select(table.id, table.sender, table.action, table.is_spam, table.at).where(where)
    return [
        SenderRule(sender, SenderAction(action), bool(is_spam), iso_time(at_ms))
        for _, sender, action, is_spam, at_ms in sorted(fetch_rows(database, query))
    ]
