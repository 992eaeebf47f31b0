"""The conversion of an e-mail's HTML to text."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from zmqchat.features.email.text.html import MAX_DEPTH, html_to_text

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
    "table": ("<table><tr><td>Tent<td>2<tr><td>Pole<td>4</table>", "Tent 2\nPole 4"),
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
    "layout with a font size of 0": (
        '<div style="font-size:0">A<div style="font-size:14px">B</div></div>',
        "B",
    ),
    "hidden element without an end tag": ("<p hidden>A<p>B", "B"),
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
def test_hidden_text_is_dropped(style):
    assert html_to_text(f'A<span style="{style}">B<b>C</b></span>D') == "AD"


@pytest.mark.parametrize("style", ["opacity:0.9", "font-size:0.8em", "height:0"])
def test_similar_styles_hide_nothing(style):
    assert html_to_text(f'<span style="{style}">A</span>') == "A"


def test_deep_nesting_keeps_the_text_and_bounds_the_quote_marks():
    text = html_to_text("<blockquote>A" * 4 * MAX_DEPTH)
    assert text.count("A") == 4 * MAX_DEPTH
    assert max(map(len, text.splitlines())) < 20


@pytest.mark.parametrize("piece", ["<a ", "<!--", "<a b='", "<style ", "</", "<a b= ", "&"])
def test_unclosed_markup_is_scanned_once(piece):
    """With quadratic time, this would exceed the time limit of the test."""
    assert html_to_text("A" + piece * 200_000).startswith("A")


def test_a_long_style_is_scanned_once():
    assert html_to_text(f"<i style=opacity:{'0' * 1_000_000}1>A") == "A"


_PIECES = ["<", ">", "</", "<a href=http://a>", "</a>", "<li>", "<ol>", "<pre>", "<td>", "<p>"]
_PIECES += ["<blockquote>", "</p>", "<br>", "<!", "&#", "x", "=", '"', "\n", "<i hidden>"]


@given(st.lists(st.sampled_from(_PIECES) | st.text(max_size=3)))
def test_any_markup_keeps_the_text_before_it(pieces):
    assert html_to_text("Hello " + "".join(pieces)).startswith("Hello")
