"""The text keeps what only the rendering shows: gaps, ticks and embedded pictures."""

import base64
from urllib.parse import quote

import pytest

from tests.features.email.layout.samples import alternatives
from tests.features.email.reading.mails import GIF, mail, part
from zmqchat.features.email.layout.making import make_layout
from zmqchat.features.email.layout.records import LayoutSource
from zmqchat.features.email.reading.document import make_document
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.features.email.text.html import read_outline

CELLS = "<span>Tent</span><span>2</span><span>450</span>"
BOXES = "<input type=checkbox checked>Tent<input type=CHECKBOX>Stove"
STYLES = ["display:inline-block", "display:table-cell", "float:left", "padding:0 1em"]
EXAMPLES = [
    *(("", CELLS.replace("<span", f'<span style="{one}"'), "Tent 2 450") for one in STYLES),
    *(("", f"<style>span{{{one}}}</style>{CELLS}", "Tent 2 450") for one in STYLES),
    ("Tent2450", f"<div style=display:flex;gap:9px>{CELLS}</div>", "Tent 2 450"),
    ("", "<p style=display:grid>1<span>T<b>en</b>t</span>2", "1 Tent 2"),
    ("", "<span style=display:table-row>1</span><span style=display:table-row>2", "1\n2"),
    ("", "A (<b style=display:inline-block>tent</b>).", "A (tent)."),
    ("", 'T<b style="float:none;display:inline;margin:9px 0;padding:1px">en</b>t', "Tent"),
    ("", "19<sup style=display:inline-block>99</sup>", "19^99"),
    ("Tent Stove", BOXES, "☑ Tent ☐ Stove"),
    ("[x] Tent [ ] Stove", BOXES, "[x] Tent [ ] Stove"),
    ("S M", "<input type=radio>S <input type=radio checked> M", "○ S ◉ M"),
    ("", "<input type=checkbox style=display:none>Menu", "Menu"),
    ("þ Yes", "<font face=Wingdings>þ</font> Yes", "☑ Yes"),
    ("o No", "<font face=Wingdings>o</font> No", "☐ No"),
    ("", "<font face='Wingdings 2'>&#xf052; £ Rope</font>", "☑ ☐ Rope"),
]
DATA = base64.b64encode(GIF).decode()


def lay_out(parsed):
    source = LayoutSource(parsed.markup, parsed.body, parsed.text)
    return make_layout(source, read_outline(parsed.markup.html), str)


@pytest.mark.parametrize(("plain", "markup", "text"), EXAMPLES)
def test_gaps_and_ticks_are_in_the_text_and_keep_the_layout(plain, markup, text):
    parsed = parse_mail(mail(alternatives(plain, f"<mark>{markup}")))
    assert parsed.body == text
    assert "highlighted" in {mark.kind for mark in lay_out(parsed).marks}


def test_the_original_shows_ticks():
    shown = make_document(mail(part(BOXES, "text/html")), mask_cards=False).decode()
    assert "☑</span>Tent" in shown
    assert "☐</span>Stove" in shown


@pytest.mark.parametrize(
    "url",
    [
        f"data:image/gif;base64, {DATA}",
        f"DATA:IMAGE/GIF; BASE64,{DATA[:8]}\n\t {DATA[8:]}",
        f"data:image/gif;filename=a%20b.gif;charset=utf-8;base64,{DATA}",
        f"data:image/gif;base64,{DATA[:4]}&#10;{DATA[4:8]}%0A{quote(DATA[8:], safe='')}",
    ],
)
def test_embedded_pictures(url):
    raw = mail(part(f'Look <img src="{url}">', "text/html"))
    parsed = parse_mail(raw, mask_cards=True)
    assert [one.content for one in parsed.attachments] == [GIF]
    assert list(parsed.markup.files) == ["part:0"]
    assert b"<img src=" in make_document(raw, mask_cards=True)


def test_words_after_a_typed_data_url_are_read_and_masked():
    raw = mail(part("data:image/png;base64, my card 4111 1111 1111 1111 isn't", "text/html"))
    parsed = parse_mail(raw, mask_cards=True)
    assert "my card" in parsed.text
    assert "4111" not in parsed.text
    assert not parsed.attachments
