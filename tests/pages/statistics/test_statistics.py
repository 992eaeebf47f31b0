"""The statistics page: ratings, workload, periods and access."""

import csv
import re
from datetime import UTC, datetime

import pytest
from playwright.sync_api import Page, expect

from tests.pages.weight import MAX_PAGE_BYTES, Wire
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import PHONE_WIDTH_PX, DeskPage, Windows
from tests.support.browser.phones import PHONE
from tests.support.browser.staff import Staff
from tests.support.commands import run_command
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def numbers(desk: DeskPage) -> Page:
    """Follow the admin-only statistics link at the desk."""
    desk.page.get_by_role("link", name="Statistics").click()
    desk.page.wait_for_url("**/numbers")
    return desk.page


def test_rating_reaches_the_desk_and_the_statistics(windows: Windows, staff: Staff) -> None:
    """It is requested on closing and can be changed; the prompt goes with the next message."""
    customer = windows.named_customer(staff.urls[0], "Wim", "where is my tent?")
    question = customer.page.get_by_text("How did we do?")
    petra = staff.desk(windows, staff.hire("Petra", role=Role.ADMIN))
    petra.select("Wim")
    petra.say("on its way")
    customer.sees("on its way")
    expect(question).to_be_hidden()
    petra.act("Done")
    petra.return_to("Wim")
    expect(question).to_be_visible()
    is_accessible(customer.page)
    customer.page.get_by_role("button", name="Not good").click()
    expect(customer.page.get_by_text("Thank you. What went wrong?")).to_be_visible()
    expect(customer.page.get_by_role("textbox", name="Tell us what happened")).to_be_focused()
    customer.page.get_by_role("button", name="Good", exact=True).click()
    line = customer.page.get_by_role("textbox", name="Anything to add?")
    line.fill("quick & kind")
    line.press("Enter")
    log = petra.page.get_by_role("log")
    expect(log).to_contain_text("quick & kind")
    expect(log).to_contain_text("Wim was happy with this conversation")
    expect(log).not_to_contain_text("not happy")
    is_accessible(customer.page)
    customer.page.get_by_role("button", name="Good", exact=True).click()
    expect(line).to_have_value("quick & kind")
    customer.say("and where are the pegs?")
    expect(customer.page.locator("#rating")).to_be_hidden()

    page = numbers(petra)
    expect(page.get_by_role("link", name="quick & kind")).to_contain_text("Petra")
    page.get_by_role("link", name="Over time").click()
    expect(page.get_by_label("Period")).to_have_value("this-week")
    page.get_by_label("Period").select_option("4-weeks")
    expect(page.locator("#days .day")).to_have_count(4)
    row = page.get_by_role("row").filter(has_text="Petra").first
    expect(row.get_by_role("cell")).to_contain_text(
        ["1", "s", "100%", "0", "1", "s", "1 of 1 too few to say"]
    )
    with page.expect_download() as download:
        page.get_by_role("link", name="Export CSV").click()
    with download.value.path().open(encoding="utf-16", newline="") as file:
        rows = list(csv.DictReader(file, delimiter="\t"))
    agents = [one for one in rows if (one["Group by"], one["Name"]) == ("Agent", "Petra")]
    assert [agents[0][name] for name in ("All answers", "Good ratings", "Bad ratings")] == [
        "1",
        "1",
        "0",
    ]
    tiles = page.locator("#totals button > :first-child").all_text_contents()
    assert tiles
    assert set(tiles) <= {heading.removesuffix(" (%)") for heading in rows[0]}
    row.get_by_role("button", name="1 of 1").click()
    page.reload()  # the list stays open
    page.get_by_role("dialog", name="1 rating").get_by_role("link", name="quick & kind").click()
    expect(log.get_by_text("quick & kind")).to_be_in_viewport()

    customer.page.goto("about:blank")  # it would ask about its block, and log the refusal
    staff.execute("UPDATE user SET disabled_at = 1 WHERE display_name = 'Wim'")
    omitted = "Not counted, because blocked or spam: 1"
    expect(numbers(petra).locator("#said-period")).to_contain_text(omitted)
    expect(page.get_by_role("link", name="quick & kind")).to_have_count(0)
    page.get_by_role("link", name="Over time").click()
    expect(page.locator("#junk")).to_have_text(omitted)


