"""The desk's lines about how an answer will arrive, and what became of it."""

import re

import pytest
from playwright.sync_api import expect

from tests.pages.mail.server import mail_section
from tests.support.browser.accessibility import is_accessible
from tests.support.processes import wait_until
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.messages import customer_profile, delivery_states
from zmqchat.store.models import MessageTable

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_the_desk_follows_an_answer(windows, mail_server, start_cluster, tmp_path):
    staff = start_cluster(mail=mail_section(mail_server, tmp_path))
    ina = windows.peers.customer(staff.urls[0], "Ina Peak", "Where is my order?")
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.select("Ina Peak")
    outlook = desk.page.locator("#outlook")
    expect(outlook).to_contain_text("is here · no e-mail follows")
    ina.close()
    expect(outlook).to_contain_text("Has left, no address. Sees it only on the next visit")
    desk.say("On its way")
    receipt = desk.bubble("On its way").locator(".note")
    expect(receipt).to_have_text("Not read yet")

    desk.page.locator("#customer-email-edit").click()
    desk.page.keyboard.insert_text("ina@example.com")
    desk.page.keyboard.press("Enter")
    expect(outlook).to_contain_text("has left. Goes by e-mail if unread for")
    expect(receipt).to_contain_text("e-mail follows at")
    mail_server.refusal_of_recipient = "552 5.2.2 full"
    outlook.get_by_role("button", name="Skip the wait").click()
    expect(receipt).to_contain_text(re.compile("Could not be delivered: .?mailbox full"))
    mail_server.refusal_of_recipient = ""
    desk.bubble("On its way").get_by_role("button", name="Try again").click()
    expect(receipt).to_contain_text("E-mailed")

    expect(outlook).to_contain_text(re.compile("Goes at once to .?ina@example.com"))
    desk.say("Tomorrow")
    wait_until(lambda: len(mail_server.mails) == 2, "a mail", state=lambda: mail_server.mails)
    receipt = desk.bubble("Tomorrow").locator(".note")
    expect(receipt).to_contain_text("E-mailed")

    doubt = delivery_states.DeliveryResult(3, DeliveryState.UNKNOWN)
    with staff.transactions() as transactions:
        delivery_states.record(transactions, ina.user, "email", [doubt])
    expect(desk.bubble("Tomorrow").get_by_role("button", name="Send again")).to_be_visible()
    is_accessible(desk.page)
    desk.bubble("Tomorrow").get_by_role("button", name="It arrived").click()
    expect(receipt).to_contain_text("E-mailed")

    bounce = delivery_states.DeliveryResult(3, DeliveryState.FAILED, "no_such_address", attempt=2)
    with staff.transactions() as transactions:  # no frame announces this
        delivery_states.record(transactions, ina.user, "email", [bounce])
    expect(receipt).to_contain_text(re.compile("Could not be delivered: .?no such address"))
    expect(desk.page.locator("#log")).to_contain_text("Waiting again")
    expect(outlook).to_contain_text("the address does not exist")
    desk.open_tab("Waiting")
    expect(desk.person("Ina Peak")).to_contain_text("Not delivered: no such address")
    desk.page.reload()
    expect(desk.person("Ina Peak")).to_contain_text("Not delivered: no such address")
    expect(outlook).to_contain_text("the address does not exist")
    is_accessible(desk.page)
    desk.bubble("Tomorrow").get_by_role("button", name="Change the address").click()
    expect(desk.page.locator("#customer input")).to_be_focused()
    desk.page.locator("#customer input").fill("")
    desk.page.keyboard.press("Enter")
    expect(desk.bubble("On its way")).to_contain_text(re.compile("E-mailed.*an earlier address"))


def test_without_a_mail_server_the_agent_can_write_an_e_mail(windows, staff):
    ina = windows.peers.customer(staff.urls[0], "Ina Peak", "Write to ina@example.com")
    ina.close()
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.open_tab("All")
    desk.select("Ina Peak")
    outlook = desk.page.locator("#outlook")
    outlook.get_by_role("button", name="Use this address").click()
    expect(outlook).to_contain_text("This will not be e-mailed: e-mail is not set up")
    expect(outlook).to_contain_text("Not verified")
    expect(outlook.get_by_role("link")).to_have_attribute("href", "mailto:ina@example.com")
    desk.page.locator("#customer-email-edit").click()
    desk.page.locator("#customer input").fill("ina?body=a&b#c@example.com")
    desk.page.keyboard.press("Enter")
    encoded = "mailto:ina%3Fbody%3Da%26b%23c@example.com"
    expect(outlook.get_by_role("link")).to_have_attribute("href", encoded)


def test_the_chat_promises_no_e_mail_to_an_unsubscribed_address(windows, mailing_staff):
    customer = windows.customer(mailing_staff.urls[0])
    customer.say("hello from Ina")
    expect(customer.page.locator("#address")).to_be_visible()
    message = MessageTable.select(MessageTable.author).where(MessageTable.msg == "hello from Ina")

    def author():
        with mailing_staff.transactions() as transactions:
            return message.scalar(transactions.database)

    wait_until(author, "the stored message", state=author)
    user, sent = author(), delivery_states.DeliveryResult(1, DeliveryState.SENT)
    with mailing_staff.transactions() as transactions:
        key = customer_profile.address_key(transactions.erased_names.hash_name, "ina@example.com")
        customer_profile.unsubscribe(transactions, key)
        delivery_states.record(transactions, user, "email", [sent])
    customer.page.locator("#address").fill("ina@example.com")
    customer.page.keyboard.press("Enter")
    notice = customer.page.locator("#follow-up")
    expect(notice).to_contain_text("E-mails are turned off for ina@example.com")
    expect(notice).to_contain_text("You'll find our answer here")
