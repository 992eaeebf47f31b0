"""Pulls stored positions back to the present after the database's clock was set back.

A *position* is a time that a node has computed, and that holds up work while it is in the future.
There is one rule, `limit_ms`. A repair only ever lowers a time, and checks the rule again in its
own transaction. So any number of nodes may run it, at any moment, and be killed in it.

A clock that is wrongly behind makes right times look the same. Such errors mostly begin with a boot
and end while the machine runs, so the repairs that would do lasting harm need more evidence.
"""

from __future__ import annotations

import logging
import re
import time
from collections.abc import Sequence

from peewee import Case, fn

from zmqchat.store.accounts import sso_sessions
from zmqchat.store.cases import case_entries, wait_marks
from zmqchat.store.database import Store
from zmqchat.store.db import believed_date, key_values
from zmqchat.store.db.bulk import BATCH_ROWS, paced
from zmqchat.store.db.clock import TOLERANCE_MS, limit_ms
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import ColumnPosition, KeyPosition, LinkedPositions, Position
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

log = logging.getLogger(__name__)

REPEAT_INTERVAL_S = 10.0
TRUST_AFTER_S = 900.0  # NTP has corrected a wrong boot by then
DAY_MS = 86_400_000
# 1 January 2026. An earlier date is itself wrong, as after a boot with an empty battery.
EARLIEST_MS = 1_767_225_600_000


def pull_back(transactions: Transactions, position: Position) -> int:
    """Repair one position, or a batch of its rows; return the number of changes."""
    if isinstance(position, LinkedPositions):
        return position.pull_back(transactions)
    if isinstance(position, KeyPosition):
        return _pull_back_keys(transactions, position)
    return _pull_back_rows(transactions, position)


def _pull_back_keys(transactions: Transactions, position: KeyPosition) -> int:
    stored = key_values.with_prefix(transactions.reader, position.key)
    now_ms = transactions.now_ms()  # after the values, so that no right one is newer
    changes = 0
    for key, value in stored.items():
        is_declared = position.is_prefix or key == position.key
        if is_declared and (new := _lower_value(position, value, now_ms)) != value:
            with transactions.write():
                changes += key_values.swap(transactions.database, key, value, new)
                if position.voids:
                    key_values.delete(transactions.database, position.voids)
    return changes


def _lower_value(position: KeyPosition, value: str, now_ms: int) -> str:
    if not (match := re.search(position.pattern, value)):
        return value
    for group, time_text in reversed(list(enumerate(match.groups(), 1))):
        if time_text and position.to_ms(int(time_text)) > limit_ms(now_ms, position.lead_ms):
            if position.restart is not None:
                return position.restart
            start, end = match.span(group)
            value = f"{value[:start]}{now_ms + position.lead_ms}{value[end:]}"
    return value


def _pull_back_rows(transactions: Transactions, position: ColumnPosition) -> int:
    table, lead_ms = position.column.model, position.lead_ms
    now_ms = transactions.now_ms()
    is_ahead = position.column > limit_ms(now_ms, lead_ms)
    if position.recent_by is not None:
        is_ahead &= position.recent_by > now_ms - DAY_MS
    query = table.select(table.id).where(is_ahead & position.where).limit(BATCH_ROWS)
    if not (ids := [row_id for (row_id,) in fetch_rows(transactions.reader, query)]):
        return 0
    with paced(), transactions.write() as now_ms:
        latest_ms = limit_ms(now_ms, lead_ms)
        target_ms = now_ms + lead_ms if position.keeps_lead else now_ms
        values = {
            column: Case(None, [(column > latest_ms, target_ms)], column)
            for column in (position.column, *position.along)
        }
        where = table.id.in_(ids) & (position.column > latest_ms) & position.where
        return int(table.update(values).where(where).execute(transactions.database))


def _pull_back_waits(transactions: Transactions) -> int:
    """Let the waits from the future begin now, in their order."""
    table, database = ConversationTable, transactions.database
    is_ahead = table.waiting_since > limit_ms(transactions.now_ms())
    query = table.select(table.customer, table.id, table.waiting_since).where(is_ahead)
    query = query.order_by(table.waiting_since, table.id).limit(BATCH_ROWS)
    if not (rows := fetch_rows(transactions.reader, query)):
        return 0
    changes = 0
    with paced(), transactions.write() as now_ms:
        # A millisecond each, after those of the previous batch.
        previous = table.select(fn.MAX(table.waiting_since))
        previous_ms = previous.where(table.waiting_since <= limit_ms(now_ms)).scalar(database) or 0
        first_ms = max(now_ms - len(rows), min(previous_ms + 1, now_ms + TOLERANCE_MS - len(rows)))
        # The message writer also locks conversations in the order of their names.
        for (_, row_id, old_ms), new_ms in sorted(zip(rows, range(first_ms, 2**63), strict=False)):
            if old_ms > limit_ms(now_ms):
                changes += _move_wait(database, now_ms, row_id, old_ms, new_ms)
    return changes


