"""Reads what `placement` needs. The work does not grow with a contact's threads."""

import hashlib
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from zmqchat.config.sections.mailboxes import CHANNEL_PREFIX
from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.answers.sent_mails import SentMail
from zmqchat.features.email.intake import queries, rules, sender_rules, staff_mail, subjects
from zmqchat.features.email.intake.arrival import Arrival
from zmqchat.features.email.intake.placement import (
    MAX_WAITING_THREADS,
    Aside,
    MailFacts,
    MailTarget,
    Placement,
    place,
    to_chat_thread,
)
from zmqchat.features.email.intake.screening import AsideReason
from zmqchat.features.email.reading.headers import normalize_address
from zmqchat.features.email.reading.mail import Mail
from zmqchat.protocol.channels import MAX_COPIES, ReplyRoute, uses_messenger
from zmqchat.protocol.customer_profile import list_addresses
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses, contacts, routes
from zmqchat.store.channels.addresses import ChannelAddress
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import ConversationTable, fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.models.incoming_mail import IncomingMailTable

RECENT_ROUTES = 50  # searched for the thread of a reply
RECENT_THREADS = 2 * MAX_WAITING_THREADS  # of a contact
MAX_REFERRED = 10  # conversations
_ADDRESS_NAME_PREFIX = "address\n"


class _RecentThread(NamedTuple):
    customer: str
    channel: str
    subject: str
    via: str
    is_done: bool
    waiting_since: int | None
    assignee: str | None


def hash_id(message_id: str) -> str:
    return hashlib.sha256(message_id.encode()).hexdigest()[:32]


def complete(database: Database, arrival: Arrival) -> Arrival:
    """Add the settings that only the database has."""
    sender, named, mailbox_id = arrival.mail.sender, arrival.reply_address, arrival.mailbox.id
    is_verified = bool(arrival.check(sender))
    rule = None
    if sender and named:
        rule = sender_rules.find_relayed_action(
            database, mailbox_id, sender.address, named.address, is_verified=is_verified
        )
    elif sender:
        rule = sender_rules.find_action(
            database, mailbox_id, sender.address, is_verified=is_verified
        )
    return arrival._replace(rule=rule)


def find_place(database: Database, arrival: Arrival) -> Aside | Placement:
    mail = arrival.mail
    sent = sent_mails.find_for(database, mail)
    answered = _read_answered(database, sent) if sent else None
    if sender := staff_mail.find_sender(database, arrival):
        targets = [*_read_referred(database, arrival, answered, of_anyone=True), answered]
        if placement := staff_mail.place(arrival, sender.author, [one for one in targets if one]):
            return placement
    if arrival.is_in_sent:
        return Aside(AsideReason.OWN, None, None)
    if answered and answered.is_chat:
        arrival = arrival.move_to(answered.channel)
    writer = arrival.writer
    people = {
        one.address for one in (writer, None if arrival.is_from_website else mail.sender) if one
    }
    facts = MailFacts(
        sent,
        answered,
        list(_read_referred(database, arrival, answered)),
        blocked=[one for one in people if contacts.is_blocked(database, one)],
    )
    return place(
        arrival, _add_contact(database, arrival, facts, writer.address) if writer else facts
    )


def _read_answered(database: Database, sent: SentMail) -> MailTarget:
    if (known := addresses.find_by_customer(database, sent.customer)) is None:
        known = ChannelAddress(CHANNEL_PREFIX + sent.mailbox, "", sent.customer, is_verified=False)
    is_former = routes.is_former(database, sent.customer, ReplyRoute(known.channel, sent.to))
    is_proven = not is_former and sent.to in list_owned(database, sent.customer)
    target = _read_target(database, known)
    return target._replace(to=sent.to, is_proven=is_proven, is_former=is_former)


def _read_target(database: Database, known: ChannelAddress) -> MailTarget:
    name, table = known.customer, ConversationTable
    account = accounts.find(database, name)
    return MailTarget(
        name,
        known.channel,
        known.address,
        routes.list_recent(database, name, RECENT_ROUTES),
        known.subject if known.thread else None,
        known.via or (_find_first_via(database, name) if known.thread else ""),
        table.select(table.team).where(table.customer == name).scalar(database),
        is_blocked=bool(account and account.disabled),
    )


def _find_first_via(database: Database, customer: str) -> str:
    """The address's own column is cleared when its customer replies directly."""
    first = queries.list_page(database, customer, before=2)
    return first[0].via.address if first and first[0].via else ""


