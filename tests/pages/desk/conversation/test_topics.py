"""Topics and labels at the desk, in the settings and in the statistics."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_each_topic_has_its_own_labels(windows, staff):
    url, anna = staff.urls[0], staff.hire("Anna", role=Role.ADMIN)
    admin = staff.peer(windows, anna)
    admin.request("/api/settings/desk/-", {"changes": {"ask_label": True}})
    returns = admin.request("/api/labels", {"name": "Returns"})
    kim = windows.peers.customer(url, "Kim", "Where is my parcel?")
    windows.peers.customer(url, "Lars", "hello")
    desk = staff.desk(windows, anna)
    page = desk.page
    shown, field = page.locator("#case-labels"), page.get_by_label("Find or create a label")
    earlier = page.locator("#others-list").get_by_role("button")
    desk.select("Kim")

    desk.close_unanswered()
    field.press("Escape")  # leaves the conversation open
    desk.act("Done")
    field.fill("Delivery")
    is_accessible(page)
    field.press("Enter")
    desk.return_to("Kim")
    expect(shown).to_have_text("Delivery")
    desk.filter_by("Label", "Delivery")
    expect(desk.person("Lars")).to_have_count(0)
    expect(desk.person("Kim")).to_be_visible()

    for act in ("reopen", "done"):
        admin.request(f"/api/conversations/{kim.user}/case", {"act": act, "seq": 1})
    expect(desk.log.get_by_text("marked this as done")).to_have_count(2)
    expect(earlier).to_have_count(0)
    kim.say("Can I send it back?")
    expect(shown).to_be_empty()
    expect(earlier).to_have_count(1)
    expect(earlier).to_contain_text("Delivery")
    expect(earlier).to_contain_text("Anna")
    expect(page.get_by_role("tab", name="All")).to_have_attribute("aria-selected", "true")
    expect(desk.person("Kim")).to_contain_text("Can I send it back?")  # the filter keeps her
    desk.filter_by("Label", "All labels")
    page.keyboard.press("Alt+l")
    expect(page.locator("#label-options")).to_contain_text("Earlier topicsDeliveryAll labels")
    field.fill("ret")
    field.press("Enter")
    divider = desk.log.locator("[data-kind=topic]")
    expect(divider).to_contain_text("New topic: Returns")
    expect(desk.log.locator("[data-kind=topic] + li")).to_contain_text("Can I send it back?")
    (head,) = admin.request(f"/api/conversations?list=waiting&label={returns['id']}")
    assert head["conversation"] == kim.user

    desk.act("Label…")
    page.get_by_role("option", name="Returns Remove").click()
    expect(shown).to_be_empty()
    desk.close_unanswered()
    page.get_by_role("button", name="Continue without a label").click()
    expect(desk.selected).to_have_text("Lars")
    expect(earlier).to_have_count(0)

    page.goto(f"{url}/numbers?period=4-weeks")
    page.get_by_role("button", name="Label", exact=True).click()
    expect(page.locator("#breakdown tbody th")).to_have_text(["Delivery", "No label"])


def test_admin_edits_labels(windows, staff):
    ben = staff.hire("Ben", role=Role.ADMIN)
    admin, page = staff.peer(windows, ben), staff.page(windows, ben, "/settings/rules#closing")

    def colours():
        return {label["name"]: label["colour"] for label in admin.request("/api/labels")}

    page.get_by_label("New label").fill("Bill")
    page.get_by_role("button", name="Add label").click()
    row = page.get_by_role("group", name="Bill")
    row.get_by_label("Colour").select_option("Blue")
    row.get_by_label("Name").fill("Invoice")
    page.keyboard.press("Tab")
    row = page.get_by_role("group", name="Invoice")
    expect(row).to_contain_text("Saved")
    assert colours()["Invoice"] == 6
    row.get_by_role("button", name="Delete").click()
    page.get_by_role("dialog").get_by_role("button", name="Delete").click()
    expect(page.get_by_label("New label")).to_be_focused()
    assert "Invoice" not in colours()
