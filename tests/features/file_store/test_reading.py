"""Everything that reads a file gets a moved one, or an error that names the cause."""

import asyncio
import base64
import contextlib
import io
import json
import random
import sqlite3
import zipfile

import pytest
from click.testing import CliRunner
from tornado.simple_httpclient import HTTPStreamClosedError

from tests.features.email.intake.shop import PER_SENDER, open_shop
from tests.features.email.reading.mails import file, multipart, part
from tests.features.file_store.faults import changed_object, outage
from tests.features.messengers.sending.pager import talking
from tests.features.privacy.copies import erase
from tests.outbound.mailing import mail_settings, mailer, read_backlog
from tests.outbound.smtp_server import SmtpServer
from tests.store.messages.uploading import CHUNK, upload, with_file
from tests.store.stores import change_rules, draft, store_draft
from tests.support.accounts import ask, error_of
from tests.support.client import until
from tests.web.world import world
from zmqchat.cli.main import commands
from zmqchat.features.backup import inconsistencies
from zmqchat.features.email.intake import packing
from zmqchat.outbound.results import Verdict
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.db import nodes
from zmqchat.store.db.events import Receiver
from zmqchat.store.messages import delivery_states, files, moved_chunks
from zmqchat.store.models import FileChunkTable, FileTable, fetch_rows
from zmqchat.store.models.incoming_mail import MailChunkTable
from zmqchat.store.objects.pointers import Direction, admit_node

pytestmark = pytest.mark.long

PDF = b"%PDF-1.4\n" + random.Random(1).randbytes(3 * files.CHUNK_BYTES)
SHOWN = part('See <img src="cid:scan">', "text/html")  # so that the view reads the file too
SCAN = multipart("mixed", SHOWN, file(PDF, "application/pdf", "scan.pdf", Content_ID="<scan>"))
LOST, UNAVAILABLE = (424, "file_lost"), (424, "file_unavailable")


@contextlib.asynccontextmanager
async def with_moved_scan(folder, garage, **settings):
    async with open_shop(folder, [PER_SENDER], files=garage.config.files, **settings) as shop:
        await shop.receive(SCAN)
        shop.name = await shop.customer()
        shop.key = (await shop.messages())[-1].file.id
        mail = (await shop.mails())[0]["id"]
        conversation = f"/api/conversations/{shop.name}"
        shop.paths = {
            "file": f"/api/files/{shop.name}/{shop.key}",
            "playback": f"/api/files/{shop.name}/{shop.key}/playback",
            "original": f"{conversation}/mails/{mail}/original",
            "html": f"{conversation}/mails/{mail}/html",
            "transcript": f"{conversation}/transcript?format=html",
            "person": f"/api/customers/{shop.name}/export",
        }
        to = {"clientId": "a", "msg": "See", "to": "orders@mill.example"}
        shop.forward = {"conversation": shop.name, "forward": mail, **to}
        shop.original = (await shop.ask(shop.paths["original"])).body
        await garage.move(shop.here.database)
        assert await shop.store.read(FileChunkTable.select().count) == 0
        yield shop


async def list_failing(shop):
    monitor = shop.services.monitor.health
    await monitor.check()
    await shop.store.health.flush()
    failing = {one.kind for one in (await monitor.read()).health if one.state == "failing"}
    return failing & {"file_store", "moved_files"}


def join_parts(lines):
    records = map(json.loads, lines.splitlines())
    return b"".join(base64.b64decode(one.get("base64", "")) for one in records)


def unzip(archive, key):
    return zipfile.ZipFile(io.BytesIO(archive)).read(f"files/{key}.pdf")


async def run_command(folder, shop, store, *arguments):
    config = folder / "command.yaml"
    node = {"name": "n1", "http": "127.0.0.1:8001", "mesh": "tcp://127.0.0.1:9001"}
    config.write_text(json.dumps({"nodes": [node], "database": shop.here.database, "files": store}))
    return await asyncio.to_thread(CliRunner().invoke, commands, [*arguments, f"--config={config}"])


async def test_every_request_reads_a_moved_file(tmp_path, db, garage):
    async with with_moved_scan(tmp_path, garage, database=db.url) as shop:
        got = {name: await shop.ask(path) for name, path in shop.paths.items()}
        assert {one.code for one in got.values()} == {200}
        assert got["file"].body == PDF
        assert "no-transform" in got["html"].headers["Cache-Control"]
        assert got["original"].body == shop.original
        assert base64.b64encode(PDF) in got["transcript"].body
        assert join_parts(got["person"].body) == PDF
        assert unzip((await shop.ask("/api/export")).body, shop.key) == PDF
        for first in (0, files.CHUNK_BYTES - 1, len(PDF) - 2):
            header = f"bytes={first}-{first + 1}"
            ranged = await ask(shop.url + shop.paths["file"], shop.person, Range=header)
            assert (ranged.code, ranged.body) == (206, PDF[first : first + 2])
        assert (await shop.ask(shop.paths["file"], who="ben")).code == 403

        await shop.call("/api/letters", shop.forward)
        copies = FileTable.select(FileTable.conversation, FileTable.key)
        (copy,) = await shop.store.read(fetch_rows, copies.where(FileTable.key != shop.key))
        assert await shop.store.read(files.read_whole, *copy) == PDF


