"""Thanks after "Done", and automatic closing, as agents, admins and customers see them."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import box, is_saved, open_as
from tests.support.browser.accessibility import is_accessible

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


@pytest.fixture
def shop(start_cluster):
    return start_cluster(desk={"auto_close": {"remind_after_s": 1, "close_after_s": 1}})


def test_conversation_closes_by_itself_and_agent_corrects_thanks(shop, windows):
    zoe = windows.peers.customer(shop.urls[0], "Zoe", "my tent leaks")
    settings = open_as(windows, shop, "Greta", "/settings/rules#closing")
    switch = "Close conversations when the customer stops replying"
    box(settings, switch).check()
    is_saved(settings, switch)
    built_in = settings.get_by_label("Reminder (English)").get_attribute("placeholder")
    is_accessible(settings)
    settings.close()

    desk = shop.desk(windows, shop.hire("Anna"))
    log, bar = desk.page.get_by_role("log"), desk.page.locator("#thanks")
    desk.select("Zoe")
    desk.sees("my tent leaks")
    desk.say_at_once("which model?")  # typing would delay the reminder
    zoe.sees(built_in)
    expect(desk.bubble(built_in).locator(".author")).to_have_text("Support")
    expect(log).to_contain_text("Closed automatically")
    expect(bar).to_be_hidden()

    zoe.say("fixed it myself, you're a star")
    bar.get_by_role("button", name="Close as a thank-you").click()
    expect(log).to_contain_text("Anna marked this as only thanks")
    zoe.say("Thanks, Anna!")
    expect(bar).to_contain_text("it stays done")
    bar.get_by_role("button", name="Needs an answer").click()
    expect(bar).to_be_hidden()
    desk.open_tab("Waiting")
    expect(desk.person("Zoe")).to_be_visible()
    desk.close_unanswered()
    expect(desk.page.locator("#waiting-count")).to_have_text("0")
    zoe.say("order 4711 is missing")
    expect(desk.page.locator("#waiting-count")).to_have_text("1")
    desk.sees("order 4711 is missing")
    expect(bar).to_be_hidden()
