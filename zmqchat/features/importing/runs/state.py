"""The latest run of the cluster. Its row is also the lease that allows only one run at a time."""

import enum
import os
import secrets
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.importing.format.report import ImportReport
from zmqchat.features.importing.sources.request import ImportRequest
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import TimeColumn
from zmqchat.store.jobs import stored_times
from zmqchat.store.models.imports import ImportRunTable

RUN_LEASE_MS = 30_000
MAX_ERROR_CHARS = 1500
_LEASE = TimeColumn(ImportRunTable.renewed_at)  # repaired here: a command needs no node


class RunState(enum.StrEnum):
    """A run is `interrupted` if its process ended without a result."""

    RUNNING = "running"
    STOPPING = "stopping"
    DONE = "done"
    STOPPED = "stopped"
    INTERRUPTED = "interrupted"
    FAILED = "failed"


ACTIVE = (RunState.RUNNING, RunState.STOPPING)


class ImportRun(msgspec.Struct, frozen=True, rename="camel"):
    """An import or a dry run. `node` is empty if a command started it."""

    id: str
    state: RunState
    request: ImportRequest
    node: str
    started_at: int
    updated_at: int
    report: ImportReport
    error: str | None = None


class ImportRunning(Refused):
    """Another run holds the lease."""

    def __init__(self, run: ImportRun) -> None:
        super().__init__(ErrorCode.SETTING_CONFLICT)
        place = f"on node {run.node}" if run.node else "as a command"
        self.args = (f"another import ({run.request.source}) is running {place}",)


def read(database: Database, now_ms: int) -> ImportRun | None:
    row = ImportRunTable.select().first(database)
    if row is None:
        return None
    state = RunState(row.state)
    if state in ACTIVE and (now_ms > row.renewed_at + RUN_LEASE_MS or _has_exited(row.process)):
        state = RunState.INTERRUPTED
    run = _decode(row.summary)
    return replace(run, state=state, updated_at=row.renewed_at, error=row.details)


def begin(transactions: Transactions, request: ImportRequest, actor: str) -> ImportRun:
    """Replace the previous run, or raise `Refused`."""
    stored_times.repair(transactions, _LEASE)
    database = transactions.database
    with transactions.serialized() as now_ms:
        _delete_ended(database, now_ms)
        run = ImportRun(
            id=secrets.token_hex(16),
            state=RunState.RUNNING,
            request=request.without_secrets(),
            node=transactions.node,
            started_at=now_ms,
            updated_at=now_ms,
            report=ImportReport(dry_run=request.dry_run),
        )
        values = _progress_columns(run, now_ms)
        ImportRunTable.insert(holder=run.id, state=run.state.value, **values).execute(database)
        detail = f"{request.source}, dry run" if request.dry_run else request.source
        audit_log.add(transactions, now_ms, AuditEntry("import_started", actor, detail=detail))
    return run


def renew(transactions: Transactions, run: ImportRun) -> bool:
    """Store the progress. Return False if the run must stop, or was replaced."""
    database = transactions.database
    with transactions.serialized() as now_ms:
        _update_active(database, run, **_progress_columns(run, now_ms))
        is_running = ImportRunTable.state == RunState.RUNNING.value
        query = ImportRunTable.select().where(is_running, ImportRunTable.holder == run.id)
        return bool(query.exists(database))


def finish(transactions: Transactions, run: ImportRun, actor: str) -> None:
    """Store the result, and release the lease."""
    error = run.error and transactions.mask(run.error)[:MAX_ERROR_CHARS]
    with transactions.serialized() as now_ms:
        values = _progress_columns(run, now_ms)
        _update_active(transactions.database, run, state=run.state.value, details=error, **values)
        if not run.request.dry_run:
            detail = f"{run.request.source}, {run.state}, messages: {run.report.added.messages}"
            audit_log.add(transactions, now_ms, AuditEntry("import_ended", actor, detail=detail))


def abandon(transactions: Transactions, run: ImportRun) -> None:
    """Release the lease of a run whose process has ended, unless it stored a result."""
    with transactions.serialized():
        _update_active(transactions.database, run, state=RunState.INTERRUPTED.value)


def request_stop(transactions: Transactions) -> ImportRun | None:
    stored_times.repair(transactions, _LEASE)
    database = transactions.database
    with transactions.serialized() as now_ms:
        if run := read(database, now_ms):
            _update_active(database, run, state=RunState.STOPPING.value)
        return read(database, now_ms)


def clear(transactions: Transactions) -> None:
    with transactions.serialized() as now_ms:
        _delete_ended(transactions.database, now_ms)


def _delete_ended(database: Database, now_ms: int) -> None:
    if (run := read(database, now_ms)) and run.state in ACTIVE:
        raise ImportRunning(run)
    ImportRunTable.delete().execute(database)


def _update_active(database: Database, run: ImportRun, **values: Any) -> None:
    is_active = ImportRunTable.state.in_([state.value for state in ACTIVE])
    query = ImportRunTable.update(**values).where(is_active, ImportRunTable.holder == run.id)
    query.execute(database)


def _progress_columns(run: ImportRun, now_ms: int) -> dict[str, object]:
    return {
        "renewed_at": now_ms,
        "process": f"{os.getpid()} {_pid_namespace()}",
        "summary": msgspec.json.encode(replace(run, error=None)).decode(),
    }


def _decode(text: str) -> ImportRun:
    """Earlier releases stored the site beside the request."""
    summary = msgspec.json.decode(text)
    summary["request"].setdefault("site", summary.get("site", ""))
    return msgspec.convert(summary, ImportRun)


def _pid_namespace() -> str:
    """Identify the machine or container in which process ids are valid; empty if unknown."""
    try:
        boot = Path("/proc/sys/kernel/random/boot_id").read_text(encoding="ascii").strip()
        return f"{boot} {Path('/proc/self/ns/pid').readlink()}"
    except OSError:
        return ""


def _has_exited(process: str) -> bool:
    """Whether a process is known to be gone, so that the next run need not wait for its lease."""
    pid, _, namespace = process.partition(" ")
    if not namespace or namespace != _pid_namespace():
        return False
    try:
        os.kill(int(pid), 0)
    except OSError as error:
        return isinstance(error, ProcessLookupError)
    return False
