"""File storage: uploads, attachments, quotas and deletion."""

import asyncio
import itertools
from typing import Any

import msgspec
import pytest
from peewee import Value

from tests.features.privacy.persons import erase, exported, left
from tests.features.search.searching import search_of
from tests.store.messages.uploading import CHUNK, HOUR_MS, code_of, upload, with_file
from tests.store.statements import WatchedCursor
from tests.store.stores import TempDatabase, draft, one_batch, opened, send, store_draft
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import purge
from zmqchat.protocol.client_events import File, Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.queue import MessageJob
from zmqchat.store.db.records import Stored
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import conversations, files
from zmqchat.store.messages.files import MIN_BYTES
from zmqchat.store.models import FileChunkTable, FileTable
from zmqchat.store.writer.batch import Batch
from zmqchat.store.writer.rules import StoreRules


async def test_file_round_trip(db: TempDatabase) -> None:
    async with opened(db) as store:
        file = await upload(store, "u1", chunks=3)
        found = await store.read(files.find, "u1", file.id)
        assert found is not None
        assert found.file == file
        for number in range(3):
            assert await store.read(files.read_chunk, found, number) == CHUNK
        assert await store.read(files.read_chunk, found, 3) is None
        assert await store.read(files.find, "u2", file.id) is None
        assert await store.read(files.find, "u1", "0" * 32) is None


async def test_incomplete_upload_cannot_be_read_or_sent(db: TempDatabase) -> None:
    async with opened(db) as store:
        begun = await store.write(files.begin_upload, "u1", "u1")
        await store.add_chunk(begun, 0, CHUNK)
        assert await store.read(files.find, "u1", begun.id) is None
        outcome = await send(store, with_file(draft("u1", "look"), begun.id))
        assert code_of(outcome) is ErrorCode.NO_FILE
        await store.write(files.abort_upload, begun)
        assert db.run("SELECT COUNT(*) FROM file_chunk") == [(0,)]
        with pytest.raises(Refused):
            await store.add_chunk(begun, 1, CHUNK)
        with pytest.raises(Refused):
            await store.write(files.finish_upload, begun, File(begun.id, "a.png", "image/png", 1))
        assert db.run("SELECT COUNT(*) FROM file") == [(0,)]
        whole = await upload(store, "u1")
        found = await store.read(files.find, "u1", whole.id)
        assert found is not None
        await store.write(files.abort_upload, msgspec.structs.replace(begun, row=found.row))
        assert await store.read(files.find, "u1", whole.id) is not None


async def test_deleted_file_is_not_confused_with_newer_one(db: TempDatabase) -> None:
    """SQLite reuses row ids."""
    async with opened(db) as store:
        old = await store.read(files.find, "u1", (await upload(store, "u1")).id)
        assert old is not None
        erase(db, "u1")
        dropped = await store.write(files.begin_upload, "u2", "u2")
        await store.add_chunk(dropped, 0, CHUNK)
        assert await store.read(files.read_chunk, old, 0) is None
        await store.write(files.abort_upload, dropped)
        await store.write(files.begin_upload, "u3", "u3")
        with pytest.raises(Refused):
            await store.add_chunk(dropped, 0, CHUNK)


async def test_every_read_of_a_message_includes_its_file(db: TempDatabase) -> None:
    async with opened(db) as store:
        first, second = await upload(store, "u1"), await upload(store, "u1", "Ann")
        stored = (await store_draft(store, with_file(draft("u1", ""), first))).message
        assert (stored.kind, stored.msg, stored.file) == ("file", "图.png", first)
        answer = with_file(draft("u1", "look", agent="Ann"), second)
        spoken = (await store_draft(store, answer)).message
        assert (spoken.kind, spoken.msg, spoken.file) == ("file", "look", second)
        plain = (await store_draft(store, draft("u1", "text"))).message
        assert (plain.kind, plain.file) == ("text", None)
        assert (await store.read(conversations.read_page, "u1")).messages == [stored, spoken, plain]
        assert await store.read(conversations.read_range, "u1", 2, 2) == [spoken]
        (found,) = (await search_of(store).messages("look", None, 5)).hits
        assert found.message == spoken


