"""Translations: every text of the pages comes from a catalogue."""

import re
from html.parser import HTMLParser
from itertools import count, takewhile

import pytest
from playwright.sync_api import expect

from tests.pages.templates import HTML, PAGES
from tests.support.browser.marked_texts import OWN_NAMES, UNMARKED, is_time, mark_words
from tests.support.browser.pages import Windows
from tests.support.browser.staff import Staff
from zmqchat.errors import CloseCode, ErrorCode, may_reconnect
from zmqchat.features.installed import FEATURES
from zmqchat.i18n.catalogues import read_catalogue
from zmqchat.web.assets.bundle import PAGE_CATALOGUES, page_script
from zmqchat.web.assets.static import version

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

MESSENGER_KINDS = [one.messenger.kind for one in FEATURES if hasattr(one, "messenger")]
KEY = re.compile(r'"([a-z]\w*\.\w+)"')
WIDGET = [*PAGES.glob("widget/*.js")]  # has its own catalogue
SAMPLES = PAGES / "settings/website/code-samples.js"  # source code, the same in every language
GRAMMAR = PAGES / "desk/writing/nameless.js"  # honorifics in the language of a saved reply
EMOJI = PAGES / "desk/writing/emoji.js"  # names to type after a colon, English in every language
# No page loads the JavaScript client's public class, and its messages are for developers.
LIBRARY = [PAGES / "client/client.js", *PAGES.glob("client/public/*.js")]
SCRIPTS = sorted(set(PAGES.rglob("*.js")) - {*WIDGET, *LIBRARY, SAMPLES, GRAMMAR, EMOJI})
COMMENT = re.compile(r"/\*.*?\*/|(?<![:\"'])//[^\n]*", re.DOTALL)
TECHNICAL = {
    *("{first name}", "{first name|…}"),  # placeholders in saved replies
    "(prefers-color-scheme: dark)",
    "(pointer: coarse)",
    "(pointer: fine) and (min-width: 641px)",
    "(max-width: 640px) and (pointer: coarse)",
    *("button, a", "button:enabled, a", "${Math.max(end, MARGIN_PX)}px"),
    *(".app-header a", "#text, .edit-dialog textarea", ":scope > :not(bdo, font)"),
    ":is(input, button):not([hidden])",
    "label, input, button",
    "strong, button",
    "#log, body",
    *("input, textarea", ".undo, .action-result button", ".held, #scheduled li"),
    "not all",
    "${section}: {internal: true}",  # a line of nodes.yaml
    *("state-line health", "form-stack test-result"),
    *("quiet more", "unseen announcer"),
    *("quiet letter-menu", "message letter", "doubt in-panel", "file-chip refused-file"),
    "allow-same-origin allow-popups allow-popups-to-escape-sandbox allow-modals",
    "?${new URLSearchParams(named)}",
    "noopener noreferrer nofollow",
    "<script async ${attributeText}></script>",
}
# Character tables, styles and icons.
CODE = re.compile(r"^(?:\S=\S+ ?)+$|^:root\{|^<svg ")
LITERAL = re.compile(r'"((?:[^"\\\n]|\\.)*)"|`((?:[^`\\]|\\.)*)`')
# Error messages are for the console; pages show translated texts instead.
THROWN = re.compile(
    r"(?:new (?:Error|RangeError|Refused|ProxyRefused|Unreachable|Limited)\()[^;]*;", re.DOTALL
)
VISIBLE = re.compile(r"[^\W\d_]{2,}[,.:;!?…]* [^\W\d_]+|[\u3000-\u9fff]|^[A-Z][a-z]+[.…]$")


def keys_in(catalogues) -> list[str]:
    return [key for name in catalogues for key in read_catalogue("en", name or "common")]


def test_the_widget_uses_exactly_its_phrases() -> None:
    code = "".join(path.read_text(encoding="utf-8") for path in WIDGET)
    used = set(re.findall(r'(?:\btexts\.|\btexts\[error \|\| "|\bfail\(")(\w+)', code))
    assert {f"widget.{name}" for name in used - {"lang", "dir"}} == set(keys_in(["widget"]))


def test_every_error_and_terminal_close_code_is_translated() -> None:
    keys = set(keys_in(["common", "settings"]))
    assert {f"refused.{code}" for code in ErrorCode} <= keys
    assert {f"closed.{int(code)}" for code in CloseCode if not may_reconnect(code)} <= keys


