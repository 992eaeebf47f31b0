"""Links in exports, erasures and purges, and in their commands."""

import asyncio
import json
from pathlib import Path

import pytest

from tests.features.persons.customers import customers
from tests.store.stores import TempSqlite
from tests.support.template_database import copy_template
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy, purge
from zmqchat.store.db.transactions import open_database

NODES = "{database: 'sqlite:///chat.db', nodes: [{name: n1, http: '127.0.0.1:8001'}]}"
OTHERS = "SELECT other FROM person_link ORDER BY other"


async def fill(db):
    async with customers(db) as shop:
        await shop.visitor("u1")
        for name, act in (("u2", "link"), ("u3", "link"), ("u4", "decline")):
            await shop.decide("u1", act, await shop.visitor(name))


async def test_export_erasure_and_expiry(db):
    await fill(db)
    with open_database(db.url) as transactions:
        records = list(privacy.export(transactions, DATA, "u2"))
        assert [one["state"] for one in records if one["kind"] == "link"] == ["linked"]
        assert "u1" not in str(records)
        privacy.erase(transactions, DATA, "u2", desk="desk")
        db.run("UPDATE person_link SET at = 1")
        db.run("UPDATE conversation SET updated_at = 1 WHERE customer = 'u3'")
        assert db.run(OTHERS) == [("u3",), ("u4",)]
        purge.purge(transactions, DATA, days=1)
        assert db.run(OTHERS) == [("u4",)]
        privacy.erase(transactions, DATA, "u1", desk="desk")
        assert db.run(OTHERS) == []


@pytest.fixture
def linked_db(run):  # noqa: ARG001 - it changes the folder
    copy_template(Path("chat.db"))
    Path("nodes.yaml").write_text(NODES)
    db = TempSqlite(Path.cwd())
    asyncio.run(fill(db))
    return db


@pytest.mark.parametrize(
    ("flags", "included"), [([], {"u2"}), (["--linked", "--yes"], {"u1", "u2", "u3"})]
)
def test_commands_list_links_and_include_them_on_request(run, linked_db, flags, included):
    exported = run("export", "--user", "u2", *flags)
    records = map(json.loads, exported.out.splitlines())
    assert {one["conversation"] for one in records if one["kind"] == "conversation"} == included
    erased = run("erase", "--user", "u2", "--yes", *flags)
    for result in (exported, erased):
        assert result.code == 0
        assert "linked: u3 (U3, paula@example.com): not proven" in str(result.err)
    remaining = {name for (name,) in linked_db.run("SELECT customer FROM conversation")}
    assert remaining == {"u1", "u2", "u3", "u4"} - included


@pytest.mark.usefixtures("linked_db")
def test_refused_commands(run):
    for command, error in (
        ("export --user u1", "use --yes"),
        ("erase --user u1", "use --yes"),
        ("export --all", "needs --user"),
        ("erase --user u1 --verify", "omit --linked"),
    ):
        result = run(*command.split(), "--linked")
        assert (result.out, error in str(result.err)) == ("", True)


@pytest.mark.long
def test_commands_include_all_threads_of_a_linked_address(run, linked_db):
    async def add_threads():
        async with customers(linked_db) as shop:
            names = await shop.threads(3)
            await shop.decide("u1", "link", names[1])
            return names

    exported = run("export", "--user", asyncio.run(add_threads())[1])
    assert "included: 2 other conversations" in exported.err[0]
    assert exported.out.count('"kind":"message"') == 3
    run("erase", "--user", "u2", "--linked", "--yes")
    assert linked_db.run("SELECT customer FROM conversation") == [("u4",)]
