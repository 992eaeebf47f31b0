"""The page behind the links in e-mails: opening a conversation, and unsubscribing."""

import re
import time
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import expect

from tests.outbound.smtp_server import text_of
from tests.pages.mail.server import links_in, mail_section
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import CustomerPage
from tests.support.processes import wait_until
from tests.web.world import signed
from zmqchat.protocol.customer_profile import list_addresses
from zmqchat.protocol.tokens import Purpose, Tokens
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels import rating_tokens
from zmqchat.store.db import nodes
from zmqchat.store.messages import conversations, customer_profile, forgetting
from zmqchat.store.models import EventTable
from zmqchat.store.notifications import alert_preferences
from zmqchat.store.outbound import notice_addresses

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_reply_is_mailed_to_a_customer_who_left(windows, start_cluster, mail_server, tmp_path):
    """One e-mail covers all replies; its link opens this conversation anywhere, once confirmed."""
    mail_server.refusal = "451 later"
    windows.expect_outage()
    staff = start_cluster(2, mail=mail_section(mail_server, tmp_path, after_s=1))
    cluster = staff.cluster
    customer = windows.customer(cluster.urls[0])
    customer.say("Where is my order?")
    customer.sees("Where is my order?")
    customer.open_contact_form()
    customer.page.locator("#reach-email").fill("zoe@example.com")
    customer.page.locator("#reach-email").press("Enter")
    expect(customer.page.locator("#reach")).to_be_hidden()
    user = customer.identity["user"]
    windows.close()
    agent = staff.peer(windows, staff.hire("Anna"))
    agent.say("It left today.", "It comes tomorrow.", to=user)
    wait_until(lambda: mail_server.refused, "a mail", state=lambda: cluster.log("n1"))
    mail_server.refusal = ""
    wait_until(lambda: mail_server.mails, "a mail", state=lambda: cluster.log("n1"))

    (letter,) = mail_server.mails
    text = text_of(letter)
    assert letter["To"] == "zoe@example.com"
    assert text.startswith("It left today.\n\nIt comes tomorrow.\n\nAnna\n")
    assert "Where is my order?" not in text
    opening, stopping = links_in(letter)

    stranger = windows.customer(opening.partition("/mail")[0])  # the node that sent it
    expect(stranger.box).to_be_visible()
    assert stranger.texts() == []
    page = stranger.page
    expect(page.get_by_text("Already chatting with us?")).to_have_count(0)  # there is no website
    stranger.say("Do you sell tents?")
    agent.sees("Do you sell tents?")
    page.goto(opening)
    page.get_by_label("Remember me on this device").check()
    page.get_by_role("button", name="Continue", exact=True).click()
    page.get_by_role("button", name="Open this one", exact=True).click()
    opened = CustomerPage(page)
    for said in ("Where is my order?", "It left today.", "It comes tomorrow."):
        opened.sees(said)
    assert urlsplit(page.url).query == urlsplit(opening).query
    opened.say("Thank you!")
    agent.sees("Thank you!")
    page.close()

    page = windows.page(stopping)
    page.get_by_role("button", name="Stop these e-mails").click()
    expect(page.locator("#result")).to_contain_text("to this address any more")
    expect(page.get_by_text("enter another address in the chat")).to_be_visible()
    agent.say("You are welcome.", to=user)

    def waiting() -> int:
        with staff.transactions() as transactions:
            return int(EventTable.select().bind(transactions.database).count())

    wait_until(lambda: waiting() == 0, "nothing to wait", state=waiting)
    assert len(mail_server.mails) == 1


def test_agent_turns_off_alert_mails(windows, staff):
    """The link needs no sign-in, and has no effect until it is confirmed."""
    with staff.transactions() as transactions:
        anna = staff.hire("Anna", password=None)
        tokens = Tokens(nodes.cluster_secret(transactions), "test")
        token = signed(tokens, Purpose.UNSUBSCRIBE_ALERTS, sub=anna)
        page = windows.page(f"{staff.urls[0]}/mail#stop-alerts={token}")
        expect(page.get_by_role("heading")).to_have_text("Alerts by e-mail")
        assert alert_preferences.get(transactions.database, anna).email
        page.get_by_role("button", name="Stop these e-mails").click()
        expect(page.locator("#result")).to_contain_text("Alert e-mails are off")
        assert not alert_preferences.get(transactions.database, anna).email


