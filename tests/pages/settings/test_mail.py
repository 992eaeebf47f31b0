"""The mail settings: setting up a server, and whether it works."""

import asyncio
import re
from contextlib import contextmanager

import pytest
from aiosmtpd.handlers import Sink
from aiosmtpd.smtp import SMTP
from playwright.sync_api import expect

from tests.outbound.smtp_server import PASSWORD, USER
from tests.pages.mail.server import mail_section
from tests.pages.settings.forms import box, click, enter, field, go_to, is_saved, open_as, stored
from tests.support.browser.accessibility import is_accessible
from tests.support.loop_thread import LoopThread
from tests.support.processes import PATIENCE_S
from zmqchat.protocol.client_events import Role
from zmqchat.store.db.health import ServiceId
from zmqchat.store.models import ServiceHealthTable
from zmqchat.store.notifications import service_notifications

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

# A password manager that ignores every attribute. Like Bitwarden, it focuses the field first.
AUTOFILL = """(input) => {
    input.click();
    input.focus();
    input.value = "her own login";
    for (const type of ["input", "change"]) input.dispatchEvent(new Event(type, { bubbles: true }));
    input.blur();
}"""


def let_the_failure_last(staff):
    """Make it five minutes old, and notify the admins as the next check would."""
    with staff.transactions() as transactions:
        table, database = ServiceHealthTable, transactions.database
        with transactions.write() as now_ms:
            table.update(failing_since=table.failing_since - 300_000).execute(database)
        changes = service_notifications.plan(database, {ServiceId("mail"): "mail"}, now_ms)
        service_notifications.apply(transactions, changes)


@contextmanager
def unencrypted_server():
    """Yield the address of a mail server that accepts everything, and offers no STARTTLS."""

    async def listen():
        loop = asyncio.get_running_loop()
        return await loop.create_server(lambda: SMTP(Sink(), loop=loop), "127.0.0.1", 0)

    async def close():
        server.close()

    with LoopThread("unencrypted mail", PATIENCE_S) as thread:
        server = thread.wait(listen())
        try:
            yield f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        finally:
            thread.wait(close())


def test_mail_page_says_working_only_after_a_success(windows, start_cluster, mail_server, tmp_path):
    staff = start_cluster(mail=mail_section(mail_server, tmp_path))
    page = staff.page(windows, staff.hire("Greta", role=Role.ADMIN), "/settings")
    state, channel = (
        page.locator("#content .health"),
        page.locator(".channels li", has_text="E-mail"),
    )
    mark = page.locator("#settings-nav").get_by_role("img", name="Needs your attention")

    def send_test():
        page.locator("input[type=email]").fill("greta@shop.example")
        page.get_by_role("button", name="Send a test").click()

    expect(channel).to_contain_text("Not tested yet")
    channel.click()
    expect(state).to_contain_text("Not used yet")
    mail_server.refusal = "554 5.2.252 SendAsDenied"
    send_test()
    expect(state).to_contain_text(re.compile("Not working: .?The mail server refused.*554 5.2.252"))

    let_the_failure_last(staff)
    page.goto(f"{staff.urls[0]}/profile")
    page.locator("#bell").click()
    page.get_by_role("button", name="needs your attention").click()
    expect(channel).to_contain_text(re.compile("Not working since.*554 5.2.252"))
    expect(mark).to_be_visible()
    is_accessible(page)
    channel.click()
    expect(page.locator("#bell-count")).to_be_hidden()

    mail_server.refusal = ""
    send_test()
    expect(state).to_contain_text("Working")
    expect(mark).to_be_hidden()
    go_to(page, "Channels")
    expect(channel).to_contain_text(re.compile("Working.*Last sent"))


def test_a_mail_server_is_set_up_and_tested(windows, start, mail_server):
    page = open_as(windows, start(mail={"internal": True}), "Greta", "/settings/mail")
    page.get_by_label("Somewhere else").check()
    enter(page, "Password", "entered first")
    expect(field(page, "Password")).to_contain_text("Not saved")
    enter(page, "Server", mail_server.address)
    is_saved(page, "Password")  # together with the server
    enter(page, "User name", USER)
    enter(page, "Your e-mail address", "chat@shop.example")
    click(page, "Send a test e-mail")
    expect(page.locator(".delivery")).to_contain_text("didn't accept the sign-in")
    enter(page, "Password", PASSWORD)
    is_saved(page, "Password")
    for label, value in (("User name", USER), ("Password", "")):
        expect(box(page, label)).to_have_attribute("data-lpignore", "true")
        box(page, label).evaluate(AUTOFILL)
        expect(box(page, label)).to_have_value(value)
    click(page, "Send a test e-mail")
    expect(page.locator(".delivery")).to_contain_text(re.compile("Sent to .?chat@shop.example"))
    expect(box(page, "Password")).to_have_value("")
    is_accessible(page)


def test_a_server_without_encryption_leads_to_that_setting(windows, start):
    page = open_as(windows, start(mail={"internal": True}), "Greta", "/settings/mail")
    with unencrypted_server() as address:
        page.get_by_label("Somewhere else").check()
        enter(page, "Your e-mail address", "chat@shop.example")
        enter(page, "Server", address)
        click(page, "Send a test e-mail")
        expect(page.locator(".delivery")).to_contain_text("offers no encryption")
        click(page.locator(".delivery"), "Encryption")
        expect(page.get_by_role("radio", name="STARTTLS")).to_be_focused()
        page.get_by_role("radio", name="None").check()
        click(page, "Send a test e-mail")
        expect(page.locator(".delivery")).to_contain_text("Sent to")


def test_a_known_provider_needs_only_an_address_and_a_password(windows, start):
    """The saves never reach the node, which would connect to the provider."""
    page = open_as(windows, start(), "Greta", "/settings/mail")
    card = {"values": stored(page, "mail"), "secret": "none"}

    def save(route):
        if route.request.url.endswith("/secret"):
            card["secret"] = "stored"
            route.fulfill(json={"code": 1, "data": {"card": card}})
        else:
            card["values"] |= route.request.post_data_json["changes"]
            route.fulfill(json={"code": 1, "data": card})

    page.route("**/api/settings/mail/**", save)
    page.get_by_label("Fastmail").check()
    enter(page, "Your e-mail address", "wool@shop.example")
    enter(page, "Password", "an app password")
    is_saved(page, "Password")
    expect(box(page, "Server")).to_be_hidden()
    expected = {"server": "smtp.fastmail.com:465", "security": "tls", "user": "wool@shop.example"}
    assert expected.items() <= card["values"].items()
    is_accessible(page)

    page.get_by_label("Gmail").click()
    click(page, "Cancel")  # another server would delete the password
    expect(page.get_by_label("Fastmail")).to_be_checked()
    assert expected.items() <= card["values"].items()
