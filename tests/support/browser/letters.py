"""Helpers for writing e-mails at the desk."""

from typing import Any

from playwright.sync_api import expect

from tests.support.browser.pages import DeskPage
from tests.support.cluster_processes import with_constants
from tests.support.mail_servers.accounts import Account
from zmqchat.features.email.letters import api

holding_letters = with_constants(api, UNDO_MS=3_600_000)  # "Undo" lasts for an hour


def mailbox_keys(mailbox: Account, **settings: Any) -> dict[str, Any]:
    """The keys of nodes.yaml that read a mailbox into one conversation per thread."""
    return {
        "mailboxes": [mailbox.settings(since="2020-01-01", conversation_per="thread", **settings)]
    }


def open_mail(desk: DeskPage, mailbox: Account, sender: Account, subject: str) -> str | None:
    """Return the name of its conversation."""
    mailbox.put(sender.compose(mailbox.address, "Is it in stock?", subject=subject))
    desk.page.mouse.move(0, 0)  # under the pointer, a new row is added last, out of sight
    desk.select(subject)
    expect(desk.page.locator("#letter-customer")).to_have_text(sender.address)
    expect(desk.page.locator("#letter-customer")).to_be_enabled()
    return desk.person(subject).get_attribute("data-name")
