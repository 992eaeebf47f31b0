"""Writing e-mails at the desk: answers, forwards and new ones, their drafts and "Undo"."""

import re

import pytest
import requests
from playwright.sync_api import expect

from tests.support.browser import letters
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.phones import SMALL_PHONE, fits
from tests.support.browser.speech import hears, spoken
from tests.support.browser.traffic import disable_timeouts
from tests.support.processes import wait_until
from tests.support.scoped_tokens import make_token

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

ALIAS = "trade@shop.example"
SEND = "**/api/drafts/*/send"


@pytest.fixture
def staff(mailbox, start_cluster):
    keys = letters.mailbox_keys(mailbox, aliases=[ALIAS], signature="4 Mill Lane")
    return start_cluster(own_argv=letters.holding_letters, **keys)


@pytest.fixture
def desk(windows, staff):
    desk = staff.desk(windows, staff.hire("Ben"))
    desk.page.on("dialog", lambda dialog: dialog.accept())  # before a reload with files
    desk.open_tab("All")
    return desk


def open_mail(desk, mailbox, sender, subject):
    """Also wait for the defaults: an earlier "Send" would leave out the quote."""
    name = letters.open_mail(desk, mailbox, sender, subject)
    expect(desk.page.locator("#letter-signature")).to_have_text("4 Mill Lane")
    return name


def attach(page, name):
    file = {"name": name, "mimeType": "text/plain", "buffer": b"412"}
    page.locator("#picker").set_input_files(file)
    expect(page.locator("#letter-files[aria-busy=false]")).to_contain_text(name)


def read(mail):
    names = [part.get_filename() for part in mail.iter_attachments()]
    return mail.get_body(("plain",)).get_content(), names


def test_a_programs_draft_is_named_and_yields_to_the_agents(windows, staff, mailbox, mail_servers):
    def post(path, body):
        headers = {"Authorization": f"Bearer {token}"}
        requests.post(
            staff.urls[0] + path, json=body, headers=headers, timeout=60
        ).raise_for_status()

    user, olga = staff.hire("Anna"), mail_servers.account("olga")
    token = make_token(
        f"sqlite:///{staff.cluster.database}", "laptop", "draft", user=user, cluster="test"
    )
    desk = staff.desk(windows, user)
    page, label = desk.page, desk.page.locator("#letter-program")
    desk.open_tab("All")
    name = open_mail(desk, mailbox, olga, "Heddles")
    with page.expect_response("**/api/drafts/*"):
        desk.box.fill("My own words")
    content = {"kind": "answer", "conversation": name, "msg": "It is in stock."}
    post("/api/drafts/suggested", {"version": "a.1", "content": content})
    post(f"/api/conversations/{name}/entries", {"msg": "Three are left"})
    expect(desk.log).to_contain_text("Anna (API: laptop)")
    page.reload()
    expect(page.locator("#drafts-count")).to_have_text("2")
    expect(desk.box).to_have_value("My own words")
    expect(label).to_be_hidden()

    page.locator("#drafts-open").click()
    page.get_by_role("button", name="Drafted by the program").click()
    expect(desk.box).to_have_value("It is in stock.")
    expect(page.locator("#letter-customer")).to_have_text(olga.address)
    desk.box.press("!")
    expect(label).to_contain_text("laptop")
    desk.hold_letter()
    expect(label).to_be_hidden()


