"""An address gets a notice once, and none after a bounce, a complaint or unsubscribing."""

import re

import pytest

from tests.features.email.answers.shop import ask_in_chat, inbox, open_shop
from tests.features.notices.requests import TEXT, preview, send
from tests.support.accounts import ask
from tests.support.client import eventually
from tests.support.mail_servers.accounts import text_of
from zmqchat.config import Mail
from zmqchat.outbound.mail.notice_mail import NoticeMails
from zmqchat.store.channels import routes
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import authors, customer_profile, mail_limit
from zmqchat.store.models import EventTable
from zmqchat.store.outbound import notice_addresses

pytestmark = pytest.mark.long

SETTINGS = {"mail": Mail(after_s=0, url="https://chat.shop.example")}
COMPLAINT = """\
From: abuse@provider.example
To: {mail[From]}
Subject: Complaint
Message-ID: <{kind}@provider.example>
Content-Type: multipart/report; report-type=feedback-report; boundary=b

--b
Content-Type: message/feedback-report

Feedback-Type: {kind}
Original-Rcpt-To: stranger@home.example

--b
Content-Type: text/rfc822-headers

Message-ID: {mail[Message-ID]}

--b--
"""


def token_in(mail):
    """Return the token of the link in the text, which the header must have too."""
    (token,) = re.findall(r"/mail\S*#stop-notices=(\S+)", text_of(mail))
    assert mail["List-Unsubscribe"].endswith(f"/api/mail/stop-notices?token={token}>")
    return token


async def unsubscribe(shop, token):
    return (await ask(f"{shop.url}/api/mail/stop-notices?token={token}", body={})).code


async def find_obstacles(shop, *addresses):
    return await shop.store.read(notice_addresses.find_obstacles, shop.store.name_hash, addresses)


async def await_empty_queue(shop):
    await eventually(lambda: shop.store.read(EventTable.select().count), lambda count: not count)


async def test_unsubscribing_stops_only_notices_and_opens_no_chat(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, SETTINGS) as shop:
        await shop.question()
        await send(shop, [shop.customer])
        token = token_in((await inbox(shop.ann))[0])
        assert (await ask(f"{shop.url}/api/identity", body={"mail": token})).code == 401
        assert (await ask(f"{shop.url}/api/mail/stop?token={token}", body={})).code == 401
        assert await unsubscribe(shop, token[:-4]) == 401
        assert (await ask(f"{shop.url}/api/mail/stop-notices?token={token}")).code == 302
        assert await preview(shop, [shop.customer], clientId="n2") == ["email"]

        assert [await unsubscribe(shop, token) for _ in range(2)] == [200, 200]
        await shop.question()
        assert await send(shop, [shop.customer], client_id="n2") == ["unsubscribed"]
        await shop.answer()
        answer = (await inbox(shop.ann, 2))[1]
        assert (answer["List-Unsubscribe"], "stop-notices" in text_of(answer)) == (None, False)


async def test_a_chat_shows_a_notice_that_it_no_longer_e_mails(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, SETTINGS) as shop:
        await ask_in_chat(shop, shop.ann.address)
        await inbox(shop.ann)
        await send(shop, [shop.customer])
        notice = (await inbox(shop.ann, 2))[1]
        assert "#stop=" not in text_of(notice)
        assert "we send to many customers?" in text_of(notice)
        await unsubscribe(shop, token_in(notice))
        assert await send(shop, [shop.customer], "More news.", "n2") == [4]
        await shop.answer("It is blue.")
        text = text_of((await inbox(shop.ann, 3))[2])
        assert ("It is blue." in text, "More news." in text) == (True, False)


@pytest.mark.parametrize("order", [(0, 1, 2), (2, 1, 0)])
async def test_one_address_gets_one_e_mail_across_requests(tmp_path, mail_servers, order):
    async with open_shop(tmp_path, mail_servers, SETTINGS) as shop:
        names = []
        for who, address in (("ann", shop.ann.address), ("ben", shop.ann.address.upper())):
            names.append(shop.here[who].user)
            await shop.call("/api/messages", {"msg": "Hello?"}, who)
            await shop.store.write(customer_profile.update, names[-1], {"email": address})
        await shop.question()
        names.append(shop.customer)
        for index in order:
            await send(shop, [names[index]])
            await await_empty_queue(shop)
        assert [(await shop.stored_messages(chat))[-1].msg for chat in names[:2]] == [TEXT] * 2
        await shop.answer("The last one.")
        mails = await inbox(shop.ann, 2)
        assert [TEXT in text_of(one) for one in mails] == [True, False]


