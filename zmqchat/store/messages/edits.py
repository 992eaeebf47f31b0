"""Edits and withdraws messages.

The message row always has the current text, so lists and e-mails need no other table.
The replaced text moves to ``message_edit``; see `earlier_texts`. A customer's withdrawal empties
those rows. They stay, since clients that reconnect find edits by them.
"""

from typing import NamedTuple

from zmqchat.config.feature_modules import find_declared
from zmqchat.errors import ErrorCode, NotApplicable, Refused
from zmqchat.protocol.client_events import EDIT_WINDOW_MS, WITHDRAWN_TEXT, Message
from zmqchat.protocol.delivery import EMAIL_CHANNEL, DeliveryState, FailureReason
from zmqchat.protocol.names import is_blank
from zmqchat.protocol.ngrams import tokenize
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_history, cases
from zmqchat.store.cases.case_events import AnswerWithdrawn, CustomerEdited, Event
from zmqchat.store.cases.case_state import Answer
from zmqchat.store.cases.thanks import is_thanks
from zmqchat.store.db.dialects import sqlite_index_merge
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.rows import MessageRow, decode_file
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer
from zmqchat.store.messages import delivery_states, files, scheduled
from zmqchat.store.messages.conversations import message_rows
from zmqchat.store.messages.earlier_texts import delete_texts, get_message
from zmqchat.store.models import (
    KIND_TEXT,
    ConversationTable,
    MessageEditTable,
    MessageTable,
    SearchTextTable,
)

MAX_EDITS = 20  # per message; withdrawing is still allowed at the limit

_CHANGED_COLUMNS = (
    "msg",
    "kind",
    "file",
    "version",
    "edit_time",
    "is_withdrawn",
    "is_formatted",
    "button_count",
)


class EditResult(NamedTuple):
    """The edited message. If the edit changed the case, ``case_change`` is set."""

    message: Message
    case_change: cases.CaseUpdate | None = None


class ImportedEdit(NamedTuple):
    """The latest version of a message in the system that it was imported from."""

    seq: int
    text: str | None  # None if it was withdrawn
    formatted: bool | None
    version: int
    edit_time: int


def change(
    transactions: Transactions,
    conversation: str,
    seq: int,
    author: str,
    text: str | None,
    viewer: Viewer = UNRESTRICTED,
    *,
    auto_assign: bool = False,
    formatted: bool | None = None,
    version: int | None = None,
) -> EditResult:
    """Replace a message's text, or withdraw it if ``text`` is None. Repeating this is harmless."""
    database = transactions.database
    with transactions.write() as now_ms:
        row = cases.lock(database, conversation, viewer)
        old = get_message(database, conversation, seq)
        _check_author(database, old, author)
        new = _with_text(old, text, formatted)
        if new.to_message() == old.to_message():
            return EditResult(old.to_message())
        if new.is_withdrawn and (channel := transactions.events.take_back(old)):
            return _withdraw_queued(transactions, now_ms, row, old, new, channel)
        _check_editable(old, new, now_ms)
        if text is not None and version not in (None, old.version):
            raise NotApplicable("edited", "the message has changed since it was loaded")
        _check_received(transactions, old)
        transactions.events.route_edit(old, new._replace(button_count=0), now_ms)
        return _store(transactions, now_ms, row, old, new, auto_assign=auto_assign)


def change_received(
    transactions: Transactions,
    now_ms: int,
    conversation: str,
    seq: int,
    text: str | None,
    *,
    auto_assign: bool,
) -> EditResult:
    """Apply a customer's change from a channel, in an open transaction.

    A withdrawal has no age limit. `Refused` is raised before anything has changed.
    """
    row = cases.lock(transactions.database, conversation, UNRESTRICTED)
    old = get_message(transactions.database, conversation, seq)
    _check_author(transactions.database, old, conversation)
    new = _with_text(old, text, None)
    if new.to_message() == old.to_message():
        return EditResult(old.to_message())
    if text is not None:
        _check_editable(old, new, now_ms)
    return _store(transactions, now_ms, row, old, new, auto_assign=auto_assign)


def find_outdated(database: Database, conversation: str, edit: ImportedEdit) -> MessageRow | None:
    """Return the message that an imported edit would change."""
    where = (ConversationTable.customer == conversation) & (MessageTable.seq == edit.seq)
    for old in message_rows(database, where, None):
        if not old.is_withdrawn and (edit.text is None or edit.version > old.version):
            return old
    return None


def change_imported(database: Database, conversation: str, edit: ImportedEdit) -> None:
    """Apply an edit in an open transaction, without events and without changing the case."""
    row = cases.lock(database, conversation, UNRESTRICTED)
    if old := find_outdated(database, conversation, edit):
        new = _with_text(old, edit.text, edit.formatted)._replace(
            version=max(edit.version, old.version + 1), edit_time=edit.edit_time, button_count=0
        )
        _replace(database, old, new)
        _run_hooks(database, row, new)


def repeat(transactions: Transactions, now_ms: int, conversation: str, edit: ImportedEdit) -> None:
    """Like `change_imported`, but for a restore: a customer without an answer waits again."""
    database = transactions.database
    change_imported(database, conversation, edit)
    row = cases.lock(database, conversation, UNRESTRICTED)
    new = get_message(database, conversation, edit.seq)
    if event := _to_event(database, row, new, auto_assign=False):
        cases.apply(transactions, now_ms, row, event)


