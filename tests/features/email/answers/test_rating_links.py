"""The thumbs in a mailbox's reply, whose link rates one answer and can do nothing else."""

import asyncio
import contextlib
import html
import re
import secrets

import jwt
import pytest
from msgspec.structs import replace

from tests.features.email.answers.shop import inbox, open_shop
from tests.features.email.reading.mails import (
    broken,
    mail,
    part,
    proofpoint_2,
    proofpoint_3,
    safe_link,
)
from tests.outbound.hooks import Hook
from tests.support.accounts import ask, data_of
from tests.support.client import until
from tests.support.mail_servers.accounts import text_of
from tests.web.world import signed
from zmqchat.config import Webhook
from zmqchat.features.email.letters import api
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.features.email.reading.sign_in_links import REMOVED, remove_links
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.i18n.translator import Translator
from zmqchat.protocol.tokens import Purpose, Tokens
from zmqchat.store.cases import cases
from zmqchat.store.channels import rating_tokens
from zmqchat.store.db.transactions import open_database

pytestmark = pytest.mark.long

HEADER = "From: Shop <support@shop.example>\nSent: 4 May 2026 10:00\nTo: Ann\nSubject: Tent\n\n"


@pytest.fixture
def rating_shop(tmp_path, mail_servers, monkeypatch):
    monkeypatch.setattr(api, "UNDO_MS", 3_600_000)

    @contextlib.asynccontextmanager
    async def start(settings=None, **changes):
        keys = {"ask_for_rating": True, "conversation_per": "thread"} | changes
        async with open_shop(tmp_path, mail_servers, settings, **keys) as shop:
            await shop.question()
            yield shop

    return start


async def send(shop, *, done=True, reader=None, **fields):
    """Write a letter, close the conversation while it is held, and return the e-mail."""
    reader, client_id = reader or shop.ann, secrets.token_hex(8)
    known = {one["Message-ID"] for one in reader.mails()}
    body = {"clientId": client_id, "conversation": shop.customer, "msg": "It ships today."}
    await shop.call("/api/letters", body | fields)
    if done:
        await shop.mark_done()
    await shop.call(f"/api/messages/scheduled/{client_id}", {"act": "deliver"})
    mails = await inbox(reader, len(known) + 1)
    return next(one for one in mails if one["Message-ID"] not in known)


def token_of(letter):
    found = re.search(r"#rate=([\w.-]+)", text_of(letter))
    return found and found[1]


async def rate(shop, token, rating="good", **fields):
    body = {"mail": token, "rating": rating} | fields
    return await ask(f"{shop.url}/api/mail/rating", body=body)


async def reply(shop, letter, content, **headers):
    """Return the text that agents see."""
    thread = {"In_Reply_To": letter["Message-ID"], "Subject": letter["Subject"]}
    parties = {"From": shop.ann.address, "To": shop.account.address}
    await shop.receive(mail(content, **thread | parties | headers))
    return (await shop.stored_messages(shop.customer))[-1].msg


def erase(shop):
    config = shop.services.config
    with open_database(config.database) as transactions:
        privacy.erase(transactions, DATA, shop.customer, desk=config.support.account)


async def test_a_confirmed_rating_reaches_the_webhook_and_the_figures(rating_shop, tmp_path, db):
    hook = Hook(tmp_path)
    settings = {"database": db.url, "webhooks": [Webhook(**hook.settings(events=["rated"]))]}
    async with hook.serving(), rating_shop(settings) as shop:
        letter = await send(shop, quote=True)
        token = token_of(letter)
        good, bad = re.findall(r"http\S+#rate=\S+", text_of(letter))
        for link in (good, bad):  # as a scanner does
            page = await ask(link)
            assert page.code == 200
            assert shop.customer.encode() not in page.body
        assert (await ask(f"{shop.url}/api/mail/rating?mail={token}&rating=good")).code == 405
        assert await shop.store.read(cases.find_rating, shop.customer) is None

        assert data_of(await rate(shop, token, "bad", msg="Late")) is None
        await until("the webhook is called", lambda: hook.taken, lambda: hook.posts)
        event = hook.taken[0]
        assert event["conversation"] == shop.customer
        assert event["rating"] == {"rating": "bad", "msg": "Late", "agent": "anna"}
        data_of(await rate(shop, token))
        figures = await shop.call("/api/ratings", who="root")
        assert (figures["good"], figures["bad"]) == (1, 0)
        assert (await shop.store.read(cases.find_rating, shop.customer)).msg == "Late"
        data_of(await rate(shop, token, msg="Here now"))
        assert (await shop.store.read(cases.find_rating, shop.customer)).msg == "Here now"


async def test_the_token_names_nobody_and_signs_nobody_in(rating_shop):
    async with rating_shop() as shop:
        token = token_of(await send(shop))
        claims = jwt.decode(token, options={"verify_signature": False})
        assert shop.customer not in str(claims)
        assert not claims["name"]
        for path, body in (
            ("identity", {"mail": token}),
            ("identity", {"token": token}),
            ("sign-in", {"link": token}),
            ("password-reset/check", {"token": token}),
            ("password-reset/complete", {"token": token, "password": "a long new password"}),
            (f"mail/stop?token={token}", {}),
            (f"mail/stop-alerts?token={token}", {}),
            ("mail/rating", {"mail": token, "rating": "good", "seq": 2}),
        ):
            response = await ask(f"{shop.url}/api/{path}", body=body)
            assert (response.code, response.headers.get("Set-Cookie")) == (401, None), path
        for headers in ({"Authorization": f"Bearer {token}"}, {"Cookie": f"zmqchat={token}"}):
            for path in ("/api/me", f"/chatMsg/getHistoryChat/{shop.customer}"):
                assert (await ask(shop.url + path, **headers)).code == 401


