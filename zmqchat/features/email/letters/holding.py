"""The transactions that hold a letter, and that undo it."""

from collections.abc import Sequence

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.letters import rows
from zmqchat.features.email.letters.content import from_scheduled
from zmqchat.features.email.letters.records import HeldLetter, decode
from zmqchat.features.email.letters.versions import LetterState
from zmqchat.protocol.card_numbers import is_same_text
from zmqchat.protocol.cases import CaseAction
from zmqchat.protocol.client_events import File
from zmqchat.protocol.server_events import Receipt
from zmqchat.store.accounts import nonces
from zmqchat.store.cases import case_entries, cases, topics
from zmqchat.store.cases.case_events import Reopen
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels import routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Draft, Upload
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import files, scheduled
from zmqchat.store.models import CaseEntryTable, ConversationTable, FileTable, fetch_rows

USED_ID_MS = 24 * 3600 * 1000  # a delayed request must not bring back an undone letter


def find_receipt(database: Database, draft: Draft) -> Receipt | None:
    """Return the state of a letter whose request is repeated."""
    author, client_id = draft.author, str(draft.client_id)
    if pending := scheduled.find(database, draft):
        return pending
    if scheduled.find_receiver(database, author, client_id):  # it is leaving
        return Receipt(client_id, duplicate=True)
    for message in scheduled.find_delivered(database, author, client_id):
        if draft.msg and not message.version and not is_same_text(message.msg, draft.msg):
            raise Refused(ErrorCode.CLIENT_ID_REUSED, repr(client_id))
        return Receipt(client_id, message, duplicate=True)
    return None


def hold(
    transactions: Transactions, draft: Draft, letter: HeldLetter, schedule: scheduled.Schedule
) -> tuple[Receipt, cases.Updates]:
    """Hold a letter whose request has no version. Its id works only once."""
    database = transactions.database
    with transactions.serialized() as now_ms:
        if repeated := find_receipt(database, draft):
            return repeated, []
        saved = rows.lock(database, now_ms, draft.author, str(draft.client_id))
        has_ended = saved is not None and saved.state is not LetterState.DRAFT
        if has_ended or not spend_id(database, now_ms, draft):
            raise Refused(ErrorCode.CLIENT_ID_REUSED, "this letter was undone, or has failed")
        if saved is not None:
            content = from_scheduled(draft, letter)
            held = saved._replace(state=LetterState.HELD, content=content, updated_at=now_ms)
            rows.put(database, draft.author, str(draft.agent), held)
        return insert(transactions, now_ms, draft, letter, schedule)


def spend_id(database: Database, now_ms: int, draft: Draft) -> bool:
    """Make `hold` refuse this id from now on. Return whether it was unused."""
    key = routes.answer_key(draft.author, draft.client_id)
    return bool(nonces.consume(database, now_ms, {f"letter {key}": now_ms + USED_ID_MS}))


def insert(
    transactions: Transactions,
    now_ms: int,
    draft: Draft,
    letter: HeldLetter,
    schedule: scheduled.Schedule,
) -> tuple[Receipt, cases.Updates]:
    """Add the scheduled row, in a serialized transaction."""
    database = transactions.database
    updates: cases.Updates = []
    if letter.kind == "answer":
        key = routes.answer_key(draft.author, draft.client_id)
        updates = _raise_case_version(database, now_ms, draft.conversation)
        routes.pin(database, schedule.due_at, draft.conversation, key, letter.make_route(key))
    return scheduled.insert(transactions, now_ms, draft, schedule, letter), updates


def _raise_case_version(database: Database, now_ms: int, customer: str) -> cases.Updates:
    """Give a case a new version, so that colleagues reload its scheduled answers."""
    is_own = ConversationTable.customer == customer
    if not case_entries.update_case(database, now_ms, is_own, {}, new_entries=0):
        return []
    return [(customer, (case_entries.read_case(database, customer), None))]


def undo(transactions: Transactions, author: str, client_id: str) -> cases.Updates:
    """Cancel a letter; raise `Refused` if it is too late. One with a record becomes a draft."""
    database = transactions.database
    with transactions.write() as now_ms:
        due = scheduled.lock(database, author, client_id)
        if due is None or due.letter is None:
            changed = scheduled.cancel_in_transaction(transactions, now_ms, author, client_id)
            return list(changed.items())
        rows.end_hold(database, now_ms, author, client_id)
        updates = remove(transactions, now_ms, due)
    delete_copies(transactions, decode(due.letter).copied)
    return updates


def remove(transactions: Transactions, now_ms: int, due: scheduled.DueMessage) -> cases.Updates:
    """Delete the locked, scheduled row of a letter, but not its uploads."""
    database = transactions.database
    draft = due.draft
    letter = decode(str(due.letter))
    changed = scheduled.cancel_in_transaction(
        transactions, now_ms, draft.author, str(draft.client_id)
    )
    is_upload = FileTable.key.in_([one.id for one in letter.files])
    FileTable.update(created_at=now_ms).where(is_upload).execute(database)
    if changed or letter.kind != "answer":
        return list(changed.items())
    reopened = [] if letter.later else _reopen(transactions, now_ms, due)
    return reopened or _raise_case_version(database, now_ms, draft.conversation)


def _reopen(transactions: Transactions, now_ms: int, due: scheduled.DueMessage) -> cases.Updates:
    """Undo the author's Done, also if the customer was not waiting."""
    database = transactions.database
    draft = due.draft
    entry = CaseEntryTable
    row = topics.find_conversation(database, draft.conversation)
    is_closing = entry.kind.in_([str(CaseAction.DONE), str(CaseAction.BLOCK)])
    is_closing &= entry.create_time >= due.written_at
    for last in case_entries.read_entries(database, draft.conversation, is_closing, 1):
        is_own = (last.kind, last.author) == (CaseAction.DONE, draft.author) and not last.reason
        if row is not None and row.is_done and is_own:
            update = cases.apply(transactions, now_ms, row, Reopen(Author(last.author, last.agent)))
            return [(row.customer, cases.with_entry(update))]
    return []


def delete_copies(transactions: Transactions, copied: Sequence[str | File]) -> None:
    """Delete the files of a forward that will not leave. If this is interrupted, they expire."""
    if not (keys := [one.id for one in copied if isinstance(one, File)]):
        return
    database, table = transactions.database, FileTable
    is_copy = table.key.in_(keys) & table.message.is_null()
    with transactions.write():
        table.update(bytes=None).where(is_copy).execute(database)
        copies = fetch_rows(database, table.select(table.id, table.key).where(is_copy))
    for row in copies:
        files.abort_upload(transactions, Upload(*row))
