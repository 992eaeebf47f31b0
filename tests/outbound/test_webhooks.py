"""Webhook delivery: complete and in order despite faults, without blocking the chat."""

import json
import re
import socket
from collections import Counter
from datetime import datetime
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import msgspec
import pytest

from tests.outbound.hooks import DROP, HANG, SECRET, Hook, documented_verifier
from tests.store.stores import draft, store_draft
from tests.support.client import DESK, V1Client, identity_of, until
from tests.support.cluster_processes import ClusterProcesses
from tests.web.one_node import one_node
from zmqchat.config import Webhook
from zmqchat.outbound import http
from zmqchat.outbound.addresses import CheckedResolver, is_public
from zmqchat.outbound.webhooks import sample_event
from zmqchat.protocol.webhooks import WEBHOOK_KINDS, EventKind, encode_event
from zmqchat.store.cases.case_events import BlockSpam, UndoSpam
from zmqchat.store.cases.case_state import Author
from zmqchat.store.jobs import restore_hold
from zmqchat.store.outbound import event_queue


def webhook_settings(*hooks: Hook, **more: Any) -> dict[str, list[Webhook]]:
    """Return the settings of a node with these webhooks."""
    return {"webhooks": [msgspec.convert(hook.settings(**more), Webhook) for hook in hooks]}


async def test_events_are_signed_complete_and_in_order(tmp_path: Path) -> None:
    hook = Hook(tmp_path)
    async with hook.serving(), one_node(tmp_path, **webhook_settings(hook)) as node:
        url = node.record.url
        zoe, desk = [await V1Client(name).start(url) for name in ("zoe", DESK)]
        await zoe.say("help")
        await until("all of it", lambda: len(hook.taken) == 3, lambda: hook.taken)
        await desk.say("here", to="zoe")
        await until("the answer", lambda: len(hook.taken) == 4, lambda: hook.taken)
        for client in (zoe, desk):
            await client.close()
    opened, waiting, question, answer = hook.taken
    assert [event["kind"] for event in (opened, waiting)] == ["opened", "waiting"]
    assert waiting["case"]["waitingSince"] == question["time"]
    since, due = (
        datetime.fromisoformat(waiting["case"][key]) for key in ("waitingSince", "deadline")
    )
    assert (due - since).total_seconds() == 120
    assert question["message"]["msg"] == "help"
    assert (answer["message"]["sender"], answer["displayName"]) == (DESK, "zoe")
    is_genuine = documented_verifier()
    for post in hook.posts:
        assert post.headers["Webhook-Id"] == post.event["id"]
        assert is_genuine(post.headers, post.body, SECRET.encode())
        assert not is_genuine(post.headers, post.body + b" ", SECRET.encode())
        assert not is_genuine(post.headers, post.body, b"x" * 32)
        post.headers["Webhook-Timestamp"] = "1797529050"
        assert not is_genuine(post.headers, post.body, SECRET.encode())


@pytest.mark.parametrize("kind", WEBHOOK_KINDS)
def test_a_sample_contains_what_the_guide_names(kind: str) -> None:
    guide = (Path(__file__).parents[2] / "docs/developers/webhooks.md").read_text(encoding="utf-8")
    (contents,) = re.findall(rf"^\| `{kind}` \|[^|]*\|(.*)\|$", guide, re.MULTILINE)
    optional = {"message", "case", "rating", "delivery", "email", "labels"}
    event = json.loads(encode_event(sample_event(EventKind(kind), DESK, 0)))
    assert optional & set(event) == optional & set(re.findall(r"`(\w+)`", contents))


async def test_spam_and_its_undo_are_reported(tmp_path: Path) -> None:
    hook = Hook(tmp_path)
    settings = webhook_settings(hook, events=["opened", "done"])
    async with hook.serving(), one_node(tmp_path, **settings) as node:
        await store_draft(node.services.store, draft("zoe", "help"))
        desk = identity_of(DESK, agent=True)
        by = Author(DESK, DESK)
        for count, action in enumerate((BlockSpam(by), UndoSpam(by)), 2):
            await node.services.chat.cases.act(desk, "zoe", action)
            await until("its event", lambda n=count: len(hook.taken) == n, lambda: hook.taken)
    seen = [(event["kind"], "blocked" in event["case"]) for event in hook.taken[1:]]
    assert seen == [("done", True), ("opened", False)]


