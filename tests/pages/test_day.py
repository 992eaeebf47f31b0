"""A whole day: two customers and two agents on three nodes, and faults along the way."""

from __future__ import annotations

import datetime
from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import FilePayload, Page, expect

from tests.pages.pictures import png
from tests.pages.test_attachments import choose, is_shown, picture_in, send
from tests.support.browser.pages import CustomerPage, Windows
from tests.support.browser.search import SearchBox
from tests.support.browser.staff import Staff, staffed

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

PICTURE: FilePayload = {"name": "shoe.png", "mimeType": "image/png", "buffer": png()}
BILL: FilePayload = {"name": "bill.txt", "mimeType": "text/plain", "buffer": b"one thing: 3.50"}


@pytest.fixture
def staff(tmp_path: Path) -> Iterator[Staff]:
    """Three nodes in accounts mode."""
    with staffed(tmp_path, nodes=3) as staff:
        yield staff


def arrives(windows: Windows, url: str, name: str) -> CustomerPage:
    """Open the customer page as a new visitor."""
    customer = windows.customer(url)
    customer.enter(name)
    expect(customer.status).to_have_text("Connected")
    return customer


def node_of(page: Page, staff: Staff) -> str:
    """The node that a page reports being connected to."""
    name = page.locator("#status").get_attribute("data-node") or ""
    assert name in staff.cluster.nodes, name
    return name


def test_a_whole_day(windows: Windows, staff: Staff) -> None:
    """From first contact to the next morning, with no lost or duplicated messages."""
    windows.expect_outage()
    li = arrives(windows, staff.urls[2], "Li Lei")
    wang = arrives(windows, staff.urls[0], "Wang Fang")
    anna = staff.desk(windows, staff.hire("Anna"), node=1)
    bob = staff.desk(windows, staff.hire("Bob"), node=2)

    # First contact, and an answer.
    li.say("我在上海,订单还没有到")
    anna.select("Li Lei")
    anna.sees("我在上海,订单还没有到")
    expect(li.bubble("我在上海,订单还没有到").locator(".note")).to_have_text("Read")
    anna.say("I look at once")
    li.sees("I look at once")
    expect(li.bubble("I look at once").locator(".author")).to_have_text("Anna")

    # Both agents look, one types.
    bob.select("Li Lei")
    expect(anna.page.locator("#typing")).to_have_text("Bob looking on")
    bob.box.press_sequentially("it is")
    expect(anna.page.locator("#typing")).to_have_text("Bob answering…")
    expect(li.page.locator("#typing")).to_have_text("Support is typing…")
    bob.box.press_sequentially(" on its way")
    bob.box.press("Enter")
    li.sees("it is on its way")
    expect(bob.bubble("it is on its way").locator(".note")).to_have_text("Read")

    # A picture and a file.
    choose(li, PICTURE)
    send(li, "this one")
    is_shown(picture_in(anna, "shoe.png"))
    choose(anna, BILL)
    send(anna)
    expect(li.page.locator(".message").filter(has_text="bill.txt")).to_be_visible()

    # Search finds two characters of Chinese and leads to them.
    search = SearchBox(bob.page)
    search.find("上海")
    search.hit("上海").click()
    search.field.press("Escape")  # back to the lists
    expect(bob.bubble("我在上海,订单还没有到")).to_be_in_viewport()

    # A node dies while one user is typing and another is sending.
    while node_of(wang.page, staff) == "n3":  # n3 must serve Li Lei's page again
        wang.page.reload()
        expect(wang.status).to_have_text("Connected")
    wang.say("hello")
    anna.select("Wang Fang")
    anna.sees("hello")
    wang.box.press_sequentially("half a thou")
    dying = node_of(wang.page, staff)
    staff.cluster.kill(dying)
    anna.say("said while a node dies")
    expect(wang.box).to_have_value("half a thou")
    wang.sees("said while a node dies")
    wang.box.press_sequentially("ght")
    wang.box.press("Enter")
    anna.sees("half a thought")
    for page in (li, anna, bob, wang):
        expect(page.status).to_have_text("Connected")

    # A reload with an unsent message.
    li.page.context.set_offline(True)
    li.say("written without a network")
    expect(li.bubble("written without a network")).not_to_have_attribute("data-state", "stored")
    li.page.context.set_offline(False)
    li.page.reload()
    li.sees("written without a network")

    # Two tabs of one visitor.
    second = CustomerPage(li.page.context.new_page())
    second.page.goto(li.page.url)
    second.sees("written without a network")
    second.say("from the other tab")
    li.sees("from the other tab")

    # The next day.
    second.page.clock.install()
    sent_at = second.bubble("from the other tab").locator("time").get_attribute("datetime")
    tomorrow = datetime.datetime.fromisoformat(str(sent_at)) + datetime.timedelta(days=1)
    second.page.clock.set_fixed_time(tomorrow)
    second.page.reload()
    second.sees("from the other tab")
    expect(second.page.locator(".day").filter(has_text="Yesterday")).to_be_visible()

    # Every page shows every message exactly once.
    bob.select("Wang Fang")
    bob.sees("half a thought")
    assert bob.texts() == wang.texts() == ["hello", "said while a node dies", "half a thought"]
