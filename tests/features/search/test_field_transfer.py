"""Fields are found after a real import, restore or move of a database."""

import pytest

from tests.features.importing.sources.archive.archives import export_archive, import_archive
from tests.features.search.searching import add_customer, index_customers, search_of
from tests.store.stores import TempMysql, TempSqlite, opened
from tests.support.template_database import copy_template
from zmqchat.features.backup import backup
from zmqchat.features.customer_records import queries as records
from zmqchat.features.installed import DATA
from zmqchat.features.search.query import ConversationQuery
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.db.visibility import UNRESTRICTED

SOURCES = ("page", "token", "record")
LONG_AGO_MS = 1_430_481_600_000


@pytest.fixture
def other(tmp_path_factory):
    database = TempSqlite(tmp_path_factory.mktemp("other"))
    copy_template(database.path)
    return database


async def fill(db, name):
    """Index a field from each source. Then age the rows, so that only a backfill reads them."""
    page, token, record = ({source: f"{source}-of-{name}"} for source in SOURCES)
    async with opened(db) as store:
        said, proven = CustomerAttributes(fields=page), CustomerAttributes(fields=token)
        await add_customer(store, name, "Customer", said=said, proven=proven)
        await store.write(records.set_fields, name, UNRESTRICTED, record)
        await index_customers(store)
    for table in ("customer_details", "customer_record"):
        db.run(f"UPDATE {table} SET changed_at = {LONG_AGO_MS}")


async def find_fields(store, name):
    """Return the sources of the fields by which the customer is found."""
    await index_customers(store)
    found = []
    for source in SOURCES:
        query = ConversationQuery(f"{source}-of-{name}")
        page = await search_of(store).conversations(query, UNRESTRICTED)
        assert page.complete
        for match in page.matches:
            assert (match.conversation, match.field.unverified) == (name, source == "page")
            found.append(match.field.name)
    return tuple(found)


async def check_restore(source, target, file):
    await fill(source, "ann")
    backup.save(source.url, file)
    await fill(target, "ben")
    backup.restore(target.url, DATA, file, desk="super_admin")
    async with opened(target) as store:
        assert await find_fields(store, "ann") == SOURCES
        assert await find_fields(store, "ben") == ()


async def test_fields_are_found_after_an_import_beside_a_running_indexer(db, other, tmp_path):
    await fill(other, "ann")
    await fill(db, "ben")
    archive = await export_archive(other, tmp_path / "export.zip")
    async with opened(db) as store:
        assert await find_fields(store, "ann") == ()
        import_archive(db, archive)
        assert await find_fields(store, "ann") == SOURCES
        assert await find_fields(store, "ben") == SOURCES


async def test_fields_are_found_after_a_restore(db, tmp_path):
    await check_restore(db, db, tmp_path / "chat.backup")


@pytest.mark.long
@pytest.mark.parametrize("to_server", [True, False])
async def test_fields_are_found_after_a_move(server, other, tmp_path, to_server):
    """The replaced customer's rows had the same ids, so a leftover entry would match."""
    on_server = TempMysql(server)
    source, target = (other, on_server) if to_server else (on_server, other)
    await check_restore(source, target, tmp_path / "chat.backup")
