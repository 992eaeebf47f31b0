"""Teams as customers, agents, leads and auditors see them."""

import json
import re

import pytest
from playwright.sync_api import expect

from tests.support.browser import sites
from tests.support.browser.accessibility import is_accessible, passes_axe
from tests.support.browser.staff import Staff
from tests.support.browser.traffic import Traffic, everything, wait_for
from tests.support.scoped_tokens import make_token
from zmqchat.protocol.client_events import Key, Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


class Company(Staff):
    """Two teams: Sara leads Sales, and Tom is in Support, the default team."""

    def __init__(self, shop, cluster, windows):
        super().__init__(cluster)
        self.shop = shop
        greta = self.hire("Greta", role=Role.ADMIN)
        self.admin, self._other = (windows.peers.agent(url, self.link(greta)) for url in self.urls)
        self.sara, self.tom = self.hire("Sara"), self.hire("Tom")
        self.save("team/sales", name="Sales", label={"en": "Buying something"})
        self.save("team/support", name="Support")
        self.set_member("sales", self.sara, lead=True)
        self.set_member("support", self.tom)
        self.save("routing/-", default_team="support", visibility="teams")

    def save(self, card, **changes):
        self.admin.request(f"/api/settings/{card}", {"changes": changes})
        self._other.request("/api/teams")  # makes the other node reload its settings

    def set_member(self, team, user, **fields):
        self.admin.request(f"/api/teams/{team}/members", {"user": user, "member": True, **fields})

    def give(self, customer, team):
        body = {"act": "give", "team": team, "seen": None}
        self.admin.request(f"/api/conversations/{customer.user}/case", body)


@pytest.fixture
def company(admin_shop, windows):
    windows.expect_outage()  # requests for a hidden conversation return 404
    shop, staff = admin_shop
    return Company(shop, staff.cluster, windows)


def test_conversation_disappears_and_returns_with_its_draft(company, windows):
    customer = windows.peers.customer(company.urls[0], "Mia", "Where is my parcel?")
    traffic = Traffic(lets_in=lambda _wire, event: event["key"] != Key.CLOSE)
    desk = company.desk(windows, company.tom, prepare=traffic.prepare)
    page, notice = desk.page, desk.page.locator("#hidden-notice")
    desk.open_tab("Waiting")
    expect(desk.person("Mia")).to_be_visible()
    expect(page.get_by_role("link", name="Statistics")).to_be_hidden()
    desk.select("Mia")
    desk.box.fill("half an answer")

    late = []  # the response arrives after the HIDDEN event
    page.route("**/case", lambda route: late.append((route, route.fetch())))
    desk.assign("Sales")
    expect(desk.person("Mia")).to_have_count(0)
    wait_for(page, 1, late)
    late[0][0].fulfill(response=late[0][1])
    expect(notice).to_contain_text("Assigned to Sales. Your draft")
    is_accessible(page)
    expect(page.locator("#all-count")).to_have_text("0")
    expect(page.locator("#online-count")).to_have_text("0")  # without waiting for CLOSE
    traffic.lets_in = everything
    expect(page.locator(".message")).to_have_count(0)

    company.give(customer, "support")
    desk.select("Mia")
    expect(notice).to_be_empty()
    expect(desk.box).to_have_value("half an answer")
    expect(desk.log).to_contain_text("Tom gave this conversation to the Sales team")
    expect(page.locator("#case-team")).to_have_text("Support")

    company.set_member("support", company.sara)
    company.set_member("support", company.tom, member=False)
    expect(notice).to_contain_text("no longer have access")
    expect(desk.person("Mia")).to_have_count(0)
    expect(page.locator("#online-count")).to_have_text("0")

    company.set_member("support", company.tom, lead=True)
    desk.select("Mia")
    page.get_by_role("link", name="Statistics").click()
    expect(page.locator("#today > :first-child strong")).to_have_text("1")
    page.get_by_role("link", name="Over time").click()
    expect(page.locator("#team option")).to_have_text(["Teams you lead", "Support"])
    page.get_by_role("button", name="Filter").click()
    page.get_by_role("combobox", name="Team").select_option("support")
    expect(page.locator("#save")).to_have_attribute("href", re.compile("team=support"))
    page.go_back()
    expect(page.locator("#today")).to_be_visible()

    company.give(customer, "sales")
    page.go_back()  # the desk tries to restore the open conversation
    expect(notice).to_contain_text("no longer have access")
    expect(desk.total).to_contain_text("online")
    expect(page.locator("#problem")).to_be_empty()


