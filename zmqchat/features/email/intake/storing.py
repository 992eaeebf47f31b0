"""The one transaction that stores a mail's key, its messages and the mailbox's read position."""

import enum
from collections.abc import Sequence
from typing import Any, NamedTuple

import msgspec
from msgspec.structs import replace

from zmqchat.config import Config
from zmqchat.config.field_rules import Fields
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.answers.own_addresses import OwnAddresses, to_stored
from zmqchat.features.email.intake import away_reply, originals, rules, sender_fields, staff_mail
from zmqchat.features.email.intake.arrival import Arrival
from zmqchat.features.email.intake.content import Content, has_quote
from zmqchat.features.email.intake.lookup import find_place, hash_id
from zmqchat.features.email.intake.originals import Chunks, MailRow
from zmqchat.features.email.intake.placement import Aside, Placement
from zmqchat.features.email.intake.quota import QuotaCharge
from zmqchat.features.email.intake.records import Envelope
from zmqchat.features.email.intake.suggestion import suggest_customer
from zmqchat.features.email.reading.mail import Mail, MailAddress, MailKind
from zmqchat.features.persons import links
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import closing, separate_replies, wait_marks
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.cases.cases import CaseUpdate
from zmqchat.store.cases.thanks import THANKS_SUFFIX, is_thanks_mail
from zmqchat.store.channels import addresses, handovers, receipts, routes
from zmqchat.store.channels.incoming import Incoming
from zmqchat.store.database import Store
from zmqchat.store.db import believed_date
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Draft, Stored
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages.authors import has_person_answered
from zmqchat.store.messages.delivery_states import Recorded
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.models.incoming_mail import KEPT_MS, IncomingMailTable
from zmqchat.store.outbound import notice_addresses

MAX_STORED_CHARS = 100_000  # of the complete text, and of the folded text
_MAX_DATE_MS = 2**42


class IntakeResult(enum.StrEnum):
    """What became of a mail."""

    STORED = "stored"
    DUPLICATE = "duplicate"
    SET_ASIDE = "set_aside"
    IGNORED = "ignored"  # our own mail to the team, or a blocked sender's far beyond the quota


class Committed(NamedTuple):
    """The effects of a mail that the cluster must be notified of."""

    result: IntakeResult
    customer: str = ""
    messages: Sequence[Stored] = ()
    recorded: Recorded = Recorded()
    updates: Sequence[tuple[str, CaseUpdate]] = ()
    replied_to: str = ""  # the conversation of the answer that the mail replies to


class Prepared(NamedTuple):
    """A mail whose files are uploaded."""

    arrival: Arrival
    original: MailRow | Chunks
    content: Content | None  # None if it is to be set aside
    charge: QuotaCharge | None = None


def get_address(arrival: Arrival, placement: Aside | Placement) -> str:
    """Return the address of the person whom a mail is from or, for a bounce, about."""
    report, writer = arrival.mail.report, placement.writer
    person = report.recipients[0] if report and report.recipients else writer
    return person.address if person else ""


def create_customer(transactions: Transactions, placement: Placement) -> str:
    with transactions.write() as now_ms:
        return addresses.get_or_create(transactions, now_ms, placement.contact)


