"""Sounds and notifications: only for new messages, once, and from one tab."""

from typing import Any

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.pages import CustomerPage, DeskPage, Prepare, Windows
from tests.support.browser.peers import Peer
from tests.support.browser.timers import hold_timers, release_timers
from tests.support.browser.traffic import Traffic, all_except, wait_for
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

# Records sounds and notifications; `away` simulates an unfocused page.
COUNT_NOTICES = """() => {
    window.heard = 0;
    window.notified = [];
    window.asked = 0;
    window.away = false;
    const start = OscillatorNode.prototype.start;
    OscillatorNode.prototype.start = function (...when) {
        window.heard += 1;
        return start.apply(this, when);
    };
    document.hasFocus = () => !window.away;
    window.Notification = class extends EventTarget {
        static permission = "default";
        static async requestPermission() {
            window.asked += 1;
            return (this.permission = window.answer ?? "granted");
        }
        constructor(title, { body, tag }) {
            super();
            window.notified.push([title, body, tag]);
            window.notification = this;
        }
        close() {}
    };
}"""
NOTES = 2  # per chime
BURST_MS = 3000
AUDIO_START_MS = 3000
BACKGROUND_DELAY_MS = 200
LOCK_MS = 10_000


def prepare(page: Page) -> None:
    """Record the notifications of a page that is about to be loaded."""
    page.add_init_script(f"({COUNT_NOTICES})()")


def leave(page: Page) -> None:
    """Make the page lose the user's attention."""
    page.evaluate("window.away = true")


def noticed(page: Page) -> tuple[int, list[Any]]:
    """Return the number of notes played and the notifications shown."""
    heard: tuple[int, list[Any]] = tuple(page.evaluate("[window.heard, window.notified]"))
    return heard


def hears(page: Page, chimes: int) -> None:
    """Wait until this many chimes have played."""
    page.wait_for_function("(notes) => window.heard === notes", arg=chimes * NOTES)


def prepare_with_clock(page: Page) -> None:
    prepare(page)
    page.clock.install()


def skip_the_burst(page: Page) -> None:
    """Advance the clock until the next message may play a sound."""
    page.clock.run_for(BURST_MS)
    held = "async () => (await navigator.locks.query()).held.map(({ name }) => name)"
    while "zmqchat/sound" in page.evaluate(held):
        page.clock.run_for(100)


def forget_loading(page: Page) -> None:
    """Discard the sound for the live chats that a desk finds when it loads."""
    page.clock.run_for(AUDIO_START_MS)
    page.evaluate("navigator.locks.query()")  # answered after its claim
    skip_the_burst(page)
    page.evaluate("window.heard = 0")


def open_desk(
    windows: Windows, urls: list[str], name: str, setup: Prepare = prepare
) -> tuple[Peer, DeskPage]:
    """Connect a customer, and select the conversation on a desk."""
    customer = windows.peers.customer(urls[0], name, "hello")
    desk = windows.desk(urls[0], prepare=setup)
    desk.select(name)
    desk.sees("hello")
    return customer, desk


def ask_for_notifications(page: Page) -> None:
    """Enable notifications in the settings."""
    page.locator("#settings-button").click()
    page.get_by_role("checkbox", name="Desktop notifications").click()
    page.keyboard.press("Escape")


def test_one_sound_per_burst(windows: Windows, urls: list[str]) -> None:
    """None for an agent who is working at the desk, or for own messages; a setting turns it off."""
    customer, desk = open_desk(windows, urls, "Nadia", prepare_with_clock)
    forget_loading(desk.page)
    customer.say("seen")
    desk.sees("seen")
    leave(desk.page)
    customer.say("one", "two", "three")
    for text in ("one", "two", "three"):
        desk.sees(text)
    hears(desk.page, 1)
    desk.say("answer")
    desk.sees("answer")
    assert noticed(desk.page) == (NOTES, [])
    skip_the_burst(desk.page)
    customer.say("later")
    hears(desk.page, 2)

    skip_the_burst(desk.page)
    desk.page.evaluate("window.away = false")
    desk.page.keyboard.press("Shift")
    olga = windows.peers.customer(urls[0], "Olga N", "not selected, while working")
    expect(desk.person("Olga N")).to_have_attribute("data-unread", "true")
    desk.page.clock.run_for(1500)  # past the delay of background alerts
    assert noticed(desk.page) == (2 * NOTES, [])
    desk.page.evaluate("dispatchEvent(new Event('blur'))")  # ends the activity, as idling does
    olga.say("not selected, on an unattended page")
    hears(desk.page, 3)
    assert desk.selected.inner_text() == "Nadia"

    leave(desk.page)
    desk.page.locator("#settings-button").click()
    desk.page.get_by_role("checkbox", name="Sound for new messages").uncheck()
    skip_the_burst(desk.page)
    customer.say("silent")
    desk.sees("silent")
    desk.page.clock.run_for(1500)  # past the delay of background alerts
    assert noticed(desk.page) == (3 * NOTES, [])


