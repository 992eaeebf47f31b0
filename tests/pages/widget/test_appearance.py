"""The widget's language, colours and position."""

import re

import pytest
import webcolors
from playwright.sync_api import BrowserContext, expect

from tests.support.browser.accessibility import passes_axe
from tests.support.browser.pages import Windows
from tests.support.browser.sites import Website, Widget, open_page

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_texts_are_decoded_on_a_page_without_a_charset(windows: Windows, shop: Website) -> None:
    """The script declares its encoding, or the browser would assume Latin-1 like the page."""
    tag = f'<script src="{shop.chat}/widget.js" data-site="shop"></script>'
    widget = open_page(windows, shop.origin + shop.put(f'<html lang="zh"><body>{tag}'))
    expect(widget.launcher).to_have_attribute("aria-label", re.compile("[一-龥]"))


def test_language_precedence_is_tag_then_page_then_browser(windows: Windows, shop: Website) -> None:
    chinese, english = ("打开对话", "发送", "关闭对话"), ("Open chat", "Send", "Close chat")
    widget = open_page(windows, shop.origin + shop.page())
    for data, lang, (label, *buttons) in (
        ('data-lang="zh"', "en", chinese),
        ('data-lang="en-GB"', "zh", english),
        ("", "zh-CN", chinese),
        ("", "tlh", english),
    ):
        case = f"tag: {data}, page: {lang}"
        widget.page.goto(shop.origin + shop.page(data=f'data-site="shop" {data}', lang=lang))
        expect(widget.launcher, case).to_have_attribute("aria-label", label)
        widget.launcher.click()
        for name in buttons:
            expect(widget.frame.get_by_role("button", name=name), case).to_be_visible()
        widget.launcher.click()


def test_only_css_variables_affect_the_launcher(windows: Windows, shop: Website) -> None:
    widget = open_page(windows, shop.origin + shop.page())
    expect(widget.launcher).to_be_visible()
    before = widget.launcher.bounding_box()
    widget.page.evaluate(
        """() => {
            const sheet = new CSSStyleSheet();
            sheet.replaceSync("* { display: none !important; font-size: 50px !important; }"
                + "html, body, zmqchat-widget { display: block !important; opacity: 0.1; }");
            document.adoptedStyleSheets = [sheet];
        }"""
    )
    expect(widget.launcher).to_be_visible()
    assert widget.launcher.bounding_box() == before

    widget.page.evaluate(
        """() => document.adoptedStyleSheets[0].replaceSync(
            ":root { --zmqchat-offset-x: 30px; --zmqchat-offset-y: 200px }")"""
    )
    moved = {**before, "x": before["x"] - 30, "y": before["y"] - 200}
    assert widget.launcher.bounding_box() == moved
    widget.page.emulate_media(reduced_motion="reduce")
    widget.launcher.click()
    widget.is_new()
    panel = widget.iframe.bounding_box()
    assert 0 < panel["y"] < moved["y"] - panel["height"]
    assert panel["x"] + panel["width"] == moved["x"] + moved["width"]
    phone = {"width": 360, "height": 640}
    widget.page.set_viewport_size(phone)
    expect(widget.iframe).to_have_css("height", "640px")
    assert widget.iframe.bounding_box() == {"x": 0, "y": 0, **phone}


LOOK = 'data-colour="#ffd400" data-name="Alpine Shop" data-greeting="Hi there!" data-theme="dark"'


def test_tag_attributes_set_the_appearance(windows: Windows, shop: Website) -> None:
    """Tag attributes set colour, name, greeting, corner and theme; everything stays readable."""
    data = f'data-site="shop" data-position="left" {LOOK}'
    widget = open_page(windows, shop.origin + shop.page(data=data))
    widget.enter("Lara")
    expect(widget.frame.get_by_role("heading", name="Alpine Shop")).to_be_visible()
    expect(widget.frame.get_by_text("Hi there!")).to_be_visible()
    head = widget.frame.locator(".head")
    expect(head).to_have_css("background-color", "rgb(255, 212, 0)")
    expect(head).to_have_css("color", "rgb(0, 0, 0)")
    expect(widget.frame.locator("body")).to_have_css("color-scheme", "dark")
    box = widget.launcher.bounding_box()
    assert box is not None
    assert box["x"] < 100
    handle = widget.iframe.element_handle()
    frame = handle.content_frame() if handle else None
    assert frame is not None
    for part in (widget.page, frame):
        passes_axe(part)