async def test_a_reader_follows_moves_and_stops_at_an_erasure(tmp_path, db, garage):
    async with with_moved_scan(tmp_path, garage, database=db.url) as shop:
        stored = await shop.store.read(files.find, shop.name, shop.key)
        reader = shop.store.open_files()
        chunks = reader.read_chunks(stored)
        content = await anext(chunks)
        for direction in (Direction.DATABASE, Direction.BUCKET):
            await garage.move(db.url, direction)
            content += await anext(chunks)
        assert content == PDF[: 3 * files.CHUNK_BYTES]

        for direction in (Direction.DATABASE, Direction.BUCKET):
            moving = asyncio.create_task(garage.move(db.url, direction))
            while not moving.done():
                assert await reader.read_whole(shop.name, shop.key) == PDF
            await moving
        await asyncio.to_thread(erase, db, shop.name)
        assert await anext(chunks, None) is None


async def test_a_lost_object_is_an_error_until_it_is_repaired(tmp_path, garage):
    async with with_moved_scan(tmp_path, garage) as shop:
        for change in (None, lambda _: b"", lambda sealed: sealed[::-1]):
            with changed_object(garage, change):
                for path in shop.paths.values():
                    assert error_of(await shop.ask(path)) == LOST, path
                assert error_of(await shop.ask("/api/letters", shop.forward)) == LOST
                assert await shop.store.read(FileTable.select().count) == 1
                with pytest.raises(HTTPStreamClosedError):
                    await shop.ask("/api/export")
                assert await list_failing(shop) == {"moved_files"}
            assert await list_failing(shop) == set()

        with changed_object(garage, lambda sealed: sealed[:-1]):
            with pytest.raises(HTTPStreamClosedError):
                await shop.ask(shop.paths["file"])
            assert error_of(await shop.ask(shop.paths["file"])) == LOST
        assert (await shop.ask(shop.paths["file"])).body == PDF


async def test_a_frozen_store_delays_only_its_files(tmp_path, garage):
    async with with_moved_scan(tmp_path, garage) as shop:
        fetcher = shop.store.moved_chunks
        with garage.frozen():
            reads = [shop.store.open_files().read_whole(shop.name, shop.key) for _ in range(40)]
            reading = asyncio.gather(*reads)
            await until("all wait", lambda: fetcher._pending == len(reads), lambda: reading)
            await shop.history(await shop.chat())
            assert fetcher._pending == len(reads)
        assert set(await reading) == {PDF}

        await shop.receive()
        plain = f"/api/conversations/{shop.name}/mails/{(await shop.mails())[-1]['id']}/html"
        with garage.frozen():
            viewing = asyncio.ensure_future(shop.ask(shop.paths["html"]))
            await until("the view waits", lambda: fetcher._pending == 1, lambda: viewing)
            assert (await shop.ask(plain)).code == 200
            assert fetcher._pending == 1
        assert (await viewing).code == 200

        with outage(garage):
            response = await shop.ask(shop.paths["file"])
            assert error_of(response) == UNAVAILABLE
            assert b"files.store" not in response.body
            assert await list_failing(shop) == {"file_store"}
            assert "timeout" in await fetcher.probe()
        assert await fetcher.probe() is None
        assert (await shop.ask(shop.paths["file"])).body == PDF
        assert await list_failing(shop) == set()


async def test_commands_export_the_file_or_nothing(tmp_path, garage):
    async with with_moved_scan(tmp_path, garage) as shop:
        output = tmp_path / "export"

    async def export(*options, store=garage.files):
        output.unlink(missing_ok=True)
        return await run_command(tmp_path, shop, store, "export", f"--output={output}", *options)

    assert (await export("--all")).exception is None
    assert unzip(output.read_bytes(), shop.key) == PDF
    await export("--user", shop.name)
    assert join_parts(output.read_bytes()) == PDF
    for options in (["--all"], ["--user", shop.name]):
        for store, cause in ((garage.another().files, "is missing"), ({}, "needs files.store")):
            result = await export(*options, store=store)
            assert (result.exit_code, output.exists()) == (1, False)
            assert cause in str(result.exception)

    with changed_object(garage, lambda sealed: sealed[:-1]):
        piped = await run_command(tmp_path, shop, garage.files, "export", "--all")
    assert piped.exit_code == 1
    assert len(piped.stdout_bytes) > files.CHUNK_BYTES
    assert not zipfile.is_zipfile(io.BytesIO(piped.stdout_bytes))


