"""Frequent answers and questions in the editor of replies."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import click, open_as
from tests.support.browser.accessibility import is_accessible

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_a_question_is_dismissed_and_an_answer_saved(windows, staff):
    colleague, answer = (
        staff.peer(windows, staff.hire("Yusuf")),
        "Sure, {}, dogs are welcome here too.",
    )
    for name in ("Ada", "Bo", "Cem", "Dina", "Eli"):
        customer = windows.peers.customer(staff.urls[0], name, "Can I bring my dog?")
        colleague.request("/api/messages", {"receiver": customer.user, "msg": answer.format(name)})
    page = open_as(windows, staff, "Greta", "/settings/replies")
    folds = page.locator(".reply-rows summary")
    expect(folds).to_have_text(["You often write this", "Often asked, with no saved answer"])
    page.get_by_role("searchbox").fill("dogs")
    expect(page.get_by_text("Sent to 5 customers")).to_be_visible()
    page.get_by_role("searchbox").clear()
    expect(page.get_by_text("Sent to 5 customers")).to_be_hidden()
    folds.first.click()
    folds.last.click()
    page.get_by_text("Asked by 5 customers").click()
    is_accessible(page)
    click(page, "Don't suggest it again")
    expect(page.get_by_text("Asked by 5 customers")).to_have_count(0)
    page.get_by_text("Sent to 5 customers").click()
    expect(page.get_by_label("Reply in English")).to_have_value(answer.format("{?}"))
    page.get_by_label("Title").fill("Dogs")
    page.locator(".reply-footer").get_by_role("button", name="Save").click()
    expect(page.get_by_text("Sent to 5 customers")).to_have_count(0)
