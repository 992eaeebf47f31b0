"""How long a draft and its files are stored. Each test searches the whole database."""

import asyncio
import io
import zipfile

import pytest

from tests.features.email.intake.shop import ANN, EVE, SUPPORT, TOM, open_shop, verified
from tests.features.privacy.copies import TEXT, erase, places
from tests.store.messages.uploading import upload
from tests.support.dates import believe, confirm_date
from zmqchat.config import Retention
from zmqchat.features.backup import backup
from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.letters import draft_expiry
from zmqchat.features.email.letters.draft_expiry import DAY_MS
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy, purge
from zmqchat.protocol.client_events import File
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import files

pytestmark = pytest.mark.long

NEW = {"kind": "new", "mailbox": SUPPORT.id, "to": EVE, "subject": "Yarn"}
WHOLE = {"letter.content", "file.name", "file_chunk.data"}
OTHER = "wombat"  # marks what must stay
EXPIRY = "delete old e-mail drafts"


async def receive(shop):
    """Return Ann's conversation, and the fields of an answer and of a forward."""
    await shop.receive()
    name = await shop.customer()
    (mail,) = await shop.mails(name)
    answer = {"kind": "answer", "conversation": name, "to": ANN}
    return name, answer, {"kind": "forward", "conversation": name, "forward": mail["id"], "to": EVE}


async def mark(shop, fields, word=TEXT, who="anna"):
    """Return a letter with a word in its text and in a file."""
    upload = await shop.store.write(files.begin_upload, fields.get("conversation", who), who)
    await shop.store.add_chunk(upload, 0, word.encode())
    file = File(upload.id, f"{word}.txt", "text/plain", len(word))
    await shop.store.write(files.finish_upload, upload, file)
    attached = {"id": file.id, "name": file.name, "bytes": file.bytes}
    return fields | {"msg": word, "files": [attached]}


async def save(shop, key, content, version="page.1", who="anna"):
    body = {"version": version, "replaces": [], "content": content}
    return await shop.call(f"/api/drafts/{key}", body, who)


async def schedule(shop, key, content):
    body = {"version": "page.2", "replaces": [], "content": content, "seen": {"seq": 1, "entry": 0}}
    body["deliverAt"] = shop.services.clock.now_ms() + 300 * DAY_MS
    assert (await shop.call(f"/api/drafts/{key}/send", body, "anna"))["state"] == "held"


async def deliver(shop, key):
    receipt = await shop.call(f"/api/messages/scheduled/{key}", {"act": "deliver"}, "anna")
    return receipt["message"]["conversation"]


async def read(shop, key):
    return await shop.call(f"/api/drafts/{key}", who="anna")


async def pass_days(shop, db, days):
    db.run(f"UPDATE letter SET updated_at = updated_at - {days * DAY_MS}")
    db.run(f"UPDATE file SET created_at = created_at - {days * DAY_MS}")
    await shop.node.jobs.run(EXPIRY)
    await shop.node.jobs.run("delete unattached uploads")


def export(db, name):
    with open_database(db.url) as transactions:
        return list(privacy.export(transactions, DATA, name))


