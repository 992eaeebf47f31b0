"""E-mail at the desk: mails in the thread, the recipients of answers, and one history."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import CustomerPage
from tests.support.browser.phones import SMALL_PHONE, fits
from tests.support.browser.scrolling import scroll
from tests.support.processes import wait_until
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.client_events import Role
from zmqchat.store.channels import routes
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import MessageTable

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

FORWARD = """Please take this one.

---------- Forwarded message ---------
From: Olga Berg <olga@far.example>
Date: Mon, 3 Feb 2025 at 10:00
Subject: Needles

Do you sell needles?"""
# A conversation is then named after its customer, and can show several threads.
PER_SENDER = {"since": "2020-01-01", "conversation_per": "sender"}


@pytest.fixture
def staff(mailbox, start_cluster):
    mailboxes = [mailbox.settings(**PER_SENDER)]
    return start_cluster(mailboxes=mailboxes, mail={"after_s": 1})


def open_desk(windows, staff, customer):
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.open_tab("All")
    desk.select(customer)
    return desk


def choose_route(page, name):
    page.locator("#route").click()
    page.locator("#route-menu button", has_text=re.compile(f"^{name}")).click()


def actions_of(bubble):
    bubble.hover()
    return bubble.locator(".message-toolbar button")


def open_menu(card):
    card.locator(".letter-menu").click()
    return card.page.get_by_role("menuitem")


def reply_to(card):
    card.locator(".letter-summary").dispatch_event("click")  # it may be folded
    open_menu(card).filter(has_text="Reply").click()


def test_mails_in_the_thread(windows, staff, mailbox, mail_servers):
    paula = mail_servers.account("paula")
    paula.send(mailbox.address, "Here it is.", from_=f"Paula Sample <{paula.address}>")
    desk = open_desk(windows, staff, "Paula Sample")
    page = desk.page
    desk.sees("Here it is.")
    expect(desk.person("Paula Sample").locator(".icon-email")).to_be_visible()

    mailbox.put(paula.compose(mailbox.address, files={f"{n}.txt": b"x" for n in range(201)}))
    expect(desk.log).to_contain_text("too many or too complex parts")
    mailbox.put(paula.compose(mailbox.address, FORWARD, subject="Fwd: Needles"))
    forward = page.locator("#log .letter", has_text="Do you sell needles?")
    expect(forward.locator(".addresses").first).to_contain_text(paula.address)
    open_menu(forward)
    page.get_by_role("menuitem", name="Answer somebody else…").click()
    expect(page.locator("#field-notice")).not_to_contain_text("seems to be from")
    expect(page.get_by_role("dialog").get_by_label("E-mail address")).to_have_value(
        "olga@far.example"
    )
    page.keyboard.press("Escape")
    page.keyboard.press("Control+k")
    expect(page.get_by_role("option", name="New e-mail")).to_be_visible()
    page.keyboard.press("Escape")
    page.set_viewport_size(SMALL_PHONE)
    fits(page)
    is_accessible(page)


def test_recipients_never_change_silently(windows, staff, mailbox, mail_servers):
    rita, tom = mail_servers.account("rita"), mail_servers.account("tom")
    rita.send(mailbox.address, "Is it sent?", from_=f"Rita <{rita.address}>", cc=tom.address)
    desk = open_desk(windows, staff, "Rita")
    page, outlook = desk.page, desk.page.locator("#outlook")
    expect(outlook).to_contain_text(f"Goes at once to {rita.address} · ")
    desk.box.fill("It leaves today.")
    page.get_by_role("button", name=f"Add {tom.address}").click()
    page.get_by_label("Cc", exact=True).fill("no address")
    page.keyboard.press("Control+Enter")
    expect(page.locator("#letter-problem")).to_contain_text("Enter an address such as")
    is_accessible(page)
    page.get_by_label("Cc", exact=True).fill("refused@home.example")
    desk.send_letter()  # the agent's own change needs no confirmation
    answer = desk.bubble("It leaves today.")
    expect(answer).to_contain_text(re.compile("E-mailed.*delivered to refused@home.example"))
    expect(open_menu(answer)).to_have_text(["Reply", "Forward…", "Print conversation"])
    page.keyboard.press("Escape")

    copy = tom.await_mails(2)[1]
    tom.reply(copy, "I will collect it.", from_=f"Rita <{tom.address}>", cc=rita.address)
    expect(desk.bubble("I will collect it.").locator(".author")).to_have_text(tom.address)
    expect(desk.log).not_to_contain_text("[from")
    desk.box.fill("The code is 4711.")
    name = desk.person("Rita").get_attribute("data-name")
    colleague = staff.peer(windows, staff.hire("Ben"))
    colleague.request(f"/api/conversations/{name}/channel", {"copies": []})
    notice = page.locator("#route-changed")
    expect(notice).to_contain_text("changed while you were writing")
    desk.box.press("Control+Enter")
    expect(notice).to_contain_text("Not sent yet")
    expect(desk.box).to_have_value("The code is 4711.")
    desk.send_letter()
    expect(notice).to_be_hidden()
    assert [one["Cc"] for one in rita.await_mails(3) if "code is 4711" in str(one)] == [None]


def test_a_later_copy_gets_no_private_answer(windows, staff, mailbox, mail_servers):
    mia, bob = mail_servers.account("mia"), mail_servers.account("bob")
    first = mia.compose(mailbox.address, "Between us", from_=f"Mia <{mia.address}>", subject="Pay")
    mailbox.put(first)
    desk = open_desk(windows, staff, "Mia")
    outlook, notice = desk.page.locator("#outlook"), desk.page.locator("#route-changed")
    private = f"Goes at once to {mia.address} · Pay"
    expect(outlook).to_have_text(private)
    mailbox.put(mia.compose(mailbox.address, subject="Re: Pay", references=first["Message-ID"]))
    expect(outlook).not_to_have_text(private)
    name = desk.person("Mia").get_attribute("data-name")
    colleague = staff.peer(windows, staff.hire("Ben"))
    colleague.request(f"/api/conversations/{name}/channel", {"copies": [bob.address]})
    expect(notice).to_contain_text("recipients changed")  # before the draft begins
    desk.box.fill("Your discount")
    desk.box.press("Control+Enter")
    expect(notice).to_contain_text("Not sent yet")

    reply_to(desk.bubble("Between us"))
    expect(outlook).to_have_text(private)
    desk.send_letter()
    expect(desk.log.locator('[data-seq="3"]')).to_contain_text("E-mailed")
    expect(outlook).to_have_text(private)
    desk.send_letter("It is ten percent")
    expect(desk.bubble("It is ten percent")).to_contain_text("E-mailed")
    sent = {(one["In-Reply-To"], one["Cc"]) for one in mia.await_mails(2)}
    assert sent == {(first["Message-ID"], None)}


def test_two_threads_at_once(windows, staff, mailbox, mail_servers):
    cara, bob = mail_servers.account("cara"), mail_servers.account("bob")
    sender = f"Cara <{cara.address}>"
    mailbox.put(cara.compose(mailbox.address, "Wrap it", from_=sender, subject="Gift"))
    mailbox.put(cara.compose(mailbox.address, "When?", subject="Tent", cc=bob.address))
    desk = open_desk(windows, staff, "Cara")
    page, outlook = desk.page, desk.page.locator("#outlook")
    desk.box.click()
    page.get_by_role("button", name=f"Add {bob.address}").click()
    expect(outlook).to_contain_text(f"{bob.address} · Tent")
    expect(desk.bubble("When?")).to_contain_text("You are answering this e-mail")
    reply_to(desk.bubble("Wrap it"))
    expect(desk.bubble("Wrap it")).to_contain_text("You are answering this e-mail")
    expect(desk.log.get_by_text("You are answering")).to_have_count(1)
    expect(outlook).to_have_text(f"Goes at once to {cara.address} · Gift")
    files = [{"name": f"{n}.txt", "mimeType": "text/plain", "buffer": b"x"} for n in "ab"]
    page.locator("#picker").set_input_files(files)
    expect(page.locator("#letter-files li")).to_have_count(2)
    desk.send_letter("Wrapped")
    assert bob.address not in page.locator("#letter-head").inner_text()
    expect(desk.log.locator('[data-seq="3"]')).to_contain_text("E-mailed")
    assert {(one["Subject"], one["Cc"]) for one in cara.await_mails(1)} == {("Re: Gift", None)}
    expect(desk.bubble("Wrapped")).not_to_contain_text(bob.address)
    expect(desk.log.locator('[data-seq="3"]')).to_contain_text("Subject: Gift")

    expect(outlook).to_have_text(f"Goes at once to {cara.address} · Gift")
    notice = page.locator("#field-notice")
    expect(notice).to_contain_text("also waiting for an answer to “Tent”")
    expect(page.locator("#case-timing")).to_contain_text("due")
    page.locator("#case-done").click()
    expect(page.locator("#answered-first")).to_contain_text("“Tent” has no answer yet")
    expect(notice).to_be_hidden()  # one notice at most
    reply_to(desk.bubble("When?"))
    page.get_by_role("button", name=f"Add {bob.address}").click()
    page.locator("#text").fill("Today")
    label = {"name": "label.txt", "mimeType": "text/plain", "buffer": b"Tent"}
    page.locator("#picker").set_input_files(label)
    page.locator("#send-more").click()
    page.locator("#send-later").click()
    page.locator("#later-options").get_by_role("option").first.click()
    expect(page.locator("#scheduled")).to_contain_text(re.compile(f"{bob.address}.*Subject: Tent"))
    expect(page.locator("#scheduled")).to_contain_text("label.txt")
    expect(notice).to_be_hidden()
    page.get_by_role("button", name="Send now").click()
    assert [one["Subject"] for one in bob.await_mails(1)] == ["Re: Tent"]
    expect(notice).to_be_hidden()


def test_what_the_chat_says_about_e_mails(windows, staff, mail_servers):
    inbox, agent = mail_servers.account("dan"), staff.peer(windows, staff.hire("Ben"))
    dan = CustomerPage(windows.page(staff.urls[0]))
    page = dan.page
    expect(dan.status).to_have_attribute("data-state", "online")
    dan.say("Any pegs?")
    dan.sees("Any pegs?")
    with staff.transactions() as transactions:
        asked = MessageTable.select(MessageTable.author).where(MessageTable.msg == "Any pegs?")
        name = asked.scalar(transactions.database)

    def answer_while_away(text, *expected):
        page.goto("about:blank")
        agent.request("/api/messages", {"msg": text, "receiver": name})
        path = f"/api/conversations/{name}/delivery"
        wait_until(
            lambda: tuple(one["state"] for one in agent.request(path)["states"]) == expected,
            text,
            state=lambda: str(agent.request(path)),
        )
        page.goto(staff.urls[0])
        dan.sees(text)

    agent.request(f"/api/customers/{name}", {"email": "nobody@home.example"})
    answer_while_away("Yes", "failed")
    expect(page.locator("#follow-up")).to_contain_text("could not be delivered")
    dan.say("How many?")
    expect(page.locator("#follow-up")).to_contain_text("nobody@home.example could not be delivered")
    expect(page.locator("#address-card")).to_be_hidden()
    page.locator("#address").fill(inbox.address)
    page.keyboard.press("Enter")
    expect(page.locator("#address-card")).to_contain_text(inbox.address)
    answer_while_away("Twelve", "failed", "sent")
    expect(dan.bubble("Twelve").get_by_text("we continue by e-mail")).to_be_visible()

    with staff.transactions() as transactions:  # Dan has a verified address, and Tom is in copy
        key = customer_profile.entered_address_key(
            transactions.erased_names.hash_name, inbox.address
        )
        customer_profile.verify_email(transactions, name, key)
    tom, (letter,) = mail_servers.account("tom"), inbox.await_mails(1)
    inbox.reply(letter, "Tom collects them", cc=tom.address)
    dan.sees("Tom collects them")
    tom.reply(letter, "On Monday", cc=inbox.address)
    expect(dan.bubble("On Monday").locator(".author")).to_have_text(tom.address)


def test_a_failed_answer_can_be_retried_or_withdrawn(windows, staff, mailbox):
    mailbox.put(mailbox.compose(mailbox.address, from_="John <refused.john@home.example>"))
    desk = open_desk(windows, staff, "John")
    expect(desk.page.locator("#outlook")).to_contain_text("Goes at once")
    desk.send_letter("Hello John")
    answer = desk.bubble("Hello John")
    expect(answer).to_contain_text("Could not be delivered")
    expect(open_menu(answer)).to_contain_text(["Reply", "Edit", "Withdraw"])
    desk.page.keyboard.press("Escape")
    with desk.page.expect_response(lambda response: response.request.method == "POST") as retry:
        answer.get_by_role("button", name="Try again").click()
    assert retry.value.ok
    assert retry.value.request.post_data_json == {"again": True, "seqs": [2]}


def test_a_chat_switches_between_its_channels(windows, start_cluster, mail_servers):
    mailboxes = [mail_servers.account("support").settings(**PER_SENDER)]
    staff = start_cluster(mailboxes=mailboxes, mail={"after_s": 3600})  # no unread answer is mailed
    inbox = mail_servers.account("vera")
    vera = windows.peers.customer(staff.urls[0], "Vera", "Hello")
    with staff.transactions() as transactions:  # as after her reply to a letter
        customer_profile.update(transactions, vera.user, {"email": inbox.address})
        route = ReplyRoute("mailbox-support", inbox.address, subject="Wool")
        routes.add(transactions.database, 0, vera.user, 1, route)
    desk = open_desk(windows, staff, "Vera")
    outlook = desk.page.locator("#outlook")
    expect(outlook).to_contain_text(inbox.address)
    desk.box.fill("In the chat")
    choose_route(desk.page, "Chat")
    expect(outlook).to_contain_text("is here")
    desk.box.press("Enter")
    desk.sees("In the chat")
    choose_route(desk.page, "E-mail")
    expect(outlook).to_contain_text(inbox.address)
    desk.send_letter("By mail")
    expect(desk.bubble("By mail")).to_contain_text("E-mailed")
    expect(desk.bubble("In the chat")).to_contain_text("Not read yet")
    desk.box.fill("Also")
    vera.say("I am back")
    expect(desk.page.locator("#route")).to_have_text("Chat")
    expect(desk.page.locator("#route-changed")).to_be_visible()


def test_one_history(windows, start_cluster, mail_servers):
    mailbox, inbox = mail_servers.account("support"), mail_servers.account("ina")
    staff = start_cluster(mailboxes=[mailbox.settings(**PER_SENDER)])
    colleague = staff.peer(windows, staff.hire("Ben", role=Role.ADMIN))
    colleague.request("/api/settings/team/billing", {"changes": {"name": "Billing"}})
    colleague.request("/api/teams/billing/members", {"user": colleague.user, "member": True})
    colleague.request("/api/settings/routing/-", {"changes": {"visibility": "teams"}})
    earlier = [f"line {number}" for number in range(101)]
    ina = windows.peers.customer(staff.urls[0], "Ina", *earlier, "First, in the chat")
    inbox.send(mailbox.address, "Second, by mail", from_=f"Ina Peak <{inbox.address}>")
    desk = open_desk(windows, staff, "Ina Peak")
    page, name = desk.page, desk.person("Ina Peak").get_attribute("data-name")
    link = {"act": "link", "conversation": ina.user}
    colleague.request(f"/api/conversations/{name}/person", link)
    expect(desk.bubble("First, in the chat")).to_contain_text("in the chat · address not verified")
    desk.sees("Second, by mail")
    ina.say("Third")
    desk.sees("Third")
    texts = page.locator(".message .text")
    assert texts.all_inner_texts()[-3:] == ["First, in the chat", "Second, by mail", "Third"]
    expect(actions_of(desk.bubble("Third"))).to_have_count(0)
    edit = {"act": "edit", "msg": "Third, edited"}
    ina.request(f"/api/conversations/{ina.user}/messages/103", edit)
    desk.sees("Third, edited")
    scroll(desk.log, "log => log.scrollTo(0, 0)")
    desk.sees("line 0")

    desk.box.fill("One moment")
    file = {"name": "label.txt", "mimeType": "text/plain", "buffer": b"4171"}
    page.locator("#picker").set_input_files(file)
    expect(page.locator("#letter-files li")).to_have_count(1)
    expect(page.locator("#field-notice")).to_contain_text("(Chat) has a newer message")
    choose_route(page, "Chat")
    expect(page.locator("#field-notice")).to_contain_text(inbox.address)
    expect(desk.bubble("Second, by mail")).to_contain_text(inbox.address)
    expect(desk.box).to_have_value("One moment")
    page.locator("#route").click()
    is_accessible(page)
    page.get_by_role("menuitemradio", name=inbox.address).click()
    expect(desk.selected).to_have_text("Ina Peak")
    expect(desk.box).to_have_value("One moment")
    expect(page.locator("#letter-files li")).to_have_count(1)

    desk.sees("Third, edited")
    windows.expected_error = re.compile("status of 4")  # of requests that are under way
    for team, count in (("billing", 0), ("", 1)):  # the agent loses access, and regains it
        handover = {"act": "give", "team": team, "seen": None}
        colleague.request(f"/api/conversations/{ina.user}/case", handover)
        expect(desk.bubble("Third, edited")).to_have_count(count)
    staff.erase(ina.user)
    expect(texts).to_have_text(["Second, by mail"])


def test_a_shop_with_only_the_chat_sees_and_requests_nothing_new(windows, mailing_staff):
    requests = []
    windows.peers.customer(mailing_staff.urls[0], "Carl", "Hello")
    desk = mailing_staff.desk(
        windows,
        mailing_staff.hire("Anna"),
        prepare=lambda page: page.on("request", lambda request: requests.append(request.url)),
    )
    desk.select("Carl")
    expect(desk.page.locator("#outlook")).to_contain_text("is here")
    expect(desk.bubble("Hello").locator(".note")).to_be_empty()
    expect(desk.page.locator(":is(#route, #mail-new, .route-hint):visible")).to_have_count(0)
    assert [url for url in requests if re.search("/api/.*(mail|letter)", url)] == []


def test_a_separate_reply_is_one_click_away(windows, staff, mailbox, mail_servers):
    una, bob = mail_servers.account("una"), mail_servers.account("bob")
    first = una.send(mailbox.address, "A pole broke.", from_=f"Una Firm <{una.address}>")
    desk = open_desk(windows, staff, "Una Firm")
    desk.sees("A pole broke.")
    sender = f"Bob Firm <{bob.address}>"
    mailbox.put(bob.compose_reply(first, "The green one.", from_=sender, cc=mailbox.address))
    expect(desk.log).to_contain_text("A reply arrived in a separate conversation")
    desk.log.get_by_role("button", name="Bob Firm").click()
    desk.sees("The green one.")
    expect(desk.log.locator(".references button")).to_have_text("Una Firm")