def _move_wait(database: Database, now_ms: int, row_id: int, old_ms: int, new_ms: int) -> int:
    """Move a wait with the times that are compared with it. Desks get the new case version."""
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

CORE: Sequence[Position] = (
    KeyPosition("unlisted_", is_prefix=True, pattern=r'"stopped_at_ms":(\d+)'),
    KeyPosition(mail_limit.KEY_PREFIX, is_prefix=True),
    LinkedPositions("waits", _pull_back_waits, needs_trust=True),
    *(
        ColumnPosition(column, recent_by=ConversationTable.updated_at, needs_trust=True)
        for column in (ConversationTable.typed_at, ConversationTable.person_asked_at)
    ),
    ColumnPosition(WaitMarkTable.at, where=_IS_OF_RUNNING_WAIT, needs_trust=True),
    ColumnPosition(WaitMarkTable.start, where=_IS_OF_RUNNING_WAIT, needs_trust=True),
    ColumnPosition(DeliveryStateTable.at),
    ColumnPosition(LookingTable.expires_at, looking.TTL_MS),
    ColumnPosition(SsoSessionTable.check_at, sso_sessions.CHECK_INTERVAL_MS, keeps_lead=False),
    ColumnPosition(ServiceHealthTable.succeeded_at),
    ColumnPosition(ServiceHealthTable.slow_since),
    ColumnPosition(ServiceHealthTable.failing_since),
    ColumnPosition(ServiceHealthTable.failed_at, along=[ServiceHealthTable.coded_at]),
)
# Programs hold this time as their position, and miss changes when it falls. So it is lowered only
# at a start, and a small lead, such as a time zone's, is left to pass. A start that finds the
# clock before the believed date leaves it too: the status asks the operator to check and restart.
CHANGE_TIMES = ColumnPosition(ConversationTable.updated_at, DAY_MS, keeps_lead=False)


def read_newest_change(database: Database) -> int:
    return int(ConversationTable.select(fn.MAX(ConversationTable.updated_at)).scalar(database) or 0)


def _read_newest_time(database: Database) -> int:
    newest_wait = ConversationTable.select(fn.MAX(ConversationTable.waiting_since))
    return max(read_newest_change(database), int(newest_wait.scalar(database) or 0))


class PositionRepair:
    """Repairs at the start and after a set-back, and repeats that while times are ahead.

    The repeats do what had to wait for trust, and catch the times that other nodes still write.
    """

    def __init__(self, store: Store, positions: Sequence[Position]) -> None:
        self.task = PeriodicTask(
            "repair times in the future",
            self._repair,
            lambda: REPEAT_INTERVAL_S,
            is_needed=lambda: self._is_needed,
        )
        self._store = store
        self._positions = positions
        self._is_needed = True
        self._start_only: Sequence[Position] = [CHANGE_TIMES]
        self._steady_since = time.monotonic()
        self._set_backs = 0
        self._highest_ms = 0
        store.time.on_set_back(self._on_set_back)

    async def start(self) -> None:
        """Repair the keys, which components read as they start. The tables follow in `task`."""
        believed_ms = await self._store.read(believed_date.read_last_ms)
        if believed_ms > limit_ms(self._store.time.now_ms(), DAY_MS):
            self._start_only = []
        await self._apply([one for one in self._positions if isinstance(one, KeyPosition)])
        self.task.run_soon()

    def _on_set_back(self) -> None:
        self._is_needed = True
        self._set_backs += 1
        self._steady_since = time.monotonic()
        self.task.run_soon()

    def _may_apply(self, position: Position) -> bool:
        """Trust a clock that has lasted, or that was set back to this machine's time."""
        if isinstance(position, KeyPosition) or not position.needs_trust:
            return True
        is_corrected = self._set_backs > 0 and abs(self._store.time.skew_ms) <= TOLERANCE_MS
        return is_corrected or time.monotonic() >= self._steady_since + TRUST_AFTER_S

    async def _repair(self) -> None:
        store, set_backs = self._store, self._set_backs
        newest_ms = await store.read(_read_newest_time)
        self._highest_ms = max(self._highest_ms, newest_ms, store.time.highest_ms)
        changes = await self._apply([*self._positions, *self._start_only])
        self._start_only = []
        is_ahead = self._highest_ms > limit_ms(store.time.now_ms())
        self._is_needed = bool(changes) or is_ahead or set_backs != self._set_backs

    async def _apply(self, positions: Sequence[Position]) -> int:
        total = 0
        for position in positions:
            while self._store.time.now_ms() >= EARLIEST_MS and self._may_apply(position):
                changes = await self._store.write(pull_back, position)
                total += changes
                if changes < BATCH_ROWS:
                    break
        if total:
            log.info("pulled %d stored times back from the future", total)
        return total
