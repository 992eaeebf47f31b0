"""Sender rules, and how agents' corrections add them."""

import asyncio

import pytest

from tests.features.email.intake.shop import ANN, EVE, SALES, SUPPORT, TOM, open_shop, verified
from tests.features.email.intake.threads import open_threads, put
from tests.features.privacy.copies import erase, places
from zmqchat.features.email.intake import sender_rules
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy

pytestmark = pytest.mark.long

RULES = "/api/mailboxes/support/sender-rules"
NEWS = {"List_Id": "<news.home.example>"}


async def list_rules(shop):
    return {rule["sender"]: rule["action"] for rule in (await shop.call(RULES))["rules"]}


async def mark_spam(shop, *text, **headers):
    """Receive a mail that opens a conversation, and mark that as spam."""
    known = {one["conversation"] for one in await shop.call("/api/conversations")}
    assert await shop.receive(*text, **headers) == "stored"
    (name,) = {one["conversation"] for one in await shop.call("/api/conversations")} - known
    return await shop.call(f"/api/conversations/{name}/spam", {"seq": 1}, "anna")


async def test_the_most_specific_rule_of_the_mailbox_wins(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.call(RULES, {"sender": " Home.example", "action": "set_aside"})
        await shop.call(RULES, {"sender": ANN.upper(), "action": "let_in"})
        assert await list_rules(shop) == {"@home.example": "set_aside", ANN: "let_in"}
        assert await shop.receive(**NEWS) == "stored"
        assert await shop.receive(From="bob@mx.home.example") == "set_aside"
        assert await shop.receive(From="bob@myhome.example") == "stored"
        assert (
            await shop.receive("Hi", SALES, From="bob@home.example", To=SALES.address) == "stored"
        )
        await shop.call(RULES, {"sender": ANN, "action": None})
        assert await shop.receive() == "set_aside"
        for sender in ("", "@", "com", "a b@c.example", "a" * 300, "\0"):
            assert (await shop.ask(RULES, {"sender": sender, "action": "form"})).code == 400
        assert (await shop.ask("/api/mailboxes/other/sender-rules")).code == 404


async def test_always_is_remembered(tmp_path):
    async with open_shop(tmp_path) as shop:
        for always in (False, True):
            assert await shop.receive(**NEWS) == "set_aside"
            (entry,) = await shop.set_aside()
            await shop.call(f"/api/set-aside/{entry['id']}/take", {"always": always}, "anna")
        assert await shop.receive(**NEWS) == "stored"


async def test_spam_skips_a_changed_conversation_and_can_be_undone(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        follow_up = {"Subject": "Re: My order", "In_Reply_To": "<first@x>"}
        await shop.receive(Message_ID="<first@x>")
        await shop.receive("Well?", **follow_up)
        (before,) = await shop.call("/api/conversations")
        path = f"/api/conversations/{before['conversation']}"
        assert (await shop.ask(f"{path}/spam", {"seq": 1})).code == 409
        assert await list_rules(shop) == {}
        closed = await shop.call(f"{path}/spam", {"seq": 2})
        assert (closed["case"]["status"], closed["rule"]["sender"]) == ("done", ANN)
        assert await shop.receive("Last try", **follow_up) == "set_aside"
        assert (await shop.call("/api/set-aside/counts"))["new"] == 0
        for _ in range(2):
            case = (await shop.call(f"{path}/not-spam", {}))["case"]
            assert case["waitingSince"] == before["case"]["waitingSince"]
        assert await shop.receive() == "stored"


async def test_spam_adds_no_rule_that_could_hit_other_people(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.call(RULES, {"sender": "@forms.example", "action": "form"})
        await shop.call(RULES, {"sender": TOM, "action": "let_in"})
        before = await list_rules(shop)
        for sender in (
            SUPPORT.address,
            "ben@shop.example",
            "a@forms.example",
            TOM,
        ):
            await mark_spam(shop, From=sender)
        await mark_spam(shop, From="noreply@forged.example")
        await mark_spam(shop, "Message: Buy!", **verified("noreply@b.example"))
        await mark_spam(shop, From="wordpress@shop.example", Reply_To=ANN)
        await mark_spam(shop, From="buyers@market.example", Reply_To=EVE)
        await mark_spam(shop, "Name: Eve\nMessage: Buy!", From="tents@freemail.example")
        await shop.call(f"/api/conversations/{await shop.chat()}/spam", {"seq": 1})
        assert await list_rules(shop) == before


async def test_only_spam_rules_make_room_in_a_full_list(tmp_path, monkeypatch):
    monkeypatch.setattr(sender_rules, "MAX_RULES", 1)
    async with open_shop(tmp_path) as shop:
        assert (await mark_spam(shop))["rule"]
        await shop.call(RULES, {"sender": TOM, "action": "let_in"})
        assert (await mark_spam(shop, From=EVE))["rule"] is None
        assert (await shop.ask(RULES, {"sender": EVE, "action": "form"})).code == 400
        await shop.call(RULES, {"sender": TOM, "action": "form"})
        assert await list_rules(shop) == {TOM: "form"}


async def test_a_rule_is_exported_and_erased_with_its_contact(tmp_path, db):
    def export(transactions, name):
        return str(list(privacy.export(transactions, DATA, name)))

    async with open_shop(tmp_path, database=db.url) as shop:
        await mark_spam(shop)
        customer = await shop.customer()
        assert "sender rule" in await shop.store.write(export, customer)
        await asyncio.to_thread(erase, db, customer)
        assert places(db, ANN) == set()


async def test_spam_stops_a_no_reply_sender_but_not_the_people_it_writes_for(tmp_path):
    async with open_threads(tmp_path) as shop:
        market = verified("no-reply@market.example")
        path = f"/api/conversations/{await put(shop, 'Sell more', **market)}"
        await shop.call(f"{path}/spam", {"seq": 1})
        assert await put(shop, "Sell even more", **market) is None
        assert await put(shop, "Tent", Reply_To=ANN, **market)
        await shop.call(f"{path}/not-spam", {})
        assert await list_rules(shop) == {}


async def always_let_in(shop, subject, **headers):
    assert await put(shop, subject, **headers) is None
    entry = (await shop.set_aside())[0]
    return (await shop.call(f"/api/set-aside/{entry['id']}/take", {"always": True}))["rule"]


async def test_always_does_not_let_in_everything_from_a_shared_sender(tmp_path):
    async with open_threads(tmp_path) as shop:
        relay = {"From": "relay@market.example", "X_Spam_Flag": "YES"}
        await always_let_in(shop, "Tent", Reply_To=ANN, **relay)
        assert await put(shop, "Pegs", Reply_To=ANN, **relay)
        assert await put(shop, "Pills", Reply_To=EVE, **relay) is None
        site = relay | {"From": "wordpress@shop.example"}
        await always_let_in(shop, "Tent", Reply_To=TOM, **site)
        assert await put(shop, "Pegs", Reply_To=EVE, **site)
        assert await put(shop, "New order #17", Reply_To=ANN, **site) is None


async def test_always_lets_no_absence_notes_in(tmp_path):
    async with open_threads(tmp_path) as shop:
        marked = {"Auto_Submitted": "auto-replied"}
        assert await always_let_in(shop, "Automatic reply: Sale", **marked) is None
        assert await always_let_in(shop, "Purchase order 1", **marked)
        assert await put(shop, "Purchase order 2", **marked)
        assert await put(shop, "Abwesenheitsnotiz: News", **marked) is None
        assert await put(shop, "Lomalla", In_Reply_To="<news@x>", **marked) is None


@pytest.mark.parametrize("result", ["fail", "none"])
async def test_forged_spam_does_not_silence_the_real_sender(tmp_path, db, result):
    forged = {"Authentication_Results": f"mx; dmarc={result} header.from=home.example"}
    async with open_threads(tmp_path, database=db.url) as shop:
        await shop.call(
            f"/api/conversations/{await put(shop, 'Watches', **forged)}/spam", {"seq": 1}
        )
        assert await put(shop, "More watches", **forged) is None
        assert await put(shop, "Pegs", Reply_To=TOM, **verified())
        real = await put(shop, "Tent", **verified())
        await shop.call(f"/api/conversations/{real}/spam", {"seq": 1})
        assert await put(shop, "Another tent", **verified()) is None


@pytest.mark.parametrize("sender", [ANN, "@home.example"])
async def test_an_agent_does_not_override_the_rule_of_an_admin(tmp_path, sender):
    async with open_threads(tmp_path) as shop:
        await shop.call(RULES, {"sender": sender, "action": "let_in"})
        assert (await mark_spam(shop, **verified()))["rule"] is None

        await shop.call(RULES, {"sender": sender, "action": "set_aside"})
        assert await put(shop, "Tent") is None
        (entry,) = await shop.set_aside()
        taken = await shop.call(f"/api/set-aside/{entry['id']}/take", {"always": True}, "anna")
        (mail,) = await shop.mails(taken["conversation"])
        path = f"/api/conversations/{taken['conversation']}/mails/{mail['id']}/redirect"
        assert (await shop.ask(path, {"address": TOM, "always": True}, "anna")).code == 403
        assert await list_rules(shop) == {sender: "set_aside"}
        assert await always_let_in(shop, "Pegs")
