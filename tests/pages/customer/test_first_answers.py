"""A first answer in the widget."""

import pytest
from playwright.sync_api import expect

from tests.features.first_answers.answering import ARTICLES, good_model, publish
from tests.support.browser.sites import open_page, shop_server
from tests.support.processes import wait_until

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_a_visitor_gets_an_answer_and_reaches_a_person(windows, start_cluster, tmp_path):
    with shop_server(tmp_path, __name__) as website, good_model() as model:
        auth = {"mode": "accounts", "sites": [{"name": "shop", "origins": [website.origin]}]}
        assist = model.config | {"first_answers": "when_away"}
        shop = start_cluster(port_group=__name__, auth=auth, assist=assist)
        website.nodes, website.chat = shop.urls, shop.urls[0]
        with shop.transactions() as transactions:
            publish(transactions)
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
