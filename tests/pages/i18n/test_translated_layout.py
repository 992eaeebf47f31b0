"""Nothing is cut off, overlaps or is wrongly mirrored in long, right-to-left and tall scripts."""

from pathlib import Path

import pytest
from playwright.sync_api import expect

from tests.support import browser
from tests.support.browser.accessibility import finish_animations
from tests.support.browser.pages import open_contact_form
from tests.support.browser.phones import SMALL_PHONE
from tests.support.browser.sites import AGENT, open_page
from tests.support.processes import wait_until
from zmqchat.i18n.catalogues import languages, read_catalogue

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

FIND_DEFECTS = Path(browser.__file__).with_name("layout.js").read_text(encoding="utf-8")
LAPTOP = {"width": 1280, "height": 720}
WIDGET_WIDTH_PX = 400
MIXED_TEXT = "أين طلبي ZX-4711؟\nWhere is my order?"
# Staff pages besides the desk and the settings' menu, with an element that shows they are loaded.
STAFF_PAGES = {
    "/numbers": "#workload tr",
    "/numbers?period=4-weeks": "#breakdown > *",
    **{f"/settings/{name}": ".form-card" for name in ("website", "mail", "webhooks", "teams")},
    "/settings/mailbox": ".form-card",
    "/settings/import": ".form-card",
    "/team": "main bdi.name",
    "/profile": ".form-card",
    "/read-log": ".form-card",
    "/ops": ".chart svg",
    "/welcome": "#step",
}


def longest_language(catalogue):
    def length(language):
        phrases = read_catalogue(language, catalogue).values()
        return sum(len(text if isinstance(text, str) else text["other"]) for text in phrases)

    return max(languages(catalogue), key=length)


staff_languages = pytest.mark.parametrize("language", sorted({longest_language("desk"), "ar"}))


@pytest.fixture
def shop(admin_shop):
    return admin_shop[0]


@pytest.fixture
def staff(admin_shop):
    return admin_shop[1]


@pytest.fixture
def windows(windows, language):
    windows.context = {"locale": language, "viewport": LAPTOP, "reduced_motion": "reduce"}
    return windows


def check_layout(place, ready):
    """Check a page or frame once the `ready` selector is visible."""
    expect(place.locator(ready).first).to_be_visible()

    def defects():
        finish_animations(place)
        return place.evaluate(FIND_DEFECTS)

    page = getattr(place, "page", place)
    for size in (SMALL_PHONE, LAPTOP):
        page.set_viewport_size(size)
        width = size["width"] if place is page else min(size["width"], WIDGET_WIDTH_PX)
        expect(place.locator("html")).to_have_js_property("clientWidth", width)
        wait_until(lambda: not defects(), f"no defects in {place.url} at {size}", state=defects)


@pytest.mark.parametrize("language", sorted({longest_language("common"), "ar", "th"}))
def test_customer_pages_have_no_layout_defects(windows, shop, staff, language):
    agent = staff.peer(windows, AGENT)
    widget = open_page(windows, shop.origin + shop.page(lang=language))
    widget.launcher.click()
    widget.say(MIXED_TEXT)
    expect(widget.frame.locator("html")).to_have_attribute("lang", languages()[language].locale)
    page, frame = widget.page, widget.page.frames[1]
    agent.say("It is on its way!", to=widget.user)
    widget.sees("It is on its way!")
    check_layout(frame, ".message")
    frame.locator("#settings-button").click()
    check_layout(frame, "#settings")
    frame.locator("#reach-open").click()
    check_layout(frame, "#reach-name")
    frame.locator("#reach-skip").click()
    agent.request(f"/api/conversations/{widget.user}/case", {"act": "done", "seq": 2})
    check_layout(frame, "#rating")
    frame.locator("#rating-good").click()
    check_layout(frame, "#rating-line")

    page.goto(shop.chat)
    open_contact_form(page)
    check_layout(page, "#reach-name")
    page.goto(f"{shop.chat}/mail")
    check_layout(page, "#result")


