"""The one transaction that replaces a letter's row with its messages, or else with a note."""

from typing import Any

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.answers import imported
from zmqchat.features.email.letters import rows
from zmqchat.features.email.letters.records import HeldLetter, decode
from zmqchat.protocol.cases import ASSIGNMENT_ACTIONS
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_site
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_entries, cases, references
from zmqchat.store.cases.case_events import Forwarded, LetterSent
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels import addresses, contacts, routes
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Draft, Stored
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import may_change
from zmqchat.store.messages import conversations, scheduled, scheduled_answers
from zmqchat.store.messages.scheduled import DueMessage
from zmqchat.store.models import CaseEntryTable, ConversationTable, FileTable

Released = tuple[list[Stored], cases.Updates]


def release(transactions: Transactions, store: Store, claimed: DueMessage) -> Released:
    """Store a claimed letter, unless another node was faster."""
    database, author = transactions.database, claimed.draft.author
    client_id = str(claimed.draft.client_id)
    with transactions.write() as now_ms:
        due = _remove_claimed(database, author, client_id)
        if due is None or due.letter is None:
            delivered = scheduled.find_delivered(database, author, client_id)
            return [Stored(one, duplicate=True) for one in delivered], []
        letter = decode(due.letter)
        draft = due.draft
        rows.mark_sent(database, now_ms, author, client_id)
        if letter.kind != "answer":
            if contacts.is_blocked(database, letter.to):
                raise Refused(
                    ErrorCode.DISABLED, "the recipient is blocked", reason="address_blocked"
                )
            draft = replace(draft, assigns_case=not (letter.later or draft.by_bot))
            stored, updates = _store(transactions, now_ms, store, draft, letter)
            if letter.later:
                customer = stored[0].message.conversation
                updates += _assign(transactions, now_ms, due, letter, customer)
            return stored, updates
        if claimed.draft.after_seq is None:  # its author has chosen to send it now
            draft = replace(draft, after_seq=None, reply_route=letter.reply_route)
        elif letter.later and scheduled_answers.find_blocked(database, [draft.conversation]):
            raise Refused(ErrorCode.DISABLED, repr(draft.conversation))
        stored, _ = _store(transactions, now_ms, store, draft, letter)
        return stored, _update_case(transactions, now_ms, due._replace(draft=draft), letter, stored)


def _remove_claimed(database: Database, author: str, client_id: str) -> DueMessage | None:
    """Since the claim, Undo and another Send may have replaced the row with one that is not due."""
    scheduled.lock(database, author, client_id)
    if not scheduled.is_claimed(database, author, client_id):
        return None
    return scheduled.remove_undelivered(database, author, client_id)


def send_now(
    transactions: Transactions, store: Store, draft: Draft, letter: HeldLetter
) -> Released:
    """Store a letter that is not held."""
    with transactions.serialized() as now_ms:
        delivered = scheduled.find_delivered(transactions.database, draft.author, draft.client_id)
        if delivered:
            return [Stored(delivered[0], duplicate=True)], []
        return _store(transactions, now_ms, store, draft, letter)


def _store(
    transactions: Transactions, now_ms: int, store: Store, draft: Draft, letter: HeldLetter
) -> Released:
    database = transactions.database
    source = draft.conversation
    if letter.kind != "answer":  # it goes into the recipient's conversation
        team = cases.lock(database, source).team if letter.kind == "forward" else letter.team
        name = _create_customer(transactions, now_ms, letter)
        draft = replace(draft, conversation=name, receiver=name, team=team, starts_thread=True)
    drafts, forwarded = _make_drafts(draft, letter)
    case_entries.lock_case(database, draft.conversation)
    _move_files(database, drafts, draft.conversation, draft.author)
    _store_routes(database, now_ms, letter, drafts, forwarded)
    stored = store.append_in_transaction(now_ms, drafts)
    if letter.kind != "forward":
        return stored, []

    # Each of the two conversations gets an entry that points to the other.
    author = Author(draft.author, str(draft.agent))
    old = cases.lock(database, source)
    new = cases.lock(database, draft.conversation)
    source_range = (letter.source_seq, letter.source_seq)
    last_seq = stored[-1].message.seq
    forwarded_range = (last_seq - len(forwarded) + 1, last_seq)  # after the agent's own messages
    in_old = Forwarded(author, is_source=True)
    in_new = Forwarded(author, is_source=False)
    return stored, [
        references.apply(transactions, now_ms, old, in_old, new, seqs=source_range),
        references.apply(transactions, now_ms, new, in_new, old, seqs=forwarded_range),
    ]


def _move_files(database: Database, drafts: list[Draft], customer: str, author: str) -> None:
    """A message can attach only a file of its own conversation and author."""
    is_attached = FileTable.key.in_([one.file for one in drafts if one.file])
    move = FileTable.update(conversation=customer, uploader=author)
    move.where(is_attached, FileTable.message.is_null()).execute(database)


def _store_routes(
    database: Database, now_ms: int, letter: HeldLetter, drafts: list[Draft], forwarded: list[Draft]
) -> None:
    """Set the recipients of later answers, and pin the letter's own to each of its messages."""
    customer = drafts[0].conversation
    last_seq = conversations.last_seq(database, customer)
    keys = [routes.answer_key(one.author, one.client_id) for one in drafts]
    forwarded_ids = tuple(str(one.client_id) for one in forwarded if one.msg)
    route = letter.make_route(keys[0], forwarded_ids)
    if letter.kind != "answer":
        route = replace(route, first_seq=last_seq + 1)
        routes.add(database, now_ms, customer, last_seq, replace(route, letter=None))
    elif not letter.later:
        _keep_cc(database, now_ms, customer, last_seq, route)
    routes.unpin(database, customer, keys[0])  # a held answer was pinned by `holding.insert`
    for key in keys:
        routes.pin(database, now_ms, customer, key, route)


