"""Moves stored times from the future to the present after the database's clock was set back.

Nodes store times that delay work, such as the time of the next retry. If the clock is set back,
these times lie far in the future, and the work stops. The core and the features declare each one as
a `StoredTime`, and the job `StoredTimeRepair` lowers those that exceed `latest_plausible_ms`.

A repair only lowers a time, and checks that time again in its own transaction. So any number of
nodes can run the job at once, and a node can be killed during it.

If the clock is wrongly behind, as after a bad boot, correct times also seem to lie in the future.
So the job delays the repairs that cannot be undone (``needs_trust``) until it trusts the clock.
"""

import logging
import re
import time
from collections.abc import Sequence

from peewee import Case, fn

from zmqchat.store.accounts import sso_sessions
from zmqchat.store.cases import case_entries, wait_marks
from zmqchat.store.cases.turn_rules import TAKE_MS
from zmqchat.store.database import Store
from zmqchat.store.db import believed_date, key_values
from zmqchat.store.db.bulk import BATCH_ROWS, paced
from zmqchat.store.db.clock import TOLERANCE_MS, latest_plausible_ms
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import LinkedTimes, StoredTime, TimeColumn, TimeKey
from zmqchat.store.messages import mail_limit
from zmqchat.store.models import (
    ConversationTable,
    DeliveryStateTable,
    LookingTable,
    ServiceHealthTable,
    SsoSessionTable,
    fetch_rows,
)
from zmqchat.store.models.desk import WaitMarkTable
from zmqchat.store.notifications import looking
from zmqchat.tasks import PeriodicTask

log = logging.getLogger("zmqchat.store.jobs.positions")  # operators filter by this name

REPEAT_INTERVAL_S = 10.0
TRUST_AFTER_S = 900.0  # NTP has corrected a wrong boot by then
DAY_MS = 86_400_000
# 1 January 2026. An earlier date is itself wrong, as after a boot with an empty battery.
EARLIEST_MS = 1_767_225_600_000


def repair(transactions: Transactions, declared: StoredTime) -> int:
    """Repair the times of one declaration, at most a batch of rows; return how many changed."""
    if isinstance(declared, LinkedTimes):
        return declared.repair(transactions)
    if isinstance(declared, TimeKey):
        return _repair_keys(transactions, declared)
    return _repair_rows(transactions, declared)


def _repair_keys(transactions: Transactions, declared: TimeKey) -> int:
    stored = key_values.with_prefix(transactions.reader, declared.key)
    now_ms = transactions.now_ms()  # read last, so that no correct value is later than it
    changes = 0
    for key, value in stored.items():
        is_declared = declared.is_prefix or key == declared.key
        if is_declared and (new := _lower_value(declared, value, now_ms)) != value:
            with transactions.write():
                changes += key_values.swap(transactions.database, key, value, new)
                if declared.voids:
                    key_values.delete(transactions.database, declared.voids)
    return changes


def _lower_value(declared: TimeKey, value: str, now_ms: int) -> str:
    if not (match := re.search(declared.pattern, value)):
        return value
    for group, time_text in reversed(list(enumerate(match.groups(), 1))):
        if time_text and declared.to_ms(int(time_text)) > latest_plausible_ms(
            now_ms, declared.lead_ms
        ):
            if declared.restart is not None:
                return declared.restart
            start, end = match.span(group)
            value = f"{value[:start]}{now_ms + declared.lead_ms}{value[end:]}"
    return value


