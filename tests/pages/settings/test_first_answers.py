"""First answers in the card of the language model."""

import pytest
from playwright.sync_api import expect

from tests.features.first_answers.examinee import perfect, picking
from tests.features.help_centre.shop import RETURNS, publish
from tests.pages.settings.forms import box, click, fits_a_phone, open_as, stored
from tests.support.language_models.mock import MockModel

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]


def test_an_owner_tries_first_answers_and_turns_them_on(windows, start):
    with MockModel() as model:
        staff = start(assist=model.config, sites=[{"name": "wool"}])
        page = open_as(windows, staff, "Greta", "/settings/integrations")
        part = page.locator(".first-answers")
        expect(part).to_contain_text(f"{model.server_port} without an agent's request")
        expect(part).to_contain_text("No article is published")
        part.get_by_text("Try it first").click()
        box(page, "A customer's question").fill("Can I return yarn?")
        page.keyboard.press("Enter")
        expect(part.get_by_text("No article is published")).to_have_count(2)
        with staff.transactions() as transactions:
            publish(transactions, "Returns", {"en": RETURNS})
        expect(part).not_to_contain_text("No article is published")

        model.reply = picking("unused yarn")
        box(page, "A customer's question").fill("Can I return <b>yarn</b>?")
        page.keyboard.press("Enter")
        results = part.locator("details:last-child li:has(> .trial-question)")
        expect(results).to_contain_text("Can I return <b>yarn</b>?")
        expect(results.locator(".formatted")).to_contain_text("back within 30 days.")
        expect(results.get_by_role("link", name="Returns")).to_be_visible()
        fits_a_phone(page)

        for name, text in (("Ana", "Do you sell tents?"), ("Ben", "Is my order lost?")):
            windows.named_customer(staff.urls[0], name, text)
        model.reply = "none"
        model.hang()
        click(page, "Try the last 20 chats")
        expect(part).to_contain_text("Asking the model: 1 of 2")
        click(part, "Cancel")
        expect(part).not_to_contain_text("Asking the model")
        model.release()
        click(page, "Try the last 20 chats")
        expect(part).to_contain_text("Questions tried: 2. With an answer: 0.")
        expect(results).to_contain_text(["Is my order lost?", "Do you sell tents?"])
        expect(results.first).to_contain_text("Goes to a person")

        model.reply = "1"
        page.get_by_label("Answer automatically").select_option(label="Always")
        expect(part).to_contain_text("The model failed the exam")
        assert stored(page, "assist")["first_answers"] == "always"
        part.get_by_text("Exam questions that it got wrong").click()
        expect(part.get_by_text("The model's choice").first).to_be_visible()
        model.reply = perfect
        click(page, "Repeat the exam")
        expect(part).to_contain_text("First answers are on")
        model.response = 500, {}
        click(page.locator("#assist"), "Save and test")
        expect(page.locator("#assist .health")).to_contain_text("Not working")
        expect(part).not_to_contain_text("First answers are on")