def test_an_answer_survives_a_reload_and_undo(desk, mailbox, mail_servers):
    page, helen, books = desk.page, mail_servers.account("helen"), mail_servers.account("books")
    mailbox.put(helen.compose(ALIAS, "Is it in stock?", subject="Courses", cc="tom@mail.example"))
    desk.select("Courses")
    expect(page.locator("#letter-from")).to_have_value(ALIAS)
    expect(page.locator("#letter-signature")).to_have_text("4 Mill Lane")
    expect(page.locator("#letter-quote")).to_contain_text("Is it in stock?")
    translated = page.locator("#letter-signature")
    translated.evaluate("(line) => (line.innerHTML = '<font>4 Mühlenweg</font>')")  # as Chrome does
    desk.box.press_sequentially("Dear Helen,\nit is.")
    expect(translated).to_have_text("4 Mühlenweg")
    assert not page.locator("#letter-from").evaluate("(menu) => menu.translate")
    expect(page.locator("#letter-quote-text")).to_be_hidden()
    page.get_by_role("button", name="Bcc").click()
    page.keyboard.insert_text(f"Books, Our <{books.address}>")
    page.keyboard.press("Enter")
    expect(page.locator("#letter-quote-text")).to_be_visible()  # it is new to the Bcc
    page.locator("#letter-subject").fill("Your offer")
    attach(page, "offer.txt")
    is_accessible(page)
    page.get_by_role("button", name="Remove the quote").click()

    def is_restored():
        expect(desk.box).to_have_value("Dear Helen,\nit is.")
        expect(page.locator("#letter-subject")).to_have_value("Your offer")
        for name in (f"Remove {books.address}", "Remove offer.txt", "Quote the e-mail"):
            expect(page.get_by_role("button", name=name)).to_be_visible()
        expect(page.locator("#case-timing")).to_contain_text("due")
        desk.box.focus()

    page.reload()
    is_restored()
    desk.hold_letter()
    expect(desk.box).to_be_empty()
    expect(page.locator("#letter-bcc")).to_be_hidden()
    page.reload()
    expect(desk.log).to_contain_text("Leaves in")
    is_accessible(page)
    desk.log.get_by_role("button", name="Undo").click()
    is_restored()
    desk.hold_letter("Alt+Enter")
    hears(page, "Done")
    page.keyboard.press("Alt+r")
    is_restored()

    desk.wait_for_actions()
    desk.send_letter()
    expect(desk.log.locator(".own")).to_contain_text(["E-mailed"])
    expect(desk.log.locator(".own .addresses")).to_contain_text([f"Bcc {books.address}"])
    expect(desk.log.locator(".own .letter-subject")).to_have_text(["Your offer"])
    (mail,), _blind_copy = helen.await_mails(1), books.await_mails(1)
    text, files = read(mail)
    assert (mail["Subject"], mail["Cc"], files) == ("Your offer", None, ["offer.txt"])
    assert "4 Mill Lane" in text
    assert "in stock" not in text


def test_a_forward_on_a_phone_leaves_the_answer_alone(desk, mailbox, mail_servers):
    page, pia, mill = desk.page, mail_servers.account("pia"), mail_servers.account("mill")
    files = {"note.txt": b"6 boxes", "private.txt": b"4711"}
    mailbox.put(pia.compose(mailbox.address, "Only four arrived.", subject="Boxes", files=files))
    desk.select("Boxes")
    expect(page.locator("#letter-customer")).to_be_enabled()
    page.set_viewport_size(SMALL_PHONE)
    desk.box.fill("Dear Pia,")
    expect(desk.log).to_be_hidden()
    fits(page)
    is_accessible(page)
    page.locator("#back").click()
    page.locator(".letter-menu").click()
    page.get_by_role("menuitem", name="Forward…").click()
    expect(page.locator("#letter-to")).to_be_focused()
    page.keyboard.insert_text(mill.address)
    desk.box.fill("Did all six leave?")
    expect(page.locator("#letter-subject")).to_have_value("Fwd: Boxes")
    page.get_by_role("button", name="Remove private.txt").click()
    fits(page)
    is_accessible(page)
    page.get_by_label("Forwarded text").fill("Two are missing.")
    desk.hold_letter()
    expect(desk.box).to_have_value("Dear Pia,")
    desk.log.get_by_role("button", name="Undo").click()
    expect(desk.box).to_have_value("Did all six leave?")

    page.reload()
    expect(desk.box).to_have_value("Dear Pia,")
    page.locator("#field-notice").get_by_role("button", name="Open").click()
    expect(page.locator("#letter-files")).to_contain_text("note.txt")
    expect(page.locator("#letter-signature")).not_to_be_empty()
    desk.send_letter()
    text, files = read(mill.await_mails(1)[0])
    assert files == ["note.txt"]
    assert "Two are missing." in text
    assert "Only four" not in text
    assert not pia.files()


