"""Records when each site's widget was last loaded (a *sighting*) on each of its origins."""

from collections.abc import Sequence

from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import WidgetLoadTable, fetch_rows


def read(database: Database, site: str) -> dict[str, int]:
    """Return the time of the last sighting in milliseconds, by origin."""
    table = WidgetLoadTable
    query = table.select(table.origin, table.seen_at).where(table.site == site)
    return dict(fetch_rows(database, query))


def record(
    transactions: Transactions, site: str, origin: str, allowed_origins: Sequence[str]
) -> None:
    """Store a sighting, and delete the sightings on origins that the site no longer allows."""
    table, database = WidgetLoadTable, transactions.database
    with transactions.write() as now_ms:
        row = table.insert(site=site, origin=origin, seen_at=now_ms)
        row.on_conflict_replace().execute(database)
        is_obsolete = table.origin.not_in(allowed_origins)
        table.delete().where(table.site == site, is_obsolete).execute(database)
