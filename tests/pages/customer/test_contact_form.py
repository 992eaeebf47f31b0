"""The contact form, and the pages that a site's customers reach by e-mail or by mistake."""

import re

import pytest
from playwright.sync_api import expect

from tests.pages.mail.server import links_in, mail_section
from tests.support.browser.pages import CustomerPage, Windows, open_contact_form
from tests.support.browser.sites import SECRET, open_page, shop_server
from tests.support.browser.staff import Staff
from tests.support.processes import wait_until

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

GREEN = "rgb(0, 102, 51)"


@pytest.fixture
def running(mail_server, start_cluster, tmp_path):
    """Run a green shop among two sites, with a queue position and a mail server."""
    (tmp_path / "shop.secret").write_text(SECRET)
    with shop_server(tmp_path, __name__) as shop:
        auth = shop.settings()
        auth["sites"][0]["look"] = {"name": "Wool", "colour": "#006633"}
        auth["sites"].append({"name": "outlet", "contact": {"question": {"en": "Who is writing?"}}})
        mail = mail_section(mail_server, tmp_path, after_s=1)
        routing = {"show_queue_position": True}
        staff = start_cluster(port_group=__name__, auth=auth, mail=mail, routing=routing)
        shop.nodes, shop.chat = staff.urls, staff.urls[0]
        yield shop, staff, mail_server


def write(windows, shop, calls=""):
    widget = open_page(windows, shop.origin + shop.page(calls))
    widget.launcher.click()
    widget.say("hello")
    widget.sees("hello")
    return widget


def has_shop_look(page, title="Wool"):
    expect(page.locator(".head")).to_have_css("background-color", GREEN)
    expect(page.get_by_role("heading", level=1)).to_have_text(title)


def test_address_is_asked_once_and_its_mail_opens_the_shops_pages(windows, running):
    shop, staff, office = running
    widget = write(windows, shop)
    expect(widget.frame.get_by_text("Already chatting with us?")).to_have_count(0)
    field = widget.frame.locator("#address")
    expect(field).to_be_focused()
    field.press("Enter")
    expect(field).to_be_visible()  # an empty form doesn't close
    field.fill("ida@mail.example")
    field.press("Enter")
    expect(widget.frame.locator("#address-card")).to_contain_text("write to ida@mail.example")
    expect(field).to_be_hidden()
    user = widget.user
    windows.close()
    agent = staff.peer(windows, staff.hire("Anna"))

    def online():
        return str(agent.request("/api/online"))

    wait_until(lambda: user not in online(), "the customer is offline", state=online)
    agent.say("It left today.", to=user)
    wait_until(lambda: office.mails, "a mail", state=lambda: office.refused)
    _, opening, stopping = links_in(office.mails[0])
    has_shop_look(windows.page(stopping))
    page = windows.page(f"{opening.partition('/mail')[0]}/?site=shop")
    to_widget = page.get_by_role("link", name=f"Continue on {shop.origin.partition('//')[2]}")
    expect(to_widget).to_have_attribute("href", shop.origin)
    page.goto(opening)  # it replaces the empty conversation without a warning
    has_shop_look(page)
    page.get_by_label("Remember me on this device").check()
    page.get_by_role("button", name="Continue", exact=True).click()
    customer = CustomerPage(page)
    customer.sees("It left today.")
    has_shop_look(page)
    expect(page.get_by_role("link", name="Website")).to_have_attribute("href", shop.origin)
    expect(to_widget).to_be_hidden()
    customer.say("Thank you")
    customer.sees("Thank you")
    expect(page.locator("#address")).to_be_hidden()
    page.goto(shop.chat)  # a bookmark without the site
    has_shop_look(page)


def test_error_pages_have_the_sites_look(windows, running):
    shop, *_ = running
    windows.expect_outage()
    for path in ("/missing?site=shop", "/chat?site=shop&host=https://other.example"):
        has_shop_look(windows.page(shop.chat + path), re.compile(r"\w"))