async def test_resent_message_must_have_same_file(db: TempDatabase) -> None:
    async with opened(db) as store:
        file, other = await upload(store, "u1"), await upload(store, "u1")
        message = with_file(draft("u1", "", client_id="c1"), file)
        first = await store_draft(store, message)
        again = await store_draft(store, message)
        assert (again.message, again.duplicate) == (first.message, True)
        for changed in (
            with_file(message, other),
            msgspec.structs.replace(message, file=None, msg="图.png"),
            msgspec.structs.replace(message, msg="other words"),
        ):
            assert code_of(await send(store, changed)) is ErrorCode.CLIENT_ID_REUSED
        elsewhere = await send(store, msgspec.structs.replace(message, client_id="c2"))
        assert code_of(elsewhere) is ErrorCode.NO_FILE


async def test_file_is_sent_once_by_its_uploader_in_its_conversation(db: TempDatabase) -> None:
    async with opened(db) as store:
        file = await upload(store, "u1", "Ann")
        async with one_batch(store, db):
            waiting = [
                send(store, with_file(one, file))
                for one in (
                    draft("u1", "mine?"),
                    draft("u2", "elsewhere", agent="Ann"),
                    draft("u1", "here", agent="Bob"),
                    draft("u1", "yes", agent="Ann"),
                    draft("u1", "twice", agent="Ann"),
                )
            ]
            waiting.append(send(store, draft("u1", "just text")))
            waiting.append(send(store, with_file(draft("u1", "none"), "f" * 32)))
        codes = [code_of(await outcome) for outcome in waiting]
        no = ErrorCode.NO_FILE
        assert codes == [no, no, no, None, no, None, no]
        messages = (await store.read(conversations.read_page, "u1")).messages
        assert [(one.seq, one.msg) for one in messages] == [(1, "yes"), (2, "just text")]