def test_an_agent_writes_first_and_takes_the_automatic_reply(windows, staff, desk, mail_servers):
    page, ann = desk.page, mail_servers.account("ann")
    page.locator("#mail-new").click()
    desk.box.fill("It has shipped.")
    for name, text in (("to", ann.address), ("subject", "Your order")):
        page.keyboard.press("Control+Enter")
        expect(page.locator(f"#letter-{name}")).to_be_focused()
        page.keyboard.insert_text(text)
    attach(page, "invoice.txt")
    is_accessible(page)
    desk.hold_letter()
    hears(page, f"Sending to {ann.address}")
    assert "It has shipped" not in " ".join(spoken(page))  # its row counts the seconds
    page.keyboard.press("Alt+r")
    expect(desk.box).to_have_value("It has shipped.")

    def lose_the_response(route):
        assert route.fetch().ok
        route.abort()

    windows.expect_outage()
    release_mailboxes = hold(page, "**/api/mailboxes*")
    with page.expect_request("**/api/mailboxes*"):
        page.reload()
    expect(desk.box).to_have_value("It has shipped.")
    release_repeat = hold(page, SEND)
    page.route(SEND, lose_the_response, times=1)
    with page.expect_event("requestfailed", lambda request: request.url.endswith("/send")):
        desk.box.press("Control+Enter")
        release_mailboxes()  # Send waits for them
    expect(page.locator("#scheduled")).to_contain_text("Sending")
    expect(page.locator("#letter-problem")).to_be_empty()
    release_repeat()
    page.locator("#scheduled").get_by_role("button", name="Send now").click()
    expect(page.locator("#scheduled li")).to_have_count(0)
    page.locator("#mail-new").click()
    expect(desk.box).to_be_empty()
    (mail,) = ann.await_mails()
    assert (mail["Subject"], read(mail)[1]) == ("Your order", ["invoice.txt"])

    ann.reply(mail, "Back on <b>Monday</b>", auto_submitted="auto-replied")
    url = f"{staff.urls[0]}/api/set-aside"
    wait_until(lambda: page.request.get(url).json()["data"]["mails"], "the reply", state=ann.files)
    page.locator("#set-aside-open").click()
    page.get_by_role("option", name="Your order").click()
    with page.expect_response(
        lambda response: "/api/set-aside/" in response.url and response.request.method == "POST"
    ):
        page.get_by_role("button", name="Move to Waiting").click()
    expect(page.locator("#case-next")).to_be_enabled()  # the queue may have been empty
    page.keyboard.press("Alt+U")
    desk.open_tab("Waiting")
    desk.select("Your order")
    expect(desk.log).to_contain_text("Back on <b>Monday</b>")


def test_an_undone_answer_keeps_its_recipients(windows, staff, desk, mailbox, mail_servers):
    page, rosa = desk.page, staff.peer(windows, staff.hire("Rosa"))
    name = open_mail(desk, mailbox, mail_servers.account("ida"), "Needles")
    desk.box.fill("It is.")
    desk.hold_letter()

    rosa.request(f"/api/conversations/{name}/channel", {"copies": ["tom@mail.example"]})
    page.reload()
    desk.log.get_by_role("button", name="Undo").click()
    expect(desk.box).to_have_value("It is.")
    page.get_by_role("button", name="Add tom@mail.example").click()
    expect(page.locator("#letter-signature")).not_to_be_empty()
    desk.hold_letter()
    expect(desk.log.locator(".held")).to_contain_text("Cc tom@mail.example")


def test_undo_while_the_next_answer_is_being_sent(desk, mailbox, mail_servers):
    page, delayed = desk.page, {}
    open_mail(desk, mailbox, mail_servers.account("uma"), "Buttons")
    desk.box.fill("First")
    desk.hold_letter()
    page.route("**/api/files/**", lambda route: delayed.update(upload=route))
    page.locator("#picker").set_input_files({"name": "a.txt", "mimeType": "", "buffer": b"1"})
    desk.box.fill("Second")
    page.keyboard.press("Control+Enter")
    expect(desk.log.locator(".is-sending")).to_contain_text("a.txt")
    desk.log.get_by_role("button", name="Undo").first.click()
    expect(desk.log.locator(".held")).to_have_count(1)
    wait_until(lambda: page.title() and delayed, "the upload", state=str)  # a call runs the routes
    delayed["upload"].continue_()
    expect(desk.log.locator(".held:not(.is-sending)")).to_contain_text("Second")
    expect(desk.box).to_have_value("First")


