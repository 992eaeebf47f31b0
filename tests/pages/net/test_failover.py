"""Pages whose node is killed move to another node, and lose no message."""

import signal

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.pages import ChatPage, unpin
from tests.support.browser.staff import click_sign_out
from tests.support.browser.traffic import RequestLog
from tests.support.cluster_processes import ClusterProcesses

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

BURST = 6


def kill_while_sending(
    cluster: ClusterProcesses, name: str, mover: ChatPage, other: ChatPage
) -> list[str]:
    """Kill a page's node while it is sending; return the texts that both pages end up showing."""
    burst = [f"{name} {number}" for number in range(BURST)]
    for number, text in enumerate(burst):
        if number == BURST // 2:
            cluster.send(name, signal.SIGKILL)
        mover.say(text)
    mover.box.fill("a draft")
    cluster.kill(name)
    other.say(f"is {name} dead?")
    expect(mover.status).not_to_have_attribute("data-node", name)
    expect(mover.status).to_have_text("Connected")
    texts = [*burst, f"is {name} dead?"]
    for page in (mover, other):
        for text in texts:
            page.sees(text)
    expect(mover.box).to_have_value("a draft")
    mover.box.clear()
    return texts


def test_signed_in_pages_fail_over_with_their_credentials(windows, start_cluster):
    """The cookie is valid only on the page's own node, so the desk uses its renewal token."""
    windows.expect_outage()
    staff, asked = start_cluster(3), RequestLog()
    anna = staff.hire("Anna")
    first, second, third = staff.urls

    def prepare(page: Page) -> None:
        asked.prepare(page)
        staff.steer(page, first)

    desk = staff.desk(windows, anna, prepare=prepare)
    page = desk.page
    desk.is_connected("n1")
    unpin(page)
    visitor = windows.named_customer(third, "Ada", prepare=lambda page: staff.steer(page, second))
    visitor.is_connected("n2")
    unpin(visitor.page)
    visitor.say("is anybody there?")
    desk.select("Ada")
    desk.sees("is anybody there?")

    texts = ["is anybody there?", *kill_while_sending(staff.cluster, "n1", desk, visitor)]
    assert set(asked.proofs(f"{first}/chatMsg/getWeb")) == {None}  # only the cookie
    (renewal,) = {
        proof for url in (second, third) for proof in asked.proofs(f"{url}/chatMsg/getWeb")
    }
    assert str(renewal).startswith("Bearer ")
    expect(page.locator("#problem")).to_have_text("")
    click_sign_out(page)
    question = page.get_by_role("button", name="Sign out anyway")  # if Ada waits
    failure = page.get_by_text("You are still signed in")
    expect(question.or_(failure).first).to_be_visible()
    if question.is_visible():
        question.click()
    expect(failure).to_be_visible()

    texts += kill_while_sending(staff.cluster, "n2", visitor, desk)
    visitor.page.reload()
    visitor.sees(texts[-1])
    assert sorted(visitor.texts()) == sorted(texts)

    staff.disable(anna)
    expect(page.locator("#desk")).to_have_count(0)  # though the node that served it is dead


def test_a_page_in_open_mode_fails_over(windows, start_cluster):
    """The customer stays online at the desk."""
    windows.expect_outage()
    cluster = start_cluster(2, auth={"mode": "open"}).cluster
    first, second = cluster.urls
    desk = windows.desk(second, node=second)
    customer = windows.named_customer(first, "Anselm", node=first)
    customer.is_connected("n1")
    unpin(customer.page)
    desk.select("Anselm")

    texts = kill_while_sending(cluster, "n1", customer, desk)
    assert sorted(customer.texts()) == sorted(desk.texts()) == sorted(texts)
    expect(desk.total).to_contain_text("1 customer")