# The minimum contrast of each colour, both as a background and as text.
MIN_CONTRAST = """async (colours) => {
    const { contrast, palette, parseHex } = await import("/pages/customer/appearance.js");
    const grounds = [[241, 242, 245], [27, 29, 35]];
    const read = (text, name) =>
        text.match(`--${name}:rgb\\\\((.*?)\\\\)`)[1].split(" ").map(Number);
    return Math.min(...colours.flatMap((colour) => grounds.flatMap((ground) => {
        const made = palette(parseHex(colour), ground);
        const between = (left, right) => contrast(read(made, left), read(made, right));
        return [
            between("head", "on-head"), between("own-waiting", "on-own"),
            between("accent-text", "accent-soft"), contrast(read(made, "accent-text"), ground),
        ];
    })));
}"""


def test_every_colour_is_readable(windows: Windows, nodes: list[str]) -> None:
    steps = range(0, 256, 51)
    colours = [f"#{r:02x}{g:02x}{b:02x}" for r in steps for g in steps for b in steps]
    page = windows.customer(nodes[0]).page
    assert page.evaluate(MIN_CONTRAST, colours) >= 4.5


def test_look_page_previews_the_chat_and_builds_the_tag(windows: Windows, urls: list[str]) -> None:
    """The preview chat and the generated tag both follow the form."""
    page = windows.page(f"{urls[0]}/look")
    widget = Widget(page)
    expect(widget.frame.get_by_role("heading", name="Chat with us")).to_be_visible()
    page.get_by_label("Title").fill("Alpine Shop")
    page.get_by_label("Colour").fill("#0b6e4f")
    page.get_by_label("Corner").focus()
    page.get_by_label("Corner").select_option("Bottom left")
    expect(widget.frame.get_by_role("heading", name="Alpine Shop")).to_be_visible()
    expect(widget.frame.locator(".head")).to_have_css("background-color", "rgb(11, 110, 79)")
    expect(page.get_by_label("Corner")).to_be_focused()
    tag = page.locator("#tag")
    expect(tag).to_contain_text('data-position="left"')
    expect(tag).to_contain_text('data-title="on"')
    for part in ('data-site="shop"', 'data-name="Alpine Shop"', 'data-colour="#0b6e4f"'):
        expect(tag).to_contain_text(part)
    passes_axe(page)

    page.evaluate("delete Navigator.prototype.clipboard")  # as over plain HTTP
    page.locator("#copy").click()
    expect(page.locator("#copied")).not_to_be_empty()


COLOUR = "root => getComputedStyle(root).getPropertyValue('--colour')"


def test_settings_are_parsed_leniently(context: BrowserContext, shop: Website) -> None:
    """Unambiguous spellings are accepted; others keep the site's value and log to the console."""
    page = context.new_page()
    warnings: list[str] = []
    page.on("console", lambda message: warnings.append(message.text))
    root = page.locator("zmqchat-widget")

    def colour(data: str) -> str:
        page.goto(shop.origin + shop.page(data=f'data-site=" Shop " {data}'))
        root.wait_for(state="attached")
        return str(root.evaluate(COLOUR))

    assert colour('data-colour="#FFF"') == "#ffffff"
    assert colour('data-colour=" 2f6b3a" data-position="Left" data-theme="Dark"') == "#2f6b3a"
    expect(root).to_have_attribute("position", "left")
    expect(root).to_have_attribute("dark", "")
    assert colour('data-color="Green"') == "#008000"
    assert warnings == []
    own = colour("")
    assert colour('data-colour="greenish" data-position="middle" data-title="Online"') == own
    expect(root).to_have_attribute("position", "right")
    assert [warning.split(" is")[0] for warning in warnings] == [
        'zmqchat: data-colour="greenish"',
        'zmqchat: data-position="middle"',
        'zmqchat: data-title="Online"',
    ]


def test_colour_names_match_the_configuration(windows: Windows, shop: Website) -> None:
    """The tag accepts every name that nodes.yaml accepts, for the same colour."""
    names = webcolors.names()
    page = open_page(windows, shop.origin + shop.page()).page
    page.locator("zmqchat-widget").wait_for(state="attached")
    found = page.evaluate(
        """(names) => names.map((name) => {
            zmqchat("boot", { colour: name });
            return document.querySelector("zmqchat-widget").style.getPropertyValue("--colour");
        })""",
        names,
    )
    assert found == [webcolors.name_to_hex(name) for name in names]
