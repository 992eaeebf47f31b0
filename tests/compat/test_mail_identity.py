"""Release 0.10 misread short texts in legacy encodings, and derived keys from that reading."""

import asyncio
import base64
import json

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.compat.write_stores import STORES, restore
from tests.features.email.reading.mails import mail, part
from tests.features.importing.sources.mbox.mailbox import SHOP, read_texts, run_import, write
from tests.settings.admin import admin_node
from tests.support.accounts import ask, data_of
from tests.support.processes import PATIENCE_S
from tests.support.releases import V0_10
from zmqchat.config import MailboxConfig
from zmqchat.features.email.reading.mail import MailProblem
from zmqchat.features.email.reading.parsing import describe_unread, parse_mail

MAILBOX = {"id": "support", "address": SHOP, "conversation_per": "thread"}
TAKAHASHI = b"\x1b$B|b66\x1b(B"  # 髙橋


def encode(text, label="gb18030"):
    data = text if isinstance(text, bytes) else text.encode(label)
    return f"=?{label}?B?{base64.b64encode(data).decode()}?="


def from_customer(name, subject, number=1, **headers):
    sender, message_id = f"{encode('郑伟')} <{name}@home.example>", f"<{name}{number}@x>"
    return mail(f"{name} {number}", From=sender, Subject=subject, Message_ID=message_id, **headers)


def test_keys_are_those_of_0_10():
    gbk, raw = part("Hi", "text/plain; charset=gbk"), "图片".encode("gbk").decode()
    mails = [
        mail(Subject=encode("图片")),
        mail(Subject=encode("Её", "windows-1251")),
        mail(Subject=encode(TAKAHASHI, "iso-2022-jp")),
        mail(Subject=TAKAHASHI.decode()),
        mail(Message_ID=encode("<图片@x>")),
        mail(gbk, Subject=raw),
        mail(gbk, From=f"{raw} <ann@home.example>"),
        mail(gbk, From=f"{raw}@home.example", Message_ID=f"<{raw}>"),
        mail(gbk, Message_ID=None, Date=None, Received=f"from {raw}"),
    ]
    stored = json.loads((STORES / f"{V0_10}.mail-keys.json").read_bytes())
    for data, expected in zip(mails, stored, strict=True):
        one, unread = parse_mail(data), describe_unread(data, MailProblem.TOO_LARGE)
        keys = [one.identity, unread.identity, one.sender.address, one.message_id]
        assert [*keys, one.subject_readings[-1]] == expected


@pytest.mark.long
async def test_mail_that_0_10_stored_or_erased_does_not_return(tmp_path, unmigrated_db):
    """It has received Ann's and Bob's mails, imported Eva's and Joe's, and erased Bob and Joe."""
    restore(db := unmigrated_db, V0_10, "misread-mail")
    stored, erased = (from_customer(name, encode("图片")) for name in ("ann", "bob"))
    imported, erased_import = (
        from_customer(name, encode(TAKAHASHI, "iso-2022-jp")) for name in ("eva", "joe")
    )
    mailboxes = [MailboxConfig(**MAILBOX)]
    async with admin_node(tmp_path, database=db.url, mailboxes=mailboxes) as shop:

        async def post(*mails):
            path = f"{shop.url}/api/mailboxes/support"
            token = data_of(await ask(f"{path}/token", shop.person, {}))["token"]
            headers = {"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"}
            for one in mails:
                await AsyncHTTPClient().fetch(
                    f"{path}/mail",
                    method="POST",
                    body=one,
                    headers=headers,
                    request_timeout=PATIENCE_S,
                )

        before = read_texts(db)
        assert before == {
            "ann@home.example": ["ͼƬ\n\nann 1"],
            "eva@home.example": ["郄橋\n\neva 1"],
        }

        await post(stored, erased)
        file = write(tmp_path / "Inbox", stored, erased, imported, erased_import)
        await asyncio.to_thread(run_import, db.url, file, mailboxes=mailboxes)
        assert read_texts(db) == before

        subject = encode("Re: 图片")
        await post(from_customer("ann", subject, 2, In_Reply_To="<ann1@x>"))
        await post(from_customer("ann", subject, 3))
        assert len(db.run("SELECT id FROM channel_address WHERE address = 'ann@home.example'")) == 1
        assert read_texts(db)["ann@home.example"][1:] == ["ann 2", "ann 3"]