@pytest.mark.long
async def test_hanging_receiver_blocks_nothing_else(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Other conversations and webhooks continue; a redirect counts as a failure."""
    monkeypatch.setattr(http, "REQUEST_TIMEOUT_S", 3)
    monkeypatch.setattr(event_queue, "backoff_ms", lambda _: 100)
    (tmp_path / "other").mkdir()
    hook, other = Hook(tmp_path), Hook(tmp_path / "other")
    failures = iter((HANG, DROP, 500, 302))
    hook.answer = lambda event: 200 if event["conversation"] != "bad" else next(failures, 200)
    other.answer = lambda _: HANG
    async with (
        hook.serving(),
        other.serving(),
        one_node(tmp_path, **webhook_settings(other, hook, events=["message"])) as node,
    ):
        people = [await V1Client(name).start(node.record.url) for name in ("bad", "good")]
        for number in range(5):
            for client in people:
                await client.say(str(number))
        expected = [str(number) for number in range(5)]
        await until("the others", lambda: hook.texts("good") == expected, lambda: hook.taken)
        assert hook.texts("bad") == []
        await until("all", lambda: hook.texts("bad") == expected, lambda: hook.taken)
        for client in people:
            await client.close()
    ids = Counter(post.event["id"] for post in hook.posts)
    assert sorted(ids.values()) == [1] * 9 + [5]
    assert {post.path for post in hook.posts} == {"/hook"}
    assert other.posts


async def test_restore_hold_keeps_events_until_confirmed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The webhook is newer than the backup, so the hold has not taken its lease."""
    async with one_node(tmp_path) as node:
        await node.services.store.write(restore_hold.begin)
    is_held = Mock(wraps=restore_hold.is_held)
    monkeypatch.setattr(restore_hold, "is_held", is_held)
    hook = Hook(tmp_path)
    async with hook.serving(), one_node(tmp_path, **webhook_settings(hook)) as node:
        services = node.services
        (item,) = services.settings.webhooks
        assert (await services.outbound.send_test_webhook(item)).reason == "restore_hold"
        await store_draft(services.store, draft("zoe", "help"))
        await until("several polls", lambda: is_held.call_count > 4, lambda: hook.posts)
        assert hook.posts == []
        await services.store.write(restore_hold.confirm, "root")
        await until("the event", lambda: hook.texts("zoe") == ["help"], lambda: hook.posts)


@pytest.mark.cluster
async def test_other_node_takes_over_when_sender_is_killed(tmp_path: Path) -> None:
    """All events arrive in order, with few duplicates."""
    hook = Hook(tmp_path)
    settings = [hook.settings(events=["message"])]
    with ClusterProcesses(tmp_path, nodes=2, webhooks=settings) as cluster:

        def sending() -> list[str]:
            return [
                name for name in cluster.nodes if "is now delivering events" in cluster.log(name)
            ]

        names = [f"c{number}" for number in range(6)]
        expected: dict[str, list[str]] = {name: [] for name in names}

        async def say(url: str, *texts: str) -> None:
            clients = [await V1Client(name).start(url) for name in names]
            for text in texts:
                for client in clients:
                    await client.say(text)
                    expected[client.user].append(text)
            for client in clients:
                await client.wait_for(3, len(texts))
                await client.close()

        def received() -> dict[str, list[str]]:
            return {name: hook.texts(name) for name in names}

        async with hook.serving():
            await until("a node to send", lambda: len(sending()) == 1, sending)
            (first,) = sending()
            (second,) = set(cluster.nodes) - {first}
            await say(cluster.url_of[first], "a", "b")
            await say(cluster.url_of[second], "c")
            await until("all", lambda: received() == expected, received)
            # Unless the machine stalled for so long that another node took over.
            assert len(hook.posts) == 18 or len(sending()) > 1, "each is sent once"
            hook.answer = lambda _: 500
            await say(cluster.url_of[first], "d", "e")
            await until("failures", lambda: len(hook.posts) > 24, lambda: len(hook.posts))
            cluster.kill(first)
            await say(cluster.url_of[second], "f")
            hook.answer = lambda _: 200
            await until("all", lambda: received() == expected, received)


@pytest.mark.parametrize(
    "address",
    [
        "127.0.0.1",
        "10.1.2.3",
        "169.254.169.254",
        "100.64.0.1",
        "0.0.0.0",
        "224.0.0.1",
        "::1",
        "fe80::1%eth0",
        "fd00::1",
        "::ffff:10.0.0.1",
        "2002:7f00:1::",
        "64:ff9b::a00:1",
    ],
)
def test_internal_addresses_are_not_public(address: str) -> None:
    """This includes IPv4 addresses embedded in IPv6."""
    assert not is_public(address)


def test_public_addresses() -> None:
    """This includes NAT64 addresses."""
    assert all(map(is_public, ("1.1.1.1", "2606:4700::1111", "64:ff9b::101:101")))


async def test_host_resolving_to_internal_address_is_rejected(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Each connection is checked; the host's public addresses stay usable."""
    found = ["1.1.1.1"]

    def look(_host: str, port: int, *_: object) -> list[Any]:
        return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", (ip, port)) for ip in found]

    monkeypatch.setattr(socket, "getaddrinfo", look)
    public, internal = CheckedResolver(internal=False), CheckedResolver(internal=True)
    assert await public.resolve("a.example", 443) == [(socket.AF_INET, ("1.1.1.1", 443))]
    found.append("10.0.0.1")
    assert len(await public.resolve("a.example", 443)) == 1
    found.remove("1.1.1.1")
    with pytest.raises(OSError, match=r"a\.example is 10\.0\.0\.1, which is not public"):
        await public.resolve("a.example", 443)
    assert len(await internal.resolve("a.example", 443)) == 1
    public.close()
    internal.close()
