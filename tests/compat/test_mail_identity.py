"""Release 0.10 misread short texts in legacy encodings, and derived keys from that reading."""

import asyncio
import base64
import json

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.features.email.reading.mails import mail, part
from tests.features.importing.sources.mbox.mailbox import SHOP, read_texts, run_import, write
from tests.settings.admin import admin_node
from tests.support.accounts import ask, data_of
from tests.support.client import eventually
from tests.support.cluster_processes import DEFAULTS, ClusterProcesses
from tests.support.processes import PATIENCE_S
from tests.support.releases import V0_10, by_release, run, unpack
from zmqchat.config import MailboxConfig, Node
from zmqchat.features.email.reading.mail import MailProblem
from zmqchat.features.email.reading.parsing import describe_unread, parse_mail

MAILBOX = {"id": "support", "address": SHOP, "conversation_per": "thread"}
TAKAHASHI = b"\x1b$B|b66\x1b(B"  # 髙橋
READ_KEYS = """
import json, sys
from zmqchat.features.email.reading.mail import MailProblem
from zmqchat.features.email.reading.parsing import describe_unread, parse_mail
for raw in map(bytes.fromhex, sys.stdin):
    one, unread = parse_mail(raw), describe_unread(raw, MailProblem.TOO_LARGE)
    keys = [one.identity, unread.identity, one.sender.address, one.message_id]
    print(json.dumps([*keys, one.subject]))
"""


def encode(text, label="gb18030"):
    data = text if isinstance(text, bytes) else text.encode(label)
    return f"=?{label}?B?{base64.b64encode(data).decode()}?="


def from_customer(name, subject, number=1, **headers):
    sender, message_id = f"{encode('郑伟')} <{name}@home.example>", f"<{name}{number}@x>"
    return mail(f"{name} {number}", From=sender, Subject=subject, Message_ID=message_id, **headers)


@pytest.fixture(scope="module")
def release(tmp_path_factory):
    unpack(V0_10, folder := tmp_path_factory.mktemp(V0_10))
    return folder


@pytest.mark.programs("git")
def test_keys_are_those_of_0_10(release):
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
    lines = run(release, "-c", READ_KEYS, stdin="\n".join(one.hex() for one in mails)).splitlines()
    for data, line in zip(mails, lines, strict=True):
        one, unread = parse_mail(data), describe_unread(data, MailProblem.TOO_LARGE)
        keys = [one.identity, unread.identity, one.sender.address, one.message_id]
        assert [*keys, one.subject_readings[-1]] == json.loads(line)


@pytest.mark.long
@pytest.mark.cluster
async def test_mail_that_0_10_stored_or_erased_does_not_return(tmp_path, db, release):
    stored, erased = (from_customer(name, encode("图片")) for name in ("ann", "bob"))
    imported, erased_import = (
        from_customer(name, encode(TAKAHASHI, "iso-2022-jp")) for name in ("eva", "joe")
    )
    cluster = ClusterProcesses(
        tmp_path,
        nodes=1,
        own_argv=by_release(release, ()),
        database=db.url,
        auth={"mode": "accounts"},
        mailboxes=[MAILBOX],
    )
    own = {"mailboxes": [MailboxConfig(**MAILBOX)], "nodes": [Node("new", "127.0.0.1:0")]}
    async with admin_node(tmp_path, database=db.url, cluster=DEFAULTS["cluster"], **own) as shop:

        async def post(url, *mails):
            path = f"{url}/api/mailboxes/support"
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

        async def erase(url, name):
            ((customer,),) = db.run(
                f"SELECT customer FROM channel_address WHERE address = '{name}@home.example'"
            )
            path = f"{url}/api/customers/{customer}/erasure"
            await eventually(
                lambda: ask(path, shop.person, {"confirm": "erase"}),
                lambda got: got.code != 503 and data_of(got)["done"],
            )

        with cluster:
            await post(cluster.urls[0], stored, erased)
            file = write(tmp_path / "Inbox", imported, erased_import)
            command = ("import", "mbox", str(file), "--config", str(cluster.config_file))
            await asyncio.to_thread(run, release, "-m", "zmqchat", *command)
            for name in ("bob", "joe"):
                await erase(cluster.urls[0], name)
            await asyncio.to_thread(cluster.stop, "n1")
        before = read_texts(db)
        assert before == {
            "ann@home.example": ["ͼƬ\n\nann 1"],
            "eva@home.example": ["郄橋\n\neva 1"],
        }

        await post(shop.url, stored, erased)
        write(file, stored, erased, imported, erased_import)
        await asyncio.to_thread(run_import, db.url, file, mailboxes=own["mailboxes"])
        assert read_texts(db) == before

        subject = encode("Re: 图片")
        await post(shop.url, from_customer("ann", subject, 2, In_Reply_To="<ann1@x>"))
        await post(shop.url, from_customer("ann", subject, 3))
        assert len(db.run("SELECT id FROM channel_address WHERE address = 'ann@home.example'")) == 1
        assert read_texts(db)["ann@home.example"][1:] == ["ann 2", "ann 3"]
