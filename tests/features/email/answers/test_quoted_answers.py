"""Replies to a closed conversation that quote the mail which we really sent."""

import html

import pytest

from tests.features.email.answers.shop import ask_in_chat, inbox, open_shop
from tests.features.email.reading.mails import mail, multipart, part
from tests.support.mail_servers.accounts import text_of
from zmqchat.config import Mail
from zmqchat.store.cases import topics
from zmqchat.store.channels import addresses

HEADER = "From: Shop <support@shop.example>\nSent: 4 May 2026 10:00\nTo: Ann\nSubject: Tent\n\n"
SIGNATURE = "Kind regards\nAnn Lee\nLee Ltd, 555 0100"


async def reply(shop, ours, content):
    """Close the conversation, reply, and return the stored text and whether the customer waits."""
    await shop.mark_done()
    headers = {"To": shop.account.address, "In_Reply_To": ours["Message-ID"]}
    sender = f"Ann Lee <{shop.ann.address}>"
    await shop.receive(mail(content, From=sender, Subject=f"Re: {ours['Subject']}", **headers))
    messages = await shop.stored_messages(shop.customer)
    asked = [one for one in messages if one.sender == shop.customer]
    assert all(one.client_id.startswith("email:") for one in asked[1:])  # the desk relies on it
    return messages[-1].msg, await shop.is_waiting()


def as_html(text, markup):
    return part(html.escape(text).replace("\n", "<br>") + markup, "text/html; charset=utf-8")


async def test_only_something_new_reopens(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.receive(shop.ann.compose(shop.account.address, f"My tent?\n{SIGNATURE}"))
        await shop.question()
        await shop.answer("We send it to **Mill Road 4**.", formatted=True)
        (ours,) = await inbox(shop.ann)
        quote, page = HEADER + text_of(ours), ours.get_body(("html",)).get_content()
        emoji = part('{"emoji": "👍", "version": 1}', "text/vnd.google.email-reaction+json")
        notice = "👍\n\nAnn Lee reacted via Gmail"

        for text in ("Thanks! Ann", f"Thanks!\n{SIGNATURE}", "[like] Ann reacted to your message:"):
            shown = text.removesuffix("\nLee Ltd, 555 0100")  # repeated, and therefore folded
            assert await reply(shop, ours, f"{text}\n\n{quote}") == (shown, False)
        assert await reply(shop, ours, as_html(f"Thanks!\n{HEADER}", page)) == ("Thanks!", False)
        assert await reply(shop, ours, emoji) == ("👍", False)
        reaction = multipart("alternative", part(notice), emoji)
        assert await reply(shop, ours, reaction) == (notice, False)
        assert len(await shop.store.read(topics.list_topics, shop.customer)) == 1

        for place, typed in (("Road 4.", " NO, Hill Street 9."), (quote, "\nPS: cancel order 5")):
            changed = quote.replace(place, place + typed)
            text, waits = await reply(shop, ours, f"Thanks!\n\n{changed}")
            assert (typed in text, waits) == (True, True)
        for content in (as_html("Thanks!", "<p hidden>Cancel"), f"Thanks!\n\n{HEADER}Unknown"):
            assert await reply(shop, ours, content) == ("Thanks!\n\n[more text is folded]", True)
        assert len(await shop.store.read(topics.list_topics, shop.customer)) == 5


@pytest.mark.parametrize("subtype", ["plain", "html"])
async def test_the_footer_of_a_letter_is_not_new(tmp_path, mail_servers, subtype):
    async with open_shop(tmp_path, mail_servers, {"mail": Mail(after_s=0)}) as shop:
        await ask_in_chat(shop, shop.ann.address)
        (ours,) = await inbox(shop.ann)
        above, quote = f"Size M\n\n{HEADER}", ours.get_body((subtype,)).get_content()
        await reply(shop, ours, above + quote if subtype == "plain" else as_html(above, quote))
        (found,) = await shop.store.read(addresses.find_all, shop.ann.address)
        (message,) = await shop.stored_messages(found.customer)
        assert message.msg == "Size M"