def test_customers_are_routed_queued_and_assigned(company, windows):
    shop = company.shop
    pricing = shop.page()
    company.save("team/sales", pages=[pricing])
    company.save("team/legal", name="Legal", offered=False)
    company.save("routing/-", ask_customer=True, show_queue_position=True)

    first = sites.open_page(windows, shop.origin + pricing)
    first.launcher.click()
    first.say("routed by page")
    expect(first.frame.locator("#queue")).to_have_text("You're next in the queue")

    second = sites.open_page(windows, shop.origin + shop.page())
    second.launcher.click()
    topics = second.frame.get_by_role("group", name="What is it about?")
    expect(topics.locator("label")).to_have_text(["Buying something", "Support"])
    topics.get_by_label("Buying something").check()
    passes_axe(second.page.frames[1])
    second.say("routed by choice")
    expect(topics).to_be_hidden()
    expect(second.frame.locator("#queue")).to_have_text("1 person is ahead of you")

    desk = company.desk(windows, company.sara)
    rows = desk.page.get_by_role("tabpanel").locator(".person")
    desk.filter_by("Team", "Sales")
    expect(rows).to_have_count(2)
    company.save("routing/-", auto_assign=True, max_open=1)
    rows.filter(has_text="for you").click()
    expect(desk.log).to_contain_text("Automatically assigned to Sara")
    expect(first.frame.locator("#queue")).to_be_empty()
    expect(second.frame.locator("#queue")).to_have_text("You're next in the queue")


def test_a_notice_leaves_the_choice_of_a_topic(company, windows):
    company.save("routing/-", ask_customer=True)
    token = make_token(f"sqlite:///{company.cluster.database}", "orders", "send", cluster="test")
    shop = company.shop
    visitor = sites.open_page(windows, shop.origin + shop.page())
    visitor.call("identify", json.loads(sites.who("42", "Zoe")))

    def notify(text):
        response = visitor.page.request.post(
            f"{company.urls[0]}/api/messages",
            data={"receiver": "shop:42", "msg": text, "interim": True},
            headers={"Authorization": f"Bearer {token}"},
        )
        assert response.ok, response.text()

    notify("It is packed.")
    visitor.launcher.click()
    expect(visitor.bubble("It is packed.")).to_be_visible()
    notify("It has shipped.")
    expect(visitor.bubble("It has shipped.")).to_be_visible()
    topics = visitor.frame.locator("#topics")
    topics.get_by_label("Buying something").check()
    visitor.say("Can I add a tent?")
    expect(topics).to_be_hidden()
    company.desk(windows, company.sara).select("Zoe")  # she sees only Sales


def test_single_topic_is_not_offered(company, windows):
    company.save("team/support", offered=False)
    company.save("routing/-", ask_customer=True)
    visitor = sites.open_page(windows, company.shop.origin + company.shop.page())
    visitor.launcher.click()
    topics = visitor.frame.locator("#topics")
    expect(visitor.frame.locator("#status")).to_have_attribute("data-state", "online")
    expect(topics.locator("label")).to_have_count(0)
    expect(topics).to_be_hidden()


def test_auditor_has_a_read_only_desk(company, windows):
    customer = windows.peers.customer(company.urls[0], "Mia", "Where is my parcel?")
    auditor = company.hire("Ida")
    company.admin.request(f"/api/team/accounts/{auditor}", {"auditor": True})
    desk = company.desk(windows, auditor)
    desk.select("Mia")
    desk.sees("Where is my parcel?")
    expect(desk.page.get_by_text("read-only access")).to_be_visible()
    expect(desk.page.get_by_role("textbox")).to_have_count(0)
    buttons = desk.page.locator("#chat, #customer").get_by_role("button")
    expect(buttons).to_have_text(["", ""])
    buttons.first.click()
    expect(desk.page.get_by_role("menuitem")).to_contain_text(["Copy link", "Next customer"])
    expect(desk.page.get_by_role("menuitem")).to_have_count(2)
    desk.page.keyboard.press("Escape")
    buttons.last.click()
    expect(desk.page.locator(".customer-actions button")).to_have_text(["Download conversation"])
    desk.page.keyboard.press("Escape")
    expect(desk.page.get_by_role("link", name="Statistics")).to_be_visible()
    is_accessible(desk.page)
    expect(desk.person("Mia")).to_have_attribute("data-unread", "true")
    assert customer.received(Key.READ) == []
    assert windows.console == []