def test_undo_returns_an_answer_beside_the_next_one(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("ola"), "Hooks")
    desk.box.fill("First")
    page.locator("#letter-cc").fill("tom@mail.example")
    desk.hold_letter()
    desk.box.fill("Second")
    page.get_by_role("button", name="Remove tom@mail.example").click()
    desk.log.get_by_role("button", name="Undo").click()
    expect(desk.box).to_have_value("First")
    expect(page.get_by_role("button", name="Remove tom@mail.example")).to_be_visible()
    page.locator("#field-notice-action").click()
    expect(desk.box).to_have_value("Second")
    desk.hold_letter()
    expect(desk.log.locator(".held")).not_to_contain_text("tom@")
    expect(desk.box).to_be_empty()
    expect(page.locator("#field-notice")).to_contain_text("another draft")

    page.locator("#mail-new").click()
    desk.box.fill("Dear Ann,")
    page.locator("#mail-new").click()
    expect(desk.box).to_be_empty()


def test_a_quote_is_shown_before_it_goes_to_a_new_reader(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("ivy"), "Looms")
    desk.box.fill("It is.\n" * 30)
    page.locator("#letter-cc").fill("tom@mail.example")
    page.keyboard.press("Control+Enter")
    expect(page.locator("#letter-problem")).to_contain_text("Not sent yet")
    expect(page.locator("#letter-quote-text")).to_be_in_viewport()
    desk.hold_letter()


def test_a_forward_includes_what_it_left_out_on_request(desk, mailbox, mail_servers):
    page = desk.page
    mill = mail_servers.account("mill")
    text = "It is torn.\n\nOn Monday, Bo <bo@mail.example> wrote:\n> Order 4711"
    rex = mail_servers.account("rex")
    mailbox.put(rex.compose(mailbox.address, text, subject="Re: Net", files={"a.txt": b"1"}))
    desk.select("Net")
    expect(page.locator("#letter-customer")).to_be_enabled()
    page.locator(".letter-menu").click()
    page.get_by_role("menuitem", name="Forward…").click()
    page.locator("#letter-to").fill(mill.address)
    for name in ("Remove a.txt", "Add a.txt", "Add Quoted text", "Remove the signature"):
        page.get_by_role("button", name=name).click()
    expect(page.locator("#letter-omitted")).to_be_hidden()
    desk.send_letter()
    sent, files = read(mill.await_mails(1)[0])
    assert files == ["a.txt"]
    assert "Order 4711" in sent
    assert "4 Mill Lane" not in sent


def test_a_forward_to_our_own_address_is_explained(windows, desk, mailbox, mail_servers):
    windows.expected_error = re.compile("status of 400 .*/send")
    page = desk.page
    mailbox.put(mail_servers.account("ida").compose(mailbox.address, "It leaks.", subject="Flask"))
    desk.select("Flask")
    expect(page.locator("#letter-customer")).to_be_enabled()  # the menu needs the envelope
    page.locator(".letter-menu").click()
    page.get_by_role("menuitem", name="Forward…").click()
    expect(page.locator("#letter-to")).to_be_focused()
    page.keyboard.insert_text(mailbox.address)
    desk.box.fill("Please have a look.")
    expect(page.locator("#letter-subject")).to_have_value("Fwd: Flask")
    desk.box.press("Control+Enter")
    expect(page.locator("#letter-problem")).to_contain_text("one of your own mailboxes")


def test_a_forward_is_never_scheduled_for_the_customer(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("eva"), "Zips")
    open_mail(desk, mailbox, mail_servers.account("kim"), "Refund")
    page.locator(".letter-menu").click()
    page.get_by_role("menuitem", name="Forward…").click()
    page.locator("#letter-to").fill("mill@mail.example")
    desk.box.fill("Can we trust her?")
    expect(page.locator("#letter-subject")).to_have_value("Fwd: Refund")
    desk.send_with("Send later")
    page.go_back()
    expect(page.locator("#letter-customer")).to_contain_text("eva")
    page.locator("#later-options").press("Enter")
    expect(page.locator("#later-panel")).to_contain_text("Not sent yet")


