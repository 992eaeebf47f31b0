"""Phone screens, and their on-screen keyboard."""

from typing import Any

from playwright.sync_api import FrameLocator, Page, ViewportSize, expect

from tests.support.browser.pages import PHONE_WIDTH_PX

PHONE: ViewportSize = {"width": PHONE_WIDTH_PX, "height": 760}
PHONE_WITH_KEYBOARD: ViewportSize = {"width": PHONE_WIDTH_PX, "height": 420}
SMALL_PHONE: ViewportSize = {"width": 360, "height": 640}
TOUCH: dict[str, Any] = {"has_touch": True, "is_mobile": True}
# Simulates a keyboard that overlays the page without resizing the window.
OVERLAY = """class Visible extends EventTarget {
    scale = 1;
    height = innerHeight;
    offsetTop = 0;
    cover(px) {
        this.height = innerHeight - px;
        this.offsetTop = px / 2;
        this.dispatchEvent(new Event("resize"));
    }
}
const visible = new Visible();
Object.defineProperty(window, "visualViewport", { value: visible });"""


def overlay_keyboard(page: Page) -> None:
    """Make the keyboard overlay a page."""
    page.add_init_script(OVERLAY)


# Text at 200 % by phone settings, and the equivalent space under browser zoom.
LARGE_TEXT = """const sheet = new CSSStyleSheet();
sheet.replaceSync(":root { font-size: 200% !important }");
document.adoptedStyleSheets = [sheet];"""
ZOOMS = {"text": 1, "zoom": 2}
SCREENS = ((360, 640), (360, 360), (640, 360), (640, 180))  # both orientations, keyboard or not
VISIBLE_LOG = """(log) => {
    const { top, bottom } = log.getBoundingClientRect();
    return (bottom - top) / parseFloat(getComputedStyle(log).fontSize);
}"""


def can_write(page: Page, chat: Page | FrameLocator, zoom: int) -> None:
    """Read, write, choose a file and send on each small screen."""
    for width, height in SCREENS:
        page.set_viewport_size({"width": width // zoom, "height": height // zoom})
        field, send = chat.locator("#text"), chat.locator("#composer [type=submit]")
        field.fill(f"at {width} x {height}")
        for part in (field, send, chat.locator("#attach"), chat.locator("#settings-button")):
            expect(part).to_be_in_viewport(ratio=1)
        box = field.bounding_box()
        assert box is not None
        assert box["width"] > 0.45 * width / zoom
        assert chat.locator("#log").evaluate(VISIBLE_LOG) > 2
        send.tap()
        sent = chat.locator(".message", has_text=f"at {width} x {height}")
        expect(sent).to_have_attribute("data-state", "stored")
        expect(sent.or_(chat.locator(".aside, #follow-up:visible")).last).to_be_in_viewport()


def fits(page: Page) -> None:
    """Assert that nothing overflows horizontally and the text box is visible."""
    assert page.evaluate("document.documentElement.scrollWidth") == page.viewport_size["width"]  # type: ignore[index]
    assert page.locator("#log").evaluate("log => log.scrollWidth - log.clientWidth") == 0
    expect(page.locator("#text")).to_be_in_viewport(ratio=1)
