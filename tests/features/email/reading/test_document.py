"""The HTML behind "View original"."""

import re

import pytest

from tests.features.email.reading.mails import GIF, LINK, file, has_signature, mail, multipart, part
from tests.features.email.reading.remote_content import make_active_html
from zmqchat.features.email.reading import document, limits

LOGO = file(GIF, "application/octet-stream", Content_ID="<Logo>")


def show(html):
    related = multipart("related", part(html, "text/html"), LOGO)
    raw = mail(multipart("alternative", part("plain"), related))
    return document.make_document(raw, mask_cards=True).decode().partition("</header>")[2]


def test_only_layout_and_own_pictures_remain():
    shown = show(make_active_html(""))
    tags = {"div", "style", "p", "img", "table", "tbody", "tr", "td", "a"}
    assert set(re.findall(r"<(\w+)", shown)) == tags
    assert set(re.findall(r' (\w+)="', shown)) == {
        "dir",
        "class",
        "style",
        "src",
        "alt",
        "target",
        "rel",
    }
    assert re.findall('src="(.{10})', shown) == ["data:image"]
    assert not re.search(r"(?i)url\(|@import|image-set|\\|fetch|plain", shown)
    assert ".red { color: red }" in shown


@pytest.mark.parametrize("gap", ["", "<b></b>"])
def test_secrets_are_removed(gap):
    shown = show(f"4111 1111{gap} 1111 1111 and {LINK[:-20]}{gap}{LINK[-20:]} shop+{'a' * 24}@x")
    assert "4111" not in shown
    assert not has_signature(shown)
    assert "shop@x" in shown


def test_limits(monkeypatch):
    monkeypatch.setattr(limits, "MAX_PICTURE_CHARS", 100)
    assert show('<img src="cid:logo">' * 5).count("data:") == 2
    monkeypatch.setattr(limits, "MAX_BODY_CHARS", 100)
    assert show("word " * 21) == ""
    assert document.make_document(mail("only text"), mask_cards=False) == b""
