"""A team's words and senders: how they are entered, and what they match."""

import pytest
from msgspec.structs import replace

from tests.store.stores import draft
from zmqchat.config import Routing, TeamConfig
from zmqchat.config.cards import CardId
from zmqchat.config.first_message import MAX_MATCHED_CHARS, FirstMessage, MessageRules
from zmqchat.protocol.cases import Route
from zmqchat.settings.parsing import InvalidSetting, parse_changes
from zmqchat.store.writer.routing import Router

WORDS = ["invoice", "Überweisung", "can't pay", "INV-", "发票", "فاتورة", "return fee"]
TEAMS = [
    TeamConfig("billing", "Billing", sites=["outlet"], words=WORDS, senders=["bank.example"]),
    TeamConfig("french", "Français", languages=["fr"]),
    TeamConfig("returns", "Returns", words=["return", "invoice"], senders=["ann@bank.example"]),
]


def parse(path, value, *, is_strict=True):
    return parse_changes(CardId("team", "billing"), {path: value}, is_strict=is_strict)[path]


@pytest.mark.parametrize(
    ("message", "team"),
    [
        (["Two INVOICES?"], "billing"),
        (["meine uberweisung"], "billing"),
        (["I can’t\n pay"], "billing"),
        (["inv-2041"], "billing"),
        (["请开电子发票。"], "billing"),
        (["请发ｉｎｖｏｉｃｅ给我"], "billing"),
        (["أين الفاتورة"], "billing"),
        (["明天出发，票呢"], None),
        (["an invitation, nonreturnable"], None),
        (["Hello\n> your invoice"], None),
        (["a return without invoice"], "returns"),
        (["the return fee"], "billing"),
        ([" " * MAX_MATCHED_CHARS + "invoice"], None),
        (["invoice", "My return"], "returns"),
        (["return", "", "tom@mail.bank.example"], "billing"),
        (["", "", "ann+7@bank.example"], "returns"),
        (["", "", "ann@notbank.example"], None),
        (["", "", "bank.example@bank.example.org"], None),
    ],
)
def test_matching(message, team):
    assert MessageRules(TEAMS).find_team(FirstMessage(*message)) == team


@pytest.mark.parametrize(
    ("route", "changes", "team"),
    [
        (Route(language="fr"), {}, "billing"),
        (Route(team="french"), {}, "french"),
        (Route(site="outlet"), {"msg": "hello"}, "billing"),
        (Route(), {"msg": "hello"}, None),
        (Route(), {"by_desk": True}, None),
    ],
)
def test_words_come_between_the_choice_and_the_other_rules(route, changes, team):
    router = Router(TEAMS, Routing(ask_customer=True))
    assert router.select_team("u", route, replace(draft("u", "invoice"), **changes)) == team


@pytest.mark.parametrize(
    ("path", "typed", "entries"),
    [
        ("words", 'bill*,"credit  note"; bill, ,VAT.', ["bill", "credit note", "VAT"]),
        ("words", "- a\r\n• b\n2. c\td / e OR 24/7", [*"abcde", "24/7"]),
        ("words", "发票，退款、付款；账单　收据", ["发票", "退款", "付款", "账单", "收据"]),
        ("words", "404, 500; 4711,4712", ["404", "500", "4711", "4712"]),
        ("senders", 'a.de\n<b@b.de>, "C.de" <c@c.de>', ["a.de", "b@b.de", "c@c.de"]),
        ("senders", "@A.example *@b.example,*.c.example", ["a.example", "b.example", "c.example"]),
        ("senders", "https://www.a.example/x; mailto:b@b.example", ["a.example", "b@b.example"]),
        ("senders", 'Li, Al <A@a.de>; "B., C" <b@b.de>', ["a@a.de", "b@b.de"]),
        ("senders", "a.de, Pay Inc. <b@b.de>, c@c.de", ["a.de", "b@b.de", "c@c.de"]),
        ("senders", "a.de c@c.de <b@b.de>", ["a.de", "c@c.de", "b@b.de"]),
        ("senders", "xn--strae-oqa.de，li＠qq。com", ["straße.de", "li@qq.com"]),
    ],
)
def test_lists_as_people_enter_them(path, typed, entries):
    assert parse(path, [typed]) == parse(path, entries) == entries


@pytest.mark.parametrize(
    ("path", "value", "error"),
    [
        ("words", ["*"], "a word or phrase"),
        ("words", ["a" * 61], "60 characters"),
        ("words", [{}], "a word or phrase"),
        ("words", ["a," * 401], "400 entries"),
        ("senders", ["a.example, PayPal"], "PayPal"),
        ("senders", ["billing@*"], "address or a domain"),
    ],
)
def test_invalid_entries(path, value, error):
    with pytest.raises(InvalidSetting, match=error):
        parse(path, value)


def test_the_problem_names_the_invalid_entry():
    with pytest.raises(InvalidSetting) as raised:
        parse("senders", ["a.example, PayPal; b.example"])
    assert raised.value.problems[0].entry == "PayPal"


@pytest.mark.parametrize(
    ("path", "typed", "entry"),
    [
        ("words", "bill, 1,000 euros", "1,000"),
        ("words", "€9,99", "9,99"),
        ("senders", "Market.de <pay@market.de>", "Market.de <pay@market.de>"),
        ("senders", "Al <a@a.de>; b.de<b@c.de>", "b.de<b@c.de>"),
    ],
)
def test_ambiguous_entries_are_refused(path, typed, entry):
    with pytest.raises(InvalidSetting, match="ambiguous") as raised:
        parse(path, [typed])
    assert raised.value.problems[0].entry == entry
