"""Public agent profiles and suggested questions in the widget."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.attachments import png
from tests.support.browser.sites import AGENT, open_page
from tests.support.browser.timers import hold_timers
from zmqchat.protocol.client_events import Typing

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


TYPING_EXPIRY_MS = 6000  # as in chat/typing.js


def test_customer_taps_a_question_sees_the_agent_and_rates(windows, admin_shop):
    shop, staff = admin_shop
    agent = staff.peer(windows, AGENT)
    agent.request("/api/profile", {"displayName": "Anna Lind"})
    page = staff.page(windows, AGENT, "/profile")
    picture = {"name": "anna.png", "mimeType": "image/png", "buffer": png()}
    page.locator("[type=file]").set_input_files(picture)
    expect(page.get_by_role("button", name="Remove", exact=True)).to_be_visible()
    # The page reads the profile before it saves it.
    with page.expect_response(
        lambda one: one.url.endswith("/api/profile") and one.request.method == "POST"
    ):
        page.get_by_role("switch", name="Show my photo").check()
    page.close()
    widget = open_page(windows, shop.origin + shop.page())
    page, frame = widget.page, widget.frame
    questions = {"en": "Where is my order?\nWhen do you open?", "de": "Wo ist mein Paket?"}
    agent.request("/api/settings/site/shop", {"changes": {"questions": questions}})
    agent.request("/api/settings/support/-", {"changes": {"show_agents": True}})
    agent.close()
    agent = staff.peer(windows, AGENT)  # connecting reloads the settings of its node

    widget.launcher.click()
    expect(frame.get_by_text("Say hello to Anna", exact=True)).to_be_visible()
    buttons = frame.get_by_role("group", name="Suggested questions").get_by_role("button")
    expect(buttons).to_have_text(questions["en"].splitlines())
    widget.box.fill("a draft")
    buttons.first.click()
    widget.sees("Where is my order?")
    expect(buttons).to_have_count(0)

    hold_timers(page.frames[1], TYPING_EXPIRY_MS)
    while frame.locator("#typing").inner_text() != "Anna is typing…":  # clients repeat it
        agent.send(Typing(conversation=widget.user, typing=True))
        page.wait_for_timeout(100)
    widget.close()
    agent.say("It ships today.", to=widget.user)
    expect(widget.card.locator("b")).to_have_text("Anna")
    expect(widget.card.locator("canvas")).to_be_visible()  # the page's policy forbids images
    widget.card.click()
    answer = widget.bubble("It ships today.")
    expect(answer.locator(".author")).to_have_text("Anna")
    expect(answer.locator(".avatar")).to_have_css("background-image", re.compile("/pictures/"))

    agent.mark_done(widget.user, "It ships today.")
    frame.get_by_role("button", name="Not good").click()
    expect(frame.get_by_text("What went wrong?")).to_be_visible()
    widget.box.click()  # the message field stays, and closes the empty comment
    expect(frame.locator("#rating-line")).to_be_hidden()
    expect(frame.get_by_text("Thank you!", exact=True)).to_be_visible()
    expect(widget.box).to_have_value("a draft")
