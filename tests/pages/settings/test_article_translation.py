"""The language model fills in another language of an article."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import click, fits_a_phone, open_as
from tests.support.language_models.mock import MockModel
from tests.support.processes import wait_until

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

TRANSLATE = "Translate with AI"
ORIGINAL, TRANSLATION = "Hello {first name}, you have 30 days.", "Hallo, Sie haben 60 Tage."


def add_german(page):
    click(page, "Another language…")
    page.get_by_label("Another language").select_option("de")
    click(page, "Add")


def write_original(page):
    click(page, "New")
    page.get_by_label("Title").fill("Refunds")
    page.get_by_label("Reply in English").fill(ORIGINAL)
    add_german(page)


def test_there_is_no_button_without_a_model(windows, staff):
    page = open_as(windows, staff, "Greta", "/settings/replies")
    write_original(page)
    expect(page.locator(".reply-original")).to_be_visible()
    expect(page.get_by_text(TRANSLATE)).to_be_hidden()


def test_a_translation_can_fail_or_be_cancelled_and_keeps_what_was_typed(windows, start):
    with MockModel() as model:
        staff = start(assist=model.config)
        page = open_as(windows, staff, "Greta", "/settings/integrations")
        click(page, "Save and test")
        expect(page.get_by_text("The model responds")).to_be_visible()
        page.goto(f"{staff.urls[0]}/settings/replies")
        write_original(page)
        model.reply = ""
        click(page, TRANSLATE)
        expect(page.get_by_text("answer was unusable")).to_be_visible()

        model.reply = lambda body: "Erstattung" if "Refunds" in str(body) else TRANSLATION
        model.hang()
        for button in ("Cancel", "English"):
            click(page, TRANSLATE)
            wait_until(lambda: model.hanging, "the request", state=lambda: model.prompts)
            click(page, button)
            wait_until(lambda: not model.hanging, "its end", state=lambda: model.prompts)
        expect(page.get_by_label("Reply in English")).to_have_value(ORIGINAL)

        add_german(page)
        click(page, TRANSLATE)
        german = page.get_by_label("Reply in German")
        german.fill("Guten")
        model.release()
        expect(page.get_by_text("Differs from the original")).to_contain_text("60 · {first name}")
        page.keyboard.type(" Tag")
        fits_a_phone(page)
        expect(german).to_have_value(f"Guten Tag\n\n{TRANSLATION}")

        model.reply = "Hallo, es bleiben 30 Tage."
        click(page, TRANSLATE)
        expect(german).to_have_value(f"Guten Tag\n\n{model.reply}")
        click(page, "English")
        click(page, "German")
        expect(german).to_have_value(f"Guten Tag\n\n{model.reply}")
        expect(page.get_by_label("Title")).to_have_value("Erstattung")
