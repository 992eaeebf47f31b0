"""An address that a chat has lost gets nothing more of it, and a stranger's reading is undone."""

import asyncio
import contextlib
import re

import pytest

from tests.features.email.answers.shop import ask_in_chat, inbox, open_shop
from tests.support.accounts import data_of, error_of
from tests.support.client import eventually
from tests.support.mail_servers.accounts import text_of
from tests.web.api.posting import post
from tests.web.auth.links import get_identity
from zmqchat.config import Mail
from zmqchat.errors import Refused
from zmqchat.features.email.answers.origin import MailboxOrigin
from zmqchat.features.email.letters import api
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.channels import rating_tokens
from zmqchat.store.messages import customer_profile, delivery_states
from zmqchat.store.messages.delivery_states import DeliveryResult
from zmqchat.store.outbound import answer_mails

pytestmark = pytest.mark.long

HOUR_MS = 3_600_000


@pytest.fixture
def mailed_chat(tmp_path, mail_servers, db):
    """Start a chat whose answer 2 was e-mailed to ``shop.ann``; ``shop.home`` is another inbox."""

    @contextlib.asynccontextmanager
    async def start(*, has_replied=False):
        settings = {"database": db.url, "mail": Mail(after_s=0)}
        async with open_shop(tmp_path, mail_servers, settings) as shop:
            shop.home = mail_servers.account("home")
            await ask_in_chat(shop, shop.ann.address)
            await shop.await_states("sent")
            (shop.letter,) = await inbox(shop.ann)
            if has_replied:  # as message 3
                await read_up_to(shop, shop.here["ann"], 2)
                key = customer_profile.entered_address_key(shop.store.name_hash, shop.ann.address)
                await shop.store.write(customer_profile.verify_email, shop.customer, key)
                await shop.receive(shop.ann.compose_reply(shop.letter, "And the pegs?"))
                assert (await shop.call("delivery"))["channel"]["active"]
            yield shop

    return start


async def read_mark(shop):
    return (await shop.call(f"/api/conversations/{shop.customer}"))["customerReadSeq"]


async def read_up_to(shop, reader, seq):
    url = f"{shop.url}/api/conversations/{shop.customer}/poll"
    body = {"databaseEpoch": shop.services.database_epoch, "readSeq": seq}
    data_of(await post(url, reader, body))
    await eventually(lambda: read_mark(shop), seq)


async def edit_address(shop, address):
    await shop.call(f"/api/customers/{shop.customer}", {"email": address, "edit": True})


async def replace_only_the_details(shop, address):
    """Leave the routes and the queue unchanged, as they are in a database of the last release."""
    await shop.store.write(customer_profile.update, shop.customer, {"email": address})


async def arrives(account, words):
    def read():
        return [text for one in account.mails() if words in (text := text_of(one))]

    return await eventually(lambda: asyncio.to_thread(read), bool)


async def open_link(shop):
    return await get_identity(
        shop.here, {"mail": re.search(r"#open=(\S+)", text_of(shop.letter))[1]}
    )


async def disown(shop, stranger):
    url = f"{shop.url}/api/customers/{shop.customer}/forget"
    data_of(await post(url, stranger, {"notMine": True}))


@pytest.mark.parametrize("change", [edit_address, replace_only_the_details])
async def test_every_kind_of_answer_follows_the_new_address(mailed_chat, monkeypatch, change):
    monkeypatch.setattr(api, "UNDO_MS", HOUR_MS)
    async with mailed_chat(has_replied=True) as shop:
        seen = (await shop.call("delivery"))["channel"]["threads"][0]["replyRoute"]
        later = shop.services.clock.now_ms() + HOUR_MS
        await shop.answer("Scheduled.", clientId="later", deliverAt=later)
        letter = {"clientId": "held", "conversation": shop.customer, "msg": "Held."}
        await shop.call("/api/letters", letter)
        await change(shop, shop.home.address)

        assert (await shop.call("delivery"))["channel"] is None
        assert error_of(await shop.ask("channel", {"active": True}))[0] == 400
        await shop.answer("Plain.")
        await shop.answer("Quoting.", replyTo=3)
        await shop.answer("Named.", replyRoute=seen)
        for client_id in ("later", "held"):
            await shop.call(f"/api/messages/scheduled/{client_id}", {"act": "deliver"})
        await shop.await_states(*["sent"] * 6)
        for words in ("Plain.", "Quoting.", "Named.", "Scheduled.", "Held."):
            (text,) = await arrives(shop.home, words)
            assert "And the pegs?" not in text  # nobody has verified the new address
        assert len(shop.ann.mails()) == 1


@pytest.mark.parametrize("change", [edit_address, replace_only_the_details])
async def test_a_reply_that_is_about_to_leave_follows_too(mailed_chat, monkeypatch, change):
    has_begun, may_go_on, record = asyncio.Event(), asyncio.Event(), MailboxOrigin._record

    async def pause(origin, mail):
        has_begun.set()
        await may_go_on.wait()
        await record(origin, mail)

    async with mailed_chat(has_replied=True) as shop:
        monkeypatch.setattr(MailboxOrigin, "_record", pause)
        await shop.answer("Queued.")
        await has_begun.wait()
        await change(shop, shop.home.address)
        may_go_on.set()
        await arrives(shop.home, "Queued.")
        await shop.await_states("sent", "sent")
        assert len(shop.ann.mails()) == 1


