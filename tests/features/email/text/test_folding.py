"""Which part of an e-mail is new, and which is folded."""

from collections import Counter

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.features.email.text import quote_styles
from zmqchat.features.email.text.folding import Folded, fold
from zmqchat.features.email.text.forwards import is_forward_subject
from zmqchat.features.email.text.html import html_to_text
from zmqchat.features.email.text.lines import MAX_LINES

NEW = "Size M, please.\n\nLooking forward to it\nAnna"
WROTE = "On 3 Mar 2025, at 09:14, Shop <help@shop.example> wrote:"
HEADER = "From: Shop <help@shop.example>\nSent: 3 March 2025 09:14\nTo: Anna\nSubject: Tent\n"
SENT = "Which **size** do you need for the tent?\nAnd where shall we send the parcel?"

ALL_NEW = {
    "journey": "Please book:\nFrom: Berlin\nTo: Paris\nDate: 3 May 2025 10:00\n\nThanks",
    "form": "New request\nName: Anna\nEmail: anna@home.example\nDate: 2025-03-03 09:14\nText: Hi",
    "contact form": "New request\nFrom: Anna <anna@home.example>\nSubject: Tent\n\nIs it green?",
    "dated sentence": "Hello\n\nOn 3 March 2025 at 09:14 I got this error:\n\nCard declined",
    "own words": "Hello\n\nOn 3 March 2025 at 09:14 I wrote:\n\nPlease cancel",
    "address": "Hello\nI wrote to help@shop.example on 3 March 2025 at 09:14:\nPlease cancel",
    "pasted error": "The page says:\n\n> Card declined\n> Code 51",
    "greater than": "How many do I need\n> 100 pieces",
    "title": "Hello\n\n----- My order -----\n2 tents",
    "rule": "Hello\n--\nI also need a pole",
    "list": "I need\n-- a tent\n-- a pole",
    "postscript": "Hello\n-- \nAnna\nPS: make it two",
    "question below a signature": "Hello\n-- \nAnna\nIs it green?",
    "code": f"Your parser fails on\n```\n{WROTE}\n> x\n```",
    "phone in a sentence": "Hello\nSent from my iPhone, the form fails",
    "quote for reference": "Your site says\n> Ships in 2 days\nbut it has been 9.",
    "nothing but a quote": f"{WROTE}\n> Which size?",
    "answer below a quote without marks": f"{WROTE}\nWhich size?\n\nM",
    "nothing but a signature": "-- \nAnna",
    "announced answers": f"My answers are below.\n\n{HEADER}\nWhich size? M",
    "typed attribution": "That is not right. On 3 March 2025 at 09:14 Mia wrote:\nFree\nRefund it",
    "sentence below a signature": "Hello\n-- \nAnna\n\nPlease send it to my office.",
    "request in a signature": "Hello\n-- \nTom\nPlease send it to my new address, 5 Elm Road",
    "short request in a signature": "Hello\n-- \nTom\nPlease cancel.",
    "Arabic question": "Hello\nOn 3 Mar 2025, Mia <mia@shop.example> wrote؟\n\nPlease cancel",
    "empty": "",
}


@pytest.mark.parametrize("quote", quote_styles.TEXT.values(), ids=quote_styles.TEXT)
@pytest.mark.parametrize("gap", ["\n", "\n\n"])
def test_the_quote_of_a_mail_program_is_folded(quote, gap):
    assert fold(NEW + gap + quote) == Folded(NEW, quote.lstrip(" \n"))


@pytest.mark.parametrize("quote", quote_styles.HTML.values(), ids=quote_styles.HTML)
def test_a_quote_in_html_is_folded(quote):
    assert fold(html_to_text(f"<div>Size M</div>{quote}")).text == "Size M"


@pytest.mark.parametrize("text", ALL_NEW.values(), ids=ALL_NEW)
def test_new_text_is_not_folded(text):
    assert fold(text) == Folded(text)


@pytest.mark.parametrize(
    "last", ["On Monday at 10:30", "Order: 2025-118", "On 5 May", "Me <a@b.c>"]
)
@pytest.mark.parametrize("quote", [f"{WROTE}\n> Size?", f"{HEADER}\nSize?"])
def test_the_line_directly_above_an_introduction_stays(last, quote):
    assert fold(f"Hello\n{last}\n{quote}").text == f"Hello\n{last}"


@pytest.mark.parametrize("forward", quote_styles.FORWARDS.values(), ids=quote_styles.FORWARDS)
def test_a_forward_is_not_folded(forward):
    text = f"{NEW}\n\n{forward}"
    assert fold(text) == Folded(text, forward=True)


