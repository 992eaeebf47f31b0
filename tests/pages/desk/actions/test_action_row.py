"""The desk's action row: the cost of common actions, and their safeguards."""

import re
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.attachments import PICTURE
from tests.support.browser.pages import DeskPage, Windows
from tests.support.browser.peers import Peer
from tests.support.browser.phones import SMALL_PHONE
from tests.support.browser.speech import hears
from tests.support.browser.staff import Staff
from tests.support.browser.timers import hold_timers
from tests.support.browser.traffic import (
    Traffic,
    all_except,
    disable_timeouts,
    wait_for,
)
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import Key, Rate

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

MAX_INPUTS = 2
UNNOTICED_MS = 15_000  # as in desk/writing/answer-guard.js
COLLECT_TIMERS = """(delayMs) => {
    const start = setTimeout;
    window.timers = [];
    window.setTimeout = (run, ms) => (ms === delayMs ? timers.push(run) : start(run, ms));
}"""
# A key with its modifiers counts once. Inserted text causes no key events.
RECORD_INPUTS = """() => {
    window.inputs = [];
    const record = ({ type, key }) => ["Alt", "Control"].includes(key) || inputs.push(type);
    for (const type of ["keydown", "pointerdown"]) addEventListener(type, record, true);
}"""


class Hands:
    """Operates a page either by keyboard or by mouse, while the page counts the inputs."""

    def __init__(self, page: Page, event: str) -> None:
        self._page = page
        self._event = event
        self.type = page.keyboard.insert_text
        page.evaluate(RECORD_INPUTS)

    def use(self, key: str, *buttons: str) -> None:
        if self._event == "keydown":
            self._page.keyboard.press(key)
        else:
            for selector in buttons:
                self._page.locator(selector).click()

    @contextmanager
    def count(self, action: str) -> Iterator[None]:
        yield
        inputs = Counter(self._page.evaluate("inputs.splice(0)"))
        assert list(inputs) == [self._event], action
        assert inputs[self._event] <= MAX_INPUTS, action


@pytest.fixture
def queue(windows: Windows, staff: Staff) -> list[Peer]:
    """Ada, Bea and Cem wait, in this order."""
    return [windows.peers.customer(staff.urls[0], name, "hi") for name in ("Ada", "Bea", "Cem")]


def open_desk(windows: Windows, staff: Staff, traffic: Traffic | None = None) -> DeskPage:
    desk = staff.desk(windows, staff.hire("Anna"), prepare=traffic.prepare if traffic else None)
    desk.open_tab("Waiting")
    expect(desk.page.locator("#waiting-count")).to_have_text("3")
    return desk


def is_ready(desk: DeskPage, name: str) -> None:
    expect(desk.selected).to_have_text(name)
    expect(desk.box).to_be_focused()


@pytest.mark.parametrize(("event", "colleague"), [("keydown", "Kenji"), ("pointerdown", "Paula")])
def test_ten_common_actions_take_two_keys_or_clicks(windows, staff, queue, event, colleague):
    ada, _bea, cem = queue
    peer = staff.peer(windows, staff.hire(colleague))
    peer.request("/api/replies", {"name": colleague, "texts": {"en": "It has shipped."}})
    cem.say("my voucher has expired")
    desk = open_desk(windows, staff)
    page, hands, send = desk.page, Hands(desk.page, event), "#composer [type=submit]"
    with hands.count("open who waits longest"):
        hands.use("Alt+u", "#open-waiting")
        is_ready(desk, "Ada")
    with hands.count("mark as urgent"):
        hands.use("Alt+x", "#case-more", "#case-urgent")
        expect(page.locator("#case-urgency")).to_have_text("Urgent")
    with hands.count("saved reply"):
        hands.use("/", "#replies-open")
        expect(page.locator("#replies-0")).to_contain_text("shipped")
        hands.use("Enter", "#replies-0")
    with hands.count("answer"):
        hands.type(" Enjoy!")
        hands.use("Enter", send)
        desk.sees("It has shipped. Enjoy!")
    with hands.count("send a picture"):
        with page.expect_file_chooser() as chooser:
            page.evaluate("0")  # the browser now intercepts the dialog
            hands.use("Alt+p", "#attach")
        chooser.value.set_files(PICTURE)
        expect(page.locator("#tray")).to_contain_text(PICTURE["name"])
        hands.use("Enter", send)
        expect(page.locator(".message[data-state=stored]")).to_have_count(3)
    with hands.count("note and back"):
        hands.use("Alt+n", "#note-mode")
        hands.type("a regular")
        hands.use("Enter", "#note-add")
        expect(desk.log).to_contain_text("a regular")
        is_ready(desk, "Ada")
    with hands.count("done and the next one"):
        hands.use("Alt+c", "#case-done")
        is_ready(desk, "Bea")
    desk.wait_for_actions()
    with hands.count("hand over"):
        hands.use("Alt+o", "#case-assign")
        option = f"dialog [role=option]:has-text('{colleague}')"
        expect(page.locator(option)).to_be_visible()
        hands.type(colleague)
        hands.use("Enter", option)
        is_ready(desk, "Cem")
    ada.say("and where is the invoice?")
    expect(page.locator("#waiting-panel .person", has_text="the invoice")).to_be_visible()
    with hands.count("back to one of mine"):
        hands.use("Alt+m", "#mine-tab", "#mine-panel .person")
        is_ready(desk, "Ada")
    with hands.count("find an old message"):
        hands.use("Control+k", "#search-open")
        hands.type("voucher")
        hands.use("Enter", "#palette [role=option]:has-text('voucher')")
        is_ready(desk, "Cem")
    assert "a regular" not in ada.texts()


