"""*Back* to a page in the back/forward cache; in other files, *Back* loads the page again."""

import pytest

from tests.support.browser.history import History, launch_with_cache
from tests.support.browser.one_domain import shop_on_one_domain
from tests.support.browser.pages import CustomerPage, Windows
from tests.support.browser.sites import Widget, open_page, shop_and_cluster, token_of, who
from tests.web.world import signed
from zmqchat.protocol.tokens import Purpose, Tokens
from zmqchat.store.db import nodes
from zmqchat.store.messages import forgetting

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

SECRET = "The code of my door is 9035."
WAITING = "Connecting…"


@pytest.fixture(scope="module")
def caching_browser(browser):
    with launch_with_cache(browser.browser_type) as caching:
        yield caching


@pytest.fixture
def windows(caching_browser):
    opened = Windows(caching_browser)
    opened.expect_outage()  # the cache closes a page's WebSocket
    yield opened
    opened.close()
    assert opened.complaints == []


@pytest.fixture
def shop(tmp_path, windows):
    with shop_and_cluster(tmp_path) as (site, _):
        yield site
        windows.close()


@pytest.fixture
def sharing_shop(tmp_path, windows):
    with shop_on_one_domain(tmp_path) as (site, _):
        yield site
        windows.close()


def leave(page, address):
    history = History(page)
    page.goto(address)
    return history


def return_offline(page, history):
    """Go back to a page, which must hide `SECRET` until the connection returns."""
    page.context.set_offline(True)
    history.back()
    history.shows(WAITING, never=SECRET)
    page.context.set_offline(False)


def test_the_chat_waits_for_a_node_and_preserves_typed_text(windows, staff):
    customer = windows.customer(staff.urls[0])
    customer.say(SECRET)
    customer.sees(SECRET)
    customer.open_contact_form()
    customer.name.fill("Ann, half typed")
    history = leave(customer.page, f"{staff.urls[0]}/mail")
    return_offline(customer.page, history)
    history.shows(SECRET)
    history.shows("Ann, half typed")
    assert history.evaluate("document.activeElement.id") == "reach-name"


def test_the_chat_stays_hidden_after_forget_on_another_device(windows, staff):
    customer = windows.customer(staff.urls[0])
    customer.say(SECRET)
    customer.sees(SECRET)
    user = customer.identity["user"]
    history = leave(customer.page, f"{staff.urls[0]}/mail")
    with staff.transactions() as transactions:
        forgetting.forget(transactions, user, is_visitor=True)
    return_offline(customer.page, history)
    history.shows("Connected", never=SECRET)


def test_the_chat_stays_hidden_offline_after_forget_on_a_later_page(windows, staff):
    ann = windows.peers.customer(staff.urls[0], "Ann", SECRET)
    with staff.transactions() as transactions:
        tokens = Tokens(nodes.cluster_secret(transactions), "test")
    page = windows.page(f"{staff.urls[0]}/mail#open={signed(tokens, Purpose.MAIL, sub=ann.user)}")
    page.get_by_role("button", name="Continue", exact=True).click()
    customer = CustomerPage(page)
    customer.sees(SECRET)
    history = leave(page, f"{staff.urls[0]}/?later")
    customer.sees(SECRET)
    customer.forget()
    page.get_by_role("button", name="Start a new conversation").wait_for()
    page.context.set_offline(True)
    history.back()
    history.is_error_page(never=SECRET)


@pytest.mark.parametrize("is_signed_out", [False, True])
def test_the_desk_waits_for_its_account(windows, staff, is_signed_out):
    windows.peers.customer(staff.urls[0], "Ann", SECRET)
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.select("Ann")
    desk.sees(SECRET)
    history = leave(desk.page, f"{staff.urls[0]}/mail")
    if is_signed_out:
        desk.page.context.clear_cookies()
    return_offline(desk.page, history)
    if is_signed_out:
        history.shows("Password", never=SECRET)
    else:
        history.shows(SECRET)


def test_a_shops_page_with_an_open_chat_is_cached(windows, shop):
    widget = open_page(windows, shop.origin + shop.page())
    widget.launcher.click()
    widget.say(SECRET)
    widget.box.fill("half a question")
    history = leave(widget.page, shop.origin + shop.put("<p>The basket"))
    return_offline(widget.page, history)
    history.shows(SECRET)
    history.shows("half a question")


def test_a_cached_page_asks_for_its_user_again(windows, shop):
    ask = """window.asked = [];
        const getToken = () => new Promise((resolve) => asked.push(resolve));
        zmqchat("identify", { getToken });"""
    widget = open_page(windows, shop.origin + shop.page(ask))
    widget.page.wait_for_function("() => asked.length === 1")
    history = leave(widget.page, shop.origin + shop.put("<p>The basket"))
    history.back()
    history.evaluate(f"asked[0]('{token_of('old', 'Olga Old')}')")
    history.evaluate(f"asked[1]('{token_of('new', 'Nina New')}'); zmqchat('open')")
    history.shows("Connected")
    stored = history.evaluate("JSON.stringify(localStorage)")
    assert "shop:new" in stored
    assert "shop:old" not in stored


@pytest.mark.parametrize("way", ["forget", "shutdown"])
def test_the_full_page_stays_hidden_offline_after_leaving_in_the_shop(windows, sharing_shop, way):
    shop = sharing_shop
    calls = f'zmqchat("identify", {who("ann", "Ann")})' if way == "shutdown" else ""
    widget = Widget(windows.page(shop.origin + shop.page(calls)))
    page = widget.page
    widget.launcher.click()
    widget.say(SECRET)
    page.goto(f"{shop.chat}/?site=shop")
    CustomerPage(page).sees(SECRET)
    history = leave(page, shop.origin + shop.page(calls))
    widget.call("open")
    widget.sees(SECRET)
    if way == "shutdown":
        widget.call("shutdown")
    else:
        widget.frame.locator("#settings-button").click()
        widget.frame.locator("#forget").click()
        widget.frame.get_by_role("button", name="Forget it").click()
        widget.is_new()
    page.context.set_offline(True)
    history.back()
    history.is_error_page(never=SECRET)


def test_the_widget_is_empty_after_forget_on_the_full_page(windows, sharing_shop):
    shop = sharing_shop
    widget = Widget(windows.page(shop.origin + shop.page()))
    page = widget.page
    widget.launcher.click()
    widget.say(SECRET)
    widget.box.fill(f"Again: {SECRET}")
    history = leave(page, f"{shop.chat}/?site=shop")
    customer = CustomerPage(page)
    customer.sees(SECRET)
    with page.expect_navigation():
        customer.forget()
    history.back()
    history.evaluate("zmqchat('open')")
    history.shows("Connected", never=SECRET)
    assert SECRET not in history.evaluate("JSON.stringify(localStorage)")
