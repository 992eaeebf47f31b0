"""The limits that keep visitors from running up the bill. They hold for the whole cluster."""

from typing import Any, Literal

import msgspec

from zmqchat.features.assist import queries as assist_queries
from zmqchat.features.assist.endpoint import Charge
from zmqchat.features.assist.settings import HEALTH_KIND
from zmqchat.store.db import health, key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.models import ConversationTable, fetch_rows
from zmqchat.store.models.first_answers import FirstAnswerTable, Outcome

REQUESTS_PER_CUSTOMER = 10  # in 24 hours
ERRORS_BEFORE_PAUSE = 3  # in a row
PAUSE_MS = 5 * 60_000
HOUR_MS = 3_600_000
DAY_MS = 24 * HOUR_MS
_LOCK = "first_answers_lock"

Obstacle = Literal["daily_limit", "hourly_limit", "errors"]


class BotStatus(msgspec.Struct, frozen=True):
    """Why people answer at the moment, if they do."""

    obstacle: Obstacle | None
    until_ms: int | None  # when the obstacle ends
    requests_today: int  # by UTC, like the daily limit
    answers_today: int


def _select_requests(since_ms: int) -> Any:
    table = FirstAnswerTable
    return table.select(table.at).where(table.at > since_ms, table.has_request)


def _last_success_ms(database: Database) -> int:
    """Any use of the model counts, such as the owner's test, or the exam of another model."""
    record = health.read(database).get((health.ServiceId(HEALTH_KIND), health.Stage.DELIVERY))
    return (record and record.succeeded_at) or 0


def _find_obstacle(
    database: Database, now_ms: int, daily_limit: int
) -> tuple[Obstacle, int] | tuple[None, None]:
    table = FirstAnswerTable
    if assist_queries.read_usage(database, now_ms) >= Charge.CUSTOMER.share_of(daily_limit):
        return "daily_limit", now_ms - now_ms % DAY_MS + DAY_MS
    newest = _select_requests(now_ms - HOUR_MS).order_by(table.at.desc(), table.id.desc())
    for (at,) in fetch_rows(database, newest.limit(1).offset(max(1, daily_limit // 4) - 1)):
        return "hourly_limit", at + HOUR_MS
    ended = newest.select_extend(table.outcome)
    ended = ended.where(table.outcome.not_in([Outcome.PENDING, Outcome.REPLACED]))
    rows = fetch_rows(database, ended.limit(ERRORS_BEFORE_PAUSE))
    errors = [at for at, outcome in rows if outcome == Outcome.ERROR]
    is_paused = len(errors) == ERRORS_BEFORE_PAUSE and now_ms < errors[0] + PAUSE_MS
    if is_paused and _last_success_ms(database) <= errors[0]:
        return "errors", errors[0] + PAUSE_MS
    return None, None


def lock_and_check(database: Database, now_ms: int, customer: str, daily_limit: int) -> bool:
    """Whether an attempt may make its request. Others wait until this transaction has ended."""
    key_values.lock(database, _LOCK, "")
    requests = _select_requests(now_ms - DAY_MS).join(ConversationTable)
    if (
        requests.where(ConversationTable.customer == customer).count(database)
        >= REQUESTS_PER_CUSTOMER
    ):
        return False
    return _find_obstacle(database, now_ms, daily_limit)[0] is None


def read_status(database: Database, now_ms: int, daily_limit: int) -> BotStatus:
    today = _select_requests(now_ms - now_ms % DAY_MS - 1)
    answers = today.where(FirstAnswerTable.answer_seq.is_null(False))
    obstacle, until_ms = _find_obstacle(database, now_ms, daily_limit)
    return BotStatus(obstacle, until_ms, today.count(database), answers.count(database))
