"""Formatted text and emoji: the parser of the pages, and writing at the desk."""

import pytest
from playwright.sync_api import expect

from tests.protocol.formatted_examples import EXAMPLES, FORMATTED, ORDINARY, describe
from tests.support.browser.accessibility import is_accessible
from tests.support.browser.modules import run
from tests.support.client import DESK
from zmqchat.protocol.formatted_text import to_text

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def call_each(page, module, function, inputs):
    """Apply a JavaScript function, which sees the module as ``m``, to each input."""
    page.evaluate("(inputs) => { window.inputs = inputs; }", inputs)
    return run(page, module, f"return window.inputs.map({function});")


def test_pages_parse_the_examples_as_python_does(page):
    module, texts = "chat/formatting/parse.js", [text for text, _ in EXAMPLES]
    to_tuples = """(text) => m.parse(text).map(({ kind, spans, number }) =>
        [kind, spans.map((s) => [s.text, s.bold, s.italic, s.code, s.url, s.struck]), number])"""
    parsed = call_each(page, module, to_tuples, texts)
    assert list(map(describe, parsed)) == [expected for _, expected in EXAMPLES]
    plain = call_each(page, module, "(msg) => m.plainText({ msg, formatted: true }, true)", texts)
    assert plain == list(map(to_text, texts))
    flags = call_each(page, module, "(text) => m.hasFormatting(text)", texts)
    assert flags == [False] * len(ORDINARY) + [True] * len(FORMATTED)


def test_links_beyond_the_limit_show_their_target_as_text(page):
    count, last = run(
        page,
        "chat/formatting/render.js",
        """const root = m.renderFormatted("[a](https://a.example) https://b.example\\n".repeat(30).trim());
        return [root.querySelectorAll("a").length, root.lastChild.textContent];""",
    )
    assert (count, last) == (50, "a (https://a.example) https://b.example")


def test_formats_change_the_selection(page):
    examples = [  # the selection is between the bars
        ("**", "a |b |c", "a |**b**| c"),
        ("**", "un|believ|able", "|**unbelievable**|"),
        ("**", "这是|重点|吗", "这是|**重点**|吗"),
        ("**", "a **|b|** c", "a |b| c"),
        ("**", "|- a\n\n- **b**|", "|- **a**\n\n- **b**|"),
        ("**", "a ||", "a **||**"),
        ("**", "a **b||**", "a **b**||"),
        ("**", "a bc||", "a **bc**||"),
        ("_", "|_my_file_|", "|my_file|"),
        ("toggleList", "a\n||", "a\n- ||"),
        ("toggleList", "a||b", "- ab||"),
        ("toggleList", "x\na|a\n\nb|b\ny", "x\n|- aa\n- bb|\ny"),
        ("toggleList", "|1. a\n2. b\n|c", "|a\nb|\nc"),
        ("addLink", "|the form|", "[the form](|https://|)"),
        ("addLink", "|https://a.example|", "[||](https://a.example)"),
        ("addLink", "|a@b.example|", "[a@b.example](mailto:a@b.example)||"),
    ]
    apply = """([name, marked]) => {
        const [before, selected, after] = marked.split("|");
        const value = before + selected + after;
        const range = [value, before.length, before.length + selected.length];
        const change = m[name] ? m[name](...range) : m.toggleMarker(name, ...range);
        const { start, end, text, select: [from, to] = [0, text.length] } = change;
        const parts = [text.slice(0, from), text.slice(from, to), text.slice(to)];
        return value.slice(0, start) + parts.join("|") + value.slice(end);
    }"""
    results = call_each(page, "shell/writing/formats.js", apply, list(map(list, examples)))
    assert results == [expected for _, _, expected in examples]


def test_only_a_colon_that_begins_a_word_finds_emoji(page):
    none = ["10:30", "at :10", "https://sm", "mailto:sm", "Note:ok", "Bonjour :", ":D", ":p", ":-)"]
    some = {":sm": "🙂", "ok :+1": "👍", "🙂:Truck": "🚚", "a\n:no": "👎", "好 ：thu": "👍"}
    first = "(text) => m.findEmoji(text).found[0]?.emoji ?? null"
    found = call_each(page, "desk/writing/emoji-picker.js", first, [*none, *some])
    assert found == [None] * len(none) + list(some.values())