def _repair_rows(transactions: Transactions, declared: TimeColumn) -> int:
    table, lead_ms = declared.column.model, declared.lead_ms
    now_ms = transactions.now_ms()
    is_ahead = declared.column > latest_plausible_ms(now_ms, lead_ms)
    if declared.recent_by is not None:
        is_ahead &= declared.recent_by > now_ms - DAY_MS
    query = table.select(table.id).where(is_ahead & declared.where).limit(BATCH_ROWS)
    if not (ids := [row_id for (row_id,) in fetch_rows(transactions.reader, query)]):
        return 0
    with paced(), transactions.write() as now_ms:
        latest_ms = latest_plausible_ms(now_ms, lead_ms)
        target_ms = now_ms + lead_ms if declared.keeps_lead else now_ms
        where = table.id.in_(ids) & (declared.column > latest_ms) & declared.where
        query = table.update({declared.column: target_ms}).where(where)
        return int(query.execute(transactions.database))


def _repair_waits(transactions: Transactions) -> int:
    """Move the start of customers' waits from the future to the present, keeping their order."""
    table, database = ConversationTable, transactions.database
    is_ahead = table.waiting_since > latest_plausible_ms(transactions.now_ms())
    query = table.select(table.customer, table.id, table.waiting_since).where(is_ahead)
    query = query.order_by(table.waiting_since, table.id).limit(BATCH_ROWS)
    if not (rows := fetch_rows(transactions.reader, query)):
        return 0
    changes = 0
    with paced(), transactions.write() as now_ms:
        # The waits start one millisecond apart, after those of the previous batch.
        previous = table.select(fn.MAX(table.waiting_since))
        previous_ms = (
            previous.where(table.waiting_since <= latest_plausible_ms(now_ms)).scalar(database) or 0
        )
        first_ms = max(now_ms - len(rows), min(previous_ms + 1, now_ms + TOLERANCE_MS - len(rows)))
        # The message writer also locks conversations in the order of their names.
        for (_, row_id, old_ms), new_ms in sorted(zip(rows, range(first_ms, 2**63), strict=False)):
            if old_ms > latest_plausible_ms(now_ms):
                changes += _move_wait(database, now_ms, row_id, old_ms, new_ms)
    return changes


def _move_wait(database: Database, now_ms: int, row_id: int, old_ms: int, new_ms: int) -> int:
    """Move a wait's start and the times that depend on it, and raise the case's version."""
    table = ConversationTable
    asked_at, woken_at = table.person_asked_at, table.woken_at
    values = {
        table.waiting_since: new_ms,
        woken_at: Case(None, [(woken_at == old_ms, new_ms)], woken_at),
        asked_at: Case(None, [(asked_at >= old_ms, new_ms), (asked_at >= new_ms, 1)], asked_at),
    }
    is_unchanged = (table.id == row_id) & (table.waiting_since == old_ms)
    if changes := case_entries.update_case(database, now_ms, is_unchanged, values, new_entries=0):
        wait_marks.move(database, row_id, old_ms, new_ms)
    return changes


_IS_OF_RUNNING_WAIT = fn.EXISTS(
    ConversationTable.select().where(
        ConversationTable.id == WaitMarkTable.conversation,
        ConversationTable.waiting_since == WaitMarkTable.since,
    )
)

CORE: Sequence[StoredTime] = (
    TimeKey("unlisted_", is_prefix=True, pattern=r'"stopped_at_ms":(\d+)'),
    TimeKey(mail_limit.KEY_PREFIX, is_prefix=True),
    LinkedTimes("waits", _repair_waits, needs_trust=True),
    *(
        TimeColumn(column, recent_by=ConversationTable.updated_at, needs_trust=True)
        for column in (
            ConversationTable.typed_at,
            ConversationTable.person_asked_at,
            ConversationTable.person_answered_at,
        )
    ),
    TimeColumn(ConversationTable.bot_until, TAKE_MS, recent_by=ConversationTable.updated_at),
    TimeColumn(WaitMarkTable.at, where=_IS_OF_RUNNING_WAIT, needs_trust=True),
    TimeColumn(WaitMarkTable.start, where=_IS_OF_RUNNING_WAIT, needs_trust=True),
    TimeColumn(DeliveryStateTable.at),
    TimeColumn(LookingTable.expires_at, looking.TTL_MS),
    TimeColumn(SsoSessionTable.check_at, sso_sessions.CHECK_INTERVAL_MS, keeps_lead=False),
    TimeColumn(ServiceHealthTable.succeeded_at),
    TimeColumn(ServiceHealthTable.slow_since),
    TimeColumn(ServiceHealthTable.failing_since),
    TimeColumn(ServiceHealthTable.failed_at),
)
# Programs use ``updatedAt`` as their cursor, and miss changes if it falls. So a node lowers it only
# when it starts, and only if it is over a day ahead. If the clock is then over a day behind the
# believed date, the node leaves it, and the status asks the operator to check and restart.
CHANGE_TIMES = TimeColumn(ConversationTable.updated_at, DAY_MS, keeps_lead=False)


