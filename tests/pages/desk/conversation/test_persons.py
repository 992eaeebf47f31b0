"""Linking conversations in the customer panel."""

import functools

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.speech import hears, still_spoken
from tests.support.browser.timers import TOAST_MS, hold_timers
from tests.support.processes import wait_until
from zmqchat.features.persons import profiles
from zmqchat.protocol.client_events import Role
from zmqchat.store.channels import addresses
from zmqchat.store.messages import customer_profile

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

ADDRESS = "p.sample@work.example"


def add_customers(windows, staff):
    """Two visitors have typed the address of an e-mail conversation."""
    visitors = [
        windows.peers.customer(staff.urls[0], name, f"I am {name}") for name in ("Paula", "Tom")
    ]
    contact = addresses.Contact("email", "mailbox-shop", ADDRESS, "P. Sample", email=ADDRESS)
    with staff.transactions() as transactions:
        for visitor in visitors:
            customer_profile.update(transactions, visitor.user, {"email": ADDRESS})
        with transactions.write() as now_ms:
            sender = addresses.get_or_create(transactions, now_ms, contact)
        staff.peer(windows, staff.hire("Yusuf")).say("Your parcel is here", to=sender)
        find = functools.partial(profiles.find_by_address, transactions.database, [ADDRESS], set())
        wait_until(lambda: len(find()) == 3, "the addresses are indexed", state=find)


def choose(page, item):
    page.get_by_role("button", name="Actions for this customer").click()
    page.get_by_role("menuitem", name=item).click()


def press(parent, name):
    parent.get_by_role("button", name=name, exact=True).click()


def test_offer_link_unlink_download_and_erase(windows, staff):
    windows.expect_outage()
    add_customers(windows, staff)
    desk = staff.desk(windows, staff.hire("Greta", role=Role.ADMIN))
    colleague = staff.desk(windows, staff.hire("Anna"), node=-1)
    desk.select("Paula")
    colleague.select("Tom")
    page, dialog = desk.page, desk.page.get_by_role("dialog")
    offers, linked = page.locator(".person-offers li"), page.locator(".person-linked")

    press(offers.filter(has_text="P. Sample"), "Link…")
    expect(dialog).to_contain_text("No verified address proves it")
    press(dialog, "Link")
    expect(linked).to_contain_text(["P. Sample"])
    is_accessible(page)
    press(offers, "No")
    expect(offers).to_have_count(0)

    choose(page, "Link with…")
    page.keyboard.type("tom")
    expect(dialog.get_by_role("status")).to_have_text("1 result")
    page.keyboard.press("Enter")
    page.keyboard.press("Enter")
    press(dialog, "Link")
    expect(colleague.page.locator(".person-linked")).to_have_count(2)

    choose(page, "Download their data")
    dialog.get_by_label("P. Sample").check()
    is_accessible(page)
    with page.expect_download() as download:
        press(dialog, "Download")
    text = download.value.path().read_text()
    assert [part in text for part in ("I am Paula", "parcel", "I am Tom")] == [True, True, False]

    press(linked.filter(has_text="Tom"), "Unlink")
    press(dialog, "Unlink")
    expect(colleague.page.locator("#customer-person")).to_be_empty()
    expect(colleague.page.locator("#customer-others")).to_be_hidden()

    linked.get_by_text("P. Sample").click()
    expect(page.locator("#customer-email")).to_contain_text("Not verified · e-mail conversation")
    expect(page.locator("#customer-email-edit")).to_be_hidden()
    choose(page, "Erase this customer")
    expect(dialog).to_contain_text("1 message, 0 files")
    dialog.get_by_label("Paula").check()
    expect(dialog).to_contain_text("2 messages, 0 files")
    hold_timers(page, TOAST_MS)
    press(dialog, "Erase for good")
    expect(page.get_by_text("The customer was erased.")).to_be_visible()
    hears(page, "The customer was erased.")
    assert "Sample" not in still_spoken(page)
    with staff.transactions() as transactions:
        assert len(profiles.find_by_address(transactions.database, [ADDRESS], set())) == 1
