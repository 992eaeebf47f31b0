"""The prompt for a rating, after a conversation is marked as done."""

from collections.abc import Callable

import pytest
from playwright.sync_api import expect

from tests.support.browser.pages import ADDRESSES, Windows, unpin
from tests.support.browser.speech import hears
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import Traffic, wait_for
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import Key, Rate

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_a_rating_comment_survives_a_lost_connection(windows: Windows, staff: Staff) -> None:
    """It is sent on reconnect, even if it was first written to a dead connection."""
    windows.expect_outage()
    traffic = Traffic()
    agent = staff.peer(windows, staff.hire("Olga"))
    customer = windows.customer(staff.urls[0], prepare=traffic.prepare)
    customer.say("where is my stove?")
    customer.sees("where is my stove?")
    agent.mark_done(customer.identity["user"], "where is my stove?")
    hears(customer.page, "How did we do? Good, Not good")
    good = customer.page.get_by_role("button", name="Good", exact=True)
    place = good.bounding_box()
    good.click()
    expect(customer.page.get_by_text("Thank you!", exact=True)).to_be_visible()
    assert good.bounding_box() == place  # it does not move away under the pointer
    line = customer.page.get_by_role("textbox", name="Anything to add?")
    expect(line).not_to_be_focused()
    expect(customer.box).to_be_visible()

    def comment(text: str, reconnect: Callable[[], None]) -> None:
        line.fill(text)
        customer.page.locator("#rating-save").click()
        reconnect()
        expect(customer.page.get_by_text("We have your comment.")).to_be_visible()
        expect(line).to_be_hidden()
        wait_for(customer, 1, lambda: [one for one in agent.received(Key.CASE) if text in str(one)])
        good.click()
        expect(line).to_have_value(text)

    dead = traffic.wires[-1]
    traffic.lets_out = lambda wire, _event: wire is not dead
    comment("written to a dead connection", dead.close)

    customer.page.route(ADDRESSES, lambda route: route.abort())
    traffic.wires[-1].close()
    expect(customer.status).to_contain_text("Connection lost")
    comment("written without a connection", lambda: unpin(customer.page))

    def reload_and_send() -> None:
        customer.page.reload()
        expect(line).to_have_value("written before a reload")
        expect(good).to_have_attribute("aria-pressed", "true")
        customer.page.locator("#rating-save").click()

    dead = traffic.wires[-1]
    comment("written before a reload", reload_and_send)

    # After a newer rating from elsewhere, a lost comment waits for the customer.
    dead = traffic.wires[-1]
    traffic.lets_in = lambda wire, _event: wire is not dead
    line.fill("overtaken")
    customer.page.locator("#rating-save").click()
    windows.peers.second_device(staff.urls[0], customer.identity).send(Rate(Rating.BAD, "newer"))
    wait_for(customer, 1, lambda: [one for one in agent.received(Key.CASE) if "newer" in str(one)])
    dead.close()
    expect(customer.page.locator("#rating-words")).to_have_text("How did we do?")
    expect(line).to_have_value("overtaken")
    assert "overtaken" not in str(traffic.wires[-1].sent)


def test_dismissed_rating_prompt_returns_only_after_a_new_message(
    windows: Windows, staff: Staff
) -> None:
    agent = staff.peer(windows, staff.hire("Alma"))
    customer = windows.customer(staff.urls[0])
    customer.say("hello")
    customer.sees("hello")
    rating = customer.page.locator("#rating")
    user = customer.identity["user"]
    agent.mark_done(user, "hello")
    rating.get_by_role("button", name="Close").click()
    expect(rating).to_be_hidden()
    customer.page.reload()
    customer.sees("hello")
    expect(customer.status).to_have_attribute("data-state", "online")
    expect(rating).to_be_hidden()
    customer.say("one more thing")
    customer.sees("one more thing")
    agent.mark_done(user, "one more thing")
    expect(rating).to_be_visible()

    # A comment that was not saved is sent before her next message, and when she closes the form.
    line = customer.page.locator("#rating-line")

    def paste(comment: str) -> None:
        customer.page.locator("#rating-bad").click()
        line.click()
        customer.page.keyboard.insert_text(comment)

    def has_arrived(comment: str) -> None:
        wait_for(customer, 1, lambda: [e for e in agent.received(Key.CASE) if comment in str(e)])

    def write_again(text: str) -> None:
        customer.say(text)
        customer.sees(text)
        agent.mark_done(user, text)

    paste("The zip is broken.")
    write_again("and the pole")
    has_arrived("The zip is broken.")
    expect(customer.box).to_have_value("")

    too_long = "é" * 501
    paste(too_long)
    rating.get_by_role("button", name="Close").click()
    expect(rating).to_contain_text("2 bytes too many")
    write_again("and the pegs")
    expect(customer.box).to_have_value(too_long)

    paste("é" * 500)
    rating.get_by_role("button", name="Close").click()
    expect(rating).to_be_hidden()
    has_arrived("é" * 500)
