"""Content, escaping and encoding of e-mails."""

import re
from email import message_from_bytes
from email.header import decode_header, make_header
from email.utils import parseaddr

import pytest
from msgspec.structs import replace

from tests.outbound.built_mails import LINKS, WHOLE, answer, build_and_parse
from tests.outbound.smtp_server import text_of
from zmqchat.i18n.translator import Translator
from zmqchat.outbound.mail.answer_mail import AnswerContent, QuotedText, build_answer_email
from zmqchat.outbound.mail.templates import Branding
from zmqchat.protocol.client_events import File


def test_mail_uses_customer_language_and_site_appearance() -> None:
    mail = build_and_parse(
        answer("今天发货"), t=Translator("zh"), branding=Branding("帐篷\r\nBcc: x@y.z", "#ffd43b")
    )
    assert mail["Subject"] == "您向帐篷 Bcc: x@y.z提出的问题"
    assert mail["Bcc"] is None
    assert mail["From"].addresses[0].addr_spec == "chat@shop.example"
    assert mail["List-Unsubscribe"] == f"<{LINKS.one_click_unsubscribe}>"
    for kind in ("plain", "html"):
        text = text_of(mail, kind)
        assert all(
            part in text for part in ("今天发货", "回到对话继续", LINKS.open, LINKS.unsubscribe)
        )
    assert "#ffd43b" not in text_of(mail, "html")  # links in it would be unreadable


def test_a_letter_is_signed_by_its_authors() -> None:
    shop = Branding("Tents", "#2f6b45", website="https://tents.example")
    mail = build_and_parse(answer("Hello"), answer("It left."), branding=shop)
    assert mail["From"].addresses[0].display_name == "Anna at Tents"
    assert text_of(mail).startswith("Hello\n\nIt left.\n\nAnna\nTents: https://tents.example\n")
    assert '<a href="https://tents.example" style="color:#2f6b45">Tents' in text_of(mail, "html")
    corrected = replace(answer("Tomorrow.", "Ben"), version=1)
    mail = build_and_parse(answer("Today."), corrected, answer("Bye", None), branding=shop)
    assert mail["From"].addresses[0].display_name == "Tents"
    assert text_of(mail).startswith("Today.\n\nAnna\n\nTomorrow.\n\nBen (edited)\n\nBye\n\nTents: ")


def test_configured_texts_are_used() -> None:
    keys = ["answer_mail.intro", "answer_mail.open", "answer_mail.note", "mail.stop"]
    t = Translator("en", custom={"en": {key: key.upper() for key in keys}})
    for kind in ("plain", "html"):
        assert all(key.upper() in text_of(build_and_parse(answer("hi"), t=t), kind) for key in keys)


@pytest.mark.parametrize(
    "name", ["a\r\nBcc: x.pdf", "=?utf-8?q?=0ABcc:_x?=.pdf", "说明" * 60 + ".pdf"]
)
def test_the_name_of_an_attachment_adds_no_header(name: str) -> None:
    file = File("0" * 32, name, "application/pdf", 1)
    mail = build_and_parse(replace(answer(name), file=file), attachments={file.id: b"%"})
    (part,) = mail.iter_attachments()
    assert (part["Bcc"], part.get_content()) == (None, b"%")
    assert part.get_filename("").endswith(name[-5:])


@pytest.mark.parametrize(
    ("kind", "read"), [("text/plain", "Grüße"), ("message/rfc822", "Grüße".encode())]
)
def test_texts_and_mails_are_attached_unchanged(kind: str, read: str | bytes) -> None:
    file = File("0" * 32, "a", kind, 7)
    mail = build_and_parse(replace(answer("a"), file=file), attachments={file.id: "Grüße".encode()})
    assert [part.get_content() for part in mail.iter_attachments()] == [read]


def test_agent_name_and_text_are_escaped_in_html() -> None:
    html = text_of(build_and_parse(answer("<img src=x>\na & b", "<b>")), "html")
    assert "&lt;img src=x&gt;<br>a &amp; b" in html
    assert "&lt;b&gt;" in html


NAMES = [
    "Tents, Inc.",
    'A "quoted" name, with (comment) and \\ that is really long, yes',
    "Müller, Söhne & Töchter Gartenbedarf und Freizeit GmbH & Co. KG",
    "帐篷与睡袋户外用品专卖店（上海）有限公司客户服务中心在线客服团队欢迎您的咨询",
]


