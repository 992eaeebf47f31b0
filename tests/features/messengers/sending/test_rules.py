"""How answers are split, joined and paced."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from zmqchat.features.messengers.interface.parts import Pace
from zmqchat.features.messengers.sending import pacing, pieces
from zmqchat.features.messengers.sending.pieces import Piece
from zmqchat.protocol.buttons import with_labels
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.client_events import File, Message
from zmqchat.store.channels.splitting import measure, split_text

PICTURE = File("f", "a.png", "image/png", 100)


def answer(text, agent="Anna", **fields):
    return Message("1", 2, "zoe", "desk", "zoe", agent, text, "", None, "text", **fields)


@pytest.mark.parametrize(
    "marked",
    [
        "First things|\n\nNo.\nYes, more",
        "It has left.| It is on its way",
        "Exactly twenty chars| and more",
        "See| https://a.example/b",
        "请看这里|https://a.example/b",
        "您的订单已经发出请查收。|如果还有问题请随时联系",
        *(f"{'x' * 19}|{one}" for one in ("e\u0301", "😀", "1\ufe0f\u20e3", "\u1112\u1161")),
        *(f"{'x' * 18}|{one}" for one in ("👍🏽", "🇩🇪", "क्ष")),
        "x" * 17 + "|👩\u200d🚀",
        "xx" + "🇩🇪" * 4 + "|🇫🇷",
    ],
)
def test_a_text_breaks_at_the_best_place(marked):
    found = split_text(marked.replace("|", ""), 20, "utf16")
    assert list(found) == [one.strip() for one in marked.split("|")]


@given(st.text("a .\n。😀\u200d\u0301🇩"), st.integers(4, 12), st.sampled_from(["utf8", "utf16"]))
def test_every_piece_fits_and_nothing_is_lost(text, limit, unit):
    found = list(split_text(text, limit, unit))
    assert all(0 < measure(one, unit) <= limit for one in found)
    assert "".join("".join(found).split()) == "".join(text.split())


def test_formatting_stays_unless_a_break_would_show_its_markers():
    def cut(text, formatting=True):
        can = Capabilities(formatting=formatting, max_text=12)
        return pieces.cut(answer(text, formatted=True), can)

    assert cut("**One** **two**") == [Piece("**One**", True), Piece("**two**", True)]
    assert cut("**One two three**") == [Piece("One two"), Piece("three")]
    assert cut("**One** **two**", formatting=False) == [Piece("One two")]


def test_a_recording_may_take_no_caption():
    can, voice = Capabilities(max_caption=5, audio_captions=False), File("f", "a", "audio/ogg", 9)
    assert pieces.cut(answer("Hi", file=voice), can) == [Piece("", file=voice), Piece("Hi")]
    assert pieces.cut(answer("Hi", file=PICTURE), can) == [Piece("Hi", file=PICTURE)]


def test_captions_and_buttons():
    can, bare = Capabilities(max_caption=5, max_buttons=2), Piece("", file=PICTURE)
    assert pieces.cut(answer("a.png", file=PICTURE), can) == [bare]
    assert pieces.cut(answer("Look", file=PICTURE), can) == [Piece("Look", file=PICTURE)]
    assert pieces.cut(answer("Look here", file=PICTURE), can) == [bare, Piece("Look here")]
    question = answer(with_labels("Size?", "SM"), buttons=("S", "M"), file=PICTURE)
    assert pieces.cut(question, can) == [bare, Piece("Size?", buttons=("S", "M"))]
    assert pieces.cut(question, Capabilities(max_buttons=1)) == [bare, Piece(question.msg)]


@pytest.mark.parametrize(
    ("can", "reason"),
    [
        (Capabilities(), "file_type"),
        (Capabilities(max_file_bytes=99), "too_large"),
        (Capabilities(max_file_bytes=100, file_types=("image/jpeg",)), "file_type"),
        (Capabilities(max_file_bytes=100, file_types=("image/*",)), None),
        (Capabilities(max_file_bytes=100, quota=1), "too_large"),
        (Capabilities(max_file_bytes=100, max_text=1), "too_large"),
    ],
)
def test_an_answer_that_can_never_be_sent(can, reason):
    assert pieces.find_obstacle(pieces.cut(answer("x" * 100, file=PICTURE), can), can) == reason


@pytest.mark.parametrize(
    "third",
    [answer("x" * 9), answer("x", "Ben"), answer("x", reply_to=1), answer("x", file=PICTURE)],
)
def test_only_short_texts_of_one_author_are_joined(third):
    can = Capabilities(max_text=12, formatting=True)
    first = [answer("*a*"), answer("*b*", formatted=True)]
    assert pieces.count_joinable([*first, third], can) == 2
    assert pieces.join(first, can) == Piece("*a*\n\nb")


def test_the_pace_allows_a_burst_for_each_customer():
    pacer = pacing.Pacer(Pace(account_interval_s=1, customer_interval_s=10, customer_burst=2))
    assert [pacer.take("zoe", now) for now in (100, 100, 101, 102)] == [0, 1, 0, 8]
    assert pacer.take("max", 102) == 0
    assert [pacer.take("zoe", now) for now in (110, 111, 200, 201, 202)] == [0, 9, 0, 0, 8]


def test_a_service_can_delay_one_customer_or_all():
    pacer = pacing.Pacer(Pace())
    pacer.hold("zoe", 100, 30)
    assert (pacer.take("zoe", 110), pacer.take("max", 110)) == (20, 0)
    pacer.hold(None, 110, float("inf"))
    assert pacer.take("max", 110) == pacing.MAX_HOLD_S


def test_an_answer_gets_the_next_turn_before_a_notice():
    pacer = pacing.Pacer(Pace(account_interval_s=1))
    assert [pacer.take(name, now, is_notice=True) for name, now in [("a", 9), ("b", 10)]] == [0, 0]
    assert pacer.take("zoe", 10.5) == 0.5
    assert (pacer.take("c", 11, is_notice=True), pacer.take("zoe", 11)) == (2, 0)
    pacer.hold(None, 20, 30)
    assert (pacer.take("c", 50, is_notice=True), pacer.take("zoe", 50)) == (2, 0)
