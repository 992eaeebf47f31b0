"""A customer in Telegram, and an agent who uses the REST API."""

import logging

from tests.features.messengers.nodes import messenger_node
from tests.features.messengers.served import served
from tests.support.client import eventually, until
from tests.support.messengers.service import Fault, MockFile
from tests.web.uploads.minimal_pictures import JPEG
from zmqchat.store.cases import cases


async def first_customer(shop):
    return (await shop.poll("/api/conversations"))[0]["conversation"]


async def await_texts(telegram, *texts):
    await until("the answers", lambda: telegram.texts(1) == list(texts), lambda: telegram.shown)


async def test_quotes_buttons_edits_and_blocks(tmp_path, telegram):
    question = telegram.write(1, "A tnet, please")
    async with messenger_node(tmp_path, "telegram", telegram.secrets, url=telegram.url) as shop:
        name = await first_customer(shop)
        history, path = f"/chatMsg/getHistoryChat/{name}", f"/api/conversations/{name}"
        answer = {"receiver": name, "msg": "**Size**?", "formatted": True, "buttons": ["S", "M"]}
        await shop.call("/api/messages", {**answer, "replyTo": 1})
        await shop.poll(f"{path}/delivery", lambda one: one["states"][0]["state"] == "sent")
        (shown,) = telegram.shown
        assert (shown.text, shown.buttons, shown.quoted_id) == ("Size?", ("S", "M"), question)

        telegram.edit(question, text="A tetn, please")
        telegram.edit(question, text="A tent, please")
        telegram.press(shown.outside_id, 1)
        telegram.post(1, text="Or L", reply_to_message=telegram.messages[int(shown.outside_id)])
        edited, _, press, reply = await shop.poll(history, lambda rows: len(rows) == 4)
        assert (edited["msg"], press["msg"], reply["replyTo"]) == ("A tent, please", "M", 2)

        await shop.call(f"{path}/messages/2", {"act": "edit", "msg": "Which size?"})
        await await_texts(telegram, "Which size?")
        await shop.call(f"{path}/messages/2", {"act": "withdraw"})
        await await_texts(telegram)

        telegram.block(1)
        await shop.poll(f"{path}/delivery", lambda one: one["channel"]["obstacle"])
        telegram.block(1, is_blocked=False)
        await shop.poll(f"{path}/delivery", lambda one: not one["channel"]["obstacle"])


async def test_an_album_and_a_long_answer_survive_errors(tmp_path, telegram):
    for caption in ({"caption": "Torn"}, {}):
        photo = telegram.attach(MockFile("", "image/jpeg", JPEG))
        telegram.post(1, media_group_id="1", **photo, **caption)
    telegram.write(1, "See?")
    telegram.expired_links = 1
    telegram.faults += [None, Fault.TOO_FAST]
    async with messenger_node(tmp_path, "telegram", telegram.secrets, url=telegram.url) as shop:
        name = await first_customer(shop)
        rows = await shop.poll(f"/chatMsg/getHistoryChat/{name}", lambda rows: len(rows) > 2)
        assert [row["kind"] for row in rows] == ["file", "file", "text"]
        assert rows[0]["msg"] == "Torn"
        paragraphs = ["😀" * 2000, "Sorry." * 100]
        await shop.call("/api/messages", {"receiver": name, "msg": "\n\n".join(paragraphs)})
        await await_texts(telegram, *paragraphs)


async def test_answers_wait_for_a_new_token(tmp_path, telegram, caplog):
    caplog.set_level(logging.DEBUG)
    telegram.write(1, "Hello")
    async with messenger_node(tmp_path, "telegram", telegram.secrets, url=telegram.url) as shop:
        name = await first_customer(shop)
        telegram.secrets = {"token": telegram.secrets["token"] + "new"}
        await shop.call("/api/messages", {"receiver": name, "msg": "Good day"})
        status = await shop.poll("/api/messengers", lambda one: one["accounts"][0]["problem"])
        assert status["accounts"][0]["problem"] == "credentials"
        await shop.save(values=telegram.secrets)
        await await_texts(telegram, "Good day")
        telegram.write(1, "Again")
        await shop.poll(f"/chatMsg/getHistoryChat/{name}", lambda rows: len(rows) == 3)
    assert telegram.issued_secrets[0] not in caplog.text + str(status)


async def test_start_gets_the_greeting_and_is_no_question(tmp_path, telegram):
    telegram.write(1, "/start spring-sale")
    async with messenger_node(tmp_path, "telegram", telegram.secrets, url=telegram.url) as shop:
        await await_texts(telegram, "Hello! How can we help you?")
        name = await first_customer(shop)
        assert not await shop.store.read(cases.needs_answer, name)
        telegram.write(1, "/start my order again")
        await eventually(lambda: shop.store.read(cases.needs_answer, name), bool)
        await shop.change("site/shop", {"look.greeting": {"en": "Moin!"}})
        telegram.write(1, "/start")
        await await_texts(telegram, "Hello! How can we help you?", "Moin!")
        assert await shop.store.read(cases.needs_answer, name)


async def test_start_waits_if_automatic_messages_are_off(tmp_path, telegram):
    telegram.write(1, "/start")
    async with served(tmp_path, telegram, automatic=False) as shop:
        name = await first_customer(shop)
        assert await shop.store.read(cases.needs_answer, name)
        assert len(await shop.history(name)) == 1
