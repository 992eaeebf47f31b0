"""Backup, verification and restore."""

import gzip
import sqlite3
from pathlib import Path

import pytest

from tests.features.search.searching import search_of
from tests.store.messages.uploading import CHUNK, upload, with_file
from tests.store.stores import TempDatabase, TempSqlite, draft, opened, store_draft
from zmqchat.errors import ErrorCode, Refused, StartError
from zmqchat.features.backup import backup
from zmqchat.features.installed import DATA
from zmqchat.features.labels import queries as labels
from zmqchat.features.privacy import privacy
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.accounts import accounts
from zmqchat.store.db.events import Receiver
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import files

DESK = "super_admin"


async def test_restore_repeats_later_erasures(db: TempDatabase, tmp_path: Path) -> None:
    file = tmp_path / "chat.backup"
    async with opened(db) as store:
        for user in ("u1", "u2"):
            await store.write(accounts.save_customer, user, f"I am {user}")
            message = draft(user, f"hello from {user}")
            await store_draft(store, with_file(message, await upload(store, user, chunks=5)))
    made = backup.save(db.url, file)
    assert (made.tables["conversation"].rows, made.tables["message"].rows) == (2, 2)
    assert backup.verify(file) == (made, [])
    async with opened(db) as store:
        await store_draft(store, draft("u2", "later"))
        await store_draft(store, draft("u3", "who came later"))
    with open_database(db.url) as transactions:
        for user in ("u1", "u3"):
            privacy.erase(transactions, DATA, user, desk=DESK)
    assert backup.restore(db.url, DATA, file, desk=DESK).erasures == 1
    with open_database(db.url) as transactions:
        assert not any(privacy.count_remaining(transactions, "u1").values())
        assert not any(privacy.count_orphans(transactions, DATA).values())
    async with opened(db) as store:
        found = await search_of(store).messages("hello", None, 9)
        assert [hit.message.msg for hit in found.hits] == ["hello from u2"]
        file_of = found.hits[0].message.file
        assert file_of is not None
        kept = await store.read(files.find, "u2", file_of.id)
        assert kept is not None
        assert await store.read(files.read_chunk, kept, 4) == CHUNK
        assert (await store_draft(store, draft("u2", "and on"))).message.seq == 2
        for user in ("u1", "u3"):
            with pytest.raises(Refused) as refused:
                await store.write(accounts.save_customer, user, "again")
            assert refused.value.code is ErrorCode.ERASED


async def test_verify_detects_corruption(db: TempDatabase, tmp_path: Path) -> None:
    file = tmp_path / "chat.backup"
    async with opened(db) as store:
        for text in ("one", "two", "three"):
            await store_draft(store, draft("u1", text))
    backup.save(db.url, file)
    with pytest.raises(StartError, match="already exists"):
        backup.save(db.url, file)
    whole = file.read_bytes()

    file.write_bytes(whole.replace(b"three", b"threw"))
    changed = "table message: checksum mismatch in its 3 rows"
    assert changed in backup.verify(file)[1]

    file.write_bytes(whole)
    with sqlite3.connect(file) as connection:
        connection.execute("DELETE FROM message WHERE msg = 'two'")
    connection.close()
    assert (
        "conversation of 'u1': messages are missing; found 2, numbered 1 to 3, expected up to 3"
        in backup.verify(file)[1]
    )

    file.write_bytes(whole[: len(whole) // 2])
    with pytest.raises(StartError, match="is not a backup"):
        backup.verify(file)

    file.write_bytes(gzip.compress(whole))
    with pytest.raises(StartError, match="decompress it first"):
        backup.verify(file)


async def test_backup_contains_the_shop_settings(db: TempDatabase, tmp_path: Path) -> None:
    rows = {
        "shop_setting": "1, 'site', 'shop', '{}', 1, 2, 'anna'",
        "secret": "1, 'site/shop', 'encrypted'",
        "picture": "1, 'key', 'image/png', X'89FF00', 'anna', 2",
        "site_sighting": "1, 'shop', 'https://shop.example', 2",
        "reply_translation": "1, 'Grüße', '{}'",
    }
    async with opened(db):
        for table, values in rows.items():
            db.run(f"INSERT INTO {table} VALUES ({values})")
    before = {table: db.run(f"SELECT * FROM {table}") for table in rows}
    backup.save(db.url, tmp_path / "chat.backup")
    for table in rows:
        db.run(f"DELETE FROM {table}")
    backup.restore(db.url, DATA, tmp_path / "chat.backup", desk=DESK)
    assert {table: db.run(f"SELECT * FROM {table}") for table in rows} == before


@pytest.mark.parametrize("is_lost", [False, True])
async def test_ids_are_not_reused_after_a_restore(
    db: TempDatabase, unmigrated_db: TempDatabase, tmp_path: Path, is_lost: bool
) -> None:
    """Conversations still list deleted labels, and receivers discard events with known ids."""
    file = tmp_path / "chat.backup"

    async def use_ids(database: TempDatabase) -> list[int]:
        async with opened(database, receivers=[Receiver("hook", frozenset(EventKind))]) as store:
            await store_draft(store, draft("u1", "hi"))
            await store.write(labels.delete, label := (await store.write(labels.create, "x")).id)
        database.run(
            "INSERT INTO notification (kind, conversation_id, text, at)"
            " SELECT 'note', id, '', 0 FROM conversation"
        )
        ids = [label]
        for table in ("event", "notification"):
            ids.append(database.run(f"SELECT MIN(id) FROM {table}")[0][0])
            database.run(f"DELETE FROM {table}")
        return ids

    used = await use_ids(db)
    backup.save(db.url, file)
    if not is_lost:
        used = await use_ids(db)
    elif isinstance(db, TempSqlite):
        db.path.unlink()
    else:
        db = unmigrated_db
    backup.restore(db.url, DATA, file, desk=DESK)
    assert all(new > old for new, old in zip(await use_ids(db), used, strict=True))


async def test_label_ids_are_not_reused_if_the_backup_has_no_counters(tmp_path: Path) -> None:
    """Release 0.3 made such backups of servers."""
    db, file = TempSqlite(tmp_path), tmp_path / "chat.backup"
    async with opened(db) as store:
        await store_draft(store, draft("u1", "hi"))
        deleted = await store.write(labels.create, "old")
        await store.write(labels.apply, "u1", [deleted.id])
        await store.write(labels.delete, deleted.id)
    db.run("DELETE FROM sqlite_sequence")
    backup.save(db.url, file)
    backup.restore(db.url, DATA, file, desk=DESK)
    async with opened(db) as store:
        assert (await store.write(labels.create, "new")).id > deleted.id
