"""A messenger's customers at the desk, with a bridge that declares a window and a quota."""

import re
from datetime import UTC, datetime

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.attachments import choose
from tests.support.browser.phones import SMALL_PHONE, fits
from tests.support.browser.staff import Staff
from tests.support.cluster_processes import ClusterProcesses
from tests.support.messengers.api import MockBridge
from tests.support.messengers.service import Fault
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import VISITOR_PREFIX
from zmqchat.store.models.channels import ChannelAddressTable

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


@pytest.fixture
def bridge():
    with MockBridge(window_hours="2", quota="3", max_text="100", file_types="image/*") as bridge:
        yield bridge


@pytest.fixture
def staff(tmp_path, bridge, shared_mail_servers):
    """Request this before ``windows``, so that the pages close before the node stops."""
    keys = bridge.settings(tmp_path, name="Wool app")
    keys["mailboxes"] = [shared_mail_servers.account("support").settings()]
    with ClusterProcesses(tmp_path, nodes=1, auth={"mode": "accounts"}, **keys) as cluster:
        staff = Staff(cluster)
        bridge.nodes = lambda: staff.urls
        yield staff


def open_desk(windows, staff, customer):
    desk = staff.desk(windows, staff.hire("Anna", role=Role.ADMIN))
    desk.open_tab("All")
    desk.select(customer)
    return desk


def age_question(staff, address, minutes):
    table = ChannelAddressTable
    change = table.update(last_received_at=table.last_received_at - minutes * 60_000)
    with staff.transactions() as transactions:
        change.where(table.address == address).execute(transactions.database)


def test_quota_and_delivery_states(staff, bridge, windows):
    user = {"id": bridge.address(1), "name": "Mario", "handle": "<b>+44 7700</b>"}
    response = bridge.post(
        "messages", {"user": user, "id": "1", "text": "Is the cashmere in?"}
    ).result()
    assert response.status == 200, response.body
    desk = open_desk(windows, staff, "Mario")
    page, outlook = desk.page, desk.page.locator("#outlook")
    expect(outlook).to_contain_text("Messages left: 3 of 3 · You can answer until")
    expect(page.locator("#customer-handle")).to_contain_text(user["handle"])

    bridge.faults.append(Fault.REJECTED)
    desk.say("Tomorrow.")
    expect(desk.person("Mario")).to_contain_text("Not delivered: refused by API")
    desk.log.get_by_role("button", name="Try again").click()
    expect(desk.log).to_contain_text("Sent")
    for state in "Delivered", "Read":
        bridge.post("deliveries", {"answerId": bridge.shown[-1].outside_id, "state": state.lower()})
        expect(desk.log).to_contain_text(state)
    expect(outlook.locator("strong")).to_have_text("Messages left: 2 of 3")

    choose(desk, {"name": "a.txt", "mimeType": "text/plain", "buffer": b"wool"})
    page.locator("#send").click()
    expect(page.locator("#file-problem")).to_contain_text("does not take such files")
    page.get_by_role("button", name=re.compile("Remove .*a.txt")).click()
    desk.say("wool " * 50)
    expect(page.locator("#route-changed")).to_contain_text("more messages than are left")
    desk.say("wool " * 30)
    expect(outlook).to_contain_text("No messages left.")
    desk.say("One more thing")
    expect(page.locator("#route-changed.unseen")).to_contain_text("No messages left.")
    expect(page.locator("#send")).to_be_disabled()
    bridge.write(1, "And the price?")
    expect(outlook).to_contain_text("3 of 3")
    expect(page.locator("#send")).to_be_enabled()
    expect(page.locator("#text")).to_have_value("One more thing")
    bridge.post("blocks", {"user": user, "blocked": True, "time": datetime.now(UTC).isoformat()})
    expect(outlook).to_contain_text("Blocked by the customer.")

    bridge.write(3, "Mario again")
    expect(desk.person("Customer 3")).to_be_visible()
    page.get_by_role("button", name="Actions for this customer").click()
    page.get_by_role("menuitem", name="Link with…").click()
    search = page.get_by_role("textbox", name="Name or e-mail address")
    search.fill(f"{VISITOR_PREFIX}api")  # an account's name needs no search index
    page.locator(".person-results button").click()
    expect(page.locator(".person-pair")).to_contain_text(user["handle"])
    page.keyboard.press("Escape")

    desk.filter_by("Channel", "Chat")
    expect(page.locator("#all-panel .person")).to_have_count(0)
    page.goto(f"{staff.urls[0]}/numbers?period=")
    page.get_by_role("button", name="Channel").click()
    expect(page.locator("#breakdown tbody th")).to_have_text(["API"])


def test_reply_window(staff, bridge, windows):
    bridge.write(2, "Do you ship to Japan?")
    desk = open_desk(windows, staff, "Customer 2")
    page, outlook = desk.page, desk.page.locator("#outlook")
    expect(outlook).to_contain_text("You can answer until")
    too_late = page.get_by_role("option", name="Too late").first
    desk.act("Snooze")
    expect(page.get_by_role("option", name="While you can still answer")).to_be_visible()
    too_late.click()
    expect(page.locator("#snooze-panel")).to_contain_text("Press again")
    page.keyboard.press("Escape")

    age_question(staff, bridge.address(2), 82)
    page.reload()
    desk.open_tab("All")
    expect(outlook).to_contain_text(re.compile(r"\d min.? left to answer"))
    expect(desk.person("Customer 2").locator(".ending")).to_contain_text("closes in")
    page.locator("#text").fill("We do.")
    desk.send_with("Send later")
    too_late.click()
    expect(page.locator("#later-panel")).to_contain_text("Press again")
    too_late.click()
    expect(page.locator("#scheduled")).to_contain_text("Too late")
    expect(desk.person("Customer 2")).to_contain_text("Do you ship to Japan?")
    age_question(staff, bridge.address(2), 38)
    page.locator("#scheduled").get_by_role("button", name="Send now").click()
    expect(desk.log).to_contain_text("the time to answer had ended")
    expect(outlook).to_contain_text("Closed since")
    expect(desk.log.get_by_role("button", name="Try again")).to_have_count(0)
    assert bridge.texts(2) == []

    page.locator("#customer-email-edit").click()
    page.keyboard.type("ken@mail.example\n")
    expect(page.locator("#route-by-mail")).to_be_visible()
    page.locator("#text").fill("Yes, we do.")
    is_accessible(page)
    page.set_viewport_size(SMALL_PHONE)
    fits(page)
    page.get_by_role("button", name="Answer by e-mail").click()
    expect(page.locator("#letter-head")).to_contain_text("ken@mail.example")
    expect(desk.box).to_have_value("Yes, we do.")
