"""Each customer gets a notice once, on her own channel."""

import pytest
from msgspec.structs import replace

from tests.features.email.answers.shop import ask_in_chat, inbox, open_shop
from tests.features.email.intake import shop as intake
from tests.features.messengers.served import served
from tests.features.notices.requests import TEXT, preview, send
from tests.support.mail_servers.accounts import text_of
from tests.support.messengers.whatsapp import MockWhatsApp
from zmqchat.config import Mail
from zmqchat.store.cases import case_entries
from zmqchat.store.channels import routes
from zmqchat.store.messages import customer_profile

pytestmark = pytest.mark.long


async def unsubscribe(shop, address):
    key = customer_profile.address_key(shop.store.name_hash, address)
    await shop.store.write(customer_profile.unsubscribe, key)


async def test_cc_gets_only_later_answers_and_thanks_stays_done(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, ask_for_rating=True) as shop:
        tom = mail_servers.account("tom")
        await shop.question(cc=tom.address)
        await shop.call("channel", {"copies": [tom.address]})
        await shop.mark_done()
        assert await preview(shop, [shop.customer]) == ["email"]
        await send(shop, [shop.customer])
        (notice,) = await inbox(shop.ann)
        assert (notice["Cc"], notice["Subject"]) == (None, "Re: Question")
        assert TEXT in text_of(notice)
        await shop.answer()
        (copy,) = await inbox(tom)
        assert ("It ships" in text_of(copy), TEXT in text_of(copy)) == (True, False)

        await shop.receive(shop.ann.compose_reply(notice, "Thanks!"))
        assert len(await shop.stored_messages(shop.customer)) == 4
        assert not await shop.is_waiting()


async def test_it_asks_for_no_rating_and_a_bounce_reopens_nothing(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, ask_for_rating=True) as shop:
        await shop.question(from_="nobody@home.example")
        await shop.mark_done()
        before = await shop.store.read(case_entries.read_case, shop.customer)
        await send(shop, [shop.customer])
        await shop.await_states("sent")
        (bounce,) = await inbox(shop.account)
        assert (TEXT in str(bounce), "#rate" in str(bounce)) == (True, False)
        await shop.receive(bounce)
        await shop.await_states("failed no_such_address")
        assert await shop.store.read(case_entries.read_case, shop.customer) == before
        (row,) = await shop.call("/api/conversations")
        assert row["failure"] == "no_such_address"


async def test_a_chat_is_e_mailed_until_its_address_unsubscribes(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, {"mail": Mail(after_s=0)}) as shop:
        await ask_in_chat(shop, shop.ann.address)
        chat = shop.customer
        await inbox(shop.ann)
        assert await preview(shop, [chat]) == ["email"]
        await send(shop, [chat])
        assert TEXT in text_of((await inbox(shop.ann, 2))[1])

        await shop.question()
        await unsubscribe(shop, shop.ann.address)
        names = [chat, shop.customer]
        assert await preview(shop, names, clientId="n2") == ["chat", "unsubscribed"]
        assert await send(shop, names, client_id="n2") == [4, "unsubscribed"]


@pytest.mark.parametrize(
    ("is_verified", "text", "waits"),
    [(True, TEXT, False), (False, TEXT, False), (False, "Shall we refund you?", True)],
)
async def test_a_chat_customer_thanks_by_e_mail(tmp_path, mail_servers, is_verified, text, waits):
    async with open_shop(tmp_path, mail_servers, {"mail": Mail(after_s=0)}) as shop:
        await ask_in_chat(shop, shop.ann.address)
        await inbox(shop.ann)
        if is_verified:
            key = customer_profile.entered_address_key(shop.store.name_hash, shop.ann.address)
            assert await shop.store.write(customer_profile.verify_email, shop.customer, key)
        await shop.mark_done()
        await send(shop, [shop.customer], text)
        notice = (await inbox(shop.ann, 2))[1]
        await shop.receive(shop.ann.compose_reply(notice, "Thanks!"))
        assert bool(await shop.call("/api/conversations?list=waiting")) == waits
        await shop.receive(shop.ann.compose_reply(notice, "It still fails."))
        assert len(await shop.call("/api/conversations?list=waiting")) == 1


async def test_a_bot_does_not_write_to_a_program(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        person = shop.customer
        assert await send(shop, [person], who="faq") == [2]

        def mark_automated(transactions):
            database = transactions.database
            with transactions.write() as now_ms:
                route = routes.find_current(database, person).route
                routes.add(database, now_ms, person, 2, replace(route, is_automated=True))

        await shop.store.write(mark_automated)
        assert await preview(shop, [person], "faq", clientId="n2") == ["channel_off"]
        assert await send(shop, [person], client_id="n2", who="faq") == ["channel_off"]


async def test_one_person_gets_one_message_also_over_several_requests(tmp_path, mail_servers):
    server = mail_servers.account("support").settings()["smtp_server"]
    mailbox = replace(intake.SUPPORT, smtp_server=server, enabled=False)
    async with intake.open_shop(tmp_path, [mailbox]) as shop:
        chat = await shop.chat(is_verified=True)
        for address, subject in [(intake.ANN, "Export"), (intake.ANN, "Bill"), (intake.TOM, "Bug")]:
            await shop.receive(Subject=subject, **intake.verified(address))
        first, second = await shop.customers()
        tom = await shop.customer(intake.TOM)
        await shop.call(f"/api/conversations/{tom}/person", {"act": "link", "conversation": first})
        assert await preview(shop, [first, second, chat, tom]) == [
            *("email", "same_person", "same_person", "email")
        ]
        assert await send(shop, [second]) == [2]
        assert await send(shop, [first, chat, tom]) == ["same_person", "same_person", 2]
        assert await send(shop, [first, second]) == ["same_person", 2]

        await shop.call(f"/api/conversations/{first}/duplicate", {"of": second, "seq": 1})
        assert await send(shop, [first, second], client_id="n2") == ["duplicate", 3]


async def test_a_forward_and_spam_are_skipped(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        (mail,) = await shop.call("mails")
        to = mail_servers.account("mill").address
        letter = {"clientId": "a", "msg": "See below.", "conversation": shop.customer, "to": to}
        await shop.call("/api/letters", letter | {"forward": mail["id"]})
        receipt = await shop.call("/api/messages/scheduled/a", {"act": "deliver"})
        await shop.call("spam", {"seq": 1})
        names = [receipt["message"]["conversation"], shop.customer]
        assert await send(shop, names) == ["forward", "spam"]


async def test_a_closed_window_is_skipped_and_gets_no_template(tmp_path):
    with MockWhatsApp() as meta:
        meta.approve_template("Please write again.")
        async with served(tmp_path, meta) as shop:
            meta.write_two_days_ago(1, "The export fails.")
            await shop.poll("/api/conversations")
            meta.write(2, "The export fails.")
            rows = await shop.poll("/api/conversations", lambda rows: len(rows) == 2)
            names = [one["conversation"] for one in rows]
            assert await preview(shop, names) == ["messenger", "window_closed"]
            assert await send(shop, names) == [2, "window_closed"]
            await shop.wait_for_states(names[0], "delivered")
            assert (meta.texts(1), meta.texts(2)) == ([], [TEXT])