async def test_no_export_or_log_has_a_secret(tmp_path, garage, caplog):
    async with with_moved_scan(tmp_path, garage) as shop:
        key = await shop.store.read(FileTable.select(FileTable.secret).scalar)
        archive = zipfile.ZipFile(io.BytesIO((await shop.ask("/api/export")).body))
        texts = [archive.read(name) for name in archive.namelist()]
        for state in (contextlib.nullcontext(), changed_object(garage), outage(garage)):
            with state:
                texts += [(await shop.ask(path)).body for path in shop.paths.values()]
    everything = b"".join([*texts, caplog.text.encode()])
    assert not [one for one in (key, *garage.variables.values()) if one.encode() in everything]


async def test_an_old_original_is_deduplicated_only_against_a_readable_object(tmp_path, garage):
    async with contextlib.AsyncExitStack() as stack:
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(packing, "pack", lambda *_: iter(()))  # as 0.4 stored it
            shop = await stack.enter_async_context(with_moved_scan(tmp_path, garage))

        async def deduplicate():
            result = await run_command(tmp_path, shop, garage.files, "db", "deduplicate")
            assert (await shop.ask(shop.paths["original"])).body == shop.original
            packed = MailChunkTable.select().where(MailChunkTable.number < 0)
            return result.exit_code, await shop.store.read(packed.exists)

        with changed_object(garage):
            assert await deduplicate() == (1, False)
        assert await deduplicate() == (0, True)


async def test_no_repair_deletes_a_key(tmp_path, garage):
    async with with_moved_scan(tmp_path, garage) as shop:
        await upload(shop.store, shop.name)
    with contextlib.closing(sqlite3.connect(tmp_path / "chat.db")) as connection:
        connection.execute("DELETE FROM file_chunk")
        (problem,) = inconsistencies.find_missing_content(connection)
        assert shop.key not in problem.text
        inconsistencies.repair(connection, inconsistencies.EFFECTS)
        rows = connection.execute("SELECT key, secret IS NOT NULL FROM file").fetchall()
        assert rows == [(shop.key, True)]


async def test_a_channel_waits_for_the_store_and_fails_without_the_object(db, garage):
    async with talking(db, max_file_bytes=3) as (talk, pager):
        store = talk.store
        (node,) = await store.read(nodes.list_registered)
        await store.write(admit_node, node, garage.bucket.address)
        store.moved_chunks = moved_chunks.ChunkFetcher(garage.bucket, store.health, store.read)
        await talk.attach("")
        await garage.move(db.url)
        with outage(garage):
            await talk.step()
        assert await talk.states() == ["file_unavailable"]
        with changed_object(garage):
            assert await talk.deliver() == ["file_lost"]
        assert pager.tried == []
        assert await talk.send_again() == ["sent"]
        assert pager.tried[-1].file.content == b"abc"


@pytest.mark.parametrize("is_lost", [False, True])
async def test_a_chat_mail_never_leaves_without_its_file(tmp_path, garage, monkeypatch, is_lost):
    async with world(tmp_path, {"files": garage.config.files}) as here:
        store, name = here.node.services.store, here["ann"].user
        change_rules(store, receivers=[Receiver("mail", frozenset({EventKind.ANSWER}))])
        await store_draft(store, draft(name, "Where is my tent?"))
        await ask(f"{here.url}/api/customers/{name}", here["ann"], {"email": "ann@home.example"})
        picture = await upload(store, name, "anna")
        await store_draft(store, with_file(draft(name, "Here", agent="anna"), picture))
        await garage.move(here.database)

        async def send():
            post = mailer(here.node, [here.node.services.clock.now_ms()], mail_settings(server))
            outcome = await post.send(await read_backlog(here.node, name))
            (report,) = await store.read(delivery_states.list_reports, name)
            return outcome.verdict, report.reason

        with SmtpServer(tmp_path) as server:
            monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
            with outage(garage):
                assert await send() == (Verdict.DEFERRED, "file_unavailable")
            if is_lost:
                with changed_object(garage):
                    assert await send() == (Verdict.DROPPED, "file_lost")
                assert not server.mails
            else:
                assert await send() == (Verdict.SENT, None)
                (sent,) = server.mails
                assert [one.get_content() for one in sent.iter_attachments()] == [CHUNK]
