"""*Write to all*, while a node dies and the page reloads."""

import contextlib
import json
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

COUNT = 60  # the page needs two requests
STORED = "SELECT receiver, msg FROM message WHERE is_agent_notice"
# The node that stores the 21st message never ends that transaction.
HANG = """CREATE TRIGGER hang BEFORE INSERT ON message
    WHEN (SELECT COUNT(*) FROM message WHERE is_agent_notice) = 20 BEGIN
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
    page.locator("#bulk-more").click()
    page.get_by_role("menuitem", name="Write to all").click()
    page.keyboard.type("Hi {first name}, it is fixed. {agent}")
    page.keyboard.press("Escape")
    page.locator("#bulk-more").click()
    page.get_by_role("menuitem", name="Write to all").click()
    dialog = page.get_by_role("dialog", name="Write to all")
    dialog.get_by_role("button", name="Preview").dblclick()
    expect(dialog.locator("blockquote")).to_have_text("Hi, it is fixed. Anna")
    expect(dialog.locator("dd").first).to_contain_text("Ada")
    dialog.get_by_role("button", name="Include them").click()
    expect(dialog).to_contain_text(f"only in the chat: {COUNT}")
    expect(dialog.locator("dt")).to_have_text("Their channel cannot send")
    is_accessible(page)
    assert held.empty()

    staff.execute(HANG)
    windows.expect_outage()
    dialog.get_by_role("button", name=f"Send to {COUNT} customers").dblclick()
    first = take_request(page, held)
    victim = "n1" if first.request.url.startswith(staff.urls[0] + "/") else "n2"
    first.continue_()
    wait_for_count(staff, 20)
    staff.cluster.kill(victim)
    staff.execute("DROP TRIGGER hang")
    while (repeat := take_request(page, held)).request.url == first.request.url:
        repeat.continue_()  # to the dead node
    repeat.continue_()
    wait_for_count(staff, 50)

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

    page.add_init_script(f"if (window === top) ({STORE_OLD})({json.dumps(pending)})")
    page.reload()
    hears(page, "Not sent to all: sending was interrupted for over an hour.")
    row(page, names[1]).press("Space")
    page.locator("#bulk-more").click()
    page.get_by_role("menuitem", name="Write to all").click()
    expect(dialog.get_by_role("textbox")).to_have_value("We are down.")
    assert read_stored(staff) == sorted(texts.items())
