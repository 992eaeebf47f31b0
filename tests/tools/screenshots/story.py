"""The conversation in the screenshots: a shop, two of its visitors, and an agent."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from playwright.sync_api import Browser, BrowserContext, Page, expect

from tests.support.accounts import PASSWORD
from tests.support.browser.pages import open_contact_form
from tests.support.browser.sites import AGENT, Shop, Widget, shop_and_cluster
from zmqchat.protocol.client_events import Role

TALKS = {
    "zh": (
        [
            ("李雷", "请问这双鞋有 42 码吗？"),
            ("陈静", "收到的帐篷少了一根杆，怎么办？"),
            ("Olivia Brown", "Was I charged twice for order 4688?"),
            ("赵敏", "可以改收货地址吗？"),
        ],
        ("王芳", "您好，我的订单还没有发货，能帮我查一下吗？"),
        "老顾客。订单 4711 今天下午发出。",
        "您好！我马上为您查询，请稍等。",
        "好的，谢谢",
    ),
    "en": (
        [
            ("Mohammed", "Do you have these shoes in size 42?"),
            ("Chloé Dubois", "One pole of the tent is missing. What can I do?"),
            ("Olivia Brown", "Was I charged twice for order 4688?"),
            ("李雷", "可以改收货地址吗？"),
        ],
        ("Zoé", "Hello, my parcel has not come yet. Could you look where it is?"),
        "A regular of ours. Order 4711 leaves this afternoon.",
        "Hello! I am looking, one moment please.",
        "Thank you",
    ),
}


class Story:
    """All pages, in one language and one theme."""

    def __init__(
        self, browser: Browser, shop: Shop, urls: list[str], language: str, look: dict[str, Any]
    ) -> None:
        self._browser = browser
        self._shop = shop
        self._urls = urls
        self._talk = TALKS[language]
        self._context = {
            "locale": {"zh": "zh-CN", "en": "en-GB"}[language],
            "reduced_motion": "reduce",
            **look,
        }
        self._language = language

    def pictures(self) -> Iterator[tuple[str, Page]]:
        """Play the conversation, and yield each page to capture with its name."""
        others, (name, asks), note, answer, thanks = self._talk
        for other, text in others:
            self._visits(other, text)
        customer = self._visits(name, asks)
        desk = self._open(f"{self._urls[1]}/sign-in?next=%2Fdesk")
        yield "sign-in", desk
        desk.locator("#name").fill(AGENT)
        desk.locator("#password").fill(PASSWORD)
        desk.keyboard.press("Enter")
        desk.wait_for_url("**/desk")
        desk.locator("#waiting-panel .person").filter(has_text=name).click()
        desk.locator("#case-more").click()
        desk.locator(".action-menu button").first.click()  # take the conversation
        desk.locator("#note-mode").click()
        desk.locator("#note-text").fill(note)
        desk.locator("#note-add").click()
        expect(desk.locator("#note-text")).to_have_value("")
        self._says(desk, answer)
        expect(customer.locator(".message")).to_have_count(2)
        self._says(customer, thanks)
        expect(desk.locator("#log .message")).to_have_count(3)
        expect(customer.locator(".message .note").last).not_to_be_empty()
        yield "customer", customer
        yield "desk", desk
        yield "widget", self._on_the_site(name, asks)
        desk.goto(f"{self._urls[1]}/settings/website")
        desk.locator(".form-card").first.wait_for()
        if desk.locator("iframe").is_visible():  # narrow screens do not load the preview
            desk.frame_locator("iframe").locator("#log .aside").first.wait_for(state="attached")
        yield "settings", desk

    def _open(self, address: str) -> Page:
        context: BrowserContext = self._browser.new_context(**self._context)
        page = context.new_page()
        page.goto(address)
        return page

    def _visits(self, name: str, text: str) -> Page:
        page = self._open(f"{self._urls[0]}/")
        open_contact_form(page)
        page.locator("#reach-name").fill(name)
        page.keyboard.press("Enter")
        expect(page.locator("#reach")).to_be_hidden()
        self._says(page, text)
        return page

    def _says(self, page: Page, text: str) -> None:
        page.locator("#text").fill(text)
        page.locator("#composer button[type=submit]").click()
        expect(page.locator(".message[data-state=stored]").last).to_contain_text(text)

    def shop(self, look: str) -> Page:
        """Chat with a shop whose widget is themed by tag attributes."""
        name, text = self._talk[0][0]
        return self._on_the_site(name, text, look)

    def _on_the_site(self, name: str, text: str, look: str = "") -> Page:
        data = f'data-site="shop" data-lang="{self._language}" {look}'
        page = self._open(self._shop.origin + self._shop.page(data=data, lang=self._language))
        widget = Widget(page)
        widget.enter(name)
        widget.box.fill(text)
        widget.frame.locator("#composer button[type=submit]").click()
        expect(widget.frame.locator(".message[data-state=stored]")).to_have_count(1)
        return page


@contextlib.contextmanager
def stage(folder: Path) -> Iterator[tuple[Shop, list[str]]]:
    """Run a site's web server, and two nodes in accounts mode."""
    with shop_and_cluster(folder, role=Role.ADMIN) as (shop, cluster):
        yield shop, list(cluster.urls)
