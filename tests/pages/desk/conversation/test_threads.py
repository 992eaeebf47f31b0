"""A conversation per e-mail thread: duplicates, spam, and answering the right person."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.letters import mailbox_keys
from tests.support.browser.phones import SMALL_PHONE, fits
from tests.support.browser.speech import hears
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


@pytest.fixture
def staff(mailbox, start_cluster):
    return start_cluster(mail={"after_s": 1}, **mailbox_keys(mailbox))


@pytest.fixture
def desk(windows, staff):
    desk = staff.desk(windows, staff.hire("Anna", role=Role.ADMIN))
    desk.open_tab("All")
    return desk


@pytest.fixture
def receive(mailbox, desk):
    def receive(sender, subject, text="Hello", **fields):
        desk.page.mouse.move(0, 0)  # under the pointer, a new row would be added out of sight
        mailbox.put(mailbox.compose(mailbox.address, text, from_=sender, subject=subject, **fields))
        expect(desk.person(subject)).to_be_visible()

    return receive


def test_a_note_about_the_customer_reaches_her_next_mail(desk, receive, windows, staff):
    windows.expected_error = re.compile("409.*/note")
    page, kim = desk.page, "Kim Lee <kim@club.example>"
    note, field = page.locator("#customer-note-edit"), page.locator(".customer-field textarea")
    receive(kim, "Six tents")
    desk.select("Six tents")
    path = "/api/customers/" + page.evaluate("history.state.conversation")
    note.click()
    field.fill("Never charge <b>shipping</b>.\nBuys for the club.")
    colleague = staff.peer(windows, staff.hire("Ben"))
    colleague.request(f"{path}/note", {"text": "Pays late"})
    page.reload()  # the draft still knows which note it replaces
    expect(field).to_be_visible()
    field.press("Control+Enter")
    expect(page.locator(".customer-field .problem")).to_contain_text("Pays late")
    page.locator(".customer-field").get_by_role("button", name="Save").click()
    expect(note).to_be_focused()

    receive(kim, "Two stoves", "And gas")
    desk.select("Two stoves")
    expect(note).to_contain_text("Never charge <b>shipping</b>.")
    with page.expect_request(re.compile("/api/customers/.*record=1")):
        colleague.request(path, {"fields": {"Plan": "Trade"}})
    expect(page.locator("#customer-facts")).to_contain_text("PlanTrade")
    warnings = page.locator("#customer").get_by_text("not verified")
    expect(warnings).to_have_text(["Sender not verified"])
    expect(warnings).to_be_visible()
    is_accessible(page)
    page.locator("#customer-case").get_by_role("button", name="Add label").click()
    page.get_by_label("Find or create a label").fill("Clubs")
    page.get_by_role("option", name="Clubs").click()
    expect(page.locator("#customer-case")).to_contain_text("Clubs")

    page.set_viewport_size({"width": 360, "height": 640})
    line = page.locator("#customer-note-line")
    expect(line).to_contain_text("Never charge <b>shipping</b>. …")
    line.click()
    note.click()
    page.locator(".customer-remove").click()
    expect(note).to_have_text("Add a note about this customer")
    page.locator("#customer-case").get_by_role("button", name="Clubs").click()
    expect(page.get_by_label("Find or create a label")).to_be_visible()
    expect(line).to_be_hidden()
    page.keyboard.press("Escape")
    page.locator("#case-more").click()
    page.locator("#details").click()
    page.get_by_role("link", name="@club.example", exact=True).click()
    expect(desk.person("Six tents")).to_be_visible()


def test_a_second_mail_is_closed_as_a_duplicate(desk, receive, windows, staff):
    page, joe = desk.page, "Joe Bloggs <joe@home.example>"
    notice, others = page.locator("#field-notice"), page.locator("#others-list li")
    receive(joe, "My voucher", "It does not work", files={"code.txt": b"4711"})
    desk.select("My voucher")
    expect(desk.log).to_contain_text("joe@home.example")
    expect(desk.log).not_to_contain_text("My voucher")
    expect(page.locator("#case-customer")).to_contain_text("Joe Bloggs")
    receive(joe, "Any news?", "Still nothing", cc="wife@home.example")
    expect(desk.person("Any news?").locator(".account")).to_be_empty()
    expect(others).to_contain_text(["Any news?Waiting"])
    expect(notice).to_contain_text("Joe Bloggs has just sent another e-mail, “Any news?”")
    expect(desk.log).not_to_contain_text("Still nothing")
    is_accessible(page)

    notice.get_by_role("button", name="Open").click()
    desk.sees("Still nothing")
    expect(others).to_contain_text(["My voucher"])
    path = f"/api/conversations/{page.evaluate('history.state.conversation')}/case"
    until = page.evaluate("new Date(Date.now() + 7_200_000).toISOString()")
    colleague = staff.peer(windows, staff.hire("Ben"))
    colleague.request(path, {"act": "snooze", "until": until, "seq": 1})
    colleague.request(path, {"act": "wait"})
    expect(desk.log).to_contain_text("Ben marked this as unanswered")
    page.locator("#case-done-more").click()
    is_accessible(page)
    page.get_by_role("menuitem", name="Close as duplicate of “My voucher”").click()
    expect(page.get_by_role("button", name="Snooze again")).to_be_focused()
    page.get_by_role("button", name="Close anyway").click()
    hears(page, "Duplicate: Joe Bloggs", exact=True)
    desk.select("My voucher")
    expect(desk.bubble("Still nothing")).to_contain_text("from the duplicate")
    expect(desk.log.get_by_role("button", name="Any news?")).to_be_visible()
    expect(notice).to_be_hidden()
    page.locator("#text").click()
    expect(page.get_by_role("button", name="Add wife@home.example")).to_be_visible()
    is_accessible(page)

    page.keyboard.press("Alt+r")
    expect(desk.log).to_contain_text("reopened this conversation")
    desk.select("My voucher")
    expect(desk.log).to_contain_text("The duplicate was reopened")
    expect(others).to_contain_text(["Any news?Waiting"])
    expect(desk.log).not_to_contain_text("Still nothing")
    page.set_viewport_size(SMALL_PHONE)
    fits(page)
    is_accessible(page)
    page.locator("#case-more").click()
    for item in ("Close as duplicate of “Any news?”", "Spam"):
        expect(page.get_by_role("menuitem", name=item)).to_be_visible()
    is_accessible(page)


def test_the_panel_and_its_dialogs_cover_the_contact(windows, desk, receive):
    page, others = desk.page, desk.page.locator("#others-list button")
    for number in range(5):
        receive("Helen <helen@school.example>", f"Course {number}")
    receive("Helen <helen@far.example>", "A namesake")
    expect(desk.person("A namesake").locator(".account")).to_have_text("helen@far.example")
    desk.select("Course 4")
    expect(others).to_have_count(3)
    is_accessible(page)
    page.locator("#others-more").click()
    expect(others).to_have_count(4)
    expect(others.last).to_be_focused()
    expect(page.locator("#customer-email")).to_contain_text("helen@school.example")
    page.locator("#customer-menu").click()
    page.get_by_role("menuitem", name="Block").click()
    expect(page.locator(".question")).to_contain_text("all conversations with helen@school.example")
    page.get_by_role("button", name="Block", exact=True).click()
    expect(others).to_contain_text(["Done"] * 4)
    page.locator("#customer-menu").click()
    page.get_by_role("menuitem", name="Erase").click()
    expect(page.locator(".person-dialog")).to_contain_text("conversations: 5 in total")
    windows.expect_outage()  # for requests that are under way
    page.get_by_role("button", name="Erase for good").click()
    expect(desk.person("Helen")).to_have_count(1)


def test_spam_is_one_key_with_one_undo(windows, staff, desk, receive):
    page = desk.page
    admin = staff.peer(windows, staff.hire("Ben", role=Role.ADMIN))

    def list_senders():
        rules = admin.request("/api/mailboxes/support/sender-rules")["rules"]
        return {rule["sender"] for rule in rules if rule["spam"]}

    receive("Rank <rank@seo.example>", "Page one")
    receive("Lina <lina@led.example>", "Best price")
    desk.select("Page one")
    desk.sees("Hello")
    page.keyboard.press("Alt+q")
    hears(page, "Spam: Rank", exact=True)
    expect(desk.selected).not_to_have_text("Page one")
    assert list_senders() == {"rank@seo.example"}
    desk.select("Page one")
    page.get_by_role("button", name="Not spam").click()
    expect(desk.log).to_contain_text("reopened this conversation")
    assert list_senders() == set()

    for subject in ("Page one", "Best price"):
        desk.person(subject).press("Space")
    expect(page.locator("#bulk-count")).to_have_text("2 selected")
    is_accessible(page)
    page.keyboard.press("Alt+q")
    hears(page, "Marked as spam: 2.", exact=True)
    expect(desk.selected).not_to_have_text("Best price")
    assert list_senders() == {"rank@seo.example", "lina@led.example"}
    page.keyboard.press("Alt+r")
    hears(page, "Undone for 2 conversations.", exact=True)
    assert list_senders() == set()


def test_an_answer_without_a_recipient_goes_to_somebody_else(desk, receive, mail_servers):
    page, dora = desk.page, mail_servers.account("dora")
    text = f"Name: Dora Field\nE-mail: {dora.address}\nIs cotton safe for babies?"
    receive("Website <no-reply@forms.example>", "Contact form", text)
    desk.select("Contact form")
    expect(page.locator("#field-notice")).to_contain_text(f"seems to be from {dora.address}")
    expect(page.locator("#outlook")).to_be_empty()
    desk.box.fill("Yes, it is.")
    desk.box.press("Control+Enter")
    dialog = page.get_by_role("dialog", name="Answer somebody else")
    expect(dialog.get_by_label("E-mail address")).to_have_value(dora.address)
    is_accessible(page)
    dialog.get_by_role("button", name="Continue").click()
    expect(page.locator("#outlook")).to_contain_text(f"Goes at once to {dora.address}")
    expect(desk.log).to_contain_text(f"{dora.address} · via no-reply@forms.example")
    expect(desk.box).to_have_value("Yes, it is.")
    desk.send_letter()

    (answer,) = dora.await_mails(1)
    dora.reply(answer, "Back on Monday", subject="Out of office", auto_submitted="auto-replied")
    line = desk.log.locator(".aside", has_text=f"Automatic reply from {dora.address}")
    line.get_by_role("button").click()
    expect(line).to_contain_text("Back on Monday")
    expect(page.locator("#case-timing")).to_be_empty()
    is_accessible(page)


def test_doubtful_recipients_are_pointed_out(desk, receive, mailbox, mail_servers):
    page, site = desk.page, mail_servers.account("website")
    text = "Name: Gia Rossi\nE-mail: gia@home.example\nMessage: Do you ship to Italy?"
    first = "<form@site.example>"
    receive(site.address, "Submission", message_id=first, cc="max@firm.example")
    mailbox.put(site.compose(mailbox.address, subject="Re: Submission", references=first))
    desk.select("Submission")
    expect(page.locator("#outlook")).to_contain_text("Re: Submission")
    page.locator("#text").click()
    expect(page.get_by_role("button", name="Add max@firm.example")).to_contain_text("Add")

    receive(site.address, "Shipping", text)
    desk.select("Shipping")
    expect(page.locator("#field-notice")).to_contain_text("seems to be from gia@home.example")
    desk.box.fill("We do.")
    desk.box.press("Alt+Enter")
    expect(page.locator("#field-notice")).to_contain_text("Not sent yet")
    expect(desk.box).to_have_value("We do.")
    is_accessible(page)
    desk.wait_for_actions()
    desk.send_letter()
    desk.sees("We do.")


def test_a_chat_continues_by_e_mail(windows, staff, desk, mail_servers):
    inbox, agent = mail_servers.account("ida"), staff.peer(windows, staff.hire("Ben"))
    ida = windows.peers.customer(staff.urls[0], "Ida", "Which yarn?")
    agent.request(f"/api/customers/{ida.user}", {"email": inbox.address})
    ida.close()
    agent.say("Cotton. Which colour?", to=ida.user)
    inbox.reply(inbox.await_mails(1)[0], "Yellow, please.", from_=f"Ida Holm <{inbox.address}>")
    expect(desk.person("Ida")).to_contain_text("Done")
    desk.person("Ida Holm").click()
    order = ["Which yarn?", "Which colour?", "not shown in the visitor's chat", "Yellow, please."]
    expect(desk.log.locator("li")).to_contain_text(order)
    is_accessible(desk.page)
