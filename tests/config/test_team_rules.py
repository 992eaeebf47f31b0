"""Which team's page and language rules match a customer."""

import pytest

from zmqchat.config import Routing, TeamConfig
from zmqchat.protocol.cases import Route
from zmqchat.store.writer.routing import Router

SHOP = "https://shop.example"


def select(route, **teams):
    configs = [TeamConfig(name, name, **rules) for name, rules in teams.items()]
    return Router(configs, Routing()).select_team("u", route)


@pytest.mark.parametrize(
    ("rule", "page", "matches"),
    [
        ("/#/billing", f"{SHOP}/#/billing/7", True),
        ("/#/billing", f"{SHOP}/#%2Fbilling", True),
        ("/#/billing", f"{SHOP}/tents", False),
        ("/index.php?page=billing", f"{SHOP}/index.php?a=1&page=billing", True),
        ("/index.php?page=billing", f"{SHOP}/index.php", False),
        ("/?id=1", f"{SHOP}/?id=12", False),
        ("/?a=1&q=x%20y", f"{SHOP}/?q=x+y&a=1", True),
        ("/pricing", f"{SHOP}/pricing?plan=a#b", True),
        (f"{SHOP}/sale", "https://www.shop.example/sale", True),
        ("https://www.shop.example", f"{SHOP}/sale", True),
        (f"{SHOP}/sale", "https://b2b.shop.example/sale", False),
        ("/", "", False),
    ],
)
def test_page_rule(rule, page, matches):
    assert bool(select(Route(page=page), team={"pages": [rule]})) == matches


def test_exact_host_and_longer_rule_win():
    teams = {"a": {"pages": [SHOP]}, "b": {"pages": ["https://www.shop.example"]}}
    assert select(Route(page="https://www.shop.example/"), **teams) == "b"
    assert select(Route(page=f"{SHOP}/#/x"), **teams, c={"pages": ["/#/x"]}) == "c"


@pytest.mark.parametrize(
    ("rule", "language", "matches"),
    [
        ("no", "nb-NO", True),
        ("he", "iw", True),
        ("de", "de_AT", True),
        ("zh", "zh-TW", True),
        ("zh-hant", "zh-TW", True),
        ("zh-tw", "zh-Hant-TW", True),
        ("zh-hans", "zh-TW", False),
        ("zh-hk", "zh-TW", False),
        ("zh-tw", "zh-HK", True),
        ("zh-tw", "zh-Hant-MO", True),
        ("zh-tw", "zh-Hans-HK", False),
        ("zh-tw", "zh", False),
        ("pt-br", "pt", False),
    ],
)
def test_language_rule(rule, language, matches):
    assert bool(select(Route(language=language), team={"languages": [rule]})) == matches


@pytest.mark.parametrize(
    ("language", "order"),
    [
        ("zh-HK", ["zh-hk", "zh-hant", "zh-tw", "zh"]),
        ("zh-Hant", ["zh-hk", "zh-hant", "zh-tw", "zh"]),
        ("zh-Hant-HK", ["zh-hant", "zh-hk", "zh-tw", "zh"]),
    ],
)
def test_the_shown_language_ranks_just_above_the_bare_one(language, order):
    route = Route(language=language, browser_language="zh-HK")
    for index, best in enumerate(order):
        assert select(route, **{tag: {"languages": [tag]} for tag in order[index:]}) == best


def test_the_fallback_of_an_untranslated_language_counts_last():
    route = Route(site="shop", language="sw", browser_language="sw", shown_language="en")
    english = {"languages": ["en"]}
    assert select(route, english=english) == "english"
    assert select(route, english=english, swahili={"languages": ["sw"]}) == "swahili"
    assert select(route, english=english, shop={"sites": ["shop"]}) == "shop"


def test_browser_language_counts_if_no_team_has_that_of_the_chat():
    route = Route(language="en", browser_language="fr-FR")
    french, english = {"languages": ["fr"]}, {"languages": ["en"]}
    assert select(route, french=french) == "french"
    assert select(route, french=french, english=english) == "english"
    assert select(route, french=french, english=english | {"sites": ["other"]}) == "french"


@pytest.mark.parametrize(
    ("page", "browser", "team"),
    [
        ("zh-Hant", "zh-TW", "zh-tw"),
        ("zh-Hant", "zh-HK", "zh-hk"),
        ("zh-Hant", "zh-CN", "zh-tw"),
        ("zh-Hant", "", "zh-tw"),
        ("zh-Hans", "zh-CN", "zh-cn"),
        ("zh-Hans", "zh-TW", "zh"),
        ("zh-HK", "zh-TW", "zh-hk"),
    ],
)
def test_script_gets_the_region_of_the_browser_or_else_of_the_chat(page, browser, team):
    teams = {tag: {"languages": [tag]} for tag in ("zh", "zh-cn", "zh-hk", "zh-tw")}
    assert select(Route(language=page, browser_language=browser), **teams) == team