@pytest.mark.parametrize("quote", [f"{WROTE}\n> Size?", f"---- Original message ----{HEADER}Size?"])
def test_new_text_in_the_line_of_an_introduction_stays(quote):
    assert fold(f"Hello\nSize M. {quote}") == Folded("Hello\nSize M.", quote)


@pytest.mark.parametrize("title", ["The post office sent this:", "------ Forwarded by Anna on"])
def test_an_announced_header_is_a_forward(title):
    assert fold(f"Hello\n{title}\n\n{HEADER}\nLost").forward


def test_answers_that_were_typed_into_a_marked_quote_stay():
    first, second = SENT.split("\n")
    assert fold(f"Hi\n{WROTE}\n> {first}\n> {second}\n> Mia", [SENT]).text == "Hi"
    assert "> XL" in fold(f"Hi\n{WROTE}\n> {first}\n> XL\n> {second}", [SENT]).text


def test_a_forward_that_looks_like_a_reply_needs_its_subject():
    text = f"{NEW}\n\n{HEADER}\nLost"
    assert fold(text).folded
    assert fold(text, forward=True) == Folded(text, forward=True)


def test_a_forward_in_the_history_is_folded():
    forward = quote_styles.FORWARDS["Gmail"]
    assert fold(f"{NEW}\n\n{HEADER}\n{forward}").text == NEW
    assert fold(f"{NEW}\n\n{WROTE}\n> " + forward.replace("\n", "\n> ")).text == NEW


def test_subjects_of_forwards():
    assert all(map(is_forward_subject, ["Fwd: A", "FW: Re: A", "[EXT] WG: A", "TR : A", "转发：A"]))
    assert not any(map(is_forward_subject, ["Re: Fwd: A", "Forward planning", "Trip: A", ""]))


def test_an_answer_below_the_quote_stays():
    assert fold(f"{WROTE}\n> Which size?\nM") == Folded("M", f"{WROTE}\n> Which size?")


def test_inline_answers_keep_their_questions():
    answers = f"{WROTE}\n> Which size?\nM\n> Which colour?\n\ngreen"
    assert fold(f"{answers}\n\n> Regards\n> Mia") == Folded(answers, "> Regards\n> Mia")


def test_the_rest_of_a_broken_quoted_line_is_no_answer():
    assert fold(f"M\n\n{WROTE}\n> {'word ' * 15}and\nmore.\n> Mia").text == "M"


def test_our_text_is_found_without_marks_or_a_known_introduction():
    quote = (
        "Shop (9:14) ra:\nWhich size do you need\nfor the tent? And where shall we send the parcel?"
    )
    text = f"M\n\n{quote}\n\nTo my office"
    assert fold(text).text == text
    assert fold(text, ["Hello", SENT]) == Folded("M\n\nTo my office", quote)


def test_a_repeated_part_of_our_text_is_new():
    text = "Yes, that one\n12 Long Street, Springfield"
    assert fold(text, ["Is this your current address? 12 Long Street, Springfield"]).text == text


def test_answers_between_our_lines_stay_without_quote_marks():
    older = f"{HEADER}\nWelcome"
    assert fold(f"Hi\n\n{HEADER}\n{SENT}\nFooter\n\n{older}", [SENT]).text == "Hi"
    answered = f"Hi\n\n{HEADER}\n" + SENT.replace("\n", "\nM\n") + "\nTo my office"
    assert fold(f"{answered}\n\n{older}", [SENT]) == Folded(answered, older)


def test_an_answer_beyond_the_limit_of_lines_stays():
    result = fold(f"Hi\n{WROTE}\n" + "> a\n" * MAX_LINES + "M")
    assert result.folded.startswith(WROTE)
    assert result.text.endswith("M")


@pytest.mark.parametrize("piece", ["-", "<", "a@", "<a", " ", "1", "> ", "On 1 "])
def test_repeated_patterns_are_scanned_once(piece):
    """With quadratic time, this would exceed the time limit of the test."""
    assert fold("Hello\n" + piece * (1_000_000 // len(piece)), [SENT]).text.startswith("Hello")


_LINES = sorted({line for text in quote_styles.TEXT.values() for line in text.split("\n")})


@given(st.lists(st.sampled_from([*_LINES, SENT, "```"]) | st.text(max_size=5)))
def test_nothing_is_deleted_and_something_is_shown(lines):
    text = "\n".join(lines)
    result = fold(text, [SENT])
    assert Counter(f"{result.text} {result.folded}".split()) == Counter(text.split())
    assert bool(result.text) == bool(text.strip())
