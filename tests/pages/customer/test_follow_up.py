"""The automatic message below an unanswered question, and its field for an e-mail address."""

import re
from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import expect

from tests.pages.mail.server import mail_section
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import CustomerPage
from tests.support.browser.timers import pause_clock
from tests.support.processes import wait_until

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

PRIVACY_URL = "https://shop.example/privacy"
QUESTION = "Where can we send our answer?"
IN_CHAT = "You'll find our answer here when you come back."


@pytest.fixture
def shop(mail_server, start_cluster, tmp_path):
    """Run a node with a mail server, a site that is closed for three days, and an open one."""
    today = datetime.now(UTC).date()
    closed = [f"{today}..{today + timedelta(days=2)}"]
    hours = dict.fromkeys(("weekdays", "sat", "sun"), "9:00-17:00")
    hours |= {"time_zone": "UTC", "closed": closed}
    sites = [{"name": "closed", "hours": hours, "privacy_url": PRIVACY_URL}, {"name": "open"}]
    auth = {"mode": "accounts", "sites": sites}
    return start_cluster(port_group=__name__, auth=auth, mail=mail_section(mail_server, tmp_path))


class Visitor(CustomerPage):
    """The customer page with the parts of the automatic message."""

    def __init__(self, page):
        super().__init__(page)
        self.notice = page.locator("#follow-up")
        self.address = page.get_by_role("textbox", name="Your e-mail address")
        self.card = page.locator("#address-card")

    def press(self, name):
        self.notice.get_by_role("button", name=name).click()


def ask(windows, shop, site, text="Which yarn?"):
    visitor = Visitor(windows.page(f"{shop.urls[0]}/?site={site}"))
    expect(visitor.status).to_have_attribute("data-state", "online")
    visitor.say(text)
    visitor.sees(text)
    return visitor


def test_a_closed_shop_asks_for_the_address_and_says_what_it_stored(windows, shop):
    windows.context = {"timezone_id": "Asia/Tokyo", "locale": "en-GB"}
    visitor = ask(windows, shop, "closed")
    page = visitor.page
    expect(visitor.notice).to_contain_text(re.compile(r"We're closed until \w+day at 18:00\."))
    expect(visitor.notice).to_contain_text(QUESTION)
    expect(visitor.address).to_be_focused()
    expect(visitor.notice.get_by_role("link", name="Privacy")).to_have_attribute(
        "href", PRIVACY_URL
    )
    for typed, problem in (("jane,mail", "not a complete"), ("jane@mail", "The end is missing")):
        visitor.address.fill(typed)
        visitor.address.press("Enter")
        expect(page.locator("#address-problem")).to_contain_text(problem)
    is_accessible(page)
    other_tab = Visitor(page.context.new_page())
    other_tab.page.goto(page.url)
    expect(other_tab.address).to_be_visible()

    visitor.address.fill("jane@mial.example")
    page.get_by_role("button", name="E-mail me the answer").dblclick()
    for tab in (visitor, other_tab):
        expect(tab.card).to_contain_text("We will write to jane@mial.example")
        expect(tab.address).to_be_hidden()
    expect(page.get_by_text("You can close this window now.")).to_be_visible()
    expect(visitor.notice).to_be_focused()
    is_accessible(page)

    page.reload()
    visitor.press("Change")
    expect(visitor.address).to_have_value("jane@mial.example")
    visitor.address.fill("jane@mail.example")
    visitor.address.press("Enter")
    expect(other_tab.card).to_contain_text("jane@mail.example")
    visitor.press("Add your name")
    expect(page.locator("#reach input:visible")).to_have_count(1)
    visitor.name.fill("Jane")
    visitor.name.press("Enter")
    expect(page.locator("#who")).to_have_text("Jane")
    expect(page.locator("#address-name")).to_be_hidden()
    user, agent = visitor.identity["user"], shop.peer(windows, shop.hire("Anna"))
    assert "jane@mail.example" in str(agent.request(f"/api/customers/{user}"))
    agent.say("Merino.", to=user)
    expect(visitor.notice).to_be_hidden()


