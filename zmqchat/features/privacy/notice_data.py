"""Export, erasure and expiry of what decides whether an address gets a notice.

An unsubscription and a complaint outlast an erasure, or the address would get notices again.
"""

from collections.abc import Iterator

from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import ErasedNames
from zmqchat.store.declarations import PersonalData, PurgeRule, Record
from zmqchat.store.models.notices import NoticeClaimTable, NoticeObstacleTable
from zmqchat.store.outbound import notice_addresses
from zmqchat.store.person import Person, in_own_conversation


def _export_obstacles(database: Database, _: str, address: str) -> Iterator[Record]:
    name_hash = ErasedNames.read(database).hash_name
    for reason in notice_addresses.list_recorded(database, name_hash, [address]).get(address, ()):
        yield {"address": address, "reason": str(reason)}


def _bounce_rows(database: Database, person: Person) -> Iterator[RowChange]:
    for address in person.addresses:
        where = notice_addresses.is_bounce_of(ErasedNames.read(database).hash_name, address)
        yield RowChange(NoticeObstacleTable, where)


def _claim_rows(database: Database, person: Person) -> Iterator[RowChange]:
    yield RowChange(NoticeClaimTable, in_own_conversation(database, person, NoticeClaimTable))


OBSTACLE = PersonalData("notice obstacle", rows=_bounce_rows, export_address=_export_obstacles)
CLAIM = PersonalData("notice claim", rows=_claim_rows)
OLD_CLAIMS = PurgeRule(
    "notice claims", NoticeClaimTable, lambda ms: NoticeClaimTable.at < ms, is_in_summary=False
)
