"""The customer page on a phone: the on-screen keyboard, prompts and large text."""

from typing import Any

import pytest
from playwright.sync_api import FilePayload, Page, Route, expect

from tests.support.browser.attachments import png
from tests.support.browser.pages import PHONE_WIDTH_PX, CustomerPage, Windows
from tests.support.browser.phones import (
    LARGE_TEXT,
    PHONE,
    PHONE_WITH_KEYBOARD,
    TOUCH,
    VISIBLE_LOG,
    ZOOMS,
    can_write,
    fits,
    overlay_keyboard,
)
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import wait_for
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def talk(windows: Windows, url: str, name: str, lines: int, **options: Any) -> CustomerPage:
    """Send more messages than fit on a phone, as a customer who has declined to give an address."""
    customer = windows.customer(url, **options)
    customer.enter(name)
    customer.page.evaluate("localStorage.setItem('zmqchat-address-declined', Date.now())")
    expect(customer.status).to_have_attribute("data-state", "online")
    customer.say_at_once(*(f"line {number}" for number in range(1, lines + 1)))
    customer.sees(f"line {lines}")
    return customer


def test_last_message_stays_visible_when_the_keyboard_shrinks_the_page(
    windows: Windows, urls: list[str]
) -> None:
    """Also with pending attachments."""
    windows.context = {"viewport": PHONE, **TOUCH}
    customer = talk(windows, urls[0], "Rosa P", 9)
    sizes = customer.page.locator("input, textarea, select").evaluate_all(
        "(fields) => fields.map((field) => parseFloat(getComputedStyle(field).fontSize))"
    )
    assert min(sizes) >= 16, "an iPhone zooms into fields with smaller text"
    customer.box.tap()
    customer.page.set_viewport_size(PHONE_WITH_KEYBOARD)
    expect(customer.bubble("line 9")).to_be_in_viewport(ratio=1)
    fits(customer.page)
    text: FilePayload = {"name": "a.txt", "mimeType": "text/plain", "buffer": b"text"}
    customer.page.locator("#picker").set_input_files([text] * 5)
    customer.box.fill("line\n" * 20)
    expect(customer.bubble("line 9")).to_be_in_viewport()
    fits(customer.page)
    expect(customer.page.get_by_role("button", name="Send", exact=True)).to_be_in_viewport(ratio=1)
    customer.page.set_viewport_size(PHONE)
    expect(customer.bubble("line 9")).to_be_in_viewport(ratio=1)


def test_a_refused_file_hides_no_later_message(windows: Windows, urls: list[str]) -> None:
    """It stays in place and later messages scroll into view, even with the keyboard open."""
    windows.expect_outage()
    customer = talk(windows, urls[0], "Rudi P", 9)
    agent = windows.peers.agent(urls[0])
    page = customer.page
    page.set_viewport_size(PHONE_WITH_KEYBOARD)
    broken: FilePayload = {"name": "a.png", "mimeType": "image/png", "buffer": b"no picture"}
    page.locator("#picker").set_input_files([broken])
    customer.say("refused")
    expect(customer.bubble("refused")).to_have_attribute("data-state", "refused")
    expect(customer.bubble("refused")).to_be_in_viewport()
    agent.say("an answer", to="Rudi P")
    expect(customer.bubble("an answer")).to_be_in_viewport(ratio=1)
    read = {"conversation": "Rudi P", "reader": "Rudi P", "seq": agent.sees("an answer")["seq"]}
    wait_for(customer, 1, lambda: [mark for mark in agent.received(Key.READ) if mark == read])
    customer.say("thanks")
    expect(customer.bubble("thanks")).to_be_in_viewport(ratio=1)
    page.reload()
    customer.sees("thanks")
    assert customer.texts()[-3:] == ["refused", "an answer", "thanks"]


def test_a_message_overtakes_a_long_upload(windows: Windows, urls: list[str]) -> None:
    """It appears below the picture, which moves to its place when it has arrived."""
    held: list[Route] = []
    windows.context = {"viewport": PHONE_WITH_KEYBOARD}

    def prepare(page: Page) -> None:
        page.clock.install()
        page.route("**/api/files/**", held.append)

    customer = talk(windows, urls[0], "Resi P", 5, prepare=prepare)
    picture: FilePayload = {"name": "a.png", "mimeType": "image/png", "buffer": png()}
    customer.page.locator("#picker").set_input_files([picture, {**picture, "name": "b.png"}])
    customer.say("picture")
    wait_for(customer, 1, held)
    customer.say("text")
    expect(customer.bubble("text")).to_have_attribute("data-state", "waiting")
    customer.page.clock.run_for(15_000)
    customer.sees("text")
    expect(customer.bubble("text")).to_be_in_viewport(ratio=1)
    assert customer.texts()[-3:] == ["picture", "", "text"]
    held.pop().continue_()
    customer.sees("picture")
    wait_for(customer, 1, held)
    assert customer.texts()[-3:] == ["text", "picture", ""]
    held.pop().continue_()
    expect(customer.page.locator(".message[data-state=stored]")).to_have_count(8)