@pytest.mark.parametrize("name", NAMES)
def test_line_lengths_follow_rfcs_and_names_round_trip(name: str) -> None:
    text = "Straße " * 100 + "\n" + "hello " * 100
    raw = build_answer_email(
        AnswerContent([answer(text, None)]), **{**WHOLE, "branding": Branding(name)}
    ).as_bytes()
    assert raw.isascii()
    assert b"\n" not in raw.replace(b"\r\n", b"")
    head, _, body = raw.partition(b"\r\n\r\n")
    header = [line for line in head.split(b"\r\n") if not line.startswith(b"List-Unsub")]
    assert max(map(len, header)) <= 78  # RFC 5322
    assert max(map(len, body.split(b"\r\n"))) <= 76  # RFC 2045
    assert max(map(len, re.findall(rb"=\?\S+\?=", raw)), default=0) <= 75  # RFC 2047
    read = message_from_bytes(raw)  # the parser of newer policies adds spaces to long names
    shown, address = parseaddr(read["From"])
    assert (str(make_header(decode_header(shown))), address) == (name, "chat@shop.example")
    subject = read["Subject"].replace("\r\n", "")
    assert str(make_header(decode_header(subject))) == f"Your question to {name}"


def test_quoted_recipient_keeps_quotes() -> None:
    assert (
        b'\nTo: "a..b"@example.com\r'
        in build_answer_email(
            AnswerContent([answer("hi")]), **{**WHOLE, "to": '"a..b"@example.com'}
        ).as_bytes()
    )


def test_one_click_unsubscribe_requires_https() -> None:
    links = LINKS._replace(one_click_unsubscribe="http://10.0.0.1:8001/api/mail/stop?token=x")
    mail = build_and_parse(answer("hi"), links=links)
    assert mail["List-Unsubscribe"] is mail["List-Unsubscribe-Post"] is None


@pytest.mark.parametrize("msg", ["Here you are.", "<b>\nbill.pdf"])
def test_a_file_is_named_with_or_without_a_caption(msg: str) -> None:
    file = File("0" * 32, "<b>\nbill.pdf", "application/pdf", 1)
    mail = build_and_parse(replace(answer(msg), file=file))
    assert "\nFile: <b> bill.pdf (open the conversation to see it): https:" in text_of(mail)
    assert "File: &lt;b&gt; bill.pdf" in text_of(mail, "html")
    assert text_of(mail).count("bill.pdf") == 1
    assert ("Here you are." in text_of(mail)) == (msg != file.name)


def test_stored_names_add_no_line() -> None:
    shop = Branding("=?utf-8?q?=0ABcc:_x?=")
    mail = build_and_parse(answer("hi", "Anna\r\nPay:\u2028\u202ehere"), branding=shop)
    assert "hi\n\nAnna Pay: here\n" in text_of(mail)
    assert mail["From"].addresses[0].display_name == f"Anna Pay: here at {shop.name}"


def test_a_phone_number_keeps_its_order_in_right_to_left_text() -> None:
    mail = build_and_parse(answer("Nike שלום לך +972 3 123 תודה\nThanks!"))
    assert "\u200fNike שלום לך \u2066+\u200e972 \u200e3 \u200e123\u2069 תודה\n" in text_of(mail)
    assert (
        '<div dir="auto">\u200fNike שלום לך <bdo dir="ltr">+972 3 123</bdo> תודה</div>'
        '<div dir="auto">Thanks!</div>'
    ) in text_of(mail, "html")


def test_a_name_does_not_turn_the_subject_around() -> None:
    mail = build_and_parse(answer("hi"), branding=Branding("אוהלים"))
    assert mail["Subject"] == "Your question to \u200eאוהלים\u200e"


@pytest.mark.parametrize("formatted", [False, True])
@pytest.mark.parametrize(
    ("text", "targets"),
    [
        ("See https://a.example/?b=1&c=2.", ["https://a.example/?b=1&amp;c=2"]),
        ("(at https://a.example/b_(c))", ["https://a.example/b_(c)"]),
        ('"https://a.example/"onclick=x', ["https://a.example/"]),
        ("curl 'https://a.example/b' -d x", ["https://a.example/b"]),
        ("[Track](https://a.example/b)", ["https://a.example/b"]),
        ("请看https://a.example/b谢谢", ["https://a.example/b"]),
        ("https://a.example/größe https://a.example/中文", []),
        ("https://a.example/?b={1} https://a.example/?b=1^2", []),
        ("https://a.example@b.example https://...", []),
    ],
)
def test_urls_in_an_answer_are_links(text: str, targets: list[str], formatted: bool) -> None:
    mail = build_and_parse(replace(answer(text), formatted=formatted), links=None)
    assert re.findall('href="(.*?)"', text_of(mail, "html")) == targets


def test_urls_are_links_in_a_signature_but_not_in_code_or_quotes() -> None:
    answers = [replace(answer("`https://code.example`"), formatted=True)]
    quote = QuotedText("Zoe wrote:", "https://quote.example")
    content = AnswerContent(answers, signature="https://a.example", quote=quote, written=answers)
    mail = build_answer_email(content, **{**WHOLE, "links": None})
    assert re.findall('href="(.*?)"', text_of(mail, "html")) == ["https://a.example"]


def test_links_in_the_colour_of_the_text_are_underlined() -> None:
    mail = build_and_parse(answer("Hello"), branding=Branding("Tents", "#ffd43b"))
    styles = re.findall('<a [^>]*style="(.*?)"', text_of(mail, "html"))
    assert styles == ["color:inherit;text-decoration:underline"] * 2
