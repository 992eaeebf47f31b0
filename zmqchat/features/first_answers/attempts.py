"""The steps of an attempt to answer. Each is one transaction under the conversation's lock."""

import functools
from collections.abc import Sequence
from typing import NamedTuple

from zmqchat.errors import Refused
from zmqchat.features.first_answers import limits
from zmqchat.features.replies.rows import REVISION
from zmqchat.features.suggestions.question_text import essence
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import FIRST_ANSWERS_BOT
from zmqchat.store.accounts import accounts, bots
from zmqchat.store.cases import case_rules, cases, topics
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.cases.case_events import GiveBack, Take
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, Author
from zmqchat.store.database import Store
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Draft, Stored
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows
from zmqchat.store.models.first_answers import FirstAnswerTable, Outcome
from zmqchat.timeouts import scaled

MAX_ANSWERS = 3  # per topic
MAX_MESSAGES = 30  # a longer topic needs a person
DIED_AFTER_MS = round(scaled(30) * 1000)
UNREAD_MS = 120_000

_AUTHOR = Author(FIRST_ANSWERS_BOT, "First answers")
_MAY_CONTINUE = (Outcome.PENDING, Outcome.REPLACED, Outcome.SENT, Outcome.READ)


class Question(NamedTuple):
    """What a waiting customer has written in her topic."""

    customer: str
    seq: int  # of her newest message
    messages: list[str]  # the unanswered ones
    earlier: list[str]
    passages: list[str]  # the keys of those that she has got
    needs_person: bool


class Step(NamedTuple):
    """What a step has changed, and the question if the attempt goes on."""

    update: cases.CaseUpdate | None = None
    question: Question | None = None
    stored: Sequence[Stored] = ()


def is_bots_turn(database: Database, customer: str) -> bool:
    return _is_bots_turn(topics.find_conversation(database, customer))


def _is_bots_turn(row: ConversationTable | None) -> bool:
    return row is not None and row.waiting_since is not None and not row.is_for_person


def _read_question(database: Database, row: ConversationTable, now_ms: int) -> Question | None:
    """Return None if first answers must stay silent."""
    customer, message, attempt = row.customer, MessageTable, FirstAnswerTable
    is_attended = row.is_urgent or row.snoozed_at or case_rules.is_typing(row.typed_at, now_ms)
    account = accounts.find(database, customer)
    if is_attended or not _is_bots_turn(row) or (account and account.disabled):
        return None
    start = topics.find_current_start(database, row)
    own = attempt.select().where(attempt.conversation == row.id, attempt.question_seq >= start)
    attempts = list(own.bind(database))
    if any(one.outcome not in _MAY_CONTINUE or has_died(one, now_ms) for one in attempts):
        return None
    columns = (message.seq, message.author, message.msg, message.file, message.edit_time)
    query = message.select(*columns, message.is_withdrawn, message.client_id).where(
        message.conversation == row.id,
        message.seq >= start,
        message.author != SYSTEM_AUTHOR.account,
        ~message.is_interim,
    )
    rows = fetch_rows(database, query.order_by(message.seq).limit(MAX_MESSAGES + 1))
    answered = max((one.answer_seq or 0 for one in attempts), default=0)
    passages = [one.passage for one in attempts if one.passage]
    needs_person = len(rows) > MAX_MESSAGES or len(passages) >= MAX_ANSWERS
    newest, messages, earlier = 0, [], []
    for seq, author, text, file, edit_time, is_withdrawn, client_id in rows:
        if author not in (customer, FIRST_ANSWERS_BOT) and newest:
            return None  # another bot has answered; before her first message, it only greeted
        if author != customer:
            continue
        newest = seq
        if is_withdrawn:
            continue
        # A reply to one of the chat's e-mails stays with people, and the model must not read it.
        needs_person = needs_person or (client_id or "").startswith(f"{EMAIL_CHANNEL}:")
        if seq > answered or (edit_time or 0) >= (row.waiting_since or 0):
            messages.append(text)
            needs_person = needs_person or file is not None
        else:
            earlier.append(text)
    return Question(customer, newest, messages, earlier, passages, needs_person)


def has_died(attempt: FirstAnswerTable, now_ms: int) -> bool:
    return attempt.outcome == Outcome.PENDING and (attempt.check_at or 0) <= now_ms


def lock(database: Database, customer: str) -> ConversationTable | None:
    lock_case(database, customer)
    return topics.find_conversation(database, customer)


