"""Webhooks and mail servers that an admin manages while the node runs."""

import asyncio
import functools
import socket
import ssl
from pathlib import Path

import pytest

from tests.outbound.admin_requests import admin, post
from tests.outbound.hooks import Hook, documented_verifier
from tests.outbound.senders import event_senders
from tests.outbound.smtp_server import PASSWORD, USER, SmtpServer, text_of
from tests.store.stores import draft, store_draft
from tests.support.accounts import ask, data_of
from tests.support.certificates import make_authority
from tests.support.client import eventually, until
from tests.web.world import world
from zmqchat.config.cards import CardId
from zmqchat.outbound import addresses, event_sender
from zmqchat.outbound.event_sender import EventSender
from zmqchat.settings import editing
from zmqchat.store.jobs import leases, restore_hold
from zmqchat.store.messages import customer_profile
from zmqchat.store.outbound import deliveries, event_queue

UPDATE_JOB = "update the senders"


@pytest.fixture(autouse=True)
def local_network(monkeypatch: pytest.MonkeyPatch) -> None:
    """Resolve every host name to this machine, and poll often."""
    resolve = socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", lambda _, *a, **k: resolve("127.0.0.1", *a, **k))
    monkeypatch.setattr(leases, "RENEW_AFTER_S", 0.2)
    monkeypatch.setattr(event_sender, "COUNT_INTERVAL_S", 0)


async def test_webhook_is_added_changed_paused_and_deleted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    make_authority(tmp_path, "crm", "DNS:crm.shop.example")
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    tls.load_cert_chain(tmp_path / "crm.pem", tmp_path / "crm.key")
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "crm.pem"))
    monkeypatch.setattr(event_queue, "backoff_ms", lambda _: 600_000)
    hook, card = Hook(tmp_path), "settings/webhook/crm"
    hook.response_body = b"thanks"
    url = hook.url.replace("http://127.0.0.1", "https://crm.shop.example")
    async with hook.serving(tls), world(tmp_path) as here:
        store, outbound = here.node.services.store, here.node.services.outbound

        async def log() -> list[tuple[str, int, str]]:
            rows = data_of(await ask(f"{here.url}/api/webhooks/crm/deliveries", here["root"]))
            return [(row["kind"], row["status"], row["response"]) for row in rows[:2]]

        await post(here, card, changes={"url": url, "events": ["message"]})
        assert (await post(here, "webhooks/crm/test"))["reason"] == "incomplete"
        secret = (await post(here, f"{card}/secret"))["secret"]
        assert (await post(here, "webhooks/crm/test"))["reason"] == "not_public"
        monkeypatch.setattr(addresses, "is_public", lambda _: True)
        assert (await post(here, "webhooks/crm/test"))["ok"]
        (sample,) = hook.posts
        assert sample.event["test"]
        assert documented_verifier()(sample.headers, sample.body, secret.encode())

        hook.answer = lambda _: 404
        await store_draft(store, draft("zoe", "1"))
        await eventually(log, [("message", 404, "Not Found"), ("test", 200, "thanks")])
        hook.answer = lambda _: 200
        await post(here, card, changes={"url": f"{url}2"})
        await until("the retry", lambda: hook.texts("zoe") == ["1"], lambda: hook.posts)
        assert hook.posts[-1].path == "/hook2"

        await post(here, card, changes={"paused": True})
        for text in "23":
            await store_draft(store, draft("zoe", text))
        await until("a queue", lambda: event_senders(outbound)[0].waiting == 2, lambda: hook.taken)
        assert (await post(here, "webhooks/crm/test"))["ok"]
        assert hook.texts("zoe") == ["1"]
        await post(here, card, changes={"paused": False})
        await until("the rest", lambda: hook.texts("zoe") == list("123"), lambda: hook.posts)

        await post(here, card, changes={"paused": True})
        await store_draft(store, draft("zoe", "4"))
        await post(here, f"{card}/delete")
        await until("no sender", lambda: not event_senders(outbound), lambda: outbound.senders)
        receiver = deliveries.stored_receiver_name("crm")

        async def clean_up() -> list[object]:
            """Return what is left. A write that was under way needs the next periodic run."""
            await here.node.jobs.run(UPDATE_JOB)
            attempts = await store.read(deliveries.list_recent, receiver)
            return [*attempts, *await store.read(event_queue.list_receivers)]

        await eventually(clean_up, [])
        await store_draft(store, draft("zoe", "5"))
        assert await store.read(event_queue.count, receiver) == 0


