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


@pytest.mark.long
async def test_the_message_and_the_original_are_read_in_the_sites_language(tmp_path):
    async with open_shop(tmp_path) as shop:
        await configure(shop.here, "site/shop", language="zh")
        await shop.intake.receive(SUPPORT, unlabelled("发票.pdf", "你好", "gbk"))
        assert (await shop.texts())[0].split() == ["发票.pdf", "你好"]
        name = await shop.customer()
        path = f"/api/conversations/{name}/mails/{(await shop.mails(name))[0]['id']}/html"
        assert "你好" in (await shop.ask(path)).body.decode()
