"""Imports a source: each history is staged, planned, and then stored together with others.

A record is stored in the same transaction as its key. An import can therefore be killed at any
moment, and the next one adds exactly what is missing. A dry run only omits the transactions.
"""

import contextlib
import functools
from collections.abc import Callable

import peewee

from zmqchat.config import Config
from zmqchat.features.email.corrections import merged_senders
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.report import ImportReport
from zmqchat.features.importing.format.source import Catalog, History, Source
from zmqchat.features.importing.loading import keys, staging, writing
from zmqchat.features.importing.loading.agents import Agents
from zmqchat.features.importing.loading.attachments import Attachments
from zmqchat.features.importing.loading.catalog import (
    Labels,
    load_notice_obstacles,
    load_replies,
    load_sections,
    load_unsubscribed,
)
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.importing.loading.conversion import Lookups
from zmqchat.features.importing.loading.counting import count_left_out, count_part
from zmqchat.features.importing.loading.plan import Plan
from zmqchat.features.importing.loading.profiles import (
    Profile,
    display_name,
    for_site_user,
    read_profile,
)
from zmqchat.features.importing.loading.rows import Conflict
from zmqchat.features.importing.loading.site_users import find_target
from zmqchat.features.importing.loading.staging import StagedHistory
from zmqchat.features.importing.loading.targets import find_customer
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.sqlite_checkpoints import bulk_mode
from zmqchat.store.db.transactions import Transactions

BATCH_ROWS = 300
BATCH_MS = 2000  # a slow source must not hold back what it has delivered
MAX_ATTEMPTS = 5
_CUSTOMER_ROWS = 2
# Statement journals and 32 MB of pages stay in memory. Checkpoints still come before a node's.
_PRAGMAS = {"temp_store": "MEMORY", "cache_size": -32_000, "wal_autocheckpoint": 600}
_LOCK_ERRORS = ((1205,), (1213,))  # of a database server: a timeout, a deadlock


def load(
    transactions: Transactions,
    config: Config,
    source: Source,
    *,
    dry_run: bool = False,
    on_progress: Callable[[ImportReport], None] = lambda _: None,
) -> ImportReport:
    """Import and close a source. ``config`` includes the stored settings.

    ``on_progress`` is called often, and never in a transaction. It may raise to stop the import.
    """
    report = ImportReport(dry_run=dry_run)
    transactions.masking = config.masking

    def on_source_progress(done: int, total: int | None) -> None:
        if report.phase == "scanning":
            report.done, report.total = done, total
        on_progress(report)

    with contextlib.closing(source), contextlib.ExitStack() as stack:
        report.total = source.scan(report, on_source_progress)
        report.phase, report.done = "loading", 0
        if not dry_run:
            stack.callback(_announce, transactions)
            stack.callback(merged_senders.repair_all, transactions)
        with bulk_mode(transactions.database, **_PRAGMAS):
            _Loader(Context(transactions, config, source, report, on_progress)).run()
    report.phase, report.done = "finished", max(report.done, report.total or 0)
    return report


def _announce(transactions: Transactions) -> None:
    """Let the nodes notice the import. This commit also makes the earlier ones durable."""
    with transactions.write() as now_ms:
        key_values.put(transactions.database, key_values.IMPORTED_AT, str(now_ms))


