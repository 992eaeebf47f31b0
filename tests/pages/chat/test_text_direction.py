"""Texts of mixed directions, measured as the browser lays them out."""

import json

import pytest

from tests.support.browser.pages import PHONE_WIDTH_PX, Windows
from tests.support.browser.phones import PHONE_WITH_KEYBOARD, fits
from zmqchat.protocol.text_direction import directed_html, directed_text

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

# Each text, with parts of it from left to right.
TEXTS = {
    "התקשרו אלינו: +972 3 555 1234": ["+", "972", "555", "1234", "אלינו", "התקשרו"],
    "اتصل بنا (04) 444-6789 الآن": ["الآن", "04", "444", "6789", "اتصل"],
    "اتصل ٠٥٠ ١٢٣ ٤٦٧٨": ["٠٥٠", "١٢٣", "٤٦٧٨", "اتصل"],
    "Call דוד 050 123 4678 now": ["Call", "דוד", "050", "123", "4678", "now"],
    "iPhone הגיע אתמול": ["אתמול", "הגיע", "iPhone"],
    "החשבון שלי IL62 0108 4444": ["IL62", "0108", "4444", "שלי"],
}
PLACES = {
    "bubble": "(await load('chat/bubble')).makeBubble({ text })",
    "list row": "setText(row, text) ?? row",
    "search result": "make('bdi', '', ...text.split(/(5+)/).map((part) => make('mark', '', part)))",
    "parameter": "make('p', '', (await load('ui/i18n')).isolate(text))",
    "plain text": "auto({ textContent: (await load('ui/direction')).markDirection(text) })",
    "HTML from a node": "auto({ innerHTML: html })",
    "text from a node": "auto({ textContent: plain })",
}
MEASURE = """async ([text, parts, html, plain]) => {
  const load = (name) => import(`/pages/${name}.js`);
  const { make, setText } = await load("ui/dom");
  const [row, auto] = [make("bdi"), (values) => Object.assign(make("p"), { dir: "auto" }, values)];
  const element = PLACE;
  document.body.replaceChildren(make("div", "", element));
  document.body.firstChild.style.width = element.style.width = "900px"; // one line
  const walker = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
  const letters = [];
  while (walker.nextNode()) {
    for (let at = 0; at < walker.currentNode.length; at++) letters.push([walker.currentNode, at]);
  }
  const left = (part) => {
    const [[node, at], range] = [letters[element.textContent.indexOf(part)], new Range()];
    range.setStart(node, at);
    range.setEnd(node, at + 1);
    return range.getBoundingClientRect().left;
  };
  return parts.sort((a, b) => left(a) - left(b));
}"""


@pytest.mark.parametrize("language", ["en", "ar"])
def test_words_and_numbers_are_in_order_everywhere(windows, urls, language):
    page = windows.page(f"{urls[0]}/?lang={language}")
    page.locator("#name").wait_for()
    for place, source in PLACES.items():
        for text, parts in TEXTS.items():
            values = [text, parts[::-1], directed_html(text), directed_text(text)]
            shown = page.evaluate(MEASURE.replace("PLACE", source), values)
            assert shown == parts, f"{json.dumps(text)} in a {place}"
    # A refusal's English cause follows its translated sentence, and keeps its own order.
    sentence = {"en": "valid", "ar": "صالحة"}[language]
    cause = ["expected", "got", "'"]
    parts = [sentence, *cause, "!"] if language == "en" else [*cause, "!", sentence]
    text = "invalid argument: expected yes, got 'ربما غدا أو بعد غد'!"
    source = "make('p', '', (await load('net/failures')).describeErrorCode('bad_argument', text))"
    assert page.evaluate(MEASURE.replace("PLACE", source), [text, parts[::-1], "", ""]) == parts


IS_ON_THE_RIGHT = """(link) => {
    const [inner, outer] = [link, link.closest(".text")].map((one) => one.getBoundingClientRect());
    return outer.right - inner.right < inner.left - outer.left;
}"""


def test_bubbles_and_links_follow_the_text_direction(windows: Windows, urls: list[str]) -> None:
    """Own messages align to the end of the line, and nothing overflows."""
    customer = windows.customer(urls[0])
    customer.page.set_viewport_size(PHONE_WITH_KEYBOARD)
    customer.enter("Pia Small")
    customer.say("مرحبا، كيف حالك؟ " * 9)
    customer.say("short")
    customer.sees("short")
    for direction in ("ltr", "rtl"):
        customer.page.evaluate("(dir) => { document.documentElement.dir = dir; }", direction)
        fits(customer.page)
        box = customer.bubble("short").bounding_box()
        assert box is not None
        assert (box["x"] > PHONE_WIDTH_PX / 2) is (direction == "ltr"), direction
    for words, is_rtl in {"מגיע מחר": True, "means שלום": False}.items():
        customer.say(f"https://a.example {words}")
        customer.sees(f"https://a.example {words}")
        link = customer.bubble(f"https://a.example {words}").get_by_role("link")
        assert link.evaluate(IS_ON_THE_RIGHT) is is_rtl
    for text, is_rtl in {"DHL يصل غدا": True, "DHL means سريع": False}.items():
        customer.box.fill(text)
        box = customer.box.bounding_box()
        customer.box.click(position={"x": box["width"] - 6, "y": box["height"] / 2})
        starts_at_the_right = customer.box.evaluate("(field) => field.selectionStart <= 3")
        assert starts_at_the_right is is_rtl, text