def test_notification_permission_is_requested_only_on_click(
    windows: Windows, urls: list[str]
) -> None:
    """Notifications show sender and text and open the conversation; a denial is reported."""
    customer, desk = open_desk(windows, urls, "Pavel")
    assert desk.page.evaluate("window.asked") == 0
    ask_for_notifications(desk.page)
    leave(desk.page)
    customer.say("look here")
    desk.page.wait_for_function("() => window.notified.length === 1")
    assert noticed(desk.page)[1] == [["Pavel", "look here", "Pavel"]]
    desk.page.evaluate("window.notification.dispatchEvent(new Event('click'))")
    expect(desk.selected).to_have_text("Pavel")
    desk.page.evaluate("window.answer = 'denied'")
    desk.page.locator("#settings-button").click()
    box = desk.page.get_by_role("checkbox", name="Desktop notifications")
    box.uncheck()
    box.click()
    expect(box).not_to_be_checked()
    expect(desk.page.get_by_text("The browser does not allow")).to_be_visible()


def test_missed_messages_of_a_live_chat_sound_once(windows: Windows, urls: list[str]) -> None:
    traffic = Traffic(lets_in=all_except(Key.MESSAGE))

    def both(page: Page) -> None:
        prepare_with_clock(page)
        traffic.prepare(page)

    customer = windows.peers.customer(urls[0], "Quintus")
    desk = windows.desk(urls[0], prepare=both)
    desk.select("Quintus")
    forget_loading(desk.page)
    leave(desk.page)
    customer.say("one", "two")
    wait_for(desk, 2, lambda: traffic.received(Key.MESSAGE))
    traffic.lets_in = lambda _wire, _event: True
    traffic.wires[0].close()
    desk.sees("two")
    hears(desk.page, 1)
    assert noticed(desk.page) == (NOTES, [])


def test_only_one_tab_notifies(windows: Windows, urls: list[str]) -> None:
    """None does while another tab shows the conversation."""
    first = windows.named_customer(urls[0], "Rahel", prepare=prepare)
    first.say("hello")
    first.sees("hello")
    page = first.page.context.new_page()
    prepare(page)
    page.goto(f"{urls[0]}/")
    second = CustomerPage(page)
    second.enter("Rahel")
    second.box.click()
    expect(second.status).to_have_text("Connected")
    desk = windows.peers.agent(urls[0])
    leave(first.page)
    hold_timers(first.page, BACKGROUND_DELAY_MS)
    hold_timers(second.page, LOCK_MS)
    desk.say("you see this", to="Rahel")
    second.sees("you see this")
    first.sees("you see this")
    second.page.evaluate("navigator.locks.query()")  # answered after its claim
    release_timers(first.page)
    leave(second.page)
    desk.say("you do not", to="Rahel")
    wait_for(first, NOTES, lambda: [1] * sum(noticed(one)[0] for one in (first.page, page)))
    for one in (first, second):
        one.sees("you do not")
    first.page.wait_for_timeout(500)
    assert sum(noticed(one)[0] for one in (first.page, page)) == NOTES


def test_title_shows_the_unread_count(windows: Windows, urls: list[str]) -> None:
    """In any language; the count clears once the messages are seen."""
    customer = windows.named_customer(urls[0], "Svenja", "hello")
    customer.page.evaluate(
        """() => {
            window.hidden_ = true;
            Object.defineProperty(document, "visibilityState",
                { get: () => (window.hidden_ ? "hidden" : "visible"), configurable: true });
        }"""
    )
    windows.peers.agent(urls[0]).say("one", "two", to="Svenja")
    expect(customer.page).to_have_title("(2) Chat with us")
    customer.page.evaluate(
        """() => {
            window.hidden_ = false;
            document.dispatchEvent(new Event("visibilitychange"));
        }"""
    )
    expect(customer.page).to_have_title("Chat with us")


# As on Android, where only a service worker may show notifications. This browser cannot display
# them, so the requests are recorded.
ANDROID = """() => {
    window.Notification = function () { throw new TypeError("Illegal constructor"); };
    window.Notification.permission = "granted";
    window.Notification.requestPermission = async () => "granted";
    document.hasFocus = () => !window.away;
    window.notified = [];
    ServiceWorkerRegistration.prototype.showNotification = async function (title, options) {
        window.notified.push([this.active !== null, title, options]);
    };
}"""
CLICK = """async (notification) => {
    const event = new Event("notificationclick");
    event.notification = { ...notification, close() {} };
    event.waitUntil = (work) => work.catch(() => {}); // only a real click may focus a window
    dispatchEvent(event);
}"""


def test_a_service_worker_shows_notifications_on_android(windows: Windows, urls: list[str]) -> None:
    """A click on one opens its conversation."""
    customer = windows.peers.customer(urls[0], "Tilda", "hello")
    desk = windows.desk(urls[0], prepare=lambda page: page.add_init_script(f"({ANDROID})()"))
    desk.open_tab("All")
    expect(desk.person("Tilda")).to_be_visible()
    ask_for_notifications(desk.page)
    leave(desk.page)
    customer.say("look here")
    desk.page.wait_for_function("() => window.notified.length === 1")
    ((is_active, title, options),) = desk.page.evaluate("window.notified")
    assert (is_active, title, options["body"]) == (True, "Tilda", "look here")
    workers = desk.page.context.service_workers  # a reused context lists those of earlier nodes
    (worker,) = (one for one in workers if one.url.startswith(f"{urls[0]}/"))
    worker.evaluate(CLICK, options)
    expect(desk.selected).to_have_text("Tilda")
