"""What becomes of e-mails that a server refuses, or is slow to take."""

import asyncio
import contextlib
import socket

import pytest
from msgspec.structs import replace

from tests.outbound.mailing import AFTER_MS, answers, mail_settings, mailer
from tests.outbound.records import dropped_mails, failure
from tests.outbound.smtp_server import PASSWORD, SmtpServer, text_of
from tests.store.stores import draft, store_draft
from tests.support.client import DESK, until
from tests.web.one_node import one_node
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.outbound import gate, probes
from zmqchat.outbound.mail import smtp, staff_mail
from zmqchat.outbound.results import ObsoleteError, Verdict
from zmqchat.store.db.health import ServiceId
from zmqchat.store.messages import customer_profile, edits
from zmqchat.store.outbound import event_queue
from zmqchat.store.outbound.event_queue import MAX_AGE_MS

pytestmark = pytest.mark.long

DROPPED, REFUSED, FAILED = Verdict.DROPPED, Verdict.REFUSED, Verdict.FAILED
# The reply, and the verdicts before and after another e-mail has been accepted.
AT_RCPT = [
    ("550 5.1.1 <zoe@example.com>: no such user", DROPPED, DROPPED),
    ("550 Mailbox not found", DROPPED, DROPPED),
    ("550 Sender verify failed: unknown user", FAILED, DROPPED),
    ("552 5.2.2 mailbox full", DROPPED, DROPPED),
    ("450 4.2.1 later", REFUSED, REFUSED),
    ("550 Unrouteable address", FAILED, DROPPED),
    ("550 5.1.8 unknown domain of the sender", FAILED, DROPPED),
    ("554 5.7.1 relay access denied", FAILED, DROPPED),
    ("530 authentication required", FAILED, FAILED),
    ("550 5.2.0 SubmissionQuotaExceededException", FAILED, FAILED),
]
AFTER_DATA = [
    ("552 5.3.4 too large", DROPPED, DROPPED),
    ("554 5.6.0 invalid content", DROPPED, DROPPED),
    ("554 5.2.2 mailbox full; QuotaExceededException", FAILED, DROPPED),
    ("554 5.2.0 SubmissionQuotaExceededException", FAILED, FAILED),
    ("554 5.2.252 SendAsDenied", FAILED, DROPPED),
    ("554 Message rejected: Email address is not verified.", FAILED, DROPPED),
    ("550 The from address does not match a verified Sender Identity.", FAILED, DROPPED),
    ("550 5.4.5 daily limit exceeded", FAILED, FAILED),
    ("554 5.7.1 looks like spam", DROPPED, DROPPED),
    ("451 4.3.0 later", FAILED, FAILED),
]


@pytest.fixture
def server(tmp_path, monkeypatch):
    monkeypatch.setattr(gate, "MAX_PAUSE_S", 0.001)
    with SmtpServer(tmp_path) as server:
        monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
        yield server


async def unread_answer(node, customer, text="hi"):
    email = {"email": f"{customer}@example.com"}
    await node.services.store.write(customer_profile.update, customer, email)
    return await answers(node, 0, customer=customer, text=text)


def node_mail(folder, server, password=PASSWORD):
    (folder / "password").write_text(password)
    return mail_settings(server, password_file=str(folder / "password"), after_s=1)


@pytest.mark.parametrize(
    ("step", "reply", "alone", "among_others"),
    [("refusal_of_recipient", *row) for row in AT_RCPT] + [("refusal", *row) for row in AFTER_DATA],
)
async def test_a_mail_is_dropped_only_for_its_recipient_or_if_others_get_through(
    tmp_path, server, step, reply, alone, among_others
):
    async with one_node(tmp_path) as node:
        store, post = node.services.store, mailer(node, [AFTER_MS], mail_settings(server))
        zoe, ben = [await unread_answer(node, name) for name in ("zoe", "ben")]
        cause = reply.replace("zoe@example.com", "the recipient")

        async def refuse(expected):
            setattr(server, step, reply)
            assert (await post.send(zoe)).verdict is expected
            assert await failure(store, "mail") == (cause if expected is FAILED else None)
            assert await dropped_mails(store) == ([("zoe", cause)] if expected is DROPPED else [])
            setattr(server, step, "")

        await refuse(alone)
        if alone is DROPPED:
            return
        assert (await post.send(ben)).verdict is Verdict.SENT
        await refuse(among_others)


async def test_mail_that_was_accepted_before_a_refusal_proves_nothing(tmp_path, server):
    async with one_node(tmp_path) as node:
        post = mailer(node, [AFTER_MS], mail_settings(server))
        zoe, ben = [await unread_answer(node, name) for name in ("zoe", "ben")]
        assert (await post.send(ben)).verdict is Verdict.SENT
        server.refusal = "554 5.7.0 this account is suspended"
        assert [(await post.send(zoe)).verdict for _ in range(2)] == [FAILED, FAILED]


@pytest.mark.parametrize(
    ("refusal", "expected"),
    [
        ("450 4.1.1 unknown", [REFUSED, REFUSED, FAILED, FAILED]),
        ("550 5.1.1 unknown", [DROPPED, Verdict.SKIPPED, DROPPED, Verdict.SKIPPED]),
    ],
)
async def test_refusing_every_recipient_is_a_failure(tmp_path, server, refusal, expected):
    async with one_node(tmp_path) as node:
        store, now_ms = node.services.store, [AFTER_MS]
        post = mailer(node, now_ms, mail_settings(server))
        zoe, ben = [await unread_answer(node, name) for name in ("zoe", "ben")]
        server.refusal_of_recipient = refusal
        verdicts = [(await post.send(backlog)).verdict for backlog in (zoe, zoe, ben, zoe)]
        assert verdicts == expected

        without_address = await answers(node, 0, customer="tom")
        assert (await post.send(without_address)).verdict is Verdict.SKIPPED
        assert await failure(store, "mail") == refusal


