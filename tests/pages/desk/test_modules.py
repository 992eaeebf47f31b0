"""Unit tests of the desk's modules that need a browser; tests/javascript/ has the others."""

import json

import pytest
from playwright.sync_api import Page

from tests.support.browser.modules import run

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_list_order_is_frozen_under_the_pointer(page: Page) -> None:
    """Removed rows stay and new rows are appended."""
    shown = run(
        page,
        "desk/lists/stable-order.js",
        """const panel = document.createElement("div");
        const freed = [];
        const order = new m.StableOrder(panel, () => freed.push("free"));
        let pointerType = "touch";
        const press = (type) => panel.dispatchEvent(new PointerEvent(type, { pointerType }));
        const states = [order.arrange(["bob", "cid"])];
        press("pointerdown");
        states.push(order.arrange(["ann", "cid", "bob"]), order.arrange(["ann", "cid"]));
        press("pointerleave");
        states.push([...freed], order.arrange(["ann", "cid"]));
        press("pointerdown");
        order.reset();
        states.push(order.arrange(["cid", "ann"]));
        pointerType = "mouse";
        for (const type of ["pointermove", "pointerdown", "pointerup"]) press(type);
        states.push(order.arrange(["ann"]));
        const { now } = performance;
        for (const later of [50_000, 100_000]) {
            performance.now = () => now.call(performance) + later;
            document.dispatchEvent(new KeyboardEvent("keydown"));
        }
        states.push(order.arrange(["ann"]));
        delete performance.now;
        press("pointerleave");
        return [...states, order.arrange(["ann"])];""",
    )
    assert shown == [
        ["bob", "cid"],
        ["bob", "cid", "ann"],
        ["bob", "cid", "ann"],
        ["free"],
        ["ann", "cid"],
        ["cid", "ann"],
        ["cid", "ann"],
        ["cid", "ann"],
        ["ann"],
    ]


@pytest.mark.parametrize(
    ("message", "language", "chosen"),
    [
        ("Hallo", "de-CH", "de"),
        ("Oi", "pt-BR", "pt-br"),
        ("Bonjour", "fr", "en"),
        ("Hello", "zh-CN", "en"),
        ("OK", "zh-CN", "zh"),
        ("li@example.com", "zh-CN", "zh"),
        ("你好", "zh-HK", "zh-tw"),
        ("返品", "ja", "ja"),
        ("Hei", "nb-NO", "no"),
        ("4711", "zh-CN", "zh"),
        ("你好", "", "zh"),
        ("注文について", "en", "ja"),
    ],
)
def test_language_of_a_saved_reply(page: Page, message: str, language: str, chosen: str) -> None:
    texts = {tag: tag for tag in ("de", "en", "ja", "no", "pt", "pt-br", "zh", "zh-tw")}
    arguments = json.dumps([texts, {"message": message, "language": language}])
    assert (
        run(page, "desk/writing/reply-language.js", f"return m.chooseLanguage(...{arguments});")
        == chosen
    )
