"""No letter answers what its author has not seen, and drafts are easy to find."""

import re
import time

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.letters import holding_letters, mailbox_keys, open_mail
from tests.support.browser.scrolling import scroll
from tests.support.browser.traffic import Traffic, disable_timeouts, wait_for
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

LONG = "\n\n".join(f"Please send pole number {number}." for number in range(40))
# Timers of one length fire in order, so this follows a running timer of desk/seen/seen.js.
AFTER_SETTLING = "new Promise((resolve) => setTimeout(resolve, 500))"
# As if a frame fell between the thread's render and the desk's, which asks for the defaults.
LOOK_AFTER_THREAD = """(log) => new MutationObserver(() => log.dispatchEvent(new Event("scroll")))
    .observe(log, { attributeFilter: ["aria-busy"] })"""
SHOW_FIVE_LINES = """(text) => {
    const log = document.getElementById("log");
    const height = 5 * parseFloat(getComputedStyle(text).lineHeight);
    log.scrollTop += text.getBoundingClientRect().top + height - log.getBoundingClientRect().bottom;
}"""
ASKS_BEFORE_CLOSING = """!dispatchEvent(new Event("beforeunload", { cancelable: true }))"""


@pytest.fixture
def staff(mailbox, start_cluster):
    return start_cluster(own_argv=holding_letters, **mailbox_keys(mailbox))


@pytest.fixture
def desk(windows, staff):
    desk = staff.desk(windows, staff.hire("Mia"))
    desk.open_tab("All")
    return desk


def hold_requests(page, pattern):
    """Hold all matching requests, and return a function that lets them and later ones through."""
    held, is_holding = [], True

    def release():
        nonlocal is_holding
        is_holding = False
        for route in held:
            route.continue_()

    page.route(pattern, lambda route: held.append(route) if is_holding else route.continue_())
    return release


def test_only_an_unseen_mail_stops_send_and_done(desk, mailbox, mail_servers):
    page = desk.page
    eva = mail_servers.account("eva")
    first = eva.compose(mailbox.address, LONG, subject="Tent", files={"plan.txt": b"1"})
    mailbox.put(first)
    desk.select("Tent")
    expect(page.locator("#letter-customer")).to_have_text(eva.address)
    expect(desk.log.locator(".letter-head")).to_be_in_viewport()
    desk.box.fill("It ships today.")
    desk.box.press("Alt+Enter")
    page.locator(".toast", has_text="done").get_by_text("Undo").click()
    expect(desk.box).to_have_value("It ships today.")
    expect(page.locator("#case-done-text")).to_have_text("Done")

    scroll(desk.log, "log => log.scrollTo(0, 0)")
    mailbox.put(eva.compose_reply(first, "STOP, I have moved.", to=mailbox.address))
    second = desk.log.get_by_text("STOP, I have moved.")
    expect(second).to_be_attached()
    expect(second).not_to_be_in_viewport()
    page.locator("#send").dblclick()
    expect(page.locator("#unseen-line")).to_contain_text("The customer has written again")
    expect(second).to_be_in_viewport()
    expect(page.locator("#send-done")).to_be_enabled()
    expect(desk.box).to_have_value("It ships today.")
    desk.box.press("Alt+Enter")
    expect(page.locator(".toast", has_text="done")).to_be_visible()


def test_a_greeting_is_not_the_mail_and_undo_follows_done(desk, mailbox, mail_servers):
    page = desk.page
    una = mail_servers.account("una")
    first = una.compose(mailbox.address, LONG, subject="Pegs")
    mailbox.put(first)
    desk.select("Pegs")
    expect(page.locator("#letter-customer")).to_have_text(una.address)
    expect(desk.log.locator(".letter-head")).to_be_in_viewport()
    desk.box.fill("It ships today.")
    mailbox.put(una.compose_reply(first, "Hello,\n\nme again.\n\nSo:\n\nSTOP.", to=mailbox.address))
    second = desk.log.locator(".letter .text", has_text="STOP.")
    scroll(second, SHOW_FIVE_LINES)
    expect(second).to_be_in_viewport()
    desk.box.press("Control+Enter")
    expect(page.locator("#unseen-line")).to_contain_text("The customer has written again")

    expect(page.locator("#send-done")).to_be_enabled()
    desk.box.press("Control+Enter")
    expect(desk.log.locator(".held")).to_contain_text("Leaves in")
    page.locator("#case-done").click()
    page.locator(".toast", has_text="done").get_by_text("Undo").click()
    expect(desk.box).to_have_value("It ships today.")
    expect(page.locator("#case-done-text")).to_have_text("Done")