def _make_drafts(draft: Draft, letter: HeldLetter) -> tuple[list[Draft], list[Draft]]:
    """Return all of a letter's messages, and those at its end that were forwarded."""
    forwarded = letter.list_forwarded()
    drafts = [draft] if draft.msg else []
    for part in (*letter.files, *forwarded):
        msg, file = (part, None) if isinstance(part, str) else ("", part.id)
        one = replace(draft, msg=msg, file=file, formatted=False, generated=False)
        if drafts:  # only the first message has the letter's own id
            one = replace(one, client_id=f"{draft.client_id}.{len(drafts)}", reply_to=None)
        drafts.append(one)
    return drafts, drafts[len(drafts) - len(forwarded) :]


def _create_customer(transactions: Transactions, now_ms: int, letter: HeldLetter) -> str:
    channel, to = letter.route.channel, letter.to
    imported.claim(transactions.database, channel, to)
    contact = addresses.Contact(EMAIL_CHANNEL, channel, to, site=letter.site, email=to)
    if letter.thread:
        contact = contact._replace(thread=letter.thread, subject=letter.subject)
    return addresses.get_or_create(transactions, now_ms, contact)


def _keep_cc(database: Database, now_ms: int, customer: str, seq: int, sent: ReplyRoute) -> None:
    """Let the next answer to the same mail start with the Cc of this one."""
    current = routes.find_current(database, customer)
    if current is None or not current.is_active or current.route.parent != sent.parent:
        return
    if current.route.copies != sent.copies:
        routes.add(database, now_ms, customer, seq, routes.with_copies(current.route, sent.copies))


def _update_case(
    transactions: Transactions,
    now_ms: int,
    due: DueMessage,
    letter: HeldLetter,
    stored: list[Stored],
) -> cases.Updates:
    draft = due.draft
    customer = due.draft.conversation
    seq = stored[0].message.seq
    updates: list[cases.CaseUpdate | None] = []
    has_ended_wait = any(one.has_changed_open_case for one in stored)
    is_undecided = due.written_at is not None and not has_ended_wait
    if is_undecided or draft.after_seq is not None:
        updates.append(scheduled_answers.confirm_in_transaction(transactions, now_ms, due, seq))
    assigned = _assign(transactions, now_ms, due, letter, customer)
    return [(customer, update) for update in updates if update] + assigned


def _assign(
    transactions: Transactions, now_ms: int, due: DueMessage, letter: HeldLetter, customer: str
) -> cases.Updates:
    """Give an unassigned case to the author, unless it was handed over or she has lost access."""
    database, author, written_at = transactions.database, due.draft.author, due.written_at or now_ms
    row = cases.lock(database, customer)
    account, viewer = accounts.find(database, author), transactions.viewers.get(author)
    has_lost_access = (account is not None and account.disabled) or (
        viewer is not None and not may_change(viewer, row.team, None)
    )
    is_out = has_lost_access or due.draft.by_bot or _find_handover(database, customer, written_at)
    # A snooze that began after "Send later" keeps its time.
    event = LetterSent(None if is_out else author, now_ms if letter.later else written_at)
    update = cases.apply(transactions, now_ms, row, event)
    return [(customer, update)] if update else []


@case_entries.EntryFinder
def _find_handover(since_ms: int) -> Any:
    is_handover = CaseEntryTable.kind.in_([str(kind) for kind in ASSIGNMENT_ACTIONS])
    return is_handover & (CaseEntryTable.create_time >= since_ms)


def fail(
    transactions: Transactions, author: str, client_id: str, store: Store | None = None
) -> cases.Updates:
    """Replace a letter with a note, exactly once."""
    database = transactions.database
    with transactions.write() as now_ms:
        due = scheduled.remove_undelivered(database, author, client_id)
        if due is None or due.letter is None:
            return []
        note = to_note(transactions, now_ms, due, is_stopped=True, store=store)
        update = scheduled_answers.note_failure(transactions, now_ms, note)
        return [(note.draft.conversation, update)] if update else []


def to_note(
    transactions: Transactions,
    now_ms: int,
    due: DueMessage,
    *,
    is_stopped: bool,
    store: Store | None,
) -> DueMessage:
    """The `LetterNoter`. A new e-mail gets a conversation, and a stopped letter becomes a draft."""
    database = transactions.database
    author, client_id = due.draft.author, str(due.draft.client_id)
    letter = decode(str(due.letter))
    customer = due.draft.conversation
    if is_stopped:
        rows.end_hold(database, now_ms, author, client_id)
        routes.unpin(database, customer, routes.answer_key(author, client_id))
    if letter.kind == "new":
        customer = _create_customer(transactions, now_ms, letter)
        seqs = dict.fromkeys(("last_seq", "customer_read_seq", "desk_read_seq"), 0)
        # The note has the letter's text, so it needs the team that a delivery would select.
        routed = store.select_team(get_customer_site(customer)) if store else letter.routed_team
        row = {"customer": customer, "team": letter.team or routed, "updated_at": now_ms, **seqs}
        ConversationTable.insert(row).on_conflict_ignore().execute(database)
    to = letter.to if letter.kind == "forward" else ""
    lines = (to, letter.subject, due.draft.msg, *(one.name for one in letter.files))
    note = replace(due.draft, conversation=customer, msg="\n".join(filter(None, lines)))
    return due._replace(draft=note)
