"""Backups of a database server: their memory, disk space and deduplication."""

import shutil
import tracemalloc

import pytest

from tests.store.messages.uploading import upload
from tests.store.stores import draft, opened, store_draft
from zmqchat.features.backup import backup
from zmqchat.features.installed import DATA

pytestmark = pytest.mark.long


@pytest.fixture
def db(reused_mysql):
    return reused_mysql.emptied()


def pages_of(file):
    content = file.read_bytes()
    return [content[start : start + 4096] for start in range(0, len(content), 4096)]


async def test_base_changes_only_the_layout(db, tmp_path):
    old, new, fresh = (tmp_path / name for name in ("old", "new", "fresh"))
    async with opened(db) as store:
        for user in ("u1", "u2", "u3"):
            await store_draft(store, draft(user, f"secret of {user}"))
            await upload(store, user, chunks=1 if user == "u1" else 16)
    backup.save(db.url, old)
    db.run("DELETE FROM file_chunk ORDER BY id LIMIT 1")
    db.run("DELETE FROM file WHERE conversation = 'u1'")
    db.run("DELETE FROM message WHERE author = 'u3'")
    db.run("UPDATE message SET msg = 'edited' WHERE author = 'u1'")
    for before, after in (("u1", "x"), ("u2", "u1"), ("x", "u2")):  # swap unique values
        db.run(f"UPDATE conversation SET customer = '{after}' WHERE customer = '{before}'")
    db.run("DELETE FROM audit")
    expected = backup.save(db.url, fresh)
    db.run("DELETE FROM audit")
    made = backup.save(db.url, new, write_base=lambda path: shutil.copyfile(old, path))
    assert (made.tables, backup.verify(new)[1]) == (expected.tables, [])
    assert [n for n in "123" if f"secret of u{n}".encode() in new.read_bytes()] == ["2"]
    changed = [a != b for a, b in zip(pages_of(old), pages_of(new), strict=True)]
    assert sum(changed) < len(changed) / 10


def test_damaged_base_is_ignored(db, tmp_path, caplog):
    backup.save(db.url, tmp_path / "old")
    half = (tmp_path / "old").read_bytes()[:100_000]
    backup.save(db.url, tmp_path / "new", write_base=lambda path: path.write_bytes(half))
    assert backup.verify(tmp_path / "new")[1] == []
    assert "starting from scratch" in caplog.text


def test_large_rows_need_little_memory_and_no_journal(db, tmp_path):
    for n in range(1, 65):
        db.run(f"INSERT INTO picture VALUES ({n}, 'k{n}', '', REPEAT('x', 500000), 'anna', 2)")
    (folder := tmp_path / "backups").mkdir()
    seen = set()
    tracemalloc.start()
    try:
        backup.save(db.url, folder / "b", lambda _: seen.update(f.name for f in folder.iterdir()))
        backup.restore(db.url, DATA, folder / "b", desk="desk")
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < 30_000_000
    assert seen == {"b.part", "b.part.migrate"}
    assert db.run("SELECT SUM(LENGTH(data)) FROM picture") == [(32_000_000,)]