def test_the_settings_menu_fits_narrow_screens(windows: Windows, urls: list[str]) -> None:
    """Even with another button next to the settings button, as in the widget's frame."""
    windows.context = {"viewport": PHONE, **TOUCH}
    page = talk(windows, urls[0], "Rita P", 1).page
    page.locator(".head").evaluate("(head) => head.append(document.createElement('button'))")
    for width in (320, 360, 390, 412, 640):
        page.set_viewport_size({"width": width, "height": 800})
        page.locator("#settings-button").tap()
        for part in ("#settings", "#forget"):
            expect(page.locator(part), f"{part} at {width} px").to_be_in_viewport(ratio=1)
        page.keyboard.press("Escape")


@pytest.mark.parametrize("zoom", [pytest.param(1, marks=pytest.mark.large), 2])
def test_prompts_leave_room_for_the_messages(
    windows: Windows, mailing_staff: Staff, zoom: int
) -> None:
    """One at a time; a reload does not bring back one that is answered."""
    staff = mailing_staff
    windows.context = {"viewport": {"width": 360 // zoom, "height": 640 // zoom}, **TOUCH}
    customer = windows.customer(staff.urls[0])
    customer.box.fill("hello")
    customer.page.locator("#composer [type=submit]").tap()
    customer.sees("hello")
    reach, rating = customer.page.locator("#address-form"), customer.page.locator("#rating")
    expect(reach).to_be_visible()
    customer.page.locator("#address").tap()
    expect(customer.page.locator("#address")).to_be_in_viewport(ratio=0.95)
    fits(customer.page)
    user = customer.identity["user"]
    agent = staff.peer(windows, staff.hire(f"Ada{zoom}"))
    agent.say("hi", to=user)
    agent.mark_done(user, "hi")
    expect(rating).to_be_visible()
    expect(reach).to_be_hidden()
    rating.get_by_role("button", name="Not good").tap()
    line = customer.page.locator("#rating-line")
    expect(line).to_be_visible()
    assert customer.page.locator("#log").evaluate(VISIBLE_LOG) > 2
    customer.page.reload()
    customer.sees("hi")
    expect(rating).to_be_hidden()
    expect(reach).to_be_hidden()


def bottom(page: Page) -> Any:
    """Return how far down the page reaches, and whether it was pushed up."""
    box = page.locator("main").bounding_box()
    assert box is not None
    return box["y"] + box["height"], page.evaluate("scrollY")


def test_page_ends_above_an_overlaying_keyboard(windows: Windows, urls: list[str]) -> None:
    """It regains its height when the keyboard closes."""
    windows.context = {"viewport": PHONE, **TOUCH}
    customer = talk(windows, urls[0], "Sepp P", 9, prepare=overlay_keyboard)
    height = PHONE["height"]
    assert bottom(customer.page) == (height, 0)
    customer.page.evaluate("visualViewport.cover(340)")
    assert bottom(customer.page) == (height - 340, 0)
    expect(customer.bubble("line 9")).to_be_in_viewport(ratio=1)
    box = customer.box.bounding_box()
    assert box is not None
    assert box["y"] + box["height"] <= height - 340
    customer.page.evaluate("visualViewport.cover(60)")  # a browser toolbar
    assert bottom(customer.page) == (height, 0)
    assert box["width"] < PHONE_WIDTH_PX
    customer.page.evaluate("visualViewport.scale = 2; visualViewport.cover(380)")
    assert bottom(customer.page) == (height, 0), "pinch zoom must not resize the page"


@pytest.mark.parametrize("kind", ZOOMS)
def test_page_is_usable_with_large_text(windows: Windows, urls: list[str], kind: str) -> None:
    """There is room to read and write, and the contact form opens on a tap."""
    windows.context = {"viewport": PHONE, **TOUCH}
    page = windows.page(
        urls[0], prepare=lambda page: page.add_init_script(LARGE_TEXT if kind == "text" else "")
    )
    CustomerPage(page).enter(f"Uwe {kind}")
    can_write(page, page, ZOOMS[kind])
    page.set_viewport_size({"width": 360 // ZOOMS[kind], "height": 640 // ZOOMS[kind]})
    page.locator("#settings-button").tap()
    page.locator("#reach-open").tap()
    for part in ("#reach-email", "#reach [type=submit]"):
        page.locator(part).scroll_into_view_if_needed()
        expect(page.locator(part)).to_be_in_viewport(ratio=1)