async def test_a_bounced_reply_follows_and_a_delivered_one_does_not(mailed_chat):
    async with mailed_chat(has_replied=True) as shop:
        await shop.answer("Delivered.")
        await shop.await_states("sent", "sent")
        await shop.answer("Bounced.")
        await shop.await_states("sent", "sent", "sent")
        bounce = DeliveryResult(5, DeliveryState.FAILED, "no_such_address", attempt=1)
        await shop.store.write(delivery_states.record, shop.customer, "email", [bounce])
        await edit_address(shop, shop.home.address)
        (text,) = await arrives(shop.home, "Bounced.")
        assert "Delivered." not in text


async def test_a_removed_address_gets_nothing_and_cannot_rate(mailed_chat):
    async with mailed_chat(has_replied=True) as shop:
        await shop.answer()
        await shop.await_states("sent", "sent")
        await shop.mark_done()
        answer = (await shop.stored_messages(shop.customer))[-1]
        claims = rating_tokens.make_claims(answer, shop.services.clock.now_ms())
        assert await shop.store.read(rating_tokens.read_answer, claims) == answer
        await edit_address(shop, "")
        with pytest.raises(Refused):
            await shop.store.read(rating_tokens.read_answer, claims)
        await shop.answer("Only in the chat.")
        overview = await shop.call("delivery")
        assert [one["seq"] for one in overview["states"]] == [2, 4]
        assert (overview["channel"], overview["mail"]["status"]) == (None, "no_address")


@pytest.mark.parametrize("has_replied", [False, True])
async def test_a_strangers_reading_is_undone(mailed_chat, has_replied):
    async with mailed_chat(has_replied=has_replied) as shop:
        await shop.answer("By Friday.")
        await shop.await_states("sent", "sent")
        await shop.mark_done()
        stranger = await open_link(shop)
        await read_up_to(shop, stranger, 4 if has_replied else 3)
        await disown(shop, stranger)
        await shop.await_states(*["failed wrong_recipient"] * 2)
        assert (await read_mark(shop), await shop.is_waiting()) == (1, True)

        await edit_address(shop, shop.home.address)
        (text,) = await arrives(shop.home, "By Friday.")
        assert "It ships today." in text
        await shop.await_states("sent", "sent")
        if not has_replied:  # otherwise a question follows the first answer that was sent again
            assert not await shop.is_waiting()


@pytest.mark.parametrize("entered", ["", "nobody@elsewhere.example"])
async def test_a_stranger_who_first_changes_the_address_disowns_his_own(mailed_chat, entered):
    async with mailed_chat() as shop:
        stranger, path = await open_link(shop), f"/api/customers/{shop.customer}"
        await read_up_to(shop, stranger, 2)
        data_of(await post(shop.url + path, stranger, {"email": entered}))
        await disown(shop, stranger)
        assert (await read_mark(shop), await shop.is_waiting()) == (1, True)
        await shop.await_states("failed wrong_recipient")
        assert (await shop.call(path, {"said": {"email": shop.ann.address}}, "ann"))["email"] == ""


async def test_a_stranger_does_not_disown_the_address_from_her_site(mailed_chat):
    async with mailed_chat() as shop:
        stranger, path = await open_link(shop), f"/api/customers/{shop.customer}"
        await shop.call(path, {"said": {"email": shop.home.address}}, "ann")
        await read_up_to(shop, stranger, 2)
        data_of(await post(shop.url + path, stranger, {"email": ""}))
        await disown(shop, stranger)
        await arrives(shop.home, "It ships today.")


async def test_a_strangers_message_does_not_count_as_hers(mailed_chat):
    async with mailed_chat() as shop:
        stranger = await open_link(shop)
        await read_up_to(shop, stranger, 2)
        data_of(await post(f"{shop.url}/api/messages", stranger, {"msg": "Wrong person"}))
        await disown(shop, stranger)
        assert await read_mark(shop) == 1
        await shop.await_states("failed wrong_recipient")


async def test_an_answer_that_the_stranger_read_before_its_e_mail_fails(mailed_chat, monkeypatch):
    async with mailed_chat() as shop:
        await read_up_to(shop, shop.here["ann"], 2)
        await shop.call("/api/messages", {"msg": "When?"}, "ann")
        monkeypatch.setattr(answer_mails, "find_pending", lambda *_: set())  # none is due yet
        stranger = await open_link(shop)
        await shop.answer("By Friday.")
        await read_up_to(shop, stranger, 4)
        await disown(shop, stranger)
        assert (await read_mark(shop), await shop.is_waiting()) == (3, True)


async def test_what_she_has_answered_in_the_chat_stays_read(mailed_chat):
    async with mailed_chat() as shop:
        await read_up_to(shop, shop.here["ann"], 2)
        await shop.call("/api/messages", {"msg": "When?"}, "ann")
        await shop.answer("By Friday.")
        await shop.await_states("sent", "sent")
        stranger = await open_link(shop)
        await read_up_to(shop, stranger, 4)
        await disown(shop, stranger)
        await shop.await_states("sent", "failed wrong_recipient")
        assert await read_mark(shop) == 3


async def test_an_ordinary_change_undoes_no_reading(mailed_chat):
    async with mailed_chat() as shop:
        await read_up_to(shop, await open_link(shop), 2)
        await edit_address(shop, shop.home.address)
        await shop.await_states("sent")
        assert (await read_mark(shop), await shop.is_waiting()) == (2, False)


async def test_a_page_cannot_bring_a_disowned_address_back_but_a_person_can(mailed_chat):
    async with mailed_chat() as shop:
        await disown(shop, await open_link(shop))
        path, address = f"/api/customers/{shop.customer}", shop.ann.address
        for body, expected in (
            ({"said": {"email": address.upper()}}, ""),
            ({"said": {"email": shop.home.address}}, shop.home.address),
            ({"email": address}, address),
        ):
            assert (await shop.call(path, body, "ann"))["email"] == expected
