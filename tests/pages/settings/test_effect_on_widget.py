"""Settings that an admin saves on one node, as a visitor of the site sees them on another."""

import pytest
from playwright.sync_api import expect

from tests.support.accounts import PASSWORD
from tests.support.browser.accessibility import passes_axe
from tests.support.browser.sites import AGENT, Widget
from tests.support.processes import wait_until

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_settings_apply_at_the_next_page_view(windows, admin_shop):
    shop, _ = admin_shop
    admin, api = windows.page("about:blank").request, f"{shop.nodes[1]}/api"
    account = {"name": AGENT, "password": PASSWORD}
    headers = {"X-XSRF-Token": admin.post(f"{api}/sign-in", data=account).json()["data"]["xsrf"]}

    def script():
        return admin.get(f"{shop.chat}/widget.js").text()

    def sightings():
        return admin.get(f"{api}/sites/shop/status").json()["data"]["sightings"]

    def save(name, changes):
        body = {"changes": {"look.name": name, **changes}}
        assert admin.post(f"{api}/settings/site/shop", data=body, headers=headers).ok
        wait_until(lambda: name in script(), "the new name", state=script)

    def visit():
        widget = Widget(windows.page(address))
        widget.launcher.click()
        return widget

    address = shop.origin + shop.page(lang="de-AT")
    cached = script()
    save(
        "First name",
        {
            "look.colour": "#063",
            "look.greeting": {"en": "Hello", "de": "Servus"},
            "away_message": {"en": "Gone fishing"},
            "contact.question": {"de": "Wer schreibt?"},
            "contact.ask": "required",
            "contact.when": "before",
        },
    )

    def use_cached(page):
        page.route("**/widget.js", lambda route: route.fulfill(body=cached))

    widget = Widget(windows.page(address, prepare=use_cached))
    expect(widget.launcher).to_have_css("background-color", "rgb(0, 102, 51)")
    wait_until(sightings, "a sighting", state=sightings)
    assert [sighting["origin"] for sighting in sightings()] == [shop.origin]

    widget.launcher.click()
    expect(widget.frame.locator(".aside")).to_have_text(["Servus", "Gone fishing"])
    expect(widget.frame.get_by_text("Wer schreibt?")).to_be_visible()
    expect(widget.name).to_be_focused()
    passes_axe(widget.page.frames[1])
    answer_required_question(widget)
    widget.say("hello")
    widget.page.reload()
    widget.say("not asked again")

    save("Second name", {"contact.when": "after"})
    widget = visit()
    widget.say("hello")
    answer_required_question(widget)

    save("Third name", {"contact.ask": "off"})
    widget = visit()
    widget.say("hello")
    expect(widget.name).to_be_hidden()


def answer_required_question(widget):
    email = widget.frame.locator("#reach-email")
    widget.name.fill("Resi")
    widget.name.press("Enter")
    expect(email).to_be_focused()
    expect(widget.box).to_be_hidden()
    expect(widget.frame.locator("#reach-skip")).to_be_hidden()
    email.fill("resi@shop.example")
    email.press("Enter")
    expect(widget.box).to_be_focused()
