"""Showing an original reads only its texts, and the pictures that it shows."""

import asyncio
import base64
import random

import pytest

from tests.features.email.intake.shop import SUPPORT, open_shop
from tests.features.email.reading.mails import GIF, file, mail, multipart, part
from tests.support.accounts import error_of
from tests.support.client import until
from zmqchat.features.email.intake import outline, packing
from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.document import make_document
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.store.messages.file_budget import MAX_HELD_BYTES

pytestmark = pytest.mark.long

NOISE = random.Random(1).randbytes(900_000)
PDF = file(b"%PDF-1.4\n" + NOISE[::-1], "application/pdf", "scan.pdf")
PHOTO = file(GIF + NOISE[:300_000], "image/gif", Content_ID="<photo>")
UNUSED = file(GIF + NOISE[300_000:400_000], "image/gif", "unused.gif", Content_ID="<unused>")
HTML = part('<p>See <b>this</b>: <img src="cid:photo" alt="a"><img src="cid:none">', "text/html")
ATTACHED = part(mail(multipart("mixed", HTML, part("line\r\n" * 500), PDF)), "message/rfc822")
RELATED = multipart("alternative", part("See"), multipart("related", HTML, PHOTO, UNUSED))


def embed(*sizes):
    urls = (base64.b64encode(GIF + NOISE[:size]).decode() for size in sizes)
    return part(
        "".join(f'<p>Ü<img src="data:image/gif;base64,{url}">' for url in urls), "text/html"
    )


async def receive(shop, content, subject="My order"):
    """Return the path of the view, and the page that the complete original would give."""
    raw = mail(content, Subject=subject)
    assert await shop.intake.receive(SUPPORT, raw) == "stored"
    name = await shop.customer()
    path = f"/api/conversations/{name}/mails/{(await shop.mails(name))[-1]['id']}/html"
    return path, make_document(parse_mail(raw).original, mask_cards=False)


@pytest.mark.parametrize("is_packed", [True, False])
async def test_the_page_equals_that_of_the_complete_original(tmp_path, monkeypatch, is_packed):
    if not is_packed:
        monkeypatch.setattr(packing, "pack", lambda *_: iter(()))
    contents = (
        HTML,
        multipart("mixed", ATTACHED, PDF, RELATED, file(b"", "a/b", "empty"), part("--=_part_00")),
        multipart("mixed", embed(100, 800_000, 13_000, 200_001), PDF),
        file("<p>Grüße".encode("utf-16"), "text/html; charset=utf-16"),
    )
    async with open_shop(tmp_path) as shop:
        for number, content in enumerate(contents):
            path, expected = await receive(shop, content, f"Mail {number}")
            assert expected
            assert (await shop.ask(path)).body == expected


@pytest.mark.parametrize("step", [1, 7, 10**6])
def test_a_boundary_can_span_pieces(step):
    inner = part(mail(multipart("mixed", part("a"), part("b"))), "message/rfc822")
    content = multipart("mixed", multipart("alternative", part("one"), part("")), inner, part("2"))
    original, scanner = parse_mail(mail(content)).original, outline._Scanner()
    for start in range(0, len(original), step):
        scanner.feed(start, original[start : start + step])
    scanner.end_section(len(original))
    found = [original[one.start : one.end] for one in scanner.sections if one.end > one.start]
    assert [one[:5] for one in found] == [b"one", b"From:", b"2"]
    assert found[1].endswith(b"--\r\n")


async def test_only_a_shown_file_is_read(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        scan = file(b"%PDF-1.4\n" + NOISE[400_000:], "application/pdf", "other.pdf")
        path, expected = await receive(shop, multipart("mixed", RELATED, scan, ATTACHED))
        others = "SELECT id FROM file WHERE name != 'picture.gif'"
        db.run(f"DELETE FROM file_chunk WHERE file_id IN ({others})")
        assert (await shop.ask(path)).body == expected
        db.run("DELETE FROM file_chunk WHERE number = 1")
        assert error_of(await shop.ask(path)) == (404, "not_found")


async def test_pictures_beyond_the_limit_are_left_out(tmp_path, monkeypatch):
    twice = part('<img src="cid:photo">' * 2, "text/html")
    async with open_shop(tmp_path) as shop:
        path, _ = await receive(shop, multipart("mixed", embed(900_000, 20_000), twice, PHOTO))
        monkeypatch.setattr(limits, "MAX_PICTURE_CHARS", 500_000)
        page = (await shop.ask(path)).body
        assert (page.count(b"<img>"), page.count(b"<img src=")) == (2, 2)
        assert len(page) < 500_000


async def test_only_a_large_text_waits_for_memory(tmp_path):
    async with open_shop(tmp_path) as shop:
        text = multipart("alternative", part("A long line. " * 90_000), HTML)
        large, expected = await receive(shop, text)
        small, _ = await receive(shop, embed(900_000), "A picture")
        budget = shop.store.file_budget
        async with budget.reserve(MAX_HELD_BYTES):
            viewing = asyncio.ensure_future(shop.ask(large))
            await until("the view waits", lambda: budget.waiting == 1, lambda: viewing)
            assert len((await shop.ask(small)).body) > 900_000
        assert (await viewing).body == expected


async def test_a_large_mail_waits_for_memory_and_small_ones_pass(tmp_path):
    async with open_shop(tmp_path) as shop:
        budget = shop.store.file_budget
        async with budget.reserve(MAX_HELD_BYTES):
            receiving = asyncio.ensure_future(shop.receive(multipart("mixed", part("See"), PDF)))
            await until("the mail waits", lambda: budget.waiting == 1, lambda: receiving)
            assert await shop.receive() == "stored"
        assert await receiving == "stored"
