"""The text box: Enter with and without an input method (IME), and length limits."""

import re

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.ime import InputMethod, are_guarded
from tests.support.browser.pages import CustomerPage, DeskPage, Windows
from tests.support.browser.phones import PHONE, TOUCH
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import Traffic
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES, Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


@pytest.fixture
def customer(windows: Windows, urls: list[str], request: pytest.FixtureRequest) -> CustomerPage:
    """Chat under the name of the test."""
    page = windows.customer(urls[0])
    page.enter(request.node.name[:64])
    expect(page.box).to_be_focused()
    return page


def test_ime_enter_submits_no_form(windows: Windows, urls: list[str]) -> None:
    """In Chrome's event order it submits neither the name nor a message; the next Enter does."""
    customer = windows.customer(urls[0])
    fields = ("name", "address", "rating-line", "reach-name", "reach-email", "text", "help-query")
    are_guarded(customer.page, *fields)
    ime = InputMethod(customer.page)
    customer.name.focus()
    ime.compose("wan")
    customer.name.press("Enter")
    expect(customer.name).to_be_visible()
    ime.commit("王")
    customer.name.press("Enter")
    expect(customer.page.get_by_text("You are 王")).to_be_visible()

    expect(customer.box).to_be_focused()
    customer.box.evaluate(
        """box => box.addEventListener("keydown", (event) => {
            box.dataset.composing = String(event.isComposing);
        })"""
    )
    for text in ("n", "ni", "ni h", "ni hao"):
        ime.compose(text)
    ime.press("Enter")
    expect(customer.box).not_to_have_attribute("data-composing", re.compile(""))
    expect(customer.box).to_have_value("ni hao")
    ime.commit("你好")
    expect(customer.box).to_have_value("你好")
    assert customer.texts() == []
    customer.box.press("Enter")
    expect(customer.box).to_have_attribute("data-composing", "false")
    customer.sees("你好")

    # One Enter ends Korean's last syllable, and then arrives again as an ordinary key.
    ime.commit("안")
    ime.compose("녕")
    ime.press("Enter")
    ime.commit("녕")
    customer.box.press("Enter")
    customer.sees("안녕")
    expect(customer.box).to_have_value("")
    assert customer.texts() == ["你好", "안녕"]


# As Safari does it: the composition ends before its Enter, which has only the key code 229.
PICK = """(box) => {
    const tell = (event) => box.dispatchEvent(event);
    tell(new CompositionEvent("compositionstart", { bubbles: true }));
    box.value += "tent";
    tell(new InputEvent("input", { bubbles: true, isComposing: true }));
    tell(new CompositionEvent("compositionend", { bubbles: true }));
    tell(new KeyboardEvent("keydown",
        { key: "Enter", keyCode: 229, bubbles: true, cancelable: true }));
    return box.value;
}"""


def test_ime_enter_chooses_no_saved_reply(windows: Windows, urls: list[str]) -> None:
    """The saved replies open on every character that input methods produce for a slash."""
    windows.peers.customer(urls[0], "Lin", "hello")
    desk = windows.desk(urls[0])
    headers = (f"letter-{name}" for name in ("to", "cc", "bcc", "subject"))
    are_guarded(desk.page, *headers, "text", "letter-forwarded", "note-text", "search-text")
    reply = {"name": "tent", "texts": {"en": "Tents are waterproof."}}
    assert desk.page.request.post(f"{urls[0]}/api/replies?user=super_admin", data=reply).ok
    desk.select("Lin")
    for slash in "/／、":
        desk.box.fill("")
        desk.page.keyboard.insert_text(slash)
        expect(desk.page.get_by_role("option", name="tent")).to_be_visible()
        assert desk.box.evaluate(PICK) == f"{slash}tent"
    # The page's rule is about 50 ms by the browser's clock.
    desk.page.evaluate("() => new Promise((resolve) => { setTimeout(resolve, 60); })")
    desk.box.press("Enter")
    expect(desk.box).to_have_value("Tents are waterproof.")

    # Escape cancels the candidates, not the note: its rest would go to the customer.
    desk.box.fill("")
    note_mode = desk.page.locator("#note-mode")
    note_mode.click()
    ime = InputMethod(desk.page)
    ime.commit("这个客户")
    ime.compose("hen ma")
    ime.cancel_as_safari()
    ime.commit("很难缠")
    expect(desk.page.locator("#note-text")).to_have_value("这个客户很难缠")
    expect(desk.page.locator("#note-text")).to_be_focused()


