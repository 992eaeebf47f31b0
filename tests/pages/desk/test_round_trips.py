"""A mail opens in one round trip, and the next one loads together with the action."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.letters import holding_letters, mailbox_keys
from tests.support.browser.traffic import (
    RequestLog,
    Traffic,
    all_except,
    disable_timeouts,
    wait_for,
)
from zmqchat.protocol.client_events import Key, Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

CONNECTIONS = 6  # of a browser, over HTTP/1.1
# The clock stands still, so that no preloaded response expires on a busy machine.
HOLD_RESPONSES = """() => {
    const now = Date.now();
    Date.now = () => now;
    const send = window.fetch;
    window.held = [];
    window.fetch = (url, options) => {
        const response = send(url, options);
        if (!window.pattern || !String(url).match(pattern)) return response;
        return new Promise((resolve) => held.push({ response, release: () => resolve(response) }));
    };
}"""
# Postponed loads are sent after 3 s, which a busy machine may need.
NO_LONG_TIMERS = """() => {
    const start = window.setTimeout;
    window.setTimeout = (run, ms, ...rest) => (ms >= 3000 ? 0 : start(run, ms, ...rest));
}"""


@pytest.fixture
def staff(mailbox, start_cluster):
    return start_cluster(own_argv=holding_letters, **mailbox_keys(mailbox))


class Shop:
    """A desk with three waiting mails, whose responses can be held back."""

    def __init__(self, windows, staff, mailbox, mail_servers):
        self.admin = staff.peer(windows, staff.hire("Tom", role=Role.ADMIN))
        self.traffic = Traffic()
        self.desk = staff.desk(windows, staff.hire("Mia"), prepare=self.traffic.prepare)
        self.page = self.desk.page
        self.desk.open_tab("All")
        self.subjects = {}
        for number, sender in enumerate(("ann", "bob", "eva")):
            subject = f"Tent {number}"
            account = mail_servers.account(sender)
            mailbox.put(account.compose(mailbox.address, f"Where is {subject}?", subject=subject))
            self.subjects[self.desk.person(subject).get_attribute("data-name")] = subject
        expect(self.page.locator("#mail-new")).to_be_visible()
        self.requests = RequestLog()
        self.requests.prepare(self.page)
        disable_timeouts(self.page)
        self.page.evaluate(HOLD_RESPONSES)

    def hold(self, name):
        """From now on, hold only the responses to actions and about this conversation."""
        self.release()
        self.page.evaluate("name => { window.pattern = `${name}|/(send|case)$` }", name)

    def wait_for_trip(self):
        wait_for(self.page, CONNECTIONS, lambda: self.page.evaluate("held.map(() => 0)"))
        self.page.evaluate("Promise.all(held.map((one) => one.response)).then(() => null)")

    def finish_trip(self):
        self.wait_for_trip()
        self.page.evaluate(f"held.splice(0, {CONNECTIONS}).forEach((one) => one.release())")

    def release(self):
        self.page.evaluate("window.pattern = null; held.splice(0).forEach((one) => one.release())")

    def expect_usable(self, name):
        question = f"Where is {self.subjects[name]}?"
        letters = self.desk.log.locator(".letter")
        # The previous mail and its answer may still be shown. Two matches would end the wait.
        expect(letters.first).to_contain_text(question)
        expect(letters).to_have_count(1)
        expect(self.page.locator("#letter-quote")).to_contain_text(question)
        expect(self.page.locator("#letter-customer")).to_be_enabled()

    def open(self, name):
        self.desk.select(self.subjects[name])
        self.expect_usable(name)

    def send_and_done(self):
        self.desk.box.fill("It ships today.")
        self.desk.box.press("Alt+Enter")

    def add_note(self, name):
        self.admin.request(f"/api/conversations/{name}/entries", {"msg": "Do not ship."})

    def list_read(self):
        return [mark["conversation"] for mark in self.traffic.sent(Key.READ)]


@pytest.fixture
def shop(windows, staff, mailbox, mail_servers):
    return Shop(windows, staff, mailbox, mail_servers)


def test_each_mail_is_one_trip_away(shop):
    # New mail starts a reload timer in desk/persons/person.js. Timers of one length fire in order.
    shop.page.evaluate("new Promise((resolve) => setTimeout(resolve, 1000))")
    first, second, third = shop.subjects
    shop.hold(first)
    shop.desk.select(shop.subjects[first])
    shop.finish_trip()
    shop.expect_usable(first)

    shop.hold(second)
    assert not shop.requests.urls(second)
    shop.send_and_done()
    shop.finish_trip()
    shop.expect_usable(second)

    shop.hold(third)
    expect(shop.page.locator("#case-done")).to_be_enabled()
    loads = shop.requests.urls(second)
    assert len(loads) == len(set(loads))
    for needless in ("own-messages", "topics"):
        assert not shop.requests.urls(f"{first}/{needless}")
    shop.page.locator("#case-no-answer").dispatch_event("click")
    shop.finish_trip()
    shop.expect_usable(third)


def test_the_next_mail_has_what_happened_during_send(shop):
    first, second, _ = shop.subjects
    shop.open(first)
    shop.hold(second)
    shop.send_and_done()
    shop.wait_for_trip()
    shop.page.evaluate("held.splice(1).forEach((one) => one.release())")
    shop.add_note(second)
    wait_for(
        shop.page, 1, lambda: [e for e in shop.traffic.received(Key.CASE) if "Do not" in str(e)]
    )
    expect(shop.desk.selected).to_have_text(shop.subjects[first])
    assert second not in shop.list_read()
    shop.release()
    shop.expect_usable(second)
    expect(shop.desk.log).to_contain_text("Do not ship.")


def test_a_mail_that_is_erased_during_send_is_passed_over(shop, staff):
    first, second, third = shop.subjects
    shop.open(first)
    shop.hold(second)
    shop.send_and_done()
    shop.wait_for_trip()
    staff.erase(second)
    expect(shop.desk.person(shop.subjects[second])).to_have_count(0)
    shop.release()
    shop.expect_usable(third)


@pytest.fixture
def read_log(shop):
    shop.admin.request("/api/settings/read_log/-", {"changes": {"enabled": True}})


@pytest.mark.usefixtures("read_log")
def test_a_refused_send_logs_no_read_of_the_next_mail(shop, windows):
    first, _, _ = shop.subjects
    windows.expected_error = re.compile("409.*/send")
    shop.open(first)
    shop.traffic.lets_in = all_except(Key.CASE)
    shop.add_note(first)
    shop.send_and_done()
    expect(shop.desk.log).to_contain_text("Do not ship.")
    expect(shop.desk.box).to_have_value("It ships today.")
    logged = {one["conversation"] for one in shop.admin.request("/api/read-log")}
    assert logged & set(shop.subjects) == {first}


@pytest.mark.usefixtures("read_log")
def test_with_the_read_log_the_next_mail_loads_before_any_reload(shop):
    first, second, _ = shop.subjects
    shop.open(first)
    load_count = len(shop.requests.urls(f"{first}/delivery"))
    shop.page.evaluate(NO_LONG_TIMERS)
    shop.page.evaluate(f"window.pattern = '{second}|{first}/delivery|/send$'")
    shop.send_and_done()
    # The events arrive before the response, and a held letter makes the desk reload its channel.
    expect(shop.desk.log).to_contain_text(re.compile("done", re.IGNORECASE))
    shop.page.evaluate("held.shift().release()")
    wait_for(shop.page, 1, lambda: shop.requests.urls(f"{first}/delivery")[load_count:])
    urls = shop.page.evaluate("Promise.all(held.map(async (one) => (await one.response).url))")
    assert all(second in url for url in urls[:CONNECTIONS])
    shop.finish_trip()
    shop.expect_usable(second)
