"""Mail that the team wrote in a mail program: an answer on proof, and otherwise a note."""

import hashlib
from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from zmqchat.features.email.answers.own_addresses import to_stored
from zmqchat.features.email.answers.reply_keys import find_keys
from zmqchat.features.email.answers.sent_mails import SentMail
from zmqchat.features.email.intake import rules
from zmqchat.features.email.intake.arrival import Arrival
from zmqchat.features.email.intake.placement import Aside, MailTarget, Placement, StaffAnswer
from zmqchat.features.email.intake.screening import AsideReason
from zmqchat.features.email.reading.mail import Mail, MailAddress, MailKind, MailReport
from zmqchat.protocol.channels import MAX_COPIES, ReplyRoute
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.delivery import EMAIL_CHANNEL, DeliveryState, FailureReason
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_history, cases
from zmqchat.store.cases.case_events import AddNote, ScheduledAnswerSent
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, Answer, Author
from zmqchat.store.channels import receipts, routes
from zmqchat.store.channels.addresses import Contact
from zmqchat.store.channels.incoming import split_into_messages
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Draft, Stored
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import delivery_states
from zmqchat.store.messages.delivery_states import DeliveryResult, Recorded
from zmqchat.store.models import FileTable, MessageTable, fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable

MAX_NAME_CHARS = 64


class TeamSender(NamedTuple):
    """An address of the team. A colleague's unconfirmed one may be a stranger's."""

    author: Author | None  # None if the address is unconfirmed


def find_own_key(message_id: str, references: Sequence[str]) -> str | None:
    """Return the reply key of a mail that a node has sent, even if its Message-ID was replaced."""
    own = find_keys(one for one in references[-2:][:1] if one.startswith("zr."))
    is_reply_to_it = len(references) > 1 and own == find_keys(references[-1:])
    return next(iter(find_keys([message_id]) or ([] if is_reply_to_it else own)), None)


def to_answer_key(mail: Mail) -> str:
    """Identify an answer in the Sent folder and in the inbox, but never an incoming mail."""
    name = f"{mail.message_id} {mail.date_ms}" if mail.message_id else mail.identity
    return hashlib.sha256(f"answer {name}".encode()).hexdigest()


def find_sender(database: Database, arrival: Arrival) -> TeamSender | None:
    """Return the agent or the mailbox, if a mail claims to be a personal reply from the team."""
    mail, sender = arrival.mail, arrival.mail.sender
    if sender is None or arrival.is_taken or not (mail.in_reply_to or mail.references):
        return None
    is_automatic = mail.kind.is_automatic or mail.is_generated
    if is_automatic or find_own_key(mail.message_id, mail.references):
        return None
    is_shared, is_colleague = sender.address in arrival.own, False
    for one in () if is_shared else accounts.list_agents(database, disabled=True):
        can_answer = not (one.disabled or one.auditor or one.role is Role.BOT)
        if can_answer and one.email and to_stored(one.email) == sender.address:
            if one.confirmed_email:
                return TeamSender(Author(one.name, one.display_name or one.name))
            is_colleague = True
    if not (is_shared or arrival.is_in_sent):
        return TeamSender(None) if is_colleague else None
    address = arrival.source.address
    return TeamSender(Author(address[:MAX_NAME_CHARS], (sender.name or address)[:MAX_NAME_CHARS]))


def place(
    arrival: Arrival, author: Author | None, targets: Sequence[MailTarget]
) -> Aside | Placement | None:
    """Choose among the conversations that a mail refers to; None leaves it to the usual rules."""
    mail, sender = arrival.mail, arrival.mail.sender
    # An agent can be a customer too, and a form passes on its customer's mail.
    writers = {one.address for one in (sender, arrival.reply_address) if one}
    if sender is None or any(one.to in writers for one in targets):
        return None
    if author and (arrival.is_in_sent or arrival.check(sender)):
        for target in targets:
            if target.is_proven and target.is_recipient_of(mail):
                return _place_answer(mail, sender, author, target)
    own = next((one for one in targets if one.channel in arrival.channels), None)
    if own is None or mail.kind is MailKind.FORWARD:  # it may pass on a new question
        return None
    return Aside(AsideReason.OWN, None, sender, noted_in=own.customer)


