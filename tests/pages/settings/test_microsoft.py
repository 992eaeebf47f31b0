"""Connecting a shared mailbox at a mock of Microsoft. No preset's server is contacted."""

from urllib.parse import parse_qs, urlsplit

import pytest
from playwright.sync_api import expect

from tests.features.email.accounts.microsoft import GRAPH_SERVER, Microsoft
from tests.pages.settings.forms import box, click, enter, fits_a_phone, open_as, stored, unfold
from tests.support.cluster_processes import with_patience
from zmqchat.features.email.mailboxes import round_trip

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

RECEIVING = "Server for receiving"


def add_checking_server(route):  # this Postfix checks no senders
    body = route.fetch().json()
    body["data"]["checkingServer"] = "microsoft"
    route.fulfill(json=body)


def test_presets_and_the_sign_in_at_microsoft(windows, mail_servers, start):
    shop = mail_servers.account("support")
    argv = with_patience(round_trip, "STEP_TIMEOUT_S", "RECEIVE_TIMEOUT_S", "PLUS_TIMEOUT_S")
    with Microsoft() as microsoft:
        staff = start(mail=microsoft.settings, own_argv=argv)
        page = open_as(windows, staff, "Greta", "/settings/mailbox")
        for provider, address, server in (
            ("Gmail", "a@shop.example", "smtp.gmail.com:587"),
            ("QQ", "a@126.com", "smtp.126.com:465"),
            ("QQ", "a@foxmail.com", "smtp.qq.com:465"),
            ("QQ", "a@shop.example", ""),
            ("Microsoft", "a@hotmail.co.uk", GRAPH_SERVER),
            ("Microsoft", shop.address, GRAPH_SERVER),
        ):
            page.get_by_role("radio", name=provider).check()
            enter(page, "Address that customers write to", address)
            expect(box(page, "Server for sending")).to_have_value(server)
        expect(page.locator(".channel-guide")).to_contain_text(page.url)
        enter(page, "Application (client) ID", microsoft.CLIENT_ID)
        unfold(page, RECEIVING)
        enter(page, RECEIVING, shop.card()["imap_server"])
        expect(box(page, RECEIVING)).to_have_value(shop.card()["imap_server"])
        microsoft.decline()
        click(page, "Save and test")
        expect(page.get_by_role("dialog")).to_contain_text("AADSTS65004")
        fits_a_phone(page)
        click(page, "Close")

        page.route("**/api/mailboxes/*/test", add_checking_server)
        microsoft.host(shop, mail_servers, "greta@shop.example")
        click(page, "Save and test")
        trust = page.get_by_role("switch", name="to check senders")
        expect(trust).not_to_be_checked()
        assert "#" not in page.url
        trust.check()
        click(page, "Close")
        expect(page.locator(".channel-status")).to_have_text(["Working", "Working"])
        (mailbox,) = parse_qs(urlsplit(page.url).query)["id"]
        assert stored(page, "mailbox", mailbox)["trusted_server"] == "microsoft"
