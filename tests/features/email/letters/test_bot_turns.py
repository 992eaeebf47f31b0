"""A bot's letter follows the rules of its other messages."""

from tests.features.email.answers.shop import inbox, open_shop
from tests.support.accounts import error_of
from tests.support.scoped_tokens import scoped
from zmqchat.protocol.client_events import File
from zmqchat.store.messages import files


async def write(shop, who, client_id, **fields):
    letter = {"conversation": shop.customer, "msg": "It has shipped.", "clientId": client_id}
    return await shop.ask("/api/letters", letter | fields, who)


async def test_a_letter_ends_no_wait_that_its_author_has_not_seen(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        shop.people["orders"] = await scoped(shop.node, "orders", "send")
        assert (await write(shop, "orders", "a")).code == 200
        assert await shop.is_waiting()
        (mail,) = await inbox(shop.ann)
        await shop.receive(shop.ann.compose_reply(mail, "You charged me twice."))
        assert error_of(await write(shop, "faq", "b", seq=1))[1] == "unread"
        upload = await shop.store.write(files.begin_upload, shop.customer, "faq")
        await shop.store.add_chunk(upload, 0, b"abc")
        await shop.store.write(
            files.finish_upload, upload, File(upload.id, "a.txt", "text/plain", 3)
        )
        assert (await write(shop, "faq", "c", replyTo=1, files=[upload.id])).code == 200
        assert await shop.is_waiting()
        assert (await write(shop, "faq", "d", seq=4)).code == 200
        assert not await shop.is_waiting()


async def test_a_bot_cannot_overtake_a_letter_that_waits_for_undo(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        assert (await write(shop, "anna", "a")).code == 200
        assert error_of(await write(shop, "faq", "b", seq=1)) == (403, "forbidden")


async def test_a_late_reply_to_an_agents_mail_is_a_persons_topic(tmp_path, mail_servers):
    def forget_answer(transactions):
        with transactions.write():
            transactions.database.execute_sql("UPDATE conversation SET person_answered_at = 1")

    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        await shop.answer("A refund, or a new one?")
        await shop.call(f"/api/conversations/{shop.customer}/case", {"act": "done"})
        await shop.store.write(forget_answer)
        (mail,) = await inbox(shop.ann)
        await shop.receive(shop.ann.compose_reply(mail, "A new one, with express delivery."))
        assert (await write(shop, "faq", "a")).code == 200
        assert await shop.is_waiting()
