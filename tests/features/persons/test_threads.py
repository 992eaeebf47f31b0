"""A contact's threads on a node: lists, export, erasure and imports."""

import asyncio
import json
from email.utils import formatdate

import pytest
from msgspec.structs import replace

from tests.features.email.intake.shop import ANN, EVE, SALES, SUPPORT, TOM, open_shop, verified
from tests.features.importing.sources.archive import archives
from tests.features.importing.sources.mbox import mailbox as mbox
from tests.features.privacy import copies
from tests.store.stores import TempSqlite
from tests.support.client import eventually
from zmqchat.client import Client, MailThread, Token

pytestmark = pytest.mark.long

HELP, BILLING = BOXES = [replace(one, conversation_per="thread") for one in (SUPPORT, SALES)]
FORM = "Form <noreply@site.example>"


async def start(shop, subject, text="Hello?", mailbox=HELP, **headers):
    """Receive a mail, and return the conversation with its subject."""
    assert await shop.receive(text, mailbox, Subject=subject, To=mailbox.address, **headers)
    rows = await shop.call("/api/conversations")
    return next(row["conversation"] for row in rows if row["subject"] == subject)


async def export(shop, name):
    return (await shop.ask(f"/api/customers/{name}/export")).body.decode()


async def erase(shop, name):
    path = f"/api/customers/{name}/erasure"
    await eventually(lambda: shop.call(path, {"confirm": "erase"}), lambda one: one["done"])


async def test_lists_name_subject_and_contact_within_the_team(tmp_path):
    async with open_shop(tmp_path, BOXES) as shop:
        tent, pegs, stove = [await start(shop, one) for one in ("Tent", "Pegs", "Stove")]
        await start(shop, "Invoice", mailbox=BILLING)
        await start(shop, "Boots", From=TOM)
        await shop.call(f"/api/conversations/{stove}/case", {"act": "done", "seq": 1})
        person = await shop.call(f"/api/conversations/{tent}/person", who="anna")
        assert (person["subject"], person["linked"], person["offers"]) == ("Tent", [], [])
        assert [one["subject"] for one in person["threads"]] == ["Pegs", "Stove"]
        rows = await shop.call(f"/api/conversations?contact={ANN.upper()}", who="anna")
        assert {row["conversation"] for row in rows} == {tent, pegs, stove}
        [row] = await shop.call(f"/api/conversations?only={pegs}")
        assert (row["subject"], row["contact"]) == ("Pegs", ANN)
        for query in ("contact=", "contact=" + "a" * 255, "only=a&" * 51):
            assert (await shop.ask(f"/api/conversations?{query}")).code == 400
        found = json.loads((await shop.ask("/api/search?q=pegs")).body)
        assert (found["subjects"], found["contacts"]) == ({pegs: "Pegs"}, {pegs: ANN})


async def test_programs_get_subject_and_contact(tmp_path):
    async with open_shop(tmp_path, BOXES) as shop:
        tent = await start(shop, "Tent")
        token = shop.people["sam"].headers["Authorization"].removeprefix("Bearer ")
        async with Client.connect([shop.url], Token(token)) as client:
            assert await client.mail_thread(tent) == MailThread("Tent", ANN)


async def test_an_edit_and_a_block_apply_to_the_contact(tmp_path):
    async with open_shop(tmp_path, BOXES) as shop:
        tent, invoice = await start(shop, "Tent"), await start(shop, "Invoice", mailbox=BILLING)
        await shop.call(f"/api/customers/{tent}", {"edit": True, "displayName": "Dr Lee"})
        await shop.call(f"/api/conversations/{tent}/case", {"act": "block"}, "anna")
        assert (await shop.call(f"/api/customers/{invoice}"))["blocked"]
        assert await shop.receive(mailbox=HELP) == "set_aside"
        assert await shop.call("/api/conversations?list=waiting") == []
        await shop.call(f"/api/conversations/{invoice}/case", {"act": "unblock"})
        pegs = await start(shop, "Pegs")
        page = json.loads((await shop.ask("/api/conversations?list=waiting")).body)
        assert page["displayNames"] == dict.fromkeys((tent, invoice, pegs), "Dr Lee")


