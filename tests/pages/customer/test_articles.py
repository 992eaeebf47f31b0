"""Help articles in the customer's chat, while the shop is closed."""

import subprocess
from datetime import UTC, datetime, timedelta

import pytest
from playwright.sync_api import expect

from tests.pages.mail.server import mail_section
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.pages import CustomerPage
from tests.support.browser.sites import open_page, shop_server
from tests.support.cluster_processes import with_patience
from tests.support.processes import ROOT, ZMQCHAT, wait_until
from zmqchat.features.replies import queries
from zmqchat.features.self_service import feature
from zmqchat.protocol.client_events import Role

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

TITLE, QUESTION = "Returns and <b>exchanges</b>", "Can I return yarn?"
TEXT = "You can return yarn within **30 days**.\n\n## How it works\n1. Pack it.\n2. Post it."


@pytest.fixture
def website(tmp_path):
    with shop_server(tmp_path, __name__) as website:
        yield website


@pytest.fixture
def shop(website, mail_server, start_cluster, tmp_path):
    today = datetime.now(UTC).date()
    closed = [f"{today}..{today + timedelta(days=2)}"]
    site = {
        "name": "shop",
        "origins": [website.origin],
        "hours": {"weekdays": "9:00-17:00", "time_zone": "UTC", "closed": closed},
        "questions": {"en": "Send it back?"},
        "question_articles": ["returns Send it back?"],
    }
    auth = {"mode": "accounts", "sites": [site]}
    staff = start_cluster(port_group=__name__, auth=auth, mail=mail_section(mail_server, tmp_path))
    website.nodes, website.chat = staff.urls, staff.urls[0]
    with staff.transactions() as transactions:
        details = {"public": True, "slug": "returns", "titles": {"en": TITLE}}
        queries.save(transactions, "returns", {"en": TEXT}, **details)
    return staff