def _place_answer(mail: Mail, sender: MailAddress, author: Author, target: MailTarget) -> Placement:
    known = [one for one in target.routes if one.channel]
    # Of several mails with the same id, the oldest remains.
    by_id = {one.references[-1]: one for one in known if one.references}
    ids = (*mail.in_reply_to, *reversed(mail.references))
    parent = next((by_id[one] for one in ids if one in by_id), None)
    route = parent or ReplyRoute(target.channel, target.to)
    is_shared = parent and target.subject is None and not target.is_chat
    others = (one for one in known if is_shared and one.first_seq != route.first_seq)
    answer = StaffAnswer(author, {seq for one in others for seq in one.question_seqs})
    copies = tuple(one for one in route.copies if one in rules.list_recipients(mail))
    return Placement(
        sender,
        Contact(EMAIL_CHANNEL, target.channel, target.to, sender.name, None, target.to),
        None,
        replace(route, to=target.to, copies=copies),
        has_new_subject=False,
        customer=target.customer,
        joins=True,
        answer=answer,
    )


def add_answer(
    store: Store,
    now_ms: int,
    mail: Mail,
    answer: StaffAnswer,
    route: ReplyRoute,
    incoming: Sequence[Draft],
) -> tuple[list[Stored], Recorded]:
    """Store a mail's drafts like a scheduled answer, which also does not know later questions."""
    transactions, database, table = store.transactions, store.transactions.database, MessageTable
    customer, (author, name) = incoming[0].conversation, answer.author
    row = cases.lock(database, customer)
    later = table.select(table.seq, table.create_time).where(
        table.conversation == row.id,
        table.seq > max(route.question_seqs, default=0),
        table.seq.not_in(list(answer.other_seqs)),
        case_history.is_question_by(customer),
    )
    found = fetch_rows(database, later.order_by(table.seq).limit(1))
    next_seq, asked_at = found[0] if found else (row.last_seq + 1, None)
    drafts = []
    for one in incoming:
        routes.pin(database, now_ms, customer, routes.answer_key(author, one.client_id), route)
        if one.file:
            FileTable.update(uploader=author).where(FileTable.key == one.file).execute(database)
        ours = replace(one, author=author, agent=name, sender=one.receiver, receiver=customer)
        drafts.append(replace(ours, by_desk=True, after_seq=next_seq - 1, has_left=True))
    stored = store.append_in_transaction(now_ms, drafts)
    written_at = min(max(mail.date_ms or now_ms, 0), now_ms)
    requeued_at = case_history.find_requeue_time(database, row, written_at)
    asked_at = min(filter(None, (asked_at, requeued_at)), default=None)
    event = ScheduledAnswerSent(Answer(now_ms, author), written_at, asked_at)
    update = cases.apply_if_exists(transactions, now_ms, customer, event)
    results = [DeliveryResult(one.message.seq, DeliveryState.SENT) for one in stored]
    if receipts.has_key(database, _to_bounce_key(mail.message_id, route.to)):
        failed = (DeliveryState.FAILED, FailureReason.REFUSED)
        results = [DeliveryResult(one.seq, *failed) for one in results]
    recorded = delivery_states.apply(transactions, now_ms, customer, EMAIL_CHANNEL, results)
    return stored, recorded._replace(case_updates=[*filter(None, [update]), *recorded.case_updates])


def record_bounce(database: Database, report: MailReport, id_hash: str) -> SentMail | None:
    """Return the answer from a mail program that has bounced. It may also be read only later."""
    if not report.message_id or find_keys([report.message_id]):
        return None
    failed, table = [one.address for one in report.recipients[:MAX_COPIES]], IncomingMailTable
    for address in failed:
        receipts.add_key(database, _to_bounce_key(report.message_id, address))
    query = table.select(table.customer, table.mailbox, table.seq, table.last_seq)
    query = query.join(MessageTable).where(
        table.id_hash == id_hash, MessageTable.agent.is_null(False)
    )
    for customer, mailbox, first, last in fetch_rows(database, query.limit(1)):
        to = routes.find_for_answers(database, customer, [first]).get(first, ReplyRoute()).to
        attempts = dict.fromkeys(range(first, last + 1), 1) if to in failed else {}
        return SentMail("", customer, mailbox, to, attempts=attempts)
    return None


def _to_bounce_key(message_id: str, address: str) -> str:
    return hashlib.sha256(f"bounced {message_id} {address}".encode()).hexdigest()


def add_note(transactions: Transactions, now_ms: int, arrival: Arrival, customer: str) -> Recorded:
    """The note has no author, since anyone can claim an address. The mail itself is set aside."""
    mail, sender = arrival.mail, arrival.mail.sender
    if sender is None or receipts.has_key(transactions.database, to_answer_key(mail)):
        return Recorded()
    heading = f"[from {sender.address}{'' if arrival.check(sender) else ', not verified'}]"
    text = "\n\n".join([heading, mail.text, *(f"[{one.name}]" for one in mail.attachments)])
    note = AddNote(SYSTEM_AUTHOR, next(split_into_messages(text)))
    update = cases.apply_if_exists(transactions, now_ms, customer, note)
    return Recorded(case_updates=[update] if update else [])
