"""Reading a mail's text, headers and files."""

import base64
import email
import email.policy

import pytest

from tests.features.email.reading.mails import PNG, file, mail, multipart, part
from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.mail import MailAddress, MailFile, MailProblem, SenderCheck
from zmqchat.features.email.reading.parsing import parse_mail


def test_the_headers_of_a_reply():
    parsed = parse_mail(
        b"Delivered-To: Support+Key@shop.example\nX-Original-To: info@shop.example\n"
        + mail(
            "Yes, please.\n\nOn 14 Jan 2027, Shop <support@shop.example> wrote:\n> A new one?",
            From="=?utf-8?Q?L=C3=A9e,_Ann?= <Ann@Home.example>",
            Cc='Team: "Lee, Bo" <bo@home.example>, cy@xn--strae-oqa.de (Cy);, invalid',
            Reply_To="jörg@home.example",
            Subject="=?utf-8?Q?Re:_Gr=C3?=\r\n =?utf-8?Q?=BC=C3=9Fe?=",
            Message_ID="<[a1]@home.example>",
            In_Reply_To="<2@shop.example>",
            References="<1@shop.example>\r\n\t<2@shop.example>",
            Thread_Index="AdQx\r\n 0w==",
        )
    )
    assert parsed.sender == MailAddress("ann@home.example", "Lée, Ann")
    assert parsed.cc == (
        MailAddress("bo@home.example", "Lee, Bo"),
        MailAddress("cy@straße.de", "Cy"),
    )
    assert parsed.reply_to == (MailAddress("jörg@home.example"),)
    assert parsed.delivered_to == ("support+key@shop.example", "info@shop.example")
    assert (parsed.kind, parsed.subject, parsed.date_ms) == (
        "reply",
        "Re: Grüße",
        1_800_000_000_000,
    )
    assert (parsed.message_id, parsed.thread_index) == ("[a1]@home.example", "AdQx0w==")
    assert parsed.in_reply_to == ("2@shop.example",)
    assert parsed.references == ("1@shop.example", "2@shop.example")
    assert parsed.text == "Yes, please."
    assert parsed.folded.endswith("A new one?")


@pytest.mark.parametrize(
    "sender",
    [
        '"boss@shop.example" <ann@home.example>',
        '"Boss <boss@shop.example>" <ann@home.example>',
        "=?utf-8?Q?=3Cboss@shop.example=3E=2C?= <ann@home.example>",
        "ann@home.example (<boss@shop.example>)",
    ],
)
def test_an_address_in_the_name_is_not_the_sender(sender):
    assert parse_mail(mail(From=sender)).sender.address == "ann@home.example"


@pytest.mark.parametrize(
    ("text", "codec", "label"),
    [
        ("镕 你好", "gbk", "gb2312"),
        ("똠 안녕", "cp949", "ks_c_5601-1987"),
        ("① こんにちは", "cp932", "shift_jis"),
        ("“5 €”", "cp1252", "iso-8859-1"),
        ("สวัสดี", "cp874", "windows-874"),
        ("שלום", "iso8859-8", "iso-8859-8-i"),
        ("Grüße", "utf-8", "unknown-8bit"),
        ("Grüße", "utf-8", "us-ascii"),
        ("Grüße", "utf-8", "iso-8859-1"),
        ("Grüße", "utf-8", "iso-2022-jp"),
        ("Grüße", "cp850", "IBM850"),
        ("Где мой заказ? Посылка не пришла.", "cp1251", "us-ascii"),
        ("图片", "gbk", "gb2312"),
        ("Grüße", "utf-7", "unicode-1-1-utf-7"),
        ("我的订单", "gbk", ""),
        ("こんにちは", "iso2022_jp", ""),
    ],
)
def test_wrong_and_missing_charsets(text, codec, label):
    content = part(text.encode(codec), f'text/plain; charset="{label}"')
    assert parse_mail(mail(content)).text == text


def test_microsofts_additions_to_iso_2022_jp():
    content = part(b"\x1b$B-!$3|b66yu!A\x1b(B 1", "text/plain; charset=iso-2022-jp")
    assert parse_mail(mail(content)).text == "①こ髙橋﨑～ 1"


def test_a_short_text_without_a_label_is_read_in_its_content_language():
    content = part("Şifre".encode("cp1254"), "text/plain", Content_Language="tr-TR")
    assert parse_mail(mail(content)).text == "Şifre"


def test_a_raw_subject_that_is_not_utf_8_like_the_text():
    raw = "Subject: Grüße\n".encode("cp1252") + mail(part("", "text/plain; charset=utf-8"))
    assert parse_mail(raw).subject == "Grüße"