def _store(
    transactions: Transactions,
    now_ms: int,
    row: ConversationTable,
    old: MessageRow,
    new: MessageRow,
    *,
    auto_assign: bool,
) -> EditResult:
    database = transactions.database
    new = new._replace(version=old.version + 1, edit_time=now_ms, button_count=0)
    _replace(database, old, new)
    _run_hooks(database, row, new)
    event = _to_event(database, row, new, auto_assign=auto_assign)
    if isinstance(event, CustomerEdited) and not event.is_thanks:
        scheduled.mark_outdated(database, row.customer, old.seq)
    case_change = None if event is None else cases.apply(transactions, now_ms, row, event)
    transactions.events.add_edit(database.cursor(), new, now_ms)
    return EditResult(new.to_message(), case_change)


def _withdraw_queued(
    transactions: Transactions,
    now_ms: int,
    row: ConversationTable,
    old: MessageRow,
    new: MessageRow,
    channel: str,
) -> EditResult:
    """Withdraw an answer that was taken out of its channel's queue, however old it is."""
    result = _store(transactions, now_ms, row, old, new, auto_assign=False)
    end = delivery_states.DeliveryResult(old.seq, DeliveryState.FAILED, FailureReason.WITHDRAWN)
    updates = delivery_states.apply(transactions, now_ms, row.customer, channel, [end]).case_updates
    return result._replace(case_change=updates[-1]) if updates else result


def _check_author(database: Database, row: MessageRow, author: str) -> None:
    if row.author != author:
        raise Refused(ErrorCode.FORBIDDEN, "only the author can change a message")
    account = accounts.find(database, author)
    if account is not None and account.disabled:
        raise Refused(ErrorCode.DISABLED, repr(author))


def _check_editable(old: MessageRow, new: MessageRow, now_ms: int) -> None:
    if old.is_withdrawn:
        raise Refused(ErrorCode.NOT_EDITABLE, "the message was withdrawn")
    if now_ms - old.create_time > EDIT_WINDOW_MS:
        minutes = EDIT_WINDOW_MS // 60_000
        raise Refused(ErrorCode.NOT_EDITABLE, f"the message is older than {minutes} minutes")
    if old.version >= MAX_EDITS and not new.is_withdrawn:
        raise Refused(ErrorCode.NOT_EDITABLE, f"the message was already edited {MAX_EDITS} times")


def _check_received(transactions: Transactions, row: MessageRow) -> None:
    is_received = (row.client_id or "").startswith(f"{EMAIL_CHANNEL}:")
    if transactions.events.has_channels and is_received and row.author == row.conversation:
        raise Refused(ErrorCode.NOT_EDITABLE, "the message came by e-mail")


def _with_text(row: MessageRow, text: str | None, formatted: bool | None) -> MessageRow:
    if text is not None and not is_blank(text):
        return row._replace(
            msg=text, is_formatted=row.is_formatted if formatted is None else formatted
        )
    row = row._replace(is_formatted=False)
    if text is None:
        return row._replace(msg=WITHDRAWN_TEXT, kind=KIND_TEXT, file=None, is_withdrawn=True)
    if row.file is None:
        raise Refused(ErrorCode.EMPTY_MESSAGE)
    return row._replace(msg=decode_file(row.file).name)  # a file without a caption shows its name


def _replace(database: Database, old: MessageRow, new: MessageRow) -> None:
    is_message = MessageTable.id == old.id
    values = {name: getattr(new, name) for name in _CHANGED_COLUMNS}
    MessageTable.update(**values).where(is_message).execute(database)
    MessageEditTable.insert(
        conversation=MessageTable.select(MessageTable.conversation).where(is_message),
        message=old.id,
        version=old.version,
        msg=old.msg,
        file_name=None if old.file is None else decode_file(old.file).name,
        at=new.edit_time,
    ).execute(database)
    if new.is_withdrawn and new.author == new.conversation:
        delete_texts(database, old.id)
    _reindex(database, new)
    if new.file != old.file:
        files.delete_for_messages(database, [old.id])


def _run_hooks(database: Database, row: ConversationTable, new: MessageRow) -> None:
    """Let features delete what they derived from the old text, in the same transaction."""
    for on_edit in find_declared("message_hooks", "on_edit"):
        on_edit(database, row, new)


def _to_event(
    database: Database, row: ConversationTable, new: MessageRow, *, auto_assign: bool
) -> Event | None:
    """A customer who withdraws a message keeps waiting, since others may still need an answer."""
    if new.author == row.customer:
        return None if new.is_withdrawn else CustomerEdited(is_thanks(new.msg), auto_assign)
    if not new.is_withdrawn:
        return None
    next_answer = case_history.find_answer(database, row, MessageTable.seq > new.seq)
    answer = Answer(new.create_time, new.author)
    if next_answer is None and not new.is_interim:
        answer = case_history.find_untraced_answer(database, row) or answer
    return AnswerWithdrawn(answer, next_answer)


def _reindex(database: Database, new: MessageRow) -> None:
    """Reindex an edited message, unless it is not indexed yet. Its row must be locked."""
    table = SearchTextTable
    # SQLite's triggers maintain the full-text index on DELETE and INSERT only.
    if table.delete().where(table.message == new.id).execute(database):
        table.insert(message=new.id, tokens=tokenize(new.msg)).execute(database)
        if new.is_withdrawn:
            sqlite_index_merge.request(database)
