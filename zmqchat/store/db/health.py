"""The health record of each outside service: its last success, and its last failure.

A service has *stages*, which fail and recover separately. A probe, which connects but delivers
nothing, proves only the connection: a webhook that answers every event with 500 stays failing.
Likewise, an accepted request does not prove its outcome: WhatsApp can refuse the message later.
"""

import asyncio
import contextlib
import enum
import re
import time
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from peewee import Node, fn

from zmqchat.errors import StartError, StoreUnavailable
from zmqchat.protocol.names import one_line
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health_causes import Cause, CodedCause
from zmqchat.store.db.prepared import PreparedQuery, update_row
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import ServiceHealthTable
from zmqchat.tasks import Tasks

SLOW_MS = 4000  # an attempt that takes longer is slow
MAX_CAUSE_CHARS = 250
MAX_ITEM_CHARS = 255
WRITE_INTERVAL_S = 1.0

_EMAIL_ADDRESS = re.compile(r"[^\s<>]+@[^\s<>]+")
_URL = re.compile(
    r"(?!(?<=\bs3:)[^\s@?#]+(?:\s|$))"  # the path of a bucket is its name, and no secret
    r"(https?://)(?:[^\s/]*@)?([^\s/?#]+)\S*?(?=[:,;]?(?:\s|$))"
)


class ServiceKind(enum.StrEnum):
    """A kind of service. The comments describe the ``item`` of its `ServiceId`."""

    MAIL = "mail"  # sending; the id of a mailbox, or "" for the server in ``mail``
    MAILBOX = "mailbox"  # receiving; the id in the settings
    SENDER_CHECK = "sender_check"  # the id of a mailbox
    MESSENGER = "messenger"  # receiving; the id in the settings
    MESSENGER_OUT = "messenger_out"  # sending; the same id
    WEBHOOK = "webhook"  # the receiver name in the event queue
    PUSH = "push"  # the host and port of the push service, as in the devices' endpoints
    GROUP_CHAT = "group_chat"  # the id in the settings
    SSO = "sso"
    JOB = "job"  # the name of a timed job
    MODEL = "model"  # the name of the node that runs the suggestion model
    CERTIFICATE = "certificate"
    TLS = "tls"  # the name of a node whose certificate file expires
    DISK = "disk"  # the one with the SQLite database
    DATABASE = "database"  # it went back in time; see `epochs`
    DATE = "date"  # the clock is doubted; see `believed_date`
    DATABASE_MEMBERS = "database_members"  # see `members`
    NODE_DISK = "node_disk"  # the name of a node that uses a database server
    BACKUP = "backup"  # see `backup_health`
    FILE_STORE = "file_store"  # the bucket of ``files.store``
    MOVED_FILES = "moved_files"  # the name of a node that has found an object missing or damaged
    HEARTBEAT = "heartbeat"  # the outside monitor
    MACHINE = "machine"  # the name of its node; see `machines`


# These have no settings card, and are listed only while they fail.
INTERNAL_KINDS = (
    ServiceKind.JOB,
    ServiceKind.MODEL,
    ServiceKind.CERTIFICATE,
    ServiceKind.TLS,
    ServiceKind.DISK,
    ServiceKind.DATABASE_MEMBERS,
    ServiceKind.NODE_DISK,
    ServiceKind.MOVED_FILES,
    ServiceKind.HEARTBEAT,
    ServiceKind.SENDER_CHECK,
)
# The receiving side of a channel. Each is named like the section of its card.
RECEIVING_KINDS = (ServiceKind.MAILBOX, ServiceKind.MESSENGER)


class ServiceId(NamedTuple):
    """Identifies a service."""

    kind: str
    item: str = ""


class Stage(enum.StrEnum):
    """The part of an attempt that a result concerns."""

    CONNECTION = "connection"  # everything that a probe tries
    DELIVERY = "delivery"
    OUTCOME = "outcome"  # what the service reports after it has accepted a delivery


class HealthRecord(NamedTuple):
    """The results of one stage; see `ServiceHealthTable`."""

    fingerprint: str = ""
    succeeded_at: int | None = None
    duration_ms: int | None = None
    slow_since: int | None = None
    failed_at: int | None = None
    failing_since: int | None = None
    cause: str = ""
    cause_code: str = ""

    @property
    def attempted_at(self) -> int:
        """The time of the last result, or 0 without one."""
        return max(self.succeeded_at or 0, self.failed_at or 0)


class _Result(NamedTuple):
    service: ServiceId
    stage: Stage
    fingerprint: str
    cause: Cause | None  # None after a success
    duration_s: float | None  # None if the result only ends a failure
    ended_at: float  # monotonic time


