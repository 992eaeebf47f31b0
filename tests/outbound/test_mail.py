"""When answers are sent by e-mail."""

from __future__ import annotations

from pathlib import Path

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.outbound.smtp_server import PASSWORD, USER, SmtpServer
from tests.store.stores import draft, mark, store_draft
from tests.support.client import V1Client, until
from tests.web.auth.test_rights import signed, world
from tests.web.one_node import one_node
from zmqchat.config import Config
from zmqchat.config.outbound import Mail
from zmqchat.outbound import smtp
from zmqchat.outbound.mail import Mailer
from zmqchat.outbound.sender import DEFERRED
from zmqchat.protocol.tokens import Purpose
from zmqchat.protocol.webhooks import Event, EventKind
from zmqchat.running_node import RunningNode
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.merging import MAIL, SettingsSources
from zmqchat.store import customer_profile
from zmqchat.store.event_queue import MAX_AGE_MS, QueuedEvent
from zmqchat.store.records import Side

AFTER_MS = 600_000


async def answers(node: RunningNode, *times: int) -> list[QueuedEvent]:
    """Store an answer for zoe, who has no address, for each of these times."""
    found: list[QueuedEvent] = []
    for at_ms in times:
        stored = await store_draft(node.services.store, draft("zoe", "hi", agent="anna"))
        event = Event("1", EventKind.ANSWER, "", "zoe", "zoe", message=stored.message)
        found.append(QueuedEvent(len(found), at_ms, 0, event))
    return found


def mailer(node: RunningNode, now_ms: list[int], mail: Mail | None = None) -> Mailer:
    """Create a mailer whose clock the test controls."""
    parts, config = node.services, Config(nodes=[], mail=mail or Mail())
    sources = SettingsSources(config, {MAIL: PASSWORD.encode()}, parts.settings.sources.cipher)
    settings = LiveSettings(sources, parts.store, announce=lambda: None)
    return Mailer(settings, parts.store, parts.cluster, parts.tokens, lambda: now_ms[0])


async def test_older_read_answer_does_not_make_newer_one_due(tmp_path: Path) -> None:
    async with one_node(tmp_path) as node:
        now_ms = [AFTER_MS]
        post = mailer(node, now_ms)
        old, *new = await answers(node, 0, AFTER_MS - 1, AFTER_MS)
        await mark(node.services.store, "zoe", Side.CUSTOMER, 1)
        assert await post.send([old, *new]) == 1
        assert await post.send(new) == DEFERRED
        now_ms[0] = 2 * AFTER_MS - 1
        assert await post.send(new) == 2


async def test_answer_to_online_customer_is_dropped_after_half_a_day(tmp_path: Path) -> None:
    async with one_node(tmp_path) as node:
        zoe = await V1Client("zoe").start(node.record.url)
        online = node.services.cluster.online.users
        await until("zoe is online", lambda: "zoe" in online, lambda: online)
        now_ms = [MAX_AGE_MS // 2]
        post = mailer(node, now_ms)
        old, new = await answers(node, 0, MAX_AGE_MS // 2)
        assert await post.send([old, new]) == DEFERRED
        now_ms[0] += 1
        assert await post.send([old, new]) == 1
        assert await post.send([new]) == DEFERRED
        await zoe.close()


DONE, AGAIN = 1, 0


@pytest.mark.parametrize(
    ("to_recipient", "to_text", "outcome"),
    [
        ("", "", DONE),
        ("550 5.1.1 <zoe@example.com>: no such user", "", DONE),
        ("552 5.2.2 mailbox full", "", DONE),
        ("450 4.2.1 later", "", AGAIN),
        ("550 5.1.8 unknown domain of the sender", "", AGAIN),
        ("554 5.7.1 relay access denied", "", AGAIN),
        ("550 relay not permitted", "", AGAIN),
        ("", "554 5.7.1 looks like spam", DONE),
        ("", "554 no", DONE),
        ("", "451 4.3.0 later", AGAIN),
        ("", "550 5.4.5 daily limit exceeded", AGAIN),
        ("", "550 5.7.60 not allowed to send as this sender", AGAIN),
    ],
)
async def test_only_recipient_and_content_rejections_are_final(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    to_recipient: str,
    to_text: str,
    outcome: int,
) -> None:
    with SmtpServer(tmp_path) as office:
        monkeypatch.setenv("SSL_CERT_FILE", str(office.certificate))
        office.refusal_of_recipient, office.refusal = to_recipient, to_text
        async with one_node(tmp_path) as node:
            settings = Mail(
                server=office.address,
                user=USER,
                sender="chat@shop.example",
                name="Alpine Shop",
                url="https://chat.shop.example",
            )
            await node.services.store.write(
                customer_profile.update, "zoe", {"email": "zoe@example.com"}
            )
            post = mailer(node, [AFTER_MS], settings)
            assert await post.send(await answers(node, 0)) == outcome
        assert office.greetings == ["chat.shop.example"]
        senders = [letter["From"].addresses[0].display_name for letter in office.mails]
        assert senders == ([] if to_recipient or to_text else ["Alpine Shop"])


def test_slow_servers_do_not_time_out() -> None:
    """Timeouts follow RFC 5321: a client that gives up sooner sends a duplicate."""
    assert smtp.REPLY_TIMEOUT_S >= 5 * 60
    assert smtp.DATA_TIMEOUT_S >= 10 * 60


@pytest.mark.parametrize("url", [None, "http://localhost:8001", "http://10.0.0.1:8001"])
def test_ehlo_name_is_public(url: str | None) -> None:
    """Many servers reject any other name."""
    assert smtp.ehlo_name(Mail(sender="chat@shop.example", url=url)) == "shop.example"


MULTIPART = (
    b'--x\r\nContent-Disposition: form-data; name="List-Unsubscribe"\r\n\r\nOne-Click\r\n--x--\r\n'
)


@pytest.mark.parametrize(
    ("kind", "body"),
    [
        ("multipart/form-data; boundary=x", MULTIPART),
        ("application/x-www-form-urlencoded", b"List-Unsubscribe=One-Click"),
    ],
)
async def test_one_click_unsubscribe(tmp_path: Path, kind: str, body: bytes) -> None:
    """Mail programs send either body; a browser gets a confirmation page."""
    async with world(tmp_path) as here:
        token = signed(here.tokens, Purpose.UNSUBSCRIBE, jti="no_mail_x")
        address = f"{here.url}/api/mail/stop?token={token}"
        client = AsyncHTTPClient()
        opened = await client.fetch(address, follow_redirects=False, raise_error=False)
        assert (opened.code, opened.headers["Location"]) == (302, f"/mail#stop={token}")
        store = here.node.services.store
        assert not await store.read(customer_profile.is_unsubscribed, "no_mail_x")
        headers = {"Content-Type": kind}
        assert (await client.fetch(address, method="POST", headers=headers, body=body)).code == 200
        assert await store.read(customer_profile.is_unsubscribed, "no_mail_x")
