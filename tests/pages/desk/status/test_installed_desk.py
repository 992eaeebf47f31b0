"""The desk as an app: installation, web push, links to conversations, and the offline page."""

import datetime
import io

import pytest
from PIL import Image
from playwright.sync_api import expect

from tests.support.browser.pages import DeskPage, Windows
from tests.support.browser.phones import SMALL_PHONE
from tests.support.browser.push import PushWorker, use_push_service
from tests.support.browser.staff import Staff, fill_in
from tests.support.processes import wait_until
from tests.support.push_service import PushService

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

INSTALLED = """{
    const match = matchMedia;
    window.matchMedia = (query) => match(query.replace("standalone", "browser"));
}"""
RENEW = """(newSubscription) => new Promise((waitUntil) => dispatchEvent(
    Object.assign(new Event("pushsubscriptionchange"), { newSubscription, waitUntil })))"""
RECORD_CLOSING = """(notification) => {
    ServiceWorkerRegistration.prototype.getNotifications = async () =>
        [{ ...notification, close: () => (window.isClosed = true) }];
}"""


@pytest.fixture
def shop(start_cluster, windows):
    windows.context = {"viewport": SMALL_PHONE}
    windows.expect_outage()
    return start_cluster(alerts={"internal_push": True})


@pytest.fixture
def service():
    with PushService() as service:
        yield service


def devices(page, url):
    return page.request.get(f"{url}/api/me/devices").json()["data"]


def turn_on(page):
    page.get_by_role("button", name="Turn on alerts").click()
    expect(page.locator("#push-offer")).to_be_hidden()


def test_push_reaches_a_closed_desk(windows: Windows, shop: Staff, service: PushService) -> None:
    """From the customer's message to the open conversation."""
    (url,), phone = shop.urls, service.subscribe()

    def prepare(page):
        use_push_service(page, phone)
        page.add_init_script(INSTALLED)

    page = shop.desk(windows, shop.hire("Anna"), prepare=prepare).page
    turn_on(page)
    assert [(one["installed"], one["push"]) for one in devices(page, url)] == [(True, True)]
    phone.server_key = page.evaluate("localStorage.serverKey")
    worker = PushWorker(page, url)
    page.close()

    customer = windows.peers.customer(url, "Kim", "Is the tent in stock?")
    wait_until(lambda: phone.messages, "the push", state=lambda: phone.requests)
    shown = worker.deliver(phone.messages[0])
    assert (shown["title"], shown["tag"], shown["renotify"]) == (
        "A customer is waiting",
        customer.user,
        True,
    )
    assert worker.deliver(phone.messages[0]) == shown | {"renotify": False}
    assert worker.worker.evaluate("closedTags") == []
    worker.worker.evaluate("delete Notification.prototype.renotify")  # as in Safari
    worker.deliver(phone.messages[0])
    assert worker.worker.evaluate("closedTags") == [customer.user] * 2

    path = worker.click(shown)
    desk = DeskPage(page.context.new_page())
    prepare(desk.page)
    desk.page.goto(url + path)
    desk.sees("Is the tent in stock?")
    desk.page.go_back()
    expect(desk.log).to_be_hidden()
    expect(desk.selected).to_have_text("No conversation open")
    desk.page.evaluate(RECORD_CLOSING, shown)
    assert worker.click(shown) is None
    expect(desk.bubble("Is the tent in stock?")).to_be_visible()
    desk.page.wait_for_function("() => window.isClosed")


def test_subscription_follows_its_agent(
    windows: Windows, shop: Staff, service: PushService
) -> None:
    """It survives a failed attempt, a renewal and a new sign-in; a colleague does not get it."""
    (url,), anna = shop.urls, shop.hire("Anna")
    first, renewed = service.subscribe(), service.subscribe()
    page = shop.desk(windows, anna, prepare=lambda page: use_push_service(page, first)).page
    page.evaluate("window.pushFails = true")
    page.get_by_role("button", name="Turn on alerts").click()
    expect(page.get_by_text("could not connect to its push service")).to_be_visible()
    page.evaluate("window.pushFails = false")
    turn_on(page)

    PushWorker(page, url).worker.evaluate(RENEW, renewed.subscription)
    (device,) = devices(page, url)
    shop.peer(windows, anna).request(f"/api/me/devices/{device['id']}/test", {})
    assert (len(first.messages), len(renewed.messages)) == (0, 1)

    def sign_in(name):
        page.request.post(f"{url}/api/sign-in", data={"link": shop.link(name)})
        page.reload()

    def has_push():
        return any(one["current"] and one["push"] for one in devices(page, url))

    sign_in(shop.hire("Ben"))
    page.get_by_role("button", name="No, thanks").click()
    assert not has_push()
    sign_in(anna)
    wait_until(has_push, "the subscription", state=lambda: devices(page, url))


def test_installed_desk_has_icons_and_an_offline_page(windows: Windows, shop: Staff) -> None:
    page = shop.desk(
        windows, shop.hire("Anna"), prepare=lambda page: page.add_init_script(INSTALLED)
    ).page
    parsed = page.context.new_cdp_session(page).send("Page.getAppManifest")
    assert parsed["errors"] == []
    assert len(parsed["manifest"]["icons"]) == 3
    for icon in parsed["manifest"]["icons"]:
        picture = Image.open(io.BytesIO(page.request.get(icon["url"]).body()))
        assert f"{picture.width}x{picture.height}" == icon["sizes"]

    wait_until(
        lambda: page.evaluate("caches.match('/desk/offline').then(Boolean)"),
        "the offline page",
        state=lambda: windows.console,
    )
    shop.cluster.kill("n1")
    page.reload()
    expect(page.get_by_role("heading", name="No connection")).to_be_visible()


def test_link_and_list_lead_to_messages_from_closed_hours(windows, start_cluster):
    """A link leads through sign-in to its conversation, and the list leads to the others."""
    windows.context = {"viewport": SMALL_PHONE}
    windows.expect_outage()
    today = datetime.datetime.now(datetime.UTC).date()
    closed = [str(today + datetime.timedelta(days)) for days in (0, 1)]
    support = {"hours": {"weekdays": "09:00-17:00", "closed": closed}}
    staff = start_cluster(support=support)
    (url,) = staff.urls
    kim, lee = (windows.peers.customer(url, name, "Hello?") for name in ("Kim", "Lee"))
    page = windows.page(f"{url}/desk/c/{lee.user}")
    fill_in(page, staff.hire("Anna"))
    desk = DeskPage(page)
    expect(desk.selected).to_have_text("Lee")
    desk.say("Good morning")
    expect(page.locator("#waiting-count")).to_have_text("1")
    page.go_back()
    expect(page).to_have_url(f"{url}/desk")
    page.locator("#waiting-panel .person", has_text="Kim").click()
    expect(page).to_have_url(f"{url}/desk/c/{kim.user}")
    page.reload()
    expect(desk.selected).to_have_text("Kim")
    expect(desk.box).to_be_visible()
