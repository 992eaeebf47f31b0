"""*Write to all*, while a node dies and the page reloads."""

import contextlib
import queue
import sqlite3
import time

import pytest
from playwright.sync_api import expect

from tests.pages.desk.lists.backlog import row
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.speech import hears
from tests.support.processes import wait_until
from tests.support.waits import StoredWait, store_waits

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

COUNT = 30  # the page needs two requests
STORED = "SELECT receiver, msg FROM message WHERE is_agent_notice"
# The node that stores the 11th message never ends that transaction.
HANG = """CREATE TRIGGER hang BEFORE INSERT ON message
    WHEN (SELECT COUNT(*) FROM message WHERE is_agent_notice) = 10 BEGIN
    SELECT (WITH RECURSIVE n(x) AS (SELECT 1 UNION ALL SELECT x FROM n) SELECT SUM(x) FROM n);
    END"""

READ_PENDING = "() => Object.entries(localStorage).find(([, text]) => text.includes('addressees'))"
# As if its tab had been closed over an hour ago.
STORE_OLD = """([key, text]) => {
    const pending = JSON.parse(text);
    const { clientId, submittedAt } = pending.message;
    const old = { clientId: "0".repeat(32), msg: "We are down.", submittedAt: submittedAt - 3.7e6 };
    Object.assign(pending.message, old);
    localStorage[key.replace(clientId, old.clientId)] = JSON.stringify(pending);
}"""


def read_stored(staff):
    with contextlib.closing(sqlite3.connect(staff.cluster.database)) as connection:
        return sorted(connection.execute(STORED))


def wait_for_count(staff, count):
    wait_until(
        lambda: len(read_stored(staff)) == count, "messages", state=lambda: read_stored(staff)
    )


def take_request(page, held):
    """Playwright runs a route's handler only during one of its own calls."""
    wait_until(lambda: page.evaluate("1") and not held.empty(), "the request", state=held.qsize)
    return held.get()


def open_dialog(page):
    page.locator("#bulk-more").click()
    page.get_by_role("menuitem", name="Write to all").click()
    return page.get_by_role("dialog", name="Write to all")


def test_each_customer_gets_one_message(windows, start_cluster):
    staff = start_cluster(nodes=2, keep_ports=True)  # the page may come from the node that dies
    since = int(time.time() * 1000) - 60_000
    names = [f"v-{number:016x}" for number in range(COUNT)]
    mail = "v-email-0000000000000001"  # the shop has no mailbox
    with staff.transactions() as transactions:
        waits = [StoredWait(one, since + n, since + n) for n, one in enumerate([*names[1:], mail])]
        store_waits(transactions, waits)
    names[0] = windows.peers.customer(staff.urls[0], "Ada", "The export fails.").user
    held = queue.SimpleQueue()

    def hold(page):
        page.route("**/api/notices", lambda route: held.put(route))  # noqa: PLW0108

    page = staff.desk(windows, staff.hire("Anna"), prepare=hold).page
    expect(page.locator("#waiting-count")).to_have_text(str(COUNT + 1))
    row(page, names[1]).press("Space")
    page.locator("#bulk-all").click()
    expect(page.locator("#bulk-count")).to_have_text(f"{COUNT} selected")
    open_dialog(page)
    page.keyboard.type("Hi {frist name}, it is fixed. {agent}")
    page.keyboard.press("Escape")
    dialog = open_dialog(page)
    dialog.get_by_role("button", name="Preview").dblclick()
    expect(dialog.get_by_role("alert")).to_contain_text("Not a placeholder: {frist name}.")
    dialog.get_by_role("textbox").fill("Hi {frist name}, it is {fixed}. {agent}")
    dialog.get_by_role("button", name="Preview").click()
    expect(dialog.get_by_role("alert")).to_contain_text("{frist name}, {fixed}.")
    page.keyboard.type("fixed")  # the new one is selected
    dialog.get_by_role("button", name="Preview").click()
    expect(dialog.locator("blockquote")).to_have_text("Hi {frist name}, it is fixed. Anna")
    dialog.get_by_role("button", name="Back").click()
    dialog.get_by_role("textbox").fill("Hi {first name}, it is fixed. {agent}")
    dialog.get_by_role("button", name="Preview").dblclick()
    expect(dialog.locator("blockquote")).to_have_text("Hi, it is fixed. Anna")
    expect(dialog.locator("dd").first).to_contain_text("Ada")
    dialog.get_by_role("button", name="Include them").click()
    expect(dialog.locator("summary")).to_contain_text(f"only in the chat: {COUNT}")
    expect(dialog.get_by_role("listitem")).to_have_count(0)
    dialog.locator("summary").click()
    expect(dialog.get_by_role("listitem")).to_have_count(COUNT)
    expect(dialog.get_by_role("listitem").last).to_have_text("Ada")
    expect(dialog.locator("dt")).to_have_text("Their channel cannot send")
    is_accessible(page)
    assert held.empty()

    staff.execute(HANG)
    windows.expect_outage()
    dialog.get_by_role("button", name=f"Send to {COUNT} customers").dblclick()
    first = take_request(page, held)
    victim = "n1" if first.request.url.startswith(staff.urls[0] + "/") else "n2"
    first.continue_()
    wait_for_count(staff, 10)
    staff.cluster.kill(victim)
    staff.execute("DROP TRIGGER hang")
    while (repeat := take_request(page, held)).request.url == first.request.url:
        repeat.continue_()  # to the dead node
    repeat.continue_()
    wait_for_count(staff, 20)

    staff.cluster.start(victim)
    pending = page.evaluate(READ_PENDING)
    page.on("dialog", lambda warning: warning.accept())
    page.reload()
    page.unroute("**/api/notices")
    hears(page, f"Sent to {COUNT} customers. Skipped: 1")
    texts = dict.fromkeys(names, "Hi, it is fixed. Anna") | {names[0]: "Hi Ada, it is fixed. Anna"}
    assert read_stored(staff) == sorted(texts.items())
    expect(page.locator(".message .author").last).to_contain_text("not an answer")
    expect(page.locator("#waiting-count")).to_have_text(str(COUNT + 1))
    page.wait_for_function("() => !JSON.stringify(localStorage).includes('it is fixed')")

    row(page, names[1]).press("Space")
    field = open_dialog(page).get_by_role("textbox")
    field.fill("A newer draft.")
    page.evaluate(STORE_OLD, pending)
    page.reload()
    hears(page, "Not sent to all: sending was interrupted for over an hour.")
    row(page, names[1]).press("Space")
    open_dialog(page)
    expect(field).to_have_value("A newer draft.")
    expect(dialog).to_contain_text("Not yet sent to allWe are down.")
    is_accessible(page)
    assert read_stored(staff) == sorted(texts.items())

    dialog.get_by_role("button", name="Edit").click()
    field.press("Home")
    page.keyboard.type("Sorry. ")
    dialog.get_by_role("button", name="Edit").click()
    expect(field).to_have_value("A newer draft.")
    field.clear()
    field.fill("We are back.")
    dialog.get_by_role("button", name="Preview").click()
    dialog.get_by_role("button", name="Send to 1 customer").click()
    hears(page, "Sent to 1 customer.")
    assert read_stored(staff) == sorted([*texts.items(), (names[1], "We are back.")])
    row(page, names[1]).press("Space")
    open_dialog(page)
    expect(field).to_have_value("Sorry. We are down.")
    field.clear()
    assert "We are down" not in page.evaluate("JSON.stringify(localStorage)")