def test_the_whole_draft_moves_to_somebody_else(desk, mailbox, mail_servers):
    page, lea, books = desk.page, mail_servers.account("lea"), mail_servers.account("books")
    open_mail(desk, mailbox, mail_servers.account("form"), "Enquiry")
    desk.box.click()
    page.get_by_role("button", name="Bcc").click()
    page.keyboard.insert_text(books.address)
    desk.box.fill("Dear Lea,")
    page.get_by_role("button", name="Remove the quote").click()
    attach(page, "prices.txt")
    page.reload()
    page.locator("#letter-customer").click()
    page.get_by_role("dialog").get_by_role("textbox").first.fill(lea.address)
    page.keyboard.press("Enter")
    expect(page.locator("#letter-customer")).to_have_text(lea.address)
    expect(page.get_by_role("button", name="Quote the e-mail")).to_be_visible()
    desk.send_letter()
    for (mail,) in (lea.await_mails(1), books.await_mails(1)):
        assert read(mail)[1] == ["prices.txt"]


def test_pasted_cells_arrive_as_a_table(desk, mailbox, mail_servers):
    tia = mail_servers.account("tia")
    open_mail(desk, mailbox, tia, "Prices")
    desk.box.fill("Our prices:")
    paste = """(field, html) => {
        const clipboardData = new DataTransfer();
        clipboardData.setData("text/html", html);
        field.dispatchEvent(new ClipboardEvent("paste", { clipboardData, cancelable: true }));
    }"""
    rows = "<tr><td>Yarn</td><td>Price</td></tr><tr><td>Moss</td><td>4.12</td></tr>"
    desk.box.evaluate(paste, f"<table>{rows}</table>")
    desk.send_letter()
    expect(desk.log.locator(".own td")).to_have_text(["Moss", "4.12"])
    assert "4.12</td>" in tia.await_mails(1)[0].get_body(("html",)).get_content()


def test_our_own_mail_is_forwarded_again_after_a_failure(desk, mailbox, mail_servers):
    page, una, mill = desk.page, mail_servers.account("una"), mail_servers.account("mill")
    open_mail(desk, mailbox, una, "Cones")
    desk.box.fill("Ten cones are on their way.")
    desk.send_letter()
    expect(page.locator(".letter[data-seq='2'] .addresses")).to_contain_text(una.address)
    page.locator(".letter[data-seq='2'] .letter-menu").click()
    for role, address in (("menuitem", "refused@home.example"), ("button", mill.address)):
        page.get_by_role(role, name="Forward…").click()
        expect(page.locator(f'#letter-known [value="{una.address}"]')).to_be_attached()
        page.locator("#letter-to").fill(address)
        expect(page.locator("#letter-subject")).to_have_value("Fwd: Re: Cones")
        desk.send_letter()
        expect(desk.log).to_contain_text("The forwarded e-mail could not be delivered")
    text = read(mill.await_mails(1)[0])[0]
    assert f"To: {una.address}" in text
    assert "Ten cones" in text


def hold(page, pattern):
    """Hold the matching requests. Return a function that waits for one, and releases them all."""
    held, released = [], []
    page.route(pattern, lambda route: route.continue_() if released else held.append(route))

    def release():
        wait_until(lambda: page.title() and held, pattern, state=str)
        released.append(True)
        for route in held:
            route.continue_()

    return release


def test_send_waits_for_the_mail_that_names_another_customer(desk, mailbox, mail_servers):
    page, site = desk.page, mail_servers.account("website")
    text = "Name: Gia Rossi\nE-mail: gia@home.example\nMessage: Do you ship to Italy?"
    mailbox.put(site.compose(mailbox.address, text, subject="Shipping"))
    release = hold(page, "**/mails*")
    desk.select("Shipping")
    expect(page.locator("#letter-customer")).to_have_text(site.address)
    desk.box.fill("We do.")
    desk.box.press("Control+Enter")
    release()
    expect(page.locator("#field-notice")).to_contain_text("gia@home.example")
    expect(page.locator("#chat")).to_contain_text("Not sent yet")
    expect(desk.box).to_have_value("We do.")


