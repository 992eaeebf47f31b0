"""Drafts, summaries and translated answers at the desk, and the flag ``generated``."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.assist import Assist
from tests.support.browser.letters import holding_letters, mailbox_keys, open_mail
from tests.support.browser.phones import SMALL_PHONE, fits
from tests.support.language_models.mock import MockModel
from tests.support.processes import wait_until
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

QUESTION = "Can I return the wool?"
DRAFT = "Return it within 30 days. <b>Refunds</b> take 3 days."


@pytest.fixture
def model():
    with MockModel() as mock:
        mock.reply = DRAFT
        yield mock


@pytest.fixture
def staff(model, mailbox, start_cluster):
    return start_cluster(
        assist=model.config,
        own_argv=holding_letters,
        **mailbox_keys(mailbox),
    )


@pytest.fixture
def admin(windows, staff):
    admin = staff.peer(windows, staff.hire("Greta", role=Role.ADMIN))
    admin.request("/api/assist/test", {})
    return admin


@pytest.fixture
def desk(windows, staff, admin):  # noqa: ARG001 - the admin tests the model first
    desk = staff.desk(windows, staff.hire("Ben"))
    desk.open_tab("All")
    return desk


@pytest.fixture
def assist(desk):
    return Assist(desk)


@pytest.fixture
def meet(windows, staff, desk):
    def open_chat(name):
        customer = windows.peers.customer(staff.urls[0], name, QUESTION)
        desk.page.mouse.move(0, 0)
        desk.select(name)
        desk.sees(QUESTION)
        return customer

    return open_chat


def translate_with(model, text, back):
    texts = iter([text, back])
    model.reply = lambda body: {"language": "de"} if "response_format" in body else next(texts)


def wait_for_open_requests(model, count):
    wait_until(lambda: model.hanging == count, f"{count} requests", state=lambda: model.hanging)


def start_slowly(assist, model, action):
    wait_for_open_requests(model, 0)
    model.hang()
    assist.choose(action)
    wait_for_open_requests(model, 1)


def send(desk, admin):
    """Return whether the stored message has the flag."""
    text = desk.box.input_value()
    desk.wait_for_actions()
    desk.box.press("Enter")
    return admin.sees(text).get("generated", False)


def test_a_draft_is_checked_and_undone(desk, assist, admin, meet):
    reply = {
        "name": "Returns",
        "texts": {"en": "Return wool within 30 days."},
        "questions": [QUESTION],
    }
    admin.request("/api/replies", reply)
    page, ada = desk.page, meet("Ada")
    assist.button.click()
    expect(page.get_by_role("menu")).to_contain_text("Sends this conversation to 127.0.0.1")
    expect(page.locator("#assist-answer")).to_be_disabled()
    is_accessible(page)
    page.keyboard.press("Escape")
    desk.box.fill("Dear Ada,")
    assist.choose("draft")
    expect(desk.box).to_have_value(f"Dear Ada,\n\n{DRAFT}")
    page.reload()
    assist.details.get_by_role("button", name="Returns").click()
    expect(page.get_by_role("dialog")).to_contain_text("Return wool within 30 days.")
    is_accessible(page)
    page.keyboard.press("Escape")
    is_accessible(page)
    assist.press("Check “3”")
    page.keyboard.type("5")
    expect(desk.box).to_have_value(f"Dear Ada,\n\n{DRAFT.replace('3 days', '5 days')}")
    expect(page.locator("#assist-check")).to_be_hidden()
    assist.press("Undo draft")
    page.get_by_role("dialog").get_by_role("button", name="Discard").click()
    expect(desk.box).to_have_value("Dear Ada,")
    assert not send(desk, admin)

    page.keyboard.press("Control+k")
    page.keyboard.type("draft an")
    page.get_by_role("option", name="Draft an answer").click()
    expect(desk.box).to_have_value(DRAFT)
    desk.box.clear()
    desk.box.fill("My own words")
    assert not send(desk, admin)
    ada.sees("My own words")
    assert DRAFT not in "".join(ada.texts())


def test_the_flag_follows_a_draft(desk, assist, admin, meet, model):
    page = desk.page
    meet("Bea")
    assist.choose("draft")
    expect(desk.box).to_have_value(DRAFT)
    translate_with(model, "In 30 Tagen, dann 3 Tage.", "In 30 days, then 3 days.")
    assist.press("Translate")
    expect(assist.notice).to_contain_text("Translated into German.")
    expect(assist.notice).to_contain_text("“3”: not in the sources")
    page.keyboard.type(" Danke!")
    meet("Cem")
    desk.box.fill("Hello Cem")
    assert not send(desk, admin)
    desk.select("Bea")
    page.reload()
    desk.sees(QUESTION)
    desk.send_with("Send later")
    page.locator("#later-options").get_by_role("option").first.click()
    expect(desk.box).to_be_empty()
    page.locator("#scheduled").get_by_role("button", name="Cancel").click()
    expect(desk.box).to_have_value("In 30 Tagen, dann 3 Tage. Danke!")
    assert send(desk, admin)


def test_an_unsent_draft_keeps_its_flag_through_a_reload(desk, assist, admin, meet, model):
    meet("Ida")
    model.reply = "Of course, Ida."
    assist.choose("draft")
    expect(desk.box).to_have_value(model.reply)
    desk.page.evaluate("() => { WebSocket.prototype.send = () => {}; }")
    desk.box.press("Enter")
    expect(desk.box).to_be_empty()
    desk.page.on("dialog", lambda dialog: dialog.accept())
    desk.page.reload()
    assert admin.sees(model.reply)["generated"]


def test_a_translation_keeps_the_agents_text(desk, assist, admin, meet, model):
    page = desk.page
    meet("Dora")
    desk.box.fill("Yes")
    translate_with(model, "Ja", "Yes")
    start_slowly(assist, model, "answer")
    page.keyboard.type(", gladly.")
    model.release()
    expect(assist.notice).to_contain_text("the text has changed")
    translate_with(model, "Ja, gern 2.", "Yes, <i>happily</i>.")
    assist.press("Try again")
    expect(assist.notice).to_contain_text("“2”: not in your text")
    expect(assist.details).to_contain_text("Yes, <i>happily</i>.")
    is_accessible(page)
    translate_with(model, "Oui, volontiers.", "Yes, willingly.")
    assist.press("Other language")
    page.get_by_role("dialog").get_by_role("combobox").select_option("fr")
    is_accessible(page)
    page.get_by_role("button", name="Translate", exact=True).click()
    expect(desk.box).to_have_value("Oui, volontiers.")
    assert "Yes, gladly." in model.prompts[-2]
    page.keyboard.type(" Ben")
    expect(assist.details).to_be_hidden()
    page.reload()
    assist.press("Back to my text")
    expect(desk.box).to_have_value("Yes, gladly. Ben")

    start_slowly(assist, model, "answer")
    assert not send(desk, admin)
    wait_for_open_requests(model, 0)
    expect(assist.notice).to_be_hidden()


def test_emptying_the_field_loses_no_original_or_warning(desk, assist, admin, meet, model):
    def delete_with(key):
        desk.box.press("Control+a")
        desk.box.press(key)
        expect(desk.box).to_have_value("")

    meet("Jan")
    model.reply = "It takes 9 days."
    assist.choose("draft")
    expect(desk.box).to_have_value(model.reply)
    for delete, restore in (("Delete", "Control+z"), ("Control+x", "Control+v")):
        delete_with(delete)
        expect(assist.notice).to_be_hidden()
        desk.box.press(restore)
        expect(assist.notice).to_contain_text("Check “9”")
    assert send(desk, admin)

    desk.box.fill("Yes")
    translate_with(model, "Ja ja", "Yes yes")
    assist.choose("answer")
    expect(desk.box).to_have_value("Ja ja")
    delete_with("Delete")
    assist.press("Back to my text")
    expect(desk.box).to_have_value("Yes")
    meet("Kim")
    expect(assist.notice).to_be_hidden()


def test_a_late_result_interrupts_nothing(desk, assist, meet, model):
    meet("Emil")
    start_slowly(assist, model, "draft")
    meet("Finn")
    start_slowly(assist, model, "draft")
    desk.draft_note("Call him.")
    model.release()
    expect(assist.notice).to_contain_text("is ready")
    expect(assist.note).to_be_focused()
    expect(desk.page.locator("#text")).to_have_value("")
    assist.press("Insert")
    expect(desk.box).to_have_value(DRAFT)

    model.reply = "He returns 7 balls."
    start_slowly(assist, model, "summary")
    desk.page.keyboard.type(" Bye")
    model.release()
    assist.press("Insert")
    expect(assist.note).to_have_value("Call him.\nHe returns 7 balls.")
    expect(assist.notice).to_contain_text("Check “7”")
    is_accessible(desk.page)
    desk.page.keyboard.press("Enter")
    expect(desk.log).to_contain_text("He returns 7 balls.")
    expect(desk.box).to_have_value(f"{DRAFT} Bye")


def test_cancelling_and_failing_on_a_phone(windows, desk, assist, meet, model):
    page = desk.page
    meet("Gus")
    desk.box.fill("Mine")
    start_slowly(assist, model, "draft")
    assist.press("Cancel")
    wait_for_open_requests(model, 0)
    model.release()
    windows.expect_outage()
    model.response = (500, {})
    page.set_viewport_size(SMALL_PHONE)
    page.locator("#tools-more").click()
    page.get_by_role("menuitem", name="Assist").click()
    is_accessible(page)
    page.get_by_role("menuitem", name="Draft an answer").click()
    expect(assist.notice).to_contain_text("The model did not answer. Nothing was changed.")
    model.response = None
    assist.press("Try again")
    expect(desk.box).to_have_value(f"Mine\n\n{DRAFT}")
    expect(assist.details).to_be_visible()
    is_accessible(page)
    fits(page)


def test_a_letter_keeps_its_flag_through_undo(desk, assist, admin, model, mailbox, mail_servers):
    open_mail(desk, mailbox, mail_servers.account("helen"), "Stock")
    model.reply = "We have 12 balls."
    assist.choose("draft")
    expect(assist.notice).to_contain_text("Check “12”")
    is_accessible(desk.page)
    desk.hold_letter()
    expect(assist.notice).to_be_hidden()
    desk.page.reload()
    desk.log.get_by_role("button", name="Undo").click()
    expect(desk.box).to_have_value(model.reply)
    desk.page.set_viewport_size(SMALL_PHONE)
    is_accessible(desk.page)
    fits(desk.page)
    desk.send_letter()
    assert admin.sees(model.reply)["generated"]


def test_without_a_model_there_is_no_trace(windows, start_cluster):
    staff = start_cluster()
    windows.peers.customer(staff.urls[0], "Hal", QUESTION)
    desk = staff.desk(windows, staff.hire("Ben"))
    desk.select("Hal")
    desk.sees(QUESTION)
    expect(Assist(desk).button).to_be_hidden()
    desk.page.keyboard.press("Control+k")
    desk.page.keyboard.type("note")
    expect(desk.page.get_by_role("option", name="note").first).to_be_visible()
    expect(desk.page.get_by_role("option", name="Summarise")).to_have_count(0)