def test_new_messages_and_drafts_hold_back_an_action_once(windows, staff, queue):
    """The first attempt shows what is in the way, even a namesake's answer; the second works."""
    ada = queue[0]
    colleague = staff.peer(windows, staff.hire("Anna"))
    desk = open_desk(windows, staff)
    desk.select("Ada")
    notice = desk.page.locator("#answered-first")
    desk.sees("hi")
    hold_timers(desk.page, UNNOTICED_MS)
    for key, is_typing in (("Enter", False), ("Alt+Enter", True)):
        if is_typing:
            desk.box.fill("mine")
        colleague.say(f"faster than {key}", to=ada.user)
        desk.sees(f"faster than {key}")
        desk.box.fill(f"mine by {key}")
        desk.box.press(key)
        expect(notice).to_contain_text(f"Anna has just answered:faster than {key}")
        expect(desk.box).to_have_value(f"mine by {key}")
        desk.box.press(key)
        ada.sees(f"mine by {key}")
        expect(notice).to_be_hidden()
    expect(desk.selected).to_have_text("Bea")

    desk.box.fill("goodbye")
    queue[1].say("and the pegs?")
    desk.sees("and the pegs?")
    desk.box.press("Alt+Enter")
    expect(notice).to_contain_text("Bea wrote while you were typing:and the pegs?")
    desk.wait_for_actions()
    desk.box.press("Alt+c")
    expect(notice).to_contain_text("You have an unsent draft")
    desk.wait_for_actions()
    desk.box.press("Alt+c")
    is_ready(desk, "Cem")
    expect(notice).to_be_hidden()
    assert "goodbye" not in queue[1].texts()

    cem, me = queue[2], desk.page.request.get(f"{staff.urls[0]}/api/me").json()["data"]["user"]
    desk.sees("hi")
    colleague.say("I will pass you on", to=cem.user)
    handover = {"act": "give", "to": me, "seen": colleague.user}
    colleague.request(f"/api/conversations/{cem.user}/case", handover)
    hears(desk.page, "assigned Cem to you")
    desk.say("not held back")
    cem.sees("not held back")

    desk.page.evaluate(COLLECT_TIMERS, UNNOTICED_MS)
    for number in (1, 2, 3):
        cem.say(f"question {number}")
        desk.sees(f"question {number}")
        colleague.say(f"answer {number}", to=cem.user)
        desk.sees(f"answer {number}")
        if number == 2:  # the first answer's timer must not release the second
            desk.page.evaluate("timers[0]()")
            desk.box.fill("late")
            desk.box.press("Enter")
            expect(notice).to_contain_text("has just answered:answer 2")
            desk.box.fill("")
    desk.page.evaluate("timers.at(-1)()")
    desk.say("after a while")
    cem.sees("after a while")


