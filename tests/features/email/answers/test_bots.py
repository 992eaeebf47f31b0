"""A bot's e-mail is marked, and a reply can ask for a person."""

import pytest

from tests.features.email.answers.shop import inbox, open_shop
from tests.support.mail_servers.accounts import text_of
from zmqchat.i18n.translator import Translator
from zmqchat.outbound.bot_marks import make_marks
from zmqchat.protocol.customer_profile import Visit
from zmqchat.store.messages import conversations, customer_profile
from zmqchat.store.outbound import notice_addresses
from zmqchat.store.outbound.notice_addresses import NoticeObstacle


@pytest.mark.parametrize("language", ["en", "de"])
async def test_a_reply_with_the_label_gets_a_person(tmp_path, mail_servers, language):
    async def reply(mail, text):
        await shop.receive(shop.ann.compose_reply(mail, text))
        return (await shop.store.read(conversations.read_page, shop.customer, limit=1)).messages[-1]

    mark, label, hint = make_marks(Translator(language))
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        visit = {"visit": Visit(language=language)}
        await shop.store.write(customer_profile.update, shop.customer, visit)
        await shop.answer(who="faq")
        (answer,) = await inbox(shop.ann)
        assert text_of(answer).startswith(mark)
        assert text_of(answer).count(hint) == 1
        other = await reply(answer, "And the pegs?")
        assert (other.msg, other.wants_person) == ("And the pegs?", False)
        request = await reply(answer, f"Hello,\n\n{label}\n\nThanks,\nAnn")
        assert request.wants_person

        # In a person's topic, its answer is interim, but no notice to many.
        await shop.store.write(
            notice_addresses.record, shop.ann.address, NoticeObstacle.UNSUBSCRIBED
        )
        await shop.answer("One moment.", who="faq")
        interim = (await inbox(shop.ann, 2))[1]
        assert text_of(interim).startswith(mark)
        assert label not in text_of(interim)
        assert interim["List-Unsubscribe"] is None
        assert await shop.is_waiting()
        await shop.answer()
        assert mark not in text_of((await inbox(shop.ann, 3))[2])


@pytest.mark.long
async def test_a_reply_to_a_chat_mail_gets_a_person(tmp_path, mail_servers):
    mark, label, hint = make_marks(Translator("en"))
    async with open_shop(tmp_path, mail_servers) as shop:
        shop.customer = shop.here["ann"].user
        await shop.call("/api/messages", {"msg": "Hello?"}, "ann")
        await shop.store.write(customer_profile.update, shop.customer, {"email": shop.ann.address})
        await shop.answer(who="faq")
        await shop.services.outbound.mailer.send_now(shop.customer, again=False)
        (answer,) = await inbox(shop.ann)
        assert text_of(answer).startswith(mark)
        assert hint in text_of(answer)
        await shop.receive(shop.ann.compose_reply(answer, label))
        (row,) = await shop.call("/api/conversations?list=waiting")
        assert row["case"]["forPerson"]