async def test_a_bounce_counts_until_a_person_writes(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question(from_="nobody@home.example")
        await shop.answer()
        await shop.await_states("sent")
        await shop.receive((await inbox(shop.account))[0])
        assert await send(shop, [shop.customer]) == ["no_such_address"]
        automatic = shop.ann.compose(shop.account.address, "Ticket 7", from_="nobody@home.example")
        automatic["Auto-Submitted"] = "auto-generated"
        await shop.receive(automatic)
        assert await preview(shop, [shop.customer]) == ["no_such_address"]
        await shop.question(from_="nobody@home.example")
        assert await preview(shop, [shop.customer]) == ["email"]


async def test_a_complaint_counts_for_good_and_only_for_a_recipient(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        await shop.answer()
        (mail,), address = await inbox(shop.ann), shop.ann.address
        for kind in ("auth-failure", "not-spam"):
            await shop.receive(COMPLAINT.format(mail=mail, kind=kind).encode())
        assert await find_obstacles(shop, address) == {}
        await shop.receive(COMPLAINT.format(mail=mail, kind="abuse").encode())
        await shop.question()
        found = await find_obstacles(shop, address, "stranger@home.example")
        assert found == {address: "complained"}


async def test_a_complaint_that_names_none_of_several_recipients_bars_none(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        bob = mail_servers.account("bob")
        await shop.question()
        change = {"active": None, "copies": (bob.address,)}
        await shop.store.write(routes.change, shop.customer, UNRESTRICTED, **change)
        await shop.answer()
        (mail,) = await inbox(bob)
        await shop.receive(COMPLAINT.format(mail=mail, kind="abuse").encode())
        assert await find_obstacles(shop, shop.ann.address, bob.address) == {}


async def test_a_bounce_that_names_no_e_mail_of_ours_bars_no_address(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        await shop.answer()
        await shop.await_states("sent")
        bounce = (
            f"From: MAILER-DAEMON@other.example\nTo: {shop.account.address}\n"
            "Subject: Mail delivery failed\nMessage-ID: <x@other.example>\n"
            f"Auto-Submitted: auto-replied\nX-Failed-Recipients: {shop.ann.address}\n\n"
            "550 5.1.1 user unknown\n"
        )
        await shop.receive(bounce.encode())
        await shop.await_states("failed no_such_address")
        assert await preview(shop, [shop.customer]) == ["email"]


async def test_a_withheld_chat_mail_leaves_the_address_free(tmp_path, mail_servers, monkeypatch):
    async with open_shop(tmp_path, mail_servers, SETTINGS) as shop:
        chat = shop.here["ann"].user
        await shop.call("/api/messages", {"msg": "Hello?"}, "ann")
        await shop.store.write(customer_profile.update, chat, {"email": shop.ann.address})
        await shop.question()
        # As for a bot's notice to an unproven address that has reached its limit.
        monkeypatch.setattr(authors, "has_person_answered", lambda *_: False)
        monkeypatch.setattr(mail_limit, "admit_chat_mail", lambda *_: False)
        await send(shop, [chat])
        await await_empty_queue(shop)
        await send(shop, [shop.customer])
        assert TEXT in text_of((await inbox(shop.ann))[0])


async def test_a_queued_notice_fails_after_unsubscribing(tmp_path, mail_servers, monkeypatch):
    async with open_shop(tmp_path, mail_servers) as shop:
        find = NoticeMails.find_obstacle

        async def unsubscribe_first(self, address):
            await shop.store.write(notice_addresses.record, address, "unsubscribed")
            return await find(self, address)

        monkeypatch.setattr(NoticeMails, "find_obstacle", unsubscribe_first)
        await shop.question()
        await send(shop, [shop.customer])
        await shop.answer()
        await shop.await_states("failed unsubscribed", "sent")
        assert TEXT not in text_of((await inbox(shop.ann))[0])


async def test_a_reply_that_quotes_the_link_is_stored_without_it(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, SETTINGS) as shop:
        await shop.question()
        await send(shop, [shop.customer])
        (notice,) = await inbox(shop.ann)
        await shop.receive(shop.ann.compose_reply(notice, "Which export?"))
        assert (await shop.stored_messages(shop.customer))[-1].msg == "Which export?"