def test_a_customer_sees_formatting_only_in_formatted_messages(windows, urls):
    zoe = windows.named_customer(urls[0], "zoe", "**mine**")
    desk = windows.peers.agent(urls[0])
    for msg, formatted in (("**old**", False), ("- a\n" * 50 + "- **new**", True)):
        body = {"msg": msg, "sender": DESK, "receiver": "zoe", "formatted": formatted}
        desk.request("/api/messages", body)
    zoe.sees("**old**")
    expect(zoe.page.locator(".formatted li")).to_have_count(40)
    zoe.page.locator("[data-action=more]").click()
    expect(zoe.page.locator(".formatted li")).to_have_count(51)
    expect(zoe.page.locator(".formatted ul")).to_have_css("list-style-type", "disc")
    expect(zoe.page.locator(".message .text strong")).to_have_text(["new"])

    desk.request("/api/messages", body | {"msg": "```\n" + "_a_\n" * 50 + "```"})
    expect(zoe.page.locator(".formatted pre")).to_have_text("_a_" * 39)  # still collapsed


def test_an_agent_formats_and_edits_an_answer(windows, staff):
    ada = windows.peers.customer(staff.urls[0], "Ada", "**as typed**")
    desk = staff.desk(windows, staff.hire("Anna"))
    desk.select("Ada")
    desk.sees("**as typed**")
    page, box = desk.page, desk.box
    bar = page.get_by_role("group", name="Formatting")

    box.fill("Red\nBlue")
    expect(bar).to_be_hidden()
    box.press("Control+a")
    expect(bar).to_be_visible()
    is_accessible(page)
    box.press("Tab")
    expect(bar.get_by_role("button", name="Bold")).to_be_focused()
    bar.get_by_role("button", name="List").press("Enter")
    box.press("Control+i")
    expect(box).to_have_value("- _Red_\n- _Blue_")
    box.press("Control+z")
    expect(box).to_have_value("- Red\n- Blue")
    box.press("Control+End")
    box.press("Control+b")
    box.press_sequentially(" [form](https://a.example/f) :thumbs")
    expect(page.get_by_role("listbox", name="Emoji").get_by_role("option")).to_have_count(2)
    box.press("Enter")
    source = "- Red\n- **Blue** [form](https://a.example/f) 👍"
    expect(box).to_have_value(source)
    box.press("Enter")
    assert ada.sees(source)["formatted"] is True

    answer = page.locator(".message.own[data-state=stored]")
    expect(answer.locator("ul > li")).to_have_text(["Red", "Blue form 👍"])
    expect(answer.locator("strong")).to_have_text("Blue")
    expect(answer.get_by_role("link", name="form")).to_have_attribute(
        "title", "https://a.example/f"
    )
    expect(desk.person("Ada")).to_contain_text("Blue form 👍")

    answer.locator(".text").hover()
    page.locator(".message-toolbar").get_by_role("button", name="Edit").click()
    editor = page.locator(".edit-dialog textarea")
    expect(editor).to_have_value(source)
    editor.fill("`Green`")
    editor.press("Enter")
    expect(answer.locator("code")).to_have_text("Green")
    expect(editor).to_have_count(0)  # the event can precede the response that closes it

    page.context.grant_permissions(["clipboard-read", "clipboard-write"])
    for pasted in ("ID=`cat _a_`", "Error" + "\n\tat A.<init> &amp;" * 30):
        box.clear()
        page.evaluate("(text) => navigator.clipboard.writeText(text)", pasted)
        box.press("Control+v")
        expect(box).to_have_value(f"```\n{pasted}\n```\n")
        assert page.locator(".toast", has_text="Pasted as code").count() <= 1
        box.press("Control+z")
        expect(box).to_have_value(pasted)

    desk.say("2*3*4")
    assert "formatted" not in ada.sees("2*3*4")