def test_done_waits_for_the_answer_that_is_being_sent(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("uma"), "Bobbins")
    release = hold(page, SEND)
    desk.box.fill("It is.")
    desk.box.press("Control+Enter")
    expect(desk.log.locator(".is-sending")).to_contain_text("It is.")
    page.keyboard.press("Alt+c")
    release()
    expect(page.locator(".toast", has_text="done")).to_be_visible()
    expect(page.locator("#answered-first")).to_be_empty()


def test_an_interrupted_forward_is_kept_and_delays_done(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("pam"), "Spindles")
    page.locator(".letter-menu").click()
    page.get_by_role("menuitem", name="Forward…").click()
    page.locator("#letter-to").fill("mill@")
    open_mail(desk, mailbox, mail_servers.account("ted"), "Shuttles")
    desk.select("Spindles")
    expect(page.locator("#letter-to")).to_have_value("mill@")
    page.locator("#case-done").click()
    expect(page.locator("#answered-first")).to_contain_text("not sent your forward")
    page.reload()
    expect(page.locator("#letter-to")).to_have_value("mill@")

    page.locator("#letter-to").fill("mill@mail.example")
    expect(page.locator("#letter-subject")).to_have_value("Fwd: Spindles")
    desk.box.fill("Can we trust her?")
    desk.hold_letter()
    page.keyboard.type("PS internal and/or secret?")
    expect(page.locator("#toasts")).to_contain_text("go there with Alt+W")
    expect(desk.log).to_be_focused()
    expect(desk.box).to_be_empty()
    expect(desk.log.locator(".held .author")).to_have_text("Forward")


def test_a_postscript_stays_with_its_customer_and_in_order(desk, mailbox, mail_servers):
    page, sent = desk.page, []
    open_mail(desk, mailbox, mail_servers.account("bob"), "Pegs")
    open_mail(desk, mailbox, mail_servers.account("amy"), "Voucher")
    release = hold(page, SEND)
    page.on("request", lambda one: one.url.endswith("/send") and sent.append(one.post_data))
    desk.box.fill("It is refunded.")
    page.keyboard.press("Alt+Enter")
    page.keyboard.type("PS 4711")
    expect(desk.box).to_have_value("PS 4711")
    page.keyboard.press("Control+Enter")
    page.keyboard.type("PPS")
    expect(desk.log.locator(".is-sending")).to_contain_text(["It is refunded.", "PS 4711"])
    assert "PS 4711" not in "".join(sent)
    release()
    held = desk.log.locator(".held:not(.is-sending)")
    expect(held).to_contain_text(["It is refunded.", "PS 4711"])
    expect(desk.box).to_have_value("PPS")
    expect(desk.box).to_have_accessible_name(re.compile("Message to amy", re.IGNORECASE))


def test_a_postscript_returns_with_the_answer_before_it(desk, mailbox, mail_servers):
    open_mail(desk, mailbox, mail_servers.account("eli"), "Ropes")
    release = hold(desk.page, SEND)
    for text in ("First", "Second"):
        desk.box.fill(text)
        desk.box.press("Control+Enter")
    expect(desk.log.locator(".is-sending")).to_have_count(2)
    desk.log.get_by_role("button", name="Undo").first.click()
    expect(desk.page.locator("#drafts-count")).to_have_text("2")
    release()
    expect(desk.log.locator(".held")).to_have_count(0)


def test_nothing_typed_crosses_to_another_draft_or_is_lost(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("abe"), "Discount")
    fields = [page.locator(one) for one in ("#text", "#letter-cc", "#note-text")]
    for field in fields:
        if field is fields[-1]:
            page.locator("#note-mode").click()
        field.fill("Secret")
        field.clear()
    open_mail(desk, mailbox, mail_servers.account("bea"), "Gloves")
    for keys in ["Control+z"] * 5 + ["Control+Shift+z"]:
        page.keyboard.press(keys)
        assert [field.input_value() for field in fields] == ["", "", ""]

    desk.box.fill("Dear Bea,")
    desk.box.clear()
    page.keyboard.press("Control+z")
    expect(desk.box).to_have_value("Dear Bea,")
    copies = page.locator("#letter-cc")
    copies.fill("tom@")
    desk.select("Discount")
    expect(copies).to_be_empty()
    desk.select("Gloves")
    expect(copies).to_have_value("tom@")
    copies.fill("tom@mail.example")
    page.reload()
    expect(page.get_by_role("button", name="Remove tom@mail.example")).to_be_visible()


