"""The search for conversations: typed and pasted forms, and names first."""

import json
from pathlib import Path

import pytest

from tests.features.search.plain_filter import TIMES, Conversation, Text, store_all
from tests.features.search.searching import index, index_customers
from tests.store.stores import draft, store_draft
from tests.support.accounts import error_of
from tests.web.teams import call, request, two_teams
from zmqchat.features.search import scope
from zmqchat.features.search.terms import parse_query

PATH = "/api/conversation-search"
EXAMPLES = Path(__file__).parents[2] / "protocol/typed_examples/search.json"
# The name, the subject and the messages, oldest conversation first.
SHOP = (
    ("ann tent", "Order 10482 damaged", "A hole", "Send a voucher"),
    ("ben", "Rückerstattung 66120 Hauptstraße", "Write to rita@post.example"),
    ("cat", "Order B-17", "Call +44 7700 900123"),
    ("dan", "Order B-170", "I paid 170 for the red\ntent, size 3.5"),
    ("+491510000001", "ВОЗВРАТ ёлки 退款申请", "My tent is red, call 030 / 123 45 67"),
    ("eve", "Parcel 302-1234999", "Ask 0@home.example for 5 €"),
    ("o’neil", "It’s late", "I don’t mind"),
    ("o'neil", "It's late", "I don't mind"),
)
EXPECTED = {
    "10482 voucher": [0],
    "voucher ann order send": [0],
    "ten voucher": [0],
    "te voucher": [],
    '"ten" voucher': [],
    "hole voucher": [],
    "Re: Fwd: Order 10482 damaged": [0],
    "#66120": [1],
    "ruckerstattung strasse": [1],
    "возврат елки": [4],
    '"退款"': [4],
    "3021234999": [5],
    '"B-17"': [2],
    "“red tent”": [3],
    '"red tent': [4, 3],
    "“don't mind”": [7, 6],
    "“don’t mind”": [7, 6],
    "“it's late”": [7, 6],
    "“it’s late”": [7, 6],
    "“o’neil”": [7, 6],
    "order 3.5": [3],
    "5 €": [5],
    "07700 900123": [2],
    "+49 30 1234567": [4],
    "0151 0000001": [4],
    "red 0049 151 0000001": [4],
    "rita@post.example": [1],
    "0@home.example": [0],
    '"0@home.example"': [0, 5],
    "tent": [0, 4, 3],
    r'"a%[\] €*"': [],
}


async def fill(here, rows=SHOP):
    shop = [
        Conversation(
            customer=f"v-email-{number:016x}",
            name=name,
            address=f"{number}@home.example",
            subject=subject,
            team="support" if number else "sales",
            assignee=None,
            status="open",
            label=1,
            is_urgent=False,
            is_expired=False,
            texts=[Text(TIMES[number + 2], text, "message") for text in texts],
        )
        for number, (name, subject, *texts) in enumerate(rows)
    ]
    store = here.node.services.store
    await store.write(store_all, shop)
    await index_customers(store)
    await index(store)


async def find(here, q, who="root", **body):
    page = await call(here, who, PATH, {"q": q, **body})
    return [int(match["conversation"][-1]) for match in page["matches"]]


@pytest.mark.long
@pytest.mark.parametrize("few_rows", [1, 2000])
async def test_typed_and_pasted_forms_are_found(tmp_path, db, monkeypatch, few_rows):
    monkeypatch.setattr(scope, "FEW_ROWS", few_rows)  # with 1, every word counts as common
    async with two_teams(tmp_path, database=db.url) as here:
        await fill(here)
        assert {q: await find(here, q) for q in EXPECTED} == EXPECTED
        for limit in (2, 3):
            assert await find(here, "tent", limit=limit) == EXPECTED["tent"][:limit]
        assert await find(here, "10482 voucher", conversation=f"v-email-{0:016x}") == [0]
        assert await find(here, " ".join(chr(0x4E00 + n) for n in range(50))) == []


@pytest.mark.parametrize("few_rows", [1, 2000])
async def test_names_are_found_in_their_usual_spellings(tmp_path, db, monkeypatch, few_rows):
    monkeypatch.setattr(scope, "FEW_ROWS", few_rows)
    names = ("Jan Müller", "Susan Mueller", "Una O’Brien", "Al OBrien", "Søren Ågård")
    names += ("Hans-Jürgen Bauermüller", "Soeren Aagaard")
    expected = {
        **dict.fromkeys(("mueller", "MÜLLER", "muel", "mueller tent", "tent müller"), (0, 1)),
        **dict.fromkeys(("obrien", "o'brien", "obrien order tent"), (2, 3)),
        **dict.fromkeys(("soeren aagaard", "Søren Ågård"), (4, 6)),
        "hansjuergen bauermueller": (5,),
        '"mueller"': (1,),
        "sue": (),
    }
    async with two_teams(tmp_path, database=db.url) as here:
        await fill(here, [(name, "Order", "My tent") for name in names])
        assert {q: tuple(sorted(await find(here, q))) for q in expected} == expected