def commit(
    transactions: Transactions, store: Store, config: Config, prepared: Prepared
) -> Committed:
    """Store a mail; raise `Refused` if its place has changed since it was prepared."""
    database = transactions.database
    arrival = prepared.arrival
    content = prepared.content
    with transactions.write() as now_ms:
        if arrival.position is not None:
            receipts.set_position(database, arrival.source.channel, arrival.position)
        if not arrival.is_taken and not receipts.add_key(database, arrival.mail.identity):
            return Committed(IntakeResult.DUPLICATE)
        # Place it again: the conversations may have changed while its files were uploaded.
        placement = find_place(database, arrival)
        if isinstance(placement, Aside) and content is None:
            return _set_aside(transactions, now_ms, prepared, placement)
        if isinstance(placement, Aside) or content is None:
            raise Refused(ErrorCode.BUSY, "the place of the e-mail has just changed")
        arrival = arrival.move_to(placement.route.channel)
        customer = _lock_customer(transactions, now_ms, placement)
        if content.repeated and content.uploader != customer:  # seqs of another conversation
            raise Refused(ErrorCode.BUSY, "the place of the e-mail has just changed")
        fields = sender_fields.read(database, config, arrival, placement, customer)
        drafts = _make_drafts(config, arrival, placement, content, customer, fields=fields)
        if _replies_to_person(database, placement, customer):
            drafts[0] = replace(drafts[0], replies_to_person=True)
        if _thanks_for_closed_chat(database, config, placement, drafts[0]):
            drafts[0] = replace(drafts[0], start_done=True)
        if placement.answer:
            stored, recorded = staff_mail.add_answer(
                store, now_ms, arrival.mail, placement.answer, placement.route, drafts
            )
        else:
            stored = store.append_in_transaction(now_ms, drafts)
        first, last = stored[0].message, stored[-1].message
        _complete_row(
            transactions,
            now_ms,
            prepared._replace(arrival=arrival),
            _make_placed_envelope(database, arrival, placement, content, first.seq),
            address=get_address(arrival, placement),
            customer=customer,
            id_hash=hash_id(arrival.mail.message_id) if arrival.mail.message_id else None,
            message=int(first.id, 16),
            seq=first.seq,
            last_seq=last.seq,
        )
        if placement.answer:
            return Committed(IntakeResult.STORED, customer, stored, recorded)
        if arrival.received_ms is not None:
            wait_marks.add_arrival(database, customer, now_ms, arrival.received_ms)
        route = replace(
            placement.route,
            first_seq=placement.route.first_seq or first.seq,
            question_seqs=tuple(one.message.seq for one in stored),
        )
        routes.add(database, now_ms, customer, last.seq, route)
        _link(transactions, now_ms, arrival, placement, customer)
        if (sender := arrival.mail.sender) and not route.is_automated:
            notice_addresses.clear_bounce(transactions, sender.address)
        is_new = first.seq == 1 or placement.continues_chat
        updates = _hand_over(transactions, now_ms, placement, customer) if is_new else []
        if placement.replies_to:
            updates += separate_replies.record(transactions, now_ms, placement.replies_to, customer)
        if first.seq > 1 and not route.is_automated:
            updates += handovers.answer_forward(transactions, now_ms, customer)
        stored += away_reply.add(store, config, now_ms, arrival, customer, route)
        replied_to = placement.sent.customer if placement.sent else ""
        return Committed(
            IntakeResult.STORED, customer, stored, updates=updates, replied_to=replied_to
        )


def _make_drafts(
    config: Config,
    arrival: Arrival,
    placement: Placement,
    content: Content,
    customer: str,
    *,
    fields: Fields | None,
) -> list[Draft]:
    incoming = Incoming(
        EMAIL_CHANNEL, arrival.mail.identity, customer, content.parts, placement.team
    )
    drafts = incoming.to_drafts(config.support.account)
    drafts[0] = replace(drafts[0], first_message=arrival.to_first_message()._replace(fields=fields))
    if content.wants_person and not placement.answer:
        drafts = [one if one.file else replace(one, wants_person=True) for one in drafts]
    if content.is_thanks and len(drafts) == 1 and not placement.answer:
        return [replace(drafts[0], client_id=f"{drafts[0].client_id}{THANKS_SUFFIX}")]
    return drafts


def _replies_to_person(database: Database, placement: Placement, customer: str) -> bool:
    """An imported answer, or one from another mail program, is known only by its thread."""
    if sent := placement.sent:
        return has_person_answered(database, sent.customer, sent.attempts)
    return placement.joins and has_person_answered(database, customer)


