"""Each mail is stored once and completely, whatever it contains."""

import asyncio

import pytest

from tests.features.email.intake.shop import ANN, PER_SENDER, SALES, SUPPORT, open_shop
from tests.features.email.reading.mails import GIF, LINK, file, has_signature, mail, multipart, part
from tests.store.db.old_rows import run_migration
from tests.store.stores import TempSqlite
from tests.support.accounts import connected
from tests.support.scoped_tokens import scoped
from tests.web.teams import call, configure, request
from zmqchat.errors import StoreUnavailable
from zmqchat.features.email.intake import intake, storing
from zmqchat.features.email.reading.limits import MAX_MAIL_BYTES, MAX_PARTS
from zmqchat.store.cases import case_entries
from zmqchat.store.channels import receipts
from zmqchat.store.messages import files
from zmqchat.store.models import ErasureTable, table_name, tables


async def test_identity_is_neither_the_message_id_nor_the_route(tmp_path):
    async with open_shop(tmp_path) as shop:
        desk = await connected(shop.here.url, shop.here["root"])
        receipts = [
            await shop.receive("one", Message_ID=None),
            await shop.receive("one", Message_ID=None),
            await shop.receive("two", Message_ID="<same@x>"),
            await shop.receive("three", Message_ID="<same@x>"),
            await shop.receive("three", SALES, Message_ID="<same@x>", Delivered_To=SALES.address),
        ]
        assert receipts == ["stored", "duplicate", "stored", "stored", "duplicate"]
        await desk.wait_for(3, 3)
        await desk.close()
        assert await shop.texts() == [f"My order\n\n{text}" for text in ("one", "two", "three")]


async def test_key_messages_and_position_commit_together_and_once(tmp_path, monkeypatch):
    def fail(*_):
        raise StoreUnavailable("lost the connection")

    raw = mail(multipart("mixed", part("See"), file(b"42", "text/plain", "a.txt")))
    async with open_shop(tmp_path) as shop:
        with monkeypatch.context() as patch:
            patch.setattr(storing.routes, "add", fail)
            with pytest.raises(StoreUnavailable):
                await shop.intake.receive(SUPPORT, raw, position="7")
        assert await shop.texts() == []
        assert await shop.store.read(receipts.read_position, SUPPORT.channel) is None
        monkeypatch.setattr(receipts, "has_key", lambda *_: False)  # as for overlapping readers
        both = [shop.intake.receive(SUPPORT, raw, position="7") for _ in range(2)]
        assert await asyncio.gather(*both) == ["stored", "duplicate"]
        assert await shop.texts() == ["My order\n\nSee", "a.txt"]
        assert await shop.store.read(receipts.read_position, SUPPORT.channel) == "7"


@pytest.mark.long
async def test_files_pass_the_checks_of_uploads_and_logos_are_not_repeated(tmp_path, db):
    large, logo = b"line\n" * 120_000, file(GIF, "image/gif")
    program = file(b"MZ\x90\x00" * 9, "application/pdf", "bill.pdf")
    async with open_shop(tmp_path, database=db.url) as shop:
        text_file = file(large, "text/plain", "log.txt")
        await shop.receive(multipart("mixed", part("See"), text_file, program, logo))
        await shop.receive(multipart("mixed", part("And?"), logo), Subject="Re: My order")
        picture, _, log, placeholder, _ = await shop.messages()
        assert await shop.store.read(files.read_whole, log.conversation, log.file.id) == large
        assert placeholder.msg.startswith("[bill.pdf, 36 bytes: ")
        first, _ = await shop.mails()
        assert (first["seq"], first["lastSeq"], first["foldedSeqs"]) == (1, 4, [picture.seq])
        refused = {"seq": 4, "name": "bill.pdf", "bytes": 36, "reason": "file_type"}
        assert first["refusedFiles"] == [refused | {"program": True}]
        path = f"/api/conversations/{log.conversation}/mails/{first['id']}/original"
        assert len((await request(shop.here, "anna", path)).body) == first["originalBytes"]


async def test_a_repeated_picture_is_redirected_with_its_mail(tmp_path, db):
    photo = file(GIF, "image/gif")
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive("Hello")
        await shop.receive(multipart("mixed", part("See"), photo), Subject="Re: My order")
        await shop.receive(multipart("mixed", part("And?"), photo), Subject="Re: My order")
        mail = (await shop.mails())[-1]
        assert mail["repeatedPictures"] == [{"seq": 2, "name": "picture.gif"}]
        path = f"/api/conversations/{await shop.customer()}/mails/{mail['id']}/redirect"
        copy = await call(shop.here, "anna", path, {"address": "lea@home.example"})
        assert await shop.texts(copy["conversation"]) == ["picture.gif", "And?"]


async def test_long_and_empty_texts(tmp_path, db):
    words = [f"wörd{number}" for number in range(12_000)]
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive("")
        await shop.receive("", Subject=None)
        await shop.receive(" ".join(words), Subject=None)
        subject, empty, *pieces = await shop.texts()
        assert (subject, empty, len(pieces)) == ("My order", "[no text]", 2)
        assert " ".join(pieces).split() == words


