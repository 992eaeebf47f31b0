"""Typing or forging an address never reveals another person's mail."""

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
from tests.support.accounts import ask, bearer, error_of
from tests.web.teams import request
from tests.web.world import signed
from zmqchat.store.cases import case_entries
from zmqchat.store.messages import customer_profile


async def test_reply_to_an_unverified_visitor_is_linked_but_not_in_the_chat(tmp_path):
    async with open_shop(tmp_path) as shop:
        visitor = await shop.chat(team="sales")
        await shop.reply(await shop.sent_key(visitor), "My secret")
        sender = await shop.customer()
        assert (await shop.texts(visitor), await shop.texts(sender)) == (["Hello"], ["My secret"])
        assert await shop.linked(visitor) == [sender]
        assert (await shop.call(f"/api/conversations/{visitor}/person"))["unproven"]
        path = f"/api/conversations/{sender}/mails"
        codes = [(await request(shop.here, who, path)).code for who in ("ann", "sam", "anna")]
        assert codes == [403, 404, 200]  # it has the team of the chat
        as_sender = bearer(sender, signed(shop.here.tokens, sub=sender))
        response = await ask(f"{shop.here.url}/api/messages", as_sender, {"msg": "Hi"})
        assert error_of(response) == (401, "unauthenticated")


@pytest.mark.long
async def test_only_replies_enter_the_chat_and_only_while_the_address_is_verified(tmp_path):
    async with open_shop(tmp_path) as shop:
        visitor = await shop.chat(is_verified=True)
        key = await shop.sent_key(visitor)
        await shop.reply(key, "By address")
        ids = f"<zr.{key}@shop.example> <replaced@relay.example>"
        await shop.reply(key, "By references", To="support@shop.example", References=ids)
        await shop.receive("A new mail")
        assert await shop.linked(visitor) == []
        assert await shop.linked(visitor, "offers") == [await shop.customer()]
        await shop.receive("A verified mail", **verified())
        assert await shop.linked(visitor) == [await shop.customer()]
        await shop.store.write(customer_profile.update, visitor, {"email": EVE})
        await shop.reply(key, "To an old mail")
        assert await shop.texts(visitor) == ["Hello", "By address", "By references"]
        assert (await shop.texts())[-1].endswith("To an old mail")


@pytest.mark.long
@pytest.mark.parametrize("address", [EVE, ""], ids=["replaced", "removed"])
@pytest.mark.parametrize("sender", [ANN, "ann@work.example"])
async def test_a_mail_to_a_former_address_continues_and_links_nothing(tmp_path, address, sender):
    async with open_shop(tmp_path) as shop:
        visitor = await shop.chat()
        key = await shop.sent_key(visitor)
        await shop.store.write(customer_profile.update, visitor, {"email": address})
        await shop.reply(key, "Which order is this about?", **verified(sender))
        assert await shop.customer(sender) not in (None, visitor)
        assert await shop.linked(visitor) == await shop.linked(visitor, "offers") == []
        assert (await shop.store.read(case_entries.read_case, visitor)).waiting_since


@pytest.mark.long
async def test_a_thread_that_has_continued_a_chat_keeps_its_recipient(tmp_path):
    async with open_shop(tmp_path) as shop:
        visitor = await shop.chat()
        key = await shop.sent_key(visitor)
        await shop.reply(key, "First")
        await shop.store.write(customer_profile.update, visitor, {"email": EVE})
        await shop.call("/api/messages", {"msg": "Still there?"}, "ann")
        await shop.reply(key, "Second")
        (thread,) = await shop.customers()
        assert await shop.texts(thread) == ["First", "Second"]
        assert (await shop.delivery(thread))["channel"]["to"] == ANN
        assert (await shop.store.read(case_entries.read_case, visitor)).waiting_since


@pytest.mark.parametrize(
    ("mailbox", "reply_to", "writer"),
    [(SUPPORT, None, ANN), (SUPPORT, EVE, EVE), (PER_SENDER, EVE, ANN)],
    ids=["thread", "thread-reply-to", "sender-reply-to"],
)
async def test_own_key_with_a_forged_sender_links_nothing(tmp_path, mailbox, reply_to, writer):
    async with open_shop(tmp_path, [mailbox]) as shop:
        visitor = await shop.chat(EVE, is_verified=True)
        key = await shop.sent_key(visitor, EVE)
        await shop.reply(key, "Send me my data", From=ANN, Cc=EVE, Reply_To=reply_to)
        assert (await shop.texts(visitor), await shop.linked(visitor)) == (["Hello"], [])
        (forged,) = await shop.customers(ANN) + await shop.customers(EVE)
        assert forged == await shop.customer(writer)
        route = await shop.route(forged)
        assert (route.to, route.copies) == (writer, ())
        assert (await shop.mails(forged))[0]["verified"] is False
        assert await shop.linked(forged) == []
        await shop.reply(key, "From my office", **verified(TOM))
        assert await shop.linked(visitor) == [await shop.customer(TOM)]


