"""Set-aside mail at the desk: its count, list and search."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.phones import SMALL_PHONE
from tests.support.browser.speech import hears
from tests.support.processes import wait_until
from zmqchat.features.email.intake.set_aside import PAGE_MAILS

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

LONG_TEXT = "Ten colours for spring. " * 40 + "\n\nYour <b>voucher</b> is inside."


@pytest.fixture
def shop(mail_servers):
    return mail_servers.account("support")


@pytest.fixture
def staff(start_cluster, shop):
    return start_cluster(mailboxes=[shop.settings(since="2020-01-01", conversation_per="thread")])


@pytest.fixture
def send_news(shop):
    def send(name, subject, text="Read all about it."):
        headers = {"list_id": f"<{name}.example>", "list_unsubscribe": "<mailto:off@a.example>"}
        headers |= {"from_": f"{name} <news@{name}.example>", "precedence": "bulk"}
        shop.put(shop.compose(shop.address, text, subject=subject, **headers))

    return send


def record_sound(page):
    page.add_init_script("""{
        const { start } = OscillatorNode.prototype;
        OscillatorNode.prototype.start = function (...when) {
            window.heard = true;
            start.apply(this, when);
        };
    }""")


def test_mail_is_counted_found_read_and_let_in(windows, staff, shop, send_news):
    desk = staff.desk(windows, staff.hire("Ben"))
    page = desk.page
    footer, mail = page.locator("#set-aside-open"), page.locator("#set-aside-mail")
    rows = page.locator("#set-aside").get_by_role("option")
    send_news("BoxCo", "Cheap cartons")
    expect(footer).to_have_text("Set aside 1 new")
    footer.click()
    expect(footer).to_have_text("Set aside")
    page.keyboard.press("Escape")
    expect(footer).to_be_focused()
    page.keyboard.press("Enter")
    expect(rows).to_have_count(1)

    send_news("Fibre", "Spring", LONG_TEXT)
    arrived = page.get_by_role("button", name="1 new")
    expect(arrived).to_be_visible()
    expect(rows).to_have_count(1)
    arrived.click()
    expect(page.get_by_role("group", name="New")).to_contain_text("Spring")
    expect(page.get_by_role("group", name="Earlier")).to_contain_text("Cheap cartons")
    page.keyboard.press("Enter")
    expect(mail).to_contain_text("Your <b>voucher</b> is inside.")
    expect(mail).to_contain_text("Set aside: Newsletter or list")
    is_accessible(page)
    with page.expect_download() as download:
        mail.get_by_role("button", name="Download").click()
    assert b"Subject: Spring" in download.value.path().read_bytes()
    page.keyboard.press("Alt+J")
    expect(mail).to_contain_text("Cheap cartons")
    page.reload()
    mail.get_by_role("button", name="Move to Waiting").click()
    expect(mail).to_contain_text("Choose one to read it")
    page.get_by_role("searchbox").fill("cartons")
    expect(page.locator("#set-aside-status")).to_have_text("No results")
    page.get_by_role("button", name="Back to Waiting").click()
    expect(page.locator("#waiting-panel").get_by_text("BoxCo", exact=True)).to_be_visible()

    page.keyboard.press("Control+K")
    page.keyboard.type("voucher\n")
    mail.get_by_role("button", name="Always let this sender in").click()
    expect(mail).to_contain_text("Choose one to read it")
    page.get_by_role("button", name="Back to Waiting").click()
    send_news("Fibre", "Summer", "Linen has arrived.")
    expect(page.locator("#waiting-count")).to_have_text("3")
    page.keyboard.press("Control+K")
    page.keyboard.type("Fibre")
    customers = page.get_by_role("dialog").get_by_role("group", name="Customers")
    for text in ("news@fibre.example", "Spring", "Summer"):
        expect(customers).to_contain_text(text)
    expect(customers).not_to_contain_text("Linen")
    is_accessible(page)

    page.reload()
    desk.open_tab("Waiting")
    shop.put(shop.compose(shop.address, "A pole broke.", from_="Ann <ann@home.example>"))
    desk.person("Ann").click()
    expect(page.locator("#log")).to_contain_text("A pole broke.")
    desk.wait_for_actions()
    page.keyboard.press("Alt+Q")
    hears(page, "Spam: Ann", exact=True)
    shop.put(shop.compose(shop.address, "Hello?", from_="Ann <ann@home.example>"))

    def count_all():
        return page.request.get(f"{staff.urls[0]}/api/set-aside/counts").json()["data"]["total"]

    wait_until(count_all, "the mail is set aside", state=count_all)
    expect(footer).to_have_text("Set aside")
    page.keyboard.press("Alt+R")
    expect(page.locator("#toasts")).to_contain_text("1 missed e-mail is in Set aside")
    expect(footer).to_have_text("Set aside 1 new")


def test_a_live_chat_is_signalled_and_left_untouched(windows, staff, send_news):
    send_news("Fibre", "Spring", LONG_TEXT)
    windows.peers.customer(staff.urls[0], "Ann", "Hello?")
    desk = staff.desk(windows, staff.hire("Ben"), prepare=record_sound)
    page, mail = desk.page, desk.page.locator("#set-aside-mail")
    desk.select("Ann")
    page.locator("#text").fill("Half an answer")
    page.get_by_role("button", name="Set aside 1 new").click()
    row = page.get_by_role("option", name="Spring")
    row.click()
    for keys in ("Alt+Enter", "Alt+C", "Alt+Q"):
        page.keyboard.press(keys)
    windows.peers.customer(staff.urls[0], "Bob", "Anybody there?")
    expect(page.locator("#set-aside-waiting")).to_have_text("Back to Waiting 2 here now")
    page.wait_for_function("() => window.heard")
    page.go_back()
    expect(mail).to_be_hidden()
    expect(page.locator("#text")).to_have_value("Half an answer")

    page.set_viewport_size(SMALL_PHONE)
    page.locator("#back").click()
    is_accessible(page)
    page.locator("#set-aside-open").click()
    row.click()
    expect(mail.get_by_role("heading", name="Spring")).to_be_focused()
    is_accessible(page)
    page.go_back()
    expect(row).to_be_visible()
    is_accessible(page)
    page.keyboard.press("Alt+U")
    expect(desk.log).to_be_visible()
    expect(mail).to_be_hidden()


def test_all_new_mail_is_listed_before_it_counts_as_seen(windows, staff, send_news):
    page, count = staff.desk(windows, staff.hire("Ben")).page, PAGE_MAILS + 1
    for number in range(count):
        send_news(f"List{number}", "News")
    page.get_by_role("button", name=f"Set aside {count} new").click()
    expect(page.get_by_role("group", name="New").get_by_role("option")).to_have_count(count)
    expect(page.locator("#set-aside-count")).to_be_empty()
    page.keyboard.press("Escape")
    page.keyboard.press("Enter")
    page.get_by_role("option", name="Show more").click()
    expect(page.get_by_role("option", name="News")).to_have_count(count)


def test_a_shop_without_a_mailbox_requests_nothing(windows, start_cluster):
    staff, urls = start_cluster(), []

    def record(page):
        page.on("request", lambda request: urls.append(request.url))

    page = staff.desk(windows, staff.hire("Ben"), prepare=record).page
    page.keyboard.press("Control+K")
    page.keyboard.type("aside")
    expect(page.locator("#palette-results-status")).to_have_text(
        "No results. Try fewer or shorter words."
    )
    expect(page.locator("#set-aside-open")).to_be_hidden()
    assert not [url for url in urls if "/api/set-aside" in url or "/api/mail" in url]
