"""What all steps of one import share."""

import contextlib
import time
from collections.abc import Callable, Iterator

from zmqchat.config import Config
from zmqchat.features.importing.format.report import ImportReport
from zmqchat.features.importing.format.source import Source
from zmqchat.features.importing.loading.keys import Keys
from zmqchat.store.db.erased_names import find_erasure_time
from zmqchat.store.db.transactions import Transactions


class Context:
    """The source, the target and the report of an import."""

    def __init__(
        self,
        transactions: Transactions,
        config: Config,
        source: Source,
        report: ImportReport,
        on_progress: Callable[[ImportReport], None],
    ) -> None:
        self.transactions = transactions
        self.database = transactions.database
        self.config = config
        self.desk = config.support.account
        self.source = source
        self.report = report
        self.keys = Keys(transactions, source.identity)
        self.pending_names: set[str] = set()  # of the customers who are not stored yet
        self.previewed_users: set[str] = set()  # the site users to whom a dry run gave a history
        self._on_progress = on_progress
        self._clock_offset_ms = transactions.now_ms() - time.monotonic() * 1000
        self._next_turn = 0.0

    def now_ms(self) -> int:
        return int(self._clock_offset_ms + time.monotonic() * 1000)

    def report_progress(self) -> None:
        """Call this outside transactions. It raises if the import must stop."""
        self._on_progress(self.report)

    @contextlib.contextmanager
    def turn(self) -> Iterator[None]:
        """Surround a transaction, so that the database is free at least half of the time."""
        self.report_progress()
        time.sleep(max(0, self._next_turn - time.monotonic()))
        started = time.monotonic()
        yield
        self._next_turn = 2 * time.monotonic() - started

    def is_erased(self, name: str) -> bool:
        """Also true for a site user who has returned: an import must not bring her past back."""
        return find_erasure_time(self.database, self.transactions.erased_names.hash_name(name)) > 0
