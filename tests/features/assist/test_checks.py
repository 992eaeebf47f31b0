"""Numbers, addresses and links that are in no source."""

import pytest

from zmqchat.features.assist.checks import MAX_FINDINGS, find_unsupported


@pytest.mark.parametrize(
    ("text", "source"),
    [
        ("49,90 €", "EUR 49.90."),
        ("٤٩٫٩٠, ４９．９, ४९.९०", "49.90"),
        ("1.234,50 or 1 234,5 or 1'234.50", "1,234.50"),
        ("1,00,000 and 50", "100000 and 50.00"),
        ("am 04.12.2026", "2026-12-4"),
        ("250 g", "2 250 g bags"),
        ("1. Pack it, e.g. today\n2. Send it", ""),
        ("**[form](https://Shop.example/form/)**.", "(www.shop.example/form)"),
        ("see shop.example", "https://shop.example/form"),
        (
            "请访问shop.example/form或写信给Help@shop.example。",
            "shop.example/form help@shop.example",
        ),
        ("[mail](mailto:help@shop.example), {name}", "{name}: help@shop.example"),
    ],
)
def test_other_spellings_are_supported(text, source):
    assert find_unsupported(text, source) == []


@pytest.mark.parametrize(
    "invented",
    [
        *("4990", "49", "499,0", "١٢", "7", "{Name des Kunden}", "pay@shop.example"),
        *("evil.example", "shop.example.evil.example", "sh\u043ep.example", "магазин.рф"),
        *("https://shop.example@evil.example", "https://shop.example/form", "shop.example?to=x"),
    ],
)
def test_inventions_are_listed_once(invented):
    source = "49.90 at https://shop.example/form/7 or help@shop.example"
    assert find_unsupported(f"Use {invented}, or ({invented}).", source) == [invented]


@pytest.mark.parametrize("target", ["https://evil.example/a", "/other", "tel:555"])
def test_a_label_does_not_hide_the_target(target):
    assert find_unsupported(f"[shop.example]({target})", "shop.example") == [target]


@pytest.mark.parametrize("piece", ["a", "a.", "a-", "1", "1,11", "](", "a@", "{", " "])
def test_babble(piece):
    text = piece * (20_000 // len(piece))
    assert find_unsupported(text, text) == []


def test_the_list_is_limited():
    assert len(find_unsupported("; ".join(map(str, range(999))), "")) == MAX_FINDINGS