def test_short_headers_keep_their_label():
    attachment = part("x", Content_Disposition="attachment; filename*=gbk''%D0%A1%C6%B1.txt")
    content = multipart("mixed", part("Hi"), attachment)
    parsed = parse_mail(
        mail(content, From="=?gbk?Q?=D6=A3=CE=B0?= <a@b.example>", Subject="=?gbk?Q?=CD=BC=C6=AC?=")
    )
    assert (parsed.sender.name, parsed.subject) == ("郑伟", "图片")
    assert parsed.attachments[0].name == "小票.txt"


def test_raw_addresses_and_ids_are_utf_8_with_any_label():
    content = part("Hi", "text/plain; charset=gbk")
    parsed = parse_mail(mail(content, From="ан@b.example", Message_ID="<ан>"))
    assert (parsed.sender.address, parsed.message_id) == ("ан@b.example", "ан")


def test_a_raw_subject_has_the_charset_of_the_text():
    raw = "Subject: Заказ\n".encode("koi8-r") + mail(part("", "text/plain; charset=koi8-r"))
    assert parse_mail(raw).subject == "Заказ"


@pytest.mark.parametrize(
    ("content", "text"),
    [
        (multipart("alternative", part("*Hi*"), part("<b>Hi</b>", "text/html")), "*Hi*"),
        (multipart("alternative", part(" \r\n"), part("<p>rich</p>", "text/html")), "rich"),
        (
            multipart("alternative", part("Needs HTML"), part("My real text", "text/html")),
            "My real text",
        ),
        (multipart("mixed", part("one"), file(PNG, "image/png"), part("two")), "one\n\ntwo"),
        (multipart("mixed", part("no end")).rpartition(b"--b")[0], "no end"),
        (part("no boundary", "multipart/mixed; boundary=x"), "no boundary"),
        (part("one \r\ntwo", "text/plain; format=flowed"), "one two"),
        (part("Not base64!", Content_Transfer_Encoding="base64"), "Not base64!"),
        (part("SGk=\r\n-- \r\nA footer.", Content_Transfer_Encoding="base64"), "Hi"),
        (b"No blank line before me", "No blank line before me"),
        (b"X-Long: folded\r\nwithout a space\r\n" + part("Hi"), "Hi"),
    ],
)
def test_the_text_of_a_mail(content, text):
    assert parse_mail(mail(content)).text == text


@pytest.mark.parametrize(
    ("disposition", "name"),
    [
        ("attachment; filename=This is a test.txt", "This is a test.txt"),
        ("attachment; filename*=iso-8859-1'de'gr%FCn.txt", "grün.txt"),
        ("attachment; filename*1*=%BCn.txt; filename*0*=utf-8''gr%C3", "grün.txt"),
        ('inline; filename="=?utf-8?B?Z3LDvG4udHh0?="', "grün.txt"),
        ('attachment; filename="grün; 1.txt"', "grün; 1.txt"),
        (r'attachment; filename="C:\Users\a.txt"', "a.txt"),
        ("attachment", "attachment.txt"),
    ],
)
def test_file_names(disposition, name):
    parsed = parse_mail(mail(part("x", Content_Disposition=disposition)))
    assert parsed.attachments == (MailFile(name, "text/plain", b"x"),)


@pytest.mark.parametrize(
    "content",
    [
        file(PNG, "image/png"),
        multipart("related", part("Hi", "text/html"), file(PNG, "image/png", Content_ID="<a>")),
        multipart("alternative", part("Hi"), multipart("related", file(PNG, "image/png"))),
        part(f'<img src="data:image/png;base64,{base64.b64encode(PNG).decode()}">', "text/html"),
    ],
    ids=["no text", "not referenced", "in another alternative", "embedded"],
)
def test_inline_pictures_are_files(content):
    expected = MailFile("picture.png", "image/png", PNG, is_inline=True)
    assert parse_mail(mail(content), mask_cards=True).attachments == (expected,)


def test_the_original_has_the_same_parts():
    inner = mail("From here\r\n--=_part_00\r\n", Subject="Bill 1/2")
    alternative = multipart("alternative", part("Grüße"), part("<p>Grüße</p>", "text/html"))
    raw = mail(
        multipart("mixed", alternative, file(PNG, "image/png"), part(inner, "message/rfc822"))
    )
    parsed = parse_mail(raw)

    def read(data):
        parts = list(email.message_from_bytes(data, policy=email.policy.default).walk())
        assert not any(one.defects for one in parts)
        return [
            (one["subject"], one.get_content_type(), one.get_payload(decode=True)) for one in parts
        ]

    assert read(parsed.original) == read(raw)
    assert [one.name for one in parsed.attachments] == ["picture.png", "Bill 1 2.eml"]
    assert read(parsed.attachments[1].content) == read(inner)


def test_the_identity_ignores_the_route():
    copy = mail(file(b"Where is my tent?\n", "text/plain"), Delivered_To="b@shop.example")
    assert parse_mail(b"Received: by b\n" + copy).identity == parse_mail(mail()).identity


