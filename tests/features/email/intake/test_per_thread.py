"""Placement in mailboxes with a conversation per thread."""

import pytest

from tests.features.email.intake.shop import (
    ANN,
    EVE,
    PER_SENDER,
    SALES,
    SUPPORT,
    TOM,
    open_shop,
    verified,
)
from tests.features.email.intake.threads import SALES_THREADS, THREADS, open_threads, put, read_rows
from tests.features.email.reading.mails import GIF, file, multipart, part
from zmqchat.features.email.intake import placement
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import references
from zmqchat.store.channels import addresses


async def test_each_matter_has_its_conversation(tmp_path, db):
    async with open_threads(tmp_path, database=db.url) as shop:
        tent, pegs = await put(shop, "Tent", Message_ID="<t@x>"), await put(shop, "Pegs")
        key = await shop.sent_key(tent)
        assert await put(shop, "Tent", In_Reply_To="<t@x>") == tent
        assert await put(shop, "[EXTERNAL] AW: Tent", key) == tent
        assert await put(shop, "Re: Pegs") == pegs
        stove = await put(shop, "Re: Stove", key, Message_ID="<s@x>")
        assert await put(shop, "Stove", key, In_Reply_To="<s@x>") == stove
        others = await put(shop, "Pegs"), await put(shop, "Re: Tent", From=EVE, In_Reply_To="<t@x>")
        assert len({tent, pegs, stove, *others}) == 5
        await shop.call("/api/messages", {"msg": "Yes", "receiver": pegs})
        rows = await read_rows(shop)
        assert [name for name in rows if not rows[name]["case"].get("waitingSince")] == [pegs]
        assert (rows[stove]["subject"], rows[stove]["contact"]) == ("Stove", ANN)


@pytest.mark.long
async def test_a_reply_without_the_customer_or_the_mailbox_is_separate(tmp_path):
    async with open_threads(tmp_path) as shop:
        lamp = await put(shop, "Lamp", Cc=TOM, **verified())
        key = await shop.sent_key(lamp, copies=(TOM,))
        private = await put(shop, "Re: Lamp", key, From=TOM)
        assert await shop.linked(private, "offers") == []
        route = await shop.route(private)
        assert (route.to, route.copies, route.offered_copies) == (TOM, (), ())
        assert await put(shop, "Re: Lamp", key, From=TOM) == private
        assert await put(shop, "Re: Lamp", key, From=TOM, Cc=ANN) == lamp
        assert await put(shop, "Re: Lamp", key, Reply_To=EVE) == lamp
        assert (await shop.route(lamp)).to == ANN
        complaint = await put(shop, "Fwd: Lamp", key, SALES_THREADS, To=SALES.address)
        assert (await read_rows(shop))[complaint]["case"]["team"] == "billing"
        assert complaint != lamp


@pytest.mark.long
async def test_a_form_is_no_participant(tmp_path):
    async with open_threads(tmp_path) as shop:
        form = {"From": "info@shop.example", "Cc": "info@shop.example"}
        names = [await put(shop, "Re: Form", Reply_To=one, **form) for one in (ANN, ANN, TOM)]
        assert len(set(names)) == 3
        route, (envelope,) = await shop.route(names[0]), await shop.mails(names[0])
        assert (route.to, route.copies, route.offered_copies) == (ANN, (), ())
        assert (envelope["via"]["address"], envelope["verified"]) == (form["From"], False)
        assert await put(shop, "Re: Form", await shop.sent_key(names[0])) == names[0]
        assert not (await shop.store.read(addresses.find_by_customer, names[0])).via
        fay = await put(shop, "Form", content=f"Name: Fay\nEmail: {EVE}", Reply_To=EVE, **form)
        assert (await shop.store.read(accounts.find, fay)).display_name == "Fay"


@pytest.mark.long
async def test_a_marketplace_passes_replies_on_to_the_right_buyer(tmp_path):
    async with open_threads(tmp_path) as shop:
        market = {"From": "no-reply@market.example", "References": "<item@x>"}
        first = await put(shop, "Item", Reply_To=ANN, Message_ID="<item@x>", **market)
        assert await put(shop, "Re: Item", Reply_To=ANN, **market) == first
        assert (await shop.route(await put(shop, "Re: Item", Reply_To=TOM, **market))).to == TOM
        assert (await shop.route(await put(shop, "Re: Item", **market))).to == ""


@pytest.mark.long
async def test_replies_to_the_letters_of_a_chat_are_one_row(tmp_path):
    async with open_threads(tmp_path) as shop:
        visitor = await shop.chat()
        await shop.call("/api/messages", {"msg": "Which colour?", "receiver": visitor}, "anna")
        thread = await put(shop, "Re: Your question", await shop.sent_key(visitor), Reply_To=EVE)
        assert await put(shop, "Re: Ihre Frage", await shop.sent_key(visitor)) == thread
        rows = await read_rows(shop)
        assert (rows[thread]["contact"], rows[thread]["case"]["assignee"]) == (ANN, "anna")
        assert (rows[visitor]["lastSeq"], rows[visitor]["case"]["status"]) == (2, "done")
        assert (rows[thread]["subject"], await put(shop, "Re: Your question")) == ("", thread)
        second = await put(shop, "Any news?")
        assert (await read_rows(shop))[second]["case"]["assignee"] == "anna"


@pytest.mark.long
async def test_mail_beyond_the_cap_is_set_aside_and_can_be_taken(tmp_path, monkeypatch):
    monkeypatch.setattr(placement, "MAX_WAITING_THREADS", 2)
    async with open_threads(tmp_path) as shop:
        for subject in ("A", "B"):
            await put(shop, subject, From=EVE, Reply_To=ANN)
        first, second, third = [await put(shop, subject) for subject in "CDE"]
        assert (bool(second), third, await put(shop, "Re: C")) == (True, None, first)
        (entry,) = await shop.set_aside()
        taken = (await shop.call(f"/api/set-aside/{entry['id']}/take", {}))["conversation"]
        assert (entry["reason"], (await read_rows(shop))[taken]["subject"]) == ("too_many", "E")