def test_case_actions_know_a_letter_that_waits_for_its_file(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("ida"), "Ropes")
    disable_timeouts(page)
    release = hold_requests(page, "**/api/files/*")
    desk.box.fill("Here it is.")
    page.set_input_files("#picker", {"name": "a.txt", "mimeType": "text/plain", "buffer": b"Bill"})
    desk.box.press("Control+Enter")
    expect(desk.log.locator(".held.is-sending")).to_be_visible()
    page.click("#case-snooze")
    page.press("#snooze-panel [role=combobox]", "Enter")
    page.locator(".toast", has_text="snoozed").get_by_text("Undo").click()
    expect(desk.box).to_have_value("Here it is.")
    expect(page.locator("#case-snooze-text")).to_have_text("Snooze")

    expect(page.locator("#send-done")).to_be_enabled()
    desk.box.press("Control+Enter")
    expect(desk.log.locator(".held.is-sending")).to_be_visible()
    page.click("#case-done")
    release()
    expect(page.locator(".toast", has_text="done")).to_be_visible()  # without "no answer yet"


def test_a_stuck_letter_does_not_follow_its_replacement(windows, staff, mailbox, mail_servers):
    mia = staff.hire("Mia")
    desk = staff.desk(windows, mia)
    page = desk.page
    desk.open_tab("All")
    zoe = mail_servers.account("zoe")
    name = open_mail(desk, mailbox, zoe, "Zips")
    disable_timeouts(page)
    release = hold_requests(page, "**/api/drafts/*/send")
    desk.box.fill("We will refund it.")
    assert not page.evaluate(ASKS_BEFORE_CLOSING)
    with page.expect_request("**/send"):
        desk.box.press("Control+Enter")
    assert page.evaluate(ASKS_BEFORE_CLOSING)
    content = {"kind": "answer", "conversation": name, "to": zoe.address, "msg": "We cannot."}
    phone = staff.peer(windows, mia)
    phone.request("/api/drafts/phone/send", {"version": "phone.1", "content": content})
    windows.expected_error = re.compile(r"409.*/send")
    release()
    expect(page.locator("#unseen-line")).to_contain_text("from another browser")
    expect(desk.log.locator(".held")).to_contain_text(["We cannot."])
    expect(desk.box).to_have_value("We will refund it.")
    expect(page.locator("#send-done")).to_be_enabled()
    desk.box.press("Control+Enter")
    expect(desk.log.locator(".held")).to_contain_text(["Leaves in"] * 2)


def test_a_stuck_chat_answer_returns_only_if_it_was_replaced(windows, staff):
    def send_in_vain(*texts):
        traffic.lets_out = lambda _wire, event: event["key"] != Key.MESSAGE
        for text in texts:
            desk.box.fill(text)
            desk.box.press("Enter")
            expect(desk.log).to_contain_text(text)
        assert page.evaluate(ASKS_BEFORE_CLOSING)

    def reload():
        stuck = len(traffic.wires)
        traffic.lets_out = lambda wire, _event: wire.number > stuck
        page.reload()

    mia = staff.hire("Mia")
    traffic = Traffic()
    bob = windows.peers.customer(staff.urls[0], "Bob", "Can I return it?")
    desk = staff.desk(windows, mia, prepare=traffic.prepare)
    page = desk.page
    desk.select("Bob")
    desk.sees("Can I return it?")
    name = desk.person("Bob").get_attribute("data-name")
    send_in_vain("Hello.", "One moment.")
    reload()
    wait_for(page, 1, lambda: [text for text in bob.texts() if text == "One moment."])

    send_in_vain("We will refund it.")
    staff.peer(windows, mia).request("/api/messages", {"msg": "We cannot.", "receiver": name})
    reload()
    page.locator(".toast", has_text="from another browser").get_by_text("Open").click()
    expect(desk.box).to_have_value("We will refund it.")
    assert not page.evaluate(ASKS_BEFORE_CLOSING)
    assert "We will refund it." not in bob.texts()


def test_an_answer_that_she_has_scheduled_on_another_device_appears(windows, staff):
    mia = staff.hire("Mia")
    desk = staff.desk(windows, mia)
    windows.peers.customer(staff.urls[0], "Cem", "When does it ship?")
    name = desk.person("Cem").get_attribute("data-name")
    in_an_hour = (int(time.time()) + 3600) * 1000
    answer = {"msg": "Today.", "receiver": name, "clientId": "phone", "deliverAt": in_an_hour}
    staff.peer(windows, mia).request("/api/messages", answer)
    desk.select("Cem")
    expect(desk.page.locator("#scheduled")).to_contain_text("Today.")


def test_a_row_that_flashes_by_while_loading_is_unseen(windows, staff, desk, mailbox, mail_servers):
    page = desk.page
    mailbox.put(mail_servers.account("pam").compose(mailbox.address, LONG, subject="Poles"))
    name = desk.person("Poles").get_attribute("data-name")
    tom = staff.peer(windows, staff.hire("Tom"))
    tom.request(f"/api/conversations/{name}/entries", {"msg": "Do not ship."})
    disable_timeouts(page)
    release_delivery = hold_requests(page, "**/delivery")
    release_defaults = hold_requests(page, "**/api/letter-defaults?*")
    desk.select("Poles")
    note = desk.log.get_by_text("Do not ship.")
    expect(note).to_be_attached()
    expect(desk.log.locator(".letter-head")).to_contain_text("not verified")
    desk.log.evaluate(LOOK_AFTER_THREAD)
    release_delivery()  # gives the thread its position
    expect(page.locator("#letter-customer")).to_contain_text("pam@")
    expect(desk.log.locator(".letter-head")).to_be_in_viewport()
    scroll(note, "note => note.scrollIntoView()")
    expect(note).to_be_in_viewport()
    page.evaluate(AFTER_SETTLING)
    scroll(desk.log, "log => log.scrollTo(0, 0)")
    release_defaults()
    expect(page.locator("#letter-quote")).to_contain_text("Please send pole")
    desk.box.fill("It ships today.")
    desk.box.press("Control+Enter")
    expect(page.locator("#unseen-line")).to_contain_text("has left a note")
    expect(note).to_be_in_viewport()


