"""An admin sets up WhatsApp for the weekend, and sends the template on Monday."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.staff import Staff
from tests.support.cluster_processes import ClusterProcesses
from tests.support.messengers.service import Fault
from tests.support.messengers.whatsapp import MockWhatsApp
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

TEXT = "Sorry that we <b>missed</b> you. Reply to this message and we will carry on."


@pytest.fixture
def meta():
    with MockWhatsApp() as meta:
        meta.approve_template(TEXT)
        yield meta


@pytest.fixture
def staff(tmp_path, meta):
    keys = meta.settings(tmp_path)
    with ClusterProcesses(tmp_path, nodes=1, auth={"mode": "accounts"}, **keys) as cluster:
        staff = Staff(cluster)
        meta.nodes = lambda: staff.urls
        yield staff


def test_the_template_and_the_away_switch(staff, meta, windows):
    meta.write_two_days_ago(1, "Do you have Moss in dye lot 12?")
    desk = staff.desk(windows, staff.hire("Anna", role=Role.ADMIN))
    desk.open_tab("All")
    desk.select("Customer 1")
    page, offer = desk.page, desk.page.locator("#template-offer")
    expect(offer).to_contain_text(TEXT)
    page.locator("#text").fill("Yes, we do.")
    is_accessible(page)
    meta.faults.append(Fault.REJECTED)
    offer.get_by_role("button", name="Send template").click()
    expect(desk.log).to_contain_text("Could not be delivered")
    offer.get_by_role("button", name="Send template").dblclick()
    expect(desk.log).to_contain_text("Delivered")
    expect(page.locator("#outlook")).to_contain_text("Template sent")
    expect(offer).to_be_hidden()
    assert meta.texts(1) == [TEXT]
    meta.write(1, "Here I am")
    expect(page.locator("#outlook")).to_contain_text("You can answer until")
    page.locator("#text").press("Enter")
    expect(desk.log).to_contain_text("Yes, we do.")

    page.goto(f"{staff.urls[0]}/settings/messenger?id={meta.account}")
    with page.expect_response("**/api/settings/messenger/*"):
        page.get_by_label("Send an away reply").check()
    page.reload()
    expect(page.get_by_label("Send an away reply")).to_be_checked()
    expect(page.get_by_label("Template text")).to_have_value(TEXT)
    is_accessible(page)
