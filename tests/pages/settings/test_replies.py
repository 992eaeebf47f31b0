"""The page for replies and articles."""

import re

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import click, enter, go_to, is_saved, open_as
from tests.pages.templates import PAGES
from tests.support.browser.accessibility import is_accessible

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

PROBLEM_IN_CHINESE = """async () => {
  const load = (name) => import(`/pages/${name}.js`);
  await (await load("ui/i18n")).chooseLanguage("zh");
  const problem = { path: "size", reason: "invalid", message: "look: size: expected a number" };
  const { Refused } = await load("client/rest");
  const error = new Refused("", "invalid_setting", { problems: [problem] });
  return (await load("settings/problems")).describeProblem(error);
}"""


def stored(page, name):
    replies = page.evaluate("fetch('/api/replies').then((answer) => answer.json())")["data"]
    return next((reply for reply in replies if reply["name"] == name), None)


def write(page, title, text):
    page.get_by_label("Title").fill(title)
    page.get_by_label("Reply in English").fill(text)


def test_an_article_is_published_and_its_edits_stay_private(windows, staff):
    windows.expected_error = re.compile("status of 400")
    page = open_as(windows, staff, "Greta", "/settings/replies")
    text, status = page.get_by_label("Reply in English"), page.locator(".reply-status")
    write(page, "Returns", "Hi ")
    click(page, "Customer's name")
    click(page, "Publish for customers")
    expect(page.locator(".reply-footer")).to_contain_text("Remove the names and blanks")
    text.fill("You have **30 days**.\nHow it works")
    click(page, "Heading")
    page.locator(".reply-tools [type=file]").set_input_files(PAGES / "icons/app-192.png")
    expect(page.locator(".reply-preview img")).to_have_js_property("naturalWidth", 192)
    expect(page.locator(".reply-preview h2")).to_have_text("How it works")
    page.set_viewport_size({"width": 1280, "height": 720})
    expect(page.locator(".reply-preview").get_by_alt_text("Picture")).to_be_in_viewport()
    click(page, "Another language…")
    page.get_by_label("Another language").select_option("de")
    click(page, "Add")
    page.get_by_label("Reply in German").fill("Sie haben")
    expect(page.locator(".reply-original").get_by_text("**30 days**")).to_be_in_viewport()
    page.get_by_label("Reply in German").fill("")
    click(page, "English")
    click(page, "Edit sections…")
    page.keyboard.type("Orders\n")
    click(page, "Close")
    expect(page.get_by_label("Help centre section")).to_have_value("orders")
    click(page, "Publish for customers")
    expect(status).to_contain_text("Published.")
    published = stored(page, "Returns")
    assert (published["public"], published["section"]) == (True, "orders")
    is_accessible(page)

    text.fill("You have 6")
    click(page, "New")
    page.reload()
    expect(text).to_have_value("You have 6")
    assert stored(page, "Returns") == published
    write(page, "Returns / exchanges", "You have **60 days**.")
    click(page, "Publish changes")
    expect(status).to_contain_text("Published.")
    assert stored(page, "Returns / exchanges")["slug"] == "returns"
    address = page.get_by_role("link", name="View").evaluate("(link) => link.href")
    assert "60 days" in page.request.get(address).text()

    click(page, "Unpublish")
    expect(status).to_contain_text("Only your team")
    click(page, "Delete")
    click(page.get_by_role("dialog"), "Delete")
    expect(text).to_have_value("")
    assert stored(page, "Returns / exchanges") is None


