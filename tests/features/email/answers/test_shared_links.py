"""A letter's sign-in link stops working once a mail shows it to somebody else."""

import re

import pytest

from tests.features.email.answers.shop import ask_in_chat, inbox, open_shop
from tests.features.email.reading.mails import mail
from tests.support.accounts import ask, bearer, data_of
from tests.support.mail_servers.accounts import text_of
from zmqchat.config import Mail

CARL = "carl@work.example"
SCANNED = "https://protect-eu.mimecast.com/s/AbCdEfGhIjKl"


def token_of(letter):
    return re.search(r"#open=([\w.-]+)", text_of(letter))[1]


async def opens(shop, letter):
    return (await ask(f"{shop.here.url}/api/identity", body={"mail": token_of(letter)})).code == 200


async def open_link(shop, letter):
    granted = data_of(await ask(f"{shop.here.url}/api/identity", body={"mail": token_of(letter)}))
    return bearer(granted["user"], granted["token"])


async def receive(shop, text, **headers):
    raw = mail(text, **{"From": shop.ann.address, "To": shop.account.address} | headers)
    await shop.receive(raw)


def wrap(text):
    return "\n".join(f"> {line}" for line in re.findall(".{1,60}", text))


@pytest.mark.parametrize("header", ["Cc", "To", "From"])
async def test_only_the_shared_link_is_revoked(tmp_path, mail_servers, header):
    async with open_shop(tmp_path, mail_servers, {"mail": Mail(after_s=0)}) as shop:
        await ask_in_chat(shop, shop.ann.address)
        (letter,) = await inbox(shop.ann)
        assert "This link is private" in text_of(letter)
        assert "This link is private" in letter.get_body(("html",)).get_content()
        quote = wrap(text_of(letter))
        forged = text_of(letter).replace(token_of(letter), token_of(letter)[:-9] + "a" * 9)
        await receive(shop, quote)
        await receive(shop, forged, Cc=CARL)
        await receive(shop, "No quote", Cc=CARL, In_Reply_To=letter["Message-ID"])
        bounce = {"From": "MAILER-DAEMON@home.example", "X_Failed_Recipients": CARL}
        await receive(shop, quote, Subject="Mail delivery failed", **bounce)
        phone = await open_link(shop, letter)

        await receive(shop, quote, **{header: CARL})  # with Cc or To, a duplicate of the first
        assert not await opens(shop, letter)
        data_of(await ask(f"{shop.here.url}/api/me", phone))
        await shop.call("/api/messages", {"msg": "Still here"}, "ann")
        await shop.answer("Later")
        later = next(one for one in await inbox(shop.ann, 2) if "Later" in text_of(one))
        await receive(shop, quote, Cc=CARL, Subject="Again")
        assert await opens(shop, later)


async def test_a_link_behind_a_scanner_is_revoked_by_its_reply_key(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, {"mail": Mail(after_s=0)}) as shop:
        await ask_in_chat(shop, shop.ann.address)
        (letter,) = await inbox(shop.ann)
        await receive(shop, SCANNED, In_Reply_To=letter["Message-ID"])
        phone = await open_link(shop, letter)
        await receive(shop, SCANNED, In_Reply_To=letter["Message-ID"], Cc=CARL)
        assert not await opens(shop, letter)
        data_of(await ask(f"{shop.here.url}/api/me", phone))


async def test_an_answer_after_forget_brings_a_link_that_works(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, {"mail": Mail(after_s=0)}) as shop:
        await ask_in_chat(shop, shop.ann.address)
        (letter,) = await inbox(shop.ann)
        await shop.call(f"/api/customers/{shop.here['ann'].user}/forget", {}, "ann")
        await shop.answer("Later")
        later = next(one for one in await inbox(shop.ann, 2) if "Later" in text_of(one))
        assert not await opens(shop, letter)
        phone = await open_link(shop, later)
        data_of(await ask(f"{shop.here.url}/api/identity", phone, {}))  # a renewal

        data_of(await ask(f"{shop.here.url}/api/customers/{phone.user}/forget", phone, {}))
        assert not await opens(shop, later)
        assert (await ask(f"{shop.here.url}/api/me", phone)).code == 401
