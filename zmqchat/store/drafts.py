"""Converts drafts (messages not yet stored) to rows, and compares them with stored data.

A *head* is a conversation's row, with its newest sequence number and its read marks. A *side* is
either the customer or the desk (all agents together).
"""

from __future__ import annotations

import itertools
import operator
from collections.abc import Mapping, Sequence

from zmqchat.protocol.client_events import Message
from zmqchat.store.dialects.base import HeadRow, HeadUpdate, NewMessageRow
from zmqchat.store.ids import format_id
from zmqchat.store.models import KIND_FILE, KIND_TEXT
from zmqchat.store.queue import MessageJob
from zmqchat.store.records import Draft
from zmqchat.store.rows import FileRow, encode_file
from zmqchat.store.thanks import may_be_thanks


def build_message(job: MessageJob, seq: int, create_time: str, file: FileRow | None) -> Message:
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
        reply_to=draft.reply_to,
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
    )


def plan_head_updates(
    jobs: Sequence[tuple[int, MessageJob]],
    message_counts: dict[str, list[int]],
    thanks_only: set[str],
    now_ms: int,
) -> list[HeadUpdate]:
    """Build a head update for each run of consecutive messages from the same side.

    The result is sorted by conversation, so that all nodes lock the rows in the same order.
    Fills ``message_counts`` with each conversation's [total, from the desk] message counts.
    Customers in ``thanks_only`` only said thanks, so they don't start waiting.
    """
    drafts: dict[str, list[Draft]] = {}
    for _, job in jobs:
        drafts.setdefault(job.draft.conversation, []).append(job.draft)
    updates: list[HeadUpdate] = []
    for customer in sorted(drafts):
        customer_drafts, since = drafts[customer], None if customer in thanks_only else now_ms
        count, answers = len(customer_drafts), [draft for draft in customer_drafts if draft.by_desk]
        message_counts[customer] = [count, len(answers)]
        if answers:
            updates += _plan_updates_by_side(customer, customer_drafts, since, now_ms)
        else:  # the usual case
            updates.append(_customer_update(customer, count, since, now_ms))
    return updates


def _plan_updates_by_side(
    customer: str, drafts: Sequence[Draft], waiting_since: int | None, now_ms: int
) -> list[HeadUpdate]:
    updates: list[HeadUpdate] = []
    for by_desk, group in itertools.groupby(drafts, operator.attrgetter("by_desk")):
        run = list(group)
        count = len(run)
        if not by_desk:
            updates.append(_customer_update(customer, count, waiting_since, now_ms))
            continue
        agent = next((draft.author for draft in run if draft.assigns_case), None)
        # The value 0 marks the desk's first run. Sides alternate, so at most one run precedes it.
        waited_since = 0 if len(updates) < 2 else None
        updates.append(
            HeadUpdate(customer, count, 0, count, now_ms, None, agent, now_ms, waited_since)
        )
    return updates


def _customer_update(
    customer: str, count: int, waiting_since: int | None, now_ms: int
) -> HeadUpdate:
    return HeadUpdate(customer, count, count, 0, now_ms, waiting_since, None, now_ms, None)


def depends_on_case(draft: Draft) -> bool:
    """Whether the conversation must be read before a draft is stored; this is rare."""
    if draft.reply_to is not None:
        return True
    return draft.requires is not None if draft.by_desk else may_be_thanks(draft.msg)


def is_outdated(draft: Draft, batch: Sequence[Draft], heads: Mapping[str, HeadRow]) -> bool:
    """Whether the conversation differs from the required revision, or changes in this batch."""
    if draft.requires is None:
        return False
    head = heads.get(draft.conversation)
    is_only_draft = sum(other.conversation == draft.conversation for other in batch) == 1
    return head is None or not is_only_draft or draft.requires != (head.last_seq, head.case_version)


def reply_problem(draft: Draft, last_seq: int) -> str | None:
    """Return an error text if a draft quotes a message that was never sent."""
    if draft.reply_to is None or draft.reply_to <= last_seq:
        return None
    return f"replyTo: there is no message {draft.reply_to} in this conversation"


def has_same_content(message: Message, draft: Draft) -> bool:
    """Whether a message has the content of a draft."""
    if message.version:  # a retry can arrive after the message was edited
        return True
    if message.file is None:
        return draft.file is None and message.msg == draft.msg
    return message.file.id == draft.file and message.msg == (draft.msg or message.file.name)


def may_attach(draft: Draft, file: FileRow) -> bool:
    """Whether a file is a complete, unsent upload by the draft's author in this conversation."""
    owner = (file.conversation, file.uploader)
    unsent = file.message is None and file.bytes is not None
    return unsent and owner == (draft.conversation, draft.author)
