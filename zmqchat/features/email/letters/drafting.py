"""The transactions that save, send, undo and discard a letter. Each is safe to repeat."""

from collections.abc import Collection, Sequence
from typing import NamedTuple

from zmqchat.errors import ErrorCode, NotApplicable, Refused
from zmqchat.features.email.letters import draft_access, holding, rows, unseen, versions
from zmqchat.features.email.letters.content import LetterContent
from zmqchat.features.email.letters.records import HeldLetter, decode
from zmqchat.features.email.letters.rows import Row
from zmqchat.features.email.letters.versions import LetterState
from zmqchat.store.cases import cases, topics
from zmqchat.store.cases.case_events import Close
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels import routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Draft
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import IS_LISTED, Viewer, may_see
from zmqchat.store.messages import scheduled
from zmqchat.store.models import ConversationTable

MAX_DRAFTS = 100  # per author; Send and Undo work beyond it
MAX_DRAFTS_FOR_TOKENS = 50  # leaves room for the author's own


class Change(NamedTuple):
    """Who changes which letter to what."""

    author: str
    agent: str
    viewer: Viewer
    id: str
    version: str
    replaces: Sequence[str] = ()
    content: LetterContent | None = None

    def acts_on(self, row: Row) -> bool:
        return versions.acts(row.state, row.version, self.version, self.replaces)


class Sending(NamedTuple):
    """A checked Send."""

    draft: Draft
    letter: HeldLetter
    schedule: scheduled.Schedule
    seen: unseen.SeenRows | None
    closes_case: bool


class Outcome(NamedTuple):
    """The record before and after a request, and the cases that it has changed."""

    before: Row | None
    row: Row
    updates: Sequence[tuple[str, cases.CaseUpdate]] = ()

    def list_announced(self) -> set[str]:
        """Return the conversations in which the draft of an answer has appeared or gone."""
        return _list_drafted_in(self.before) ^ _list_drafted_in(self.row)


def _list_drafted_in(row: Row | None) -> set[str]:
    if row is None or row.state is not LetterState.DRAFT or row.content is None or row.is_hidden:
        return set()
    return {str(row.content.conversation)} if row.content.kind == "answer" else set()


def save(transactions: Transactions, change: Change) -> Outcome:
    database = transactions.database
    with transactions.serialized() as now_ms:
        before = rows.lock(database, now_ms, change.author, change.id)
        if stopped := _stop_if_obsolete(transactions, now_ms, before, change):
            return stopped
        if before is None and _has_expired(database, change):
            return Outcome(None, _make_erased(now_ms, change))
        if before is None:
            _check_count(database, change.author, MAX_DRAFTS)
        change = _limit_to_access(database, change)
        return Outcome(before, _put(transactions, now_ms, before, change, LetterState.DRAFT))


def suggest(transactions: Transactions, change: Change, mailboxes: Collection[str]) -> Outcome:
    """Add a token's draft to a conversation that one of these channels answers.

    A token neither changes nor reads a stored letter: its owner may be about to send it.
    """
    database = transactions.database
    conversation = _get_conversation(change) or ""
    with transactions.serialized() as now_ms:
        if stored := rows.lock(database, now_ms, change.author, change.id):
            shown = stored if stored.content == change.content else stored._replace(content=None)
            return Outcome(shown, shown)
        if stopped := _stop_if_obsolete(transactions, now_ms, None, change):
            return stopped
        cases.lock(database, conversation, change.viewer)
        current = routes.find_current(database, conversation)
        if current is None or not current.is_active or current.route.channel not in mailboxes:
            raise NotApplicable("not_email", "only e-mails have drafts; add a note instead")
        _check_count(database, change.author, MAX_DRAFTS_FOR_TOKENS)
        hidden = change._replace(agent="")  # until its owner edits it, nobody is answering
        return Outcome(None, _put(transactions, now_ms, None, hidden, LetterState.DRAFT))


def _check_count(database: Database, author: str, most: int) -> None:
    if rows.count_drafts(database, author) >= most:
        raise NotApplicable("too_many_drafts", f"at most {most} drafts; send or discard one")


def _has_expired(database: Database, change: Change) -> bool:
    """Whether retention has deleted its conversation while the draft was only in a browser."""
    is_own = ConversationTable.customer == _get_conversation(change)
    return bool(ConversationTable.select().where(is_own, ~IS_LISTED).exists(database))


def _limit_to_access(database: Database, change: Change) -> Change:
    """Without access, an author keeps her own words, and is not shown to colleagues."""
    if change.content is None or change.content.conversation is None:
        return change
    case = topics.find_conversation(database, change.content.conversation)
    if case is not None and may_see(change.viewer, case.team, case.assignee):
        return change
    return change._replace(agent="", content=draft_access.keep_own_words(change.content))