async def test_letters_are_erased_with_their_conversation_or_recipient(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        name, answer, forward = await receive(shop)
        kinds = {"a": answer, "f": forward | {"forwardedText": TEXT}, "n": NEW | {"to": ANN}}
        for key, fields in kinds.items():
            await save(shop, key, await mark(shop, fields))
            await schedule(shop, f"held-{key}", await mark(shop, fields))
        await save(shop, "typed", await mark(shop, NEW | {"to": f"Ann <{ANN.upper()}>, "}))
        (file,) = (await mark(shop, NEW))["files"]
        program = {"clientId": "p", "to": ANN, "files": [file["id"]]}
        program["deliverAt"] = shop.services.clock.now_ms() + DAY_MS
        await shop.call("/api/letters", NEW | program, "anna")
        kept = await mark(shop, NEW | {"to": f"jo{ANN}"}, OTHER)
        await save(shop, "kept", kept)
        await save(shop, "same-file", kept | {"to": ANN})
        assert places(db, TEXT) > WHOLE

        await asyncio.to_thread(erase, db, name)
        assert places(db, TEXT, name) == set()
        for key, fields in [*kinds.items(), ("held-n", NEW), ("never-saved", answer)]:
            assert (await save(shop, key, fields | {"msg": TEXT}, "page.9"))["state"] == "erased"
        assert places(db, TEXT, name) == set()
        assert places(db, OTHER) == WHOLE


@pytest.mark.parametrize("is_verified", [True, False])
async def test_letters_are_erased_with_a_chat_that_verified_the_address(tmp_path, db, is_verified):
    async with open_shop(tmp_path, database=db.url) as shop:
        name = await shop.chat(ANN.title(), is_verified=is_verified)
        await save(shop, "draft", await mark(shop, NEW | {"to": ANN}))
        await schedule(shop, "held", await mark(shop, NEW | {"to": ANN}))
        await schedule(shop, "copy", NEW | {"msg": "Hello", "cc": [ANN]})
        before = places(db, TEXT)
        await asyncio.to_thread(erase, db, name)
        assert places(db, TEXT) == (set() if is_verified else before)
        assert bool(places(db, ANN)) != is_verified
        await deliver(shop, "copy")


@pytest.mark.parametrize("is_verified", [True, False])
async def test_a_reply_in_copy_belongs_to_a_chat_that_verified_it(tmp_path, db, is_verified):
    async with open_shop(tmp_path, database=db.url) as shop:
        thread, *_ = await receive(shop)
        await shop.reply(await shop.sent_key(thread, copies=(TOM,)), TEXT, Cc=ANN, **verified(TOM))
        name = await shop.chat(TOM, is_verified=is_verified)
        assert (TEXT in str(await asyncio.to_thread(export, db, name))) == is_verified
        await asyncio.to_thread(erase, db, name)
        assert bool(places(db, TEXT, TOM)) != is_verified


async def test_an_erased_contact_leaves_the_copies_of_a_letter(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        name, *_ = await receive(shop)
        await save(shop, "a", await mark(shop, NEW | {"cc": [ANN.upper(), TOM], "bcc": [ANN]}))
        await schedule(shop, "b", NEW | {"msg": "Hello", "bcc": [ANN, TOM]})
        await asyncio.to_thread(erase, db, name)
        late = await save(shop, "a", NEW | {"cc": [ANN]}, "page.2")
        assert late["content"]["cc"] == [TOM]
        assert places(db, ANN) == set()
        assert places(db, TEXT) == WHOLE
        undone = await shop.call("/api/drafts/b/undo", {"version": "page.2"}, "anna")
        assert (undone["state"], undone["content"]["bcc"]) == ("draft", [TOM])


async def test_a_forward_is_erased_with_its_source_in_another_conversation(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        name, _, forward = await receive(shop)
        key = await shop.sent_key(name, copies=(TOM,))
        await shop.reply(key, "Me too", Cc=ANN, **verified(TOM))
        assert "Me too" in (await shop.texts(name))[-1]
        await shop.receive(From=TOM, Subject="Pegs")
        forward["forward"] = max(one["id"] for one in await shop.mails(name))
        await save(shop, "a", await mark(shop, forward))
        await schedule(shop, "sent", forward | {"subject": TEXT})
        copy = await deliver(shop, "sent")
        sent = sent_mails.SentMail("k", copy, SUPPORT.id, EVE, attempts={1: 1})
        await shop.store.write(sent_mails.add, sent)
        again = {"kind": "forward", "conversation": copy, "forwardSeq": 1, "to": EVE}
        await save(shop, "b", await mark(shop, again))
        await schedule(shop, "c", await mark(shop, again))
        answer = {"kind": "answer", "conversation": copy, "subject": f"Re: {TEXT}"}
        await save(shop, "d", await mark(shop, answer, OTHER))
        await asyncio.to_thread(erase, db, await shop.customer(TOM))
        assert places(db, TEXT) == set()
        assert places(db, OTHER) == WHOLE


async def test_drafts_are_exported_to_and_erased_with_their_author(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        name, answer, forward = await receive(shop)
        await save(shop, "a", answer | {"msg": TEXT})
        await save(shop, "b", forward | {"msg": TEXT, "forwardedText": "From Ann"})
        customers = await asyncio.to_thread(export, db, name)
        assert [one["author"] for one in customers if one["kind"] == "e-mail draft"] == ["anna"]
        assert TEXT not in str(customers)
        authors = str(await asyncio.to_thread(export, db, "anna"))
        assert authors.count(TEXT) == 2
        assert "From Ann" not in authors
        with zipfile.ZipFile(io.BytesIO((await shop.ask("/api/export")).body)) as archive:
            assert not any(TEXT.encode() in archive.read(one) for one in archive.namelist())

        await save(shop, "c", await mark(shop, NEW))
        await schedule(shop, "d", NEW | {"msg": "Hello"})
        await save(shop, "a", await mark(shop, answer, OTHER, "sam"), who="sam")
        await asyncio.to_thread(erase, db, "anna")
        assert places(db, TEXT) == set()
        assert places(db, OTHER) == WHOLE


async def test_an_author_without_access_keeps_only_the_own_words(tmp_path):
    async with open_shop(tmp_path) as shop:
        name, _, forward = await receive(shop)
        await save(shop, "a", forward | {"msg": OTHER, "subject": TEXT, "forwardedText": TEXT})
        assert TEXT in str(await read(shop, "a"))
        await shop.call(f"/api/conversations/{name}/case", {"act": "give", "team": "billing"})
        stale = await shop.call("/api/drafts/a/undo", {"version": "other.1"}, "anna")
        for response in (stale, await read(shop, "a"), await shop.call("/api/drafts", who="anna")):
            assert OTHER in str(response)
            assert TEXT not in str(response)


async def test_a_draft_keeps_its_files_until_it_expires(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        await save(shop, "a", await mark(shop, NEW))
        await schedule(shop, "b", await mark(shop, NEW, OTHER))
        await pass_days(shop, db, 29)
        assert places(db, TEXT) == WHOLE
        await pass_days(shop, db, 2)
        assert places(db, TEXT) == set()
        await pass_days(shop, db, 89)
        assert (await save(shop, "a", NEW, "page.2"))["state"] == "discarded"
        await pass_days(shop, db, 2)
        assert db.run("SELECT client_id FROM letter") == [("b",)]

        # After a rollback, release 0.5 cancels a letter without changing its record.
        db.run("DELETE FROM scheduled_message")
        await pass_days(shop, db, 1)
        assert places(db, OTHER) == WHOLE
        await pass_days(shop, db, 31)
        assert places(db, OTHER) == set()


async def test_retention_erases_old_drafts_and_overdue_letters(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        await save(shop, "old", await mark(shop, NEW))
        await schedule(shop, "overdue", await mark(shop, NEW))
        await schedule(shop, "scheduled", NEW | {"msg": "Hello"})
        await pass_days(shop, db, 8)
        await save(shop, "recent", await mark(shop, NEW, OTHER))
    db.run("UPDATE scheduled_message SET due_at = 1 WHERE client_id = 'overdue'")
    with open_database(db.url) as transactions:
        assert purge.purge(transactions, DATA, days=7)["e-mail drafts"] == 2
    assert places(db, TEXT) == set()
    assert places(db, OTHER) == WHOLE
    states = [state for (state,) in db.run("SELECT state FROM letter ORDER BY id")]
    assert states == ["erased", "erased", "held", "draft"]


async def test_a_browser_cannot_store_a_draft_of_an_expired_conversation(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        _, answer, forward = await receive(shop)
        db.run("UPDATE conversation SET updated_at = 1, waiting_since = NULL")
        db.run("UPDATE message SET create_time = 1")
        assert (await shop.store.write(purge.purge, DATA, days=7))["conversations"] == 1
        for key, fields in (("a", answer), ("f", forward)):
            assert (await save(shop, key, fields | {"msg": TEXT}))["state"] == "erased"
        assert places(db, TEXT) == set()


@pytest.mark.parametrize(("period", "days"), [(None, 30), (7, 7), (90, 30)])
def test_a_shorter_retention_period_shortens_the_lifetime(period, days):
    assert draft_expiry.get_lifetime_ms(Retention(conversations_days=period)) == days * DAY_MS


async def test_a_restore_brings_back_only_the_drafts_that_have_not_ended(tmp_path, db):
    file = tmp_path / "backup"
    async with open_shop(tmp_path, database=db.url) as shop:
        name, answer, _ = await receive(shop)
        await save(shop, "erased", await mark(shop, answer))
        await save(shop, "sent", NEW | {"msg": TEXT})
        await save(shop, "kept", await mark(shop, NEW, OTHER))
        await asyncio.to_thread(backup.save, db.url, file)
        await schedule(shop, "sent", NEW | {"msg": TEXT})
        await deliver(shop, "sent")
        await asyncio.to_thread(erase, db, name)
    await asyncio.to_thread(backup.restore, db.url, DATA, file, desk="desk")
    db.run("UPDATE letter SET updated_at = 1")
    with open_database(db.url) as transactions:
        draft_expiry.expire(transactions)  # not before the restore is confirmed
    assert places(db, TEXT) == set()
    assert places(db, OTHER) == WHOLE


async def test_drafts_uploads_and_set_aside_mail_outlast_a_doubted_date(tmp_path, db):
    async def count_after_expiry():
        await shop.store.write(draft_expiry.expire)
        await shop.store.write(files.delete_unsent)
        await shop.node.jobs.run("delete old set-aside e-mails")
        tables = ("letter WHERE content IS NOT NULL", "incoming_mail", "file")
        return [db.run(f"SELECT COUNT(*) FROM {table}")[0][0] for table in tables]

    async with open_shop(tmp_path, database=db.url) as shop:
        await save(shop, "old", NEW | {"msg": TEXT})
        await upload(shop.store, "u1")
        await shop.receive("Away", Auto_Submitted="auto-replied")
        db.run("UPDATE letter SET updated_at = 1")
        db.run("UPDATE file SET created_at = 1")
        db.run("UPDATE incoming_mail SET expires_at = 100000000")
        await shop.store.write(believe, 1)
        assert all(await count_after_expiry())
        await confirm_date(shop.store)
        assert await count_after_expiry() == [0, 0, 0]
