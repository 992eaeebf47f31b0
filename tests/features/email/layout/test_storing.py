"""The layout in a mail's envelope."""

import json

import pytest

from tests.features.email.intake.shop import TOM, open_shop, verified
from tests.features.email.layout.samples import alternatives
from tests.features.email.reading.mails import GIF, LINK, file, multipart, safe_link
from zmqchat.features.email.reading import limits
from zmqchat.store.messages import edits

pytestmark = pytest.mark.long

PHOTOS = multipart(
    "related",
    alternatives("", "Return <img src=cid:a> Want <img src=cid:b> Ann <img src=cid:c width=16>"),
    *(
        file(GIF + bytes(size), "image/gif", Content_ID=f"<{name}>")
        for name, size in (("a", 250_000), ("b", 20), ("c", 0))
    ),
)


async def test_pictures_are_placed_until_a_part_is_withdrawn(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive(PHOTOS, **verified())
        [mail] = await shop.mails()
        assert [one[1] + 1 for one in json.loads(mail["layout"])["pictures"]] == [4, 1]
        assert (mail["pictureSeqs"], mail["foldedSeqs"]) == ([4, 1], [2])
        customer = await shop.customer()

        def withdraw(transactions):
            with transactions.write() as now_ms:
                withdrawal = edits.ImportedEdit(3, None, None, 0, now_ms)
                edits.change_imported(transactions.database, customer, withdrawal)

        await shop.store.write(withdraw)
        assert (await shop.mails())[0]["layout"] == ""


async def test_a_repeated_picture_stays_in_its_cell(tmp_path):
    table = alternatives("", "<table border=1><tr><td>Item<td>OK<tr><td>Cap<td><img src=cid:a>")
    async with open_shop(tmp_path) as shop:
        for _ in range(2):
            tick = file(GIF, "image/gif", Content_ID="<a>")
            await shop.receive(multipart("related", table, tick), **verified())
        first, second = await shop.mails()
        assert (first["pictureSeqs"], second["pictureSeqs"]) == ([1], [second["seq"]])


async def test_a_failed_sender_check_or_worker_leaves_the_text(tmp_path, monkeypatch):
    async with open_shop(tmp_path) as shop:
        await shop.receive(alternatives("", "<b>Pay</b>"))
        monkeypatch.setattr(limits, "MAX_DOCUMENT_S", 0.000_001)
        await shop.receive(alternatives("", "<b>Pay</b>" + "<i></i>" * 9000), **verified())
        assert [one["layout"] for one in await shop.mails()] == ["", ""]
        assert (await shop.texts())[-1].endswith("Pay")


async def test_targets_have_no_secrets(tmp_path):
    targets = [safe_link(LINK), f"mailto:a%2B{'0a' * 12}@shop.example", "https://a.example"]
    markup = "".join(f'<a href="{one}"><img src=x></a>' for one in targets)
    async with open_shop(tmp_path) as shop:
        await shop.receive(alternatives("", f"See {markup}"), **verified())
        [mail] = await shop.mails()
        assert [one[4] for one in json.loads(mail["layout"])["pictures"]] == ["", "", targets[2]]


async def test_only_an_unknown_quote_of_a_first_mail_is_listed(tmp_path, db):
    quote = "On 3 Feb 2025, Bo <bo@b.example> wrote:\n> Ten percent off"
    async with open_shop(tmp_path, database=db.url) as shop:
        for _ in range(2):
            await shop.receive(f"I accept.\n\n{quote}")
        assert [one["quote"] for one in await shop.mails()] == [quote, ""]
        await shop.receive("Hello\n\nSent from my iPhone", From=TOM)
        assert (await shop.mails(await shop.customer(TOM)))[0]["quote"] == ""