@pytest.mark.parametrize("few_rows", [1, 2000])
async def test_scripts_without_spaces_need_none(tmp_path, db, monkeypatch, few_rows):
    monkeypatch.setattr(scope, "FEW_ROWS", few_rows)
    examples = json.loads(EXAMPLES.read_text(encoding="utf-8"))
    names, texts = examples["names"], examples["texts"]
    rows = [(one["text"], "Order", "My tent") for one in names]
    rows += [("Ann", "Order", one["text"]) for one in texts]
    async with two_teams(tmp_path, database=db.url) as here:
        await fill(here, rows)
        for number, example in enumerate(names + texts):
            queries = [*example["hits"], *example["misses"]]
            for more in ("", " order"):
                found = [q for q in queries if number in await find(here, q + more)]
                assert found == list(example["hits"])
        assert await find(here, "鈴木一郎 订单66321") == []
        assert await find(here, '"订单66321"') == []


@pytest.mark.parametrize("few_rows", [1, 2000])
async def test_a_name_and_a_number_need_no_space(tmp_path, db, monkeypatch, few_rows):
    monkeypatch.setattr(scope, "FEW_ROWS", few_rows)
    rows = (
        ("孙丽华", "Order", "订单77123没到"),
        ("王小明", "退款 20777", "你好"),
        ("小李2024", "Order", "退款"),
        ("Miller", "Order 250", "77123"),
    )
    expected = {
        **dict.fromkeys(("孙丽华 77123", "孙丽华，77123", "77123、孙丽华", "孙丽华：77123"), (0,)),
        **dict.fromkeys(("王小明20777", "20777王小明", "王小明#20777", "王小明，你好"), (1,)),
        **dict.fromkeys(("小李2024", "小李2024 退款"), (2,)),
        "miller，77123": (3,),
        **dict.fromkeys(("王小明77123", '"孙丽华，77123"', "250,77123"), ()),
    }
    async with two_teams(tmp_path, database=db.url) as here:
        await fill(here, rows)
        assert {q: tuple(await find(here, q)) for q in expected} == expected


@pytest.mark.parametrize("few_rows", [1, 2000])
async def test_a_stored_subject_can_be_pasted(tmp_path, db, monkeypatch, few_rows):
    monkeypatch.setattr(scope, "FEW_ROWS", few_rows)
    words = " ".join(first + second for first in "bcdfghjk" for second in "lmnpqrstvw")
    subjects = (
        f"{words} xx",
        f"{words} yy",
        " ".join(chr(0x4E00 + n) for n in range(128)),
        "Maß" * 80,
        "Payment from 0@home.example",
        '[#4711] Größe 3.5 & 27" – it’s 50% "off"… (C++) +44 (0)7700 900123, a\\b x@y.example ' * 2,
    )
    async with two_teams(tmp_path, database=db.url) as here:
        await fill(here, [("ann", subject, "Hello") for subject in subjects])
        for number, subject in enumerate(subjects):
            assert await find(here, subject) == await find(here, f"Re: {subject}") == [number]
        assert await find(here, subjects[4], "anna") == []


async def test_a_hidden_owner_is_like_none_but_a_filtered_one_is_not(tmp_path):
    async with two_teams(tmp_path) as here:
        await fill(here)
        assert await find(here, "0@home.example", "sam") == [5]
        assert await find(here, "tent", "sam") == [4, 3]
        assert await find(here, "0@home.example", filters=["team:support"]) == []


async def test_an_account_without_a_display_name_is_found_by_its_beginning(tmp_path):
    async with two_teams(tmp_path) as here:
        await fill(here)
        await store_draft(here.node.services.store, draft("Gustav 9", "hello"))
        assert await find(here, "Gus") == [9]
        assert await find(here, "v-email") == []


async def test_a_query_that_is_too_short_or_too_long_is_refused(tmp_path):
    async with two_teams(tmp_path) as here:
        for q in ("a", '""', "x" * 401):
            assert error_of(await request(here, "root", PATH, {"q": q}))[0] == 400


@pytest.mark.parametrize(
    ("q", "words"),
    [
        ("+1 (415) 555-0123", ["4155550123"]),
        ("+44 (0)7700 900123,", ["7700900123,"]),
        ("00353 87 123 4567", ["871234567"]),
        ("(030) 1234567", ["301234567"]),
        ("01.02.2026", ["01.02.2026"]),
        ("000123456789", ["000123456789"]),
        ("Re:", ["re:"]),
        ("AW: WG: Zelt - rot", ["zelt", "rot"]),
    ],
)
def test_a_query_is_cleaned(q, words):
    assert [term.text for term in parse_query(q)[1]] == words
