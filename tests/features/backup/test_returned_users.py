"""A restore separates the data of a returned site user from what she had erased."""

import asyncio

import pytest
from msgspec.structs import replace

from tests.store.stores import draft, opened, send
from zmqchat.errors import ErrorCode
from zmqchat.features.backup import backup
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.accounts import access_checks
from zmqchat.store.db.records import Returning
from zmqchat.store.db.transactions import open_database

ZOE, DESK = "shop:42", "super_admin"


def erase(db):
    with open_database(db.url) as transactions:
        privacy.erase(transactions, DATA, ZOE, desk=DESK)


def read_status(db):
    with open_database(db.url) as transactions, transactions.database.connection_context():
        name_hash = transactions.erased_names.hash_name(ZOE)
        return access_checks.read_token_status(transactions.database, ZOE, name_hash, "")


async def write(store, db, text, *, later_ms=1):
    returning = Returning("Zoé", read_status(db).erased_at_ms + later_ms)
    return await send(store, replace(draft(ZOE, text), returning=returning))


def read_texts(db):
    return [text for (text,) in db.run("SELECT msg FROM message ORDER BY id")]


@pytest.mark.parametrize(
    ("steps", "kept"),
    [
        ("old erase new backup erase", []),
        ("old erase new backup erase newer", []),
        ("old backup erase new", []),
        ("old erase backup new erase newer", []),
        ("old erase new backup newer", ["new"]),
    ],
)
async def test_restore(tmp_path, db, steps, kept):
    file = tmp_path / "backup"
    async with opened(db) as store:
        for step in steps.split():
            if step == "erase":
                await asyncio.to_thread(erase, db)
            elif step == "backup":
                await asyncio.to_thread(backup.save, db.url, file)
            else:
                assert (await write(store, db, step)).message.msg == step
    erased_at_ms = read_status(db).erased_at_ms

    for _ in range(2):  # the first restore must pass the erasures on
        await asyncio.to_thread(backup.restore, db.url, DATA, file, desk=DESK)
        status = read_status(db)
        assert read_texts(db) == kept
        assert (status.is_erased, status.erased_at_ms) == (not kept, erased_at_ms)

    async with opened(db) as store:
        if not kept:
            assert (await write(store, db, "unsent", later_ms=0)).code is ErrorCode.ERASED
        await write(store, db, "again")
    assert read_texts(db) == [*kept, "again"]
    assert read_status(db).account.display_name == "Zoé"
