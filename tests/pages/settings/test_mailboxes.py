"""Connecting a mailbox, with Dovecot and Postfix. No preset's server is ever saved."""

import base64
import functools
import re
from urllib.parse import parse_qs, urlsplit

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import (
    add_channel,
    box,
    click,
    confirm,
    enter,
    field,
    fits_a_phone,
    go_to,
    open_as,
    stored,
)
from tests.support.cluster_processes import with_patience
from tests.support.processes import wait_until
from zmqchat.features.email.mailboxes import round_trip
from zmqchat.store.db.health import ServiceId
from zmqchat.store.models import ServiceHealthTable
from zmqchat.store.notifications import service_notifications

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

ADDRESS = "Address that customers write to"
RECEIVING, SENDING = "Server for receiving", "Server for sending"


@pytest.fixture
def start(start):
    timeouts = ("STEP_TIMEOUT_S", "RECEIVE_TIMEOUT_S", "PLUS_TIMEOUT_S")
    return functools.partial(start, own_argv=with_patience(round_trip, *timeouts))


def choose(page, provider):
    page.get_by_role("radio", name=provider).check()


def enter_servers(page, account):
    for label, key in ((RECEIVING, "imap_server"), (SENDING, "smtp_server")):
        enter(page, label, account.card()[key])
        expect(box(page, label)).to_have_value(re.compile(r"^127\.0\.0\.1:"))


def mailbox_id(page):
    return parse_qs(urlsplit(page.url).query)["id"][0]


def let_the_failure_last(staff, page, shop):
    with staff.transactions() as transactions:
        problems = {ServiceId("mailbox", mailbox_id(page)): shop.address}
        with transactions.write() as now_ms:
            table = ServiceHealthTable
            table.update(failing_since=table.failing_since - 300_000).execute(transactions.database)
        changes = service_notifications.plan(transactions.database, problems, now_ms)
        service_notifications.apply(transactions, changes)


def test_a_mailbox_is_turned_on_only_after_its_test_has_passed(windows, mail_servers, start):
    shop, ann = mail_servers.account("support"), mail_servers.account("ann")
    shop.put(ann.compose(shop.address, auto_submitted="auto-replied"), age_s=86_400)
    staff = start(mail={"internal": True}, teams=[{"id": "sales", "name": "Sales"}])
    page = open_as(windows, staff, "Greta", "/settings")
    test = page.locator("#mailbox-test")
    page.get_by_role("link", name="E-mail").click()
    choose(page, "Somewhere else")
    enter(page, ADDRESS, f"typo{shop.address}")
    enter_servers(page, shop)
    enter(page, RECEIVING, f"127.0.0.1:{mail_servers.ports.imap}")
    page.get_by_role("combobox", name="already there").select_option("Bring them in from a date")
    page.get_by_role("combobox", name="Team").select_option("Sales")
    click(page, "Save and test")
    expect(box(page, "Password")).to_be_focused()
    page.keyboard.type(f"{shop.password}\n")
    expect(test).to_contain_text("another kind of encryption")
    fits_a_phone(page)
    test.get_by_role("button", name="STARTTLS").click()
    expect(test).to_contain_text("didn't accept the sign-in")
    expect(test.get_by_role("button")).to_have_text(["Test again"])

    enter(page, ADDRESS, shop.address.upper())
    click(page, "Test again")
    expect(page.get_by_role("heading", name="The test passed")).to_be_focused()
    values = stored(page, "mailbox", mailbox_id(page))
    assert (values["enabled"], values["plus_addressing"], values["team"]) == (True, False, "sales")
    assert values["conversation_per"] == "thread"
    click(page, "Close")
    expect(page.locator(".channel-status")).to_have_text(["Working", "Working"])
    url = f"{staff.urls[0]}/api/set-aside"
    wait_until(lambda: page.request.get(url).json()["data"]["mails"], "old mail", state=shop.files)
    page.reload()
    expect(page.get_by_role("link", name="Set-aside e-mails: 1")).to_be_visible()
    fits_a_phone(page)

    click(page, "Pause")
    expect(page.get_by_role("dialog")).to_contain_text("alerts and password links will stop too")
    click(page.get_by_role("dialog"), "Pause")
    expect(page.get_by_role("button", name="Test and turn on")).to_be_visible()
    page.goto(f"{staff.urls[0]}/settings/mailbox")  # the link "Set up e-mail"
    click(page, "Test and turn on")
    expect(test).to_contain_text("The mailbox is on")
    click(page, "Close")
    click(page, "Change the mailbox")
    enter(page, SENDING, f"localhost:{mail_servers.ports.submission}")
    click(page, "Save and test")
    expect(field(page, "Password")).to_contain_text("enter the password again")

    shop.set_password("changed")
    shop.kick()
    go_to(page, "Channels")
    row = page.locator(".channels li", has_text="E-mail")  # only one: the mistyped one is gone
    expect(row).to_contain_text("didn't accept the sign-in")
    expect(row).not_to_contain_text("AUTHENTICATIONFAILED")
    row.click()
    page.get_by_text("What the server said").first.click()
    expect(page.get_by_text("AUTHENTICATIONFAILED")).to_be_visible()
    fits_a_phone(page)
    let_the_failure_last(staff, page, shop)
    page.reload()
    page.locator("#bell").click()
    expect(page.locator(".bell-title")).to_contain_text(shop.address)
    page.keyboard.press("Escape")
    confirm(page, "Remove")
    expect(row).to_contain_text("Not set up")


