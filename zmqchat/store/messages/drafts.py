"""Converts drafts (messages not yet stored) to rows, and compares them with stored data."""

from collections.abc import Mapping, Sequence

from zmqchat.protocol.buttons import read_labels
from zmqchat.protocol.card_numbers import is_same_text
from zmqchat.protocol.client_events import Message
from zmqchat.store.db.dialects.base import HeadRow, NewMessageRow
from zmqchat.store.db.ids import format_id
from zmqchat.store.db.queue import MessageJob
from zmqchat.store.db.records import Draft
from zmqchat.store.db.rows import FileRow, encode_file
from zmqchat.store.models import KIND_FILE, KIND_TEXT


def build_message(
    job: MessageJob, seq: int, create_time: str, file: FileRow | None, *, is_interim: bool
) -> Message:
    """Build the client-facing message from a draft."""
    draft = job.draft
    msg, kind, attachment = draft.msg, KIND_TEXT, None
    if file is not None:
        kind, attachment = KIND_FILE, file.to_file()
        msg = msg or file.name  # shown by clients that don't support files
    return Message(
        format_id(job.id),
        seq,
        draft.conversation,
        draft.sender,
        draft.receiver,
        draft.agent,
        msg,
        create_time,
        draft.client_id,
        kind,
        attachment,
        draft.reply_to,
        0,
        None,
        False,
        draft.formatted,
        read_labels(msg, draft.button_count) if draft.button_count else (),
        draft.wants_person,
        is_interim,
        draft.generated,
        draft.by_bot,
    )


def build_row(job: MessageJob, message: Message, conversation: int, now_ms: int) -> NewMessageRow:
    draft = job.draft
    return (
        job.id,
        conversation,
        message.seq,
        draft.author,
        draft.client_id,
        draft.sender,
        draft.receiver,
        draft.agent,
        message.msg,
        now_ms,
        message.kind,
        None if message.file is None else encode_file(message.file),
        draft.reply_to,
        draft.after_seq,
        1 if draft.formatted else 0,  # SQLite's driver binds an int faster than a bool
        draft.button_count,
        1 if draft.wants_person else 0,
        1 if message.interim else 0,
        1 if draft.generated else 0,
    )


def is_outdated(draft: Draft, batch: Sequence[Draft], heads: Mapping[str, HeadRow]) -> bool:
    """Whether the conversation is past the required revision, or has other drafts pending."""
    if draft.requires is None:
        return False
    head = heads.get(draft.conversation)
    is_only_draft = sum(other.conversation == draft.conversation for other in batch) == 1
    return head is None or not is_only_draft or draft.requires != (head.last_seq, head.case_version)


def reply_problem(draft: Draft, last_seq: int) -> str | None:
    """Return an error message if a draft names a message that was never sent."""
    for field, seq in (("replyTo", draft.reply_to), ("seq", draft.seen_seq)):
        if seq is not None and seq > last_seq:
            return f"{field}: there is no message {seq} in this conversation"
    return None


def has_same_content(message: Message, draft: Draft) -> bool:
    """Whether a message has the content of a draft."""
    if message.version:  # a retry can arrive after the message was edited
        return True
    if message.file is None:
        return draft.file is None and is_same_text(message.msg, draft.msg)
    return message.file.id == draft.file and is_same_text(
        message.msg, draft.msg or message.file.name
    )


def may_attach(draft: Draft, file: FileRow) -> bool:
    """Whether a file is a complete, unsent upload by the draft's author in this conversation."""
    owner = (file.conversation, file.uploader)
    unsent = file.message is None and file.bytes is not None
    return unsent and owner == (draft.conversation, draft.author)