async def test_lost_commit_response_stores_file_once(
    db: TempDatabase, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with opened(db) as store:
        file = await upload(store, "u1")
        database = store._writer.database
        commit, tries = database.commit, itertools.count()

        def commit_and_fail() -> None:
            commit()
            if next(tries) == 0:
                raise db.lost_answer()

        monkeypatch.setattr(database, "commit", commit_and_fail)
        stored = await store_draft(store, with_file(draft("u1", ""), file))
        assert (stored.message.file, stored.duplicate) == (file, False)
        assert len((await store.read(conversations.read_page, "u1")).messages) == 1


async def test_attachments_cost_two_statements_per_batch(db: TempDatabase) -> None:
    async with opened(db) as store:
        keys = [(await upload(store, "u1")).id for _ in range(20)]
        dialect = dialect_from_url(db.url)
        database = dialect.database(for_writing=True)
        numbers = []
        with database.connection_context():
            for used in (0, 1, 16):
                jobs = [
                    MessageJob(
                        msgspec.structs.replace(
                            draft("u1", "hi"), file=keys[n] if n < used else None
                        ),
                        print,
                        0,
                        id=2**40 + n,
                    )
                    for n in range(32)
                ]
                database.begin()
                cursor = WatchedCursor(database.cursor())
                Batch(jobs, database, StoreRules(), str).write(
                    cursor, dialect.statements, 1, is_retry=False
                )
                database.rollback()
                numbers.append(len(cursor.asked))
                about_files = [sql for sql, _ in cursor.asked if " file " in sql]
                assert bool(about_files) == bool(used)
        assert numbers == [numbers[0], numbers[0] + 2, numbers[0] + 2]


async def test_unattached_uploads_are_deleted_after_an_hour(db: TempDatabase) -> None:
    now_ms = 10 * HOUR_MS
    async with opened(db, clock=lambda: now_ms) as store:
        sent, unsent = await upload(store, "u1"), await upload(store, "u1")
        begun = await store.write(files.begin_upload, "u1", "u1")
        await store.add_chunk(begun, 0, CHUNK)
        await store_draft(store, with_file(draft("u1", "look"), sent))
        now_ms += HOUR_MS
        assert await store.write(files.delete_unsent) == 0
        now_ms += 1
        young = await upload(store, "u2")
        assert await store.write(files.delete_unsent) == 2
        assert await store.read(files.find, "u1", unsent.id) is None
        assert await store.read(files.find, "u1", sent.id) is not None
        assert await store.read(files.find, "u2", young.id) is not None
        assert db.run("SELECT COUNT(*) FROM file_chunk") == [(2,)]
    with open_database(db.url) as transactions:
        assert purge.purge(transactions, DATA, days=10**5, dry_run=True)["unattached uploads"] == 1
        assert purge.purge(transactions, DATA, days=10**5)["unattached uploads"] == 1
    assert db.run("SELECT COUNT(*) FROM file_chunk") == [(1,)]


async def test_purge_deletes_files_of_old_messages(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: HOUR_MS) as store:
        old = await upload(store, "u1")
        await store_draft(store, with_file(draft("u1", "old"), old))
    async with opened(db) as store:
        new = await upload(store, "u1")
        await store_draft(store, with_file(draft("u1", "new"), new))
        with open_database(db.url) as transactions:
            purge.purge(transactions, DATA, days=100)
        assert await store.read(files.find, "u1", old.id) is None
        assert await store.read(files.find, "u1", new.id) is not None
        assert db.run("SELECT COUNT(*) FROM file_chunk") == [(1,)]


async def test_erasure_deletes_customer_files_and_anonymizes_agent_files(db: TempDatabase) -> None:
    async with opened(db) as store:
        with open_database(db.url) as transactions:
            accounts.add_user(
                transactions, "Ann", role=Role.AGENT, display_name="A.", password=None
            )
        for uploader in ("u1", "Ann"):
            file = await upload(store, "u1", uploader)
            agent = uploader if uploader == "Ann" else None
            await store_draft(store, with_file(draft("u1", "look", agent=agent), file))
        elsewhere = await upload(store, "u2", "Ann")
        await store_draft(store, with_file(draft("u2", "look", agent="Ann"), elsewhere))
        await upload(store, "u2", "Ann")
        late = await store.write(files.begin_upload, "u1", "u1")
        of_u1 = [one for one in exported(db, "u1") if one["kind"] == "file"]
        assert [one["name"] for one in of_u1] == ["图.png", "图.png"]
        assert {"Ann"} & {value for one in of_u1 for value in one.values()} == set()
        assert erase(db, "u1")["file"] == 3
        assert left(db, "u1") == {}
        with pytest.raises(Refused):
            await store.add_chunk(late, 0, CHUNK)
        with pytest.raises(Refused) as refused:
            await store.write(files.begin_upload, "u1", "u1")
        assert refused.value.code is ErrorCode.ERASED
        assert await store.read(files.find, "u2", elsewhere.id) is not None
        assert erase(db, "Ann")["file"] == 2
        assert left(db, "Ann") == {}
        assert await store.read(files.find, "u2", elsewhere.id) is not None
        assert db.run("SELECT COUNT(*) FROM file_chunk") == [(1,)]


async def test_conversation_quota_covers_all_uploads(db: TempDatabase) -> None:
    room = 4 * len(CHUNK)
    async with opened(db, file_quota=room) as one, opened(db, file_quota=room) as other:
        await upload(one, "u1", chunks=2)
        coming = await other.write(files.begin_upload, "u1", "Ann")
        await other.add_chunk(coming, 0, CHUNK)
        late = await one.write(files.begin_upload, "u1", "u1")
        with pytest.raises(
            Refused, match=f"a conversation's files are limited to {room} bytes"
        ) as refused:
            await one.add_chunk(late, 0, CHUNK + b"1")
        assert refused.value.code is ErrorCode.NO_ROOM
        await one.add_chunk(late, 0, CHUNK)
        with pytest.raises(Refused):
            await other.add_chunk(coming, 1, b"1")
        await upload(other, "u2", chunks=4)
        await other.write(files.abort_upload, coming)
        await one.add_chunk(late, 1, CHUNK)


async def test_uploads_leave_disk_space_for_messages(db: TempDatabase) -> None:
    """Only with SQLite: the free space of a server is unknown."""
    async with opened(db, reserved_bytes=10**15) as store:
        if await store.read(dialect_from_url(db.url).free_bytes) is None:
            await upload(store, "u1")
            return
        with pytest.raises(Refused, match=r"\d+ bytes are free on the disk") as refused:
            await upload(store, "u1")
        assert refused.value.code is ErrorCode.DISK_FULL
        await store_draft(store, draft("u1", "text"))


async def test_small_files_count_with_minimum_size(db: TempDatabase) -> None:
    """This limits their number, so that summing their sizes stays fast."""
    async with opened(db, file_quota=3 * MIN_BYTES) as store:
        for _ in range(3):
            begun = await store.write(files.begin_upload, "u1", "u1")
            await store.add_chunk(begun, 0, b"1")
            await store.write(files.finish_upload, begun, File(begun.id, "a.txt", "text/plain", 1))
        begun = await store.write(files.begin_upload, "u1", "u1")
        with pytest.raises(Refused):
            await store.add_chunk(begun, 0, b"1")


async def test_quota_check_uses_indexes(db: TempDatabase) -> None:
    async with opened(db, file_quota=10**9) as store:
        database = store.transactions.database
        row = {"uploader": "u", "name": "a", "type": "text/plain", "created_at": 1}
        with database.connection_context(), database.atomic():
            rows = [
                {"key": f"{n:032x}", "conversation": f"c{n}", "bytes": None if n % 2 else 9, **row}
                for n in range(4000)
            ]
            for some in range(0, len(rows), 1000):
                FileTable.insert_many(rows[some : some + 1000]).execute(database)
            chunks = FileTable.select(FileTable.id, Value(0), Value(b"123456789"))
            fields = [FileChunkTable.file, FileChunkTable.number, FileChunkTable.data]
            FileChunkTable.insert_from(chunks, fields).execute(database)
        begun = await store.write(files.begin_upload, "c1", "c1")
        asked: list[tuple[str, Any]] = []
        database.query_hooks.append(lambda event: asked.append((event.sql, event.params or ())))
        await store.add_chunk(begun, 0, CHUNK)
        questions = [one for one in asked if one[0].startswith("SELECT") and "file" in one[0]]
        assert len(questions) == 3
        scans = [db.scans(*one, may_walk=False) for one in questions]
        assert not any(scans), scans


async def test_disabled_user_cannot_upload(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store.write(accounts.save_customer, "v-1", "Zoe")
        with open_database(db.url) as transactions:
            accounts.disable_user(transactions, "v-1")
        with pytest.raises(Refused) as refused:
            await store.write(files.begin_upload, "v-1", "v-1")
        assert refused.value.code is ErrorCode.DISABLED


async def test_sending_and_deleting_a_file_do_not_race(db: TempDatabase) -> None:
    now_ms = HOUR_MS
    async with opened(db, clock=lambda: now_ms) as store:
        uploaded = [await upload(store, "u1") for _ in range(30)]
        now_ms = 3 * HOUR_MS
        sent = [send(store, with_file(draft("u1", f"{n}"), f)) for n, f in enumerate(uploaded)]
        await store.write(files.delete_unsent)
        outcomes = await asyncio.gather(*sent)
        for file, outcome in zip(uploaded, outcomes, strict=True):
            found = await store.read(files.find, "u1", file.id)
            assert (found is not None) == isinstance(outcome, Stored)
            assert found is None or await store.read(files.read_chunk, found, 0) == CHUNK