def test_an_alias_that_hides_its_own_mail_can_be_turned_on(windows, mail_servers, start):
    """As at Gmail, the test mail is accepted, but never appears in the account's inbox."""
    shop, alias, ann = (mail_servers.account(name) for name in ("greta", "support", "ann"))
    argv = with_patience(round_trip, "STEP_TIMEOUT_S", RECEIVE_TIMEOUT_S=0.2)
    staff = start(mail={"internal": True}, own_argv=argv)
    page = open_as(windows, staff, "Greta", "/settings/mailbox")
    test = page.locator("#mailbox-test")
    choose(page, "Somewhere else")
    enter(page, ADDRESS, alias.address)
    enter_servers(page, shop)
    enter(page, "User name", shop.address)
    box(page, "Password").fill(shop.password)
    click(page, "Save and test")
    expect(test).to_contain_text("did not arrive in time")
    assert not stored(page, "mailbox", mailbox_id(page))["enabled"]
    fits_a_phone(page)
    click(page, "Turn on anyway")
    expect(test).to_contain_text("The mailbox is on")
    click(page, "Close")
    expect(page.locator(".channel-status")).to_have_text(["Working", "Working"])
    shop.put(ann.compose(alias.address))
    url = f"{staff.urls[0]}/api/conversations"
    wait_until(lambda: page.request.get(url).json()["data"], "a conversation", state=shop.files)

    item = mailbox_id(page)
    check = {"kind": "sender_check", "item": item, "name": f"sender check {item}"}
    body = page.request.get(f"{staff.urls[0]}/api/services").json()
    body["data"].append(check | {"state": "failing", "isProblem": True})
    page.route("**/api/services*", lambda route: route.fulfill(json=body))
    go_to(page, "Channels")
    expect(page.locator("#service-problems")).to_contain_text("None of its recent e-mails")
    page.get_by_role("link", name=f"Sender check of the mailbox {item}").click()
    expect(page.locator(".channel-summary")).to_contain_text(alias.address)


def test_a_mail_service_beside_a_mailbox_from_the_file(windows, mail_servers, start):
    shop, ann = mail_servers.account("support"), mail_servers.account("ann")
    staff = start(mailboxes=[shop.settings()])
    page = open_as(windows, staff, "Greta", "/settings/mailbox?id=support")
    expect(page.get_by_text("Set on the server")).to_be_visible()
    click(page, "Test again")
    expect(page.get_by_text("The test passed")).to_be_visible()
    expect(box(page, RECEIVING)).not_to_be_editable()

    go_to(page, "Channels")
    add_channel(page, "E-mail")
    choose(page, "Forwarding service")
    enter(page, ADDRESS, shop.address)
    click(page, "Save and test")
    expect(field(page, ADDRESS)).to_contain_text("already been added")
    enter(page, ADDRESS, "orders@shop.example")
    click(page, "Save and test")
    click(page, "Close")
    confirm(page, "Create a new URL")
    url = urlsplit(field(page, "Postmark and others").locator("pre").inner_text())
    fits_a_phone(page)
    login = base64.b64encode(f"{url.username}:{url.password}".encode()).decode()
    headers = {"Authorization": f"Basic {login}", "Content-Type": "message/rfc822"}
    mail = ann.compose("orders@shop.example", "Back on Monday", auto_submitted="auto-replied")
    assert page.request.post(staff.urls[0] + url.path, data=bytes(mail), headers=headers).ok

    page.reload()
    page.get_by_role("link", name="Set-aside e-mails: 1").click()
    page.locator("#set-aside").get_by_role("option").click()
    expect(page.locator("#set-aside-mail")).to_contain_text("Back on Monday")


def test_threads_aliases_and_sender_rules(windows, start):
    staff = start(mailboxes=[{"id": one, "address": f"{one}@shop.example"} for one in ("a", "b")])
    page = open_as(windows, staff, "Greta", "/settings/mailbox?id=a")
    click(page, "Pause")
    expect(page.get_by_role("dialog")).not_to_contain_text("password links")  # it sends none
    click(page.get_by_role("dialog"), "Cancel")
    page.locator("details", has_text="for each matter").get_by_text("Advanced").click()
    page.get_by_role("switch", name="for each matter").uncheck()
    page.get_by_label("Signature").fill("{agent}, Wool & Yarn\n4 Mill Lane")
    expect(page.get_by_text("{agent} becomes the name")).to_be_visible()
    page.get_by_role("switch", name="away reply").check()
    page.get_by_role("switch", name="Ask for a rating").check()
    for label, text, shown in (
        ("Another address of yours", "trade", "can have 20 aliases"),
        ("Another address of yours", "b@shop.example", "already has this address"),
        ("Another address of yours", "old@shop.example", "old@shop.example"),
        ("Another address of yours", "Trade@Shop.example", "trade@shop.example"),
        ("Address or domain", "two words", "Enter an address or a domain"),
        ("Address or domain", "BoxCo.example", "@boxco.example"),
        ("Address or domain", "form@shop.example", "form@shop.example"),
    ):
        page.get_by_label(label).fill(text)
        page.keyboard.press("Enter")
        expect(page.get_by_text(shown)).to_be_visible()
    page.get_by_role("combobox", name="form@shop.example").select_option("Is a form")
    fits_a_phone(page)
    for address in ("old@shop.example", "@boxco.example"):
        click(page, f"Remove {address}")
        expect(page.get_by_text(address)).to_have_count(0)

    wanted = {"conversation_per": "sender", "away_reply": True, "aliases": ["trade@shop.example"]}
    wanted["ask_for_rating"] = True
    wanted["signature"] = "{agent}, Wool & Yarn\n4 Mill Lane"
    assert wanted.items() <= stored(page, "mailbox", "a").items()
    page.reload()
    expect(page.get_by_role("combobox", name="form@shop.example")).to_have_value("Is a form")
