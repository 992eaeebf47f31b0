"""Handing over a colleague's conversations, for a holiday and for good."""

import pytest
from playwright.sync_api import expect

from tests.pages.desk.lists.backlog import store_mails
from tests.pages.team.rows import choose
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.phones import PHONE
from tests.support.browser.search import SearchBox
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_from_the_desk_and_at_disable_on_a_phone(windows, staff):
    mia, _, _ = map(staff.hire, ("Mia", "Ben", "Priya"))
    store_mails(staff, 6)
    staff.execute("UPDATE conversation SET assignee = ?", mia)
    windows.context = {"viewport": PHONE}
    page = staff.page(windows, staff.hire("Lea", role=Role.ADMIN), f"/desk?assignee={mia}")
    page.get_by_role("link", name="Hand over conversations…").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("6 conversations are open or snoozed.")
    expect(dialog.get_by_role("button", name="Assign")).to_be_disabled()
    dialog.get_by_role("checkbox", name="Ben").check()
    dialog.get_by_role("checkbox", name="Priya").check()
    expect(dialog).to_contain_text("Ben gets 3")
    is_accessible(page)
    dialog.get_by_role("button", name="Assign").click()
    expect(page.get_by_text("6 conversations assigned.")).to_be_focused()

    page.goto(f"{staff.urls[0]}/team")
    choose(page.locator(".colleague", has_text="Ben"), "Disable")
    expect(dialog).to_contain_text("the conversations become unassigned")
    dialog.get_by_role("checkbox", name="Priya").check()
    dialog.get_by_role("button", name="Hand over and disable").click()
    expect(page.locator("#done")).to_have_text("Ben is disabled. 3 conversations assigned.")

    choose(page.locator(".colleague", has_text="Priya"), "Disable")
    expect(dialog).to_contain_text("6 conversations")
    dialog.get_by_role("button", name="Disable").click()
    expect(page.locator("#bell-count")).to_have_text("6")


def test_a_chosen_colleague_without_a_share_is_named(windows, staff):
    mia, _, _ = map(staff.hire, ("Mia", "Ben", "Priya"))
    store_mails(staff, 1)
    staff.execute("UPDATE conversation SET assignee = ?", mia)
    page = staff.page(windows, staff.hire("Lea", role=Role.ADMIN), f"/desk?assignee={mia}")
    page.get_by_role("link", name="Hand over conversations…").click()
    dialog = page.get_by_role("dialog")
    for name in ("Ben", "Priya"):
        dialog.get_by_role("checkbox", name=name).check()
    expect(dialog).to_contain_text("gets 0")
    expect(dialog).to_contain_text("gets 1")


def test_the_palette_leads_to_snoozed_work_and_its_scheduled_answer(windows, staff):
    fay = windows.peers.customer(staff.urls[0], "Fay", "hello").user
    tom = staff.peer(windows, staff.hire("Tom"))
    tom.say("One moment", to=fay)
    later = {"receiver": fay, "msg": "Shipped.", "delayMs": 86_400_000, "holdIfAnswered": True}
    tom.request("/api/messages", later)
    tom.request(f"/api/conversations/{fay}/case", {"act": "snooze", "seen": tom.user})
    page = staff.desk(windows, staff.hire("Lea", role=Role.ADMIN)).page
    search = SearchBox(page)
    search.wait_for_hit("hand over tom", "Tom")
    search.run_command("holiday")
    page.get_by_role("button", name="Hand over conversations…").click()
    with page.context.expect_page() as opened:
        page.get_by_role("dialog").get_by_role("link", name="Fay").click()
    hint = "Only Tom can cancel. If you answer first, it is not sent."
    expect(opened.value.locator("#colleagues-scheduled")).to_contain_text(hint)


def test_a_handover_rings_once_and_queues_no_answered_conversation(windows, staff):
    lea = staff.peer(windows, staff.hire("Lea", role=Role.ADMIN))
    ben, priya = staff.peer(windows, staff.hire("Ben")), staff.hire("Priya")
    for name in ("Ada", "Bea", "Cem"):
        customer = windows.peers.customer(staff.urls[0], name, "hello")
        ben.say("Shipped.", to=customer.user)
    customer.say("When?")
    desk = staff.desk(windows, priya)
    page, names = desk.page, desk.page.get_by_role("tabpanel").locator(".name")
    lea.request("/api/workload/share-out", {"assignee": ben.user, "scope": "open", "to": [priya]})
    expect(page.locator("#mine-count")).to_have_text("3")
    expect(page.locator("#bell-count")).to_have_text("1")
    rows = page.locator("#waiting-panel .person")  # all three are still in the chat
    expect(rows.filter(has_text="sent ·")).to_have_count(2)
    expect(rows.filter(has_text="your turn").locator(".name")).to_have_text(["Cem"])

    page.locator("#bell").click()
    with page.expect_response("**/api/notifications/read"):
        page.get_by_role("button", name="Lea handed over conversations from Ben to you").click()
    expect(names).to_have_count(3)
    expect(page.locator("#bell-count")).to_be_hidden()
    expect(page.locator("#waiting-count")).to_have_text("1")
