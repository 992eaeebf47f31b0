"""One batch of writes: runs the statements of its transaction, and collects the answer to each job.

Threads, time and retries are up to the caller, who passes a cursor in an open transaction, commits
it, and creates a new `Batch` for every attempt. Answers are in the order of the jobs, and valid
only after the commit.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Sequence
from typing import cast

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Message, iso_time
from zmqchat.protocol.names import site_of
from zmqchat.store.dialects.base import (
    Cursor,
    FileUse,
    Head,
    HeadRise,
    Key,
    NewRow,
    NewWait,
    Statements,
)
from zmqchat.store.drafts import (
    build_head_update,
    build_message,
    build_row,
    has_same_content,
    may_attach,
)
from zmqchat.store.events import Events
from zmqchat.store.logins import newest_logins, take_epochs
from zmqchat.store.queue import Append, Job, LogIn, Mark
from zmqchat.store.read_marks import advance_marks
from zmqchat.store.records import Draft, Login, Outcome, Stored
from zmqchat.store.rows import FileRow

Answer = Outcome | Login | int | None


class Batch:
    """The jobs of one transaction, sorted by kind.

    ``name_hash`` hashes names, to look up erased ones. ``events`` queues events for webhooks and
    e-mail, if there are any. ``renumber`` assigns new ids to drafts whose ids are taken.
    """

    def __init__(
        self,
        jobs: Sequence[Job],
        name_hash: Callable[[str], str],
        events: Events | None = None,
        renumber: Callable[[Sequence[Append]], None] = lambda _: None,
    ) -> None:
        self.answers: list[Answer] = [None] * len(jobs)
        self.stored = 0
        self.duplicates = 0
        self.refused = 0
        self._name_hash = name_hash
        self._events = events
        self._renumber = renumber
        # Each job is stored with its index.
        self._fresh: list[tuple[int, Append]] = []
        self._copies: list[tuple[int, Append, Key]] = []  # duplicates of an earlier draft
        self._marks: list[tuple[int, Mark]] = []
        self._logins: list[tuple[int, LogIn]] = []
        self._first: dict[Key, int] = {}
        self._known: dict[Key, Message] = {}  # messages already stored under these keys
        self._files: dict[int, FileRow] = {}  # files of drafts, by index
        self._added: dict[
            str, list[int]
        ] = {}  # by conversation: new messages, and how many of them by the desk
        for place, job in enumerate(jobs):
            if isinstance(job, Append):
                self._fresh.append((place, job))
            elif isinstance(job, Mark):
                self._marks.append((place, job))
            else:
                self._logins.append((place, job))

    def write(
        self, cursor: Cursor, statements: Statements, now_ms: int, *, tried_before: bool
    ) -> None:
        """Store what is new and answer every job; raises the errors of the database."""
        if tried_before:
            self._find_own(cursor, statements)
        if self._fresh or self._logins:
            statements.share_names(cursor)
            self._refuse_disabled(cursor, statements)
        self._log_in(cursor, statements)
        self._set_copies_aside()
        if self._first:
            self._find_known(cursor, statements)
        if any(job.draft.file for _, job in self._fresh):
            self._find_files(cursor, statements)
        rises = self._rises(now_ms)
        customers = sorted({mark.conversation for _, mark in self._marks} | self._added.keys())
        if self._marks:
            statements.hold(cursor, customers)
        before: dict[str, Head] = {}
        if rises:
            if self._events is not None:
                before = self._events.before(cursor, customers)
            statements.raise_heads(cursor, rises)
        heads = {head.customer: head for head in statements.heads(cursor, customers)}
        self._keep_erased_out(cursor, statements, heads)
        self._insert(cursor, statements, heads, now_ms)
        self._end_waits(cursor, statements, heads, now_ms)
        if self._events is not None:
            jobs = [job for _, job in self._fresh]
            self._events.add_messages(cursor, jobs, before, heads, now_ms)
        self._add_cases(heads, now_ms)
        if self._marks:
            seqs = advance_marks(cursor, statements, self._marks, heads, self._added)
            for place, seq in seqs.items():
                self.answers[place] = seq
        for place, job, key in self._copies:
            first = self.answers[self._first[key]]
            if isinstance(first, Refused) and key not in self._known:
                self._refuse(place, job.draft, first.code, first.detail)
            else:
                self._answer_again(place, job.draft, self._message_of(key))

    def _find_own(self, cursor: Cursor, statements: Statements) -> None:
        """Find messages of an earlier attempt that was committed although the commit failed here.

        The id alone is no proof: another instance of this node may have used the same one.
        """
        rows = {row.id: row for row in statements.by_id(cursor, [job.id for _, job in self._fresh])}
        for place, job in self._fresh:
            row, draft = rows.get(job.id), job.draft
            if row is None or (row.conversation, row.author, row.client_id) != (
                draft.conversation,
                draft.author,
                draft.client_id,
            ):
                continue
            message = row.to_message()
            if has_same_content(message, draft):
                self.answers[place] = Stored(message, duplicate=False)
                self.stored += 1
        self._drop_answered()
        if taken := [job for _, job in self._fresh if job.id in rows]:
            self._renumber(taken)

    def _refuse_disabled(self, cursor: Cursor, statements: Statements) -> None:
        """Refuse jobs of disabled and erased people.

        Customers who write in their own conversation are checked by `_keep_erased_out`, and only if
        the conversation is new: an erasure deletes it.
        """
        authors = {job.draft.author for _, job in self._fresh}
        agents = {job.draft.author for _, job in self._fresh if job.draft.by_desk}
        users = {job.user for _, job in self._logins}
        hashes = {self._name_hash(name): name for name in agents | users}
        found = statements.disabled_or_erased(cursor, sorted(authors | users), sorted(hashes))
        if not found:
            return
        codes = {hashes[text]: ErrorCode.ERASED for text in found & hashes.keys()}
        codes |= dict.fromkeys(found - hashes.keys(), ErrorCode.DISABLED)
        for place, job in self._fresh:
            if code := codes.get(job.draft.author):
                self._refuse(place, job.draft, code, repr(job.draft.author))
        for place, login in self._logins:
            if code := codes.get(login.user):
                self.answers[place] = Refused(code, repr(login.user))
        self._drop_answered()

    def _keep_erased_out(
        self, cursor: Cursor, statements: Statements, heads: dict[str, Head]
    ) -> None:
        """Delete new conversations whose customer was erased, and refuse their messages."""
        begun = [
            customer
            for customer, (messages, _) in self._added.items()
            if heads[customer].last_seq == messages
        ]
        if not begun:
            return
        hashes = {self._name_hash(customer): customer for customer in begun}
        found = statements.disabled_or_erased(cursor, (), sorted(hashes))
        if not found:
            return
        erased = {hashes[text] for text in found}
        statements.drop(cursor, [heads.pop(customer).id for customer in erased])
        for customer in erased:
            del self._added[customer]
        for place, job in self._fresh:
            customer = job.draft.conversation
            if customer in erased:
                self._refuse(place, job.draft, ErrorCode.ERASED, repr(customer))
        self._drop_answered()

    def _refuse(self, place: int, draft: Draft, code: ErrorCode, text: str) -> None:
        self.answers[place] = Refused(code, text, draft.client_id)
        self.refused += 1

    def _log_in(self, cursor: Cursor, statements: Statements) -> None:
        """Refuse messages from superseded logins, then store the new logins."""
        fenced = [
            (place, job.draft) for place, job in self._fresh if job.draft.login_epoch is not None
        ]
        if not (fenced or self._logins):
            return
        asked = [draft.author for _, draft in fenced]
        asked += [login.user for _, login in self._logins]
        newest = newest_logins(cursor, statements, asked)
        for place, draft in fenced:
            login = newest.get(draft.author)
            if login is not None and login.epoch > (draft.login_epoch or 0):
                self._refuse(place, draft, ErrorCode.SUPERSEDED, repr(draft.author))
        self._drop_answered()
        if self._logins:
            logins = take_epochs(cursor, statements, [job for _, job in self._logins], newest)
            for (place, _), login in zip(self._logins, logins, strict=True):
                self.answers[place] = login

    def _set_copies_aside(self) -> None:
        """Move duplicates of a key in this batch from the fresh drafts to the copies."""
        drafts, self._fresh = self._fresh, []
        for place, job in drafts:
            draft = job.draft
            if draft.client_id is not None:
                key = (draft.conversation, draft.author, draft.client_id)
                if self._first.setdefault(key, place) != place:
                    self._copies.append((place, job, key))
                    continue
            self._fresh.append((place, job))

    def _find_known(self, cursor: Cursor, statements: Statements) -> None:
        rows = statements.by_key(cursor, list(self._first))
        if not rows:
            return
        for row in rows:
            self._known[row.conversation, row.author, row.client_id or ""] = row.to_message()
        for place, job in self._fresh:
            draft = job.draft
            message = self._known.get((draft.conversation, draft.author, draft.client_id or ""))
            if message is not None:
                self._answer_again(place, draft, message)
        self._drop_answered()

    def _find_files(self, cursor: Cursor, statements: Statements) -> None:
        keys = sorted({job.draft.file for _, job in self._fresh if job.draft.file is not None})
        found = {row.key: row for row in statements.files(cursor, keys)}
        for place, job in self._fresh:
            draft = job.draft
            if draft.file is None:
                continue
            row = found.get(draft.file)
            if row is not None and may_attach(draft, row):
                self._files[place] = found.pop(draft.file)
            else:
                self._refuse(place, draft, ErrorCode.NO_FILE, "unknown or already sent")
        self._drop_answered()

    def _drop_answered(self) -> None:
        answers = self.answers
        self._fresh = [(place, job) for place, job in self._fresh if answers[place] is None]
        self._logins = [(place, job) for place, job in self._logins if answers[place] is None]

    def _rises(self, now_ms: int) -> list[HeadRise]:
        """Count the new messages by conversation, for each run of messages of one side.

        The result is sorted by conversation, so that all nodes lock the rows in the same order.
        """
        added = self._added
        rises: dict[str, list[HeadRise]] = {}
        for _, job in self._fresh:
            draft = job.draft
            customer, by_desk = draft.conversation, draft.by_desk
            counts = added.setdefault(customer, [0, 0])
            counts[0] += 1
            counts[1] += by_desk
            own = rises.setdefault(customer, [])
            messages, assignee = 1, draft.author if by_desk and draft.takes else None
            if own and (own[-1].waiting_since is None) == by_desk:
                last = own.pop()
                messages, assignee = last.messages + 1, last.assignee or assignee
            # Sides alternate: before the desk's first answer there is at most one rise.
            own.append(build_head_update(draft, messages, assignee, now_ms, is_first=len(own) < 2))
        return [rise for customer in sorted(rises) for rise in rises[customer]]

    def _insert(
        self, cursor: Cursor, statements: Statements, heads: dict[str, Head], now_ms: int
    ) -> None:
        """Store each fresh draft as the next message of its conversation, and answer its job."""
        if not self._fresh:
            return
        seqs = {
            customer: itertools.count(heads[customer].last_seq - messages + 1)
            for customer, (messages, _) in self._added.items()
        }
        create_time = iso_time(now_ms)
        rows: list[NewRow] = []
        uses: list[FileUse] = []
        for place, job in self._fresh:
            customer = job.draft.conversation
            file = self._files.get(place)
            message = build_message(job, next(seqs[customer]), create_time, file)
            rows.append(build_row(job, message, heads[customer].id, now_ms))
            if file is not None:
                uses.append(FileUse(job.id, file.id))
            self.answers[place] = Stored(message, False)
        statements.insert(cursor, rows)
        statements.use_files(cursor, uses)
        self.stored += len(self._fresh)

    def _end_waits(
        self, cursor: Cursor, statements: Statements, heads: dict[str, Head], now_ms: int
    ) -> None:
        """Store the waiting times of customers whose wait ends with this batch."""
        ended = {
            name
            for name, (_, by_desk) in self._added.items()
            if by_desk and heads[name].waited_since
        }
        if not ended:
            return
        waits = []
        for _, job in self._fresh:
            draft = job.draft
            if draft.by_desk and draft.conversation in ended:
                ended.remove(draft.conversation)
                head = heads[draft.conversation]
                since, site = cast("int", head.waited_since), site_of(head.customer)
                waits.append(NewWait(head.id, site, since, now_ms, draft.author))
        statements.end_waits(cursor, waits)

    def _add_cases(self, heads: dict[str, Head], now_ms: int) -> None:
        """Add the changed case of a conversation to the answer for its last message."""
        changed = {name for name in self._added if heads[name].case_version >= now_ms}
        for place, job in reversed(self._fresh):
            if not changed:
                return
            customer = job.draft.conversation
            if customer in changed:
                changed.remove(customer)
                stored = cast("Stored", self.answers[place])
                self.answers[place] = Stored(stored.message, False, heads[customer].to_case())

    def _message_of(self, key: Key) -> Message:
        if key in self._known:
            return self._known[key]
        # It was not in the database before, so this batch has stored it.
        return cast("Stored", self.answers[self._first[key]]).message

    def _answer_again(self, place: int, draft: Draft, message: Message) -> None:
        """Answer a draft whose key is already that of a stored message."""
        if has_same_content(message, draft):
            self.answers[place] = Stored(message, duplicate=True)
            self.duplicates += 1
        else:
            self._refuse(place, draft, ErrorCode.CLIENT_ID_REUSED, repr(draft.client_id))