def test_a_customer_stops_notices(windows, staff):
    with staff.transactions() as transactions:
        name_hash, address = transactions.erased_names.hash_name, "ann@home.example"
        tokens = Tokens(nodes.cluster_secret(transactions), "test")
        key = notice_addresses.hash_address(name_hash, address)
        token = signed(tokens, Purpose.UNSUBSCRIBE_NOTICES, sub=key)
        page = windows.page(f"{staff.urls[0]}/api/mail/stop-notices?token={token}")
        expect(page.locator("#stop-notices")).to_contain_text("that we send to many customers")
        assert not notice_addresses.find_obstacles(transactions.database, name_hash, [address])
        page.get_by_role("button", name="Stop these e-mails").click()
        expect(page.locator("#result-hint")).to_have_text(re.compile("still get answers"))
        assert notice_addresses.find_obstacles(transactions.database, name_hash, [address])


def rating_link(staff, user, **claims):
    with staff.transactions() as transactions:
        tokens = Tokens(nodes.cluster_secret(transactions), "test")
    token = signed(tokens, Purpose.MAIL, sub=user, **claims)
    return f"{staff.urls[0]}/mail#open={token}&rating=bad&seq=1"


def replace_address(staff, user):
    with staff.transactions() as transactions:
        for address in ("typo@example.com", "right@example.com"):
            customer_profile.update(transactions, user, {"email": address})


def test_a_thumb_counts_after_send_and_the_conversation_stays_in_its_tab(windows, staff):
    ina = windows.peers.customer(staff.urls[0], "Ina Peak", "Where is my order?")
    with staff.transactions() as transactions:
        cases.act(transactions, ina.user, Close(Author("anna", "Anna")))
        page = windows.page(rating_link(staff, ina.user))
        expect(page.get_by_role("button", name="Not really", pressed=True)).to_be_visible()
        is_accessible(page)
        page.get_by_role("button", name="It helped").click()
        page.get_by_role("textbox").fill("Quick!")
        assert cases.find_rating(transactions.database, ina.user) is None
        page.get_by_role("button", name="Send").click()
        expect(page.locator("#result")).to_contain_text("We have your comment")
        rating = cases.find_rating(transactions.database, ina.user)
        assert (rating.kind, rating.msg) == ("good", "Quick!")
    ina.close()
    page.get_by_role("button", name="Open the conversation").click()
    is_accessible(page)
    page.get_by_role("button", name="Continue", exact=True).click()
    CustomerPage(page).sees("Where is my order?")
    page.locator("#text").fill("My draft")
    page.reload()
    CustomerPage(page).sees("Where is my order?")
    expect(page.locator("#text")).to_have_value("My draft")
    assert page.evaluate("localStorage.getItem('zmqchat-identity')") is None
    assert "My draft" not in page.evaluate("JSON.stringify({...localStorage})")
    assert [one["name"][:12] for one in page.context.cookies()] == ["zmqchat-mark"]

    windows.expected_error = re.compile("status of 401")
    replace_address(staff, ina.user)
    expect(page.get_by_text("no longer has access to the earlier conversation")).to_be_visible()
    expect(page.get_by_text("Where is my order?")).to_have_count(0)

    # Behind a link, *Forget* spares the browser's visitor, and shows her only after a dialog.
    customer = CustomerPage(page)
    customer.say("Do you sell tents?")
    customer.sees("Do you sell tents?")
    visitor = customer.identity["user"]
    zoe = windows.peers.customer(staff.urls[0], "Zoe", "Is it blue?")
    page.goto(rating_link(staff, zoe.user).partition("&")[0])
    zoe.close()
    page.get_by_role("button", name="Continue", exact=True).click()
    customer.sees("Is it blue?")
    customer.forget()
    expect(page.get_by_role("dialog")).to_contain_text("no longer has access")
    expect(page.locator(".message")).to_have_count(0)
    page.get_by_role("button", name="Start a new conversation").click()
    customer.sees("Do you sell tents?")
    assert customer.identity["user"] == visitor


def test_the_link_of_a_reply_can_only_rate(windows, staff):
    ina = windows.peers.customer(staff.urls[0], "Ina Peak", "Where is my order?")
    staff.peer(windows, staff.hire("Anna")).say("It left today.", to=ina.user)
    ina.sees("It left today.")
    with staff.transactions() as transactions:
        database = transactions.database
        cases.act(transactions, ina.user, Close(Author("anna", "Anna")))
        (answer,) = conversations.read_page(database, ina.user, before=None, limit=1).messages
        claims = rating_tokens.make_claims(answer, int(time.time() * 1000))
        token = Tokens(nodes.cluster_secret(transactions), "test").make(Purpose.RATING, claims)
        page = windows.page(f"{staff.urls[0]}/mail#rate={token}&rating=bad")
        expect(page.get_by_role("button", name="Not really", pressed=True)).to_be_visible()
        expect(page.get_by_role("button")).to_have_text(["It helped", "Not really", "Send"])
        expect(page.get_by_role("heading", level=1)).to_have_text("Your conversation with us")
        page.get_by_role("textbox").fill("Too late")
        assert cases.find_rating(database, ina.user) is None
        page.get_by_role("button", name="Send").click()
        expect(page.locator("#result")).to_contain_text("We have your comment")
        rating = cases.find_rating(database, ina.user)
    assert (rating.kind, rating.msg) == ("bad", "Too late")
    expect(page.get_by_role("button")).to_have_count(0)
    assert page.evaluate("localStorage.getItem('zmqchat-identity')") is None
    assert page.context.cookies() == []