def choose_enter(desk: DeskPage, choice: str) -> None:
    """Choose in the settings what Enter does."""
    desk.page.locator("#settings-button").click()
    desk.page.get_by_role("radio", name=choice).check()
    desk.page.keyboard.press("Escape")


def test_enter_sends_or_makes_a_new_line(customer: CustomerPage) -> None:
    # By default Shift+Enter makes a new line, and Enter sends unless the text is blank.
    customer.say("")
    customer.say("  \n ")
    customer.box.clear()
    customer.box.press_sequentially("up")
    customer.box.press("Shift+Enter")
    customer.box.press_sequentially("down")
    customer.box.press("Enter")
    customer.sees("up\ndown")
    expect(customer.box).to_have_value("")
    assert customer.texts() == ["up\ndown"]


def test_an_agent_can_let_enter_make_a_new_line(windows: Windows, urls: list[str]) -> None:
    """Then Ctrl+Enter or Cmd+Enter sends; the setting survives a reload."""
    windows.peers.customer(urls[0], "Enno C", "hello")
    desk = windows.desk(urls[0])
    desk.select("Enno C")
    expect(desk.box).to_have_attribute("enterkeyhint", "send")
    choose_enter(desk, "Inserts a new line")
    expect(desk.box).to_have_attribute("enterkeyhint", "enter")
    desk.page.reload()
    desk.sees("hello")
    desk.box.press_sequentially("one")
    desk.box.press("Enter")
    desk.box.press_sequentially("two")
    desk.box.press("Control+Enter")
    desk.sees("one\ntwo")
    for text, key in (("three", "Meta+Enter"), ("four", "Control+Shift+Enter")):
        desk.box.press_sequentially(text)
        desk.box.press(key)
        desk.sees(text)
    choose_enter(desk, "Sends the message")
    desk.say("five")
    desk.sees("five")


def test_enter_makes_a_new_line_on_a_touch_screen(windows: Windows, urls: list[str]) -> None:
    windows.context = {"viewport": PHONE, **TOUCH}
    customer = windows.named_customer(urls[0], "Tine C")
    expect(customer.box).to_have_attribute("enterkeyhint", "enter")
    customer.box.press_sequentially("one")
    customer.box.press("Enter")
    customer.box.press_sequentially("two")
    customer.page.get_by_role("button", name="Send").tap()
    customer.sees("one\ntwo")
    customer.page.reload()
    customer.sees("one\ntwo")
    expect(customer.box).not_to_be_focused()  # the keyboard would cover the messages
    assert customer.box.evaluate("box => parseFloat(getComputedStyle(box).fontSize)") >= 16


def test_agent_can_make_enter_send_on_a_touch_screen(windows: Windows, staff: Staff) -> None:
    windows.peers.customer(staff.urls[0], "Tine D", "hello")
    colleague = staff.peer(windows, staff.hire("Yngvar"))
    colleague.request("/api/replies", {"name": "zeltbahn", "texts": {"en": "It is waterproof."}})
    windows.context = {"viewport": PHONE, **TOUCH}
    desk = staff.desk(windows, staff.hire("Anna"))
    choose_enter(desk, "Sends the message")
    desk.select("Tine D")
    desk.box.fill("three")
    desk.box.press("Enter")
    desk.sees("three")
    InputMethod(desk.page).compose("four")  # as Android's keyboards do with every word
    desk.box.press("Enter")
    desk.sees("four")
    expect(desk.box).to_have_value("")

    # The pickers open, filter and pick in mid-word.
    ime = InputMethod(desk.page)
    desk.box.fill("Yes. ")
    ime.commit("/")
    ime.compose("zelt")
    expect(desk.page.get_by_role("option").first).to_contain_text("zeltbahn")
    desk.box.press("Enter")
    expect(desk.box).to_have_value("Yes. It is waterproof.")
    desk.box.press("Alt+n")
    desk.note.fill("＠")
    ime.compose("yng")
    expect(desk.page.get_by_role("option")).to_contain_text(["Yngvar"])
    desk.note.press("Enter")
    expect(desk.note).to_have_value("＠Yngvar ")


