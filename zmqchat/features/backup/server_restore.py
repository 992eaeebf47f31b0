"""Replaces the rows of a database server: in one transaction if that fits, otherwise in steps.

A restore in steps passes through these states, and can be killed in each:

=============  ====  ==========  ============  ===================  ======================
State          Mark  Carry-over  Tables        Nodes and backups    The next restore reads
=============  ====  ==========  ============  ===================  ======================
saving         no    partial     old           work                 the tables
half restored  yes   complete    incomplete    refuse the database  the saved carry-over
restored       no    outdated    the backup's  work                 the tables
=============  ====  ==========  ============  ===================  ======================

One commit sets the mark, and one removes it. A repeat empties the tables again, so it needs nothing
from the first machine, and may restore another backup.
"""

import contextlib
import itertools
import secrets
import sqlite3
from collections.abc import Mapping

import peewee

from zmqchat.errors import StartError
from zmqchat.features.backup import carryover, table_copy
from zmqchat.features.backup.damage import ROWS_STUCK, DamagedDatabaseError, find_damage
from zmqchat.store.db import key_values, migrate, write_counters
from zmqchat.store.db.dialects.base import Database, Dialect, error_text
from zmqchat.store.db.transactions import ProgressCallback

MIN_LIMIT_BYTES = 1024 * 1024  # a step holds at least one chunk of a file
# A server may count a step's rows and also its statement, which has them in hex.
_STEPS_PER_LIMIT = 8
_NO_LIMIT = 2**62
# Galera reports its limits with error codes that have other causes too.
_TOO_LARGE_TEXTS = (
    "Maximum writeset size exceeded",
    "wsrep_max_ws_rows exceeded",
    "Message too long",
    "(1197)",  # max_binlog_cache_size
    "(1206)",  # too many row locks
    "(1534)",  # MySQL reports max_binlog_cache_size like this in the middle of a statement
    "(3100)",  # Group Replication has rejected the commit
    "(3231)",  # its write set is too large
)


class ServerRestore:
    """Copies ``source`` to ``target``, which the caller has locked. Both must be connected."""

    def __init__(
        self, source: Database, dialect: Dialect, target: Database, report: ProgressCallback
    ) -> None:
        self._source = source
        self._dialect = dialect
        self._target = target
        self._report = report
        self._errors: tuple[type[Exception], ...] = (peewee.PeeweeException, *dialect.errors)
        self._variables = dict(target.execute_sql("SHOW VARIABLES"))
        self._limit_bytes = _find_limit(self._variables)

    def run(self) -> None:
        if not migrate.is_half_restored(self._target):
            carryover.delete_saved(self._target)
            if self._may_fit() and self._try_one_transaction():
                return
            self._require_room_for_a_step()
            table_copy.scan_tables(self._target)  # no step can be rolled back
            carryover.save(self._dialect, self._target)
            self._mark()
        self._replace_in_steps()
        carryover.delete_saved(self._target)

    def _may_fit(self) -> bool:
        """Avoid a hopeless attempt. Only the server knows the exact size of a transaction."""
        if self._limit_bytes == _NO_LIMIT:
            return True
        sizes = table_copy.measure_batches(self._source)
        if self._variables["binlog_row_image"] == "FULL":  # deleted rows count too
            sizes = itertools.chain(sizes, table_copy.measure_batches(self._target))
        return all(total <= self._limit_bytes for total in itertools.accumulate(sizes))

    def _try_one_transaction(self) -> bool:
        """Return False if it was too large, and has been rolled back."""
        try:
            with self._target.atomic():
                table_copy.replace_rows(
                    self._source, self._target, self._report, contextlib.nullcontext
                )
                migrate.forget_newer_migrations(self._target)
        except self._errors as error:
            if not any(text in error_text(error) for text in _TOO_LARGE_TEXTS):
                raise
            return False
        return True

    def _require_room_for_a_step(self) -> None:
        if self._limit_bytes < MIN_LIMIT_BYTES:
            raise StartError(
                f"database {self._dialect.location}: the server limits a transaction to"
                f" {self._limit_bytes} bytes; expected at least {MIN_LIMIT_BYTES}."
                " Nothing was changed"
            )

    def _mark(self) -> None:
        with self._target.atomic():
            carryover.save_names(self._dialect, self._target)
            migrate.mark_half_restored(self._target)
            # A node may still run: cut off, or on another member. This ends its writes.
            key_values.put(self._target, key_values.DATABASE_EPOCH, secrets.token_hex(8))
            write_counters.delete_outdated(self._target)

    def _replace_in_steps(self) -> None:
        target = self._target
        step_bytes = min(table_copy.BATCH_BYTES, self._limit_bytes // _STEPS_PER_LIMIT)
        errors: tuple[type[Exception], ...] = (*self._errors, OSError, sqlite3.Error)
        try:
            table_copy.replace_rows(self._source, target, self._report, target.atomic, step_bytes)
            with target.atomic():
                carryover.delete_names(target)
                migrate.forget_newer_migrations(target)
                migrate.mark_restored(target)
        except errors as error:
            if damage := find_damage(error):
                state = "the database is half restored"
                raise DamagedDatabaseError(self._dialect, ROWS_STUCK, damage, state) from error
            cause = self._dialect.explain(error)
            raise StartError(f"{cause}; {migrate.HalfRestoredError(self._dialect)}") from error


def _find_limit(variables: Mapping[str, str]) -> int:
    """Return the size of the largest transaction, in bytes."""
    applies = {
        "wsrep_max_ws_size": variables.get("wsrep_on") == "ON",
        "group_replication_transaction_size_limit": variables.get("group_replication_group_name"),
        "max_binlog_cache_size": variables["log_bin"] == "ON",
    }
    limits = [int(variables[name]) for name, is_used in applies.items() if is_used]
    return min([_NO_LIMIT, *filter(None, limits)])  # 0 turns a limit off