def messenger_steps(kind, stage: str, keys) -> list[str]:
    return [*takewhile(keys.__contains__, (f"{kind.name}.{stage}_{n}" for n in count(1)))]


def messenger_keys(kind, keys) -> set[str]:
    names = ["about", "guide_1", *(field.name for field in kind.fields)]
    steps = messenger_steps(kind, "guide", keys) + messenger_steps(kind, "finish", keys)
    return {*steps, *(f"{kind.name}.{name}" for name in names)}


@pytest.mark.parametrize("kind", MESSENGER_KINDS, ids=lambda kind: kind.name)
def test_a_messenger_has_its_texts_and_shows_each_generated_secret(kind) -> None:
    texts = read_catalogue("en", "settings")
    assert messenger_keys(kind, texts) <= set(texts)
    steps = " ".join(texts[key] for key in messenger_steps(kind, "finish", texts))
    shown = set(re.findall(r"\{(\w+)\}", steps))
    generated = {field.name for field in kind.fields if field.random_chars}
    assert shown - {"id", "public_url", "hook_url"} == generated
    assert ("hook_url" in shown) == kind.has_hook


def test_every_phrase_is_used() -> None:
    """There are no missing and no unused keys."""
    asked = set()
    html = "\n".join(HTML.values())
    for text in (
        html,
        *(path.read_text("utf-8") for path in (*SCRIPTS, PAGES / "ui/templates/base.html")),
    ):
        asked |= set(KEY.findall(text))
    keys = set(keys_in(PAGE_CATALOGUES))
    assert sorted(keys) == sorted(keys_in(PAGE_CATALOGUES))  # no duplicates
    assert set(re.findall(r'data-i18n[\w-]*="(.*?)"', html)) <= keys
    composed = {key for key in keys if key.startswith(("refused.", "closed.", "invalid."))}
    for kind in MESSENGER_KINDS:
        composed |= messenger_keys(kind, keys) | {f"{kind.name}.{f.name}_hint" for f in kind.fields}
    composed |= {key for key in keys if ".problem_" in key}
    assert keys - asked - composed == {"entry.note"}  # transcripts share the desk's entry texts


@pytest.mark.parametrize("page", HTML)
def test_page_loads_the_catalogues_that_it_uses(page: str) -> None:
    scripts = page_script(page, version()).decode()
    used = set(KEY.findall(HTML[page] + scripts)).intersection(keys_in(PAGE_CATALOGUES))
    assert used
    assert used <= set(keys_in(re.findall(r"/i18n/(\w*)-?en\.js", HTML[page])))


