"""What only a browser shows. The rules are in tests/javascript/desk-running-chats.test.mjs."""

import re
import time

import pytest
from playwright.sync_api import expect

from tests.pages.desk.lists.backlog import row
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.traffic import wait_for
from tests.support.waits import StoredWait, store_waits
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

# Playwright's own calls count as gestures, so the browser would block the sound only by chance.
BLOCK_SOUND = """
    Object.defineProperty(AudioContext.prototype, "state", {
        get: () => (window.wasPressed ? "running" : "suspended"),
    });
    addEventListener("pointerdown", () => (window.wasPressed = true), { capture: true });
"""


def test_a_loaded_desk_shows_eight_chats_a_new_customer_and_blocked_sound(windows, staff):
    account = staff.hire("Anna")
    anna = staff.peer(windows, account)
    *chats, new = (windows.peers.customer(staff.urls[0], f"No. {n}", "hi") for n in range(9))
    for customer in chats:
        anna.say("One moment, please", to=customer.user)
    held = windows.peers.customer(staff.urls[0], "Held", "hi")
    maya = staff.link(staff.hire("Maya"))
    windows.peers.absent_agent(staff.urls[0], maya, "One moment, please", to=held.user)
    now = int(time.time() * 1000) + 1
    with staff.transactions() as transactions:  # newer rows push that chat off the first page
        store_waits(transactions, [StoredWait(f"c{n}", now, now) for n in range(60)])
        transactions.database.execute_sql(
            "UPDATE conversation SET waiting_since = NULL WHERE id >= 1000"
        )
    page = staff.desk(windows, account, prepare=lambda page: page.add_init_script(BLOCK_SOUND)).page
    expect(page.locator("#queue-group")).to_have_text("Your chats")
    expect(page.locator("#waiting-count")).to_have_text("1")
    third = row(page, chats[2].user)
    expect(third).to_contain_text("sent ·")
    place = third.bounding_box()
    chats[2].say("Any news?")
    expect(third).to_contain_text("your turn")
    expect(page.locator("#waiting-count")).to_have_text("2")
    assert third.bounding_box() == place
    expect(row(page, held.user)).to_have_accessible_description("Unattended chats")
    expect(row(page, held.user).get_by_title("Maya")).to_be_visible()
    expect(page).to_have_title(re.compile(r"^\(2\) 1 unattended · "))

    sound = page.get_by_role("button", name="Turn the sound on")  # any click would turn it on
    for width, height in [(1366, 650), (360, 640)]:
        page.set_viewport_size({"width": width, "height": height})
        expect(row(page, new.user)).to_be_in_viewport(ratio=1)
        expect(sound).to_be_in_viewport(ratio=1)
    sound.click()
    expect(sound).to_be_hidden()
    is_accessible(page)

    page.set_viewport_size({"width": 1366, "height": 650})
    page.locator("#away").click()
    expect(page.locator("#status-hint")).to_contain_text("8 running chats. No colleague")
    page.keyboard.press("Escape")

    # The only available colleague may not see one of the chats.
    admin = staff.peer(windows, staff.hire("Ada", role=Role.ADMIN))
    admin.request("/api/settings/team/billing", {"changes": {"name": "Billing"}})
    admin.request("/api/teams/billing/members", {"user": account, "member": True})
    admin.request("/api/settings/routing/-", {"changes": {"visibility": "teams"}})
    handover = {"act": "give", "team": "billing", "to": account, "seen": account}
    admin.request(f"/api/conversations/{chats[0].user}/case", handover)
    admin.request("/api/team", {"away": True})
    staff.peer(windows, staff.hire("Ben"))
    warning = "8 running chats. If you leave, 1 chat is not passed on"

    def find_warning():
        page.locator("#away").click()
        hint = page.locator("#status-hint").inner_text()
        page.keyboard.press("Escape")
        return re.findall(warning, hint)

    wait_for(page, 1, find_warning)
    page.goto(f"{staff.urls[0]}/profile")
    page.locator("#away").click()
    expect(page.locator("#status-hint")).to_contain_text(warning)