@pytest.mark.long
async def test_a_new_mail_starts_a_conversation_once(tmp_path):
    async with open_threads(tmp_path) as shop:
        waiting = await put(shop, "Tent")
        mail = {"mailbox": "support", "to": ANN, "subject": "Sale", "msg": "Now", "clientId": "a"}
        first, again = [(await shop.call("/api/mails", mail))["conversation"] for _ in range(2)]
        assert waiting != first == again == await put(shop, "Re: Sale")


@pytest.mark.long
@pytest.mark.parametrize(
    "first",
    [
        {"content": multipart("mixed", part("This one"), file(GIF, "image/gif", "a.gif"))},
        {"To": f"{SALES.address}, {SUPPORT.address}", "mailbox": SALES_THREADS},
    ],
    ids=["file", "two mailboxes"],
)
async def test_a_chat_continues_with_its_team_and_mailbox(tmp_path, first):
    async with open_threads(tmp_path) as shop:
        visitor = await shop.chat(team="billing")
        key = await shop.sent_key(visitor)
        thread = await put(shop, "Re: Your question", key, **first)
        assert (await read_rows(shop))[thread]["case"].get("team") == "billing"
        assert (await shop.route(thread)).channel == SUPPORT.channel
        assert await shop.linked(thread) == [visitor]
        assert await put(shop, "R: Your question", key) == thread


@pytest.mark.long
@pytest.mark.parametrize("mailbox", [THREADS, PER_SENDER], ids=["thread", "sender"])
async def test_a_chat_is_continued_again_only_after_new_messages(tmp_path, mailbox):
    async with open_shop(tmp_path, mailboxes=[mailbox]) as shop:
        visitor = await shop.chat()
        for expected in (1, 2):
            await shop.call("/api/messages", {"msg": "Is it green?"}, "ann")
            await shop.call("/api/messages", {"msg": "Which one?", "receiver": visitor}, "anna")
            key = await shop.sent_key(visitor)
            for _ in range(2):
                thread = await put(shop, "Re: Your question", key, mailbox)
            assert len(await shop.store.read(references.read, thread, limit=9)) == expected
            assert (await read_rows(shop))[visitor]["case"]["status"] == "done"


@pytest.mark.long
async def test_a_customer_can_alternate_between_two_accounts(tmp_path):
    async with open_threads(tmp_path) as shop:
        work = {"From": "ann@work.example", "Reply_To": ANN}
        tent = await put(shop, "Tent", Message_ID="<t@x>", **work)
        assert await put(shop, "Re: Tent", await shop.sent_key(tent)) == tent
        assert await put(shop, "Re: Tent", In_Reply_To="<t@x>", **work) == tent
        assert await put(shop, "Re: Tent", In_Reply_To="<t@x>", From=EVE, Reply_To=ANN) != tent


@pytest.mark.long
async def test_answers_go_neither_to_a_list_nor_to_the_shops_website(tmp_path):
    form = {"content": f"Email: {ANN}\nMessage: Is it green?"}
    club = "all@club.example"
    async with open_threads(tmp_path) as shop:
        for headers in (
            form | {"From": "noreply@shop.example", "Reply_To": "info@shop.example"},
            form | {"From": "wordpress@shop.example"},
            form | {"From": f"Ann via Club <{club}>", "List_Post": f"<mailto:{club}>"},
        ):
            name = await put(shop, "Tent", **headers)
            assert (await shop.route(name)).to == "", headers
            assert (await shop.mails(name))[0]["suggested"]["address"] == ANN


@pytest.mark.long
async def test_a_longer_subject_needs_references_and_a_participant(tmp_path):
    async with open_threads(tmp_path) as shop:
        tent = await put(shop, "Tent")
        key = await shop.sent_key(tent)
        assert await put(shop, "Re: Tent - URGENT", key, content="Thanks") == tent
        assert (await shop.texts(tent))[-1] == "Re: Tent - URGENT\n\nThanks"
        assert await put(shop, "Re: Tent bag") != tent
        assert await put(shop, "Re: Tent - URGENT", key, From=EVE) != tent
        pegs = await put(shop, "Tent pegs", key, Message_ID="<p@x>")
        assert await put(shop, "Re: Tent pegs", key, In_Reply_To="<p@x>") == pegs != tent


@pytest.mark.long
async def test_a_senders_conversation_stays_whole_when_threads_begin(tmp_path):
    async with open_shop(tmp_path) as shop:
        whole = await put(shop, "Tent", mailbox=PER_SENDER, Message_ID="<t@x>")
        key = await shop.sent_key(whole)
        assert await put(shop, "Invoice", mailbox=PER_SENDER, Message_ID="<i@x>") == whole
        before = await shop.texts(whole)
        assert await put(shop, "Re: Tent", key) == whole
        assert await put(shop, "Re: Invoice", In_Reply_To="<i@x>") == whole
        assert await put(shop, "Re: Tent") == whole
        assert await put(shop, "Pegs") != whole
        assert (await shop.texts(whole))[:2] == before


@pytest.mark.long
async def test_a_longer_subject_keeps_its_thread_in_a_conversation_per_sender(tmp_path):
    async with open_shop(tmp_path, [PER_SENDER]) as shop:
        await shop.receive(Subject="Tent", Message_ID="<t@x>")
        await shop.receive(Subject="Re: Tent - URGENT", In_Reply_To="<t@x>")
        assert (await shop.route()).first_seq == 1
