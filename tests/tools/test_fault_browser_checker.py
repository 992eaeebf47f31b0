"""The checker of ``scripts/faults --browsers``."""

import json

import pytest

from tests.tools.faults.browsers.checker import FinalState, Observation, StoredText, check
from tests.tools.faults.browsers.letter_checker import Letter, check_mails, list_vanished

MARK = "mk10x"
MESSAGE = StoredText(MARK, "message", "Carla", "carla/1")
NOTE = StoredText(MARK, "note", "Carla")
ON_SCREEN = {
    "text": f" {MARK}",
    "forwarded": "",
    "subject": [],
    "files": ["a.txt"],
    "to": ["eva@home.example"],
    "cc": [],
    "envelope": ["eva@home.example", "boss@mill.example"],
}
MAIL = Letter.of(**ON_SCREEN)
SEND = Observation("Anna", "mailed", json.dumps(ON_SCREEN))
UNDO = Observation("Anna", "undone", MARK)


def observe(events, person="Anna", kind="message", customer="Carla"):
    return [Observation(person, event, MARK, customer, kind) for event in events.split()]


def find(observations, **state):
    return [violation.kind for violation in check(observations, FinalState(**state))]


@pytest.mark.parametrize(
    ("events", "texts", "expected"),
    [
        ("typed submitted shown", [MESSAGE], []),
        ("typed submitted", [MESSAGE], []),
        ("typed discarded", [], []),
        ("typed submitted shown cancelled", [], ["vanished"]),
        ("typed submitted shown cancelled discarded", [], []),
        ("typed submitted shown", [], ["lost"]),
        ("typed submitted shown discarded", [], ["lost"]),
        ("typed submitted", [], ["vanished"]),
        ("typed submitted", [MESSAGE, MESSAGE], ["duplicated"]),
        ("typed", [MESSAGE], ["never sent"]),
        ("", [MESSAGE], ["never sent"]),
        ("typed submitted", [MESSAGE._replace(customer="David")], ["wrong recipient"]),
        ("typed submitted", [NOTE], ["wrong recipient"]),
        ("empty", [], ["false empty"]),
    ],
)
def test_observations_are_compared_with_the_database(events, texts, expected):
    assert find(observe(events), texts=texts) == expected


def test_a_note_is_shown_only_to_agents_and_in_its_conversation():
    sent = observe("typed submitted", kind="note")
    assert find(sent + observe("shown", "Ben"), texts=[NOTE]) == []
    assert find(sent + observe("shown", "Carla"), texts=[NOTE]) == ["wrong recipient"]
    assert find(sent + observe("shown", customer="David"), texts=[NOTE]) == ["wrong recipient"]


def test_a_draft_must_be_where_its_author_finds_it():
    assert find(observe("typed"), on_screen={("Anna", MARK)}) == []
    assert find(observe("typed"), on_screen={("Ben", MARK)}) == ["vanished"]
    assert find(observe("typed"), in_storage={("Anna", MARK)}) == ["vanished"]
    assert find(observe("typed", kind="reply"), in_storage={("Anna", MARK)}) == []


@pytest.mark.parametrize(("count", "expected"), [(0, []), (1, []), (2, ["acted twice"])])
def test_a_press_acts_at_most_once(count, expected):
    presses = [Observation(person, "pressed", "done") for person in ("Anna", "Ben")]
    assert find(presses, case_actions=[("Anna", "done")] * count) == expected


def test_a_side_must_see_a_message_before_its_read_mark():
    sent = observe("typed submitted seen", "Carla")
    seen = observe("seen", "Ben")
    read = [Observation("Anna", "read", MESSAGE.position, "Carla")]
    assert find(sent + seen + read, texts=[MESSAGE]) == []
    assert find(sent + read + seen, texts=[MESSAGE]) == ["read unseen"]


@pytest.mark.parametrize(
    ("observations", "mails", "expected"),
    [
        ([SEND], [MAIL], []),
        ([SEND, UNDO], [], []),
        ([SEND, UNDO, SEND], [MAIL], []),
        ([SEND, UNDO], [MAIL], ["left after undo"]),
        ([SEND, SEND], [MAIL, MAIL], ["left twice"]),
        ([], [MAIL], ["wrong mail"]),
        *(([SEND], [MAIL._replace(**{part: "other"})], ["wrong mail"]) for part in Letter._fields),
    ],
)
def test_each_mail_equals_one_send(observations, mails, expected):
    assert [one.kind for one in check_mails(observations, mails)] == expected


@pytest.mark.parametrize(
    ("texts", "expected"),
    [(["mk20x", MARK], ["left late"]), ([MARK], []), (["mk20x", f"{MARK} mk30x"], [])],
)
def test_a_replaced_letter_leaves_only_if_it_is_sent_again(texts, expected):
    sends = [SEND._replace(subject=json.dumps(ON_SCREEN | {"text": text})) for text in texts]
    replaced = Observation("Anna", "replaced", f"{MARK} mk20x")
    mails = [MAIL._replace(text=text) for text in texts]
    assert [one.kind for one in check_mails([*sends, replaced], mails)] == expected


def test_an_answer_replaces_no_forward():
    letters = [ON_SCREEN | {"forwarded": "Where is it?"}, ON_SCREEN | {"text": "mk20x"}]
    sends = [SEND._replace(subject=json.dumps(one)) for one in letters]
    replaced = Observation("Anna", "replaced", f"{MARK} mk20x")
    assert list(check_mails([*sends, replaced], [Letter.of(**one) for one in letters])) == []


@pytest.mark.parametrize(
    ("customers", "expected"),
    [
        ("Eva Eva", []),
        ("Eva Finn", ["interrupted"]),
        ("Eva", ["interrupted"]),
        ("", ["interrupted"]),
    ],
)
def test_words_that_are_typed_in_a_row_reach_one_conversation(customers, expected):
    typed = [
        Observation("Anna", "typed", f"mk{number}x", customer, "letter")
        for number, customer in enumerate(customers.split())
    ]
    assert find([*typed, Observation("Anna", "continued", "mk0x mk1x")]) == expected


def test_a_letter_leaves_as_a_mail_or_stays_with_its_author():
    typed = observe("typed", kind="letter", customer="")
    assert list_vanished(typed, [MAIL], set()) == []
    assert list_vanished(typed, [], {("Anna", MARK)}) == []
    assert list_vanished(typed, [], {("Ben", MARK)}) == [f"Anna's letter {MARK}"]
    assert find(typed, texts=[MESSAGE], chat_customers=["Carla"]) == ["wrong recipient"]