def test_text_in_the_wrong_field_is_not_lost(windows, shop):
    visitor = ask(windows, shop, "closed", "Is it a gift for tom@mail.example?")
    expect(visitor.address).to_have_value("tom@mail.example")  # offered, but not stored
    expect(visitor.address).to_be_focused()
    visitor.address.fill("and in blue please")
    visitor.address.press("Enter")
    expect(visitor.box).to_have_value("and in blue please")
    expect(visitor.box).to_be_focused()
    visitor.say("ida@mail.example")
    expect(visitor.card).to_contain_text("We will write to ida@mail.example")


def test_a_typed_address_is_saved_without_a_confirmation(windows, shop):
    visitor = ask(windows, shop, "closed")
    visitor.address.fill("ida@mail.example")
    visitor.box.click()
    expect(visitor.card).to_contain_text("We will write to ida@mail.example")
    expect(visitor.box).to_be_focused()

    other_tab = Visitor(visitor.page.context.new_page())
    other_tab.page.goto(visitor.page.url)
    other_tab.press("Change")
    other_tab.address.fill("ida@work.example")
    other_tab.page.goto("about:blank")
    agent, path = (
        shop.peer(windows, shop.hire("Cleo")),
        f"/api/customers/{visitor.identity['user']}",
    )
    wait_until(
        lambda: "ida@work.example" in str(agent.request(path)),
        "the address",
        state=lambda: agent.request(path),
    )


def test_the_field_does_not_take_the_focus_back(windows, shop):
    page = windows.page(f"{shop.urls[0]}/?site=closed", prepare=lambda page: page.clock.install())
    visitor = Visitor(page)
    expect(visitor.status).to_have_attribute("data-state", "online")
    pause_clock(page)
    visitor.say("Which yarn?")
    wait_until(
        lambda: page.clock.run_for(20) or visitor.address.is_visible(),
        "the field",
        state=page.content,
    )
    visitor.address.fill("ida")
    visitor.box.focus()
    page.clock.run_for(2000)
    expect(visitor.box).to_be_focused()


def test_no_thanks_is_remembered_and_can_be_undone(windows, shop):
    visitor = ask(windows, shop, "closed")
    visitor.address.fill("not@wanted.example")
    visitor.press("No, thanks")
    expect(visitor.notice).to_contain_text(IN_CHAT)
    visitor.page.clock.install()
    visitor.page.reload()
    visitor.say("And which needles?")
    visitor.sees("And which needles?")
    expect(visitor.notice).to_contain_text(IN_CHAT)
    expect(visitor.address).to_be_hidden()

    pause_clock(visitor.page)
    visitor.page.evaluate("() => { WebSocket.prototype.send = () => {}; }")
    visitor.say("And which size?")
    visitor.page.clock.run_for(10_500)
    expect(visitor.bubble("And which size?")).to_contain_text("Not sent yet")
    expect(visitor.notice).to_be_hidden()
    visitor.page.clock.resume()
    visitor.page.reload()
    expect(visitor.notice).to_contain_text(IN_CHAT)
    visitor.press("Add your e-mail")
    expect(visitor.address).to_be_focused()


def test_an_open_shop_asks_after_a_wait_and_interrupts_no_typing(windows, shop):
    agent = shop.peer(windows, shop.hire("Ben"))
    page = windows.page(f"{shop.urls[0]}/?site=open", prepare=lambda page: page.clock.install())
    visitor = Visitor(page)
    expect(page.locator("#availability")).to_have_text("We're here")  # nodes report it with a delay
    visitor.say("Which yarn?")
    visitor.sees("Which yarn?")
    visitor.box.fill("and also")
    expect(visitor.notice).to_be_hidden()
    page.clock.fast_forward("02:00")
    expect(visitor.notice).to_contain_text(f"Sorry to keep you waiting. {QUESTION}")
    page.clock.run_for(2000)
    expect(visitor.box).to_be_focused()
    visitor.address.fill("half@ma")
    agent.say("One moment.", to=visitor.identity["user"])
    visitor.sees("One moment.")
    expect(visitor.address).to_have_value("half@ma")
    expect(visitor.address).to_be_focused()
    visitor.address.fill("half@mail.example")
    visitor.address.press("Enter")
    expect(visitor.card).to_be_visible()
    agent.say("It is in stock.", to=visitor.identity["user"])
    expect(visitor.notice).to_be_hidden()
    page.reload()  # sets the page's clock by the node's again
    expect(page.locator("#availability")).to_have_text("We're here")
    visitor.say("In blue?")
    expect(visitor.bubble("In blue?")).to_contain_text(
        "if you leave, we answer to half@mail.example"
    )