def test_a_note_that_overtakes_the_send_is_shown(windows, staff, desk, mailbox, mail_servers):
    page = desk.page
    tom = staff.peer(windows, staff.hire("Tom"))
    name = open_mail(desk, mailbox, mail_servers.account("ida"), "Needles")

    def add_note(route):
        tom.request(f"/api/conversations/{name}/entries", {"msg": "Her card was declined."})
        route.continue_()

    windows.expected_error = re.compile(r"409.*/send")
    page.route("**/api/drafts/*/send", add_note, times=1)
    desk.box.fill("It ships today.")
    desk.box.press("Control+Enter")
    expect(page.locator("#unseen-line")).to_contain_text("has left a note")
    expect(desk.log.locator("[aria-current]")).to_contain_text("Her card was declined.")
    expect(page.locator("#send-done")).to_be_enabled()
    desk.box.press("Control+Enter")
    expect(desk.log.locator(".held")).to_contain_text("Leaves in")
    expect(page.locator("#unseen-line")).to_be_hidden()


def test_a_draft_is_listed_and_colleagues_know_of_it(windows, staff, desk, mailbox, mail_servers):
    page = desk.page
    uma = mail_servers.account("uma")
    open_mail(desk, mailbox, uma, "Bobbins")
    expect(page.locator("#drafts-open")).to_be_hidden()
    desk.box.fill("We will refund it.")
    open_mail(desk, mailbox, mail_servers.account("ted"), "Shuttles")
    tom = staff.desk(windows, staff.hire("Tom"))
    tom.open_tab("All")
    tom.select("Bobbins")
    expect(tom.person("Bobbins")).to_contain_text("has a draft")
    expect(tom.page.locator("#colleague-drafts")).to_contain_text("Mia")

    page.locator("#drafts-open").click()
    lines = [uma.address, "Bobbins", "We will refund it.", "Kept until"]
    expect(page.locator("#drafts .draft > *")).to_contain_text(lines)
    is_accessible(page)
    page.locator("#drafts .draft").click()
    expect(desk.box).to_have_value("We will refund it.")
    page.locator("#drafts-open").click()
    page.locator("#drafts").get_by_role("button", name="Discard").click()
    page.locator(".question").get_by_role("button", name="Discard").click()
    expect(page.locator("#drafts-open")).to_be_hidden()
    expect(desk.box).to_have_value("")
    expect(tom.page.locator("#colleague-drafts")).to_be_hidden()


def test_a_slow_send_is_undone_or_its_refusal_stays(windows, staff, desk, mailbox, mail_servers):
    page = desk.page
    name = open_mail(desk, mailbox, mail_servers.account("kim"), "Stove")
    slow = []

    def delay(route):
        slow.append(route)

    page.route("**/api/drafts/*/send", delay)
    desk.box.fill("It ships today.")
    with page.expect_request("**/send"):
        desk.box.press("Control+Enter")
    with page.expect_response("**/undo"):
        desk.box.press("Alt+r")
    expect(desk.box).to_have_value("It ships today.")
    slow.pop().continue_()

    with page.expect_request("**/send"):
        desk.box.press("Control+Enter")
    open_mail(desk, mailbox, mail_servers.account("lea"), "Lamp")
    expect(page.locator(".toast", has_text="Sending to")).to_be_visible()
    tom = staff.peer(windows, staff.hire("Tom"))
    tom.request(f"/api/conversations/{name}/entries", {"msg": "Do not ship."})
    windows.expected_error = re.compile(r"409.*/send")
    page.unroute("**/api/drafts/*/send")  # lets the delayed request continue
    failure = page.locator(".toast.lasting", has_text="was not sent")
    failure.get_by_text("Open").click()
    expect(page.locator("#unseen-line")).to_contain_text("has left a note")
    expect(failure).to_have_count(0)


def test_a_phone_shows_the_mail_of_a_listed_draft(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("ole"), "Boots")
    desk.box.fill("They ship today.")
    open_mail(desk, mailbox, mail_servers.account("pia"), "Laces")
    page.set_viewport_size({"width": 390, "height": 740})
    page.locator("#back").click()
    page.locator("#drafts-open").click()
    page.locator("#drafts .draft").click()
    expect(desk.box).to_have_value("They ship today.")
    expect(desk.log.get_by_text("Is it in stock?")).to_be_in_viewport()