async def test_reply_of_a_copy_has_its_real_sender(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.receive(Cc=TOM, **verified())
        key = await shop.sent_key(await shop.customer(), copies=(TOM,))
        await shop.reply(key, "I will bring it", From=f"Tom <{TOM}>", Cc=ANN)
        last, route = (await shop.mails())[-1], await shop.route()
        assert (last["sender"], last["fromCustomer"]) == ({"address": TOM, "name": "Tom"}, False)
        assert (route.to, route.copies, await shop.customer(TOM)) == (ANN, (TOM,), None)

        visitor = await shop.chat(is_verified=True)
        key = await shop.sent_key(visitor, copies=(TOM,))
        await shop.reply(key, "To all", From=TOM, Cc=ANN)
        await shop.reply(key, "Not for Ann", From=TOM)
        assert await shop.texts(visitor) == ["Hello", f"[from {TOM}]\n\nTo all"]
        assert await shop.texts(await shop.customer(TOM)) == ["Re: My order\n\nNot for Ann"]


@pytest.mark.parametrize("mailbox", [SUPPORT, PER_SENDER], ids=["thread", "sender"])
async def test_mailbox_sets_site_and_team_and_a_new_thread_has_no_copies(tmp_path, mailbox):
    async with open_shop(tmp_path, [mailbox, SALES]) as shop:
        await shop.receive(Cc=TOM, **verified())
        await shop.receive(Subject="A gift for Tom")
        assert (await shop.route()).copies == ()
        assert (await shop.customer()).endswith("@shop")
        await shop.receive(mailbox=SALES)
        head, *others = await shop.call("/api/conversations")
        assert len(others) == (1 if mailbox is PER_SENDER else 2)
        assert head["conversation"] == await shop.customer(ANN, SALES)
        assert head["case"]["team"] == "billing"
        assert head["case"]["waitingSince"]


async def test_naming_an_address_does_not_capture_its_mail(tmp_path):
    """Eve names Tom, and passes her reply address on to him. He never got a copy."""
    async with open_shop(tmp_path) as shop:
        await shop.receive(From=EVE, Cc=TOM)
        eve = await shop.customer(EVE)
        key = await shop.sent_key(eve, EVE)
        await shop.reply(key, "Only for the shop", **verified(TOM))
        await shop.reply(key, "For both", From=TOM, Cc=EVE)
        assert ((await shop.texts(eve))[1:], await shop.linked(eve)) == (
            [f"[from {TOM}]\n\nFor both"],
            [],
        )
        assert (await shop.route(await shop.customer(TOM))).to == TOM


@pytest.mark.parametrize("mailbox", [SUPPORT, PER_SENDER], ids=["thread", "sender"])
async def test_a_removed_copy_does_not_return_with_an_old_key(tmp_path, mailbox):
    async with open_shop(tmp_path, [mailbox]) as shop:
        await shop.receive(Cc=TOM, **verified())
        customer = await shop.customer()
        key = await shop.sent_key(customer, copies=(TOM,))
        await shop.call(f"/api/conversations/{customer}/channel", {"copies": []})
        await shop.receive(Subject="Another thread")
        for sender in (TOM, ANN):
            await shop.reply(key, "Any news?", Cc=f"{TOM}, {ANN}", **verified(sender))
            assert (await shop.mails(customer))[-1]["sender"]["address"] == sender
            route = await shop.route(customer)
            assert (route.copies, route.offered_copies) == ((), (TOM,))


async def test_similar_addresses_are_different_customers(tmp_path, db):
    senders = (ANN, "änn@home.example", "ann@höme.example")
    async with open_shop(tmp_path, database=db.url) as shop:
        for sender in senders:
            await shop.receive("⛺🏕", From=sender)
        assert len({await shop.customer(sender) for sender in senders} - {None}) == len(senders)


@pytest.mark.parametrize("has_key", [True, False])
async def test_reply_to_all_joins_the_mail_that_named_its_writer(tmp_path, has_key):
    async with open_shop(tmp_path) as shop:
        visitor, parent = await shop.chat(), "<first@home.example>"
        key = await shop.sent_key(visitor)
        headers = {} if has_key else {"To": "support@shop.example"}
        await shop.reply(key, "Tom pays", Cc=TOM, Message_ID=parent, **headers)
        await shop.reply(key, "The same id", From=EVE, Cc=ANN, Message_ID=parent, **headers)
        headers["In_Reply_To"] = parent
        await shop.reply(key, "Private", From=TOM, **headers)
        await shop.reply(key, "Not named", From="max@else.example", Cc=ANN, **headers)
        await shop.reply(key, "To all", From=TOM, Cc=ANN, **headers)
        route = await shop.route()
        assert (route.to, route.copies, route.first_seq) == (ANN, (), 1)
        await shop.reply(key, "Still mine", Cc=EVE, **headers)
        assert (await shop.texts())[1:] == [f"[from {TOM}]\n\nTo all", "Still mine"]
        assert await shop.texts(visitor) == ["Hello"]
