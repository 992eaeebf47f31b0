"""Every way of finding candidates gives the same results, and none reads the whole store."""

import contextlib
from collections.abc import Iterator

import peewee
import pytest

from tests.features.search.searching import index, texts
from tests.store.stores import TempDatabase, draft, opened, store_draft
from tests.tools.bench import filled
from tests.tools.growth.searches import SMALL_TEAM, TEAM
from zmqchat.features.search import candidates as search_candidates
from zmqchat.features.search import scope as search_scope
from zmqchat.features.search.messages import MessageSearch
from zmqchat.features.search.scope import Scope
from zmqchat.store.db import migrate
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import UNRESTRICTED, may_see

MESSAGES = 6000


@pytest.fixture
def search(db: TempDatabase, monkeypatch: pytest.MonkeyPatch) -> Iterator[MessageSearch]:
    """A search in a filled store, with limits that are scaled down to its size."""
    limits = {"SAMPLE_ROWS": 100, "MAX_SCAN_ROWS": 400}
    monkeypatch.setattr(search_scope, "FEW_ROWS", 25)
    for name, value in (limits | {"ASSUMED_MESSAGES": MESSAGES}).items():
        monkeypatch.setattr(search_candidates, name, value)
    filled.fill_url(db.url, MESSAGES, 300)
    dialect = dialect_from_url(db.url)
    with contextlib.closing(dialect.database(for_writing=False)) as database:
        yield MessageSearch(database, dialect.search)


@pytest.mark.long
def test_pages_contain_every_visible_match_once(db: TempDatabase, search: MessageSearch) -> None:
    rows = db.run(
        "SELECT m.id, msg, team FROM message m JOIN conversation c ON c.id = m.conversation_id"
        " ORDER BY m.id DESC"
    )
    for viewer in (UNRESTRICTED, TEAM, SMALL_TEAM):
        for q in ("order", "voucher", "the you x", "the 订单", "货", "订单发货", rows[-1][1]):
            own, found, before = (
                MessageSearch(search._database, search._statements, Scope.visible_to(viewer)),
                [],
                None,
            )
            while True:
                page = own.page(q, before, 100)
                found += [int(hit.cursor, 16) for hit in page.hits]
                if (before := page.next) is None:
                    break
            visible = (row for row in rows if may_see(viewer, row[2], None))
            matching = [key for key, msg, _ in visible if all(word in msg for word in q.split())]
            assert found == matching, (q, viewer)


@contextlib.contextmanager
def work(database: Database) -> Iterator[list[int]]:
    """Count the rows that a server reads, or the like for SQLite: tens of its instructions."""
    counted = [0]
    if isinstance(database, peewee.SqliteDatabase):
        database.connection().set_progress_handler(lambda: counted.append(1), 10)
        yield counted
    else:
        status = "SHOW SESSION STATUS LIKE 'Handler_read%%'"
        counted.append(-sum(int(value) for _, value in database.execute_sql(status)))
        yield counted
        counted.append(sum(int(value) for _, value in database.execute_sql(status)))


@pytest.mark.long
def test_searches_read_a_small_part_of_the_store(
    search: MessageSearch, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The index reads every message with a token that it looks up, so it gets rare ones only."""
    looked_up: set[str] = set()
    lookup = search._statements.lookup

    def record(grams, condition):
        looked_up.update(gram.token for gram in grams)
        return lookup(grams, condition)

    monkeypatch.setattr(search._statements, "lookup", record)
    for q, viewer in (
        ("the", UNRESTRICTED),
        ("您好", UNRESTRICTED),
        ("the reordering", UNRESTRICTED),
        ("the", TEAM),
        ("the", SMALL_TEAM),
    ):
        with work(search._database) as counted:
            MessageSearch(search._database, search._statements, Scope.visible_to(viewer)).page(
                q, None, 3
            )
        assert 0 < sum(counted) < MESSAGES / 2, (q, viewer)
    assert looked_up == {"0reorde", "0eorder", "0orderi", "0rderin", "0dering"}


async def test_migration_discards_tokens_of_the_earlier_format(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store_draft(store, draft("u1", "hello"))
        await index(store)
    db.run("DELETE FROM search_text")
    db.run("INSERT INTO search_text SELECT id, 'u68u65 u65u6c u6cu6c u6cu6f u6f' FROM message")
    db.run(f"DELETE FROM {migrate.TABLES[1]} WHERE name LIKE '%search_tokens'")
    async with opened(db) as store:
        assert await texts(store, "hello") == ["hello"]
        await index(store)
        assert await texts(store, "hello") == ["hello"]
