"""The queries about bots' turns: which cases a bot has, and whether its answer was confirmed."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from peewee import fn

from zmqchat.protocol.labels import is_solved_label
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_history, cases, topics, turn_rules
from zmqchat.store.cases.case_entries import lock_case
from zmqchat.store.cases.case_events import CustomerConfirmed
from zmqchat.store.cases.thanks import (
    is_grateful,
    is_question,
    is_thanks,
    is_thanks_mail,
    may_be_thanks,
)
from zmqchat.store.cases.wait_rules import MAX_LEAD_MS
from zmqchat.store.db.dialects.base import Database, HeadRow
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import Draft
from zmqchat.store.db.rows import IS_BY_BOT, is_bot, is_bot_account
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import ConversationTable, MessageTable, UserTable, fetch_rows

_RECENT_MESSAGES = 20  # how far back to search for an agent's answer


def is_reserved(now_ms: int) -> Any:
    """Match the waiting cases that agents do not get yet, because a bot is working on them.

    The grace after a further message does not count, or a row would vanish from the agents' list.
    """
    table = ConversationTable
    latest_ms = now_ms + turn_rules.TAKE_MS + MAX_LEAD_MS
    since = fn.COALESCE(table.waiting_since, -1)
    has_reason = table.bot.is_null(False) | (since > now_ms - turn_rules.GRACE_MS)
    is_running = fn.COALESCE(table.bot_until, 0).between(now_ms + 1, latest_ms)
    return is_running & (since >= 0) & has_reason


def request_question_seqs(database: Database, customers: Collection[str]) -> Iterable[Any]:
    """Yield each customer with her newest seq, and the seq and author of the newest bot's answer.

    The last value is the time of an agent's recent answer; see `Heads.note_persons_answer`.
    This shares the next statement's round trip.
    """
    parts = [_select_question_seqs.defer(database, list(batch)) for batch in batched(customers)]
    return (row for part in parts for row in part)


@PreparedQuery
def _select_question_seqs(customers: list[str]) -> Any:
    table, message = ConversationTable, MessageTable
    newest = message.select(message.seq).where(
        message.conversation == table.id, case_history.is_question_by(table.customer)
    )
    # Only an answer after that message matters, so the search ends there.
    answer = MessageTable.alias()
    question_seq = fn.COALESCE(newest.order_by(message.seq.desc()).limit(1), 0)
    answers = answer.select().where(
        answer.conversation == table.id,
        answer.seq > question_seq,
        ~answer.is_interim & ~answer.is_withdrawn & is_bot(answer.author),
    )
    last = answers.order_by(answer.seq.desc()).limit(1)
    by_person = UserTable.select(~is_bot_account()).where(UserTable.name == message.author)
    answered_at = message.select(fn.MAX(message.create_time + 0)).where(
        message.conversation == table.id,
        message.seq > table.last_seq - _RECENT_MESSAGES,
        case_history.is_answer(table.customer) & (fn.COALESCE(by_person, 0) > 0),
    )
    by_bot = (last.select(answer.seq), last.select(answer.author))
    query = table.select(table.customer, question_seq, *by_bot, answered_at)
    return query.where(table.customer.in_(customers))


def find_confirmations(
    database: Database, drafts: Sequence[Draft], heads: Mapping[str, HeadRow], *, with_thanks: bool
) -> set[str]:
    """Return the customers whose drafts only confirm a bot's answer, as by "That solved it"."""
    names = {
        draft.conversation
        for draft in drafts
        if not draft.by_desk
        and _may_have_bots_answer(heads[draft.conversation])
        and (is_solved_label(draft.msg) or (with_thanks and _may_be_thanks(draft)))
    }
    return {
        name
        for name in names
        if _confirm(database, heads[name], [one for one in drafts if one.conversation == name])
    }


def _may_have_bots_answer(head: HeadRow) -> bool:
    is_attended = head.is_for_person or head.is_urgent or head.waiting_since is not None
    return head.last_seq > 1 and not is_attended and not head.to_case().snoozed


def _may_be_thanks(draft: Draft) -> bool:
    return is_thanks_mail(draft.client_id) or may_be_thanks(draft.msg)


def _confirm(database: Database, head: HeadRow, drafts: Sequence[Draft]) -> bool:
    """After a bot's question, "OK, thanks" could be the answer to it."""
    if (answer := _find_bots_answer(database, head.id, head.customer)) is None:
        return False
    _, agent, text = answer
    account = accounts.find(database, head.customer)
    names = f"{agent} {account.display_name if account else ''}"

    def confirms(draft: Draft) -> bool:
        says_thanks = is_thanks_mail(draft.client_id) or is_thanks(draft.msg, names)
        return is_solved_label(draft.msg) or (
            says_thanks and not head.is_done and not is_question(text) and is_grateful(draft.msg)
        )

    is_plain = not any(
        one.by_desk or one.file or one.wants_person or one.replies_to_person for one in drafts
    )
    return is_plain and all(map(confirms, drafts))


def _find_bots_answer(database: Database, row: int, customer: str) -> tuple[str, str, str] | None:
    """Return the author, name and text of the newest answer, if it is a bot's and stands.

    A greeting before the customer's first question is no answer.
    """
    message, question = MessageTable, MessageTable.alias()
    questions = question.select(question.id).where(
        question.conversation == row,
        question.seq < message.seq,
        case_history.is_question_by(customer, question),
    )
    stands = IS_BY_BOT & ~case_history.may_be_lost() & fn.EXISTS(questions)
    query = message.select(stands, message.author, message.agent, message.msg)
    query = query.where(message.conversation == row, case_history.is_answer(customer))
    rows = fetch_rows(database, query.order_by(message.seq.desc()).limit(1))
    return next(((author, agent, text) for ok, author, agent, text in rows if ok), None)


def close_confirmed(transactions: Transactions, customer: str) -> cases.CaseUpdate | None:
    """Close a topic after a message that `find_confirmations` has found, unless more is owed."""
    database, table = transactions.database, ConversationTable
    with transactions.write() as now_ms:
        lock_case(database, customer)
        row = topics.find_conversation(database, customer)
        if row is None or (answer := _find_bots_answer(database, row.id, customer)) is None:
            return None
        is_owed = case_history.has_scheduled_answer(to_latest=False)
        if table.select().where(table.id == row.id, is_owed).exists(database):
            return None
        return cases.apply(transactions, now_ms, row, CustomerConfirmed(answer[0]))
