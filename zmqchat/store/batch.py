"""Executes a batch of writes in one transaction and collects each job's result.

A *job* is a new message (a *draft*), a read mark or a login. A *login* is a page's claim to be its
user's only session. A *head* is a conversation's row, with its newest sequence number and its
*case* (status, wait and assignee). The *desk* is the agents' side of a conversation.

The caller handles threading, timing and retries. It passes in a cursor with an open transaction,
commits it, and creates a new `Batch` for every attempt. Results are in job order, and are only
valid after the commit.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Sequence
from typing import cast

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Message, iso_time
from zmqchat.protocol.names import get_customer_site
from zmqchat.store.closing import ThanksHandler
from zmqchat.store.dialects.base import (
    Cursor,
    FileAttachment,
    HeadRow,
    MessageKey,
    NewMessageRow,
    NewWait,
    Statements,
)
from zmqchat.store.drafts import (
    build_message,
    build_row,
    depends_on_case,
    has_same_content,
    is_outdated,
    may_attach,
    plan_head_updates,
    reply_problem,
)
from zmqchat.store.events import Events
from zmqchat.store.logins import assign_epochs, lock_latest
from zmqchat.store.queue import Job, LoginJob, MessageJob, ReadMarkJob
from zmqchat.store.read_marks import advance_marks
from zmqchat.store.records import Draft, Login, Outcome, Stored
from zmqchat.store.routing import Router
from zmqchat.store.rows import FileRow

JobResult = Outcome | Login | int | None


class Batch:
    """The jobs in one transaction, grouped by type.

    ``name_hash`` hashes a name to check whether it was erased. ``events``, if set, queues webhook
    and e-mail events. ``renumber`` assigns new ids to drafts whose ids are already in use.
    ``router``, if set, selects the teams of new conversations. ``handle_thanks``, if set, selects
    the cases that stay closed or snoozed because the customer only said thanks.
    """

    def __init__(
        self,
        jobs: Sequence[Job],
        name_hash: Callable[[str], str],
        events: Events | None = None,
        renumber: Callable[[Sequence[MessageJob]], None] = lambda _: None,
        router: Router | None = None,
        handle_thanks: ThanksHandler | None = None,
    ) -> None:
        self.results: list[JobResult] = [None] * len(jobs)
        self.stored = 0
        self.duplicates = 0
        self.refused = 0
        self._name_hash = name_hash
        self._events = events
        self._renumber = renumber
        self._router = router
        self._handle_thanks = handle_thanks
        # Each job is paired with its index in ``results``.
        self._pending: list[tuple[int, MessageJob]] = []
        # Drafts with the same key as an earlier draft in this batch.
        self._batch_duplicates: list[tuple[int, MessageJob, MessageKey]] = []
        self._marks: list[tuple[int, ReadMarkJob]] = []
        self._logins: list[tuple[int, LoginJob]] = []
        self._first_index: dict[MessageKey, int] = {}  # key -> index of the first job with that key
        self._existing: dict[MessageKey, Message] = {}  # messages already stored under these keys
        self._files: dict[int, FileRow] = {}  # job index -> attached file
        # Conversation -> [number of new messages, how many of them are from the desk].
        self._message_counts: dict[str, list[int]] = {}
        for index, job in enumerate(jobs):
            if isinstance(job, MessageJob):
                self._pending.append((index, job))
            elif isinstance(job, ReadMarkJob):
                self._marks.append((index, job))
            else:
                self._logins.append((index, job))

    def write(self, cursor: Cursor, statements: Statements, now_ms: int, *, is_retry: bool) -> None:
        """Store the new data and set every job's result; database errors propagate."""
        if is_retry:
            self._resolve_committed(cursor, statements)
        if self._pending or self._logins:
            statements.lock_names_shared(cursor)
            self._refuse_disabled(cursor, statements)
        self._process_logins(cursor, statements)
        self._split_duplicates()
        if self._first_index:
            self._resolve_existing(cursor, statements)
        if any(job.draft.file for _, job in self._pending):
            self._claim_files(cursor, statements)
        thanks_only = self._check_cases(cursor, statements, now_ms)
        updates = plan_head_updates(self._pending, self._message_counts, thanks_only, now_ms)
        customers = sorted(
            {mark.conversation for _, mark in self._marks} | self._message_counts.keys()
        )
        if self._marks:
            statements.lock_conversations(cursor, customers)
        heads_before: dict[str, HeadRow] = {}
        if updates:
            heads_before = (
                {} if self._events is None else self._events.lock_heads(cursor, customers)
            )
            if self._router is not None:
                self._router.requeue_reopened(cursor, statements, updates)
            statements.advance_heads(cursor, updates)
        heads = {head.customer: head for head in statements.read_heads(cursor, customers)}
        self._refuse_erased(cursor, statements, heads)
        self._assign_teams(cursor, statements, heads)
        self._insert(cursor, statements, heads, now_ms)
        self._record_ended_waits(cursor, statements, heads, now_ms)
        if self._events is not None:
            jobs = [job for _, job in self._pending]
            self._events.add_messages(cursor, jobs, heads_before, heads, now_ms)
        self._attach_cases(heads, now_ms)
        if self._marks:
            seqs = advance_marks(cursor, statements, self._marks, heads, self._message_counts)
            for index, seq in seqs.items():
                self.results[index] = seq
        for index, job, key in self._batch_duplicates:
            first = self.results[self._first_index[key]]
            if isinstance(first, Refused) and key not in self._existing:
                self._refuse(index, job.draft, first.code, first.detail)
            else:
                self._resolve_duplicate(index, job.draft, self._stored_message(key))

    def _resolve_committed(self, cursor: Cursor, statements: Statements) -> None:
        """Find messages stored by an earlier attempt whose commit only appeared to fail.

        A matching id is not enough: another instance of this node may have used the same one.
        """
        rows = {
            row.id: row
            for row in statements.messages_by_id(cursor, [job.id for _, job in self._pending])
        }
        for index, job in self._pending:
            row, draft = rows.get(job.id), job.draft
            if row is None or (row.conversation, row.author, row.client_id) != (
                draft.conversation,
                draft.author,
                draft.client_id,
            ):
                continue
            message = row.to_message()
            if has_same_content(message, draft):
                self.results[index] = Stored(message, duplicate=False)
                self.stored += 1
        self._drop_resolved()
        if collisions := [job for _, job in self._pending if job.id in rows]:
            self._renumber(collisions)

    def _refuse_disabled(self, cursor: Cursor, statements: Statements) -> None:
        """Refuse jobs from disabled or erased users.

        `_refuse_erased` handles the messages of erased customers. It needs to check only new
        conversations, because an erasure deletes the customer's conversation.
        """
        authors = {job.draft.author for _, job in self._pending}
        agents = {job.draft.author for _, job in self._pending if job.draft.by_desk}
        users = {job.user for _, job in self._logins}
        hashes = {self._name_hash(name): name for name in agents | users}
        blocked = statements.find_blocked_names(cursor, sorted(authors | users), sorted(hashes))
        if not blocked:
            return
        codes = {hashes[digest]: ErrorCode.ERASED for digest in blocked & hashes.keys()}
        codes |= dict.fromkeys(blocked - hashes.keys(), ErrorCode.DISABLED)
        for index, job in self._pending:
            if code := codes.get(job.draft.author):
                self._refuse(index, job.draft, code, repr(job.draft.author))
        for index, login in self._logins:
            if code := codes.get(login.user):
                self.results[index] = Refused(code, repr(login.user))
        self._drop_resolved()

    def _new_conversations(self, heads: dict[str, HeadRow]) -> set[str]:
        """Return the conversations that this batch creates."""
        return {
            name
            for name, (count, _) in self._message_counts.items()
            if heads[name].last_seq == count
        }

    def _assign_teams(
        self, cursor: Cursor, statements: Statements, heads: dict[str, HeadRow]
    ) -> None:
        if self._router is not None and (created := self._new_conversations(heads)):
            drafts = [job.draft for _, job in self._pending if job.draft.conversation in created]
            self._router.set_teams(cursor, statements, drafts, heads)

    def _refuse_erased(
        self, cursor: Cursor, statements: Statements, heads: dict[str, HeadRow]
    ) -> None:
        """Delete new conversations whose customer was erased, and refuse their messages."""
        created = self._new_conversations(heads)
        if not created:
            return
        hashes = {self._name_hash(customer): customer for customer in created}
        blocked = statements.find_blocked_names(cursor, (), sorted(hashes))
        if not blocked:
            return
        erased = {hashes[digest] for digest in blocked}
        statements.delete_empty_conversations(
            cursor, [heads.pop(customer).id for customer in erased]
        )
        for customer in erased:
            del self._message_counts[customer]
        for index, job in self._pending:
            customer = job.draft.conversation
            if customer in erased:
                self._refuse(index, job.draft, ErrorCode.ERASED, repr(customer))
        self._drop_resolved()

    def _refuse(self, index: int, draft: Draft, code: ErrorCode, text: str) -> None:
        self.results[index] = Refused(code, text, draft.client_id)
        self.refused += 1

    def _process_logins(self, cursor: Cursor, statements: Statements) -> None:
        """Refuse messages from superseded logins, then store the new logins."""
        epoch_drafts = [
            (index, job.draft) for index, job in self._pending if job.draft.login_epoch is not None
        ]
        if not (epoch_drafts or self._logins):
            return
        users = [draft.author for _, draft in epoch_drafts]
        users += [login.user for _, login in self._logins]
        latest = lock_latest(cursor, statements, users)
        for index, draft in epoch_drafts:
            login = latest.get(draft.author)
            if login is not None and login.epoch > (draft.login_epoch or 0):
                self._refuse(index, draft, ErrorCode.SUPERSEDED, repr(draft.author))
        self._drop_resolved()
        if self._logins:
            logins = assign_epochs(cursor, statements, [job for _, job in self._logins], latest)
            for (index, _), login in zip(self._logins, logins, strict=True):
                self.results[index] = login

    def _split_duplicates(self) -> None:
        """Move drafts that repeat an earlier key in this batch to ``_batch_duplicates``."""
        drafts, self._pending = self._pending, []
        for index, job in drafts:
            draft = job.draft
            if draft.client_id is not None:
                key = (draft.conversation, draft.author, draft.client_id)
                if self._first_index.setdefault(key, index) != index:
                    self._batch_duplicates.append((index, job, key))
                    continue
            self._pending.append((index, job))

    def _resolve_existing(self, cursor: Cursor, statements: Statements) -> None:
        rows = statements.messages_by_key(cursor, list(self._first_index))
        if not rows:
            return
        for row in rows:
            self._existing[row.conversation, row.author, row.client_id or ""] = row.to_message()
        for index, job in self._pending:
            draft = job.draft
            message = self._existing.get((draft.conversation, draft.author, draft.client_id or ""))
            if message is not None:
                self._resolve_duplicate(index, draft, message)
        self._drop_resolved()

    def _claim_files(self, cursor: Cursor, statements: Statements) -> None:
        keys = sorted({job.draft.file for _, job in self._pending if job.draft.file is not None})
        files_by_key = {row.key: row for row in statements.lock_files(cursor, keys)}
        for index, job in self._pending:
            draft = job.draft
            if draft.file is None:
                continue
            row = files_by_key.get(draft.file)
            if row is not None and may_attach(draft, row):
                self._files[index] = files_by_key.pop(draft.file)
            else:
                self._refuse(
                    index, draft, ErrorCode.NO_FILE, "the file is unknown or was already sent"
                )
        self._drop_resolved()

    def _drop_resolved(self) -> None:
        results = self.results
        self._pending = [(index, job) for index, job in self._pending if results[index] is None]
        self._logins = [(index, job) for index, job in self._logins if results[index] is None]

    def _check_cases(self, cursor: Cursor, statements: Statements, now_ms: int) -> set[str]:
        """Refuse invalid drafts; return the conversations whose customers only say thanks."""
        names = {job.draft.conversation for _, job in self._pending if depends_on_case(job.draft)}
        if not names:
            return names
        drafts = [job.draft for _, job in self._pending]
        # Lock all of the batch's rows, to preserve the lock order.
        marked = {mark.conversation for _, mark in self._marks}
        statements.lock_conversations(cursor, sorted(marked | {d.conversation for d in drafts}))
        heads = {head.customer: head for head in statements.read_heads(cursor, sorted(names))}
        for index, job in self._pending:
            head = heads.get(job.draft.conversation)
            if is_outdated(job.draft, drafts, heads):
                self._refuse(index, job.draft, ErrorCode.UNREAD, "")
            elif problem := reply_problem(job.draft, head.last_seq if head else 0):
                self._refuse(index, job.draft, ErrorCode.BAD_EVENT, problem)
        self._drop_resolved()
        return set() if self._handle_thanks is None else self._handle_thanks(drafts, heads, now_ms)

    def _insert(
        self, cursor: Cursor, statements: Statements, heads: dict[str, HeadRow], now_ms: int
    ) -> None:
        """Store each pending draft as the next message of its conversation, and set its result."""
        if not self._pending:
            return
        seqs = {
            customer: itertools.count(heads[customer].last_seq - count + 1)
            for customer, (count, _) in self._message_counts.items()
        }
        create_time = iso_time(now_ms)
        rows: list[NewMessageRow] = []
        attachments: list[FileAttachment] = []
        for index, job in self._pending:
            customer = job.draft.conversation
            file = self._files.get(index)
            message = build_message(job, next(seqs[customer]), create_time, file)
            rows.append(build_row(job, message, heads[customer].id, now_ms))
            if file is not None:
                attachments.append(FileAttachment(job.id, file.id))
            self.results[index] = Stored(message, False)
        statements.insert_messages(cursor, rows)
        statements.attach_files(cursor, attachments)
        self.stored += len(self._pending)

    def _record_ended_waits(
        self, cursor: Cursor, statements: Statements, heads: dict[str, HeadRow], now_ms: int
    ) -> None:
        """Store the wait times of customers whose wait ends with this batch."""
        ended = {
            name
            for name, (_, desk_count) in self._message_counts.items()
            if desk_count and heads[name].waited_since
        }
        if not ended:
            return
        waits = []
        for _, job in self._pending:
            draft = job.draft
            if draft.by_desk and draft.conversation in ended:
                ended.remove(draft.conversation)
                head = heads[draft.conversation]
                since, site = cast("int", head.waited_since), get_customer_site(head.customer)
                waits.append(NewWait(head.id, site, since, now_ms, draft.author))
        statements.insert_ended_waits(cursor, waits)

    def _attach_cases(self, heads: dict[str, HeadRow], now_ms: int) -> None:
        """Attach each changed case to the result of its conversation's last message."""
        changed = {name for name in self._message_counts if heads[name].case_version >= now_ms}
        for index, job in reversed(self._pending):
            if not changed:
                return
            customer = job.draft.conversation
            if customer in changed:
                changed.remove(customer)
                stored = cast("Stored", self.results[index])
                self.results[index] = Stored(stored.message, False, heads[customer].to_case())

    def _stored_message(self, key: MessageKey) -> Message:
        if key in self._existing:
            return self._existing[key]
        # It was not in the database before, so this batch has stored it.
        return cast("Stored", self.results[self._first_index[key]]).message

    def _resolve_duplicate(self, index: int, draft: Draft, message: Message) -> None:
        """Set the result of a draft that has the same key as a stored message."""
        if has_same_content(message, draft):
            self.results[index] = Stored(message, duplicate=True)
            self.duplicates += 1
        else:
            self._refuse(index, draft, ErrorCode.CLIENT_ID_REUSED, repr(draft.client_id))
