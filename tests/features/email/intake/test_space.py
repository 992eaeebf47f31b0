"""An attachment is stored once, and one sender's mail takes limited space."""

import asyncio
import io
import random

import pytest
from msgspec.structs import replace
from PIL import Image

from tests.features.email.intake.shop import ANN, SUPPORT, TOM, open_shop
from tests.features.email.reading.mails import GIF, file, mail, multipart, part
from tests.features.privacy.copies import erase
from tests.web.one_node import GENEROUS
from tests.web.teams import request
from tests.web.uploads.real_pictures import exif
from zmqchat.config import Config, Limits
from zmqchat.errors import Refused
from zmqchat.features.email.intake import quota, repacking
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import purge
from zmqchat.store.db import space
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import edits, files
from zmqchat.store.messages.file_reader import FileReader
from zmqchat.web.uploads.received_file import QUOTA_USED, get_sender_quota

pytestmark = pytest.mark.long

NOISE = random.Random(1).randbytes(600_000)
PDF = file(b"%PDF-1.4\n" + NOISE, "application/pdf", "scan.pdf")
SCAN = multipart("mixed", part("See"), PDF)
ABSENT = {"Auto_Submitted": "auto-replied"}
THREADS = replace(SUPPORT, conversation_per="thread")
ONE_SCAN = replace(GENEROUS, sender_bytes_per_week=len(NOISE))


def original_bytes(db):
    return db.run("SELECT SUM(LENGTH(data)) FROM mail_chunk")[0][0] or 0


def count_files(db):
    return db.run("SELECT COUNT(*) FROM file")[0][0]


async def download_last(shop):
    last = (await shop.mails())[-1]
    path = f"/api/conversations/{await shop.customer()}/mails/{last['id']}/original"
    return (await request(shop.here, "anna", path)).body


async def test_the_original_holds_only_what_its_files_lack(tmp_path, db):
    photo = io.BytesIO()
    Image.frombytes("RGB", (500, 400), NOISE).save(photo, "JPEG", exif=exif())
    others = (
        file(photo.getvalue(), "image/jpeg", "tent.jpg"),
        file(b"MZ\x90\x00" * 75_000, "application/pdf", "refused.pdf"),
        file(GIF + NOISE[:2000], "image/gif"),
    )
    async with open_shop(tmp_path, database=db.url) as shop:
        for text, subject in (("See", "Tent"), ("Again, with the same logo", "Re: Tent")):
            raw = mail(multipart("mixed", part(text), PDF, *others), Subject=subject)
            await shop.intake.receive(SUPPORT, raw)
            assert await download_last(shop) == parse_mail(raw).original
        assert await shop.intake.receive(SUPPORT, raw) == "duplicate"
        assert count_files(db) == 5
        assert 600_000 < original_bytes(db) < 620_000
        assert 1_300_000 < space.measure(dialect_from_url(db.url)).files < 1_600_000

        scan = next(one for one in await shop.messages() if one.msg == "scan.pdf")

        def withdraw(transactions):
            with transactions.write() as now_ms:
                withdrawal = edits.ImportedEdit(scan.seq, None, None, 0, now_ms)
                edits.change_imported(transactions.database, scan.conversation, withdrawal)

        await shop.store.write(withdraw)
        assert [one["hasOriginal"] for one in await shop.mails()] == [False, True]
        assert await download_last(shop) == parse_mail(raw).original
    await asyncio.to_thread(erase, db, scan.conversation)
    assert (original_bytes(db), count_files(db)) == (0, 0)