@staff_languages
def test_desk_has_no_layout_defects(windows, staff, language):
    name = f"Zoe ({language})"
    windows.peers.customer(staff.urls[0], name, MIXED_TEXT)
    desk = staff.desk(windows, AGENT)
    page = desk.page
    expect(page.locator("html")).to_have_attribute("lang", languages()[language].locale)
    check_layout(page, "#waiting-panel .person")
    desk.select(name)
    page.locator("#text").fill("One moment, please.")
    page.locator("#text").press("Enter")
    desk.sees("One moment, please.")
    check_layout(page, ".message")
    page.locator("#text").fill("Has it arrived?")
    for menu in ("case-more", "send-more"):
        page.locator(f"#{menu}").click()
        check_layout(page, ".menu[open]")
        page.keyboard.press("Escape")
    for button in (
        "case-assign",
        "case-snooze",
        "case-label",
        "send-later",
        "filter-open",
        "away",
        "bell",
    ):
        page.locator(f"#{button}").dispatch_event("click")  # some are in a closed menu
        check_layout(page, ".popover")
        page.locator(".popover-head > button").last.dispatch_event("click")
    page.locator("#log").press("?")
    check_layout(page, "#palette .hit")
    page.locator("#search-text").fill("Zoe order")
    check_layout(page, "#palette [aria-busy=false] mark")
    page.keyboard.press("Escape")
    page.locator("#note-mode").click()
    page.locator("#settings-button").click()
    check_layout(page, "#settings")


@pytest.mark.large
@staff_languages
def test_other_staff_pages_have_no_layout_defects(windows, staff, language):
    url = staff.urls[0]
    page = windows.page(f"{url}/sign-in")
    expect(page.locator("html")).to_have_attribute("lang", languages()[language].locale)
    check_layout(page, "#password")
    staff.sign_in(page, AGENT)
    page.goto(f"{url}/settings")
    check_layout(page, ".form-card")
    links = page.locator("#settings-nav [href^='/settings/']").all()
    settings = {link.get_attribute("href"): ".form-card" for link in links}
    assert settings
    for path, ready in (settings | STAFF_PAGES).items():
        page.goto(url + path)
        check_layout(page, ready)


@pytest.mark.parametrize("language", ["ar"])
def test_launcher_changes_corner_unless_the_site_chose_one(windows, shop, language):
    widget = open_page(windows, shop.origin + shop.page(lang=language))
    expect(widget.launcher).to_have_css("left", "20px")
    widget.call("boot", {"position": "right"})
    expect(widget.launcher).to_have_css("right", "20px")


@pytest.mark.parametrize("language", ["ar"])
def test_keys_popovers_and_icons_are_mirrored(windows, staff):
    customer = windows.peers.customer(staff.urls[0], "Acme Inc.", "Hello")
    staff.peer(windows, AGENT).say("Welcome", to=customer.user)
    desk = staff.desk(windows, AGENT)
    page = desk.page
    desk.select("Acme Inc.")
    page.locator("#all-tab").press("ArrowLeft")
    expect(page.locator("#online-tab")).to_be_focused()
    page.locator("#case-snooze").click()
    expect(page.locator(".popover")).to_contain_text("\u2068Acme Inc.\u2069")
    button, popover = (page.locator(name).bounding_box() for name in ("#case-snooze", ".popover"))
    assert popover["x"] == pytest.approx(button["x"], abs=1)
    page.keyboard.press("Escape")
    page.locator("#case-more").click()
    expect(page.locator(".icon-next")).to_have_css("transform", "matrix(-1, 0, 0, 1, 0, 0)")
    button, menu = (page.locator(name).bounding_box() for name in ("#case-more", ".menu[open]"))
    assert menu["x"] == pytest.approx(button["x"], abs=1)


@pytest.mark.parametrize("language", ["ar"])
def test_defects_are_detected(windows):
    page = windows.page("about:blank")
    for style, defect in (
        ("width: 9px; overflow: hidden", "cut off"),
        ("margin-inline-start: -9em", "off screen"),
        ("height: 0", "overlap"),
        ("margin-left: 9px", "not mirrored"),
    ):
        page.set_content(f'<html dir="rtl"><div style="{style}">first</div><div>second</div>')
        assert [found.split(":")[0] for found in page.evaluate(FIND_DEFECTS)] == [defect], style