def test_ctrl_z_takes_back_a_run_of_typing(desk, mailbox, mail_servers):
    open_mail(desk, mailbox, mail_servers.account("zia"), "Socks")
    steps = []
    desk.box.press_sequentially("Dear Zia, they ship tomorrow")
    # Anything else that changes on the page can end a step, so their exact number varies.
    while desk.box.input_value() and len(steps) < 14:
        desk.box.press("Control+z")
        steps.append(desk.box.input_value())
    assert steps[-1] == "", steps


def test_the_editor_is_one_line_until_she_writes(desk, mailbox, mail_servers):
    page, zoe = desk.page, mail_servers.account("zoe")
    open_mail(desk, mailbox, zoe, "Mittens")
    expect(desk.box).to_be_focused()
    expect(desk.box).to_have_attribute("placeholder", f"Reply to {zoe.address}")
    page.set_viewport_size({"width": 683, "height": 325})  # a laptop at 200 %
    assert page.locator("#composer").bounding_box()["height"] < 60
    page.keyboard.type("H")
    page.keyboard.press("Backspace")
    expect(page.locator("#letter-customer")).to_be_visible()


def test_undo_acts_at_once_and_its_response_moves_nothing(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("gus"), "Thimbles")
    desk.box.fill("It is")
    desk.hold_letter()
    release = hold(page, "**/undo")
    page.keyboard.press("Alt+r")
    page.keyboard.type(" not")
    expect(desk.box).to_have_value("It is not")
    expect(desk.log.locator(".held .may-leave")).to_contain_text("may still leave")
    expect(page.locator(".action-result")).to_have_count(0)
    page.keyboard.press("Alt+n")
    page.keyboard.type("fra")
    release()
    expect(desk.log.locator(".held")).to_have_count(0)
    page.keyboard.type("ud")
    expect(desk.note).to_have_value("fraud")

    page.keyboard.press("Escape")
    desk.hold_letter()
    release = hold(page, "**/undo")
    page.keyboard.press("Alt+r")
    page.keyboard.type(" red")
    expect(desk.log.get_by_role("button", name="Undo")).to_have_count(0)
    page.keyboard.press("Control+Enter")
    page.keyboard.type("PS")
    expect(desk.box).to_have_value("PS")
    expect(desk.log.locator(".held")).to_contain_text("It is not red")
    with page.expect_response(SEND) as sent:
        release()
    assert sent.value.json()["data"]["content"]["msg"] == "It is not red"
    expect(desk.log.locator(".held")).to_have_count(1)


def test_nothing_leaves_that_she_has_overlooked(desk, mailbox, mail_servers):
    page = desk.page
    disable_timeouts(page)
    release = hold(page, "**/api/letter-defaults?*")
    letters.open_mail(desk, mailbox, mail_servers.account("hal"), "Ribbons")
    desk.box.fill("It is.")
    page.keyboard.press("Control+Enter")
    with page.expect_response(SEND) as sent:
        release()
    content = sent.value.request.post_data_json["content"]
    assert (content["signature"], content["quote"]) == (True, False)

    desk.box.fill("/parc\n")
    page.locator("#send").click()
    expect(page.locator("#internal")).to_be_visible()
    desk.box.press_sequentially("Hi")
    expect(page.locator("#internal")).to_be_visible()
    desk.box.fill("Hi")
    expect(page.locator("#internal")).to_be_hidden()


