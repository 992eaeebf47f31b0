"""The rules of formatted text, and its rendering for e-mails."""

import msgspec
import pytest

from tests.outbound.built_mails import answer, build_and_parse
from tests.protocol.formatted_examples import EXAMPLES, EXPENSIVE, describe
from zmqchat.protocol.client_events import File
from zmqchat.protocol.formatted_text import parse, plain_text, strike, to_html, to_text, write_table


@pytest.mark.parametrize(("text", "expected"), EXAMPLES)
def test_examples(text, expected):
    assert describe(parse(text)) == expected


@pytest.mark.long
def test_unmatched_markers_in_the_largest_texts_lose_no_letter():
    for text in EXPENSIVE:
        assert to_text(text).count("a") == text.count("a")


def test_html_escapes_texts_and_targets():
    assert to_html('`<a>` [<b>](https://a.example/"x)\n```\n<c>\n```') == (
        '<div dir="auto"><code>&lt;a&gt;</code> <a href="https://a.example/&quot;x"'
        ' title="https://a.example/&quot;x">&lt;b&gt;</a></div>'
        '<pre dir="ltr" style="margin:4px 0;white-space:pre-wrap">&lt;c&gt;</pre>'
    )


@pytest.mark.parametrize("formatted", [False, True])
@pytest.mark.parametrize("word", ["run", "größe"])
def test_email_keeps_indentation_runs_of_spaces_and_tabs(word, formatted):
    text = f" steps:\n  - {word}:   make\n    x: 1\n\n\tat Main"
    mail = build_and_parse(msgspec.structs.replace(answer(text), formatted=formatted))
    markup = mail.get_body(("html",)).get_content().replace("&nbsp;", "·")
    for line in (">·steps:<", f">··- {word}: ··make<", ">····x: 1<", ':pre">\t</span>at Main<'):
        assert line in markup
    assert text in mail.get_body(("plain",)).get_content().replace("\r", "")


def test_a_letter_has_only_tables_and_struck_text():
    table = write_table([["<a>", "b|c\\"], [strike("2") + "\n3", "**d**"]])
    assert (
        to_text(f"* x\n* y\n{table}", formatted=False) == "* x\n* y\n<a> | b|c\\\n~~2~~ 3 | **d**"
    )
    html = to_html(table, formatted=False)
    for cell in (">&lt;a&gt;</th>", ">b|c\\</th>", "><s>2</s> 3</td>", ">**d**</td>"):
        assert cell in html
    assert "<th" not in to_html(write_table([["a", "b"]], has_header=False))


def test_email_formats_only_the_text_of_a_formatted_answer():
    formatted = msgspec.structs.replace(
        answer("**Steps**\n1. [Form](https://a.example/f)\n2. [a@b.example](mailto:a@b.example)"),
        formatted=True,
        file=File("0" * 32, "my _new_ label.pdf", "application/pdf", 1),
    )
    mail = build_and_parse(formatted, answer("**as typed**"))
    text, html = (mail.get_body((kind,)).get_content() for kind in ("plain", "html"))
    assert "Steps 1. Form (https://a.example/f) 2. a@b.example " in " ".join(text.split())
    assert "<strong>Steps</strong>" in html
    assert '<li value="1"><a href="https://a.example/f"' in html
    for part in (text, html):
        assert "my _new_ label.pdf" in part
        assert "**as typed**" in part


def test_a_transcript_has_no_marks():
    text = write_table([["*Item*", "Price"], ["Wool", strike("12")]])
    assert plain_text(answer(text)) == "*Item* | Price\nWool | ~~12~~"
