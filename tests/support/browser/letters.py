"""Helpers for writing e-mails at the desk."""

from collections.abc import Sequence

from playwright.sync_api import expect

from tests.support.browser.pages import DeskPage
from tests.support.mail_servers.accounts import Account
from tests.support.processes import ZMQCHAT

HOLD_FOR_AN_HOUR = """
from zmqchat.cli.main import main
from zmqchat.features.email.letters import api
api.UNDO_MS = 3_600_000
main()
"""


def holding_letters(_name: str, argv: Sequence[str]) -> tuple[str, ...]:
    """Return the command of a node on which "Undo" lasts for an hour."""
    return (ZMQCHAT[0], "-c", HOLD_FOR_AN_HOUR, *argv[len(ZMQCHAT) :])


def open_mail(desk: DeskPage, mailbox: Account, sender: Account, subject: str) -> str | None:
    """Return the name of its conversation."""
    mailbox.put(sender.compose(mailbox.address, "Is it in stock?", subject=subject))
    desk.page.mouse.move(0, 0)  # under the pointer, a new row is added last, out of sight
    desk.select(subject)
    expect(desk.page.locator("#letter-customer")).to_have_text(sender.address)
    expect(desk.page.locator("#letter-customer")).to_be_enabled()
    return desk.person(subject).get_attribute("data-name")
