"""The conversion of an e-mail's HTML to text."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from zmqchat.features.email.text.html import MAX_DEPTH, html_to_text, split_hidden

EXAMPLES = {
    "spaces": ("<b>Hello</b>\n  <i> Anna</i>,&nbsp;1 &lt; 2 < 3", "Hello Anna, 1 < 2 < 3"),
    "paragraphs": ("<p>One<br>two<p>Three</p>", "One\ntwo\n\nThree"),
    "lines of Gmail": ("One<div>two</div><div><br></div><div>Three</div>", "One\ntwo\n\nThree"),
    "lines of Outlook": (
        "<p class=MsoNormal>A<o:p></o:p></p><p class=MsoNormal>B</p>"
        "<p class=MsoNormal>&nbsp;</p><p class=MsoNormal>C</p>",
        "A\nB\n\nC",
    ),
    "preformatted": ("<pre>if a:\n    b</pre>", "if a:\n    b"),
    "lists": (
        "<ol start=3><li>Tent<ul><li>green<li><p>large</ul><li>Pole</ol>",
        "3. Tent\n  - green\n\n  - large\n\n4. Pole",
    ),
    "letters": ("<ol type=A><li>Tent<li value=27>Pole", "A. Tent\nAA. Pole"),
    "Roman numbers": ("<ol start=14 style=list-style-type:lower-roman><li>Tent", "xiv. Tent"),
    "raised digits": ("19<sup>9<b>9</b></sup>, 1<sup>st</sup>, m<sup>2</sup>", "19^99, 1st, m2"),
    "blocks by style": ("<a style=display:block>A</a>B</p>C", "A\nB\nC"),
    "link": (
        '<a href="https://a.example/?b=1&amp;c=>">order</a>',
        "order (https://a.example/?b=1&c=>)",
    ),
    "link as its label": ('<a href="https://a.example/">a.example</a>', "a.example"),
    "link with a misleading label": (
        '<a href="https://b.example">https://a.example</a>',
        "https://a.example (https://b.example)",
    ),
    "address": ('<a href="mailto:a@b.example?subject=x">Anna</a>', "Anna <a@b.example>"),
    "script link": ('<a href="javascript:go()">here</a>', "here"),
    "pictures": ('<img src="https://a.example/p" alt="Logo"><img alt="👍" src=cid:1>', "👍"),
    "quotes": (
        "Yes<blockquote>Green?<blockquote>A tent</blockquote></blockquote>Thanks",
        "Yes\n> Green?\n> > A tent\nThanks",
    ),
    "indent of Gmail": ('<blockquote style="margin:0 0 0 40px;border:none">A</blockquote>', "A"),
    "head": ("<!doctype html><head><title>T</title><style>p>a{}</style><body>A", "A"),
    "comments": ("A<!--[if mso]><p>B</p><![endif]--><![if !mso]>C<![endif]><![x y>", "AC"),
    "stray end tags": ("</div>A</b></blockquote>B", "AB"),
    "huge character reference": (f"A&#{'9' * 5000};", "A\ufffd"),
}


@pytest.mark.parametrize(("markup", "text"), EXAMPLES.values(), ids=EXAMPLES)
def test_conversion(markup, text):
    assert html_to_text(markup) == text


@pytest.mark.parametrize(
    "style",
    [
        "DISPLAY: none !important",
        "visibility:hidden",
        "opacity:0",
        "font-size:0px",
        "max-height:0;overflow:hidden",
    ],
)
def test_hidden_text_comes_last_between_markers(style):
    visible, hidden = split_hidden(html_to_text(f'A<div style="{style}">B<b>C</b></div>D'))
    assert ("".join(visible.split()), hidden) == ("AD", "[hidden text]\nBC\n[end of hidden text]")


# A browser shows B, but not A.
PARTLY_HIDDEN = {
    "font size": '<div style="font-size:0">A<div style="font-size:14px">B</div></div>',
    "font shorthand": '<div style="font-size:0">A<div style="font:14px/1.5 Arial">B</div></div>',
    "font element": '<div style="font-size:0">A<font size="3">B</font></div>',
    "class": '<style>p,td .c{font-size:14px}</style><div style="font:0/0 a">A<i class="b C">B',
    "later sheet": '<div style="font-size:0">A<i id=c>B</i></div><style>@media x{#c{font:9pt a}}',
    "important rule": "<style>.c{display:block!important}.d{display:block}</style>"
    '<p class=d style="display:none">A<p class=c style="display:none">B',
    "table": '<div style="font-size:0">A<table><tr><td>B</table></div>',
    "visible child": '<div style="visibility:hidden">A<p style="visibility:visible">B</p></div>',
    "displayed": '<p hidden>A<p hidden style="display:block">B',
    "inline height": '<p hidden>A</p><span style="height:0;overflow:hidden">B</span>',
    "minimum height": '<p hidden>A<p style="height:0;min-height:2em;overflow:hidden">B',
    "open paragraph": '<p style="display:none"><span>A<p>B</p>',
    "open cell": '<table><tr><td style="display:none"><div><span>A<td>B</table>',
    "open row group": "<table><thead hidden><tr><td>A<tbody><tr><td>B</table>",
    "open item": "<ul><li hidden><b>A</ul><dl><dt hidden><b><dd>B</dl>",
    "other heading": "<h1 hidden>A</h2>B",
    "text outside of cells": "<table hidden><tr><td>A</td></tr><b>B</b></table>",
    "cell without a table": "<template>A</template><td hidden>B",
}


@pytest.mark.parametrize("markup", PARTLY_HIDDEN.values(), ids=PARTLY_HIDDEN)
def test_text_that_a_browser_shows_is_visible(markup):
    assert split_hidden(html_to_text(markup)) == ("B", "[hidden text]\nA\n[end of hidden text]")


def test_a_nested_table_or_list_closes_nothing_outside():
    markup = "<table><td hidden><table><td>A<td>B</table></table><li hidden><ul><li>C<li>D"
    assert split_hidden(html_to_text(markup))[0] == ""


@pytest.mark.parametrize("piece", ["a", "{", "a,", "[", "(", "/*", ".a{font:1px a}", "a:b;"])
@pytest.mark.long
def test_a_style_sheet_is_scanned_once(piece):
    sheet = piece * (500_000 // len(piece)) + "{display:block}"
    assert html_to_text(f"<style>{sheet}</style>" + "<i class=a></i>" * 5000 + "A") == "A"


@pytest.mark.parametrize("style", ["opacity:0.9", "font-size:0.8em", "height:0"])
def test_similar_styles_hide_nothing(style):
    assert html_to_text(f'<span style="{style}">A</span>') == "A"


def test_deep_nesting_keeps_the_text_and_bounds_the_quote_marks():
    text = html_to_text("<blockquote>A" * 4 * MAX_DEPTH)
    assert text.count("A") == 4 * MAX_DEPTH
    assert max(map(len, text.splitlines())) < 20


@pytest.mark.parametrize("piece", ["<a ", "<!--", "<a b='", "<style ", "</", "<a b= ", "&"])
@pytest.mark.long
def test_unclosed_markup_is_scanned_once(piece):
    """With quadratic time, this would exceed the time limit of the test."""
    assert html_to_text("A" + piece * 200_000).startswith("A")


def test_a_long_style_is_scanned_once():
    assert html_to_text(f"<i style=opacity:{'0' * 1_000_000}1>A") == "A"


_PIECES = ["<", ">", "</", "<a href=http://a>", "</a>", "<li>", "<ol>", "<pre>", "<td>", "<p>"]
_PIECES += ["<blockquote>", "</p>", "<br>", "<!", "&#", "x", "=", '"', "\n", "<i hidden>"]


@given(st.lists(st.sampled_from(_PIECES) | st.text(max_size=3)))
@pytest.mark.long
def test_any_markup_keeps_the_text_before_it(pieces):
    assert html_to_text("Hello " + "".join(pieces)).startswith("Hello")
