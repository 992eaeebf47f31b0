"""The translation between our records and the Bot API."""

import asyncio
import contextlib
import itertools

import pytest

from tests.features.messengers.nodes import messenger_node
from tests.support.client import until
from tests.support.messengers.service import Fault, MockFile, Response
from tests.support.messengers.telegram import FIRST_USER, MAX_DOWNLOAD_BYTES, error
from zmqchat.features.messengers.interface.errors import (
    OutageError,
    RejectedError,
    TooFastError,
    UnconfirmedError,
)
from zmqchat.features.messengers.interface.parts import AnswerPart, PartFile
from zmqchat.features.messengers.interface.updates import OutsideUser, Unshown
from zmqchat.features.telegram import polling

ANN = str(FIRST_USER + 1)
POINT = {"latitude": 52.5, "longitude": 13.4}
MEDIA = {"file_id": "f", "file_unique_id": "u"}


@pytest.fixture
def open_bot(tmp_path, telegram, monkeypatch):
    """The account is paused, so that only the test makes calls."""
    monkeypatch.setattr(polling, "POLL_S", 0)

    @contextlib.asynccontextmanager
    async def open_bot():
        options = {"url": telegram.url, "account": {"enabled": False}}
        async with messenger_node(tmp_path, "telegram", telegram.secrets, **options) as shop:
            yield shop.messenger

    return open_bot


def part(text="Hello", **more):
    return AnswerPart("0" * 32, ANN, text, **more)


def file(content_type, content=b"\r\n\xff"):
    return PartFile("1", "Größe.bin", content_type, content)


async def failure(kind, call):
    with pytest.raises(kind) as raised:
        await call
    return raised.value


async def test_check_names_the_problem(open_bot, telegram):
    async with open_bot() as bot:
        assert await bot.check() == ("@example_shop_bot", "https://t.me/example_shop_bot")
        assert bot.identify(telegram.secrets) == "7000000001"
        telegram.webhook = "https://other.example/secret"
        for call in (bot.check(), bot.poll(None)):
            assert (await failure(OutageError, call)).problem == "webhook"
        await bot.probe()
        telegram.secrets = {"token": "revoked"}
        for call in (bot.check(), bot.probe(), bot.poll(None), bot.send(part())):
            assert (await failure(OutageError, call)).problem == "credentials"


async def test_only_a_stored_position_confirms_updates(open_bot, telegram):
    async with open_bot() as bot:
        telegram.write(1, "First")
        first = await bot.poll(None)
        assert first.updates[0].user == OutsideUser(ANN, "Customer 1", "@user1", "en")
        assert await bot.poll(None) == first
        quiet = await bot.poll(first.position)
        assert telegram.is_idle
        assert await bot.poll(quiet.position) == quiet

        telegram.update_ids = itertools.count(5)
        telegram.write(1, "A week later")
        later = await bot.poll(quiet.position)
        assert (later.updates[0].text, later.position) == ("A week later", "6")


async def test_only_repeated_conflicts_are_a_problem(open_bot, telegram, monkeypatch):
    async def interrupted_poll():
        waiting = asyncio.create_task(bot.poll(None))
        await until("the poll waits", lambda: telegram.waiting_polls, str)
        await type(bot)(bot.context).poll(None)
        await waiting

    monkeypatch.setattr(polling, "POLL_S", 600)
    async with open_bot() as bot:
        await bot.poll(None)
        for _ in range(polling.MAX_CONFLICTS - 1):
            await failure(TooFastError, interrupted_poll())
        assert (await failure(OutageError, interrupted_poll())).problem == "conflict"
        later = bot.context.now_ms() + polling.CONFLICT_WINDOW_MS
        monkeypatch.setattr(bot.context, "now_ms", lambda: later)
        await failure(TooFastError, interrupted_poll())


async def test_texts_keep_links_and_authors(open_bot, telegram):
    link = {"type": "text_link", "offset": 3, "length": 4, "url": "https://a.example"}
    telegram.post(1, text="😀 this one", entities=[link])
    origin = {"type": "hidden_user", "date": 1, "sender_user_name": "Bob"}
    telegram.post(1, text="Paid", forward_origin=origin)
    words = ["See ", {"type": "url", "text": "this", "url": "https://a.example"}]
    row = [{"text": text, "align": "left", "valign": "top"} for text in "ab"]
    blocks = [{"type": "paragraph", "text": words}, {"type": "table", "cells": [row, row]}]
    telegram.post(1, rich_message={"blocks": blocks})
    async with open_bot() as bot:
        assert [one.text for one in (await bot.poll(None)).updates] == [
            "😀 this (https://a.example) one",
            "↪ Bob\nPaid",
            "See this (https://a.example)\na | b\na | b",
        ]