def clean_cause(text: str) -> str:
    """Return one short line without e-mail addresses, and without the paths of URLs.

    >>> clean_cause("550 <ann@example.com>:  see https://example.com/hooks/secret?key=1: no")
    '550 <[address]>: see https://example.com: no'
    """
    line = one_line(text[:2000].encode(errors="replace").decode())
    line = _EMAIL_ADDRESS.sub("[address]", _URL.sub(r"\1\2", line))
    return line[:MAX_CAUSE_CHARS] or "no response"


class Attempt:
    """One use of a service. End it with one method, or with none if the service was not asked."""

    def __init__(
        self, service: ServiceId, fingerprint: str, add: Callable[[_Result], None]
    ) -> None:
        self._service = service
        self._fingerprint = fingerprint
        self._add = add
        self._started_at = time.monotonic()

    def succeeded(self) -> None:
        """The service accepted a delivery or a test, or confirmed a sign-in."""
        self._end(Stage.CONNECTION, None, is_timed=False)
        self._end(Stage.DELIVERY, None)

    def failed(self, cause: Cause) -> None:
        """The service failed in a step that a probe does not try. Only `succeeded` ends this."""
        self._end(Stage.DELIVERY, cause)

    def reached(self) -> None:
        """A probe succeeded."""
        self._end(Stage.CONNECTION, None)

    def unreachable(self, cause: Cause) -> None:
        """The service failed in a step that a probe tries too, such as connecting or logging in."""
        self._end(Stage.CONNECTION, cause)

    def _end(self, stage: Stage, cause: Cause | None, *, is_timed: bool = True) -> None:
        now = time.monotonic()
        duration_s = now - self._started_at if is_timed else None
        self._add(_Result(self._service, stage, self._fingerprint, cause, duration_s, now))


class HealthRecorder:
    """Collects results in memory, and stores the latest ones at most once per second."""

    def __init__(self, write: Callable[..., Awaitable[None]]) -> None:
        self.fingerprints: Mapping[ServiceId, str] = {}  # of each service's current settings
        self._write = write
        self._pending: dict[tuple[ServiceId, Stage, bool, bool], _Result] = {}
        self._working_jobs: set[str] = set()
        self._write_lock = asyncio.Lock()
        self._tasks = Tasks()
        self._write_task: asyncio.Task[None] | None = None

    def begin(self, kind: str, item: str = "") -> Attempt:
        """Start timing an attempt. Call this right before contacting the service."""
        service = ServiceId(str(kind), item[:MAX_ITEM_CHARS])
        return Attempt(service, self.fingerprints.get(service, ""), self._add)

    def job_ended(self, name: str, error: Exception | None) -> None:
        """Record a run of a background job. Of consecutive successes, only the first counts."""
        if error is not None:
            self._working_jobs.discard(name)
            # An unexpected error's message may quote a customer, so it is left to the log.
            cause = str(error) if isinstance(error, StartError) else type(error).__name__
            self.begin(ServiceKind.JOB, name).failed(cause)
        elif name not in self._working_jobs:
            self._working_jobs.add(name)
            self.begin(ServiceKind.JOB, name).succeeded()

    def _add(self, result: _Result) -> None:
        if result.fingerprint != self.fingerprints.get(result.service, ""):
            return  # the settings changed during the attempt
        outcome = (result.cause is None, result.duration_s is None)
        self._pending[result.service, result.stage, *outcome] = result
        if self._write_task is None or self._write_task.done():
            self._write_task = self._tasks.spawn(self._write_while_pending())

    async def _write_while_pending(self) -> None:
        while self._pending:
            with contextlib.suppress(StoreUnavailable):  # other tasks log the outage
                await self.flush()
            await asyncio.sleep(WRITE_INTERVAL_S)

    async def flush(self) -> None:
        """Store the collected results now."""
        async with self._write_lock:
            results, self._pending = self._pending, {}
            if not results:
                return
            try:
                await self._write(_store_results, list(results.values()))
            except BaseException:
                self._pending = results | self._pending
                raise

    async def close(self, timeout_s: float) -> None:
        """Store the remaining results, unless the database does not respond in time."""
        await self._tasks.cancel()
        with contextlib.suppress(StoreUnavailable, TimeoutError):
            async with asyncio.timeout(timeout_s):
                await self.flush()


def _store_results(transactions: Transactions, results: Sequence[_Result]) -> None:
    # Only jobs that have failed get a row, so that an idle cluster writes nothing.
    recorded = {result.service for result in results if result.cause is not None}
    if any(result.service.kind in INTERNAL_KINDS for result in results):
        recorded |= {service for service, _ in read(transactions.reader)}
    results = [
        result
        for result in results
        if result.service.kind not in INTERNAL_KINDS or result.service in recorded
    ]
    if not results:
        return
    # All nodes lock the rows in the same order.
    in_order = sorted(results, key=lambda result: (result.service, result.stage, result.ended_at))
    with transactions.write() as now_ms:
        now = time.monotonic()
        for result in in_order:
            _store(transactions.database, result, now_ms - int((now - result.ended_at) * 1000))