async def test_an_original_without_its_file_is_refused_as_a_whole(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive(SCAN)
        db.run("DELETE FROM file_chunk WHERE number = 2")
        assert b"not_found" in await download_last(shop)


async def test_a_taken_mail_waits_for_room_and_is_then_stored_once(tmp_path, db, monkeypatch):
    raw = mail(SCAN, **ABSENT)
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.intake.receive(SUPPORT, raw)
        assert original_bytes(db) < len(NOISE) + 3000
        take = f"/api/set-aside/{(await shop.set_aside())[0]['id']}/take"
        with monkeypatch.context() as patch:
            patch.setattr(files.FileLimits, "has_disk_space", lambda *_: False)
            assert b"disk_full" in (await shop.ask(take, {})).body
        await shop.call(take, {})
        assert original_bytes(db) < 3000
        assert await download_last(shop) == parse_mail(raw).original


async def test_old_originals_are_packed_later_and_purged_with_files(tmp_path, db, monkeypatch):
    original = parse_mail(mail(SCAN)).original
    async with open_shop(tmp_path, database=db.url) as shop:
        with monkeypatch.context() as patch:
            patch.setattr(repacking.packing, "pack", lambda *_: iter(()))  # as 0.4 stored it
            await shop.intake.receive(SUPPORT, mail(SCAN))
        assert (original_bytes(db), await download_last(shop)) == (len(original), original)
        with open_database(db.url) as transactions:
            reader = FileReader.blocking(transactions.reader)
            assert await repacking.repack_all(transactions, reader, print) == 1
        assert original_bytes(db) < 3000
        assert await download_last(shop) == original

        db.run("UPDATE incoming_mail SET at = 1")
        db.run("UPDATE message SET create_time = 1")
        await shop.receive(SCAN, Subject="Again")
        texts = await shop.texts()
        for dry_run in (True, False):
            rows = await shop.store.write(
                purge.purge, DATA, days=9, files_only=True, dry_run=dry_run
            )
            assert rows == {"e-mail originals": 1, "files": 1, "unattached uploads": 0}
        assert [one["hasOriginal"] for one in await shop.mails()] == [False, True]
        assert (await shop.texts(), count_files(db)) == (texts, 1)


@pytest.mark.parametrize(("conversation_mib", "weekly_mib"), [(2, 200), (300, 600)])
def test_a_file_limit_only_raises_the_weekly_quota(conversation_mib, weekly_mib):
    limits = Limits(file_bytes_per_conversation=conversation_mib * 2**20)
    assert get_sender_quota(Config(nodes=[], limits=limits)) == weekly_mib * 2**20


async def test_each_kind_of_sender_has_a_weekly_quota(tmp_path, db, monkeypatch):
    monkeypatch.setattr(quota, "SHARED_QUOTAS", 2)
    async with open_shop(tmp_path, [THREADS], database=db.url, limits=ONE_SCAN) as shop:

        async def is_stored(**headers):
            before = count_files(db), original_bytes(db)
            await shop.receive(SCAN, THREADS, **headers)
            return (count_files(db), original_bytes(db)) != before

        via_form = [{"From": "form@site.example", "Reply_To": one} for one in (ANN, TOM, "e@x.org")]
        for headers in (ABSENT, *via_form[:2], {}, {"From": "noreply@x.org"}, {"From": None}):
            assert [await is_stored(**headers) for _ in range(2)] == [True, False], headers
        assert not await is_stored(**via_form[2])
        missing = f"[scan.pdf, 600,009 bytes: {QUOTA_USED}]"
        assert db.run("SELECT msg FROM message ORDER BY id DESC")[0][0].endswith(missing)
        assert (await shop.set_aside())[0]["preview"].endswith(missing)
        assert shop.services.limiter.rejection_counts["sender_bytes_per_week"] == 7

        monkeypatch.setattr(quota, "TEXT_ALLOWANCE_BYTES", 0)
        with pytest.raises(quota.SenderFloodError):
            await is_stored()
        db.run(f"UPDATE incoming_mail SET at = at - {files.QUOTA_PERIOD_MS + 60_000}")
        assert await is_stored()


async def test_a_blocked_sender_ends_up_storing_nothing(tmp_path, monkeypatch):
    monkeypatch.setattr(quota, "TEXT_ALLOWANCE_BYTES", 10_000)
    async with open_shop(tmp_path, limits=ONE_SCAN) as shop:
        await shop.receive()
        await shop.call(f"/api/conversations/{await shop.customer()}/case", {"act": "block"})
        assert [await shop.receive(SCAN) for _ in range(3)] == ["set_aside", "set_aside", "ignored"]
        assert [one["hasOriginal"] for one in await shop.set_aside()] == [False, True]


@pytest.mark.parametrize("limit", [None, 700_000])
async def test_only_a_configured_limit_counts_all_files(tmp_path, db, monkeypatch, limit):
    monkeypatch.setattr(files, "DEFAULT_CONVERSATION_BYTES", 300_000)
    chosen = {"file_bytes_per_conversation": limit} if limit else {}
    limits = replace(GENEROUS, file_bytes=700_000, **chosen)
    async with open_shop(tmp_path, database=db.url, limits=limits) as shop:

        async def agent_can_upload():
            upload = await shop.store.write(files.begin_upload, await shop.customer(), "anna")
            try:
                await shop.store.add_chunk(upload, 0, bytes(200_000))
            except Refused:
                return False
            return True

        await shop.receive(SCAN)
        reply = mail(SCAN, Subject="Re: My order", Message_ID="<again@home.example>")
        await shop.intake.receive(SUPPORT, reply)
        assert count_files(db) == (1 if limit else 2)
        assert await download_last(shop) == parse_mail(reply).original
        assert [await agent_can_upload() for _ in range(2)] == [limit is None, False]
        db.run("UPDATE file SET created_at = 1")
        assert await agent_can_upload() == (limit is None)