async def test_a_rich_message_keeps_its_files_and_details(open_bot, telegram):
    photo = {"type": "photo", "photo": [{**MEDIA, "width": 1, "height": 1}]}
    emoji = {"type": "custom_emoji", "custom_emoji_id": "1", "alternative_text": "👎"}
    mail = {"type": "email_address", "text": "me", "email_address": "a@b.example"}
    item = {"label": "3.", "blocks": [{"type": "paragraph", "text": [emoji, mail]}, photo]}
    blocks = [
        {"type": "list", "items": [{**item, "has_checkbox": True, "is_checked": True}]},
        {"type": "voice_note", "voice_note": {**MEDIA, "duration": 1}},
        {"type": "animation", "animation": {**MEDIA, "width": 1, "height": 1, "duration": 1}},
        {"type": "collage", "blocks": [photo], "caption": {"text": "Torn", "credit": "Bob"}},
        {"type": "map", "location": POINT, "zoom": 13, "width": 1, "height": 1},
    ]
    telegram.post(1, rich_message={"blocks": blocks})
    async with open_bot() as bot:
        [message] = (await bot.poll(None)).updates
    assert [one.name for one in message.files] == ["photo.jpg", "voice.ogg", "video", "photo.jpg"]
    assert message.text == "3. ☑ 👎me (a@b.example)\nTorn\nBob\n52.5, 13.4"


async def test_a_quote_from_another_chat_is_shown(open_bot, telegram):
    chat = {"id": -5, "type": "channel", "title": "Offers"}
    origin = {"type": "channel", "date": 1, "chat": chat, "message_id": 1}
    quote = {"text": "Red tent", "position": 0}
    telegram.post(1, text="In stock?", external_reply={"origin": origin}, quote=quote)
    async with open_bot() as bot:
        assert (await bot.poll(None)).updates[0].text == "↪ Offers · Red tent\n\nIn stock?"


async def test_other_content_becomes_a_line(open_bot, telegram):
    shape = {"type": "regular", "width": 1, "height": 1, "is_animated": False, "is_video": False}
    telegram.post(1, sticker={**MEDIA, **shape, "emoji": "👍"})
    telegram.post(1, location=POINT, venue={"location": POINT, "title": "Inn", "address": "Road"})
    telegram.post(1, contact={"phone_number": "+4930", "first_name": "Bob"})
    telegram.post(1, checklist={"title": "Buy", "tasks": [{"id": 1, "text": "Tent"}]})
    flags = "is_closed is_anonymous allows_multiple_answers allows_revoting members_only"
    poll = {"id": "1", "type": "regular", "total_voter_count": 0}
    options = [{"persistent_id": "1", "text": "Red", "voter_count": 0}]
    poll |= {"question": "Colour?", "options": options, **dict.fromkeys(flags.split(), False)}
    telegram.post(1, poll=poll)
    telegram.post(1, story={"id": 1, "chat": {"id": 1, "type": "channel"}})
    telegram.edit(telegram.post(1, location=POINT), location={**POINT, "live_period": 60})
    telegram.post(1, text="In a group", chat={"id": -5, "type": "group"})
    telegram.post(1, message_auto_delete_timer_changed={"message_auto_delete_time": 60})
    async with open_bot() as bot:
        assert [one.unshown for one in (await bot.poll(None)).updates] == [
            Unshown("sticker", "👍"),
            Unshown("location", "Inn, Road · 52.5, 13.4"),
            Unshown("contact", "Bob · +4930"),
            Unshown("other", "Buy · Tent"),
            Unshown("poll", "Colour? · Red"),
            Unshown("other"),
            Unshown("location", "52.5, 13.4"),
        ]


async def test_a_malformed_update_blocks_no_other(open_bot, telegram):
    good = {"message_id": 1, "chat": {"id": 5, "type": "private"}}
    messages = [None, [], {"chat": 1}, {**good, "photo": [7]}, {**good, "text": "a\ud83db"}]
    updates = [{"update_id": n, "message": one} for n, one in enumerate(messages)]
    async with open_bot() as bot:
        telegram.outage = Response({"ok": True, "result": updates})
        (odd, cut), position, _ = await bot.poll(None)
    assert (odd.unshown, cut.text, position) == (Unshown("other"), "a?b", "5")


async def test_downloads(open_bot, telegram):
    telegram.write(1, "", MockFile("", "image/jpeg", b"the largest size"))
    telegram.write(1, "", MockFile("", "audio/ogg", bytes(MAX_DOWNLOAD_BYTES + 1)))
    async with open_bot() as bot:
        photo, voice = (one.files[0] for one in (await bot.poll(None)).updates)
        assert (photo.name, voice.name) == ("photo.jpg", "voice.ogg")
        telegram.expired_links = 1
        await failure(OutageError, bot.download(photo, 16))
        assert (await bot.download(photo, 16)).content == b"the largest size"
        for call in (bot.download(photo, 15), bot.download(voice, 2**30)):
            assert (await failure(RejectedError, call)).reason == "too_large"
        telegram.outage = error(400, "wrong file_id or the file is temporarily unavailable")
        await failure(OutageError, bot.download(photo, 16))


