"""The pages for teams, roles, assignment and the read log."""

import contextlib

import pytest
from playwright.sync_api import expect

from tests.outbound.hooks import Hook
from tests.pages.settings.forms import (
    box,
    click,
    enter,
    field,
    go_to,
    is_saved,
    open_as,
    stored,
    unfold,
)
from tests.pages.team.rows import choose
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.phones import PHONE
from tests.support.loop_thread import LoopThread
from tests.support.processes import PATIENCE_S

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def create_team(page, name):
    enter(page, "Name of a new team", name)
    click(page, "Create the team")
    expect(page.get_by_role("heading", name=name)).to_be_visible()
    return page.url.partition("?team=")[2]


def add_member(page, user):
    page.get_by_label("Choose a colleague").select_option(user)
    click(page, "Add member")


def test_admin_sets_up_a_team_and_its_lead_manages_it(windows, start):
    shop = start()
    anna, ben = shop.hire("Anna"), shop.hire("Ben")
    page = open_as(windows, shop, "Greta", "/settings/teams")
    team = create_team(page, "Français")
    expect(page.get_by_text("No active members")).to_be_visible()
    add_member(page, anna)
    page.get_by_label("Anna is a lead").check()
    enter(page, "Pages", "pricing, /sale/*")
    is_saved(page, "Pages")
    page.get_by_label("Choose a language").select_option(label="French")
    click(page, "Add language")
    expect(page.get_by_text("/pricing or /sale/, and the language is French")).to_be_visible()
    enter(page, "Words in the first message", "devis, ???, facture")
    expect(field(page, "Words in the first message")).to_contain_text("“???” is not valid.")
    enter(page, "Words in the first message", "devis, 1,000 euros")
    expect(field(page, "Words in the first message")).to_contain_text("“1,000” is not valid.")
    enter(page, "Words in the first message", "devis, bon de commande")
    is_saved(page, "Words in the first message")
    expect(page.get_by_text("“devis” or “bon de commande”; or if the page")).to_be_visible()
    enter(page, "Customer fields", "Plan = Pro\nEnterprise")
    expect(field(page, "Customer fields")).to_contain_text(
        "“Enterprise” is not valid. Enter a name"
    )
    enter(page, "Customer fields", "Plan = Pro, Business")
    expect(page.get_by_text("“Pro, Business” counts as one value.")).to_be_visible()
    enter(page, "Customer fields", 'Plan="Enterprise"')
    is_saved(page, "Customer fields")
    expect(page.get_by_text("if the customer has the field “Plan = Enterprise”")).to_be_visible()
    for label, seconds in ("15 minutes", 900), ("General: 8 hours", None):
        page.get_by_label("Chat after hours").select_option(label=label)
        is_saved(page, "Chat after hours")
        assert stored(page, "team", team)["targets.email_s"] == seconds
    is_accessible(page)

    page.get_by_role("link", name="Teams", exact=True).click()
    expect(page.get_by_text("Anna (lead)")).to_be_visible()
    page.get_by_label("Their teams' and their own").check()
    is_saved(page, "Agents see")
    is_accessible(page)
    go_to(page, "Inbox rules")
    summary = page.locator(".entries li", has_text="“devis” or “bon de commande”")
    expect(summary.get_by_role("link")).to_have_attribute("href", f"/settings/teams?team={team}")
    page.get_by_label("If no rule matches").select_option(label="Français")
    box(page, "Assign conversations automatically").check()
    limit = "Live chats per agent"
    unfold(page, limit)
    enter(page, limit, "0")
    expect(field(page, limit)).to_contain_text("from 1 to 1000")
    enter(page, limit, "3")
    is_saved(page, limit)
    is_accessible(page)
    expected = {"default_team": team, "visibility": "teams", "auto_assign": True, "max_chats": 3}
    assert expected.items() <= stored(page, "routing").items()

    lead = shop.page(windows, anna, "/team", prepare=lambda page: page.set_viewport_size(PHONE))
    add_member(lead, ben)
    expect(lead.locator(".colleague", has_text="Ben")).to_contain_text("Français")
    expect(lead.locator("main").get_by_role("button")).to_have_count(2)  # add, and remove Ben
    expect(lead.locator("a[href^='/settings']:visible")).to_have_count(0)
    is_accessible(lead)
    click(lead, "Remove Ben")
    expect(lead.locator(".colleague", has_text="Ben")).to_contain_text("No team")

    page.goto(f"{shop.urls[0]}/settings/teams?team={team}")
    click(page, "Remove Anna")
    expect(page.get_by_role("dialog")).to_contain_text("last active member of Français")
    click(page, "Cancel")
    click(page, "Delete this team")
    expect(page.get_by_role("dialog")).to_contain_text("all agents see those without a team")
    click(page, "Delete")
    assert create_team(page, "Français") != team


