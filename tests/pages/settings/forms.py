"""Opens the settings pages, and fills in their forms."""

from pathlib import Path

from playwright.sync_api import expect

from tests.support import browser
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.phones import SMALL_PHONE
from zmqchat.protocol.client_events import Role

FIND_DEFECTS = Path(browser.__file__).with_name("layout.js").read_text(encoding="utf-8")
# "Saved" fades, so a slow test could miss it.
MARK_SAVED = """new MutationObserver((changes) => changes.forEach(({ target }) => {
    if (target.dataset.state === "saved") target.dataset.wasSaved = "yes";
})).observe(document, { subtree: true, attributeFilter: ["data-state"] })"""


def open_as(windows, staff, name, path):
    """Open a page as a new admin with this name."""

    def prepare(page):
        page.add_init_script(MARK_SAVED)
        page.on("dialog", lambda dialog: dialog.accept())

    return staff.page(windows, staff.hire(name, role=Role.ADMIN), path, prepare=prepare)


def field(page, label):
    text = page.locator(".field-label").and_(page.get_by_text(label, exact=True))
    return text.locator("..")


def box(page, label):
    return field(page, label).locator("input, textarea").first


def enter(page, label, text):
    box(page, label).fill(text)
    box(page, label).blur()


def is_saved(page, label):
    expect(field(page, label)).to_have_attribute("data-was-saved", "yes")


def click(page, name):
    page.get_by_role("button", name=name, exact=True).click()


def add_channel(page, name):
    click(page, "Add a channel")
    page.get_by_role("menuitem", name=name).click()


def confirm(page, name):
    click(page, name)
    page.get_by_role("dialog").get_by_role("button", name=name).click()


def fits_a_phone(page):
    size = page.viewport_size
    page.set_viewport_size(SMALL_PHONE)
    is_accessible(page)
    assert not page.evaluate(FIND_DEFECTS)
    page.set_viewport_size(size)


def go_to(page, name):
    page.locator("#settings-nav").get_by_role("link", name=name).click()
    expect(page.locator("h1")).to_have_text(name)


def unfold(page, label):
    """Open the folded section that holds a field."""
    field(page, label).locator("xpath=ancestor::details/summary").click()


def stored(page, section, item="-"):
    cards = page.evaluate("fetch('/api/settings').then((answer) => answer.json())")["data"]["cards"]
    return next(one["values"] for one in cards if (one["section"], one["item"]) == (section, item))


def submit_messenger(page, label, text):
    expect(page.locator("#messenger-test button")).to_be_enabled()
    box(page, label).fill(text)
    box(page, label).press("Enter")