def _thanks_for_closed_chat(
    database: Database, config: Config, placement: Placement, draft: Draft
) -> bool:
    """Whether a reply that starts its own conversation would have left its chat done."""
    if not (placement.continues_chat and placement.sent and is_thanks_mail(draft.client_id)):
        return False
    chat = placement.sent.customer
    return config.desk.keep_done_on_thanks and closing.stays_done_on_thanks(database, chat)


def _lock_customer(transactions: Transactions, now_ms: int, placement: Placement) -> str:
    if placement.customer is not None:
        lock_case(transactions.database, placement.customer)
        if placement.joins:
            return placement.customer
    return addresses.get_or_create(transactions, now_ms, placement.contact)


def _link(
    transactions: Transactions, now_ms: int, arrival: Arrival, placement: Placement, customer: str
) -> None:
    """Record what a mail proves about its writer. Via another sender, it proves nothing."""
    database = transactions.database
    sent = placement.sent
    table = ChannelAddressTable
    if placement.writer is None or placement.writer != arrival.mail.sender:
        return
    if placement.joins and (placement.other_sender or not get_customer_channel(customer)):
        return
    if sent is not None and sent.customer == customer:
        table.update(via="").where(table.customer == customer, table.via != "").execute(database)
    elif sent is not None and not (placement.joins or placement.is_other_person):
        relate = links.link if placement.is_linked else links.offer
        relate(transactions, now_ms, customer, sent.customer)
    if arrival.check(placement.writer):
        addresses.mark_verified(database, customer)
        links.link_verified(transactions, now_ms, customer, placement.contact.address)


def _hand_over(
    transactions: Transactions, now_ms: int, placement: Placement, customer: str
) -> list[tuple[str, CaseUpdate]]:
    if placement.continues_chat and placement.sent is not None:
        return handovers.continue_chat(transactions, now_ms, placement.sent.customer, customer)
    if placement.follows is not None:
        return handovers.follow_assignee(transactions, now_ms, placement.follows, customer)
    return []


def _set_aside(
    transactions: Transactions, now_ms: int, prepared: Prepared, aside: Aside
) -> Committed:
    mail, mailbox = prepared.arrival.mail, prepared.arrival.mailbox.id
    sent = aside.sent or sent_mails.find_bounced(transactions.database, mailbox, mail, now_ms)
    if mail.kind is MailKind.BOUNCE and mail.report:
        id_hash = hash_id(mail.report.message_id)
        sent = staff_mail.record_bounce(transactions.database, mail.report, id_hash) or sent
    # A report may name the blind copies, so the customer's data download must not have it.
    is_secret = sent and sent.blind_copies and mail.report
    _complete_row(
        transactions,
        now_ms,
        prepared,
        _make_envelope(prepared.arrival, aside),
        address="" if is_secret else get_address(prepared.arrival, aside),
        customer=sent.customer if sent else aside.noted_in,
        aside_reason=str(aside.reason),
        expires_at=now_ms + KEPT_MS,
    )
    if aside.noted_in:
        noted = staff_mail.add_note(transactions, now_ms, prepared.arrival, aside.noted_in)
        return Committed(IntakeResult.SET_ASIDE, aside.noted_in, recorded=noted)
    if sent is None or mail.report is None:
        return Committed(IntakeResult.SET_ASIDE, replied_to=sent.customer if sent else "")
    bounced = sent_mails.apply_report(transactions, now_ms, sent, mail)
    return Committed(IntakeResult.SET_ASIDE, sent.customer, recorded=bounced)


