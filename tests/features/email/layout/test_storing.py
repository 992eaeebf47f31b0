"""The layout in a mail's envelope."""

import json

import pytest

from tests.features.email.intake.shop import PER_SENDER, SUPPORT, TOM, open_shop, verified
from tests.features.email.layout.samples import alternatives
from tests.features.email.reading import mails
from tests.features.email.reading.mails import GIF, LINK, file, multipart, safe_link
from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.intake.arrival import make_arrival
from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.store.messages import edits
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable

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


def checked(result):
    headers = verified()
    return {name: value.replace("=pass", f"={result}") for name, value in headers.items()}


@pytest.mark.parametrize("headers", [{}, checked("none"), checked("temperror")])
async def test_a_missing_result_allows_a_layout_and_proves_nothing(tmp_path, headers):
    content = alternatives("", "<mark>Pay</mark>")
    async with open_shop(tmp_path) as shop:
        await shop.receive(content, **headers)
        [stored] = await shop.mails()
        assert stored["layout"]
        assert (stored["marks"], stored["verified"]) == ("in_layout", False)
        # Links between people need a verified address, and routing needs a sender.
        verified_rows = ChannelAddressTable.select().where(ChannelAddressTable.is_verified)
        assert not await shop.store.read(fetch_rows, verified_rows)
    own = OwnAddresses([SUPPORT.address])
    arrival = make_arrival(parse_mail(mails.mail(content, **headers)), own, SUPPORT, ())
    assert arrival.to_first_message().sender == ""


async def test_an_order_of_500_lines_keeps_its_table(tmp_path, db):
    link = f"<a href=https://a.example/{'tent' * 20}>Tent</a>"
    row = f"<tr><td><b>ZX-1</b><td>{link}<td>2<td>pieces<td><mark>49.50</mark><td>2027-02-14"
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive(alternatives("", f"<table border=1>{row * 500}"), **verified())
        [mail] = await shop.mails()
        assert len(json.loads(mail["layout"])["tables"][0][2]) == 500
        assert (mail["lastSeq"], mail["marks"]) == (2, "in_layout")


async def test_a_failed_sender_check_or_worker_leaves_the_text(tmp_path, monkeypatch):
    async with open_shop(tmp_path) as shop:
        await shop.receive(alternatives("", "<mark>Pay</mark>"), **checked("fail"))
        assert (await shop.mails())[0]["marks"] == "lost"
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
    async with open_shop(tmp_path, [PER_SENDER], database=db.url) as shop:
        for _ in range(2):
            await shop.receive(f"I accept.\n\n{quote}")
        assert [one["quote"] for one in await shop.mails()] == [quote, ""]
        await shop.receive("Hello\n\nSent from my iPhone", From=TOM)
        assert (await shop.mails(await shop.customer(TOM)))[0]["quote"] == ""