def test_typed_text_survives_a_slow_save_an_outage_and_a_conflict(windows, staff):
    windows.expected_error = re.compile("status of 409|ERR_FAILED")
    page = open_as(windows, staff, "Greta", "/settings/replies")
    text, footer = page.get_by_label("Reply in English"), page.locator(".reply-footer")
    write(page, "Hours", "From 9")

    def type_more(route):
        text.fill("From 9 to 5")
        assert route.fetch().ok
        route.abort()

    page.route("**/api/replies", type_more, times=1)
    with page.expect_response("**/api/replies"):  # that of the repeat
        click(page, "Save")
    expect(page.get_by_role("button", name="Hours EN Draft")).to_be_visible()
    colleague = staff.peer(windows, staff.hire("Yusuf"))
    colleague.request(
        "/api/replies", {"name": "Times", "insteadOf": "Hours", "texts": {"en": "From 8"}}
    )
    click(page, "Save")
    expect(footer).to_contain_text("From 8")
    click(page, "Replace their version with mine")
    expect(footer).to_contain_text("Saved.")
    assert stored(page, "Times")["texts"]["en"] == "From 9 to 5"

    colleague.request("/api/replies", {"name": "Times", "texts": {}})
    text.fill("From 10")
    click(page, "Save")
    expect(footer).to_contain_text("changed or deleted")
    click(page, "Save")
    expect(footer).to_contain_text("Saved.")


def test_imported_rows_are_published_unless_the_file_decides(windows, staff):
    page = open_as(windows, staff, "Greta", "/settings/replies")
    click(page, "Import…")
    dialog = page.get_by_role("dialog")
    publish = dialog.get_by_role("button", name="Import and publish")
    for content, count in ((b"title,text,public\nA,a,yes\nB,b,", 2), (b"title,text\nGifts,Yes", 1)):
        file = {"name": "faq.csv", "mimeType": "text/csv", "buffer": content}
        page.get_by_label("CSV file").set_input_files(file)
        expect(dialog).to_contain_text(f"New: {count}")
        expect(publish).to_be_visible(visible=count == 1)
    publish.click()
    expect(dialog).to_be_hidden()
    assert stored(page, "Gifts")["public"]


def test_a_spreadsheet_is_checked_and_imported_on_a_phone(windows, staff):
    page = open_as(windows, staff, "Greta", "/settings/replies")
    page.set_viewport_size({"width": 360, "height": 720})
    click(page, "Import…")
    for public, result in (("perhaps", "Line 2"), ("yes", "To be published: 1")):
        content = f"title;text;public\nSizes;Measure your foot.;{public}".encode()
        file = {"name": "faq.csv", "mimeType": "text/csv", "buffer": content}
        page.get_by_label("CSV file").set_input_files(file)
        expect(page.get_by_role("dialog")).to_contain_text(result)
    assert stored(page, "Sizes") is None
    click(page, "Import")
    expect(page.get_by_role("dialog")).to_be_hidden()  # the page behind it takes no input
    page.get_by_role("searchbox").fill("foot")
    expect(page.locator(".reply-rows bdi")).to_have_text(["Sizes"])
    page.get_by_role("button", name="Sizes").click()
    expect(page.get_by_label("Title")).to_be_focused()
    is_accessible(page)
    click(page, "All texts")
    expect(page.get_by_role("button", name="Sizes")).to_be_focused()
    assert page.evaluate(PROBLEM_IN_CHINESE) == "格式不正确，请检查内容是否完整、是否应填在此栏。"


def test_a_question_to_tap_is_linked_to_an_article(windows, staff):
    page = open_as(windows, staff, "Greta", "/settings/replies")
    write(page, "Delivery", "It takes two days.")
    click(page, "Publish for customers")
    expect(page.locator(".reply-status")).to_contain_text("Published.")
    go_to(page, "Appearance")
    enter(page, "Questions to tap", "Is it in stock?\nHow long does it take?")
    menu = page.get_by_role("combobox", name="How long does it take?")
    menu.select_option("delivery")
    is_saved(page, "What a tap does")
    page.reload()
    expect(menu).to_have_value("delivery")
    enter(page, "Questions to tap", "Is it in stock?\nWhen will it arrive?")
    is_saved(page, "Questions to tap")
    page.reload()
    expect(page.get_by_role("combobox", name="When will it arrive?")).to_have_value("delivery")
    expect(page.get_by_role("combobox", name="Is it in stock?")).to_have_value("")


def test_switching_on_suggestions_shows_the_next_step(windows, staff):
    page = open_as(windows, staff, "Greta", "/settings/replies")
    switch, state = page.get_by_role("switch"), page.locator("#suggestions .state-line")
    switch.check()
    expect(state).to_contain_text(re.compile("needs the model|component is missing"))
    switch.uncheck()
    expect(state).to_be_hidden()
