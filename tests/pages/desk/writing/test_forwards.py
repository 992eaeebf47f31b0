"""Forwards of repeated pictures, of refused files and of imported mail."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from playwright.sync_api import expect

from tests.features.email.reading.mails import GIF, file, multipart, part
from tests.features.importing.sources.mbox.mailbox import answer, question, run_import, write
from tests.support.browser.letters import holding_letters
from tests.support.mail_servers.accounts import text_of

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


def test_imported_and_received_mails_keep_a_repeated_photo(
    windows, start_cluster, tmp_path, mail_servers
):
    mailbox = mail_servers.account("support")
    photo = file(GIF, "image/gif")
    program = file(b"MZ\x90\x00" * 9, "application/pdf", "bill.pdf")
    old = write(
        tmp_path / "all.mbox",
        question(1, multipart("mixed", part("It is torn"), photo)),
        answer(2, multipart("mixed", part("Fill this in"), file(b"1", "text/plain", "a.txt")), 1),
        question(3, multipart("mixed", part("Look again"), photo), 2),
    )

    def forward(text, left_out=""):
        """Return the names of the files that arrive."""
        mill = mail_servers.account()
        card = desk.bubble(text).first
        if card.locator(".letter-summary").is_visible():
            card.locator(".letter-summary").click()
        card.locator(".letter-menu").click()
        page.get_by_role("menuitem", name="Forward…").click()
        page.locator("#letter-to").fill(mill.address)
        expect(page.locator("#letter-subject")).to_have_value("Fwd: Re: My order")
        if left_out:
            expect(page.locator("#letter-omitted")).to_contain_text(left_out)
            page.get_by_role("button", name="Add picture.gif").click()
        desk.send_letter()
        (sent,) = mill.await_mails(1)
        assert text in text_of(sent)
        return [one.get_filename() for one in sent.walk() if one.get_filename()]

    settings = mailbox.settings(since="2019-01-01")
    staff = start_cluster(mailboxes=[settings], own_argv=holding_letters)
    # The import does not know the mailbox, which claims the customer with her next mail.
    with ThreadPoolExecutor() as pool:  # Playwright occupies this thread's event loop
        pool.submit(run_import, f"sqlite:///{staff.cluster.database}", old).result()
    mailbox.put(question(4, multipart("mixed", part("Any news?"), photo, program), 3))
    desk = staff.desk(windows, staff.hire("Ben"))
    page = desk.page
    desk.open_tab("All")
    desk.select("Ann Lee")
    expect(desk.log.locator(".refused-file")).to_be_visible()
    expect(page.locator("#letter-customer")).to_be_enabled()
    assert forward("Any news?", left_out="bill.pdf") == ["picture.gif"]
    assert forward("Look again", left_out="picture.gif") == ["picture.gif"]
    assert forward("Fill this in") == ["a.txt"]

    # Ann is erased while a forward of her mail is open.
    windows.expect_outage()  # for requests that are under way
    ann = desk.person("Ann Lee").get_attribute("data-name")
    page.locator(f'#all-panel [data-name]:not([data-name="{ann}"])').first.click()
    expect(desk.log).to_contain_text("forwarded this from another conversation")
    staff.erase(ann)
    expect(desk.log.locator(".letter")).to_contain_text(["Removed with a customer's data"])
    expect(desk.log.locator(".letter")).to_have_count(1)
    expect(page.locator("body")).not_to_contain_text("My order", use_inner_text=True)
    expect(desk.log).not_to_contain_text("Show original")