@pytest.mark.usefixtures("queue")
def test_typing_during_a_slow_done_stays_in_the_conversation(windows, staff):
    """Otherwise, the rest of a note or a search would be sent to the next customer."""
    desk, held = open_desk(windows, staff), []
    page = desk.page
    disable_timeouts(page)
    page.route("**/case", lambda route, _request: held.append(route))
    for name, key, field in (("Ada", "Alt+n", "#note-text"), ("Bea", "Control+k", "#search-text")):
        desk.select(name)
        desk.close_unanswered()
        wait_for(desk, 1, held)
        page.keyboard.press(key)
        held.pop().continue_()
        desk.hears_result(name)
        expect(desk.selected).to_have_text(name)
        expect(page.locator(field)).to_be_focused()
        page.keyboard.press("Escape")
    desk.select("Cem")
    desk.box.press("Alt+z")
    page.get_by_label("Remind me").press("Enter")
    wait_for(desk, 1, held)
    page.keyboard.press("Control+k")
    held.pop().continue_()
    desk.hears_result("Cem")
    expect(page.locator("#search-text")).to_be_focused()


def test_a_lost_take_is_repeated_without_effect_and_a_takeover_is_explained(windows, staff):
    customer = windows.peers.customer(staff.urls[0], "Ada", "hi")
    colleague = staff.peer(windows, staff.hire("Tom"))
    path = f"/api/conversations/{customer.user}/case"
    desk = staff.desk(windows, staff.hire("Mia"))
    page = desk.page
    desk.select("Ada")
    desk.box.fill("We will refund it.")

    def lose_response(route):
        route.fetch()
        colleague.request(path, {"act": "done", "seq": 1})
        route.abort()

    windows.expected_error = re.compile("ERR_FAILED.*/case")
    page.route("**/case", lose_response, times=1)
    expect(page.locator("#case-take")).not_to_have_attribute("hidden", "")
    with page.expect_response("**/case") as repeat:
        page.keyboard.press("Alt+y")
    case = repeat.value.json()["data"]["case"]
    assert (case["status"], case["entries"]) == ("done", 2)
    notice = page.locator("#answered-earlier")
    expect(notice).to_be_empty()
    colleague.request(path, {"act": "take", "seen": case["assignee"]})
    expect(notice).to_contain_text("now has this conversation")
    expect(desk.box).to_have_value("We will refund it.")

    desk.box.press("Alt+z")
    page.get_by_label("Remind me").fill("Ask the carrier")
    page.reload()
    expect(page.locator("#case-snooze")).to_be_visible()
    desk.box.press("Alt+z")
    expect(page.get_by_label("Remind me")).to_have_value("Ask the carrier")


def test_done_and_snooze_can_be_undone_and_respect_unseen_messages(windows, staff, queue):
    """A message that the agent has not seen keeps the conversation open."""
    traffic = Traffic()
    desk = open_desk(windows, staff, traffic)
    page = desk.page
    desk.select("Bea")
    desk.box.fill("all set")
    # The toast expires, so press its button as soon as it appears.
    page.evaluate("""() => {
        window.undone = [];
        const undo = () => {
            const button = document.querySelector("#case-undo");
            if (button.hidden) return;
            undone.push(document.querySelector(".action-result").firstChild.data);
            button.click();
        };
        new MutationObserver(undo).observe(document.querySelector("#toasts"), { childList: true });
    }""")
    desk.send_with("Send and done")
    expect(desk.log).to_contain_text("reopened")
    is_ready(desk, "Bea")
    desk.wait_for_actions()
    page.keyboard.press("Alt+z")
    page.get_by_role("dialog").get_by_role("option").first.click()
    expect(desk.log).to_contain_text("ended the snooze")
    assert page.evaluate("undone") == ["Done: Bea", "Snoozed: Bea"]

    desk.select("Ada")
    desk.sees("hi")
    traffic.lets_in = all_except(Key.MESSAGE, Key.CASE, Key.RESUME)

    def let_customer_write_first(_wire, event):
        """Any earlier, a request that is still in flight could reveal the message to the desk."""
        if event["key"] == Key.MESSAGE:
            queue[0].say("and the pegs?")
        return True

    traffic.lets_out = let_customer_write_first
    desk.box.fill("goodbye")
    desk.box.press("Alt+Enter")
    hears(page, "not marked as done")
    is_ready(desk, "Ada")
    expect(page.locator("#case-done")).to_have_text("Done")
    expect(desk.log).to_contain_text("marked this as unanswered")