async def test_export_and_erasure_cover_all_that_a_contact_wrote(tmp_path, db):
    async with open_shop(tmp_path, BOXES, database=db.url) as shop:
        tent = await start(shop, "quokka 1")
        await start(shop, "quokka 2", mailbox=BILLING)
        await start(shop, "quokka 3", From=FORM, Reply_To=ANN)
        await shop.receive("quokka 4", HELP, Auto_Submitted="auto-replied", Subject="Out of office")
        form = f"Name: Ann Lee\r\nE-mail: {ANN}\r\nMessage: quokka "
        assert await shop.receive(form + "5", HELP, From=FORM, X_Spam_Flag="YES") == "set_aside"
        for number, sender in (("6", FORM), ("7", EVE)):
            source = await start(shop, f"quokka {number}", form + number, From=sender)
            path = f"/api/conversations/{source}/mails/{(await shop.mails(source))[0]['id']}"
            await shop.call(f"{path}/redirect", {"address": ANN})
        boots = await start(shop, "Boots", Cc=ANN, Message_ID="<t@x>", **verified(TOM))
        await shop.sent_key(boots, TOM, (ANN,))
        await shop.receive("quokka 8", HELP, Subject="Re: Boots", In_Reply_To="<t@x>", Cc=TOM)
        await start(shop, "For Tom", From=ANN, Reply_To=TOM)

        exported = await export(shop, tent)
        assert [n for n in range(1, 9) if f"quokka {n}" not in exported] == []
        assert exported.count("quokka 4") == 1
        assert (await shop.call(f"/api/customers/{tent}/erasure"))["conversations"] == 6
        await erase(shop, tent)
        assert copies.places(db, "quokka", "Ann Lee") == set()
        assert copies.places(db, ANN) == {"mail_chunk.data"}  # the originals of Tom's mails
        assert [one.withdrawn for one in await shop.messages(boots)] == [False, True]
        assert len(await shop.mails(boots)) == 1
        assert await start(shop, "Back again")


async def test_an_archive_keeps_the_threads(tmp_path):
    old, new = tmp_path / "old", tmp_path / "new"
    for folder in (old, new):
        folder.mkdir()
    async with open_shop(old, BOXES) as shop:
        tent = await start(shop, "Tent", Message_ID="<t@x>")
        await start(shop, "Pegs", From=FORM, Reply_To=ANN)
        await start(shop, "Stove", From=FORM)
        await start(shop, "Boots", From=FORM)
    path = await archives.export_archive(TempSqlite(old), tmp_path / "all.zip")
    rows = "SELECT customer, address, thread, subject, via FROM channel_address ORDER BY customer"
    async with open_shop(new, BOXES) as shop:
        for added in (4, 0):
            report = await asyncio.to_thread(archives.import_archive, TempSqlite(new), path)
            assert report.added.messages == added
        assert TempSqlite(new).run(rows) == TempSqlite(old).run(rows)
        await shop.receive("And?", HELP, Subject=None, In_Reply_To="<t@x>")
        assert (await shop.texts(tent))[-1] == "And?"


@pytest.mark.parametrize("mailboxes", [[], BOXES], ids=["unclaimed", "connected"])
async def test_imported_mail_waits_beside_newer_threads(tmp_path, mailboxes):
    path = mbox.write(tmp_path / "all.mbox", mbox.question(1, "Old?", Date=formatdate()))
    async with open_shop(tmp_path, BOXES) as shop:
        tent, url = await start(shop, "Tent"), TempSqlite(tmp_path).url
        for added in (1, 0):
            report = await asyncio.to_thread(mbox.run_import, url, path, mailboxes=mailboxes)
            assert report.added.messages == added
        [history] = (await shop.call(f"/api/conversations/{tent}/person"))["threads"]
        assert history["case"]["waitingSince"]
        assert history["subject"] == "My order"
        await shop.intake.receive(HELP, mbox.question(2, "Still?", 1))
        assert await shop.texts(history["conversation"]) == ["My order\n\nOld?", "Still?"]
