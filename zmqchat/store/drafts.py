"""Converts drafts to messages and rows, and compares them with stored data; no I/O."""

from __future__ import annotations

from zmqchat.protocol.client_events import Message
from zmqchat.store.dialects.base import (
    HeadUpdate,
    NewMessageRow,
)
from zmqchat.store.ids import format_id
from zmqchat.store.models import KIND_FILE, KIND_TEXT
from zmqchat.store.queue import Append
from zmqchat.store.records import Draft
from zmqchat.store.rows import FileRow, encode_file


def build_message(job: Append, seq: int, create_time: str, file: FileRow | None) -> Message:
    """Build the client-facing message from a draft."""
    draft = job.draft
    msg, kind, sent_file = draft.msg, KIND_TEXT, None
    if file is not None:
        kind, sent_file = KIND_FILE, file.to_file()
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
        sent_file,
    )


def build_row(job: Append, message: Message, conversation: int, now_ms: int) -> NewMessageRow:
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
    )


def build_head_update(
    draft: Draft, messages: int, assignee: str | None, now_ms: int, *, is_first: bool
) -> HeadUpdate:
    """Build the head update for messages that come from the same side as ``draft``."""
    customer = draft.conversation
    if draft.by_desk:
        waited = 0 if is_first else None
        return HeadUpdate(customer, messages, 0, messages, now_ms, None, assignee, now_ms, waited)
    return HeadUpdate(customer, messages, messages, 0, now_ms, now_ms, None, now_ms, None)


def has_same_content(message: Message, draft: Draft) -> bool:
    """Whether a message has the content of a draft."""
    if message.file is None:
        return draft.file is None and message.msg == draft.msg
    return message.file.id == draft.file and message.msg == (draft.msg or message.file.name)


def may_attach(draft: Draft, file: FileRow) -> bool:
    """Whether a file is a complete, unsent upload by the draft's author in this conversation."""
    owner = (file.conversation, file.uploader)
    unsent = file.message is None and file.bytes is not None
    return unsent and owner == (draft.conversation, draft.author)
