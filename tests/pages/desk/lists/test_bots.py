"""The inbox while a bot works on a question. tests/javascript/desk-bots.test.mjs has the rules."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.commands import run_command

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_a_customer_is_counted_until_the_bot_hands_over_or_lapses(windows, staff):
    url = staff.urls[0]
    desk = staff.desk(windows, staff.hire("Ida"))
    created = run_command(staff.cluster, "token", "create", "mia", "--display-name", "Mia")
    headers = {"Authorization": f"Bearer {re.search(r'(?m)^\S{30,}$', created)[0]}"}
    page = desk.page

    def bot(path, **data):
        expect(page.request.post(f"{url}/api/{path}", headers=headers, data=data)).to_be_ok()

    desk.open_tab("Waiting")
    vera = windows.peers.customer(url, "Verena", "My tent has a hole")
    bot(f"conversations/{vera.user}/case", act="take")
    expect(page.locator("#empty-pane-title")).to_have_text("Customers with a bot: 1")
    expect(page.locator("#waiting-panel")).to_contain_text("Customers with a bot: 1")
    expect(desk.person("Verena")).to_have_count(0)
    expect(page).to_have_title("Inbox")

    page.get_by_role("button", name="Show bots' customers").click()
    desk.select("Verena")
    working = re.compile(r"Mia \(bot\).? is working on this")
    expect(desk.person("Verena")).to_contain_text(working)
    expect(page.locator("#case-reminder", has_text=working)).to_be_visible()
    page.get_by_role("button", name="Hide bots' customers").click()

    bot(f"conversations/{vera.user}/case", act="wait", msg="She wants a repair.")
    expect(page).to_have_title("(1) Inbox")
    expect(desk.person("Verena")).to_be_visible()
    expect(page.locator("#log")).to_contain_text("handed this over to a person")
    expect(page.locator("#log")).to_contain_text("She wants a repair.")

    uwe = windows.peers.customer(url, "Uwe", "When are you open?")
    expect(page).to_have_title("(2) Inbox")  # the grace has lapsed
    desk.select("Uwe")
    bot("messages", receiver=uwe.user, msg="From nine to five.", clientId="hours")
    uwe.say("That solved it")
    expect(page.locator("#log")).to_contain_text(re.compile(r"confirmed that .?Mia \(bot\)"))
    expect(page).to_have_title("(1) Inbox")

    wim = windows.peers.customer(url, "Wim", "Where is my parcel?")
    bot(f"conversations/{wim.user}/case", act="take")
    desk.open_tab("All")
    desk.select("Wim")
    expect(page.locator("#case-reminder")).to_have_text(working)
    desk.say("I will look for it.")
    wim.sees("I will look for it.")
    expect(page.locator("#case-reminder")).to_be_empty()
