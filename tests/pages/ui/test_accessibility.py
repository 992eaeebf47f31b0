"""Accessibility of the customer page and the desk: axe rules, target sizes, themes and toasts."""

from typing import Any

import pytest
from playwright.sync_api import FilePayload, expect

from tests.support.browser.accessibility import is_accessible, is_visible_in_high_contrast
from tests.support.browser.pages import ADDRESSES, Windows
from tests.support.browser.phones import PHONE
from tests.support.browser.search import SearchBox
from tests.support.browser.staff import Staff
from tests.support.browser.timers import TOAST_MS, hold_timers, release_timers, watch_toasts
from tests.support.browser.traffic import Traffic, wait_for
from tests.support.processes import wait_until
from zmqchat.protocol.client_events import Key, MarkRead

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

THEMES = ("light", "dark")
BACKGROUND = "getComputedStyle(document.querySelector('main')).backgroundColor"


@pytest.fixture
def unsent() -> Traffic:
    """Block outgoing messages."""
    return Traffic(lets_out=lambda _wire, event: event["key"] != Key.MESSAGE)


def refuse(unsent: Traffic) -> None:
    """Reject the blocked message, as a node would."""
    event = {"code": "forbidden", "msg": "", "retryable": False}
    client_id = unsent.sent(Key.MESSAGE)[0]["clientId"]
    unsent.wires[-1].answer({"key": Key.ERROR, "data": {**event, "clientId": client_id}})


def test_the_customers_page_is_accessible(
    windows: Windows, urls: list[str], unsent: Traffic
) -> None:
    """Before and after entering, with settings, a question and a message that failed."""
    customer = windows.customer(urls[0], prepare=unsent.prepare)
    is_accessible(customer.page)
    customer.enter("Mara")
    customer.say("does not leave")
    expect(customer.bubble("does not leave")).to_be_visible()
    wait_for(customer, 1, lambda: unsent.sent(Key.MESSAGE))
    customer.page.get_by_role("button", name="Settings").click()
    is_accessible(customer.page)
    customer.page.keyboard.press("Escape")
    refuse(unsent)
    expect(customer.page.get_by_role("button", name="Try again")).to_be_visible()
    is_accessible(customer.page)
    customer.page.get_by_role("button", name="Settings").click()
    customer.page.get_by_role("button", name="Forget this conversation").click()
    is_accessible(customer.page)


@pytest.mark.parametrize("tab", ["All", pytest.param("Online", marks=pytest.mark.large)])
def test_the_desk_is_accessible(windows: Windows, staff: Staff, tab: str) -> None:
    """With people, unread messages and a conversation, on a screen and on a phone."""
    for name in (f"Nils {tab}", f"Nina {tab}"):
        windows.peers.customer(staff.urls[0], name, f"from {name}")
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.select(f"Nils {tab}")
    desk.say("an answer")
    desk.sees("an answer")
    desk.open_tab(tab)
    is_accessible(desk.page)
    is_visible_in_high_contrast(desk.page)
    search = SearchBox(desk.page)
    search.list_all("from")
    expect(search.rows.locator("mark").first).to_be_visible()
    desk.page.get_by_role("button", name="Settings").click()
    is_accessible(desk.page)
    desk.page.keyboard.press("Escape")
    search.clear_button.click()
    desk.select(f"Nils {tab}")
    desk.page.set_viewport_size(PHONE)
    is_accessible(desk.page)
    desk.act("About this customer")
    is_accessible(desk.page)
    desk.page.get_by_role("button", name="Back to the conversation").click()
    desk.page.get_by_role("button", name="Back to the lists").click()
    is_accessible(desk.page)


