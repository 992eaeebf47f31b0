"""A desk with a backlog of mail."""

import time

from playwright.sync_api import Locator, Page

from tests.support.browser.staff import Staff
from tests.support.waits import StoredWait, store_waits

HOUR_MS = 3600_000


def store_mails(staff: Staff, count: int) -> list[str]:
    """Return their conversations in queue order. Only the first is overdue, by over an hour."""
    now = int(time.time() * 1000)
    names = [f"v-email-{number:016x}" for number in range(count)]
    times = [now - 9 * HOUR_MS, *(now - 15 * HOUR_MS // 2 + n for n in range(1, count))]
    waits = [StoredWait(name, at, at) for name, at in zip(names, times, strict=True)]
    with staff.transactions() as transactions:
        store_waits(transactions, waits)
    return names


def row(page: Page, conversation: str) -> Locator:
    return page.locator(f'#waiting-panel [data-name="{conversation}"]')


def first_row(page: Page) -> Locator:
    return page.locator('#waiting-panel [aria-posinset="1"] .person')