async def test_cleanup_is_repeated_once_the_sender_of_a_deleted_webhook_has_stopped(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A cleanup can see the deletion before the node has reloaded its settings."""
    poll = EventSender.poll
    monkeypatch.setattr(EventSender, "poll", lambda _: asyncio.sleep(0))  # only the test polls
    async with world(tmp_path) as here:
        services, card = here.node.services, "settings/webhook/crm"
        store, settings, outbound = services.store, services.settings, services.outbound
        await post(here, card, changes={"url": "https://crm.shop.example", "paused": True})
        await post(here, f"{card}/secret")

        async with settings._reload_lock:
            editor = editing.Editor(settings.sources)
            await store.write(editing.delete, editor, CardId("webhook", "crm"))
            await here.node.jobs.run(UPDATE_JOB)
            (sender,) = event_senders(outbound)
            await poll(sender)
            await store_draft(store, draft("zoe", "late"))
        await settings.reload()
        await until("no sender", lambda: not event_senders(outbound), lambda: outbound.senders)
        await eventually(lambda: store.read(event_queue.list_receivers), set())


async def test_mail_server_is_entered_tested_and_held_after_a_restore(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    with SmtpServer(tmp_path) as server:
        monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
        async with world(tmp_path) as here:
            store, outbound = here.node.services.store, here.node.services.outbound
            send_test = functools.partial(post, here, "mail/test", to="root@shop.example")

            def send_reset() -> None:
                outbound.send_password_reset(
                    to="anna@shop.example", user="anna", path="/reset", language="de", minutes=30
                )

            assert (await send_test())["reason"] == "incomplete"
            assert (await ask(f"{here.url}/api/mail/test", admin(here), {"to": "x"})).code == 400

            await store_draft(store, draft("zoe", "Where is my tent?"))
            await store.write(customer_profile.update, "zoe", {"email": "zoe@example.com"})
            await store_draft(store, draft("zoe", "Before the setup", agent="anna"))
            await store.write(restore_hold.begin)
            look = {"look.name": "Tent Shop", "look.logo": "https://shop.example/logo.png"}
            await post(here, "settings/site/shop", changes=look)
            address = server.address.replace("127.0.0.1", "smtp.shop.example")
            mail = {"server": address, "user": USER, "sender": "chat@shop.example", "after_s": 1}
            await post(here, "settings/mail/-", changes=mail)
            await post(here, "settings/mail/-/secret", value="wrong")
            assert (await send_test())["reason"] == "restore_hold"
            send_reset()
            await until("a warning", lambda: "is on hold" in caplog.text, lambda: caplog.text)
            await store.write(restore_hold.confirm, "root")

            assert (await send_test())["reason"] == "not_public"
            monkeypatch.setattr(addresses, "is_public", lambda _: True)
            assert (await send_test())["status"] == 535
            await post(here, "settings/mail/-/secret", value=PASSWORD)
            result = await send_test()
            assert (result["ok"], result["status"], result["response"]) == (True, 250, "taken")
            send_reset()
            await store_draft(store, draft("zoe", "It ships today", agent="anna"))
            await until("all mails", lambda: len(server.mails) == 3, lambda: server.mails)
    texts = {str(one["To"]): text_of(one) for one in server.mails}
    assert f"{here.url}/reset" in texts["anna@shop.example"]
    assert "It ships today" in texts["zoe@example.com"]
    assert "Before the setup" not in texts["zoe@example.com"]
    mails = {str(one["To"]): one for one in server.mails}
    letter = mails.pop("zoe@example.com")
    assert letter["From"].addresses[0].display_name == "anna at Tent Shop"
    for one in mails.values():
        assert one["From"].addresses[0].display_name == "Tent Shop"
        assert look["look.logo"] in text_of(one, "html")