async def test_styles_become_entities(open_bot, telegram):
    async def send(text, is_formatted=True):
        message = telegram.messages[int(await bot.send(part(text, is_formatted=is_formatted)))]
        return message["text"], [tuple(one.values()) for one in message.get("entities", ())]

    async with open_bot() as bot:
        assert await send("<b>**a**", is_formatted=False) == ("<b>**a**", [])
        assert await send("😀 **a `b`**") == ("😀 a b", [("bold", 3, 2), ("code", 5, 1)])
        assert await send("- _a_\n- b") == ("• a\n• b", [("italic", 2, 1)])
        assert await send("```\na\n\nb\n```\nc") == ("a\n\nb\nc", [("pre", 0, 4)])
        assert await send("```\n\n```") == ("```\n\n```", [])
        table = "|a|b|\n|-|-|\u2060\n|\u2060~~1~~\u2060|2|"
        assert await send(table) == ("a | b\n1 | 2", [("strikethrough", 6, 1)])
        url = "https://a.example"
        assert await send(f"[a]({url})") == ("a", [("text_link", url, 0, 1)])
        assert await send(f"[a]({url}) " * 101) == (f"a ({url}) " * 101, [])
        assert await send("[a](mailto:a@b.example)") == ("a (a@b.example)", [])
        assert await send("[a](http://wiki/b)") == ("a (http://wiki/b)", [])


async def test_files_use_the_method_of_their_type(open_bot, telegram):
    methods = {
        "image/png": "sendPhoto",
        "audio/ogg": "sendVoice",
        "audio/mpeg": "sendAudio",
        "video/mp4": "sendVideo",
        "application/pdf": "sendDocument",
    }
    async with open_bot() as bot:
        for content_type, method in methods.items():
            await bot.send(part("**Ü**", is_formatted=True, file=file(content_type), quoted_id="7"))
            shown = telegram.shown.pop()
            assert (telegram.calls[-1][0], shown.text, shown.quoted_id) == (method, "Ü", "7")
            assert shown.file == file(content_type)[1:]
        telegram.faults.append(Fault.REJECTED)
        await bot.send(part("", file=file("image/png")))
        assert (telegram.calls[-1][0], len(telegram.shown)) == ("sendDocument", 1)


async def test_changes_can_be_repeated(open_bot, telegram):
    async with open_bot() as bot:
        for answer in (part(buttons=("Yes",)), part(file=file("image/png"))):
            outside_id = await bot.send(answer)
            for _ in range(2):
                await bot.edit(outside_id, answer._replace(text="New"))
            assert [(one.text, one.buttons) for one in telegram.shown] == [("New", answer.buttons)]
            for _ in range(2):
                await bot.withdraw(outside_id, ANN)
            await failure(RejectedError, bot.edit(outside_id, answer))
        old = await bot.send(part())
        telegram.messages[int(old)]["date"] -= 49 * 3600
        await failure(RejectedError, bot.withdraw(old, ANN))


async def test_a_pressed_button_is_its_label(open_bot, telegram):
    async with open_bot() as bot:
        telegram.press(await bot.send(part(buttons=("Yes", "字" * 80))), 1)
        (press,), position, _ = await bot.poll(None)
        assert (press.user.address, press.text) == (ANN, "字" * 80)
        await bot.poll(position)
        assert telegram.calls[-2][0] == "answerCallbackQuery"
        await bot.send(part(quoted_id=press.outside_id))


async def test_errors_say_whether_an_answer_may_have_arrived(open_bot, telegram):
    token = telegram.secrets["token"]
    async with open_bot() as bot:
        telegram.faults += [Fault.TOO_FAST, Fault.NO_RESPONSE]
        assert (await failure(TooFastError, bot.send(part()))).wait_s == 1
        await failure(UnconfirmedError, bot.send(part(file=file("image/png"))))
        assert len(telegram.shown) == 1
        telegram.block(1)
        assert (await failure(RejectedError, bot.send(part()))).reason == "blocked"
        unknown = part()._replace(address="5")
        assert (await failure(RejectedError, bot.send(unknown))).reason == "no_such_address"
        for telegram.outage, kind in [
            (Response(b"<html>", 413), RejectedError),
            (Response(f"<html>denied: /bot{token}".encode(), 403), OutageError),
            (Response(status=503), OutageError),
            (error(400, "x" * 260 + token), RejectedError),
            (Response({"ok": True, "result": {}}), UnconfirmedError),
            (error(502, "Bad Gateway"), UnconfirmedError),
        ]:
            assert token[:12] not in str(await failure(kind, bot.send(part())))
        await failure(OutageError, bot.edit("1", part()))


@pytest.mark.long
def test_the_validator_finds_mistakes():
    from tests.support.messengers.telegram_types import validate  # noqa: PLC0415 - slow

    good = {"chat_id": 1, "text": "Hello"}
    validate("sendMessage", good, None)
    for mistake in (
        {"text": None},
        {"caption": "Hello"},
        {"reply_to_message_id": 1},
        {"reply_parameters": {"message_id": "1"}},
        {"link_preview_options": {"disabled": True}},
        {"entities": [{"type": "strong", "offset": 0, "length": 1}]},
    ):
        with pytest.raises((AssertionError, ValueError)):
            validate("sendMessage", good | mistake, None)