def press(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def test_an_offered_article_solves_the_question(windows, shop, website):
    widget = open_page(windows, website.origin + website.page())
    frame = widget.frame
    widget.launcher.click()
    widget.say(QUESTION)
    expect(frame.locator("#offer")).to_contain_text(TITLE)
    expect(frame.locator("#follow-up")).to_contain_text("We're closed until")
    press(frame, TITLE)
    expect(frame.get_by_role("heading", name="How it works")).to_be_visible()
    press(frame, "Yes")
    expect(frame.locator("#offer")).to_contain_text("Write again")
    expect(frame.locator(".messages > li").last).to_be_focused()
    press(frame, TITLE)
    expect(frame.get_by_role("heading", name="How it works")).to_be_visible()
    expect(frame.locator("#help-verdict")).to_be_hidden()
    press(frame, "Back")

    admin = shop.hire("Greta", role=Role.ADMIN)
    page = shop.page(windows, admin, "/numbers?period=week")
    page.get_by_role("button", name="Solved by an article 1").click()
    page.locator("#listing").get_by_text(QUESTION).click()
    expect(page.locator("#log")).to_contain_text("Articles offered automatically")
    expect(page.locator("#log")).to_contain_text("this article helped")
    expect(page.locator("#log").get_by_text(TITLE)).to_have_count(2)
    expect(frame.locator("#rating:visible, #follow-up:visible")).to_have_count(0)

    widget.say("And can I return yarn?")
    expect(frame.locator("#offer")).to_contain_text("None of these")  # the thanks have TITLE too
    press(frame, TITLE)
    press(frame, "No, I need a person")
    expect(frame.locator("#address")).to_be_focused()


def test_the_question_for_an_address_follows_the_offer(windows, shop):
    page = windows.page(f"{shop.urls[0]}/?site=shop")
    visitor, offer, address = CustomerPage(page), page.locator("#offer"), page.locator("#address")
    visitor.say("Do you ship to Peru?")
    expect(address).to_be_focused()
    expect(offer).to_be_hidden()
    visitor.say(QUESTION)
    expect(offer).to_contain_text(TITLE)
    assert address.is_visible()
    is_accessible(page)
    with page.expect_response("**/articles/offer?*"):
        page.clock.install()
        page.reload()
    expect(offer).to_contain_text(TITLE)
    expect(address).to_be_visible()
    page.clock.run_for(2000)
    expect(address).not_to_be_focused()
    press(page, "None of these")
    expect(address).to_be_focused()
    with page.expect_response("**/articles/offer?*"):
        page.reload()
    expect(address).to_be_visible()
    expect(offer).to_be_hidden()


def test_a_slow_offer_still_comes_before_the_address(windows, shop):
    page = windows.page(f"{shop.urls[0]}/?site=shop", prepare=lambda page: page.clock.install())
    address = page.locator("#address")
    page.route("**/articles/offer?*", lambda _route: None)  # holds the request
    CustomerPage(page).say(QUESTION)
    expect(address).to_be_visible()
    page.clock.run_for(1100)
    assert not address.evaluate("field => field === document.activeElement")
    page.unroute("**/articles/offer?*")
    press(page, "None of these")
    expect(address).to_be_focused()


def test_a_shop_without_articles_requests_none(windows, start_cluster):
    staff = start_cluster(own_argv=with_patience(feature, "_CHECK_TIMEOUT_S"))
    requests = []
    page = windows.page(
        f"{staff.urls[0]}/#ask=Hello",
        prepare=lambda page: page.on("request", lambda request: requests.append(request.url)),
    )
    expect(page.locator("#help-hint")).not_to_be_empty()
    CustomerPage(page).say("Hello")
    expect(page.locator("#help-hint")).to_be_empty()
    assert not [url for url in requests if "/api/" in url and "/articles" in url]


def test_a_visitor_finds_an_article_without_writing(windows, shop):
    windows.context = {"viewport": {"width": 360, "height": 640}, "color_scheme": "dark"}
    windows.context |= {"has_touch": True, "is_mobile": True}
    page = windows.page(f"{shop.urls[0]}/?site=shop#ask=Gr%C3%B6%C3%9Fe%20%26%201%2B1")
    field, search = page.locator("#text"), page.get_by_role("searchbox")
    expect(field).to_have_value("Größe & 1+1")
    assert "#" not in page.url
    press(page, "Search help articles")
    expect(search).to_be_focused()
    press(page, TITLE)
    expect(page.locator("#help-article")).to_be_focused()
    is_accessible(page)
    press(page, "Back")
    expect(page.get_by_role("button", name=TITLE)).to_be_focused()
    pasted = "quokka " * 100 + "end"
    search.clear()
    with page.expect_response("**/api/articles?*q=quokka*") as searched:
        page.keyboard.insert_text(pasted)
    assert searched.value.ok
    expect(page.locator("#help-status")).not_to_be_empty()
    press(page, "Ask us this")
    expect(field).to_have_value(f"{pasted}\nGröße & 1+1")

    field.fill("")
    press(page, "Send it back?")
    expect(page.locator("#help-article")).to_contain_text("within 30 days")
    press(page, "No, I need a person")
    expect(field).to_have_value("Send it back?")
    expect(page.locator("#help-hint")).to_contain_text("Send your question")
    expect(page.locator("#log .message")).to_have_count(0)

    press(page, "Search help articles")
    agent = shop.peer(windows, shop.hire("Anna"))
    agent.say("Can I help?", to=CustomerPage(page).identity["user"])
    expect(search).to_be_hidden()


# Records each change of the automatic messages' visibility, however brief.
WATCH_SHOWN = """() => {
  window.shown = [];
  for (const part of document.querySelectorAll("#offer, #follow-up"))
    new MutationObserver(() => part.hidden || shown.push(part.id))
      .observe(part, { attributeFilter: ["hidden"] });
}"""


def test_a_bot_comes_first_and_leaves_the_way_to_a_person(windows, shop):
    create = [*ZMQCHAT, "token", "create", "mia", "--display-name", "Mia"]
    create += ["--config", str(shop.cluster.config_file)]
    token = subprocess.run(create, cwd=ROOT, check=True, capture_output=True, text=True).stdout
    page = windows.page(f"{shop.urls[0]}/?site=shop")
    page.set_viewport_size({"width": 360, "height": 640})
    visitor, offer, address = CustomerPage(page), page.locator("#offer"), page.locator("#address")
    buttons = page.get_by_role("group", name="Choices").get_by_role("button")
    expect(visitor.box).to_be_visible()
    user, headers = visitor.identity["user"], {"Authorization": f"Bearer {token.strip()}"}

    def gets_grace():
        name = windows.peers.customer(shop.urls[0], "Uwe", "Where is my order?").user
        url = f"{shop.urls[0]}/api/conversations/{name}/entries"
        return page.request.get(url, headers=headers).json()["case"].get("botUntil")

    def bot(path, **data):
        response = page.request.post(f"{shop.urls[0]}/api/{path}", headers=headers, data=data)
        expect(response).to_be_ok()

    def ask_and_take(text):
        visitor.say(text)
        visitor.sees(text)
        bot(f"conversations/{user}/case", act="take")

    wait_until(gets_grace, "the node to know of the bot", state=str, every_s=0.5)
    page.evaluate(WATCH_SHOWN)
    ask_and_take(QUESTION)
    expect(page.locator("#typing")).to_have_text("Support is typing…")
    bot("messages", receiver=user, msg="Within 30 days.", clientId="first")
    expect(page.locator("#typing")).to_be_empty()
    expect(visitor.bubble("Within 30 days.").locator(".author")).to_have_text("Mia · Automatic")
    expect(buttons).to_have_text(["That solved it", "Talk to a person"])
    is_accessible(page)
    ask_and_take("And can I return yarn that is cut?")
    expect(buttons).to_have_text(["Talk to a person"])
    assert page.evaluate("shown") == []

    bot(f"conversations/{user}/case", act="give_back")
    expect(offer).to_contain_text(TITLE)
    expect(address).to_be_visible()
    address.fill("zoe@exa")
    bot(f"conversations/{user}/case", act="take")
    expect(offer).to_be_hidden()
    expect(address).to_be_focused()
    expect(address).to_have_value("zoe@exa")
    press(page, "No, thanks")

    bot("messages", receiver=user, msg="Yes.", clientId="second", buttons=["Talk to a person"])
    expect(buttons).to_have_text(["That solved it", "Talk to a person"])
    press(page, "That solved it")
    visitor.sees("That solved it")
    expect(page.locator("#log").get_by_text("Glad that helped.")).to_be_visible()
    expect(buttons).to_have_count(0)

    ask_and_take("Do you ship to Peru?")
    expect(buttons).to_have_count(0)
    bot("messages", receiver=user, msg="I think so.", clientId="third")
    expect(buttons).to_have_count(2)
    bot(f"conversations/{user}/case", act="wait")
    expect(page.locator("#follow-up")).to_contain_text("We're closed until")
    expect(page.locator("#follow-up")).to_be_visible()
    expect(buttons).to_have_count(0)

    press(page, "Settings")
    with page.expect_download() as saved:
        press(page, "Download this conversation")
    assert saved.value.path().read_text(encoding="utf-8").count("Mia · Automatic: ") == 3

    page = windows.page(f"{shop.urls[0]}/?site=shop")
    visitor = CustomerPage(page)
    expect(visitor.box).to_be_visible()
    user = visitor.identity["user"]
    ask_and_take("Do you ship to Chile?")
    bot("messages", receiver=user, msg="Perhaps.", clientId="fourth")
    press(page, "Talk to a person")
    expect(visitor.bubble("Talk to a person")).to_contain_text("Asked for a person · Sent")
    expect(page.locator("#follow-up")).to_contain_text("We're closed until")
    expect(page.locator("#address")).to_be_visible()