class _Loader:
    """Batches histories, and plans them again if a customer or an agent interferes."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._lookups = Lookups(Agents(context), Labels(context), Attachments(context))
        self._unfinished: dict[StagedHistory, Profile] = {}
        self._clear_batch()

    def run(self) -> None:
        context, source = self._context, self._context.source
        catalog = source.catalog()
        if not context.report.dry_run:
            self._lookups.attachments.delete_unsent()
            load_unsubscribed(context, catalog.unsubscribed)
            load_notice_obstacles(context, catalog.notice_obstacles)
        self._load_agents_and_labels(catalog)
        try:
            for history in source.histories(self._is_known):
                self._load(history)
                context.report_progress()
        except BadImport:
            with contextlib.suppress(Conflict):
                self._flush()  # the histories before the bad one
            raise
        self._retrying(self._flush)
        if not context.report.dry_run:
            source.finish(context.transactions, functools.partial(find_customer, context))
        load_sections(context, catalog.sections)
        load_replies(context, catalog.replies)  # `finish` stores their pictures

    def _is_known(self, mark: str) -> bool:
        return keys.find_shared(self._context.database, self._context.keys.mark(mark)) is not None

    def _load_agents_and_labels(self, catalog: Catalog) -> None:
        for account in catalog.agents:
            self._lookups.agents.add(account)
        for label in catalog.labels:
            self._lookups.labels.add(label.name, label.colour)

    def _load(self, history: History) -> None:
        with contextlib.closing(StagedHistory(self._context, history)) as staged:
            staged.read()
            profile = read_profile(self._context, staged)
            self._unfinished[staged] = profile
            self._retrying(lambda: self._add(staged, profile))

    def _add(self, staged: StagedHistory, profile: Profile) -> None:
        context = self._context
        own = profile.address
        claims = {staged.name, own.address + own.thread if own else staged.name}
        target = find_target(context, staged, profile)
        if claims & self._claims or (target and target.name in context.pending_names):
            self._flush()
            target = find_target(context, staged, profile)
        if target is None or target.is_left_alone:
            count_left_out(context, staged, target)
            del self._unfinished[staged]
            return
        if target.is_renamed and not profile.display_name:
            profile = profile._replace(display_name=display_name(context, staged.name))
        if target.name == target.user:
            profile = for_site_user(profile)
        self._claims |= claims
        context.pending_names.add(target.name)
        for account in staged.history.agents:
            self._lookups.agents.add(account)
        self._add_parts(Plan(context, self._lookups, staged, profile, target))

    def _add_parts(self, plan: Plan) -> None:
        # Its files and its temporary records can be read only until the next history.
        must_store = plan.staged.has_files
        for part in plan.parts():
            self._writes.append(writing.Write(self._context.transactions, plan, part))
            self._weight += _CUSTOMER_ROWS + part.weight
            self._size += plan.staged.size
            must_store |= not part.is_last or self._size > staging.MEMORY_BYTES
            if must_store or self._weight >= BATCH_ROWS or self._context.now_ms() > self._due_ms:
                self._flush()

    def _flush(self) -> None:
        context = self._context
        needed = [write for write in self._writes if write.is_needed]
        if needed and not context.report.dry_run:
            self._lookups.attachments.check_disk_space()
            self._store(needed)
        for write in self._writes:
            count_part(context, write.plan, write.part)
            if write.part.is_last:
                del self._unfinished[write.plan.staged]
        self._clear_batch()

    def _store(self, writes: list[writing.Write]) -> None:
        try:
            with self._context.turn():
                writing.store(self._context.transactions, writes)
        except peewee.DatabaseError as error:
            if isinstance(error, peewee.IntegrityError) or error.args[:1] in _LOCK_ERRORS:
                raise Conflict from error
            raise

    def _clear_batch(self) -> None:
        self._writes: list[writing.Write] = []
        self._claims: set[str] = set()  # the outside names and addresses in the batch
        self._weight = 0.0
        self._size = 0
        self._due_ms = self._context.now_ms() + BATCH_MS
        self._context.pending_names.clear()
        self._lookups.attachments.forget_unsent()

    def _retrying(self, step: Callable[[], None]) -> None:
        try:
            step()
        except Conflict:
            for staged, profile in list(self._unfinished.items()):
                self._store_alone(staged, profile)

    def _store_alone(self, staged: StagedHistory, profile: Profile) -> None:
        error = None
        for _ in range(MAX_ATTEMPTS):
            self._clear_batch()
            self._lookups.agents.refresh()
            self._lookups.attachments.delete_unsent()
            try:
                self._add(staged, profile)
                self._flush()
            except Conflict as conflict:
                error = conflict
            else:
                return
        self._clear_batch()
        cause = "the conversation keeps changing; import again later"
        raise BadImport(cause, record=staged.history.place) from error
