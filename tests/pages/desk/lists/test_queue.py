"""What changes a customer's place in the queue: a handover, a scheduled answer, a snooze."""

import pytest
from playwright.sync_api import expect

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_handover_keeps_its_turn_and_a_scheduled_answer_is_skipped(windows, staff):
    account, greta = staff.hire("Anna"), staff.peer(windows, staff.hire("Greta"))
    ada, bea, cem = (windows.peers.customer(staff.urls[0], n, "hi") for n in ("Ada", "Bea", "Cem"))
    anna = staff.peer(windows, account)
    anna.request("/api/messages", {"msg": "later", "receiver": ada.user, "delayMs": 3600_000})
    desk = staff.desk(windows, account)
    page, names = desk.page, desk.page.locator("#waiting-panel .name")
    desk.open_tab("Waiting")
    desk.select("Ada")
    expect(desk.person("Ada")).to_contain_text("Answer goes out")

    case = f"/api/conversations/{cem.user}/case"
    greta.request(case, {"act": "give", "to": account})
    expect(desk.person("Cem")).to_contain_text("from Greta")
    desk.act("Next customer")
    expect(desk.selected).to_have_text("Bea")
    desk.act("Next customer")
    expect(desk.selected).to_have_text("Cem")
    expect(desk.person("Cem")).not_to_contain_text("from Greta")
    page.mouse.move(0, 0)  # rows do not move under the pointer
    expect(names).to_have_text(["Cem", "Ada", "Bea"])  # her own chat stands first
    desk.act("Next customer")
    expect(desk.selected).to_have_text("Bea")

    ada.say("one more thing")
    desk.select("Ada")
    expect(desk.person("Ada")).to_have_attribute("data-unread", "false")
    expect(desk.person("Ada")).to_contain_text("one more thing")
    desk.page.reload()
    desk.select("Ada")
    expect(desk.page.locator("#scheduled li")).to_have_count(1)
    expect(desk.person("Ada")).to_contain_text("one more thing")

    expect(page.locator("#mine-count")).to_have_text("1")
    anna.request(case, {"act": "snooze", "seen": account, "seq": 1})
    expect(page.locator("#mine-count")).to_have_text("0")

    anna.request("/api/messages", {"msg": "later", "receiver": bea.user, "delayMs": 3600_000})
    page.reload()
    desk.open_tab("All")
    desk.select("Bea")
    expect(desk.person("Bea")).to_contain_text("Answer goes out")
    greta.say("I was faster", to=bea.user)
    expect(desk.person("Bea")).to_contain_text("I was faster")
