"""The switch for a mailbox's Sent folder, and its effect on the desk."""

import re

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import is_saved, open_as
from tests.support.mail_servers.folders import add_folder

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


def test_the_sent_folder_shows_an_answer_from_a_mail_program(windows, start, mail_servers):
    shop, ann = mail_servers.account("support"), mail_servers.account("ann")
    sent, question = add_folder(shop), ann.compose(shop.address, "Where?", subject="Parcel")
    settings = shop.settings(since="2020-01-01", conversation_per="thread")
    staff = start(mailboxes=[settings])
    page = open_as(windows, staff, "Greta", f"/settings/mailbox?id={settings['id']}")
    page.get_by_role("switch", name="Sent folder").check()
    is_saved(page, "Keep in step with my Sent folder")
    shop.put(question)
    desk = staff.desk(windows, staff.hire("Ben"))
    desk.open_tab("All")
    desk.select("Parcel")
    sent.put(shop.compose_reply(question, "On its way.", to=ann.address))
    card = re.compile(f"to {ann.address}.*On its way.*Sent from a mail program")
    expect(desk.log.locator(".letter.own")).to_contain_text(card)