def begin(transactions: Transactions, customer: str, seq: int, *, has_other_bot: bool) -> Step:
    """Take the question, unless it has an attempt already or is not for first answers."""
    database, table = transactions.database, FirstAnswerTable
    with transactions.write() as now_ms:
        row = lock(database, customer)
        if row is None or not _is_bots_turn(row):
            return Step()
        is_own = table.conversation == row.id
        if table.select().where(is_own, table.question_seq >= seq).exists(database):
            return Step()
        question = _read_question(database, row, now_ms)
        if question and question.seq > seq and not question.needs_person:
            return Step()  # the newer message starts its own attempt
        is_running = is_own & (table.outcome == Outcome.PENDING) & (table.check_at > now_ms)
        table.update(outcome=Outcome.REPLACED, check_at=None).where(is_running).execute(database)
        if question and not restore_hold.is_held(database):
            add = functools.partial(table.insert, conversation=row.id, question_seq=seq, at=now_ms)
            if question.needs_person:
                add(outcome=Outcome.LEFT).execute(database)
            elif any(map(essence, question.messages)) and (
                taken := _take(transactions, now_ms, row)
            ):
                add(outcome=Outcome.PENDING, check_at=now_ms + DIED_AFTER_MS).execute(database)
                return Step(taken.update, question)
        # A take replaces the grace, so that both end. The shop's own bot still needs the grace.
        if not has_other_bot and row.bot is None and row.bot_until is not None:
            _take(transactions, now_ms, row)
        elif row.bot != FIRST_ANSWERS_BOT:
            return Step()
        return Step(_give_back(transactions, now_ms, customer))


def _take(transactions: Transactions, now_ms: int, row: ConversationTable) -> Step | None:
    """Return None if another bot was faster. After two minutes, an answer needs no take."""
    if not bots.ensure_built_in(transactions, now_ms, _AUTHOR.display_name):
        return None
    try:
        return Step(cases.apply(transactions, now_ms, row, Take(_AUTHOR)))
    except Refused as refusal:
        return Step() if refusal.reason == "too_late" else None


def _give_back(transactions: Transactions, now_ms: int, customer: str) -> cases.CaseUpdate | None:
    row = topics.find_conversation(transactions.database, customer)
    if row is None or row.bot != FIRST_ANSWERS_BOT:
        return None
    return cases.apply(transactions, now_ms, row, GiveBack(_AUTHOR))


def _lock_attempt(
    database: Database, question: Question, now_ms: int
) -> tuple[FirstAnswerTable | None, bool]:
    """Return the attempt if it still runs, and whether its question is unchanged."""
    row, table = lock(database, question.customer), FirstAnswerTable
    if row is None:
        return None, False
    query = table.select().where(table.conversation == row.id, table.question_seq == question.seq)
    attempt = query.where(table.outcome == Outcome.PENDING).bind(database).first()
    return attempt, attempt is not None and _read_question(database, row, now_ms) == question


def change(database: Database, attempt: FirstAnswerTable, **values: object) -> None:
    FirstAnswerTable.update(**values).where(FirstAnswerTable.id == attempt.id).execute(database)


def _end(
    transactions: Transactions,
    now_ms: int,
    question: Question,
    attempt: FirstAnswerTable,
    outcome: Outcome,
) -> Step:
    change(transactions.database, attempt, outcome=outcome, check_at=None)
    return Step(_give_back(transactions, now_ms, question.customer))


def allow_request(transactions: Transactions, question: Question, daily_limit: int) -> Step:
    """Count the request to the model, unless the question has changed or a limit is reached."""
    database = transactions.database
    with transactions.write() as now_ms:
        attempt, is_unchanged = _lock_attempt(database, question, now_ms)
        if attempt is None:
            return Step()
        if not is_unchanged:
            return _end(transactions, now_ms, question, attempt, Outcome.REPLACED)
        if not limits.lock_and_check(database, now_ms, question.customer, daily_limit):
            return _end(transactions, now_ms, question, attempt, Outcome.LEFT)
        change(database, attempt, has_request=True, at=now_ms)
        return Step(question=question)


def give_up(
    transactions: Transactions, question: Question, outcome: Outcome, *, has_request: bool
) -> Step:
    """End the take. That is no handover, so the shop's own bot may still answer."""
    with transactions.write() as now_ms:
        attempt, is_unchanged = _lock_attempt(transactions.database, question, now_ms)
        if attempt is None:
            return Step()
        if not (is_unchanged or outcome is Outcome.ERROR):
            outcome = Outcome.REPLACED
        change(transactions.database, attempt, has_request=has_request, at=now_ms)
        return _end(transactions, now_ms, question, attempt, outcome)


def answer(
    transactions: Transactions,
    question: Question,
    store: Store,
    passage: str,
    draft: Draft,
    revision: str | None,
) -> Step:
    """Store the answer with its attempt, unless the question or the articles have changed."""
    database = transactions.database
    with transactions.write() as now_ms:
        attempt, is_unchanged = _lock_attempt(database, question, now_ms)
        if attempt is None:
            return Step()
        if not is_unchanged:
            return _end(transactions, now_ms, question, attempt, Outcome.REPLACED)
        if passage in question.passages or key_values.get(database, REVISION) != revision:
            return _end(transactions, now_ms, question, attempt, Outcome.LEFT)
        stored = store.append_in_transaction(now_ms, [draft])
        sent = {"passage": passage, "answer_seq": stored[0].message.seq, "at": now_ms}
        change(database, attempt, outcome=Outcome.SENT, check_at=now_ms + UNREAD_MS, **sent)
        return Step(stored=stored)


def has_declined(database: Database, customer: str, since: int) -> bool:
    """Whether the model has found no fitting passage in the wait that began at ``since``."""
    table = FirstAnswerTable
    query = table.select().join(ConversationTable).where(ConversationTable.customer == customer)
    return bool(query.where(table.outcome == Outcome.NONE, table.at + 0 >= since).exists(database))