def test_an_expired_link_leads_to_the_chat(windows, staff):
    windows.expected_error = re.compile("status of 401")
    page = windows.page(rating_link(staff, "v-0123456789abcdef", exp=1))
    page.get_by_role("button", name="Send").click()
    expect(page.get_by_role("heading", name="This link has expired")).to_be_focused()
    page.get_by_role("button", name="Write to us").click()
    expect(CustomerPage(page).box).to_be_visible()
    page.goto(rating_link(staff, "v-0123456789abcdef").partition("&")[0][:-5])  # cut off
    expect(page.get_by_role("heading", name="or is incomplete")).to_be_visible()
    expect(page.get_by_role("button", name="Write to us")).to_be_visible()


def test_an_ended_link_says_that_it_opens_no_conversation(windows, staff):
    ina = windows.peers.customer(staff.urls[0], "Ina Peak", "Where is my order?")
    link = rating_link(staff, ina.user).partition("&")[0]
    with staff.transactions() as transactions:
        forgetting.forget(transactions, ina.user, is_visitor=True)
    windows.expected_error = re.compile("status of 401")
    page = windows.page(link)
    page.get_by_role("button", name="Continue", exact=True).click()
    expect(page.get_by_role("heading", name="no longer opens a conversation")).to_be_focused()
    page.get_by_role("button", name="Write to us").click()
    customer = CustomerPage(page)
    customer.say("A new question")
    customer.sees("A new question")
    assert customer.identity["user"] != ina.user


def test_the_browser_that_entered_an_address_verifies_it(windows, mailing_staff):
    customer = windows.customer(mailing_staff.urls[0])
    customer.say("hello from Ina")
    page, user = customer.page, customer.identity["user"]
    page.locator("#address").fill("ina@example.com")
    page.keyboard.press("Enter")
    expect(page.locator("#address-card")).to_be_visible()
    with mailing_staff.transactions() as transactions:
        key = customer_profile.address_key(transactions.erased_names.hash_name, "ina@example.com")
        link = rating_link(mailing_staff, user, jti=key).partition("&")[0]
        page.goto(link)
        page.get_by_role("button", name="Continue", exact=True).click()
        customer.sees("hello from Ina")
        (address,) = list_addresses(*customer_profile.find_with_edits(transactions.database, user))
    assert address.verified

    # The link replaces her own identity neither in the storage, nor if only the cookie has it.
    tokens = [customer.identity["token"]]
    page.goto(link)
    page.evaluate("localStorage.clear()")
    page.get_by_role("button", name="Continue", exact=True).click()
    customer.sees("hello from Ina")
    tokens.append(customer.identity["token"])
    replace_address(mailing_staff, user)
    for token in tokens:
        headers = {"Authorization": f"Bearer {token}"}
        assert page.request.get(f"{mailing_staff.urls[0]}/api/me", headers=headers).ok

    # An ended identity in the storage does not count as *Remember me*.
    windows.expected_error = re.compile("status of 401")
    page.goto(f"{mailing_staff.urls[0]}/mail")
    with mailing_staff.transactions() as transactions:
        forgetting.forget(transactions, user, is_visitor=True)
    page.goto("about:blank")
    page.goto(rating_link(mailing_staff, user, iat=int(time.time()) + 5).partition("&")[0])
    page.get_by_role("button", name="Continue", exact=True).click()
    customer.sees("hello from Ina")
    assert customer.identity["token"] == tokens[-1]

    # *Back* does not refill her address for the next visitor.
    expect(page.locator("#reach-email")).to_have_value("right@example.com")
    page.goto(f"{mailing_staff.urls[0]}/mail")
    page.evaluate("localStorage.clear(), sessionStorage.clear()")
    page.context.clear_cookies()
    page.go_back()
    expect(customer.box).to_be_visible()
    expect(page.locator("#reach-email")).to_have_attribute("autocomplete", "email")
    expect(page.locator("#reach-email")).to_have_value("")
