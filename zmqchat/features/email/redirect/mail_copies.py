"""Reads a received mail with its messages, and decides what its copy contains."""

from typing import NamedTuple

from msgspec.structs import replace

from zmqchat.features.email.answers import imported, quotes
from zmqchat.features.email.intake import queries
from zmqchat.features.email.intake.originals import deleted_error
from zmqchat.features.email.intake.records import Envelope, MailText
from zmqchat.features.email.reading.limits import MAX_SUBJECT_CHARS
from zmqchat.features.email.reading.mail import MailAddress, MailKind
from zmqchat.features.email.reading.mime import MAIL_TYPE
from zmqchat.features.email.text.forwards import ForwardParts, split_forward
from zmqchat.features.email.text.html import split_hidden
from zmqchat.protocol.client_events import File, Message
from zmqchat.store.channels.incoming import split_into_messages
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import MessageTable, fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable


class SourceMail(NamedTuple):
    """A received mail in its conversation."""

    customer: str
    mail: queries.StoredMail
    address: str  # of the contact with whom it is exported and erased
    seq: int
    messages: list[Message]
    repeated: list[Message]  # the earlier messages that have its pictures


class MailCopy(NamedTuple):
    """The start of the new conversation. The seqs in its envelope count from 1."""

    parts: list[str | File]
    envelope: Envelope
    text: MailText
    remarks: str = ""  # above a forward; only for the team
    is_forward: bool = False  # whether it has only what was forwarded


def read(database: Database, customer: str, mail_id: int) -> SourceMail:
    table, seq = IncomingMailTable, MessageTable.seq
    mail = queries.get(database, mail_id, queries.in_conversation(customer))
    mail = mail._replace(mailbox=imported.resolve_mailbox(database, customer, mail.mailbox))
    repeated_seqs = [one.seq for one in mail.envelope.repeated_pictures]
    query = table.select(table.address, table.seq, table.last_seq).where(mail.row.where)
    for address, first, last in fetch_rows(database, query):
        if messages := quotes.read_messages(database, customer, seq.between(first, last)):
            earlier = quotes.read_messages(database, customer, seq.in_(repeated_seqs))
            repeated = [one for one in earlier if one.file]
            return SourceMail(customer, mail, address, first, messages, repeated)
    raise deleted_error()


def make_copy(source: SourceMail, to: MailAddress) -> MailCopy:
    """Copy a mail without its other recipients and, of a forward, only what was forwarded."""
    old, text = source.mail.envelope, source.mail.text
    messages = [*source.repeated, *source.messages]
    folded_seqs = [one.seq for one in source.repeated] + old.folded_seqs
    placeholders = {one.seq for one in old.refused_files}
    attached = [one for one in messages if one.file or one.seq in placeholders]
    parts: list[str | File] = []
    subject, remarks = old.subject, ""
    if forward := _split(source, [one for one in messages if one not in attached], to.address):
        parts += split_into_messages(forward.forwarded) if forward.forwarded else ()
        subject, remarks = forward.subject[:MAX_SUBJECT_CHARS], forward.remarks
        text, messages = MailText(forward.forwarded, ""), attached
    seqs = {one.seq: seq for seq, one in enumerate(messages, len(parts) + 1)}
    envelope = Envelope(
        sender=to,
        via=old.via or old.sender,
        to=[],
        cc=[],
        subject=subject,
        kind=MailKind.MESSAGE,
        verified=False,
        sent_time=old.sent_time,
        problem=old.problem,
        original_bytes=0,
        folded_seqs=[seqs[seq] for seq in folded_seqs if seq in seqs],
        refused_files=[
            replace(one, seq=seqs[one.seq]) for one in old.refused_files if one.seq in seqs
        ],
    )
    parts += [one.file or one.msg for one in messages]
    return MailCopy(parts, envelope, text, remarks, is_forward=forward is not None)


def _split(source: SourceMail, texts: list[Message], author: str) -> ForwardParts | None:
    """Return None unless the mail passes on another, in its text or as a file."""
    envelope = source.mail.envelope
    if envelope.sender and envelope.sender.address == author:
        return None
    if envelope.kind is MailKind.REPLY:  # the author's text may be in the folded quote
        quote = split_forward(split_hidden(source.mail.text.text)[0], author)
        if author in quote.forwarded.partition("\n\n")[0].lower():
            return quote
    has_mail = any(one.file and one.file.type == MAIL_TYPE for one in source.messages)
    has_mail |= any(one.name.endswith(".eml") for one in envelope.refused_files)
    if envelope.kind is not MailKind.FORWARD and not has_mail:
        return None
    text = "\n".join(one.msg for one in texts).removeprefix(f"{envelope.subject}\n\n")
    forward = split_forward(text, author)
    return forward if forward.forwarded or has_mail else None