async def test_a_refusal_without_a_status_code_is_given_up_after_a_day(tmp_path, server):
    async with one_node(tmp_path) as node:
        now_ms = [MAX_AGE_MS]
        post = mailer(node, now_ms, mail_settings(server))
        await post.send(await unread_answer(node, "ben"))
        server.refusal_of_recipient, zoe = "550 no", await unread_answer(node, "zoe")
        assert (await post.send(zoe)).verdict is REFUSED
        now_ms[0] += 1
        assert (await post.send(zoe)).verdict is DROPPED
        assert await dropped_mails(node.services.store) == [("zoe", "550 no")]


@pytest.mark.parametrize("change", ["edit", "withdraw", "erase", "other address"])
async def test_a_change_during_a_slow_submission_is_respected(tmp_path, server, change):
    async with one_node(tmp_path) as node:
        store, post = node.services.store, mailer(node, [AFTER_MS], mail_settings(server))
        server.resume.clear()
        sending = asyncio.create_task(post.send(await unread_answer(node, "zoe", "the secret")))
        await until("the recipient", lambda: server.greetings, lambda: sending)
        if change == "erase":
            await store.write(privacy.erase, DATA, "zoe", desk=DESK)
        elif change == "other address":
            await store.write(customer_profile.update, "zoe", {"email": "new@example.com"})
        else:
            await store.write(edits.change, "zoe", 1, "anna", "Sorry" if change == "edit" else None)
        server.resume.set()
        with contextlib.nullcontext() if change == "edit" else pytest.raises(ObsoleteError):
            await sending
    quoted = [text_of(mail).splitlines()[0] for mail in server.mails]
    assert quoted == (["Sorry"] if change == "edit" else [])


async def test_a_queue_uses_two_connections_and_counts_only_real_mails(
    tmp_path, server, monkeypatch
):
    monkeypatch.setattr(staff_mail, "TEST_TIMEOUT_S", 0.2)
    async with one_node(tmp_path, mail=node_mail(tmp_path, server)) as node:
        store, outbound = node.services.store, node.services.outbound
        server.resume.clear()
        for name in "abcde":
            await store.write(customer_profile.update, name, {"email": f"{name}@example.com"})
        for name in "abcdef":
            await store_draft(store, draft(name, "hi", agent="anna"))
        waiting = outbound.mailer.gate._waiting
        await until("a line", lambda: (len(waiting), len(server.greetings)) == (3, 2), waiting.copy)
        assert "timeout" in (await outbound.send_test_mail("a@example.com", "en")).response
        assert len(server.greetings) == 2
        server.resume.set()
        sender = outbound.mail_sender
        await until("all", lambda: sender.sent == 5, lambda: server.mails)
    assert (len(server.mails), sender.sent, sender.failed) == (5, 5, 0)


async def test_failed_mails_follow_a_successful_test_at_once(tmp_path, server, monkeypatch):
    monkeypatch.setattr(event_queue, "backoff_ms", lambda _: 600_000)
    async with one_node(tmp_path, mail=node_mail(tmp_path, server)) as node:
        store, outbound = node.services.store, node.services.outbound
        server.refusal = "554 5.2.0 quota"
        await store.write(customer_profile.update, "zoe", {"email": "zoe@example.com"})
        await store_draft(store, draft("zoe", "hi", agent="anna"))
        await until("a failure", lambda: any(s.failed for s in outbound.senders), lambda: None)
        server.refusal = ""
        assert (await outbound.send_test_mail("root@example.com", "en")).ok
        await until("the answer", lambda: len(server.mails) == 2, lambda: server.mails)
        assert await failure(store, "mail") is None


async def test_an_invitation_is_sent_or_audited(tmp_path, server, caplog):
    async with one_node(tmp_path, mail=node_mail(tmp_path, server)) as node:

        def invite():
            return node.services.outbound.send_invitation(
                to="b@example.com", user="ben", path="/s#l", language="en", inviter="A\nB", hours=24
            )

        assert await invite() == ""
        assert text_of(server.mails[0]).startswith("A B has invited you")
        assert f"{node.record.url}/s#l\n" in text_of(server.mails[0])
        server.refusal = "554 no"
        assert await invite() == "554 no"
        await until("a warning", lambda: "giving up" in caplog.text, lambda: caplog.text)
        await node.services.outbound._staff_mailer._tasks.finish(60)
        assert await dropped_mails(node.services.store) == [("ben", "invitation: 554 no")]


@pytest.mark.parametrize(("password", "cause"), [(PASSWORD, None), ("wrong", "535 5.7.8")])
async def test_a_probe_logs_in_and_sends_nothing(tmp_path, server, password, cause):
    async with one_node(tmp_path, mail=node_mail(tmp_path, server, password)) as node:
        found = await probes.probe(node.services.settings.merged, ServiceId("mail"))
    assert (found and found.text[:9]) == cause
    assert found is None or found.code == "sign_in_refused"
    assert server.logins > 0
    assert server.greetings == []


async def test_a_silent_server_is_a_failure(tmp_path, server, monkeypatch):
    monkeypatch.setattr(smtp, "LOGIN_TIMEOUT_S", 0.1)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        mail = replace(node_mail(tmp_path, server), server=f"127.0.0.1:{silent.getsockname()[1]}")
        async with one_node(tmp_path, mail=mail) as node:
            services, cause = node.services, "timeout while waiting for the server"
            assert (await services.outbound.send_test_mail("a@example.com", "en")).unreachable
            assert await failure(services.store, "mail") == cause
            assert str(await probes.probe(services.settings.merged, ServiceId("mail"))) == cause
