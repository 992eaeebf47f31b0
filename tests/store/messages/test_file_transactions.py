"""Large files are written and deleted in transactions that don't delay messages."""

import time
from pathlib import Path
from typing import Any
from unittest import mock

import pytest

from tests.store.messages.uploading import CHUNK, HOUR_MS, code_of, upload, with_file
from tests.store.stores import TempDatabase, TempSqlite, draft, opened, send
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import File
from zmqchat.store.messages import files


@pytest.mark.parametrize("is_complete", [False, True], ids=["aborted", "expired"])
async def test_upload_is_deleted_one_chunk_per_transaction(
    db: TempDatabase, monkeypatch: pytest.MonkeyPatch, is_complete: bool
) -> None:
    """Other writers run in between, and cannot use the rest. A later cleanup removes it."""
    now_ms = HOUR_MS
    async with opened(db, clock=lambda: now_ms) as store:
        begun = await store.write(files.begin_upload, "u1", "u1")
        for number in range(3):
            await store.add_chunk(begun, number, CHUNK)
        file = File(begun.id, "a.png", "image/png", 3 * len(CHUNK))
        if is_complete:
            await store.write(files.finish_upload, begun, file)
        now_ms = 3 * HOUR_MS
        with monkeypatch.context() as patch:
            patch.setattr(files, "time", mock.Mock(wraps=time, **{"sleep.side_effect": EOFError}))
            with pytest.raises(EOFError):  # interrupt it in the first pause
                await (
                    store.write(files.delete_unsent) if is_complete else store.abort_upload(begun)
                )
        assert db.run("SELECT COUNT(*) FROM file_chunk") == [(2,)]
        with pytest.raises(Refused):
            await store.write(files.finish_upload, begun, file)
        ((new_key,),) = db.run("SELECT `key` FROM file")
        for key in (file.id, new_key):
            assert await store.read(files.find, "u1", key) is None
            outcome = await send(store, with_file(draft("u1", "look"), key))
            assert code_of(outcome) is ErrorCode.NO_FILE
        assert await store.write(files.delete_unsent) == 1
        assert db.run("SELECT COUNT(*) FROM file_chunk") == [(0,)]


async def test_upload_keeps_the_log_short_and_ends_durably(tmp_path: Path) -> None:
    """Otherwise the commit of a message may have to run a checkpoint of 4 MB."""
    async with opened(TempSqlite(tmp_path)) as store:
        database, levels = store.transactions.database, {}

        def record_level(event: Any) -> None:
            if event.sql.startswith(("INSERT", "UPDATE")):
                (level,) = database.connection().execute("PRAGMA synchronous").fetchone()
                levels[event.sql.partition(" (")[0].partition(" SET")[0]] = level

        database.query_hooks.append(record_level)
        await upload(store, "u1", chunks=16)
        normal, full = 1, 2
        assert (levels['INSERT INTO "file_chunk"'], levels['UPDATE "file"']) == (normal, full)
        assert (tmp_path / "chat.db-wal").stat().st_size < 8 * len(CHUNK)