async def test_no_table_has_a_sign_in_link_or_a_card_number(tmp_path):
    text = f"Use 4111 1111 1111 1111\n\nOn 3 May 2027, a@shop.example wrote:\n> Open it: {LINK}\n"
    async with open_shop(tmp_path) as shop:
        await configure(shop.here, "masking/-", card_numbers=True)
        await shop.receive(text)
        await shop.receive(text, Auto_Submitted="auto-replied")
        (stored,) = await shop.mails()
        path = f"/api/conversations/{await shop.customer()}/mails/{stored['id']}"
        assert "Open it" in (await shop.call(path))["folded"]
        assert "Open it" not in (await shop.texts())[0]
    database = TempSqlite(tmp_path)
    everything = str([database.run(f"SELECT * FROM `{table_name(one)}`") for one in tables()])
    assert "Open it" in everything
    assert "4111 1111" not in everything
    assert not has_signature(everything)


async def test_bad_mail_becomes_a_placeholder_that_only_admins_download(tmp_path, monkeypatch):
    raw = mail(multipart("mixed", *[part("x")] * (MAX_PARTS + 1)))
    async with open_shop(tmp_path) as shop:
        await shop.intake.receive(SUPPORT, raw)
        await shop.intake.receive(SUPPORT, mail(""), size=MAX_MAIL_BYTES + 1)
        monkeypatch.setattr(intake, "add_files", None)  # stands for a bug
        await shop.receive(file(GIF, "image/gif"))
        await shop.intake.receive(SUPPORT, b"\x00\xff no mail")
        mails = await shop.mails()
        assert [(one["problem"], one["hasOriginal"]) for one in mails] == [
            ("too_many_parts", True),
            ("too_large", False),
            ("unreadable", True),
        ]
        assert "more than 200 parts" in (await shop.texts())[0]
        assert [one["reason"] for one in await shop.set_aside()] == ["no_sender"]
        first, *_ = await shop.customers(ANN)
        path = f"/api/conversations/{first}/mails/{mails[0]['id']}/original"
        assert (await request(shop.here, "anna", path)).code == 403
        assert (await request(shop.here, "root", path)).body == raw
        shop.people["laptop"] = await scoped(shop.node, "laptop", "read", user="root")
        assert b"requires the scope admin" in (await shop.ask(path, who="laptop")).body


@pytest.mark.parametrize("mailbox", [SUPPORT, PER_SENDER], ids=["thread", "sender"])
async def test_thanks_stay_done_unless_the_subject_or_the_text_says_more(tmp_path, mailbox):
    cases = [
        ("Re: My order", "Thanks!", False),
        ("AW: [External] Re: My order", "Thanks!\n\n-- \nAnn Lee, 555 0100", False),
        ("Re: My order", "Thanks!\n\nAnn Lee, 555 0199", True),
        ("Re: My order", "Thanks!\n\nAnn Lee, 555 0199", False),  # the signature is known now
        ("Re: My order", "Thanks!\n\n-- \nAnn\nNew address: 5 Elm Road", True),
        ("Re: My order - please cancel it", "Thanks!", True),
        ("Send me the invoice", "Thanks!", True),
    ]
    async with open_shop(tmp_path, [mailbox]) as shop:
        await configure(shop.here, "desk/-", keep_done_on_thanks=True)
        await shop.receive(Message_ID="<first@x>")
        customer = await shop.customer()
        for subject, text, waits in cases:
            done = {"act": "done", "seq": len(await shop.texts())}
            await shop.call(f"/api/conversations/{customer}/case", done)
            await shop.receive(text, Subject=subject, References="<first@x>")
            case = await shop.store.read(case_entries.read_case, await shop.customer())
            assert bool(case.waiting_since) is waits, (subject, text)
        assert len(await shop.customers()) == (1 if mailbox is PER_SENDER else 2)


@pytest.mark.parametrize("mailbox", [SUPPORT, PER_SENDER], ids=["thread", "sender"])
async def test_sender_whom_release_0_3_has_erased_can_write_again(tmp_path, mailbox):
    async with open_shop(tmp_path, [mailbox]) as shop:
        await shop.receive(mailbox=PER_SENDER)  # as that release stored all mail
        reply = mail(Subject="Re: My order", Message_ID="<again@home.example>")
        erased = await shop.customer()
        tombstone = ErasureTable.insert(name_hash=shop.store.name_hash(erased), erased_at=1)
        await shop.store.write(lambda transactions: tombstone.execute(transactions.database))
        with pytest.raises(OSError, match="yet"):
            await shop.intake.receive(PER_SENDER, reply)
        run_migration(shop.services.config.database, "0071_leftovers")
        assert await shop.intake.receive(mailbox, reply) == "stored"
        assert (new := await shop.customer()) != erased
        run_migration(shop.services.config.database, "0071_leftovers")
        assert await shop.customer() == new