WITHOUT_SIZING = """const supports = CSS.supports;
CSS.supports = (...words) => words[0] !== "field-sizing" && supports.apply(CSS, words);
addEventListener("DOMContentLoaded", () => {
    document.querySelector("#text").style.setProperty("field-sizing", "fixed");
});"""


@pytest.mark.parametrize("sizes_itself", [True, False])
def test_text_box_grows_up_to_a_limit_then_scrolls(
    windows: Windows, urls: list[str], sizes_itself: bool
) -> None:

    def prepare(page: Page) -> None:
        if not sizes_itself:
            page.add_init_script(WITHOUT_SIZING)

    customer = windows.named_customer(urls[0], f"Udo C {sizes_itself}", prepare=prepare)
    height = "box => box.getBoundingClientRect().height"
    heights = []
    for lines in (1, 5, 40, 0):
        customer.box.fill("\n".join(["line"] * lines))
        heights.append(customer.box.evaluate(height))
    one, five, forty, none = heights
    assert none == one < five < forty < 200
    customer.box.fill("line\n" * 40)
    assert customer.box.evaluate("box => box.scrollHeight > box.clientHeight")


def test_an_oversized_message_is_flagged_and_not_sent(customer: CustomerPage) -> None:
    """The remaining bytes are shown near the limit."""
    left = customer.page.locator("#text-left")
    customer.box.fill("a" * (MAX_MESSAGE_BYTES // 2))
    expect(left).to_be_hidden()
    customer.box.fill("中" * (MAX_MESSAGE_BYTES // 3))
    expect(left).to_have_text("1 byte left")
    alert = customer.page.locator("#text-problem")
    expect(alert).to_be_hidden()
    too_long = "中" * (MAX_MESSAGE_BYTES // 3 + 1)
    customer.box.fill(too_long)
    expect(left).to_have_text("2 bytes too many")
    expect(alert).to_contain_text(re.compile(f"too long.*at most {MAX_MESSAGE_BYTES} bytes"))
    customer.box.press("Enter")
    expect(customer.box).to_have_value(too_long)
    customer.say("short")
    customer.sees("short")
    assert customer.texts() == ["short"]
    expect(alert).to_be_hidden()


def test_text_leaves_the_box_only_once_it_is_displayed(windows: Windows, urls: list[str]) -> None:
    traffic = Traffic(lets_out=lambda _wire, event: event["key"] != Key.MESSAGE)
    customer = windows.named_customer(urls[0], "Vera C", prepare=traffic.prepare)
    customer.box.fill("never gone")
    shown = customer.box.evaluate(
        """box => {
            const enter = { key: "Enter", bubbles: true, cancelable: true };
            box.dispatchEvent(new KeyboardEvent("keydown", enter));
            return [box.value, document.querySelector(".message .text")?.textContent];
        }"""
    )
    assert shown == ["", "never gone"]


def test_send_button_is_disabled_while_there_is_nothing_to_send(
    windows: Windows, urls: list[str]
) -> None:
    """Covers whitespace, the state after sending, and a restored draft."""
    customer = windows.named_customer(urls[0], "Quinn")
    send = customer.page.get_by_role("button", name="Send")
    expect(send).to_be_disabled()
    customer.box.fill("  \n")
    expect(send).to_be_disabled()
    customer.box.fill("something")
    customer.page.reload()
    expect(send).to_be_enabled()
    send.click()
    customer.sees("something")
    expect(send).to_be_disabled()
    expect(customer.box).to_be_focused()
