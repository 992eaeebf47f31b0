"""Responses as shops write them."""

import json

import pytest

from zmqchat.features.orders.items import OrderField, OrderItem, ShopResponseError, parse_items


@pytest.mark.parametrize("body", [b"[]", b"{}", b"null", b'{"items":null}', b'{"items":{},"a":1}'])
def test_no_orders(body):
    assert parse_items(body) == ([], 0)


@pytest.mark.parametrize(
    "body",
    [
        '{"items":[{"title":7,"id":{},"fields":[{"label":"Total","value":19.90},null]}]}',
        '\ufeff\n\ufeff[{"title":"7","url":false,"fields":{"Total":19.90,"Note":null,"Tags":[]}}]',
        '{"3":{"title":" 7\\ud83d\\u202e","fields":{"1":{"label":"Total","value":19.90}}}}',
    ],
)
def test_spellings_of_one_order(body):
    order = OrderItem("7", None, [OrderField("Total", "19.90", None)])
    assert parse_items(body.encode()) == ([order], 0)


def test_values_stay_text():
    (item,), _ = parse_items(rb'[{"title":0,"fields":{"a":0,"b":false,"c":"<b>\n&amp;"}}]')
    assert [item.title, *(one.value for one in item.fields)] == ["0", "0", "false", "<b>\n&amp;"]


def test_limits():
    fields = [{"label": "l" * 100, "value": "v" * 501}] * 21
    items, omitted = parse_items(json.dumps([{"title": "t" * 101, "fields": fields}] * 23).encode())
    assert (len(items), omitted, items[0].title) == (20, 3, "t" * 99 + "…")
    assert items[0].fields == [OrderField("l" * 100, "v" * 499 + "…", None)] * 20


def test_only_web_links():
    good = ["http://a.example:81", "HTTPS://ü.example/admin#/order?to=a@b&id=00 34"]
    bad = ["javascript:a()//https://a", "//a.example", "/admin", "https://", "https://a@b.example"]
    bad += ["https://a.example/\ud83d", "https://a.example/" + "a" * 2000, 5, {}]
    listed = [
        {"title": "a", "url": url, "fields": [{"value": 1, "url": url}]} for url in good + bad
    ]
    items, _ = parse_items(json.dumps(listed).encode())
    expected = good + [None] * len(bad)
    assert [one.url for one in items] == [one.fields[0].url for one in items] == expected


@pytest.mark.parametrize(
    ("body", "cause"),
    [
        (b" ", "an empty response"),
        (b"<br><b>Warning</b>: Zoe []", "HTML"),
        (b'["Zoe"]0', "line 1, column 8"),
        (b'["Zoe \xe9"]', "not UTF-8 at byte 6"),
        pytest.param(b"[" * 250_000, "nesting", id="nesting"),
        (b'{"Zoe":[]}', 'no key "items"'),
        (b"0", "items: expected a list"),
        (b'{"items":{"title":"Zoe"}}', "items: expected a list"),
        (b'[{"name":"Zoe"}]', 'items[0]: expected an object with a "title"'),
        (b'[{"title":1,"fields":["Zoe"]}]', "items[0].fields[0]: expected an object"),
        (b'[{"title":1,"fields":{"Zoe":["Zoe"]}}]', "items[0].fields[0].value: expected text"),
    ],
)
def test_an_error_names_the_cause_and_quotes_nothing(body, cause):
    with pytest.raises(ShopResponseError) as error:
        parse_items(body)
    assert cause in str(error.value)
    assert "Zoe" not in str(error.value)
