"""The one transaction that starts the new conversation, and settles the mail in the old one."""

import hashlib
from collections.abc import Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from zmqchat.config import MailboxConfig
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.intake import originals, sender_rules
from zmqchat.features.email.intake.suggestion import has_one_address_field
from zmqchat.features.email.reading import relays
from zmqchat.features.email.reading.automatic import REPLY_SUBJECT
from zmqchat.features.email.reading.mail import MailAddress, MailKind
from zmqchat.features.email.redirect import file_copies
from zmqchat.features.email.redirect.mail_copies import MailCopy, SourceMail
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.store.cases import cases, references, topics
from zmqchat.store.cases.case_events import AddNote, Close
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels import addresses, contacts, handovers, routes
from zmqchat.store.channels.incoming import Incoming, split_into_messages
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Stored
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.models.incoming_mail import IncomingMailTable


class Redirection(NamedTuple):
    """An agent's request."""

    source: SourceMail
    to: MailAddress
    always: bool
    mailbox: MailboxConfig
    by: Author
    viewer: Viewer
    is_admin: bool

    @property
    def thread(self) -> str:
        identity = f"{self.source.customer}\n{self.source.mail.row.key}"
        return hashlib.sha256(identity.encode()).hexdigest()[:32]


class Redirected(NamedTuple):
    """The result, with the effects that the cluster must be notified of."""

    customer: str
    is_closed: bool  # the old conversation
    messages: Sequence[Stored] = ()
    updates: Sequence[tuple[str, cases.CaseUpdate]] = ()


def check(database: Database, request: Redirection) -> Redirected | None:
    """Raise `Refused` if a request is not possible. For a repeated one, return its result."""
    source, address = request.source, request.to.address
    if not IncomingMailTable.select().where(source.mail.row.where).exists(database):
        raise originals.deleted_error()
    if source.messages[0].agent is not None:
        raise Refused(ErrorCode.FORBIDDEN, "this e-mail is the team's own answer")
    if known := addresses.find(database, request.mailbox.channel, address, request.thread):
        return Redirected(known.customer, _is_closed(database, source.customer))
    if references.find_redirected(database, source.customer, source.seq):
        text = "this e-mail has already started another conversation; change the address there"
        raise Refused(ErrorCode.FORBIDDEN, text)
    if address == _find_recipient(database, source):
        raise Refused(ErrorCode.BAD_ARGUMENT, "address: answers already go there")
    if contacts.is_blocked(database, address):
        raise Refused(
            ErrorCode.FORBIDDEN,
            "this address is blocked; unblock it first",
            reason="address_blocked",
        )
    if _overrides_admin(database, request):
        raise Refused(ErrorCode.FORBIDDEN, "always: an admin's rule sets this sender aside")
    return None


def _overrides_admin(database: Database, request: Redirection) -> bool:
    envelope = request.source.mail.envelope
    sender = envelope.via or envelope.sender
    if sender is None or request.is_admin or not request.always:
        return False
    return sender_rules.is_set_aside_by_admin(database, request.mailbox.id, sender.address)


def commit(
    transactions: Transactions, store: Store, desk: str, request: Redirection, copy: MailCopy
) -> Redirected:
    database, source = transactions.database, request.source
    with transactions.write() as now_ms:
        old = cases.lock(database, source.customer, request.viewer)
        if earlier := check(database, request):
            return earlier
        customer = addresses.get_or_create(transactions, now_ms, _make_contact(request, copy))
        file_copies.assign(database, copy.parts, customer)
        incoming = Incoming(EMAIL_CHANNEL, request.thread, customer, copy.parts, old.team)
        stored = store.append_in_transaction(now_ms, incoming.to_drafts(desk))
        _store_mail(database, now_ms, request, copy, stored)
        earlier_routes = routes.list_recent(database, source.customer, routes.RECENT)
        alias = next((one.sender for one in earlier_routes if source.seq in one.question_seqs), "")
        route = replace(_make_route(request, copy), sender=alias)
        routes.add(database, now_ms, customer, len(stored), route)
        updates = handovers.redirect(
            transactions, now_ms, source.customer, customer, Close(request.by), source.seq
        )
        for note in _make_notes(request, copy):
            if update := cases.apply_if_exists(transactions, now_ms, customer, note):
                updates.append((customer, update))
        if request.always and (via := copy.envelope.via):
            form = sender_rules.SenderAction.FORM
            if not sender_rules.add(database, now_ms, request.mailbox.id, via.address, form):
                raise Refused(
                    ErrorCode.BAD_ARGUMENT,
                    "always: the list of sender rules is full",
                    reason="too_many",
                )
        return Redirected(customer, _is_closed(database, source.customer), stored, updates)