def test_the_rules_name_mailboxes_that_have_another_team(windows, start):
    shop = start(mailboxes=[{"id": one, "address": f"{one}@shop.example"} for one in ("a", "b")])
    page = open_as(windows, shop, "Greta", "/settings/teams")
    billing = create_team(page, "Billing")
    page.goto(f"{shop.urls[0]}/settings/mailbox?id=a")
    field(page, "Team").locator("select").select_option(label="Billing")
    is_saved(page, "Team")

    hint = page.get_by_role("link", name="have their own team")
    page.goto(f"{shop.urls[0]}/settings/teams")
    create_team(page, "Sales")
    expect(hint).to_contain_text("a@shop.example")
    expect(hint).not_to_contain_text("b@shop.example")
    page.goto(f"{shop.urls[0]}/settings/teams?team={billing}")
    expect(field(page, "Words in the first message")).to_be_visible()
    expect(hint).to_have_count(0)


def test_auditor_reads_the_log(windows, start):
    shop = start()
    ada = shop.hire("Ada")
    page = open_as(windows, shop, "Greta", "/team")
    row = page.locator(".colleague", has_text="Ada")
    choose(row, "Edit")
    page.get_by_label("Role").select_option(label="Auditor (read-only)")
    click(page, "Save")
    expect(row).to_contain_text("Auditor")
    go_to(page, "Data")
    page.get_by_role("link", name="Who read what").click()
    box(page, "Record who opens, searches and exports").check()
    is_saved(page, "Record who opens, searches and exports")
    page.evaluate(
        "async () => { for (let n = 0; n < 31; n++) await fetch(`/api/search?q=wool${n}`); }"
    )

    auditor = shop.page(windows, ada, "/team")
    auditor.get_by_role("link", name="Who read what").click()
    click(auditor, "Show older entries")
    expect(auditor.locator(".entries li").last).to_contain_text("Greta searched for “wool0”")
    expect(auditor.locator("main").get_by_role("switch")).to_have_count(0)
    expect(auditor.locator("a[href^='/settings']:visible")).to_have_count(0)
    is_accessible(auditor)
    auditor.get_by_label("Show entries for").select_option(ada)
    expect(auditor.get_by_text("No entries")).to_be_visible()


@pytest.fixture
def hook(tmp_path):
    hook, serving = Hook(tmp_path), contextlib.AsyncExitStack()
    with LoopThread("webhook", PATIENCE_S) as thread:
        thread.wait(serving.enter_async_context(hook.serving()))
        yield hook
        thread.wait(serving.aclose())


def test_webhooks_filter_by_team(windows, hook, start):
    shop = start(webhooks=[hook.settings()])
    page = open_as(windows, shop, "Greta", "/settings/teams")
    create_team(page, "Sales")
    go_to(page, "Integrations")
    page.get_by_role("link", name="Webhooks").click()
    page.get_by_label("Sales").check()
    is_saved(page, "Only for these teams")