def test_undoing_spam_takes_the_letter_back_too(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("jo"), "Tassels")
    desk.box.fill("It is.")
    desk.hold_letter()
    page.keyboard.press("Alt+q")
    hears(page, "Spam")
    with page.expect_response("**/not-spam*") as reversal:
        page.keyboard.press("Alt+r")
    assert reversal.value.ok
    expect(desk.box).to_have_value("It is.")
    expect(desk.log.locator(".held")).to_have_count(0)


def test_undo_means_the_latest_send_after_a_reload(desk, mailbox, mail_servers):
    page = desk.page
    first = open_mail(desk, mailbox, mail_servers.account("al"), "Pins")
    desk.box.fill("For Al")
    desk.hold_letter()
    open_mail(desk, mailbox, mail_servers.account("bo"), "Clips")
    hold(page, SEND)
    desk.box.fill("For Bo")
    page.keyboard.press("Control+Enter")
    expect(desk.box).to_be_empty()
    page.reload()
    desk.open_tab("All")
    page.locator(f"#all-panel button[data-name='{first}']").click()
    expect(desk.log).to_contain_text("Leaves in")
    page.keyboard.press("Alt+r")
    expect(desk.box).to_have_value("For Bo")


def test_a_correction_needs_no_loaded_conversation(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("cy"), "Beads")
    desk.box.fill("It is")
    desk.hold_letter()
    open_mail(desk, mailbox, mail_servers.account("di"), "Laces")
    release = hold(page, "**/api/**")
    page.keyboard.press("Alt+r")
    page.keyboard.type(" not")
    expect(desk.box).to_have_value("It is not")
    page.keyboard.press("Control+Enter")
    expect(desk.box).to_be_empty()
    desk.select("Laces")
    with page.expect_response(SEND) as sent:
        release()
    content = sent.value.json()["data"]["content"]
    assert (content["msg"], content["signature"]) == ("It is not", True)


def test_a_late_correction_returns_with_one_warning(desk, mailbox, mail_servers):
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("flo"), "Cords")
    page.set_viewport_size(SMALL_PHONE)
    desk.box.fill("It is")
    with page.expect_response(SEND) as sent:
        desk.hold_letter()
    release = hold(page, "**/undo")
    desk.log.get_by_role("button", name="Undo").dblclick()
    page.keyboard.type(" not")
    expect(desk.box).to_have_value("It is not")
    page.keyboard.press("Control+Enter")
    expect(desk.log.locator(".held")).to_contain_text("the first version may still leave")
    url = sent.value.url.removesuffix("/send").replace("/drafts/", "/messages/scheduled/")
    origin = url.partition("/api/")[0]
    headers = {"X-XSRF-Token": page.request.get(f"{origin}/api/me").json()["data"]["xsrf"]}
    assert page.request.post(url, data={"act": "deliver"}, headers=headers).ok
    release()
    expect(page.locator("#letter-problem")).to_contain_text(re.compile("has left.*correction"))
    expect(desk.box).to_have_value("It is not")
    expect(page.locator(".letter-failure")).to_have_count(0)


def test_two_refused_answers_get_one_warning(windows, desk, mailbox, mail_servers):
    windows.expected_error = re.compile("status of 4.. .*/send")
    page = desk.page
    open_mail(desk, mailbox, mail_servers.account("ike"), "Twine")
    release = hold(page, SEND)
    desk.box.fill("First")
    page.get_by_role("button", name="Bcc").click()
    page.keyboard.insert_text(mailbox.address)
    desk.box.press("Control+Enter")
    expect(desk.box).to_be_empty()
    desk.box.fill("Second")
    desk.box.press("Control+Enter")
    expect(desk.log.locator(".is-sending")).to_have_count(2)
    release()
    expect(page.locator("#letter-problem")).to_contain_text("2 answers were not sent")
    expect(desk.box).to_have_value("First")
    expect(page.locator(".letter-failure")).to_have_count(0)


def test_a_double_click_on_undo_in_the_toast_keeps_the_cursor(desk):
    page = desk.page
    page.locator("#mail-new").click()
    page.locator("#letter-to").fill("tom@mail.example")
    page.locator("#letter-subject").fill("Yarn")
    desk.box.fill("It is")
    desk.hold_letter()
    page.locator(".action-result button").dblclick()
    page.keyboard.type(" not")
    expect(desk.box).to_have_value("It is not")
