"""The cards of the language model and the shop."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import box, click, confirm, enter, fits_a_phone, open_as, stored
from tests.support.language_models.mock import MockModel
from tests.support.order_server import order_server

pytestmark = [pytest.mark.browser, pytest.mark.cluster, pytest.mark.long]

PATH = "/settings/integrations"


def test_a_model_that_cuts_long_texts_is_connected_and_disconnected(windows, start):
    with MockModel(context=1024, cuts=True, key="sesame") as model:
        page = open_as(windows, start(assist={"internal": True}), "Greta", PATH)
        card = page.locator("#assist")
        click(card, "Set up")
        page.keyboard.type(model.config["url"])
        enter(page, "Model name", model.config["model"])
        expect(card.locator(".form-panel")).to_contain_text("127.0.0.1")
        click(card, "Save and test")
        expect(card).to_contain_text("The API key is missing or was refused")
        box(page, "Daily limit").fill("50")
        box(page, "API key").fill("sesame")
        click(card, "Save and test")
        expect(card).to_contain_text("The model responds")
        expect(card.locator(".health")).to_contain_text("Working")
        assert stored(page, "assist")["daily_limit"] == 50
        fits_a_phone(page)
        page.reload()
        expect(card).to_contain_text("This server cuts long texts")
        expect(card).to_contain_text("OLLAMA_CONTEXT_LENGTH")

        model.hang()
        click(card, "Save and test")
        click(card, "Cancel")
        expect(card.get_by_role("button", name="Save and test")).to_be_focused()
        confirm(page, "Disconnect")
        expect(card.get_by_role("button", name="Set up")).to_be_focused()
        expect(card.locator(".health")).to_be_hidden()
        assert stored(page, "assist")["url"] is None


def test_a_local_address_is_refused_with_the_key_that_allows_it(windows, start):
    with MockModel() as server:
        page = open_as(windows, start(), "Greta", PATH)
        for section in ("assist", "orders"):
            card = page.locator(f"#{section}")
            click(card, "Set up")
            page.keyboard.type(server.config["url"] + "\n")
            expect(card).to_contain_text(f"{section}: {{internal: true}}")
            assert stored(page, section)["url"] is None


def test_a_shop_gets_a_key_and_is_tested_with_an_address(windows, start, tmp_path):
    with order_server(tmp_path) as shop:
        page = open_as(windows, start(orders={"internal": True}), "Greta", PATH)
        card = page.locator("#orders")
        click(card, "Set up")
        page.keyboard.type(shop.url + "\n")
        click(card, "Create the key")
        key = card.locator(".form-code").inner_text()
        enter(page, "A customer's e-mail address, for the test", "ana@example.com")
        click(card, "Save and test")
        expect(card.locator(".delivery")).to_contain_text("401 Unauthorized; check that the shop")
        expect(card.locator(".health")).to_contain_text("401")
        expect(card.locator(".health")).to_be_hidden()
        shop.secret = key
        click(card, "Save and test")
        expect(card).to_contain_text("Status: Shipped")
        expect(card.locator(".health")).to_contain_text("Working")
        assert "ana@example.com" in str(shop.requests[-1])
        fits_a_phone(page)

        card.get_by_label("Address", exact=True).fill(shop.url + "/new")
        page.keyboard.press("Enter")
        expect(card).not_to_contain_text(key)
        click(card, "Save and test")
        expect(card).to_contain_text("Create the key first")
