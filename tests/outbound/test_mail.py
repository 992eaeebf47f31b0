"""When answers are sent by e-mail."""

from pathlib import Path

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.outbound.mailing import AFTER_MS, answers, mail_settings, mailer, read_backlog
from tests.outbound.smtp_server import SmtpServer
from tests.store.stores import mark
from tests.support.client import V1Client, until
from tests.web.one_node import one_node
from tests.web.world import signed, world
from zmqchat.config.sections.outbound import Mail
from zmqchat.outbound.event_sender import Outcome
from zmqchat.outbound.mail import smtp
from zmqchat.outbound.results import Verdict
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.db import audit_log
from zmqchat.store.db.records import Side
from zmqchat.store.messages import customer_profile, delivery_states
from zmqchat.store.outbound import answer_mails, event_queue
from zmqchat.store.outbound.event_queue import Deferral, DeliveryFailure

DEFERRED = Outcome(Verdict.DEFERRED)


async def test_older_read_answer_does_not_make_newer_one_due(tmp_path: Path) -> None:
    async with one_node(tmp_path) as node:
        now_ms = [AFTER_MS]
        post = mailer(node, now_ms)
        backlog = await answers(node, 0, AFTER_MS - 1, AFTER_MS)
        new = backlog._replace(events=backlog.events[1:])
        await mark(node.services.store, "zoe", Side.CUSTOMER, 1)
        assert await post.send(backlog) == Outcome(Verdict.SKIPPED, 1)
        assert await post.send(new) == DEFERRED
        now_ms[0] = 2 * AFTER_MS - 1
        assert await post.send(new) == Outcome(Verdict.SKIPPED, 2)  # zoe has no address


@pytest.mark.parametrize("has_read", [False, True])
async def test_only_the_read_mark_stops_the_mail_to_an_online_customer(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, has_read: bool
) -> None:
    with SmtpServer(tmp_path) as office:
        monkeypatch.setenv("SSL_CERT_FILE", str(office.certificate))
        async with one_node(tmp_path) as node:
            store, online = node.services.store, node.services.cluster.online.users
            zoe = await V1Client("zoe").start(node.record.url)
            await until("zoe is online", lambda: "zoe" in online, lambda: online)
            await store.write(customer_profile.update, "zoe", {"email": "zoe@example.com"})
            backlog = await answers(node, 0)
            if has_read:
                await mark(store, "zoe", Side.CUSTOMER, 1)
            outcome = await mailer(node, [AFTER_MS], mail_settings(office)).send(backlog)
            assert outcome == Outcome(Verdict.SKIPPED if has_read else Verdict.SENT, 1)
            await zoe.close()


async def test_answers_are_sent_in_the_name_of_the_shop(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with SmtpServer(tmp_path) as office:
        monkeypatch.setenv("SSL_CERT_FILE", str(office.certificate))
        async with one_node(tmp_path) as node:
            settings = mail_settings(office, name="Alpine Shop", url="https://chat.shop.example")
            await node.services.store.write(
                customer_profile.update, "zoe", {"email": "zoe@example.com"}
            )
            post = mailer(node, [AFTER_MS], settings)
            assert await post.send(await answers(node, 0, 0)) == Outcome(Verdict.SENT, 2)
    assert office.greetings == ["chat.shop.example"]
    assert [one["From"].addresses[0].display_name for one in office.mails] == [
        "anna at Alpine Shop"
    ]


async def test_a_deferred_answer_is_neither_failed_nor_retried_early(tmp_path: Path) -> None:
    async with one_node(tmp_path) as node:
        store, (event,) = node.services.store, (await answers(node, 0)).events
        (row,) = await store.read(event_queue.due_conversations, "mail", 2**60, [], 1)
        failure, deferral = DeliveryFailure(row, event.row, 3), Deferral(row, AFTER_MS)
        await store.write(event_queue.record_results, "mail", [], [failure], [deferral])
        await store.write(event_queue.retry_now, "mail", only_failed=True)
        now_ms = node.services.clock.now_ms()
        assert await store.read(event_queue.due_conversations, "mail", now_ms + 1000, [], 1) == []
        assert (await read_backlog(node)).events[0].tries == 0


async def test_answers_expire_after_mail_is_turned_off(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with one_node(tmp_path) as node:
        store, outbound = node.services.store, node.services.outbound
        await store.write(customer_profile.update, "zoe", {"email": "zoe@example.com"})
        for customer in ("zoe", "no-address"):
            await answers(node, 0, customer=customer)
        await outbound._expire_unused_queues()
        assert await store.read(event_queue.count, "mail") == 2
        for module in (event_queue, answer_mails):
            monkeypatch.setattr(module, "MAX_AGE_MS", -1000)
        await outbound._expire_unused_queues()
        assert await store.read(event_queue.count, "mail") == 0
        assert (await store.read(audit_log.read))[0].action == "events_given_up"
        (report,) = await store.read(delivery_states.changed_since, 0)
        assert (report.conversation, report.state) == ("zoe", "failed")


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