def test_assignments_and_mentions_in_the_queue(windows, staff, queue):
    _ada, bea, cem = queue
    account, colleague = staff.hire("Ines"), staff.peer(windows, staff.hire("Olaf"))
    desk = staff.desk(windows, account)
    page = desk.page
    desk.open_tab("Waiting")
    desk.select("Ada")
    dan = windows.peers.customer(staff.urls[0], "Dan", "hi")
    expect(desk.person("Dan")).to_be_visible()
    staff.erase(dan.user)
    expect(desk.person("Dan")).to_have_count(0)  # the other rows stay frozen
    colleague.say("one moment", to=cem.user)
    expect(page.locator("#waiting-panel .departed .name")).to_have_text(["Cem"])
    desk.selected.hover()  # releases the order of the rows
    colleague.request(f"/api/conversations/{cem.user}/entries", {"msg": "@Ines refund?"})
    colleague.request(f"/api/conversations/{bea.user}/case", {"act": "give", "to": account})
    expect(page.locator("#waiting-panel .name")).to_have_text(["Bea", "Ada"])
    expect(desk.person("Bea")).to_contain_text("from Olaf")
    page.keyboard.press("Alt+c")
    desk.wait_for_actions()
    page.keyboard.press("Alt+c")  # confirms that Ada gets no answer
    expect(desk.log.locator("[aria-current]")).to_contain_text("refund?")
    expect(desk.note).to_be_focused()
    desk.note.fill("checking")
    desk.note.press("Enter")
    expect(desk.log).to_contain_text("checking")
    page.set_viewport_size(SMALL_PHONE)
    page.locator("#back").click()
    desk.select("Bea")
    page.go_back()
    expect(page.locator("#waiting-panel")).to_be_visible()
    cem.say("any news?")
    page.get_by_role("button", name="Show colleagues' customers").click()
    expect(page.locator("#waiting-panel .name")).to_have_text(["Bea", "Cem"])

    colleague.say("Ines will help you", to=cem.user)
    handover = {"act": "give", "to": account, "seen": colleague.user}
    colleague.request(f"/api/conversations/{cem.user}/case", handover)
    expect(desk.person("Cem")).to_contain_text("from Olaf")
    with page.expect_response("**/api/notifications/read"):
        desk.select("Cem")
    page.set_viewport_size({"width": 1280, "height": 720})
    page.reload()
    desk.open_tab("Waiting")
    expect(page.locator("#waiting-panel .name")).to_have_text(["Bea", "Cem"])
    desk.say("here I am")
    expect(page.locator("#waiting-count")).to_have_text("1")
    with page.expect_response("**/api/notifications/read"):
        colleague.request(f"/api/conversations/{cem.user}/entries", {"msg": "it has shipped"})
    expect(desk.person("Cem")).to_contain_text("your turn")
    expect(page.locator("#waiting-count")).to_have_text("2")


def test_a_bad_rating_stays_out_of_the_queue(windows, staff, queue):
    ada = queue[0]
    desk = open_desk(windows, staff)
    desk.select("Ada")
    desk.say("sold out")
    ada.sees("sold out")
    desk.act("Done")
    is_ready(desk, "Bea")
    ada.send(Rate(Rating.BAD))
    expect(desk.page.locator("#bell")).to_contain_text("1")
    desk.page.keyboard.press("Alt+u")
    is_ready(desk, "Cem")
    expect(desk.page.locator("#waiting-count")).to_have_text("2")


def test_internal_text_is_neither_sent_nor_lost(windows, staff, queue):
    staff.hire("Ulla")
    desk = open_desk(windows, staff)
    page = desk.page
    desk.select("Ada")
    for key, label in (("Alt+o", "Add a note"), ("Alt+z", "Remind me")):
        field = page.get_by_role("dialog").get_by_label(label)
        desk.box.press(key)
        field.fill("call back")
        field.press("Escape")
        desk.box.press(key)
        expect(field).to_have_value("call back")
        field.press("Escape")
    for text in ("/unknown", "ask @ulla, please"):
        desk.box.fill(text)
        desk.box.press("Alt+Enter")
        expect(page.locator("#internal")).to_be_visible()
        desk.box.press("Enter")
        expect(desk.box).to_have_value(text)
    page.keyboard.press("Alt+n")
    page.keyboard.press("Alt+w")
    expect(desk.note).to_be_focused()
    expect(desk.note).to_have_value("ask @ulla, please")
    desk.note.press("Escape")
    desk.say("write to shop@ulla.example")
    desk.box.fill("/imprint")
    page.locator("#composer [type=submit]").click()
    page.get_by_role("button", name="Send to the customer").click()
    queue[0].sees("/imprint")
    assert not {"/unknown", "ask @ulla, please"} & set(queue[0].texts())
