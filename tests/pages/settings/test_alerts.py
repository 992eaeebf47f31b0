"""The Alerts page, and each agent's devices and alert preferences."""

import re

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import box, click, enter, field, is_saved, open_as, stored
from tests.support.browser.accessibility import is_accessible, is_visible_in_high_contrast
from tests.support.browser.phones import PHONE
from tests.support.browser.push import use_push_service
from tests.support.push_service import PushService
from zmqchat.store.accounts import accounts, devices
from zmqchat.store.db import backup_health

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

OBSTACLES = {
    "are blocked": "Object.defineProperty(Notification, 'permission', {value: 'denied'})",
    "can't receive alerts": "delete window.PushManager",
    "tap Share": "navigator.standalone = false",
    "need an HTTPS address": "Object.defineProperty(window, 'isSecureContext', {value: false})",
}


@pytest.fixture
def shop(start_cluster, windows):
    windows.expect_outage()  # browsers log rejected requests
    windows.context = {**windows.context, "timezone_id": "Europe/Berlin"}
    alerts = {"internal_push": True, "on_duty": {"email": False}}
    return start_cluster(alerts=alerts, sessions={"agent": "one"})


def fetch(page, path):
    return page.evaluate("async (path) => (await (await fetch(path)).json()).data", path)


def test_admin_edits_the_steps_and_turns_on_a_device(windows, shop):
    """The page warns while alerts reach no one, are paused or fail."""
    page = open_as(windows, shop, "Greta", "/settings/alerts")
    unreachable = page.get_by_text("Alerts don't reach anyone yet")
    expect(unreachable).to_be_visible()
    expect(page.get_by_role("link", name="until a mail server is set up")).to_be_visible()
    steps = page.locator(".alert-steps > li")
    expect(steps.nth(1).get_by_label("E-mail")).to_be_disabled()
    steps.first.get_by_label("E-mail").check()
    steps.nth(1).get_by_role("combobox").select_option(label="After 5 min")
    enter(page, "Team e-mail address", "team")
    expect(field(page, "Team e-mail address")).to_contain_text("Not saved")
    enter(page, "Team e-mail address", "team@shop.example")
    is_saved(page, "Team e-mail address")
    box(page, "Show the customer's name and first words").check()
    expect(page.get_by_text("Tom is waiting")).to_be_visible()
    expected = {"assignee.email": True, "on_duty.after_s": 300, "team.email": "team@shop.example"}
    assert expected.items() <= stored(page, "alerts").items()

    expect(page.get_by_role("heading", name=re.compile("Your (devices|alerts)"))).to_have_count(0)
    alerts_url = page.url
    profile_link = page.get_by_role("link", name="Set up your own alerts")
    with PushService() as service:
        subscriber = service.subscribe()
        use_push_service(page, subscriber)
        profile_link.click()
        click(page, "Turn on")
        click(page, "Send a test")
        expect(page.get_by_text("Sent. If nothing appears")).to_be_visible()
        assert len(subscriber.messages) == 1
        page.goto(alerts_url)
        expect(page.get_by_text("alerts are for")).to_be_visible()
        expect(unreachable).to_be_hidden()
        assert fetch(page, "/api/setup")["steps"]["enabledAlerts"]
        is_accessible(page)
        is_visible_in_high_contrast(page)
        subscriber.answer = lambda: 403
        profile_link.click()
        click(page, "Send a test")
        expect(page.get_by_text("not delivered: 403")).to_be_visible()
        click(page, "Turn off")
        expect(page.get_by_role("button", name="Turn on")).to_be_visible()

    page.get_by_label("Pause alerts").select_option(label="For 1 hour")
    is_saved(page, "Pause alerts")
    page.goto(alerts_url)
    expect(unreachable).to_be_visible()
    expect(page.get_by_text("Greta has paused alerts until")).to_be_visible()
    profile_link.click()
    page.get_by_label("Pause alerts").select_option(label="Not paused")
    is_saved(page, "Pause alerts")
    page.goto(alerts_url)
    duty = page.get_by_role("status").filter(has_text="alerts are for")
    expect(duty).to_have_text(re.compile(r"^Right now, alerts are for [^.]*Greta[^.]*\.$"))

    body = page.evaluate("async () => (await fetch('/api/alerts/duty')).json()")
    body["data"]["failing"] = ["mail"]
    page.route("**/api/alerts/duty", lambda route: route.fulfill(json=body))
    page.reload()
    expect(page.get_by_text("Alert e-mails aren't getting through")).to_be_visible()


def test_agent_manages_alerts_on_the_profile_page(windows, shop):
    ben = shop.hire("Ben")
    page = windows.page(f"{shop.urls[0]}/sign-in?next=/profile#link={shop.link(ben)}")
    page.set_viewport_size(PHONE)
    expect(page.get_by_text("set sessions.agent to many")).to_be_visible()
    expect(page.get_by_role("button", name="Add a phone")).to_be_visible()
    page.get_by_label("Pause alerts").select_option(label="For 3 days")
    page.get_by_label("at the same time every day").check()
    page.get_by_label("From", exact=True).fill("07:00")
    expect(page.get_by_text("Enter two different times")).to_be_visible()
    page.get_by_label("Until", exact=True).fill("08:30")
    with page.expect_response(lambda response: response.request.post_data == '{"email":false}'):
        page.get_by_label("Send me alerts by e-mail").uncheck()
    quiet_hours = {"start": "07:00", "end": "08:30", "timeZone": "Europe/Berlin"}
    assert fetch(page, "/api/me/alerts")["quietHours"] == quiet_hours

    with shop.transactions() as transactions:
        version = accounts.get(transactions.database, ben).password_version
        devices.record_use(transactions, ben, "phone", version, devices.DeviceUpdate("iPhone"))
    page.reload()
    expect(page.locator("main option:checked")).to_contain_text("Paused until")
    expect(page.get_by_label("Until", exact=True)).to_have_value("08:30")
    expect(page.get_by_label("Send me alerts by e-mail")).not_to_be_checked()
    is_accessible(page)
    click(page, "Sign out device")
    page.get_by_role("dialog", name="iPhone").get_by_role("button", name="Sign out").click()
    expect(page.locator(".devices li")).to_have_text([re.compile("This device")])

    for explanation, script in OBSTACLES.items():
        page.evaluate(f"{script}; document.dispatchEvent(new Event('visibilitychange'))")
        expect(page.get_by_text(explanation)).to_be_visible()
        expect(page.get_by_role("button", name="Turn on")).to_be_hidden()


def test_a_failed_backup_is_shown_with_its_remedy(windows, shop):
    with shop.transactions() as transactions:
        backup_health.record(transactions, backup_health.LOCAL, None)
        backup_health.record(transactions, backup_health.OFFSITE, "access denied")
    page = open_as(windows, shop, "Greta", "/settings/channels")
    page.locator("#service-problems").get_by_role("link", name="Off-site backup").click()
    expect(page.locator(".health")).to_contain_text(["Nightly backup · Working", "access denied"])
    expect(page.locator(".health").last).to_contain_text("zmqchat server backup")