def test_the_identity_is_more_than_the_message_id():
    mails = [
        mail(),
        mail("Another text"),
        mail(From="bo@home.example"),
        mail(Date="Sat, 16 Jan 2027 09:00:00 +0100"),
        mail(Message_ID=None),
        mail("Another text", Message_ID=None),
    ]
    assert len({parse_mail(raw).identity for raw in mails}) == len(mails)


def test_the_identity_keeps_its_guess_of_a_missing_charset():
    subject = "我的订单在哪里 王喆".encode("gbk")
    forms = (subject, subject.decode("cp1252", "replace").encode())
    mails = (mail(Subject="SUBJECT").replace(b"SUBJECT", one) for one in forms)
    assert len({parse_mail(raw).identity for raw in mails}) == 1


def test_the_identity_is_stable_because_keys_are_stored():
    assert (
        parse_mail(mail()).identity
        == "a5e805568f6e9b6bb4e63c4a09aade0bf28cb3dd368ce55f38f4db98becba964"
    )


@pytest.mark.parametrize(
    ("header", "server", "dmarc"),
    [
        (
            "MX.example 1; spf=pass; dmarc=pass (p=NONE; x) header.from=Home.example",
            "mx.example",
            "pass",
        ),
        (
            "spf=pass (ip) smtp.mailfrom=a; dmarc=pass action=none header.from=home.example;",
            "",
            "pass",
        ),
        ("mx; dmarc=fail header.from=home.example", "mx", "fail"),
        ("mx; dmarc=pass header.from=other.example", "mx", ""),
        ("mx; dmarc=pass", "mx", ""),
        ("mx; spf=fail (; dmarc=pass header.from=home.example )", "mx", ""),
        ('mx; spf=pass smtp.mailfrom="; dmarc=pass header.from=home.example "@a', "mx", ""),
        (
            "mx; dmarc=pass header.from=home.example; dmarc=fail header.from=home.example",
            "mx",
            "fail",
        ),
    ],
)
def test_only_the_top_authentication_result_counts(header, server, dmarc):
    forged = mail(Authentication_Results="mx; dmarc=pass header.from=home.example")
    parsed = parse_mail(f"Authentication-Results: {header}\r\n".encode() + forged)
    assert parsed.sender_check == SenderCheck(server, dmarc)


def test_a_mail_with_two_senders_is_not_verified():
    raw = mail(Authentication_Results="mx; dmarc=pass header.from=home.example")
    assert parse_mail(b"From: bo@home.example\r\n" + raw).sender_check.dmarc == ""


def nested(levels):
    return part("x") if levels == 1 else multipart("mixed", nested(levels - 1))


@pytest.mark.parametrize(
    ("build", "limit", "problem"),
    [
        (
            lambda count: multipart("mixed", *[part("x")] * (count - 1)),
            limits.MAX_PARTS,
            MailProblem.TOO_MANY_PARTS,
        ),
        (nested, limits.MAX_NESTING, MailProblem.TOO_DEEP),
        (
            lambda count: multipart("mixed", b"X:" + b"x" * (count - 2)),
            limits.MAX_HEADER_BYTES,
            MailProblem.HEADERS_TOO_LONG,
        ),
    ],
)
def test_a_mail_beyond_a_limit_has_only_its_headers(build, limit, problem):
    assert parse_mail(mail(build(limit))).problem is None
    parsed = parse_mail(mail(build(limit + 1)))
    assert (parsed.problem, parsed.subject) == (problem, "My order")
    assert parsed.sender.address == "ann@home.example"
    assert (parsed.text, parsed.original) == ("", b"")


@pytest.mark.parametrize("raw", [b"", b"Only a text", PNG])
def test_data_that_is_no_mail(raw):
    assert parse_mail(raw).problem is MailProblem.UNREADABLE


def test_long_lists_and_texts_are_shortened():
    parsed = parse_mail(
        mail(
            "x" * (limits.MAX_BODY_CHARS + 1),
            References=" ".join(f"<{number}@a>" for number in range(300)),
            To=",".join(f"a{number}@b.example" for number in range(300)),
            Subject="s" * 1000,
        )
    )
    assert parsed.references == ("0@a", *(f"{number}@a" for number in range(201, 300)))
    assert (len(parsed.to), len(parsed.subject)) == (limits.MAX_ADDRESSES, limits.MAX_SUBJECT_CHARS)
    assert parsed.text.endswith("x\n[…]")


def test_a_saved_mail_with_leading_spaces_or_only_carriage_returns():
    for raw in (b" " * 200 + b"\r\n" + mail(), mail().replace(b"\n", b"")):
        assert parse_mail(raw) == parse_mail(mail())