def read_newest_change(database: Database) -> int:
    return int(ConversationTable.select(fn.MAX(ConversationTable.updated_at)).scalar(database) or 0)


def _read_newest_time(database: Database) -> int:
    newest_wait = ConversationTable.select(fn.MAX(ConversationTable.waiting_since))
    return max(read_newest_change(database), int(newest_wait.scalar(database) or 0))


class StoredTimeRepair:
    """The job that repairs stored times when the node starts, and when the clock is set back.

    It repeats while any time lies in the future. The later runs make the repairs that had to wait
    for a trusted clock, and repair the times that other nodes have written meanwhile.
    """

    def __init__(self, store: Store, stored_times: Sequence[StoredTime]) -> None:
        self.task = PeriodicTask(
            "repair times in the future",
            self._repair,
            lambda: REPEAT_INTERVAL_S,
            is_needed=lambda: self._is_needed,
        )
        self._store = store
        self._stored_times = stored_times
        self._is_needed = True
        self._start_only: Sequence[StoredTime] = [CHANGE_TIMES]
        self._steady_since = time.monotonic()
        self._set_backs = 0
        self._highest_ms = 0
        store.time.on_set_back(self._on_set_back)

    async def start(self) -> None:
        """Repair each `TimeKey` before components read it. `task` repairs the tables later."""
        believed_ms = await self._store.read(believed_date.read_last_ms)
        if believed_ms > latest_plausible_ms(self._store.time.now_ms(), DAY_MS):
            self._start_only = []
        await self._apply([one for one in self._stored_times if isinstance(one, TimeKey)])
        self.task.run_soon()

    def _on_set_back(self) -> None:
        self._is_needed = True
        self._set_backs += 1
        self._steady_since = time.monotonic()
        self.task.run_soon()

    def _may_apply(self, declared: StoredTime) -> bool:
        """Whether the repair needs no trust, or the node trusts the database's clock.

        It does so after `TRUST_AFTER_S`, or once the clock was set back to this machine's time.
        """
        if isinstance(declared, TimeKey) or not declared.needs_trust:
            return True
        is_corrected = self._set_backs > 0 and abs(self._store.time.skew_ms) <= TOLERANCE_MS
        return is_corrected or time.monotonic() >= self._steady_since + TRUST_AFTER_S

    async def _repair(self) -> None:
        store, set_backs = self._store, self._set_backs
        newest_ms = await store.read(_read_newest_time)
        self._highest_ms = max(self._highest_ms, newest_ms, store.time.highest_ms)
        changes = await self._apply([*self._stored_times, *self._start_only])
        self._start_only = []
        is_ahead = self._highest_ms > latest_plausible_ms(store.time.now_ms())
        self._is_needed = bool(changes) or is_ahead or set_backs != self._set_backs

    async def _apply(self, stored_times: Sequence[StoredTime]) -> int:
        total = 0
        for declared in stored_times:
            while self._store.time.now_ms() >= EARLIEST_MS and self._may_apply(declared):
                changes = await self._store.write(repair, declared)
                total += changes
                if changes < BATCH_ROWS:
                    break
        if total:
            log.info("pulled %d stored times back from the future", total)
        return total