def test_lead_shares_out_and_opens_a_colleagues_list(windows, staff):
    lea = staff.hire("Lea", role=Role.ADMIN)
    for agent in (staff.hire("Anna"), staff.hire("Ben"), lea):  # her page would connect her later
        staff.peer(windows, agent)
        windows.peers.customer(staff.urls[0], "Kim", "help")
    page = staff.page(windows, lea, "/numbers")
    expect(page.get_by_role("cell", name="Available")).to_have_count(3)
    is_accessible(page)
    page.get_by_role("button", name="Assign evenly…").click()
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text("3 waiting customers?")
    shares = dialog.locator(".recipients bdi")
    expect(shares).to_contain_text(["Anna gets 1", "Ben gets 1", "Lea gets 1"])
    dialog.get_by_role("button", name="Assign").click()
    expect(page.get_by_text("3 conversations assigned.")).to_be_focused()
    expect(page.get_by_role("row", name="Not assigned – – –")).to_be_visible()
    page.get_by_role("row", name="Ben").get_by_role("cell", name="Available").click()
    expect(page.get_by_text("Assigned to Ben").first).to_be_visible()
    expect(page.locator("#all-count")).to_have_text("1")
    page.get_by_role("button", name="Clear", exact=True).click()
    expect(page.locator("#all-count")).to_have_text("3")


def test_figures_open_their_conversations(windows, staff):
    lea = staff.hire("Lea", role=Role.ADMIN)
    kim = windows.peers.customer(staff.urls[0], "Kim", "is the tent dry?")
    staff.peer(windows, lea).say("yes", to=kim.user)
    page = staff.page(windows, lea, "/numbers?period=4-weeks")
    panel = page.get_by_role("dialog", name="1 conversation")
    page.locator("#totals button").first.click()
    panel.get_by_role("link", name="Kim").click()
    expect(page.locator("#log")).to_contain_text("is the tent dry?")
    page.go_back()
    expect(panel.get_by_role("link", name="Kim")).to_be_visible()
    page.locator("#listing-close").click()
    page.locator("#totals").get_by_role("button", name="Within target").click()
    expect(page.locator("#listing-subtitle")).to_contain_text("Within target 1 of 1")
    page.locator("#listing-close").click()
    for place in "#totals", "#days", "#busy", "#breakdown":
        figure = page.locator(f"{place} button").first
        figure.press("Enter")
        expect(panel.get_by_role("heading")).to_be_focused()
        expect(panel.get_by_role("link")).to_contain_text(["is the tent dry?"])
        page.keyboard.press("Escape")
        expect(panel).to_be_hidden()
        expect(figure).to_be_focused()
    page.set_viewport_size(PHONE)
    figure.click()
    expect(panel.get_by_role("link", name="Kim")).to_be_in_viewport()
    is_accessible(page)
    staff.erase(kim.user)
    expect(page.get_by_role("dialog", name="0 conversations")).not_to_contain_text("Kim")


def test_a_bots_row_says_what_it_did(windows, staff):
    url = staff.urls[0]
    created = run_command(staff.cluster, "token", "create", "mia", "--display-name", "Mia")
    headers = {"Authorization": f"Bearer {re.search(r'(?m)^\S{30,}$', created)[0]}"}
    lea = staff.hire("Lea", role=Role.ADMIN)
    kim = windows.peers.customer(url, "Kim", "can I pay in shells?")
    page = staff.page(windows, lea, "/numbers")
    address = f"{url}/api/conversations/{kim.user}/case"
    expect(page.request.post(address, headers=headers, data={"act": "wait"})).to_be_ok()
    page.get_by_role("link", name="Over time").click()
    row = page.locator(".bot-topics")
    expect(row).to_have_text(
        re.compile(r"Confirmed as solved 0\s*Ended without confirmation 0\s*Handed over 1")
    )
    row.get_by_role("button").click()
    panel = page.get_by_role("dialog", name="1 handed over")
    expect(panel.get_by_role("link")).to_contain_text(["can I pay in shells?"])
    expect(panel).to_contain_text("asked for a person")
    is_accessible(page)


