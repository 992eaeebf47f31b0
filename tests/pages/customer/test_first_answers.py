"""A first answer in the widget."""

import pytest
from playwright.sync_api import expect

from tests.features.first_answers.answering import ARTICLES, good_model, publish
from tests.support.browser.phones import LARGE_TEXT
from tests.support.browser.sites import open_page, shop_server
from tests.support.browser.speech import hears
from tests.support.processes import wait_until
from zmqchat.features.replies import queries

SIZES = [f"Size {number} fits." for number in range(18)]
LINE = "A person will answer here."

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_a_visitor_gets_an_answer_and_reaches_a_person(windows, start_cluster, tmp_path):
    with shop_server(tmp_path, __name__) as website, good_model() as model:
        auth = {"mode": "accounts", "sites": [{"name": "shop", "origins": [website.origin]}]}
        assist = model.config | {"first_answers": "always"}
        shop = start_cluster(port_group=__name__, auth=auth, assist=assist)
        website.nodes, website.chat = shop.urls, shop.urls[0]
        with shop.transactions() as transactions:
            publish(transactions)
            queries.save(transactions, "sizes", {"en": "\n\n".join(SIZES)}, public=True)
            passed = "SELECT 1 FROM setting WHERE key LIKE 'first_answers%' AND value LIKE '[true%'"
            run = transactions.database.execute_sql
            wait_until(lambda: run(passed).fetchall(), "the exam", state=lambda: model.prompts)

        widget = open_page(windows, website.origin + website.page())
        frame = widget.frame
        widget.launcher.click()
        widget.say("What about returns?")
        answer = frame.locator(".messages > li", has_text=ARTICLES["returns"])
        expect(answer.get_by_role("link", name="returns")).to_be_visible()
        expect(frame.get_by_role("button", name="That solved it")).to_be_visible()
        frame.get_by_role("button", name="Talk to a person").click()
        expect(frame.get_by_role("button", name="That solved it")).to_be_hidden()
        expect(frame.locator("#follow-up")).to_be_visible()
        expect(frame.get_by_text(LINE)).to_have_count(0)

        desk = shop.peer(windows, shop.hire("Ida"))
        widget = open_page(windows, website.origin + website.page())
        frame = widget.frame
        widget.page.set_viewport_size({"width": 360, "height": 640})
        widget.launcher.click()
        expect(frame.locator("#availability")).to_have_text("We're here")
        widget.page.frames[-1].evaluate(LARGE_TEXT)
        widget.say("What about sizes?")
        expect(frame.get_by_text(SIZES[0])).to_be_in_viewport(ratio=1)
        expect(frame.get_by_text(SIZES[-1])).not_to_be_in_viewport()
        expect(frame.get_by_text(LINE)).to_have_count(0)
        widget.say("Do you sell tents?")
        expect(frame.get_by_text(LINE)).to_be_in_viewport()
        hears(widget.page.frames[-1], LINE)
        frame.get_by_role("button", name="Talk to a person").press("Enter")
        expect(widget.box).to_be_focused()
        hears(widget.page.frames[-1], LINE)
        expect(frame.locator(".messages > li").last).to_have_text(LINE)
        desk.say("We do.", to=widget.user)
        expect(frame.get_by_text("We do.")).to_be_visible()
        expect(frame.get_by_text(LINE)).to_have_count(0)
