"""A whole chat as the screen reader Orca speaks it, in the widget and at the desk."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.orca import PROGRAMS, run_orca
from tests.support.browser.sites import AGENT, Widget
from tests.support.browser.staff import Staff
from tests.support.client import DESK

pytestmark = [pytest.mark.large, pytest.mark.browser, pytest.mark.programs(*PROGRAMS)]

QUESTION = "My tent has a broken pole."
ANSWER = "We will send a new one."


def test_customer_and_agent_follow_a_chat_by_ear(browser, windows, running, agent, tmp_path):
    shop, cluster = running
    with run_orca(browser.browser_type, tmp_path) as orca:
        widget = Widget(orca.page)
        orca.visit(shop.origin + shop.page())
        expect(widget.launcher).to_be_visible()
        orca.move_to("Open chat")
        orca.press("Return")
        orca.hears("Message entry")
        orca.type(QUESTION)
        orca.press("Return")
        agent.sees(QUESTION)
        customer = widget.user
        agent.say(ANSWER, to=customer)
        orca.hears(f"Anna.*{ANSWER}")

        agent.mark_done(customer, ANSWER)
        said = orca.hears("How did we do")  # Orca speaks in order, so a repetition came before
        assert said.count(ANSWER) == 1
        assert QUESTION not in said
        orca.move_to("Good", key="shift+Tab")
        orca.press("Return")
        orca.hears("Thank you!")
        assert agent.request(f"/api/conversations/{customer}/entries")[-1]["kind"] == "good"

        Staff(cluster).sign_in(orca.page, AGENT)
        orca.visit(f"{cluster.urls[0]}/desk")
        expect(orca.page.locator("#waiting-count")).to_have_text("0")
        orca.press("Tab")  # she is at work, so the new row makes no sound
        ben = windows.peers.customer(cluster.urls[0], "Ben Roth", "Where is my parcel?")
        orca.hears("Ben Roth")

        accounts = (DESK, AGENT, customer, ben.user)
        assert [text for text in orca.speech if any(name in text for name in accounts)] == []