def test_periods_are_computed_and_compared(windows: Windows, staff: Staff) -> None:
    page = numbers(staff.desk(windows, staff.hire("Wanda", role=Role.ADMIN)))
    expect(page.get_by_text("Within target today")).to_be_visible()
    weeks, changes, ratings = page.evaluate(
        """async () => {
            const { getNamedPeriod, getPreviousPeriod } =
                await import("/pages/statistics/periods.js");
            const metrics = await import("/pages/statistics/metrics.js");
            const [sunday, tuesday] = [new Date(2027, 0, 3, 23), new Date(2027, 0, 5)];
            const change = (usualWaitMs) =>
                metrics.describeChange(metrics.USUAL_WAIT, { usualWaitMs }, { usualWaitMs: 50e3 });
            const weeks = ["0", "6"].flatMap((day) => {
                document.querySelector("[name=zmqchat-first-weekday]").content = day;
                return [getNamedPeriod("last-week", sunday),
                        getPreviousPeriod(getNamedPeriod("this-week", tuesday))];
            });
            return [
                weeks,
                [39e3, 70e3].map(change),
                [8, 9].map((good) => metrics.formatMetric(metrics.SATISFACTION, { good, bad: 1 })),
            ];
        }"""
    )
    assert weeks == [
        {"from": "2026-12-21", "to": "2026-12-27"},
        {"from": "2026-12-28", "to": "2026-12-29"},
        {"from": "2026-12-27", "to": "2027-01-02"},
        {"from": "2026-12-27", "to": "2026-12-29"},
    ]
    assert changes == [
        {"detail": "11 s shorter", "trend": 1},
        {"detail": "20 s longer", "trend": -1},
    ]
    assert ratings == ["8 of 9", "90%"]


def test_long_waits_are_shown_in_days(windows: Windows, staff: Staff) -> None:
    page = numbers(staff.desk(windows, staff.hire("Dagny", role=Role.ADMIN)))
    expect(page.get_by_text("Within target today")).to_be_visible()
    texts = page.evaluate(
        """async () => {
            const { formatDuration } = await import("/pages/statistics/metrics.js");
            const { formatWaitTime } = await import("/pages/shell/relative-time.js");
            return [30, 2401].flatMap((hours) =>
                [formatDuration(hours * 3600), formatWaitTime(new Date(Date.now() - hours * 36e5))]
            );
        }"""
    )
    assert texts == ["30 h", "waiting 1 day", "100 days", "waiting 100 days"]


def test_statistics_are_for_admins(windows: Windows, staff: Staff) -> None:
    """Agents get an explanation and no link."""
    desk = staff.desk(windows, staff.hire("Ben"))
    expect(desk.agent).to_have_text("Ben")
    expect(desk.page.locator("[href='/numbers']:visible")).to_have_count(0)
    desk.page.goto(f"{staff.urls[0]}/numbers")
    expect(desk.page.get_by_role("alert")).to_have_text(
        "Only admins, team leads and auditors can see statistics."
    )
    expect(desk.page.locator("#numbers")).to_be_hidden()


def test_statistics_page_is_light_and_accessible(windows: Windows, staff: Staff) -> None:
    """On a screen and a phone, within the budget, for the selected date range."""
    wire, cleo = Wire(), staff.hire("Cleo", role=Role.ADMIN)
    page = staff.page(windows, cleo, "/numbers?period=last-week", prepare=wire.tap)
    page.get_by_label("Period").select_option("3-months")
    expect(page.locator("#days .day")).to_have_count(13)
    assert wire.bytes <= MAX_PAGE_BYTES, f"{wire.bytes} bytes"
    is_accessible(page)
    page.set_viewport_size(PHONE)
    is_accessible(page)
    assert page.evaluate("document.documentElement.scrollWidth") == PHONE_WIDTH_PX
    page.get_by_label("Period").select_option(label="Other dates…")
    page.get_by_label("From").fill(f"{datetime.now(UTC).year + 2}-01-01")
    expect(page.get_by_role("alert")).to_have_text("The first day is after the last one.")


