"""Export, erasure and expiry of links."""

from collections.abc import Iterator
from typing import Any

from peewee import fn

from zmqchat.features.persons.graph import PairState
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.declarations import Dataset, FeatureData, PersonalData, PurgeRule, Record
from zmqchat.store.models import ConversationTable, fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.models.persons import PersonLinkTable
from zmqchat.store.person import Person

_SIDES = (PersonLinkTable.customer, PersonLinkTable.other)
_IS_PROVEN = PersonLinkTable.state == PairState.PROVEN.value


def _export(database: Database, name: str) -> Iterator[Record]:
    """Omit the other conversation, which may be a stranger's."""
    query = PersonLinkTable.select(PersonLinkTable.state, PersonLinkTable.at)
    for side in _SIDES:
        for state, at in fetch_rows(
            database, query.where(side == name).order_by(PersonLinkTable.id)
        ):
            yield {"state": state, "at": iso_time(at)}


def _rows(_: Database, person: Person) -> Iterator[RowChange]:
    return (RowChange(PersonLinkTable, (side == person.name) & ~_IS_PROVEN) for side in _SIDES)


def _erase_proven(database: Database, person: Person) -> int:
    """Delete these last: the repeat of an interrupted erasure finds a history by its link."""
    return sum(RowChange(PersonLinkTable, side == person.name).apply(database) for side in _SIDES)


def _has_expired_side(cutoff_ms: int) -> Any:
    """A proven link lasts as long as either side, since its user may not have written yet."""
    first, second = (_is_active(side, cutoff_ms) for side in _SIDES)
    return (~first & ~second) | (~_IS_PROVEN & (~first | ~second))


def _is_active(side: Any, cutoff_ms: int) -> Any:
    """An address keeps its links while any of its threads is in use."""
    table, own, other = ConversationTable, ChannelAddressTable.alias(), ChannelAddressTable.alias()
    active = table.select(table.id).where(table.updated_at >= cutoff_ms)
    threads = active.join(other, on=other.customer == table.customer)
    threads = threads.join(own, on=own.address == other.address).where(
        own.customer == side, own.address != "", (own.thread != "") | (other.thread != "")
    )
    return fn.EXISTS(active.where(table.customer == side)) | fn.EXISTS(threads)


DATA = FeatureData(
    personal_data=[PersonalData("link", _export, rows=_rows, erase=_erase_proven)],
    purge_rules=[PurgeRule("links", PersonLinkTable, _has_expired_side, is_in_summary=False)],
    datasets=[
        Dataset(
            "links",
            PersonLinkTable,
            {
                "conversation": "customer",
                "other": "other",
                "state": "state",
                "time": ("at", iso_time),
            },
        )
    ],
)
