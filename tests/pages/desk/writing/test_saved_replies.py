"""Creating saved replies, and inserting them into an answer."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.ime import InputMethod
from tests.support.browser.pages import Windows
from tests.support.browser.staff import Staff

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_a_saved_reply_is_created_found_and_inserted(windows: Windows, staff: Staff) -> None:
    """Created in a dialog, found by a slash and a fragment, and filled in with both names.

    It uses the language of the customer's last message.
    """
    xiu = windows.peers.customer(staff.urls[0], "Xiu", "hello")
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.select("Xiu")
    editor = desk.page.get_by_role("dialog", name="Replies and articles")
    desk.box.press_sequentially("/\n")  # without waiting for the list
    editor.get_by_role("button", name="Close").click()
    expect(desk.page.locator("#reply-editor")).to_have_count(0)
    expect(desk.page.locator("dialog[open]")).to_have_count(0)
    desk.box.press_sequentially("/")
    desk.page.get_by_role("option", name=re.compile("No saved replies yet")).click()
    expect(editor.get_by_label("Title")).to_be_focused()
    desk.page.keyboard.type("greeting")
    desk.page.keyboard.press("Escape")
    expect(desk.page.locator("#reply-editor")).to_have_count(0)
    desk.box.press_sequentially("/\n")
    expect(editor.get_by_label("Title")).to_have_value("greeting")
    editor.get_by_label("English").fill("Hi {name}, I am {agent}.")
    for language, text in {"Chinese": "{name}，您好！", "Greek": "Γεια!"}.items():
        editor.get_by_role("button", name="Another language").click()
        editor.get_by_label("Another language").select_option(label=language)
        editor.get_by_role("button", name="Add", exact=True).click()
        editor.get_by_role("textbox", name=language).fill(text)
    expect(editor.get_by_role("button", name="Publish")).to_have_count(0)
    expect(editor.get_by_role("button", name="Save")).to_be_in_viewport(ratio=0.99)
    editor.get_by_role("button", name="Save").click()
    expect(editor).to_contain_text("Saved. Only your team")
    is_accessible(desk.page)
    editor.get_by_role("button", name="Close").click()
    expect(desk.page.locator("#reply-editor")).to_have_count(0)
    expect(desk.page.locator("dialog[open]")).to_have_count(0)  # the text box has the focus again
    desk.page.keyboard.type("/greet")
    listed = desk.page.get_by_role("listbox", name="Saved replies").get_by_role("option")
    expect(listed.first).to_contain_text("greeting")
    desk.box.press("Enter")
    expect(desk.box).to_have_value("Hi Xiu, I am Anna.")
    desk.box.press("Enter")
    desk.sees("Hi Xiu, I am Anna.")
    xiu.say("你好")
    desk.sees("你好")
    desk.page.keyboard.type("/greet")
    expect(listed.first).to_contain_text("您好")
    desk.box.press("Enter")
    expect(desk.box).to_have_value("Xiu，您好！")
    xiu.say("Καλημέρα")
    desk.sees("Καλημέρα")
    desk.box.fill("/greet")
    expect(listed.first).to_contain_text("Γεια!")
    desk.box.fill("Xiu?Bye")
    desk.box.evaluate("(field) => field.setSelectionRange(4, 4)")
    desk.page.get_by_role("button", name="Saved replies").click()
    listed.first.click()
    desk.page.keyboard.type("!")
    expect(desk.box).to_have_value("Xiu? Γεια!! Bye")  # inserted at the cursor
    for draft, typed, result in (("", "gre", "Γεια!"), ("A.", "gre", "A. Γεια!"), ("", "zq", "zq")):
        desk.box.fill(draft)
        desk.page.get_by_role("button", name="Saved replies").click()
        desk.page.keyboard.type(f"{typed}\n")
        expect(desk.box).to_have_value(result)
        expect(listed).to_have_count(0)
    desk.box.fill("Hi,  Bye")
    desk.box.evaluate("box => box.setSelectionRange(4, 4)")
    desk.page.keyboard.type("/gre\n")
    expect(desk.box).to_have_value("Hi, Γεια! Bye")
    ime = InputMethod(desk.page)
    desk.box.fill("您好，")
    ime.compose("／")
    ime.commit("／")
    ime.compose("g r")  # Apple's Pinyin shows spaces
    ime.commit("gre")
    desk.box.press("Enter")
    expect(desk.box).to_have_value("您好，Γεια!")
    desk.box.fill("Hi, ")
    desk.page.keyboard.type("/")
    ime.compose("gre ")
    expect(listed.first).to_contain_text("greeting")
    ime.commit("gre ")  # a finished space ends the search
    expect(listed).to_have_count(0)
    for ordinary in ("red/gre", "See /zq", "5 € /gre"):
        desk.box.clear()
        desk.page.keyboard.type(f"{ordinary}\n")
        xiu.sees(ordinary)
    desk.box.fill("Yes. /gre")
    desk.box.press("Enter")
    expect(desk.page.locator("#internal")).to_contain_text("no saved reply was chosen")
    desk.say("See /imprint")
    xiu.sees("See /imprint")


def test_replies_are_edited_without_accounts(windows: Windows, urls: list[str]) -> None:
    page = windows.desk(urls[0]).page
    page.keyboard.press("Control+K")
    page.keyboard.type("Edit saved")
    page.get_by_role("option", name="Edit saved replies").click()
    editor = page.locator("#reply-editor")
    editor.get_by_label("Title").fill("Thanks")
    editor.get_by_label("English").fill("Thank you!")
    editor.get_by_role("button", name="Save").click()
    expect(editor).to_contain_text("Saved.")
