"""Unit tests of individual page modules, run in a browser."""

import re
import unicodedata

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.modules import run
from tests.support.browser.pages import Windows
from zmqchat.protocol.search_text import fold

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_site_text_falls_back_to_the_language_of_the_page(page: Page) -> None:
    """The widget's `data-greeting` is stored under the languages of the pages only."""
    text = run(
        page,
        "customer/site-settings.js?isolated",
        """Object.assign(m.site, { language: "de", visitorLanguages: ["de"] });
        return m.siteText({ en: "Servus", zh: "Servus" });""",
    )
    assert text == "Servus"


@pytest.mark.parametrize("step", [37, pytest.param(1, marks=pytest.mark.large)])
def test_text_folding_matches_the_server(page: Page, step: int) -> None:
    """Covers the assigned characters, sampled from the ideographs on, and some sequences."""
    codes = [*range(0x3400), *range(0x3400, 0xF900, step), *range(0xF900, 0x10000)]
    codes += [*range(0x10000, 0x110000, step)]
    texts = [char for char in map(chr, codes) if unicodedata.category(char) not in {"Cn", "Cs"}]
    texts += ["ΟΔΟΣ", "cafe\u0301", "か\u3099", "044 123-45 67, 12 34", "İSTANBUL", "각"]
    end = "\uffff"  # a noncharacter as separator: one string is much faster to pass than a list
    page.evaluate("(texts) => { window.texts = texts; }", end.join(texts))
    script = f"return window.texts.split('{end}').map(m.fold).join('{end}');"
    folded = run(page, "ui/search-text.js", script).split(end)
    pairs = zip(texts, folded, strict=True)
    assert [(text, there) for text, there in pairs if fold(text) != there] == []


AWAY = """async () => {
    const hour = 3600_000;
    const at = (hours) => Date.now() + hours * hour;
    const openings = [[at(1), at(9)], [at(26), at(34)]];
    document.querySelector("[name=zmqchat-openings]").content = JSON.stringify(openings);
    const { Availability } = await import("/pages/customer/availability.js");
    const availability = new Availability(() => {});
    window.connect = () => {
        availability.connected();
        availability.update(false);
    };
    connect();
}"""
NEW_HOURS = '<meta name="zmqchat-openings" content="[[4103697600000, 4103701200000]]">'  # 2100


def test_availability_follows_the_clock_and_new_hours(windows: Windows, urls: list[str]) -> None:
    """A page left open never shows an opening time in the past."""
    page = windows.customer(urls[0]).page
    page.clock.install()
    page.evaluate(AWAY)
    line = page.locator("#availability")
    promised = line.text_content()
    page.clock.fast_forward(2 * 3600_000)
    expect(line).to_have_text("We'll be back soon")
    page.clock.fast_forward(10 * 3600_000)
    expect(line).not_to_have_text("We'll be back soon")
    assert line.text_content() != promised

    # Nodes read the hours at startup, so pages fetch them after a reconnect.
    page.route(page.url, lambda route: route.fulfill(body=NEW_HOURS, content_type="text/html"))
    page.evaluate("connect()")
    expect(line).to_have_text(re.compile("Back on .*January"))


def test_logo_url_is_encoded_once(page: Page) -> None:
    """A URL copied from a browser is already encoded."""
    used = run(
        page,
        "customer/appearance.js",
        """m.applyAppearance({ logo: `${location.origin}/pages/icon.svg?a%20b c"%2520` });
        return getComputedStyle(document.documentElement).getPropertyValue("--logo");""",
    )
    assert used.endswith('icon.svg?a%20b%20c%22%2520")')


INTERRUPTED = """() => {
    window.AudioContext = class {
        state = "interrupted";
        resume() {
            this.state = "running";
        }
    };
}"""


def test_interrupted_audio_resumes_on_next_input(page: Page) -> None:
    """After an app switch, iOS reports the state "interrupted" instead of "suspended"."""
    page.evaluate(INTERRUPTED)
    can_chime = "async () => (await import('/pages/ui/browser/chime.js?isolated')).canChime()"
    assert page.evaluate(can_chime) is False
    page.keyboard.press("a")
    assert page.evaluate(can_chime) is True
