"""The records in which a feature declares how its tables are exported, erased and purged.

A feature writes one `FeatureData` in its ``data.py``, and passes it to its ``Feature``.

**Order.** A row is erased, purged and archived before the rows that it refers to. Features refer
to the core and to earlier features, so the last feature's entries come first and the core's last.
Within a feature, list the referring table first. To run an entry later, set ``after`` to the name
of a core entry. The export of one person uses the reverse order, and so starts with the account.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from peewee import Value

from zmqchat.config import Retention
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.person import Person

Record = dict[str, Any]  # a line of an export, to be written as JSON


class PersonalData(NamedTuple):
    """A kind of data about a person. `zmqchat.store.person` has helpers for erasing it.

    An erasure applies the changes of ``rows`` gradually, and then again in its final transaction,
    for the rows that were added meanwhile. That transaction blocks all messages, so the conditions
    must use an index. ``erase`` runs only there, and is for a small number of rows.
    """

    name: str  # in the singular; the ``kind`` of the exported records
    export: Callable[[Database, str], Iterable[Record]] = lambda *_: ()  # gets the person's name
    erase: Callable[[Database, Person], int] = lambda *_: 0  # returns the number of rows
    rows: Callable[[Database, Person], Iterable[RowChange]] = lambda *_: ()
    # Runs before any ``rows``, in separate transactions; returns the number of erased rows.
    prepare: Callable[[Transactions, Person], int] = lambda *_: 0
    after: str | None = None
    # For data that is found by e-mail address. It gets the name, and one of the person's own
    # addresses. Such a kind erases by `Person.addresses`, and is not repeated for each thread.
    export_address: Callable[[Database, str, str], Iterable[Record]] | None = None


class ExpiredRows(NamedTuple):
    """A batch of rows that a purge is about to delete, inside a transaction."""

    transactions: Transactions
    now_ms: int
    ids: Sequence[int]
    change: RowChange  # its condition selects the rows that are still expired

    def delete(self) -> int:
        return self.change.apply(self.transactions.database)


class PurgeRule(NamedTuple):
    """A kind of row that retention and ``zmqchat purge`` delete when it is old."""

    name: str  # in the plural, with at most 40 characters; retention stores its progress under it
    model: Any
    older_than: Callable[[int], Any]  # returns the condition for a cutoff time
    values: Mapping[str, object] | None = None  # if set, the rows remain with these values
    chars: Any = Value(0)  # the length of a row's text, which limits the size of a transaction
    delete: Callable[[ExpiredRows], int] = ExpiredRows.delete  # for rows that have side effects
    # The retention periods that apply; the shortest one counts.
    days: Callable[[Retention], Iterable[int | None]] = lambda periods: [periods.conversations_days]
    is_in_summary: bool = True  # whether ``zmqchat purge`` reports its count
    counted: Any = True  # matches one row per item, if an item has several
    after: str | None = None
    # Like ``older_than``, for the rows that a waiting question needs. Only retention spares them.
    spared: Callable[[int], Any] | None = None


# A column name, optionally with a function that converts its non-null values.
ColumnSpec = str | tuple[str, Callable[[Any], object]]


class Dataset(NamedTuple):
    """A table in the full export: a public format; see docs/reference/archive.md.

    Columns are listed explicitly, so that a new secret cannot be exported by accident. A reference
    to a conversation is exported as the customer's name.
    """

    name: str
    table: Any
    fields: dict[str, ColumnSpec]
    where: Any = True
    page_rows: int = 500
    after: str | None = None
    # Adds the fields that are not columns to a page of records.
    complete: Callable[[Database, Iterable[Record]], None] = lambda *_: None


class ComputedDataset(NamedTuple):
    """A dataset that is not one table, and is small enough to be read at once."""

    name: str
    read: Callable[[Database], list[Record]]
    after: str | None = None


def same_names(*columns: str) -> dict[str, ColumnSpec]:
    """Export these columns unchanged, under their own names."""
    return {column: column for column in columns}


class TimeColumn(NamedTuple):
    """A column whose times must not stay in the future; see `zmqchat.store.jobs.stored_times`.

    ``lead_ms`` is how far a time may normally lie in the future. The repair sets a later time to
    the present plus ``lead_ms``. In a large table, the column or ``where`` must have an index.
    """

    column: Any
    lead_ms: int = 0
    where: Any = True
    keeps_lead: bool = True  # if False, the repair sets the time to the present
    recent_by: Any = None  # an indexed time column, which limits the repair to the last day's rows
    needs_trust: bool = False  # see `LinkedTimes`


class TimeKey(NamedTuple):
    """Like `TimeColumn`, for a value in `key_values`, or for all values with a key prefix."""

    key: str
    lead_ms: int = 0
    is_prefix: bool = False
    pattern: str = r"(\d+)"  # its groups are the times in a value
    to_ms: Callable[[int], int] = int  # converts times in another unit; this requires ``restart``
    restart: str | None = None  # the new value, for a job that would skip work if set to now
    voids: str | None = None  # the key of a dependent result, which the repair deletes


class LinkedTimes(NamedTuple):
    """Times that need their own repair function, because other data must change with them."""

    name: str
    # Returns the number of changes. The job calls it again if that is `bulk.BATCH_ROWS` or more.
    repair: Callable[[Transactions], int]
    needs_trust: bool = False  # the repair cannot be undone, so it waits until the clock is trusted


StoredTime = TimeColumn | TimeKey | LinkedTimes


class FeatureData(NamedTuple):
    """The declarations of one feature, or of all features. Every field is optional."""

    personal_data: Sequence[PersonalData] = ()
    purge_rules: Sequence[PurgeRule] = ()
    datasets: Sequence[Dataset | ComputedDataset] = ()
    # Pairs of a column and the key that it refers to. An erasure reports rows whose key is missing.
    references: Sequence[tuple[Any, Any]] = ()
    stored_times: Sequence[StoredTime] = ()  # repaired after the clock was set back
    conversions: Sequence[Callable[[Transactions], object]] = ()  # see `store.jobs.conversion`

    @classmethod
    def join(cls, features: Sequence[FeatureData]) -> FeatureData:
        """Combine the declarations of all features, the last feature's first."""
        fields: Iterable[Iterable[Sequence[Any]]] = zip(*reversed(features), strict=True)
        return cls(*([entry for entries in field for entry in entries] for field in fields))


def in_order[Entry: (PersonalData, PurgeRule, Dataset | ComputedDataset)](
    core: Sequence[Entry], features: Sequence[Entry]
) -> dict[str, Entry]:
    """Merge the entries of the core and of the features, by name."""
    entries = [entry for entry in features if entry.after is None]
    for core_entry in core:
        entries.append(core_entry)
        entries += [entry for entry in features if entry.after == core_entry.name]
    by_name = {entry.name: entry for entry in entries}
    for entry in (*core, *features):
        if entry.name not in by_name:
            raise ValueError(f"{entry.name!r} follows {entry.after!r}, which is not in the core")
        if by_name[entry.name] is not entry:
            raise ValueError(f"{entry.name!r} is declared twice")
    return by_name
