"""Finds the copies of a text in a database, and removes them by erasure or retention."""

from tests.store.stores import TempDatabase
from tests.support.dates import confirm_date
from zmqchat.config import Retention
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy, retention
from zmqchat.protocol.ngrams import tokenize
from zmqchat.protocol.search_text import fold
from zmqchat.store.database import Store
from zmqchat.store.db.transactions import open_database
from zmqchat.store.models import tables

DESK = "super_admin"
TEXT = "quokka"


def places(db: TempDatabase, *terms: str) -> set[str]:
    """Return the columns that contain any of the terms, however they are spelled or indexed."""
    found = set()
    for model in tables():
        table, columns = model._meta.table_name, list(model._meta.columns)
        for row in db.run(f"SELECT `{'`, `'.join(columns)}` FROM `{table}`"):
            for column, value in zip(columns, row, strict=True):
                text = value.decode(errors="replace") if isinstance(value, bytes) else str(value)
                is_indexed = column == "tokens" and set(tokenize(TEXT).split()) <= set(text.split())
                if (is_indexed and TEXT in terms) or any(fold(one) in fold(text) for one in terms):
                    found.add(f"{table}.{column}")
    return found


def erase(db: TempDatabase, name: str) -> dict[str, int]:
    """Erase a person, verify it, and return the mentions by others."""
    with open_database(db.url) as transactions:
        person = privacy.identify(transactions, name)
        privacy.erase(transactions, DATA, name, desk=DESK)
        assert not any(privacy.count_remaining(transactions, name, person).values())
        assert not any(privacy.count_orphans(transactions, DATA).values())
        return {k: n for k, n in privacy.count_mentions(transactions, person).items() if n}


async def run_retention(store: Store, periods: Retention) -> None:
    """Finish a run. A running node takes steps too, so it must have the same periods."""
    await confirm_date(store)
    while await store.read(retention.is_due, periods, await store.time_ms()):
        await store.write(retention.step, DATA, periods)
