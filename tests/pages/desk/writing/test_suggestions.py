"""The line of suggested replies, and the blanks, headings and pictures of a reply."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.ime import InputMethod

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

QUESTION = "When will my parcel be delivered?"


def is_report(response):
    return response.url.endswith("/suggestions") and response.request.method == "POST"


def test_a_suggestion_is_inserted_completed_and_reported(windows, staff):
    colleague = staff.peer(windows, staff.hire("Yusuf"))
    texts = {"Delivery": "## Delivery\nOrder {?number} arrives on {?}.", "Tracking": "See our map."}
    for name, text in texts.items():
        colleague.request(
            "/api/replies", {"name": name, "texts": {"en": text}, "questions": [QUESTION]}
        )
    colleague.request("/api/replies", {"name": "Address", "texts": {"en": "High Street"}})
    ada = windows.peers.customer(staff.urls[0], "Ada", QUESTION)
    desk = staff.desk(windows, staff.hire("Anna"))
    page, line = desk.page, desk.page.get_by_role("group", name="Suggested")
    desk.select("Ada")
    expect(line.get_by_role("button")).to_have_text(["Delivery", "Tracking", ""])
    is_accessible(page)
    desk.box.press("/")
    expect(page.locator("#replies b")).to_have_text(["Delivery", "Tracking", "Address"])

    line.get_by_role("button", name="Tracking").click()
    expect(desk.box).to_have_value("See our map.")
    page.keyboard.press("Alt+A")
    ime = InputMethod(page)
    ime.compose("shun")
    expect(desk.box).to_have_value("**Delivery**\nOrder shun arrives on {?}.")
    ime.press("Escape")
    ime.compose("")
    expect(desk.box).to_have_value("**Delivery**\nOrder {?number} arrives on {?}.")
    ime.compose("yi")  # the blank is selected again
    ime.cancel_as_safari()
    expect(desk.box).to_have_value("**Delivery**\nOrder {?number} arrives on {?}.")
    page.keyboard.press("Enter")
    expect(page.locator("#internal")).to_contain_text("a blank is not filled in")
    ime.compose("yi qi")
    ime.commit("17")
    page.keyboard.press("Tab")
    page.keyboard.type("Monday")
    with page.expect_response(is_report) as report:
        page.keyboard.press("Enter")
    assert report.value.ok
    assert report.value.request.post_data_json == {"act": "used", "name": "Delivery", "seq": 1}
    ada.sees("**Delivery**\nOrder 17 arrives on Monday.")
    expect(line).to_be_hidden()

    ada.say(QUESTION)
    with page.expect_response(is_report) as report:
        line.get_by_role("button", name="No suggestion fits").click()
    assert report.value.request.post_data_json == {"act": "none", "seq": 3}
    expect(line).to_be_hidden()


def test_a_picture_becomes_a_link_and_code_is_unchanged(windows, staff):
    page = staff.page(windows, staff.hire("Anna"), "/profile")
    path, code = f"/api/pictures/{'a' * 32}", "```sh\n## comment\n```"
    message = page.evaluate(
        "async (text) => (await import('/pages/shell/replies/reply-text.js')).toMessage(text)",
        f"## **Size** chart\n\n![Chart]({path})\n{code}",
    )
    assert message == f"**Size chart**\n\n[Chart]({staff.urls[0]}{path})\n{code}"
