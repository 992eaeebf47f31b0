"""Renews a run's lease, publishes its progress, and stops it on request."""

import asyncio
import contextlib
import math
import signal
import threading
import time
from collections.abc import Iterator

from msgspec.structs import replace

from zmqchat.features.importing.format.report import ImportReport
from zmqchat.features.importing.runs import state
from zmqchat.store.db.transactions import Transactions

PROGRESS_INTERVAL_S = 1.0
STALLED_AFTER_S = 2.0


class RunHeartbeat:
    """Raises `KeyboardInterrupt` in the main thread when the run must stop.

    The main thread renews the lease between its transactions, so a process that was suspended
    notices a lost lease before it continues. A second thread renews it only while the main thread
    is blocked: otherwise it would hold the write lock while it waits for the GIL.
    """

    _transactions: Transactions

    def __init__(self, run: state.ImportRun) -> None:
        self.run = run
        self.must_stop = False
        self._renewed_at = -math.inf
        self._ended = threading.Event()

    def on_progress(self, report: ImportReport) -> None:
        self.run = replace(self.run, report=report)
        self._renew_after(PROGRESS_INTERVAL_S)
        if self.must_stop:
            raise KeyboardInterrupt

    @contextlib.contextmanager
    def running(self, transactions: Transactions) -> Iterator[None]:
        self._transactions = transactions
        signal.signal(signal.SIGTERM, self._on_signal)
        if signal.getsignal(signal.SIGINT) is not signal.SIG_IGN:
            signal.signal(signal.SIGINT, self._on_signal)
        thread = threading.Thread(target=self._renew_while_blocked, name="import", daemon=True)
        thread.start()
        try:
            yield
        finally:
            self._ended.set()
            thread.join()

    def _on_signal(self, *_: object) -> None:
        """Leave a source's event loop intact: `on_progress` stops the run soon afterwards."""
        if not self._ended.is_set():
            self.must_stop = True
            if not _is_in_event_loop():
                raise KeyboardInterrupt

    def _renew_after(self, interval_s: float) -> None:
        if (now := time.monotonic()) >= self._renewed_at + interval_s:
            if not state.renew(self._transactions, self.run):
                self.must_stop = True
            self._renewed_at = now

    def _renew_while_blocked(self) -> None:
        while not self._ended.wait(PROGRESS_INTERVAL_S):
            was_stopping = self.must_stop
            with contextlib.suppress(Exception):  # the main thread reports a lasting outage
                self._renew_after(STALLED_AFTER_S)
            if self.must_stop and not was_stopping:
                signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGTERM)


def _is_in_event_loop() -> bool:
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True
