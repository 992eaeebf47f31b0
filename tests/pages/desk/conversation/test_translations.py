"""Translations below the customer's messages."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.assist import Assist
from tests.support.browser.phones import SMALL_PHONE, fits
from tests.support.browser.speech import hears, spoken
from tests.support.language_models.mock import MockModel
from tests.support.processes import wait_until
from zmqchat.features.assist.prompts import NAME_LANGUAGE
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


@pytest.fixture
def model():
    def reply(body):
        system, text = (message["content"] for message in body["messages"])
        if NAME_LANGUAGE in system:
            return {"language": "de"}
        model.translated.append(text)
        return text.replace("Frage", "Question").replace("4188", "<b>4189</b>").replace("Leer", "")

    with MockModel() as model:
        model.reply, model.translated = reply, []
        yield model


def open_desk(windows, staff, name, last_text):
    staff.peer(windows, staff.hire("Greta", role=Role.ADMIN)).request("/api/assist/test", {})
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.open_tab("All")
    desk.select(name)
    desk.sees(last_text)
    return desk, desk.log.locator(".translated")


def test_the_newest_messages_are_translated_and_changes_follow(windows, start_cluster, model):
    staff = start_cluster(assist=model.config)
    texts = [f"Frage {letter}" for letter in "ABCDEFGHIJKL"]
    erika = windows.peers.customer(staff.urls[0], "Erika", *texts)
    desk, shown = open_desk(windows, staff, "Erika", texts[-1])
    desk.page.locator("#newest").click()
    Assist(desk).choose("messages")
    expect(shown).to_have_count(10)
    assert model.translated == texts[:1:-1]
    expect(shown.last).to_be_in_viewport()

    desk.bubble("Frage L").get_by_role("button", name="Hide").press("Enter")
    expect(desk.bubble("Frage L").get_by_role("button", name="Show translation")).to_be_focused()
    desk.bubble("Frage A").get_by_role("button", name="Show translation").click()
    expect(shown.first).to_have_text("Question A")
    position = shown.first.bounding_box()
    erika.say("Frage M")
    expect(shown.last).to_have_text("Question M")
    assert shown.first.bounding_box() == position
    hears(desk.page, "Machine translation: Question M")
    assert "Machine translation: Question K." not in spoken(desk.page)  # history

    path = f"/api/conversations/{erika.user}/messages/13"
    erika.request(path, {"act": "edit", "msg": "Frage N"})
    expect(shown.last).to_have_text("Question N")
    erika.request(path, {"act": "withdraw"})
    expect(shown.last).to_have_text("Question K")
    assert model.translated[10:] == ["Frage A", "Frage M", "Frage N"]


def test_a_failure_blocks_no_other_message_and_leaving_stops(windows, start_cluster, model):
    windows.expect_outage()
    staff = start_cluster(assist=model.config)
    windows.peers.customer(staff.urls[0], "Erika", "Frage A", "Leer")
    windows.peers.customer(staff.urls[0], "Tom", "Hello")
    desk, shown = open_desk(windows, staff, "Erika", "Leer")
    assist = Assist(desk)
    assist.choose("messages")
    assist.press("Try again")
    expect(shown).to_have_text(["Question A"])
    assert not assist.wait()

    model.hang()
    assist.press("Try again")
    wait_until(lambda: model.hanging, "a request to the model", state=desk.texts)
    desk.select("Tom")
    wait_until(lambda: model.aborted, "its cancellation", state=desk.texts)
    model.release()
    desk.select("Erika")
    desk.sees("Leer")
    expect(shown).to_have_count(0)
    expect(assist.notice).to_be_hidden()
    assert "Hello" not in model.translated


def test_a_letter_shows_plain_text_and_changed_numbers(windows, start_cluster, model, mail_servers):
    mailbox, erika = mail_servers.account("support"), mail_servers.account("erika")
    staff = start_cluster(assist=model.config, mailboxes=[mailbox.settings(since="2020-01-01")])
    erika.send(mailbox.address, "Frage zu 4188", subject="Zelt", from_=f"Erika <{erika.address}>")
    desk, shown = open_desk(windows, staff, "Zelt", "Frage zu 4188")
    Assist(desk).choose("messages")
    expect(shown).to_contain_text("Question zu <b>4189</b>")
    expect(shown).to_have_attribute("lang", "en")
    expect(desk.log.locator(".letter .translation")).to_contain_text("from German")
    expect(desk.log.locator(".translation-warning")).to_contain_text("4189")
    is_accessible(desk.page)
    desk.page.set_viewport_size(SMALL_PHONE)
    fits(desk.page)


def test_the_messages_from_a_duplicate_are_translated(windows, start_cluster, model, mail_servers):
    mailbox, erika = mail_servers.account("support"), mail_servers.account("erika")
    settings = mailbox.settings(since="2020-01-01", conversation_per="thread")
    staff = start_cluster(assist=model.config, mailboxes=[settings])
    mailbox.put(erika.compose(mailbox.address, "Frage A", subject="Zelt"))
    mailbox.put(erika.compose(mailbox.address, "Frage B", subject="Heringe"))
    desk, shown = open_desk(windows, staff, "Zelt", "Frage A")
    main, other = (desk.person(one).get_attribute("data-name") for one in ("Zelt", "Heringe"))
    colleague = staff.peer(windows, staff.hire("Ben"))
    colleague.request(f"/api/conversations/{other}/duplicate", {"of": main, "seq": 1})
    desk.sees("Frage B")
    Assist(desk).choose("messages")
    expect(shown).to_contain_text(["Question A", "Question B"])
    desk.bubble("Frage B").get_by_role("button", name="Hide").click()  # both have seq 1
    expect(shown).to_have_count(1)
    expect(shown).to_contain_text("Question A")
