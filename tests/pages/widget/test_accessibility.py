"""The widget with a keyboard, a screen reader or a phone."""

import pytest
from playwright.sync_api import Frame, Page, expect

from tests.support.browser.accessibility import (
    COLOR_RULES,
    TARGET_PX,
    finish_animations,
    is_visible_in_high_contrast,
    passes_axe,
)
from tests.support.browser.pages import PHONE_WIDTH_PX, Windows
from tests.support.browser.phones import LARGE_TEXT, TOUCH, ZOOMS, can_write
from tests.support.browser.sites import DENY_FRAMES, Website, Widget, open_page

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

SET_DARK = "(root, isDark) => root.toggleAttribute('dark', isDark)"
HAS_THREE_LINES = """(width) => innerWidth === width
    && document.querySelector(".log-frame").clientHeight
    >= 3 * parseFloat(getComputedStyle(document.querySelector(".message .text")).lineHeight)"""
# No test can press Android's Back. It requests the newest close watcher of the focused frame.
RECORD_WATCHER = """window.CloseWatcher = class extends CloseWatcher {
    constructor() { super(); window.watcher = this; }
    destroy() { super.destroy(); window.watcher = null; }
};"""


def passes_axe_in_both_themes(page: Page, *frames: Frame) -> None:
    for scheme, options in (("dark", {"runOnly": COLOR_RULES}), ("light", {})):
        page.emulate_media(color_scheme=scheme, reduced_motion="reduce")
        # The launcher reads the system's theme only at its start.
        page.locator("zmqchat-widget").evaluate(SET_DARK, scheme == "dark")
        for part in (page, *frames):
            part.wait_for_function(f"matchMedia('(prefers-color-scheme: {scheme})').matches")
            passes_axe(part, **options)


def test_focus_moves_into_the_chat_and_back(windows: Windows, shop: Website) -> None:
    """Opening focuses the chat and Escape leaves it, except during IME composition."""
    widget = open_page(windows, shop.origin + shop.page())
    page = widget.page
    widget.launcher.focus()
    page.keyboard.press("Enter")
    expect(widget.box).to_be_focused()
    page.keyboard.press("Escape")
    expect(widget.launcher).to_be_focused()
    expect(widget.launcher).to_have_attribute("aria-expanded", "false")
    page.keyboard.press("Enter")
    expect(widget.box).to_be_focused()
    widget.box.dispatch_event("keydown", {"key": "Escape", "isComposing": True})
    widget.say("still open")
    expect(widget.launcher).to_have_attribute("aria-expanded", "true")
    widget.frame.get_by_role("button", name="Close chat").click()
    expect(widget.launcher).to_be_focused()

    page.evaluate("() => { own.onclick = () => zmqchat('open'); }")
    page.locator("#own").click()
    expect(widget.box).to_be_focused()
    page.keyboard.press("Escape")
    expect(page.locator("#own")).to_be_focused()
    widget.call("open")
    expect(widget.box).to_be_focused()
    page.locator("#own").focus()
    widget.call("close")
    expect(page.locator("#own")).to_be_focused()  # the focus is not stolen


def test_chat_fits_a_phone_and_a_zoomed_window(windows: Windows, shop: Website, agent) -> None:
    """It leaves room for the keyboard, and for three lines of messages above the rating."""
    widget = open_page(windows, shop.origin + shop.page())
    page = widget.page
    page.set_viewport_size({"width": PHONE_WIDTH_PX, "height": 844})
    widget.launcher.click()
    widget.is_new()
    for height in (844, 420):
        page.set_viewport_size({"width": PHONE_WIDTH_PX, "height": height})
        page.wait_for_function(
            """(height) => {
                const frame = document.querySelector("zmqchat-widget").shadowRoot
                    .querySelector("iframe").getBoundingClientRect();
                return frame.x === 0 && frame.y === 0 && frame.width === innerWidth
                    && frame.height === height;
            }""",
            arg=height,
        )
        expect(widget.box).to_be_in_viewport()
        expect(widget.frame.get_by_role("button", name="Close chat")).to_be_in_viewport()
    expect(widget.launcher).to_be_hidden()

    widget.say("hello")
    agent.say("goodbye", to=widget.user)
    agent.mark_done(widget.user, "goodbye")
    widget.frame.locator("#rating-good").click()
    expect(widget.frame.locator("#rating-line")).to_be_visible()
    frame = widget.iframe.element_handle().content_frame()
    for width, height in ((320, 256), (683, 328)):  # 400 %, and 200 % on a small laptop
        page.set_viewport_size({"width": width, "height": height})
        frame.wait_for_function(HAS_THREE_LINES, arg=min(width, 400))
        expect(widget.box).to_be_in_viewport(ratio=1)


@pytest.mark.parametrize("kind", ZOOMS)
def test_chat_is_usable_on_a_phone_with_large_text(
    windows: Windows, shop: Website, kind: str
) -> None:
    """In portrait and landscape, with and without a keyboard, the frame has room to write.

    Android's Back then closes the chat from inside the frame.
    """
    windows.context = {"viewport": {"width": 844, "height": 390}, **TOUCH}
    script = DENY_FRAMES + RECORD_WATCHER + (LARGE_TEXT if kind == "text" else "")
    widget = open_page(windows, shop.origin + shop.page(), script=script)
    widget.launcher.tap()
    widget.is_new()
    finish_animations(widget.page)
    assert widget.iframe.bounding_box() == {"x": 0, "y": 0, "width": 844, "height": 390}
    can_write(widget.page, widget.frame, ZOOMS[kind])
    expect(widget.frame.get_by_role("button", name="Close chat")).to_be_in_viewport(ratio=1)

    frame = widget.iframe.element_handle().content_frame()
    for _ in ("a new frame", "a running frame"):
        frame.wait_for_function("() => window.watcher", polling=50)
        frame.evaluate("watcher.requestClose()")
        expect(widget.iframe).to_be_hidden()
        frame.wait_for_function("() => !window.watcher", polling=50)  # Back is the page's again
        widget.launcher.tap()


def test_widget_is_accessible(windows: Windows, shop: Website) -> None:
    """The page with the launcher, and the chat in its frame, on a screen and on a phone."""

    def prepare(page: Page) -> None:
        page.add_init_script(DENY_FRAMES)
        page.emulate_media(color_scheme="dark")

    page = windows.page(shop.origin + shop.page(), prepare=prepare)
    widget = Widget(page)
    expect(page.locator("zmqchat-widget")).to_have_attribute("dark", "")
    passes_axe_in_both_themes(page)
    widget.enter("Ute")
    widget.say("readable")
    expect(widget.status).to_contain_text("Connected")
    for width in (1280, PHONE_WIDTH_PX):
        page.set_viewport_size({"width": width, "height": 720})
        handle = widget.iframe.element_handle()
        frame = handle.content_frame() if handle else None
        assert frame is not None
        passes_axe_in_both_themes(page, frame)
        assert frame.evaluate("document.documentElement.scrollWidth <= innerWidth")
        targets = frame.locator("button:visible, input:visible, textarea:visible").all()
        boxes = [target.bounding_box() for target in targets]
        assert all(box and min(box["width"], box["height"]) >= TARGET_PX for box in boxes)
    is_visible_in_high_contrast(page, frame)
