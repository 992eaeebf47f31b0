"""The ranges that a mail's HTML lays over its text."""

import random

import pytest

from tests.features.email.layout.samples import WORD, alternatives, make_sample
from tests.features.email.reading.mails import GIF, file, mail, multipart, part
from zmqchat.features.email.layout.making import make_layout
from zmqchat.features.email.layout.matching import NoLayoutError
from zmqchat.features.email.layout.records import NOT_LOADED, LayoutSource
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.features.email.text.html import read_outline


def lay_out(content):
    parsed = parse_mail(mail(content))
    source = LayoutSource(parsed.markup, parsed.body, parsed.text)
    return parsed.text, make_layout(source, read_outline(parsed.markup.html), str)


def cut(text, one):
    return text.encode("utf-16-le")[2 * one.start : 2 * one.end].decode("utf-16-le")


def read_drawn(text, layout):
    def cover(ranges):
        return {place for one in ranges for place in range(one.start, one.end)}

    hidden = cover(layout.tables) - cover(layout.list_cells())
    hidden |= cover(one for one in layout.marks if one.kind in ("syntax", "break"))
    units = text.encode("utf-16-le")
    return bytes(one for at, one in enumerate(units) if at // 2 not in hidden).decode("utf-16-le")


@pytest.mark.long
def test_a_layout_hides_no_word_and_holds_none():
    refused = 0
    for seed in range(300):
        try:
            text, layout = lay_out(alternatives(*make_sample(random.Random(seed), 1 + seed % 4)))
        except NoLayoutError:
            refused += 1
            continue
        assert WORD.findall(read_drawn(text, layout)) == WORD.findall(text), seed
        assert not WORD.search(layout.encode().decode()), seed
    assert refused < 30


@pytest.mark.parametrize(
    ("plain", "markup", "drawn"),
    [
        ("A *red* cap, *typed*", "A <b>red</b> cap, *typed*", "A red cap, *typed*"),
        ("*List*\n1. Cap", "<b>List</b><ol><li>Cap", "List\n1. Cap"),
        ("*Size: *M", "<b>Size: </b>M", "Size: M"),
        ("Cap<https://a.example/>.", "<a href=https://a.example>Cap</a>.", "Cap."),
        ("A<https://b.example>", "<a href=https://a.example>A</a>", "A<https://b.example>"),
        ("A[cid:p][A tent] B [1]", "A<img src=cid:p> B", "A[A tent] B [1]"),
        ("", "<ol><li>1.5 kg<li><s>2</s>", "1. 1.5 kg\n2. 2"),
        ("", "<table border=1><td>-5<td>a|b", "-5a|b"),
        ("Cap: -5\nHat: 2", "<table><tr><td>Cap<td>5<tr><td>Hat<td>2", "Cap: -5Hat:2"),
    ],
)
def test_only_syntax_vanishes(plain, markup, drawn):
    assert read_drawn(*lay_out(alternatives(plain, markup))) == drawn


@pytest.mark.parametrize(
    ("markup", "marks"),
    [
        ("😀 <span style=background:#ff0>A</span>", [("A", "highlighted", "yellow")]),
        ("<style>.x{color:rgb(200,0,0)}</style><p class=x>A<p>B", [("A", "coloured", "red")]),
        ("<font color=navy>A <font color=black>B", [("A", "coloured", "blue")]),
        ("<div style=background:yellow;color:#fff><b style=font-weight:normal>A", []),
        ("<font color=#ffc000>A", [("A", "coloured", "orange")]),
        ("<font color=#008080>██", [("██", "coloured", "blue"), ("██", "swatch", "#008080")]),
        ("ü <font face=Wingdings>û Just", [("û", "symbol", "✗")]),
        ("A<pre>  B\n  ^</pre>", [("  B\n  ^", "font", "fixed")]),
        ("<p align=center><font size=6>A", [("A", "aligned", "center"), ("A", "size", "large")]),
        ("<center><table><td align=center>A", []),
        ("A<p style='mso-list:l0 level2'>a. B", [("a. B", "level", "2")]),
        ("<ul><li>A<ul><li>B", []),
        ("<a href=javascript:go()>A</a> <a href=https://a@b.example>B</a>", []),
        (
            "Yes<p>On 3 Feb 2025, a@b.example wrote:<blockquote><i>Red</i></blockquote><b>Red",
            [("Red", "bold", "")],
        ),
    ],
)
def test_marks(markup, marks):
    text, layout = lay_out(alternatives("", markup))
    assert [(cut(text, one), one.kind, one.value) for one in layout.marks] == marks


def test_a_list_that_the_plain_part_flattens():
    text, layout = lay_out(alternatives("A\nB\nC", "<ul><li>A<ul><li>B</ul><li></ul>C"))
    marks = [(cut(text, one), one.kind) for one in layout.marks]
    assert marks == [("A", "bullet"), ("B", "level"), ("B", "bullet")]


def test_cells_show_the_pale_colour_of_their_row():
    table = "<table border=1><tr bgcolor=#c6efce><td>A<td style=background:transparent>B"
    _, layout = lay_out(alternatives("", table))
    assert [cell.hue for cell in layout.list_cells()] == ["green", "green"]


def test_many_sizes_do_not_cost_the_other_marks():
    _, layout = lay_out(alternatives("", "<font size=1>a</font> b " * 11_000 + "<b>c"))
    assert [one.kind for one in layout.marks] == ["bold"]


def test_pixels_and_quoted_pictures_have_no_place():
    image = "<img src=https://a.example/p"
    quote = f"<p>On 3 Feb 2025, a@b.example wrote:<blockquote>Old{image}></blockquote>PS"
    _, layout = lay_out(alternatives("", f"See{image}>{image} width=1>{quote}"))
    assert [(one.position, one.file) for one in layout.pictures] == [(3, NOT_LOADED)]


def test_a_picture_between_two_plain_parts():
    _, layout = lay_out(multipart("mixed", part("This"), file(GIF, "image/gif"), part("Thanks")))
    assert [(one.position, one.file) for one in layout.pictures] == [(4, 0)]
    assert layout.marks == []


@pytest.mark.parametrize(("plain", "count"), [("Never pay now", 1), ("", 12_000)])
def test_other_words_or_too_many_marks_give_no_layout(plain, count):
    with pytest.raises(NoLayoutError):
        lay_out(alternatives(plain, "<b>pay</b> now " * count))