async def test_quoted_thumbs_are_no_new_text_and_revoke_nothing(rating_shop):
    async with rating_shop() as shop:
        letter = await send(shop, quote=True)
        token, above = token_of(letter), f"Thanks!\n\n{HEADER}"
        page = html.escape(above).replace("\n", "<br>") + letter.get_body(("html",)).get_content()
        for content in (above + text_of(letter), part(page, "text/html; charset=utf-8")):
            assert await reply(shop, letter, content) == "Thanks!"
            assert not await shop.is_waiting()
            parsed = parse_mail(mail(content))
            assert token[-43:-20] not in repr(parsed)
            assert not parsed.links
        forward = mail(text_of(letter), From="carl@work.example", Subject="Fwd: Look")
        await shop.receive(forward)
        assert await shop.store.read(cases.find_rating, shop.customer) is None
        data_of(await rate(shop, token))


@pytest.mark.parametrize("scan", [str, safe_link, proofpoint_2, proofpoint_3])
def test_a_scanned_link_is_removed(scan):
    token = signed(Tokens(b"x" * 32, "test"), Purpose.RATING)
    link = scan(f"https://chat.shop.example/mail?lang=en#rate={token}&rating=good")
    assert remove_links(link) == REMOVED
    assert token[-43:-30] not in remove_links(broken(link, 60, "\n> ")).replace("\n> ", "")


async def test_a_link_ends_with_its_answer(rating_shop):
    async with rating_shop() as shop:
        letter = await send(shop)
        answer = (await shop.stored_messages(shop.customer))[-1]
        now_ms = shop.services.clock.now_ms()
        for rated, at_ms, status in (
            (answer, now_ms - rating_tokens.LIFETIME_S * 1000, 401),
            (replace(answer, id="1"), now_ms, 403),
        ):
            claims = rating_tokens.make_claims(rated, at_ms)
            assert (await rate(shop, shop.here.tokens.make(Purpose.RATING, claims))).code == status

        await reply(shop, letter, "And where is the pole?")
        refusals = [await rate(shop, token_of(letter))]
        await shop.mark_done()
        refusals.append(await rate(shop, token_of(letter)))
        await reply(shop, letter, "I still need the pole.")
        later = token_of(await send(shop))
        refusals.append(await rate(shop, token_of(letter)))
        data_of(await rate(shop, later))
        await asyncio.to_thread(erase, shop)
        refusals.append(await rate(shop, later))
        assert {(one.code, one.body) for one in refusals} == {(403, refusals[0].body)}


async def test_only_a_closing_answer_to_the_customer_alone_asks(rating_shop, mail_servers):
    tom = mail_servers.account("tom")
    async with rating_shop() as shop:
        assert not token_of(await send(shop, done=False))
        assert token_of(await send(shop))
        await shop.answer("A bot's answer", who="faq")
        (automatic,) = (one for one in await inbox(shop.ann, 3) if one["Auto-Submitted"])
        assert not token_of(automatic)
        assert token_of(await send(shop, done=False))  # it is still closed
        forward = {"forward": (await shop.call("mails"))[0]["id"], "to": tom.address}
        assert not token_of(await send(shop, done=False, reader=tom, **forward))
        for copy in ("bcc", "cc"):
            letter = await send(shop, done=False, reader=tom, **{copy: [tom.address]})
            assert not token_of(letter)


async def test_without_thumbs_a_yes_below_the_quote_is_new(rating_shop):
    async with rating_shop(ask_for_rating=False) as shop:
        letter = await send(shop)
        assert not token_of(letter)
        assert "Yes" in await reply(shop, letter, f"Thanks!\n\n{HEADER}{text_of(letter)}\nYes")


async def test_the_thumbs_use_the_customers_language(rating_shop):
    async with rating_shop() as shop:
        question = "Guten Tag, meine Bestellung ist noch nicht angekommen. Können Sie mir helfen?"
        await reply(shop, await send(shop), question)
        letter = await send(shop)
        assert Translator("de")("answer_mail.rate") in text_of(letter)
        assert "lang=" not in text_of(letter)
        assert await reply(shop, letter, f"Danke!\n\n{HEADER}{text_of(letter)}") == "Danke!"
        data_of(await rate(shop, token_of(letter)))


async def test_quoted_thumbs_with_their_former_label_are_no_new_text(rating_shop):
    async with rating_shop() as shop:
        await reply(shop, await send(shop), "您好，我的订单还没有到，请问可以帮我查一下吗？")
        letter = await send(shop)
        assert "👎 没帮助" in text_of(letter)
        for label in ("没帮助", "不太有"):
            quote = text_of(letter).replace("没帮助", label)
            assert await reply(shop, letter, f"谢谢！\n\n{HEADER}{quote}") == "谢谢！"
