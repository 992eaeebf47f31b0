"""*Write to all* at its limit, with a distant database. Run it with `-s` to see the times."""

import time

import pytest
from playwright.sync_api import expect

from tests.pages.desk.lists.backlog import row
from tests.support.mail_servers.accounts import text_of
from tests.support.processes import wait_until
from tests.support.waits import StoredWait, store_waits
from tests.tools.faults.links import HOST, Network, RequestFault, Way
from zmqchat.config.sections.data import Masking
from zmqchat.config.sections.mailboxes import CHANNEL_PREFIX
from zmqchat.features.notices.api import MAX_CONVERSATIONS as COUNT
from zmqchat.store.channels import addresses
from zmqchat.store.db.transactions import open_database

pytestmark = [pytest.mark.large, pytest.mark.browser, pytest.mark.cluster]

DISTANCE = RequestFault(Way.OUT, 0.020)
PATIENCE_S = 900
TEXT = "The export works again."


@pytest.fixture
def relay(server):
    with Network() as network:
        yield network.link(f"{HOST}:{server.port}")


def store_customers(staff, people):
    contacts = [
        addresses.Contact("email", f"{CHANNEL_PREFIX}support", one.address, thread="1")
        for one in people
    ]
    with staff.transactions() as transactions:
        with transactions.write() as now_ms:
            names = [addresses.get_or_create(transactions, now_ms, one) for one in contacts]
        since = now_ms - 60_000
        store_waits(transactions, [StoredWait(x, since + n, since) for n, x in enumerate(names)])
    return names


def test_each_customer_gets_one_e_mail(
    relay, windows, start_cluster, server, mailbox, mail_servers
):
    url = server.fresh().replace(f"{HOST}:{server.port}", relay.address)
    staff = start_cluster(database=url, mailboxes=[mailbox.settings()])
    staff.transactions = lambda: open_database(url, masking=Masking())  # instead of SQLite's file
    people = [mail_servers.account("customer") for _ in range(COUNT)]
    names = store_customers(staff, people)
    page = staff.desk(windows, staff.hire("Anna")).page
    row(page, names[0]).press("Space")
    page.locator("#bulk-all").click()
    expect(page.locator("#bulk-count")).to_have_text(f"{COUNT} selected")
    page.locator("#bulk-more").click()
    page.get_by_role("menuitem", name="Write to all").click()
    page.keyboard.type(TEXT)
    dialog = page.get_by_role("dialog", name="Write to all")
    requests = []
    page.on("request", lambda one: one.url.endswith("/api/notices") and requests.append(one))

    relay.choose_fault = lambda _data: DISTANCE
    started = time.monotonic()
    dialog.get_by_role("button", name="Preview").click()
    send = dialog.get_by_role("button", name=f"Send to {COUNT} customers")
    expect(send).to_be_visible(timeout=PATIENCE_S * 1000)
    previewed = time.monotonic()
    send.click()
    result = page.get_by_text(f"Sent to {COUNT} customers.").first
    expect(result).to_be_attached(timeout=PATIENCE_S * 1000)
    sent = time.monotonic()

    def count_queued():
        return server.run("SELECT COUNT(*) FROM event", url.rpartition("/")[2])[0][0]

    wait_until(
        lambda: not count_queued(), "the queue", state=count_queued, within_s=PATIENCE_S, every_s=1
    )
    mail_servers.await_delivered()
    print(  # noqa: T201 - the measurement
        f"preview {previewed - started:.1f} s, sending {sent - previewed:.1f} s"
        f" in {len(requests)} requests, last e-mail after {time.monotonic() - previewed:.1f} s"
    )
    inboxes = [[TEXT in text_of(mail) for mail in one.mails()] for one in people]
    assert inboxes == [[True]] * COUNT
    assert len({one.post_data for one in requests}) == len(requests), "none was repeated"