def test_dates_in_the_url_are_parsed_leniently(windows: Windows, staff: Staff) -> None:
    """Common spellings are accepted; an invalid date is reported and recent days are shown."""
    windows.context = {"locale": "sr-RS"}  # a decimal comma, but no translation
    dora = staff.hire("Dora", role=Role.ADMIN)
    page = staff.page(windows, dora, "/numbers?from=05.01.2026&to=٢٠٢٦/١/٨")
    dates = page.locator("#days .tick")
    expect(dates).to_have_text(["Mon 5", "Tue 6", "Wed 7", "Thu 8"])
    expect(page.get_by_role("link", name="Export CSV")).to_have_attribute(
        "href",
        re.compile("from=2026-01-05&to=2026-01-08&.*separator=tab"),
    )
    page.goto(f"{staff.urls[0]}/numbers?from=someday")
    expect(page.get_by_role("alert")).to_contain_text("“someday” is not a date")
    expect(dates).to_have_count(7)


def test_a_disabled_agent_is_in_the_statistics_filter(windows, staff):
    url, former = staff.urls[0], staff.hire("Fiona")
    staff.peer(windows, former).say("hello", to=windows.peers.customer(url, "Eve", "hi").user)
    staff.disable(former)
    page = staff.page(windows, staff.hire("Root", role=Role.ADMIN), "/numbers?period=4-weeks")
    page.get_by_role("button", name="Filter").click()
    page.locator("#colleague").select_option(label="Fiona")
    expect(page).to_have_url(re.compile(f"agent={former}"))
    page.reload()
    expect(page.locator("#colleague option:checked")).to_have_text("Fiona")


def test_typing_a_date_aborts_the_old_reports_and_asks_once(windows, staff):
    page = staff.page(
        windows, staff.hire("Tia", role=Role.ADMIN), "/numbers?from=2026-01-01&to=2026-01-08"
    )
    days = page.locator("#days .day")
    expect(days).to_have_count(8)
    held = re.compile("overview.*from=2026-01-02")
    page.route(held, lambda _: None)
    with page.expect_request(held):
        page.get_by_label("From").fill("2026-01-02")
    urls = []
    page.on("request", lambda request: urls.append(request.url))
    type_days = """(field) => {
      for (const day of [3, 4, 5]) {
        field.value = `2026-01-0${day}`;
        field.dispatchEvent(new Event("change", { bubbles: true }));
      }
    }"""
    failed = []
    page.on("requestfailed", lambda request: failed.append(request.url))
    page.get_by_label("From").evaluate(type_days)
    expect(days).to_have_count(4)
    assert any(map(held.search, failed))
    assert sum("overview" in url and "to=2026-01-08" in url for url in urls) == 1


def test_the_first_admin_is_named_as_at_the_desk(windows, staff):
    customer = windows.peers.customer(staff.urls[0], "Eve", "hi")
    staff.peer(windows, "super_admin").say("hello", to=customer.user)
    page = staff.page(windows, staff.hire("Root", role=Role.ADMIN), "/numbers")
    expect(page.get_by_role("row", name="First admin")).to_be_visible()
    page.goto(f"{staff.urls[0]}/numbers?period=4-weeks")
    expect(page.locator("#breakdown")).to_contain_text("First admin")
    expect(page.locator("#colleague")).to_contain_text("First admin")
    expect(page.locator("main")).not_to_contain_text("super_admin")


def test_a_deleted_team_has_its_name_in_the_table(windows: Windows, staff: Staff) -> None:
    windows.peers.customer(staff.urls[0], "Kim", "help")
    page = staff.page(windows, staff.hire("Lea", role=Role.ADMIN), "/numbers")
    headers = {"X-XSRF-Token": page.request.get(f"{staff.urls[0]}/api/me").json()["data"]["xsrf"]}

    def post(path, body):
        url = f"{staff.urls[0]}/api/settings/team/{path}"
        assert page.request.post(url, data=body, headers=headers).ok

    for team, name in ("t1", "Billing"), ("t2", "Sales"):
        post(team, {"changes": {"name": name}})
    staff.execute("UPDATE conversation SET team = 't1'")
    post("t1/delete", {})
    page.get_by_role("link", name="Over time").click()
    page.locator("#groupings [value=team]").click()
    expect(page.locator("#breakdown tbody")).to_contain_text("Billing (deleted)")
