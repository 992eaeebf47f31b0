"""Counts the work in this process. Unlike a time, the count is the same on a busy machine."""

import collections
import contextlib
import sqlite3
import sys
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field
from types import CodeType
from typing import Any
from unittest import mock

_STEPS_PER_CALL = 50
_TOOL = sys.monitoring.PROFILER_ID


@dataclass
class Work:
    """Statements, their steps in SQLite's virtual machine, and calls of Python functions."""

    queries: int = 0
    calls: int = 0  # only within `Meter.counting_calls`
    steps: collections.Counter[str] = field(default_factory=collections.Counter)


class Meter:
    """Adds up the work of several connections."""

    def __init__(self) -> None:
        self._work = Work()
        self._lock = threading.Lock()

    def take(self) -> Work:
        """Return the work since the last call."""
        with self._lock:
            work = self._work
            self._work = Work()
        return work

    @contextlib.contextmanager
    def counting_calls(self) -> Iterator[None]:
        """Also count in all threads how often a function starts, or a generator resumes."""

        def on_call(code: CodeType, _offset: int) -> None:
            if code.co_filename != __file__:
                self._work.calls += 1

        events = sys.monitoring.events
        sys.monitoring.use_tool_id(_TOOL, "calls")
        try:
            for event in (events.PY_START, events.PY_RESUME):
                sys.monitoring.register_callback(_TOOL, event, on_call)
            sys.monitoring.set_events(_TOOL, events.PY_START | events.PY_RESUME)
            yield
        finally:
            sys.monitoring.free_tool_id(_TOOL)

    def watch(self, connection: sqlite3.Connection) -> None:
        running = ""

        def on_statement(sql: str) -> None:
            nonlocal running
            # Leave out what SQLite runs by itself, and the set-up of connections.
            if not sql.startswith(("--", "PRAGMA")):
                running = sql
                with self._lock:
                    self._work.queries += 1

        def on_progress() -> None:
            with self._lock:
                self._work.steps[running] += _STEPS_PER_CALL

        connection.execute("SELECT 1 FROM sqlite_master").fetchall()  # loads the schema, uncounted
        connection.set_trace_callback(on_statement)
        connection.set_progress_handler(on_progress, _STEPS_PER_CALL)


@contextlib.contextmanager
def metered() -> Iterator[Meter]:
    """Watch the connections that are opened in the block."""
    meter = Meter()
    connect = sqlite3.connect

    def connect_and_watch(*arguments: Any, **options: Any) -> sqlite3.Connection:
        connection: sqlite3.Connection = connect(*arguments, **options)
        meter.watch(connection)
        return connection

    with mock.patch.object(sqlite3, "connect", connect_and_watch):
        yield meter
