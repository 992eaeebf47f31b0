"""Messages and read marks between a customer on one node and the desk on another."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import PHONE_WIDTH_PX, DeskPage, Windows
from tests.support.browser.phones import PHONE

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

HOSTILE = (
    '<img src=x onerror="document.title=1">',
    "<script>document.title=1</script>",
    '"><svg/onload=alert(1)>&lt;b&gt;',
    "javascript:alert(1)//%3Cb%3E",
)


@pytest.fixture
def urls(start_cluster) -> list[str]:
    """Start two nodes where the desk may be open more than once."""
    return start_cluster(2, auth={"mode": "open"}, sessions={"agent": "many"}).urls


@pytest.fixture
def desk(windows: Windows, urls: list[str]) -> DeskPage:
    """Open the desk on the second node."""
    return windows.desk(urls[1], node=urls[1])


@pytest.mark.smoke
def test_messages_and_receipts_reach_both_sides(
    windows: Windows, urls: list[str], desk: DeskPage
) -> None:
    """Both pages show each message once with its receipt, through two nodes and after a reload."""
    question, answer = "Is anybody there?", "我在。\nHow can I help?"
    customer = windows.named_customer(urls[0], "Annika", node=urls[0])
    customer.is_connected("n1")
    desk.is_connected("n2")
    for text in ("Hello", question):
        customer.say(text)
        customer.sees(text)
    expect(customer.bubble(question).locator(".note")).to_have_text("Sent")
    expect(customer.bubble("Hello").locator(".note")).to_have_text("")
    desk.select("Annika")
    desk.sees(question)
    expect(customer.bubble(question).locator(".note")).to_have_text("Read")
    expect(customer.bubble("Hello")).to_have_attribute("data-read", "true")
    desk.say(answer)
    customer.sees(answer)
    expect(desk.bubble(answer).locator(".note")).to_have_text("Read")
    assert customer.texts() == desk.texts() == ["Hello", question, answer]
    expect(customer.box).to_have_value("")
    for page, own, other in ((customer, question, answer), (desk, answer, question)):
        expect(page.bubble(own)).to_have_class(re.compile("own"))
        expect(page.bubble(other)).not_to_have_class(re.compile("own"))
        expect(page.bubble(answer).locator(".avatar")).to_have_attribute("data-hue", "desk")
        expect(page.bubble(answer)).to_be_in_viewport()
    expect(desk.bubble(question).locator(".avatar")).to_have_attribute("data-initial", "A")
    expect(customer.bubble(question).locator(".avatar")).to_be_hidden()

    customer.page.reload()
    desk.page.reload()
    desk.open_tab("All")
    desk.select("Annika")
    for page, own in ((customer, question), (desk, answer)):
        page.sees(answer)
        assert page.texts() == ["Hello", question, answer]
        expect(page.bubble(own).locator(".note")).to_have_text("Read")


def test_two_desks_show_the_same_unread_marks(
    windows: Windows, urls: list[str], desk: DeskPage
) -> None:
    """Read marks are stored by the cluster: another desk on another node shows no dot either."""
    windows.peers.customer(urls[0], "Ernst")
    frida = windows.peers.customer(urls[0], "Frida")
    desk.select("Ernst")
    expect(desk.person("Frida")).to_have_attribute("data-unread", "false")
    frida.say("one", "two")
    expect(desk.person("Frida")).to_have_attribute("data-unread", "true")
    expect(desk.person("Frida")).to_contain_text("unread")
    expect(desk.person("Ernst")).to_have_attribute("data-unread", "false")
    expect(desk.page).to_have_title(re.compile(r"^\(\d+\) Inbox$"))

    other = windows.desk(urls[0], node=urls[0])
    other.select("Ernst")
    expect(other.person("Frida")).to_have_attribute("data-unread", "true")
    desk.select("Frida")
    desk.sees("two")
    expect(desk.person("Frida")).to_have_attribute("data-unread", "false")
    expect(other.person("Frida")).to_have_attribute("data-unread", "false")
    other.page.reload()
    other.open_tab("All")
    expect(other.person("Frida")).to_have_attribute("data-unread", "false")


@pytest.mark.smoke
def test_any_text_is_shown_as_text_and_fits_a_phone(
    windows: Windows, urls: list[str], desk: DeskPage
) -> None:
    """Markup in messages and names is shown literally and never runs; long words don't overflow."""
    name = f"<b onclick=alert(1)>{'M' * 40}</b>"
    customer = windows.named_customer(urls[0], name, node=urls[0])
    desk.select(name)
    for text in HOSTILE:
        customer.say(text)
        customer.sees(text)
        desk.sees(text)
    assert desk.texts() == list(HOSTILE)
    for page in (customer.page, desk.page):
        expect(page.locator("b:not([data-i18n]), svg, img, body script")).to_have_count(0)
    expect(desk.page).to_have_title(re.compile("Inbox"))

    customer.say("w" * 500)
    desk.sees("w" * 500)
    for page in (customer.page, desk.page):
        page.set_viewport_size(PHONE)
        page.locator("#text").fill("more")
        expect(page.get_by_role("button", name="Send", exact=True)).to_be_in_viewport(ratio=1)
        assert page.evaluate("document.documentElement.scrollWidth") == PHONE_WIDTH_PX
        assert page.locator("#log").evaluate("log => log.scrollWidth - log.clientWidth") == 0
