"""A site's origins may include those of packaged apps."""

import pytest

from zmqchat.config import Site
from zmqchat.config.cards import CardId
from zmqchat.settings.parsing import InvalidSetting, parse_changes

APP = "capacitor://localhost"


def parse(text):
    return parse_changes(CardId("site", "shop"), {"origins": [text]})["origins"]


@pytest.mark.parametrize("origin", [APP, "com.shop.my-app://shop.example:81"])
def test_app_origin_is_normalized(origin):
    assert parse(f" {origin.upper()}/") == [origin]


@pytest.mark.parametrize(
    "text",
    [
        "null",
        "file://localhost",
        "javascript://localhost",
        "wss://shop.example",
        "htps://shop.example",
        "capacitor://",
        "capacitor://*",
        "capacitor://a;b",
        "capacitor://localhost:0",
        "capacitor://shop..example",
    ],
)
def test_other_schemes_and_bad_hosts_are_refused(text):
    with pytest.raises(InvalidSetting):
        parse(text)


def test_links_never_lead_to_an_app():
    assert Site("shop", origins=[APP, "https://shop.example"]).website == "https://shop.example"
    assert Site("shop", origins=[APP]).website == ""
