"""What a card says that it leaves out."""

import pytest

from tests.features.email.layout.samples import alternatives
from tests.features.email.reading.mails import mail
from zmqchat.features.email.layout.presentation import make_presentation
from zmqchat.features.email.layout.records import LayoutSource
from zmqchat.features.email.reading.parsing import parse_mail

QUOTE = "<p>See below.<p>Regards<p>On 3 Feb 2025, a@b.example wrote:<blockquote><p>Order</p>"
TEMPLATE = "<table><td><table><td>"


def present(markup, plain="", **options):
    parsed = parse_mail(mail(alternatives(plain, markup)))
    return make_presentation(LayoutSource(parsed.markup, parsed.body, parsed.text, **options), str)


@pytest.mark.parametrize(
    "marked",
    [
        "😀 <mark>Stove <b>two</b></mark>",
        "<a href=https://a.example><span style=background:yellow>Stove</span></a>",
        "<font color=green size=1>Stove</font>",
        "<p style=color:red>Stove",
        "Stove <font color=red>✗</font>",
        "<table border=1><tr><td>Tent<td>1<tr><td style=color:red>Stove<td>2</table>",
        "<table border=1><tr><td>Tent<td>1<tr><td bgcolor=#00B0F0>Stove<td>2</table>",
        f"{TEMPLATE}<h1 style=color:#ff0000>Sale</h1><font color=#ff0000>Stove</font>",
        "<table border=1><tr><td>Tent<td>1<tr bgcolor=yellow><td>Stove<td>2</table>",
    ],
)
def test_a_mark_is_drawn_or_reported(marked):
    assert present(f"<p>Cancel</p>{marked}").marks == "in_layout"
    assert present(f"<p>Cancel</p>{marked}", allows_layout=False).marks == "lost"
    assert present(QUOTE + marked).marks == "lost"
    assert present(marked + QUOTE + marked).marks == "lost"


@pytest.mark.parametrize(
    ("markup", "plain"),
    [
        ("External. <mark>Stove</mark>", "This is external. Stove"),
        ("Tent<p style=background:yellow>Stove", ""),
        ("Tent <span style=background:silver>Stove</span>", ""),
        ("Tent <span style=background:black>Stove</span>", ""),
        ("Tent <span style=background-color:rgb(217,217,217)>Stove</span>", ""),
        ("Tent<p style=background:yellow;padding:2px>Stove", ""),
    ],
)
def test_marks_that_no_layout_has_are_reported(markup, plain):
    assert present(markup, plain).marks == "lost"


@pytest.mark.parametrize(
    "markup",
    [
        "<b>Tent</b> <s>Stove</s> <mark> </mark><mark hidden>Cap</mark>",
        "<span style=color:#1F497D>It has shipped.</span>",
        "<a href=https://a.example style=background:red><font color=blue>Track</font></a>",
        "<div style='background:#ffeb9c;padding:2pt'>External sender</div>",
        "<p>Best regards<p><font color=red>Lamps Ltd</font>",
        "<div class=gmail_signature><font color=red>Lamps Ltd</font></div>",
        f"{TEMPLATE}<h1 style=color:#7f54b3>Thanks</h1><span style=color:#7f54b3>4471</span>",
        "<table border=1><tr bgcolor=green><td>Item<td>Count<tr><td>Stove<td>2</table>",
    ],
)
def test_design_and_drawn_marks_are_not_reported(markup):
    assert present(QUOTE + markup).marks == "none"


def test_remote_pictures_are_counted_without_a_layout():
    markup = f"<img src=a><img src=b width=16><img src=c width=1>{QUOTE}<img src=d>"
    assert present(markup, allows_layout=False).omitted_pictures == 2