def store_result(
    transactions: Transactions, service: ServiceId, stage: Stage, cause: Cause | None
) -> None:
    """Store a result at once, for commands. ``cause`` is None after a success."""
    with transactions.write() as now_ms:
        _store(transactions.database, _Result(service, stage, "", cause, 0, 0), now_ms)


def fail_outcome(
    database: Database, service: ServiceId, fingerprint: str, cause: Cause, now_ms: int
) -> None:
    """Store a failure in the open transaction of its report. Only `recover_outcome` ends it.

    `HealthRecorder` would delay the write, so the results of two nodes could change their order.
    """
    _store(database, _Result(service, Stage.OUTCOME, fingerprint, cause, None, 0), now_ms)


def recover_outcome(database: Database, service: ServiceId) -> None:
    """End a failure in an open transaction. Without one, this neither writes nor locks."""
    for (row_id,) in _select_failing_outcome(database, str(service.kind), service.item):
        update_row(database, ServiceHealthTable, row_id, {"failing_since": None})


@PreparedQuery
def _select_failing_outcome(kind: str, item: str) -> Any:
    table = ServiceHealthTable
    row = _matches(ServiceId(kind, item), Stage.OUTCOME)
    return table.select(table.id).where(row, table.failing_since > 0)


def _store(database: Database, result: _Result, at_ms: int) -> None:
    table, row = ServiceHealthTable, _matches(result.service, result.stage)
    empty = HealthRecord(result.fingerprint)._asdict()
    stored = _select_stored(database, result.service.kind, result.service.item, result.stage.value)
    fingerprint, slow_since, row_id = stored[0] if stored else (None, None, 0)
    if not stored:
        insert = table.insert(**result.service._asdict(), stage=result.stage.value, **empty)
        insert.on_conflict_ignore().execute(database)
    elif fingerprint != result.fingerprint:
        table.update(empty).where(row).execute(database)
    values = _changed_values(result, at_ms)
    if stored and not any(isinstance(value, Node) for value in values.values()):
        update_row(database, table, row_id, values)  # the usual success, as a prepared query
    else:
        table.update(values).where(row).execute(database)
    was_slow = slow_since is not None
    if result.stage is Stage.CONNECTION and was_slow and values.get("slow_since", 0) is None:
        # Slow connections explain the slow deliveries, so there is no need to wait for the next.
        delivery = _matches(result.service, Stage.DELIVERY)
        table.update(slow_since=None).where(delivery).execute(database)


@PreparedQuery
def _select_stored(kind: str, item: str, stage: str) -> Any:
    table = ServiceHealthTable
    query = table.select(table.fingerprint, table.slow_since, table.id)
    return query.where(table.kind == kind, table.item == item, table.stage == stage)


def _changed_values(result: _Result, at_ms: int) -> dict[str, Any]:
    table = ServiceHealthTable
    if result.cause is not None:
        return {
            "failed_at": at_ms,
            "failing_since": fn.COALESCE(table.failing_since, at_ms),
            "cause": clean_cause(str(result.cause)),
            "cause_code": str(result.cause.code) if isinstance(result.cause, CodedCause) else "",
        }
    if result.duration_s is None:
        return {"failing_since": None}
    duration_ms = round(result.duration_s * 1000)
    return {
        "succeeded_at": at_ms,
        "duration_ms": duration_ms,
        "slow_since": fn.COALESCE(table.slow_since, at_ms) if duration_ms > SLOW_MS else None,
        "failing_since": None,
    }


def _matches(service: ServiceId, stage: Stage) -> Any:
    table = ServiceHealthTable
    return (
        (table.kind == service.kind) & (table.item == service.item) & (table.stage == stage.value)
    )


def list_failing_fingerprints(database: Database, service: ServiceId) -> list[str]:
    """Return the fingerprint of the settings of each stage that is failing."""
    rows = _select_failing(database)
    return [fingerprint for kind, item, fingerprint in rows if ServiceId(kind, item) == service]


@PreparedQuery
def _select_failing() -> Any:
    table = ServiceHealthTable
    return table.select(table.kind, table.item, table.fingerprint).where(table.failing_since > 0)


def read(database: Database) -> dict[tuple[ServiceId, str], HealthRecord]:
    """Return all records, keyed by service and `Stage`."""
    records = {}
    for kind, item, stage, *values in _select_all(database):
        record = HealthRecord(*values)
        records[ServiceId(kind, item), stage] = record._replace(cause_code=record.cause_code or "")
    return records


@PreparedQuery
def _select_all() -> Any:
    table = ServiceHealthTable
    columns = [getattr(table, name) for name in HealthRecord._fields]
    return table.select(table.kind, table.item, table.stage, *columns)


def delete(transactions: Transactions, services: Iterable[ServiceId]) -> None:
    with transactions.write():
        for service in sorted(services):
            for stage in Stage:
                query = ServiceHealthTable.delete().where(_matches(service, stage))
                query.execute(transactions.database)
