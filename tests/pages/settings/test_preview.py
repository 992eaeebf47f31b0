"""The live preview that the settings pages show in a frame."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import passes_axe

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

RECORD_READY = "addEventListener('message', ({data}) => document.body.dataset.last = data.type)"


def test_preview_follows_typed_values_without_side_effects(windows, staff):
    requests = []

    def prepare(page):
        page.set_viewport_size({"width": 440, "height": 660})
        page.add_init_script(RECORD_READY)
        page.on("request", lambda request: requests.append(request.url))

    def show(values, **options):  # a top-level page is its own parent
        message = {"type": "zmqchat-preview", "values": values, **options}
        page.evaluate("(message) => postMessage(message)", message)

    page = windows.page(f"{staff.urls[0]}/preview?site=new", prepare=prepare)
    expect(page.locator("body")).to_have_attribute("data-last", "zmqchat-preview-ready")
    launcher, log = page.locator(".launcher"), page.locator("#log")
    values = {
        "look.name": "Wool & Yarn",
        "look.colour": " 063",
        "look.theme": "dark",
        "look.greeting": {"pt-br": "Oi", "pt": "Olá", "zh-tw": "你好", "de": "Hallo {x}"},
        "language": "de",
        "away_message": {"de": "Bis bald"},
        "contact.ask": "required",
        "contact.when": "before",
    }
    for tag, text in {"pt-BR": "Oi", "pt-PT": "Olá", "zh": "你好", "fr": "Hallo {x}"}.items():
        show(values, language=tag, away=True)
        expect(log.locator(".aside")).to_have_text([text, "Bis bald"])
    show(values | {"language": "en"}, language="sw")
    expect(log.locator(".aside").first).to_contain_text("How can we help")  # the built-in text
    show(values, language="en", away=True)
    expect(page.get_by_role("heading")).to_have_text("Wool & Yarn")
    expect(launcher).to_have_css("background-color", "rgb(0, 102, 51)")
    expect(page.locator("#reach")).to_be_visible()
    expect(page.get_by_text("We'll be back soon")).to_be_visible()
    passes_axe(page)

    show({}, open=False)
    expect(log).to_be_hidden()
    expect(launcher).to_have_css("background-color", "rgb(91, 60, 196)")
    launcher.click()
    expect(page.get_by_role("heading")).to_have_text("Chat with us")
    assert [url for url in requests if not re.search("/pages/|/preview", url)] == []
    assert page.evaluate("localStorage.length") == 0