def _read_referred(
    database: Database, arrival: Arrival, answered: MailTarget | None, *, of_anyone: bool = False
) -> Iterator[MailTarget]:
    """Yield the e-mail conversations of a mail's participants that have a mail of its thread.

    The writer's own come first, since anyone in copy can reuse a Message-ID. But a writer who has
    only branched off that thread can still reply to all.
    """
    mail, channel = arrival.mail, arrival.mailbox.channel
    if answered and answered.is_chat:
        thread = to_chat_thread(answered.customer)
        known = addresses.find(database, answered.channel, answered.to, thread)
        # Without a route, it was only created for this mail's files.
        if known and (continued := _read_target(database, known)).routes:
            yield continued._replace(subject="")
    if not (ids := [*mail.in_reply_to, *reversed(mail.references)][: 2 * rules.MAX_REFERENCES]):
        return
    writers = [one.address for one in (mail.sender, arrival.writer) if one]
    others = [one for one in rules.list_recipients(mail) if one not in arrival.own]
    people = list(dict.fromkeys((*writers, *others[: 2 * MAX_COPIES])))
    # A mail does not join the thread of its sender's other tag, but that thread gets a pointer.
    names = _list_by_id(
        database, ids, lambda to: of_anyone or to in people or arrival.has_other_tag(to)
    )
    found = [addresses.find_by_customer(database, one) for one in names]
    # Imported mails, and those that are older than the index, are not in it.
    found += (addresses.find(database, channel, one) for one in people)
    targets = (_read_target(database, one) for one in dict.fromkeys(found) if one)
    referred = (
        one for one in targets if one.subject is not None or rules.find_thread(mail, one.routes)
    )
    yield from sorted(
        referred, key=lambda one: (not rules.find_parent(mail, one.routes), one.to not in writers)
    )


def _list_by_id(database: Database, ids: list[str], is_wanted: Callable[[str], bool]) -> list[str]:
    table, known = IncomingMailTable, ChannelAddressTable
    address = known.select(known.address).where(known.customer == table.customer)
    query = table.select(table.customer, address).where(table.id_hash.in_([*map(hash_id, ids)]))
    rows = fetch_rows(database, query.order_by(table.id.desc()).limit(routes.RECENT))
    names = (name for name, to in rows if is_wanted(to or ""))
    return list(dict.fromkeys(names))[:MAX_REFERRED]


def _add_contact(database: Database, arrival: Arrival, facts: MailFacts, address: str) -> MailFacts:
    mail, channel = arrival.mail, arrival.mailbox.channel
    rows = map(_RecentThread._make, _select_recent(database, address))
    recent = [one for one in rows if one.channel == channel]
    known = addresses.find(database, channel, address)
    per_sender = _read_target(database, known) if known else None
    facts = facts._replace(per_sender=per_sender, is_known_writer=bool(recent))
    if not arrival.is_per_thread:
        return facts
    via, same = rules.get_via(mail, arrival.writer), None
    answers_chat = facts.answered is not None and facts.answered.is_chat
    if subjects.is_reply(mail.subject) and not (via or arrival.is_from_website or answers_chat):
        same = _find_by_subject(database, mail, recent, per_sender)
    return facts._replace(
        same_subject=same,
        open_thread=next(
            (one.customer for one in recent if one.assignee and not one.is_done), None
        ),
        waiting_threads=sum(one.via == via and one.waiting_since is not None for one in recent),
    )


def _find_by_subject(
    database: Database, mail: Mail, recent: list[_RecentThread], per_sender: MailTarget | None
) -> MailTarget | None:
    for one in sorted(recent, key=lambda one: one.is_done):
        if rules.replies_to(mail, one.subject):
            known = addresses.find_by_customer(database, one.customer)
            return _read_target(database, known) if known else None
    # Only their routes have the subjects of a continued chat, and of a conversation per sender.
    names = [one.customer for one in recent if not one.subject][:MAX_REFERRED]
    found = (addresses.find_by_customer(database, name) for name in names)
    for target in (
        *(_read_target(database, one) for one in found if one and one.thread),
        per_sender,
    ):
        if target and any(rules.replies_to(mail, one.subject) for one in target.routes):
            return target
    return None


@PreparedQuery
def _select_recent(address: str) -> Any:
    known, case = ChannelAddressTable, ConversationTable
    columns = (known.customer, known.channel, known.subject, known.via)
    query = known.select(*columns, case.is_done, case.waiting_since, case.assignee)
    query = query.join(case, on=case.customer == known.customer)
    query = query.where(known.address == address, case.last_seq > 0)
    return query.order_by(known.id.desc()).limit(RECENT_THREADS)


def to_address_name(address: str) -> str:
    """Return the name that stands for an address in export and erasure. No account can have it."""
    return _ADDRESS_NAME_PREFIX + address


def list_owned(database: Database, customer: str) -> list[str]:
    """List a customer's verified addresses. Others may share them; see `privacy.ownership`.

    An address in a chat counts only once it is verified, since a visitor can type any address.
    """
    if uses_messenger(customer):  # its address there proves nothing, even if it looks like one
        return []
    if (own := addresses.find_by_customer(database, customer)) is not None:
        return [own.address] if own.address else []
    entered = list_addresses(*customer_profile.find_with_edits(database, customer))
    return [normalize_address(one.address) for one in entered if one.verified]