def test_a_visitor_in_a_frame_is_asked_for_an_address(windows, running):
    """Safari may forget them within days, so the name from the site is not enough."""
    shop, *_ = running
    widget = write(windows, shop, 'zmqchat("identify", { name: "Lia" })')
    expect(widget.frame.locator("#address")).to_be_visible()
    widget = write(windows, shop, 'zmqchat("identify", { name: "Leo", email: "leo@example.com" })')
    expect(widget.frame.locator("#address-card")).to_contain_text("write to leo@example.com")
    expect(widget.frame.locator("#address")).to_be_hidden()


def test_queue_position_appears_only_while_an_agent_is_there(windows, running):
    shop, staff, _ = running
    widget = write(windows, shop)
    agent = staff.peer(windows, staff.hire("Ben"))
    expect(widget.frame.locator("#queue")).to_contain_text(re.compile("next|ahead"))
    agent.close()
    expect(widget.frame.locator("#availability")).to_have_text("We'll be back soon")
    expect(widget.frame.locator("#queue")).to_be_empty()


def test_without_mail_an_address_is_asked_but_nothing_is_promised(windows, staff):
    customer = windows.customer(staff.urls[0])
    customer.say("hello")
    page = customer.page
    page.locator("#address").fill("ida@work.example")
    page.locator("#follow-up").get_by_role("button", name="Save").click()
    expect(page.locator("#address-card")).to_contain_text("Our team may write to ida@work.example")
    expect(page.get_by_text("You'll find our answer here when you come back.")).to_be_visible()
    expect(page.locator("#address-thanks")).to_be_hidden()
    open_contact_form(page)
    page.locator("#reach-email").clear()
    page.locator("#reach-name").fill("ida@mail.example")  # the wrong field
    page.keyboard.press("Enter")
    expect(page.locator("#reach-saved")).to_have_text("Your address ida@mail.example is saved.")
    expect(page.locator("#who")).to_contain_text("Visitor")
    expect(page.locator("#who")).to_be_hidden()


def test_the_menu_changes_the_name_and_the_address(windows: Windows, mailing_staff: Staff) -> None:
    """Agents see the address from the conversation, the name, and any later change."""
    staff = mailing_staff
    customer = windows.customer(staff.urls[0])
    customer.say("anybody there?")
    customer.page.locator("#address").fill("mia@example.com")
    customer.page.locator("#address").press("Enter")
    expect(customer.page.locator("#address-card")).to_be_visible()
    address = customer.page.get_by_role("form", name="How to reach you").locator("[type=email]")
    customer.enter("Mia")
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.select("Mia")
    email = desk.page.locator("#customer-email")
    expect(email).to_have_text("mia@example.comNot verified · given by the customer")
    customer.page.reload()
    customer.sees("anybody there?")
    customer.open_contact_form()
    expect(customer.name).to_have_value("Mia")
    expect(address).to_have_value("mia@example.com")
    customer.name.fill("Mia M.")
    address.fill("m@example.com")
    address.press("Enter")
    expect(desk.selected).to_have_text("Mia M.")
    expect(email).to_contain_text("m@example.com")


def test_a_sites_own_question_is_the_only_one_and_can_be_dismissed(windows, running):
    """It does not return with the next message or a reload."""
    shop, *_ = running
    customer = CustomerPage(windows.page(f"{shop.chat}/?site=outlet"))
    form, notice = customer.page.locator("#reach"), customer.page.locator("#follow-up")
    customer.say("no names")
    expect(form).to_contain_text("Who is writing?")
    expect(notice).to_be_visible()
    expect(customer.page.locator("#address")).to_be_hidden()
    form.get_by_role("button", name="No, thanks").click()
    customer.say("please")
    customer.sees("please")
    expect(form).to_be_hidden()
    customer.page.reload()
    expect(notice).to_contain_text("You'll find our answer here")
    expect(form).to_be_hidden()