def discard(transactions: Transactions, change: Change) -> Outcome:
    """An unknown letter gets a record too, since its first save may be late."""
    with transactions.serialized() as now_ms:
        before = rows.lock(transactions.database, now_ms, change.author, change.id)
        if stopped := _stop_if_obsolete(transactions, now_ms, before, change):
            return stopped
        return Outcome(before, _put(transactions, now_ms, before, change, LetterState.DISCARDED))


def send(transactions: Transactions, change: Change, sending: Sending | Refused) -> Outcome:
    """Hold a letter.

    ``sending`` is an error if the request failed its checks. That error is raised only if the Send
    would act, since an earlier attempt of the same request may already have succeeded.
    """
    with transactions.serialized() as now_ms:
        before = rows.lock(transactions.database, now_ms, change.author, change.id)
        if stopped := _stop_if_obsolete(transactions, now_ms, before, change):
            return stopped
        if isinstance(sending, Refused):
            raise sending
        updates = _hold(transactions, now_ms, change, sending)
        row = _put(transactions, now_ms, before, change, LetterState.HELD)
        row = row._replace(due_at=sending.schedule.due_at, is_later=sending.letter.later)
        return Outcome(before, row, updates)


def _hold(
    transactions: Transactions, now_ms: int, change: Change, sending: Sending
) -> cases.Updates:
    database = transactions.database
    draft = sending.draft
    if sending.letter.kind != "new":
        case = cases.lock(database, draft.conversation, change.viewer)
        if sending.seen is not None and sending.letter.kind == "answer":
            unseen.check(database, case, change.author, sending.seen)
    holding.spend_id(database, now_ms, draft)
    _, updates = holding.insert(transactions, now_ms, draft, sending.letter, sending.schedule)
    if sending.closes_case:
        case = cases.lock(database, draft.conversation)
        if not case.is_done:
            close = Close(Author(change.author, change.agent))
            update = cases.apply(transactions, now_ms, case, close)
            updates.append((draft.conversation, cases.with_entry(update)))
    return updates


def undo(transactions: Transactions, change: Change) -> Outcome:
    """Take back the Send that had this version, unless its messages are stored."""
    database = transactions.database
    with transactions.serialized() as now_ms:
        due = scheduled.lock(database, change.author, change.id)
        before = rows.lock(database, now_ms, change.author, change.id)
        if change.content is not None and (before is None or change.acts_on(before)):
            return _undo_before_send(transactions, now_ms, before, change)
        if before is None:
            raise Refused(ErrorCode.NOT_FOUND, "unknown letter")
        is_same_send = before.version in (change.version, rows.NO_VERSION)
        is_held = before.state is LetterState.HELD
        if due is None or not due.letter or not is_held or not is_same_send:
            return Outcome(before, before)
        # A node may have claimed it. That node needs the row, and will find none.
        scheduled.unclaim(database, due)
        updates = holding.remove(transactions, now_ms, due)
        undone = change._replace(
            version=versions.after_hold(before.version), content=before.content
        )
        row = _put(transactions, now_ms, before, undone, LetterState.DRAFT)
    holding.delete_copies(transactions, decode(due.letter).copied)
    return Outcome(before, row, updates)


def _undo_before_send(
    transactions: Transactions, now_ms: int, before: Row | None, change: Change
) -> Outcome:
    """Store the draft that Send and Undo would have left, so that the late Send cannot act."""
    if stopped := _stop_if_obsolete(transactions, now_ms, before, change):
        return stopped
    if before is None and _has_expired(transactions.database, change):
        return Outcome(None, _make_erased(now_ms, change))
    if before is None:
        _check_count(transactions.database, change.author, 2 * MAX_DRAFTS)
    undone = change._replace(version=versions.after_hold(change.version))
    undone = _limit_to_access(transactions.database, undone)
    return Outcome(before, _put(transactions, now_ms, before, undone, LetterState.DRAFT))


def _stop_if_obsolete(
    transactions: Transactions, now_ms: int, before: Row | None, change: Change
) -> Outcome | None:
    """Return the outcome of a change that is outdated or names an erased user; otherwise None."""
    if before is not None and not change.acts_on(before):
        return Outcome(before, before)
    for name in (change.author, _get_conversation(change)):
        if name and transactions.erased_names.is_erased(transactions.database, name):
            return Outcome(before, _make_erased(now_ms, change))
    return None


def _make_erased(now_ms: int, change: Change) -> Row:
    return Row(change.id, LetterState.ERASED, rows.NO_VERSION, None, now_ms, now_ms)


def _get_conversation(change: Change) -> str | None:
    return change.content.conversation if change.content else None


def _put(
    transactions: Transactions, now_ms: int, before: Row | None, change: Change, state: LetterState
) -> Row:
    started_at = before.started_at if before else now_ms
    row = Row(
        change.id,
        state,
        change.version,
        change.content,
        started_at,
        now_ms,
        is_hidden=not change.agent,
    )
    rows.put(transactions.database, change.author, change.agent, row)
    return row