def test_transient_desk_states_are_accessible(
    windows: Windows, urls: list[str], unsent: Traffic
) -> None:
    """Covers new, found, chosen, rejected and blocked items in as few axe runs as possible."""
    windows.expect_outage()
    customer = windows.peers.customer(urls[0], "Noor", "read before")
    customer.say(*(f"number {number}" for number in range(1, 21)))
    agent = windows.peers.agent(urls[0])
    agent.send(MarkRead("Noor", 1))
    wait_until(lambda: customer.received(Key.READ), "the read mark", state=customer.texts)
    agent.close()
    desk = windows.desk(urls[0], prepare=unsent.prepare)
    desk.select("Noor")
    expect(desk.page.locator(".new")).to_be_in_viewport()
    expect(desk.page.locator("#newest")).to_be_visible()
    chosen: list[FilePayload] = [
        {"name": name, "mimeType": mime, "buffer": b"text"}
        for name, mime in (("a.txt", "text/plain"), ("a.exe", "application/x-msdownload"))
    ]
    desk.page.locator("#picker").set_input_files(chosen)
    expect(desk.page.locator("#file-problem")).not_to_be_empty()
    search = SearchBox(desk.page)
    search.find("number")
    expect(search.result.locator("mark").first).to_be_visible()
    is_accessible(desk.page)

    search.hit("Noor").first.click()
    expect(desk.page.locator(".message[aria-current]")).to_be_in_viewport()
    desk.page.get_by_role("button", name="Remove a.txt").click()
    desk.say("refused")
    wait_for(desk, 1, lambda: unsent.sent(Key.MESSAGE))
    refuse(unsent)
    expect(desk.page.get_by_role("button", name="Try again")).to_be_visible()
    desk.page.route("**/api/conversation-search*", lambda route: route.abort())
    search.find("numbers")
    expect(search.status).to_contain_text("Not loaded")
    is_accessible(desk.page)

    desk.page.unroute("**/api/conversation-search*")
    search.find("nobody ever said this")
    expect(search.status).to_have_text("No results. Try fewer or shorter words.")
    search.field.press("Escape")
    desk.page.get_by_role("button", name="Settings").click()
    desk.page.get_by_role("checkbox", name="Desktop notifications").click()
    expect(desk.page.get_by_text("The browser does not allow")).to_be_visible()
    is_accessible(desk.page)


def test_theme_follows_the_system_until_one_is_chosen(windows: Windows, urls: list[str]) -> None:
    """The choice survives a reload."""
    page = windows.page(f"{urls[0]}/desk")
    shown: dict[str, Any] = {}
    for theme in THEMES:
        page.emulate_media(color_scheme=theme)  # type: ignore[arg-type]
        shown[theme] = page.evaluate(BACKGROUND)
    assert shown["light"] != shown["dark"]
    page.locator("#settings-button").click()
    for choice, theme in (("Light", "light"), ("Dark", "dark"), ("System", "dark")):
        page.get_by_role("radio", name=choice).check()
        assert page.evaluate(BACKGROUND) == shown[theme]
    page.get_by_role("radio", name="Light").check()
    page.reload()
    expect(page.locator("main").first).to_have_css("background-color", shown["light"])


def test_connection_toasts_appear_once_and_expire(windows: Windows, urls: list[str]) -> None:
    """Each disconnect and reconnect is shown briefly and once, however many attempts it takes."""
    traffic = Traffic()
    customer = windows.customer(urls[0], prepare=traffic.prepare)
    watch_toasts(customer.page)
    customer.enter("Rita")
    expect(customer.status).to_have_text("Connected")
    windows.expect_outage()
    customer.page.route(ADDRESSES, lambda route: route.abort())  # a short gap is not announced
    traffic.wires[0].close()
    expect(customer.status).not_to_have_text("Connected")
    customer.page.unroute(ADDRESSES)
    wait_for(customer, 2, traffic.wires)
    expect(customer.status).to_have_text("Connected")
    hold_timers(customer.page, TOAST_MS)
    traffic.wires[-1].close(4503)
    toast = customer.page.locator(".toast", has_text="Disconnected")
    expect(toast).to_be_visible()
    customer.page.emulate_media(reduced_motion="reduce")
    expect(toast, "reduced motion disables animations").to_have_css("animation-name", "none")
    release_timers(customer.page)
    expect(customer.page.locator(".toast")).to_have_count(0)
    told = customer.page.evaluate("window.toasts")
    assert told == [
        "Connection lost",
        "Connected",
        "Disconnected: the server does not accept this name",
    ]
