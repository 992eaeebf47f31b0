"""Executes a run in its own process: the command, or a child of a node."""

import logging
import os
import signal
import sqlite3
import sys
from collections.abc import Callable

import msgspec
from msgspec.structs import replace

from zmqchat.errors import StartError, ZmqchatError
from zmqchat.features.importing.format.report import ImportReport
from zmqchat.features.importing.loading.load import load
from zmqchat.features.importing.runs import state
from zmqchat.features.importing.runs.heartbeat import RunHeartbeat
from zmqchat.features.importing.runs.job import ImportJob
from zmqchat.features.importing.runs.state import ImportRun, RunState
from zmqchat.features.importing.sources.choice import make_source
from zmqchat.file_access import describe_os_error
from zmqchat.log import configure_logging
from zmqchat.process import exit_with_parent
from zmqchat.store.db.transactions import open_database

log = logging.getLogger(__name__)

_NICENESS = 5  # only slightly below the nodes, which wait for its locks

ShowProgress = Callable[[ImportReport], None]


def execute(job: ImportJob, show: ShowProgress = lambda _: None) -> ImportRun:
    """Return the ended run. Lowers this process's priority, and handles its signals."""
    os.nice(_NICENESS)
    signal.signal(signal.SIGTSTP, signal.SIG_IGN)  # Ctrl-Z in a transaction would block the chat
    heartbeat = RunHeartbeat(job.run)
    try:
        run = replace(job.run, state=RunState.DONE, report=_load(job, heartbeat, show))
    except (KeyboardInterrupt, Exception) as error:  # noqa: BLE001 - becomes the result
        # A driver that is interrupted in a query may raise a different error.
        if heartbeat.must_stop or isinstance(error, KeyboardInterrupt):
            run = replace(heartbeat.run, state=RunState.STOPPED)
        else:
            text = _describe(error).encode(errors="replace").decode()
            run = replace(heartbeat.run, state=RunState.FAILED, error=text)
    _store_result(job, run)
    return run


def _load(job: ImportJob, heartbeat: RunHeartbeat, show: ShowProgress) -> ImportReport:
    def on_progress(report: ImportReport) -> None:
        heartbeat.on_progress(report)
        show(report)

    config, dry_run = job.config, job.request.dry_run
    with open_database(config.database) as transactions, heartbeat.running(transactions):
        transactions.node = job.run.node
        on_progress(job.run.report)
        source = make_source(job.request, job.access, config, transactions)
        try:
            return load(transactions, config, source, dry_run=dry_run, on_progress=on_progress)
        except sqlite3.OperationalError as error:
            if error.sqlite_errorcode != sqlite3.SQLITE_FULL:
                raise
            text = "the disk of the database or of the temporary files (TMPDIR) is full"
            raise ZmqchatError(text) from error


def _describe(error: Exception) -> str:
    if isinstance(error, ZmqchatError):
        return str(error)
    if isinstance(error, OSError):
        return (f"{error.filename}: " if error.filename else "") + describe_os_error(error)
    log.error("the import failed unexpectedly", exc_info=error)
    return f"internal error ({type(error).__name__}); see the log"


def _store_result(job: ImportJob, run: ImportRun) -> None:
    try:
        with open_database(job.config.database, masking=job.config.masking) as transactions:
            transactions.node = run.node
            state.finish(transactions, run, job.actor)
    except StartError as error:
        log.warning("cannot store the import's result, it will appear as interrupted: %s", error)


def _run_as_child(parent: int) -> int:
    exit_with_parent(parent)
    job = msgspec.json.decode(sys.stdin.buffer.read(), type=ImportJob)
    json_node = job.run.node if job.config.log.format == "json" else None
    configure_logging(level=logging.WARNING, json_node=json_node)
    return 0 if execute(job).state is RunState.DONE else 1


if __name__ == "__main__":
    sys.exit(_run_as_child(int(sys.argv[1])))
