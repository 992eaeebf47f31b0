"""The example bot, docs/bot.py, between customers and human agents."""

import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import expect

from tests.pages.team.rows import open_menu
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import Windows
from tests.support.browser.staff import Staff
from tests.support.processes import ROOT, ZMQCHAT, Process
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NAME = "Quick answers"
HOURS = "We are here from Monday to Friday, 9:00 to 17:00."
CALLING = "I will call a colleague, who answers you here."


@pytest.fixture
def _bot(staff: Staff, tmp_path: Path, labels: list[str]) -> Iterator[None]:
    """Run the bot as its docstring describes."""
    create = (*ZMQCHAT, "token", "create", "faq", "--display-name", NAME)
    argv = [*create, "--config", str(staff.cluster.config_file)]
    token = tmp_path / "faq.token"
    token.write_bytes(subprocess.run(argv, cwd=ROOT, check=True, capture_output=True).stdout)
    bot = [sys.executable, str(ROOT / "docs" / "bot.py"), staff.urls[0], str(token), *labels]
    with Process(tmp_path / "bot.log", bot) as process:
        process.expect(f"{NAME} is here")
        yield
        assert process.returncode is None, process.output_tail


@pytest.mark.usefixtures("_bot")
@pytest.mark.parametrize("labels", [[]])
def test_a_bot_answers_until_a_person_does(windows: Windows, staff: Staff) -> None:
    """It hands over when it has no answer, and is silent while an agent has the conversation."""
    vera = windows.named_customer(staff.urls[0], "Verena")
    vera.say("When are you open?")
    vera.sees(HOURS)
    expect(vera.page.locator("#availability")).not_to_have_text("We're here")
    vera.say("My tent has a hole")
    vera.sees(CALLING)

    desk = staff.desk(windows, staff.hire("Ida", role=Role.ADMIN))
    desk.open_tab("Waiting")
    desk.select("Verena")
    expect(desk.bubble(HOURS).locator(".author")).to_have_text(f"{NAME} (bot)")
    desk.act("Assign to…")
    expect(desk.page.get_by_role("dialog")).to_be_visible()
    expect(desk.page.get_by_role("option", name=NAME)).to_have_count(0)
    desk.page.keyboard.press("Escape")
    desk.write_note("Repairs must look at this")
    vera.say("And when are you open?")
    windows.peers.customer(staff.urls[0], "Uwe", "When are you open?").sees(HOURS)
    desk.say("Oh no! Does it rain in?")
    vera.sees("Oh no! Does it rain in?")
    vera.say("Yes, so when are you open?")
    vera.sees("Yes, so when are you open?")
    windows.peers.customer(staff.urls[0], "Wim", "When are you open?").sees(HOURS)
    desk.say("Until five.")
    vera.sees("Until five.")
    assert vera.texts().count(HOURS) == 1

    desk.page.goto(f"{staff.urls[0]}/team")
    row = desk.page.locator(".colleague", has_text=NAME)
    expect(row.locator(".role")).to_have_text("Bot")
    expect(row.locator(".state")).to_have_text("Available")
    expect(open_menu(row)).to_have_text(["Edit", "Disable"])


@pytest.mark.usefixtures("_bot")
@pytest.mark.parametrize("labels", [["Opening hours", "Delivery", "Returns"]])
def test_buttons_lead_to_answers_and_to_a_person(
    windows: Windows, staff: Staff, labels: list[str]
) -> None:
    nora = windows.named_customer(staff.urls[0], "Nora")
    page = nora.page
    page.set_viewport_size({"width": 360, "height": 640})
    buttons = page.get_by_role("group", name="Choices").get_by_role("button")
    nora.say("How long is shipping?")
    expect(buttons).to_have_text([*labels, "That solved it", "Talk to a person"])
    page.locator("#text").fill("A draft")
    buttons.first.press("Enter")
    nora.sees(HOURS)
    expect(page.locator("#text")).to_be_focused()
    expect(nora.bubble(HOURS).locator(".author")).to_have_text(f"{NAME} · Automatic")
    page.reload()
    expect(buttons.last).to_be_in_viewport()
    expect(page.locator("#text")).to_have_value("A draft")
    is_accessible(page)
    buttons.last.dblclick()
    nora.sees("Talk to a person")
    expect(buttons).to_have_count(0)
    assert nora.texts().count("Talk to a person") == 1

    desk = staff.desk(windows, staff.hire("Ole"))
    desk.open_tab("Waiting")
    desk.select("Nora")
    expect(desk.bubble(HOURS).get_by_role("listitem")).to_have_count(3)
    expect(desk.bubble("Talk to a person")).to_contain_text("Asked for a person")