class Texts(HTMLParser):
    """Collects the hard-coded text of an HTML file."""

    def __init__(self) -> None:
        super().__init__()
        self.found: list[str] = []
        self._silent = 0

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Record user-visible attributes."""
        if tag == "noscript":
            self._silent += 1
        shown = ["title", "alt", "placeholder", "aria-label"]
        if tag == "input" and ("type", "color") not in attrs:
            shown.append("value")
        self.found += [value for name, value in attrs if name in shown and value]

    def handle_endtag(self, tag: str) -> None:
        """Resume after the no-script fallback, which the server translates."""
        if tag == "noscript":
            self._silent -= 1

    def handle_data(self, data: str) -> None:
        """Record text that has letters."""
        if not self._silent and re.search(r"[^\W\d_]", data):
            self.found.append(data.strip())


@pytest.mark.parametrize("page", HTML)
def test_html_has_no_hard_coded_text(page: str) -> None:
    """Until the translations load, the tab shows the project name. The node writes one text."""
    texts = Texts()
    texts.feed(HTML[page])
    assert texts.found == ["zmqchat", read_catalogue("en", "common")["page.too_old"]]


def test_scripts_have_no_hard_coded_text() -> None:
    """No string literal looks like user-visible text."""
    found = []
    for path in SCRIPTS:
        code = THROWN.sub("", COMMENT.sub("", path.read_text(encoding="utf-8")))
        literals = [left or right for left, right in LITERAL.findall(code)]
        shown = [text for text in literals if VISIBLE.search(text) and not CODE.search(text)]
        found += [(path.name, text) for text in shown if text not in TECHNICAL]
    assert found == []


def test_customer_page_is_fully_translated(windows: Windows, urls: list[str]) -> None:
    """Every text is a phrase, a name, a message or a time."""
    customer = windows.customer(urls[0], prepare=mark_words)
    settings = customer.page.locator("#settings-button")
    settings.click()
    assert set(customer.page.evaluate(UNMARKED)) <= OWN_NAMES
    settings.click()
    customer.page.locator("#name").fill("Jo")
    customer.page.keyboard.press("Enter")
    customer.page.locator("#text").fill("hello there")
    customer.page.keyboard.press("Enter")
    customer.sees("hello there")
    left = set(customer.page.evaluate(UNMARKED))
    assert {text for text in left if not is_time(text)} <= {"Jo", "hello there", *OWN_NAMES}


def test_desk_is_fully_translated(windows: Windows, staff: Staff) -> None:
    """Every text is a phrase, a name, a message or a time."""
    customer = windows.peers.customer(staff.urls[0], "Kitty", "hello there")
    agent = staff.hire("Anna")
    desk = staff.desk(windows, agent, prepare=mark_words)
    desk.page.locator("#all-tab").click()
    desk.page.locator(f"#all-panel [data-name={customer.user}]").click()
    desk.sees("hello there")
    persons = desk.page.locator(".person :is(.name, .account, .tag), option")
    people = persons.all_text_contents()
    lines = desk.page.locator(".line").all_text_contents()
    left = {text for text in desk.page.evaluate(UNMARKED) if not is_time(text)}
    people += persons.all_text_contents()  # some come and go meanwhile
    people += [text.removesuffix(" (away)") for text in people]
    known = {
        "English",
        "Anna",
        agent,
        customer.user,
        "hello there",
        *OWN_NAMES,
    }
    assert left - set(people) - set(lines) <= known


def test_sign_in_page_is_fully_translated(windows: Windows, staff: Staff) -> None:
    windows.expect_outage()
    page = windows.page(f"{staff.urls[0]}/sign-in#link=none", prepare=mark_words)
    expect(page.get_by_role("alert")).to_contain_text("⟦")
    assert page.evaluate(UNMARKED) == []


def test_chinese_is_chosen_by_the_browser(windows: Windows, urls: list[str]) -> None:
    """A browser that prefers Chinese gets Chinese, including the desk's tabs."""
    windows.context = {"locale": "zh-CN"}
    page = windows.page(f"{urls[0]}/")
    expect(page).to_have_title("在线客服")
    expect(page.locator("html")).to_have_attribute("lang", "zh-CN")
    expect(page.get_by_role("button", name="开始咨询")).to_be_visible()
    page.goto(f"{urls[0]}/desk")
    for name in ("等待中", "在线", "全部"):
        expect(page.get_by_role("tab", name=name)).to_be_visible()


@pytest.mark.parametrize(("locale", "clock"), [("sr-RS", "13:05"), ("en-US", "1:05 PM")])
def test_times_use_the_regional_format(
    windows: Windows, urls: list[str], locale: str, clock: str
) -> None:
    """A browser with an unsupported language does not fall back to US time formats."""
    windows.context = {"locale": locale}
    shown = windows.customer(urls[0]).page.evaluate(
        """async () => {
            const { dateFormatter } = await import("/pages/ui/i18n.js");
            return dateFormatter({ timeStyle: "short" })(new Date(2026, 1, 3, 13, 5));
        }"""
    )
    assert shown.replace("\u202f", " ") == clock


def test_the_language_is_switched(windows: Windows, urls: list[str]) -> None:
    """The page updates at once, typed text stays, and the choice survives a reload.

    If the translation fails to load, the page keeps its language and allows a retry.
    """
    windows.expect_outage()
    customer = windows.customer(urls[0], node=urls[0])
    customer.enter("Lola")
    customer.say("hello")
    customer.sees("hello")
    customer.box.fill("half a sent")
    customer.page.get_by_role("button", name="Settings").click()
    language = customer.page.get_by_role("combobox", name="Language")
    customer.page.route("**/i18n/zh.js", lambda route: route.abort())
    language.select_option("zh")
    expect(language).to_have_value("en")
    customer.page.unroute("**/i18n/zh.js")
    language.select_option("zh")
    expect(customer.status).to_have_text("已连接")
    expect(customer.page.locator("html")).to_have_attribute("lang", "zh-CN")
    box = customer.page.get_by_role("textbox", name="消息")
    expect(box).to_have_value("half a sent")
    expect(customer.page.get_by_role("button", name="发送")).to_be_visible()
    customer.page.keyboard.press("Escape")
    expect(customer.page.get_by_role("button", name="设置")).to_be_focused()
    customer.page.reload()
    expect(customer.status).to_have_text("已连接")
    expect(customer.bubble("hello")).to_be_visible()
