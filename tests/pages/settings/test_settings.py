"""The website's settings, and how every settings form saves: errors, outages and conflicts."""

import re

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import (
    add_channel,
    box,
    click,
    enter,
    field,
    go_to,
    is_saved,
    open_as,
    stored,
    unfold,
)
from tests.support.browser.accessibility import is_accessible

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

LOGO = b'<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><circle r="9"/></svg>'


def test_input_survives_errors_outages_and_leaving(windows, start):
    page = open_as(windows, start(), "Greta", "/settings/website")
    enter(page, "Address", "www.wool,example")
    expect(field(page, "Address")).to_contain_text("Enter a website address")
    page.reload()
    click(page, "Save")
    click(page, "Use www.wool.example")
    expect(box(page, "Address")).to_have_value("https://www.wool.example")
    expect(field(page, "Address")).to_contain_text("Not seen there yet")

    page.get_by_text("Advanced").click()
    click(page, "Create the key")
    click(page, "Copy the key")
    key = page.locator(".advanced .form-panel pre").inner_text()
    page.get_by_role("main").get_by_role("link", name="Channels").click()
    add_channel(page, "Website")
    box(page, "Name of the other website").press("ControlOrMeta+V")
    expect(box(page, "Name of the other website")).to_have_value(key)
    click(page, "Cancel")

    go_to(page, "Appearance")
    expect(box(page, "Name")).to_be_visible()
    page.context.set_offline(True)
    enter(page, "Name", "Wool")
    expect(field(page, "Name")).to_contain_text("Not saved yet")
    page.context.set_offline(False)
    is_saved(page, "Name")

    with page.expect_file_chooser() as chooser:
        click(page, "Upload a logo")
    chooser.value.set_files({"name": "logo.svg", "mimeType": "image/svg+xml", "buffer": LOGO})
    is_saved(page, "Logo")

    box(page, "Greeting").fill("Hi there")
    go_to(page, "Opening hours")
    page.get_by_role("link", name="Write an away message").click()
    unfold(page, "Translate your texts into")
    field(page, "Translate your texts into").locator("select").select_option(label="German")
    click(page, "Add")
    page.keyboard.insert_text("Hallo")
    page.keyboard.press("Tab")
    is_saved(page, "Greeting")
    assert stored(page, "site", "shop")["look.greeting"] == {"en": "Hi there", "de": "Hallo"}
    is_accessible(page)


def test_a_site_from_the_file_is_locked_and_others_can_be_added(windows, start):
    staff = start(sites=[{"name": "shop", "look": {"name": "Wool"}}])
    page = open_as(windows, staff, "Greta", "/settings/appearance")
    expect(field(page, "Name")).to_contain_text("Set on the server")
    expect(box(page, "Name")).not_to_be_editable()
    go_to(page, "Channels")
    add_channel(page, "Website")
    enter(page, "Name of the other website", "Zoé's Café")
    is_accessible(page)
    click(page, "Add")
    expect(page.locator("pre").first).to_contain_text('data-site="zoes-cafe"')
    page.get_by_text("Advanced").click()
    click(page, "Delete the current website")
    click(page, "Delete")
    expect(page.locator(".channels h2")).to_have_text(["Website", "E-mail"])
    go_to(page, "Appearance")
    expect(box(page, "Name")).to_have_value("Wool")


def test_a_new_site_has_the_language_of_its_admin(windows, start):
    windows.context = {"locale": "de-DE"}
    page = open_as(windows, start(), "Greta", "/settings/appearance")
    expect(page.frame_locator(".preview-frame").locator("html")).to_have_attribute("lang", "de")
    enter(page, "Name", "Wolle")
    is_saved(page, "Name")
    assert stored(page, "site", "shop")["language"] == "de"


def test_stale_page_replaces_neither_a_new_key_nor_a_new_value(windows, start):
    staff = start(sites=[{"name": "shop"}])
    page, stale = (open_as(windows, staff, name, "/settings/website") for name in ("Greta", "Ole"))
    for window in (page, stale):
        window.get_by_text("Advanced").click()
    expect(stale.get_by_text("There is no key yet.")).to_be_visible()
    click(page, "Create the key")
    expect(page.get_by_role("button", name="Copy the key")).to_be_visible()
    click(stale, "Create the key")
    expect(stale.get_by_text("Another admin has just changed this.")).to_be_visible()
    expect(stale.get_by_role("button", name="Replace the key")).to_be_visible()

    for window in (page, stale):
        go_to(window, "Appearance")
        expect(box(window, "Name")).to_be_empty()
    enter(page, "Name", "Wool")
    is_saved(page, "Name")
    enter(stale, "Name", "Yarn")
    expect(field(stale, "Name")).to_contain_text(re.compile("Greta changed this.*Wool"))
    is_accessible(stale)
    click(stale, "Save mine")
    is_saved(stale, "Name")
    enter(page, "Name", "Felt")
    click(page, "Use theirs")
    expect(box(page, "Name")).to_have_value("Yarn")


UPLOAD_TRANSPARENT_JPG = """async () => {
    const { uploadPicture } = await import("/pages/shell/picture-upload.js");
    const canvas = new OffscreenCanvas(9, 9);
    const context = canvas.getContext("2d");
    const file = new File([await canvas.convertToBlob()], "logo.jpg", { type: "image/jpeg" });
    const stored = await fetch(await uploadPicture(file));
    context.drawImage(await createImageBitmap(await stored.blob()), 0, 0);
    return [...context.getImageData(4, 4, 1, 1).data];
}"""


def test_transparent_png_named_jpg_stays_transparent(windows, start):
    page = open_as(windows, start(), "Greta", "/settings/website")
    assert page.evaluate(UPLOAD_TRANSPARENT_JPG) == [0, 0, 0, 0]