def _make_placed_envelope(
    database: Database, arrival: Arrival, placement: Placement, content: Content, first_seq: int
) -> Envelope:
    return replace(
        _make_envelope(arrival, placement),
        customer_forward=_is_customer_forward(database, arrival, placement.writer),
        from_customer=not (placement.other_sender or placement.answer),
        folded_seqs=[first_seq + index for index in content.folded],
        plain=not (arrival.mail.markup or arrival.mail.problem),
        layout=content.layout.encode().decode() if content.layout else "",
        marks=content.presentation.marks,
        omitted_pictures=content.presentation.omitted_pictures,
        picture_seqs=[first_seq + index for index in content.pictures],
        quotes_unknown=first_seq == 1 and placement.sent is None and has_quote(arrival.mail),
        logo_hashes=list(content.logos.values()),
        repeated_pictures=list(content.repeated.values()),
        refused_files=[replace(one, seq=first_seq + one.seq) for one in content.refused],
    )


def _make_envelope(arrival: Arrival, placement: Aside | Placement) -> Envelope:
    mail, writer = arrival.mail, placement.writer
    envelope = make_envelope(mail, arrival.own, is_verified=arrival.check(writer))
    if writer and rules.get_via(mail, writer):
        return replace(envelope, sender=writer, via=mail.sender)
    is_first = isinstance(placement, Aside) or not placement.joins
    suggested = _suggest(arrival, writer) if is_first else None
    return replace(envelope, sender=writer or mail.sender, suggested=suggested)


def _suggest(arrival: Arrival, writer: MailAddress | None) -> MailAddress | None:
    mail = arrival.mail
    if arrival.reply_address or not (
        _is_in_doubt(arrival, writer) or mail.kind is MailKind.FORWARD
    ):
        return arrival.reply_address
    return suggest_customer(mail, arrival.own)


def _is_in_doubt(arrival: Arrival, writer: MailAddress | None) -> bool:
    return writer is None or arrival.is_from_website or arrival.mail.has_form_fields


def _is_customer_forward(database: Database, arrival: Arrival, writer: MailAddress | None) -> bool:
    """Whether a mail is a forward from outside the team, and nothing else questions its writer."""
    if writer is None or arrival.mail.kind is not MailKind.FORWARD:
        return False
    if arrival.reply_address or _is_in_doubt(arrival, writer):  # includes the shop's domains
        return False
    team = accounts.list_agents(database, disabled=True)
    return writer.address not in {to_stored(one.email) for one in team if one.email}


def make_envelope(mail: Mail, own: OwnAddresses, *, is_verified: bool | None) -> Envelope:
    date_ms = mail.date_ms or 0
    return Envelope(
        sender=rules.find_writer(mail, own) or mail.sender,
        to=[one.address for one in mail.to if one.address not in own],
        cc=[one.address for one in mail.cc if one.address not in own],
        subject=mail.subject,
        kind=mail.kind,
        verified=is_verified,
        sent_time=iso_time(date_ms) if 0 < date_ms < _MAX_DATE_MS else None,
        problem=mail.problem,
        original_bytes=len(mail.original),
    )


def _complete_row(
    transactions: Transactions, now_ms: int, prepared: Prepared, envelope: Envelope, **place: Any
) -> None:
    database = transactions.database
    table = IncomingMailTable
    arrival = prepared.arrival
    charge = prepared.charge
    row = prepared.original
    if isinstance(row, dict):  # the chunks of an original that has no row yet
        row = originals.add_row(database, now_ms, place["address"], row)
    values = {
        "mailbox": arrival.mailbox.id,
        "at": now_ms,
        "expires_at": None,
        "aside_reason": None,
        "envelope": msgspec.json.encode(envelope).decode(),
        "body": shorten(arrival.mail.body),
        "folded": shorten(arrival.mail.folded),
        **(charge._asdict() if charge else {}),
    }
    if not arrival.is_taken:
        values["key_hash"] = arrival.mail.identity
    is_retained = table.expires_at > believed_date.expiry_time_ms(database, now_ms)
    update = table.update(values | place).where(row.where, is_retained)
    if not update.execute(database):  # it has expired, or a colleague has taken it
        raise originals.deleted_error()


def shorten(text: str) -> str:
    return text if len(text) <= MAX_STORED_CHARS else f"{text[:MAX_STORED_CHARS]}…"
