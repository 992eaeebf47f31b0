"""The language of a mailbox's site helps to read a mail that declares no charset."""

import pytest

from tests.features.email.intake.shop import SUPPORT, open_shop
from tests.features.email.reading.mails import mail, multipart, part
from tests.web.teams import configure
from zmqchat.features.email.reading.parsing import parse_mail


def unlabelled(subject, text, codec, **headers):
    content = multipart("alternative", part(f"<p>{text}".encode(codec), "text/html"))
    return mail(content, Subject="SUBJECT", **headers).replace(b"SUBJECT", subject.encode(codec))


def test_the_declared_language_wins_and_applies_to_all_parts():
    raw = unlabelled("发票.pdf", "你好", "gbk", Content_Language="zh-CN")
    read = parse_mail(raw, language="ja")
    assert (read.subject, read.text) == ("发票.pdf", "你好")
    assert read.identity == parse_mail(raw).identity


RUSSIAN = "Здравствуйте! Где мой заказ? Я оплатил его неделю назад."
JAPANESE = "お世話になっております。注文した商品がまだ届きません。"


@pytest.mark.parametrize(
    ("subject", "text", "codec"),
    [("Заказ", RUSSIAN, "cp1251"), ("Refund", "You owe me £20.", "cp1252")],
)
def test_an_english_site_reads_prices_and_other_scripts(subject, text, codec):
    read = parse_mail(unlabelled(subject, text, codec), language="en")
    assert (read.subject, read.text) == (subject, text)


@pytest.mark.parametrize(
    ("subject", "text", "codec"),
    [("Заказ", RUSSIAN, "cp1251"), ("Przesyłka nie dotarła, proszę o pomoc", "Usuń", "cp1250")],
)
def test_headers_and_text_are_detected_together(subject, text, codec):
    read = parse_mail(unlabelled(subject, text, codec))
    assert (read.subject, read.text) == (subject, text)


@pytest.mark.parametrize("mime", ["text/plain", "text/plain; charset=Shift_JIS"])
def test_a_raw_file_name_is_detected_with_the_text(mime):
    pdf = part(b"%PDF-1.4", 'application/pdf; name="NAME"')
    raw = mail(multipart("mixed", part(JAPANESE.encode("cp932"), mime), pdf))
    read = parse_mail(raw.replace(b"NAME", "予定表.pdf".encode("cp932")))  # has backslashes
    assert [one.name for one in read.attachments] == ["予定表.pdf"]


def test_an_attached_mail_has_its_own_charset():
    inner = part(unlabelled("注文", JAPANESE, "cp932"), "message/rfc822")
    read = parse_mail(mail(multipart("mixed", part(RUSSIAN.encode("cp1251"), "text/plain"), inner)))
    assert RUSSIAN in read.body
    assert JAPANESE in read.body


def test_a_subject_that_is_cut_within_a_character_does_not_spoil_the_text():
    raw = unlabelled("注文", JAPANESE, "cp932").replace(b"\x95\xb6\r\n", b"\x95\r\n")
    read = parse_mail(raw)
    assert (read.subject, read.text) == ("注\ufffd", JAPANESE)


@pytest.mark.long
async def test_the_message_and_the_original_are_read_in_the_sites_language(tmp_path):
    async with open_shop(tmp_path) as shop:
        await configure(shop.here, "site/shop", language="zh")
        await shop.intake.receive(SUPPORT, unlabelled("发票.pdf", "你好", "gbk"))
        assert (await shop.texts())[0].split() == ["发票.pdf", "你好"]
        name = await shop.customer()
        path = f"/api/conversations/{name}/mails/{(await shop.mails(name))[0]['id']}/html"
        assert "你好" in (await shop.ask(path)).body.decode()