def _is_closed(database: Database, customer: str) -> bool:
    row = topics.find_conversation(database, customer)
    return row is None or bool(row.is_done)


def _find_recipient(database: Database, source: SourceMail) -> str:
    current = routes.find_current(database, source.customer)
    return current.route.to if current else ""


def _make_contact(request: Redirection, copy: MailCopy) -> addresses.Contact:
    mailbox, to, via = request.mailbox, request.to, copy.envelope.via
    return addresses.Contact(
        EMAIL_CHANNEL,
        mailbox.channel,
        to.address,
        to.name,
        mailbox.site,
        email=to.address,
        thread=request.thread,
        subject=copy.envelope.subject,
        via=via.address if via else mailbox.address,
    )


def _make_route(request: Redirection, copy: MailCopy) -> ReplyRoute:
    """It has no references, since those lead to the old conversation."""
    subject = copy.envelope.subject
    return ReplyRoute(
        request.mailbox.channel,
        request.to.address,
        subject=f"Re: {subject}" if subject and not REPLY_SUBJECT.match(subject) else subject,
        first_seq=1,
        question_seqs=tuple(range(1, len(copy.parts) + 1)),
    )


def _make_notes(request: Redirection, copy: MailCopy) -> list[AddNote]:
    if not copy.remarks:
        return []
    sender = request.source.mail.envelope.sender
    text = f"{sender.name or sender.address}: {copy.remarks}" if sender else copy.remarks
    return [AddNote(request.by, piece) for piece in split_into_messages(text)]


def _find_owner(request: Redirection, copy: MailCopy) -> str:
    """Return the address with which the mail and its copies are exported and erased."""
    is_passed_on = request.always or copy.is_forward or _is_form(request.source)
    return request.to.address if is_passed_on else request.source.address


def _is_form(source: SourceMail) -> bool:
    envelope = source.mail.envelope
    sender = envelope.sender.address if envelope.sender else ""
    if envelope.via:
        return sender == source.address  # otherwise it is a copy that has stayed its author's
    if envelope.kind in (MailKind.REPLY, MailKind.FORWARD):
        return False
    if relays.is_website(sender):
        return True
    text = source.mail.text.text
    signs = (relays.has_form_fields(envelope.subject, text), has_one_address_field(text))
    # A person may write about a form, or label an address. A no-reply sender has no `address`.
    return all(signs) if source.address else any(signs)


def _store_mail(
    database: Database, now_ms: int, request: Redirection, copy: MailCopy, stored: list[Stored]
) -> None:
    """Add the copy's row. A row is erased with its conversation, and with its ``address``."""
    table, source = IncomingMailTable, request.source
    row, address, first = source.mail.row, _find_owner(request, copy), stored[0].message
    # Copies share their key, so that a corrected address also reaches the first mail.
    owners = [_find_recipient(database, source)]
    if source.mail.envelope.from_customer:  # a writer in copy retains their mail
        owners.append(source.address)
    is_same_mail = table.address.in_(owners) & (table.key == row.key)
    table.update(address=address).where(is_same_mail).execute(database)
    old = replace(source.mail.envelope, suggested=None, redirected=True)
    table.update(envelope=msgspec.json.encode(old).decode()).where(row.where).execute(database)
    table.insert(
        key=row.key,
        mailbox=request.mailbox.id,
        customer=first.conversation,
        message=int(first.id, 16),
        seq=first.seq,
        last_seq=len(stored),
        address=address,
        at=now_ms,
        envelope=msgspec.json.encode(copy.envelope).decode(),
        body=copy.text.text,
        folded=copy.text.folded,
    ).execute(database)
