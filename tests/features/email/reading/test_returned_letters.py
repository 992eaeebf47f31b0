"""A real letter comes back as mail programs and link scanners change it."""

import html
import re

import pytest

from tests.features.email.reading.mails import (
    LINK,
    TOKEN,
    broken,
    file,
    has_signature,
    mail,
    multipart,
    part,
    proofpoint_2,
    proofpoint_3,
    read_everything,
    safe_link,
)
from tests.outbound.built_mails import answer
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.features.email.text.folding import fold
from zmqchat.i18n.translator import Translator
from zmqchat.outbound.mail.answer_mail import AnswerContent, ChatLinks, build_answer_email
from zmqchat.outbound.mail.templates import Branding

ANSWER = "Your tent left our warehouse.\nDo you also need a pole for it?"
SHOP, ANN = "Shop <support@shop.example>", "Ann Lee <ann@home.example>"
# The introduction of the quote, its mark, and the charset.
PROGRAMS = {
    "Gmail": (f"On Fri, Jan 15, 2027 at 9:00\u202fAM {SHOP}\nwrote:\n", "> ", "utf-8"),
    "Apple Mail": (f"> On 15 Jan 2027, at 09:00, {SHOP} wrote:\n>", "> ", "utf-8"),
    "Outlook": (
        f"From: {SHOP}\nSent: 15 January 2027 09:00\nTo: {ANN}\nSubject: A\n",
        "",
        "cp1252",
    ),
    "QQ": (f"------&nbsp;原始邮件&nbsp;------\n发件人:&nbsp;{SHOP}\n主题:&nbsp;A\n", "", "gb18030"),
    "163": (f"在 2027-01-15 09:00:00，{SHOP} 写道：", ">", "gbk"),
    "Foxmail": ("发件人： Shop\n发送时间： 2027-01-15 09:00\n收件人： ann\n主题： A", "", "gb2312"),
}
SCANNERS = [str, safe_link, proofpoint_2, proofpoint_3]
URL = re.compile(r'https://[^\s"<]+')


@pytest.fixture(scope="module")
def letter():
    stop = f"https://chat.shop.example/api/mail/stop?token={TOKEN}"
    return build_answer_email(
        AnswerContent([answer(ANSWER)], asks_for_rating=True),
        sender="support@shop.example",
        to="ann@home.example",
        t=Translator("en"),
        branding=Branding(),
        links=ChatLinks(LINK, LINK.replace("#open", "#stop"), stop),
        message_id="<answer@shop.example>",
    )


def read(letter, subtype, scan=str):
    content = letter.get_body(subtype).get_content().replace("\r\n", "\n")
    if subtype == "html":
        return URL.sub(lambda url: html.escape(scan(html.unescape(url[0]))), content)
    return URL.sub(lambda url: scan(url[0]), content)


def quote(text, mark, width):
    return "\n".join(mark + broken(line, width, f"\n{mark}") for line in text.split("\n"))


@pytest.mark.parametrize("program", PROGRAMS)
@pytest.mark.parametrize("scan", SCANNERS)
@pytest.mark.long
def test_a_reply_and_a_forward(letter, program, scan):
    introduction, mark, charset = PROGRAMS[program]
    above = f"Yes, please.\n\n{introduction}\n"
    sources = {
        "plain": above + quote(read(letter, "plain", scan), mark, 76),
        "html": html.escape(above).replace("\n", "<br>")
        + ("<blockquote>" if mark else "<div>")
        + read(letter, "html", scan),
    }
    for subtype, source in sources.items():
        content = file(source.encode(charset, "replace"), f"text/{subtype}; charset={charset}")
        reply, forward = (parse_mail(mail(content, Subject=one)) for one in ("Re: A", "Fw: A"))
        assert (reply.kind, reply.text) == ("reply", "Yes, please.")
        assert fold(reply.body, [ANSWER]).text == reply.text
        assert fold(reply.body, [read(letter, "plain")]).text.startswith(reply.text)
        assert (forward.text, forward.folded) == (reply.body, "")
        assert not has_signature(read_everything(reply))


@pytest.mark.parametrize("scan", SCANNERS)
@pytest.mark.parametrize("width", [60, 76, 110, 132])
def test_only_the_first_line_of_a_broken_link_became_a_link_again(letter, scan, width):
    quoted = quote(read(letter, "plain"), "> ", width)
    text = URL.sub(lambda url: f"{url[0]}<{scan(url[0])}>", quoted)
    page = URL.sub(lambda url: f'<a href="{scan(url[0])}">{url[0]}</a>', html.escape(quoted))
    content = multipart("alternative", part(text), part(page.replace("\n", "<br>"), "text/html"))
    assert not has_signature(read_everything(parse_mail(mail(content))))


@pytest.mark.parametrize(
    "mime", ["message/rfc822", "text/plain", "text/rfc822-headers", "application/octet-stream"]
)
def test_the_source_of_the_letter(letter, mime):
    parsed = parse_mail(mail(multipart("mixed", part("See this"), file(bytes(letter), mime))))
    assert parsed.had_token
    assert not has_signature(read_everything(parsed))


def test_the_compressed_copy_in_winmail_dat_is_destroyed_if_the_text_has_a_link():
    packed = broken(TOKEN, 8, "\0").encode()  # a control byte precedes each eight literals
    sizes = (len(packed) + 12).to_bytes(4, "little") + bytes(4)
    content = b"\x78\x9f\x3e\x22" + sizes + b"LZFu" + bytes(4) + packed + b"a file"
    attached = file(content, "application/ms-tnef", "winmail.dat")
    plain, linked = (parse_mail(mail(multipart("mixed", part(x), attached))) for x in ("Hi", LINK))
    assert plain.attachments[0].content == content
    assert linked.attachments[0].content.endswith(b"a file")
    assert sum(linked.attachments[0].content) == sum(content)
    assert not has_signature(read_everything(linked))
