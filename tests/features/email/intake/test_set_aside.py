"""Automatic mail opens nothing, and received mail follows teams, erasure and retention."""

import asyncio
from datetime import datetime
from urllib.parse import quote

import pytest
from msgspec.structs import replace

from tests.features.email.intake.shop import ANN, EVE, SALES, SUPPORT, TOM, open_shop, verified
from tests.features.email.reading.mails import file, multipart, part
from tests.features.privacy.copies import erase, places, run_retention
from tests.store.stores import opened
from tests.support.accounts import connected
from tests.support.client import eventually
from tests.web.teams import request
from zmqchat.config import Retention
from zmqchat.features.email.intake import set_aside
from zmqchat.features.email.reading.mail import MailProblem
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import Key
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import blocking
from zmqchat.store.models.incoming_mail import KEPT_MS

AWAY = {"Auto_Submitted": "auto-replied"}


async def test_automatic_mail_is_listed_until_it_is_taken_or_old(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive(From=SUPPORT.address, To=TOM)
        assert await shop.receive(From=SUPPORT.address, X_Zmqchat_Mail="team") == "ignored"
        with_file = multipart("mixed", part("Away"), file(b"42", "text/plain", "a.txt"))
        await shop.receive(with_file, **AWAY)
        assert await shop.call("/api/conversations") == []
        away, own = await shop.set_aside("anna")
        assert (away["reason"], away["preview"], away["canTake"]) == ("auto-reply", "Away", True)
        assert (own["reason"], own["canTake"]) == ("own", True)

        path = f"/api/set-aside/{away['id']}/take"
        both = await asyncio.gather(*(request(shop.here, who, path, {}) for who in ("anna", "sam")))
        assert sorted(response.code for response in both) == [200, 404]
        assert await shop.texts() == ["My order\n\nAway", "a.txt"]
        assert await shop.set_aside() == [own]

        now_ms = await shop.store.time_ms()
        assert await shop.store.read(set_aside.find_expired, now_ms) == []
        later_ms = now_ms + KEPT_MS + 1
        ids = await shop.store.read(set_aside.find_expired, later_ms)
        await shop.store.write(set_aside.delete_expired, ids, later_ms)
        assert (await shop.set_aside(), len(await shop.mails())) == ([], 1)


async def test_list_follows_the_teams_of_mailbox_and_conversation(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.receive("For Sam", SALES, **AWAY)
        await shop.reply(await shop.sent_key(await shop.chat(team="sales")), "For Anna", **AWAY)
        (sams,), (annas,) = await shop.set_aside("sam"), await shop.set_aside("anna")
        assert (sams["preview"], annas["preview"]) == ("For Sam", "For Anna")
        path = f"/api/set-aside/{sams['id']}"
        assert (await request(shop.here, "anna", f"{path}/take", {})).code == 404
        assert (await request(shop.here, "anna", f"{path}/original")).code == 404
        assert (await request(shop.here, "anna", path)).code == 404
        assert (await shop.call("/api/set-aside?q=sam", who="anna"))["mails"] == []
        counts = await shop.call("/api/set-aside/counts", who="anna")
        assert counts == {"new": 1, "total": 1, "mailboxes": {"support": 1}, "missed": 0}
        notes = f"/api/conversations/{annas['conversation']}/set-aside"
        assert await shop.call(notes, who="anna") == [annas]
        assert b"For Sam" in (await request(shop.here, "sam", f"{path}/original")).body


@pytest.mark.long
async def test_each_agent_has_a_count_of_new_mail(tmp_path, db):
    async def pushed(count):
        return [event["data"]["new"] for event in await desk.wait_for(Key.SET_ASIDE, count)]

    async with open_shop(tmp_path, database=db.url) as shop:
        desk = await connected(shop.url, shop.here["anna"])
        await shop.receive("For another team", SALES, **AWAY)
        await shop.receive(X_Spam_Flag="YES")
        await shop.receive(**AWAY)
        assert await pushed(1) == [1]
        page = await shop.call("/api/set-aside", who="anna")
        assert [one["isNew"] for one in page["mails"]] == [True, False]
        for mark in (page["mark"], 0, 2**63 - 1):
            assert (await shop.call("/api/set-aside/seen", {"mark": mark}, "anna"))["new"] == 0
        assert await pushed(2) == [1, 0]
        assert (await shop.call("/api/set-aside/counts", who="sam"))["new"] == 2
        mark = await shop.store.read(set_aside.read_mark, "anna")
        await eventually(shop.store.time_ms, lambda now_ms: now_ms > mark)
        await shop.receive(**AWAY)
        assert await pushed(3) == [1, 0, 1]
        await desk.close()


@pytest.mark.long
async def test_search_pages_through_senders_subjects_and_texts(tmp_path, db, monkeypatch):
    async def find(words, before=2**62):
        page = await shop.call(f"/api/set-aside?q={quote(words)}&before={before}")
        return page["mails"] + (await find(words, page["next"]) if page["hasMore"] else [])

    monkeypatch.setattr(set_aside, "PAGE_MAILS", 2)
    monkeypatch.setattr(set_aside, "SEARCHED_MAILS", 3)
    async with open_shop(tmp_path, database=db.url) as shop:
        text = "word " * 500 + "ПОСЫЛКА 100%"
        await shop.receive(text, From=f"Zoë <{TOM}>", **AWAY)
        for _ in range(4):
            await shop.receive(**AWAY)
        everything = await find("")
        assert (len(everything), await find("ORDER")) == (5, everything)
        for words in ("zoe посылка", "@work.example", "%"):
            assert await find(words) == everything[-1:]
        assert await find("zoe tent") == await find("subject") == []
        assert (await shop.call(f"/api/set-aside/{everything[-1]['id']}"))["text"] == text
        assert (await shop.ask(f"/api/set-aside?q={'a' * 201}")).code == 400


@pytest.mark.long
async def test_blocked_sender_reaches_no_mailbox(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.receive("one")
        case = f"/api/conversations/{await shop.customer()}/case"
        await shop.call(case, {"act": "block"})
        await shop.receive("two", SALES)
        await shop.receive("three")
        listed = await shop.set_aside()
        assert [one["reason"] for one in listed] == ["blocked", "blocked"]
        take = f"/api/set-aside/{listed[0]['id']}/take"
        assert (await request(shop.here, "root", take, {})).code == 403
        await shop.call(case, {"act": "unblock"})
        await shop.call(take, {})
        assert await shop.texts() == ["My order\n\none", "My order\n\nthree"]


async def count_after_a_moment(shop, lift):
    """Let Anna see all mail, call ``lift``, and return her counts of new and missed mail."""
    mark = (await shop.call("/api/set-aside", who="anna"))["mark"]
    assert (await shop.call("/api/set-aside/seen", {"mark": mark}, "anna"))["new"] == 0
    await eventually(shop.store.time_ms, lambda now_ms: now_ms > mark)
    await lift()
    counts = await shop.call("/api/set-aside/counts", who="anna")
    return counts["new"], counts["missed"]


@pytest.mark.parametrize("way", ["chat", "block", "command", "spam", "no-reply"])
async def test_taking_a_block_back_makes_the_missed_mail_new(tmp_path, db, way):
    def enable(transactions):
        accounts.enable_user(transactions, name)
        blocking.share(transactions, name)

    def act(**body):
        return shop.call(f"/api/conversations/{name}/case", body)

    mailboxes = [replace(SUPPORT, conversation_per="thread")]
    async with open_shop(tmp_path, mailboxes, database=db.url) as shop:
        sender = verified("no-reply@pay.example" if way == "no-reply" else ANN)
        if way == "chat":
            name = await shop.chat()
            await act(act="block", spam=True, seq=1)
            await shop.reply(await shop.sent_key(name), "Missed")
        else:
            await shop.receive(**sender)
            name = (await shop.call("/api/conversations"))[0]["conversation"]
            if way in ("block", "command"):
                await act(act="block")
            else:
                await shop.call(f"/api/conversations/{name}/spam", {"seq": 1})
            await shop.receive("Missed", Subject="Hello?", **sender)
        await shop.receive(From=EVE, X_Spam_Flag="YES")
        lift = {
            "chat": lambda: act(act="unblock", spam=True),
            "block": lambda: act(act="unblock"),
            "command": lambda: shop.store.write(enable),
        }.get(way, lambda: shop.call(f"/api/conversations/{name}/not-spam", {}))
        assert await count_after_a_moment(shop, lift) == (1, 1)
        listed = await shop.set_aside("anna")
        assert [one["preview"] for one in listed if one["isNew"]] == ["Missed"]
        assert await count_after_a_moment(shop, shop.set_aside) == (0, 0)

        # Its 30 days have started again, unlike those of the other mail.
        later_ms = round(datetime.fromisoformat(listed[0]["time"]).timestamp() * 1000) + KEPT_MS + 1
        ids = await shop.store.read(set_aside.find_expired, later_ms)
        await shop.store.write(set_aside.delete_expired, ids, later_ms)
        assert [one["preview"] for one in await shop.set_aside()] == ["Missed"]


@pytest.mark.long
async def test_erased_mail_is_nowhere_and_does_not_return(tmp_path, db):
    def export(transactions, name):
        return str(list(privacy.export(transactions, DATA, name)))

    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive("quokka", Message_ID="<1@x>", Cc=TOM)
        await shop.receive("wombat", **AWAY)
        customer, visitor = await shop.customer(), await shop.chat(ANN)
        await shop.sent_key(customer, copies=(TOM,))
        assert {"sent_mail.recipient", "sent_mail.copies"} <= places(db, ANN, TOM)
        assert "wombat" in await shop.store.write(export, customer)
        assert "wombat" not in await shop.store.write(export, visitor)
        for name in (visitor, customer):
            await asyncio.to_thread(erase, db, name)
        assert await shop.receive("quokka", Message_ID="<1@x>", Cc=TOM) == "duplicate"
        assert places(db, "quokka", "wombat", "My order", ANN, TOM, customer) == set()
        assert await shop.receive("Hello again") == "stored"


@pytest.mark.long
async def test_retention_deletes_originals_with_files_and_the_rest_with_texts(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive("quokka", Cc=TOM)
        await shop.receive("quokka", **AWAY)
        await shop.sent_key(await shop.customer(), copies=(TOM,))
        done = {"act": "done", "seq": 9}
        await shop.call(f"/api/conversations/{await shop.customer()}/case", done)
        later_ms = await shop.store.time_ms() + KEPT_MS // 2
    async with opened(db, clock=lambda: later_ms) as store:
        before = places(db, "quokka")
        await run_retention(store, Retention(files_days=7))
        assert before - places(db, "quokka") == {"mail_chunk.data"}
        await run_retention(store, Retention(conversations_days=7))
    assert places(db, "quokka", "My order", ANN, TOM) == set()


async def test_retention_spares_the_mail_of_a_waiting_question(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive("quokka")
        later_ms = await shop.store.time_ms() + KEPT_MS // 2
    async with opened(db, clock=lambda: later_ms) as store:
        before = places(db, "quokka", "My order", ANN)
        routes = db.run("SELECT * FROM reply_route")
        await run_retention(store, Retention(conversations_days=7))
    assert places(db, "quokka", "My order", ANN) == before
    assert db.run("SELECT * FROM reply_route") == routes != []


async def test_an_original_that_was_not_cleaned_stays_with_admins_when_taken(tmp_path, monkeypatch):
    async def run_out_of_time(raw, **options):
        return replace(await parse(raw, **options), problem=MailProblem.TOO_COMPLEX)

    async with open_shop(tmp_path) as shop:
        parse = shop.intake.parser.parse
        with monkeypatch.context() as patch:
            patch.setattr(shop.intake.parser, "parse", run_out_of_time)
            await shop.receive(**AWAY)
        (listed,) = await shop.set_aside()
        await shop.call(f"/api/set-aside/{listed['id']}/take", {}, "anna")
        path = f"/api/conversations/{await shop.customer()}/mails/{listed['id']}/original"
        assert (await request(shop.here, "anna", path)).code == 403
