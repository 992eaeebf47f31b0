"""A bot's messages are marked, and its answers offer the way to a person."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from tests.features.messengers.sending.pager import talking
from tests.features.messengers.served import OnlyConversation, served
from tests.store.stores import draft, store_draft
from tests.support.client import eventually
from tests.support.messengers.api import MockBridge
from tests.support.messengers.telegram import MockTelegram
from tests.support.messengers.wechat import MockWeChat
from tests.support.messengers.whatsapp import MockWhatsApp
from zmqchat.errors import Refused
from zmqchat.features.messengers.interface.parts import AnswerPart
from zmqchat.features.messengers.sending import pieces
from zmqchat.features.messengers.sending.pieces import BotLayout, Piece
from zmqchat.features.wechat import outgoing as wechat
from zmqchat.features.whatsapp import outgoing as whatsapp
from zmqchat.i18n.catalogues import languages
from zmqchat.i18n.translator import Translator
from zmqchat.outbound.bot_marks import make_marks
from zmqchat.protocol.buttons import with_labels
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.client_events import File, Message
from zmqchat.protocol.labels import is_person_label
from zmqchat.store.accounts import bots
from zmqchat.store.channels.splitting import measure
from zmqchat.store.messages import edits

PERSON = "Talk to a person"
HINT = "To reach our team, reply “Talk to a person”."
PICTURE = File("f", "a.png", "image/png", 100)


def answer(text, *buttons, **fields):
    start = ("1", 2, "zoe", "desk", "zoe", "Mia", with_labels(text, buttons), "", None, "text")
    return Message(*start, buttons=buttons, automatic=True, **fields)


def layout(language="en", fits=lambda _: True):
    def shows_buttons(piece):
        return fits(AnswerPart("", "", piece.text, piece.is_formatted, buttons=piece.buttons))

    return BotLayout(make_marks(Translator(language)), shows_buttons)


@pytest.mark.parametrize(
    ("message", "text", "buttons"),
    [
        (answer("Hi"), "Hi", (PERSON,)),
        (answer("Hi", "S", "M"), "Hi", ("S", "M", PERSON)),
        (answer("Hi", PERSON, "S"), "Hi", ("S", PERSON)),
        (answer("Hi", "S", "M", "L"), f"Hi\n\n{HINT}", ("S", "M", "L")),
        (answer("Hi", "S", "M", "L", PERSON), f"Hi\n\n{HINT}", ("S", "M", "L")),
        (answer("Hi", "x" * 21), f"Hi\n\n• {'x' * 21}\n\n{HINT}", ()),
        (answer("x" * 1020), f"{'x' * 1020}\n\n{HINT}", ()),
        (answer("Hi", interim=True), "Hi", ()),
        (answer("Hi", "S", interim=True), "Hi", ("S",)),
    ],
)
def test_a_button_where_it_fits_and_otherwise_a_line(message, text, buttons):
    found = pieces.cut(message, whatsapp.CAPABILITIES, layout(fits=whatsapp.fits_buttons))
    assert found == [Piece(f"[Automatic]\n{text}", buttons=buttons)]


def test_a_long_translation_is_no_button_in_whatsapp():
    (piece,) = pieces.cut(answer("Hi"), whatsapp.CAPABILITIES, layout("de", whatsapp.fits_buttons))
    assert piece.text.startswith("[Automatisch]\nHi\n\n")
    assert "„Mit einem Menschen sprechen“" in piece.text
    assert not piece.buttons


def test_a_file_is_marked_in_its_caption_or_after_it():
    def cut(can, **fields):
        return pieces.cut(answer("a.png", file=PICTURE, **fields), can, layout())

    text = f"[Automatic]\n\n{HINT}"
    assert cut(whatsapp.CAPABILITIES) == [Piece(text, file=PICTURE)]
    assert cut(whatsapp.CAPABILITIES, interim=True) == [Piece("[Automatic]", file=PICTURE)]
    assert cut(wechat.CAPABILITIES) == [Piece("", file=PICTURE), Piece(text)]
    short = Capabilities(max_caption=20)
    assert cut(short) == [Piece("[Automatic]", file=PICTURE), Piece(text)]


@given(
    st.lists(st.sampled_from(["z", "😀", " ", "\n", "z" * 40]), max_size=30).map("".join),
    st.lists(st.sampled_from(["S", "M", "L" * 60, PERSON]), unique=True),
    st.sampled_from([0, 1, 3]),
)
def test_every_piece_is_marked_and_fits(text, buttons, max_buttons):
    can = Capabilities(max_text=100, max_buttons=max_buttons)
    found = pieces.cut(answer(f"z{text}z", *buttons), can, layout())
    assert all(one.text.startswith("[Automatic]\n") for one in found)
    assert all(measure(one.text, "utf16") <= 100 for one in found)
    assert all(len(one.buttons) <= max_buttons for one in found)
    shown = " ".join(
        " ".join([one.text.removeprefix("[Automatic]"), *one.buttons]) for one in found
    )
    assert " ".join(shown.split()).count(PERSON) == 1
    assert shown.count("z") == text.count("z") + 2


@pytest.mark.parametrize("length", [10, 650, 1000])
def test_joined_answers_have_room_for_the_marks(length):
    can, bot, answers = wechat.CAPABILITIES, layout("bn", wechat.fits_menu), [answer("x" * length)]
    count = pieces.count_joinable(answers * 2, can)
    piece = pieces.join(answers * count, can, bot)
    assert count == (1 if length == 1000 else 2)
    assert piece.text.count("x") == count * length
    assert f"{piece.text}{piece.buttons}".count(bot.marks.person_label) == 1


def test_each_language_names_a_label_that_is_recognized():
    for language in languages():
        marks = make_marks(Translator(language))
        assert is_person_label(marks.person_label)
        assert marks.person_label in marks.person_hint


def test_a_reworded_text_is_used_if_it_fits_and_names_the_label():
    def reword(mark, hint):
        texts = {"address.automatic": mark, "chat.person_hint": hint, "buttons.person": "Help"}
        return make_marks(Translator("en", custom={"en": texts}))

    assert reword("Bot", "Type {label}") == ("[Bot]", PERSON, f"Type {PERSON}")
    assert reword("x" * 99, "{label}" * 9) == reword("x" * 99, "Ask") == layout().marks


async def test_the_marks_survive_an_edit(db):
    async with talking(db, max_text=100, edits=True) as (talk, pager):
        await talk.store.write(bots.renew, "mia", None)
        await talk.answer("Hi", author="mia", by_bot=True)
        await talk.answer("Hello")
        assert await talk.deliver() == ["sent", "sent"]
        assert pager.texts == [f"[Automatic]\nHi\n\n{HINT}", "Hello"]
        await talk.store.write(edits.change, talk.customer, 2, "mia", "Ho")
        await talk.deliver()
        assert pager.texts == [f"[Automatic]\nHo\n\n{HINT}", "Hello"]
        assert [part.is_automatic for part in pager.shown.values()] == [True, False]
        with pytest.raises(Refused, match="too long"):
            await talk.store.write(edits.change, talk.customer, 2, "mia", "x" * 60)


@pytest.mark.parametrize(
    ("service", "choices", "text", "buttons"),
    [
        (MockTelegram, ["S"], "Hi", ("S", PERSON)),
        (MockWeChat, ["S"], "Hi", ("S", PERSON)),
        (MockBridge, [], f"Hi\n\n{HINT}", ()),
        (MockWhatsApp, [], "Hi", (PERSON,)),
        (MockWhatsApp, ["x" * 21], f"Hi\n\n• {'x' * 21}\n\n{HINT}", ()),
    ],
)
@pytest.mark.long
async def test_a_customer_reaches_a_person(tmp_path, service, choices, text, buttons):
    async def send(text, buttons):
        fields = {"author": "mia", "by_bot": True, "button_count": len(buttons)}
        customer = (await desk.messages())[0]["conversation"]
        written = draft(customer, with_labels(text, buttons), agent="Mia")
        await store_draft(shop.store, replace(written, **fields))

    async def read_shown():
        return [(one.text, one.buttons) for one in mock.shown]

    with service() as mock:
        async with served(tmp_path, mock, automatic=True) as shop:
            desk = OnlyConversation(shop)
            await shop.store.write(bots.renew, "mia", None)
            mock.write(1, "Hello")
            await desk.shows("Hello")
            await send("Hi", choices)
            first = (f"[Automatic]\n{text}", buttons)
            await eventually(read_shown, [first])
            mock.write(1, PERSON)
            await desk.shows("Hello", with_labels("Hi", choices), PERSON)
            await send("Wait", [])
            await eventually(read_shown, [first, ("[Automatic]\nWait", ())])
