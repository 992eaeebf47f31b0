"""Sending messages by REST."""

import datetime
import json
import time
from pathlib import Path
from typing import Any

import pytest

from tests.support.accounts import ask, connected, data_of, error_of
from tests.support.client import DESK, V1Client, until
from tests.support.jobs import keep_running
from tests.web.limits.limited_node import limited, limits
from tests.web.one_node import one_node
from tests.web.world import world
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES

pytestmark = pytest.mark.cluster

YEAR_MS = 366 * 24 * 3600 * 1000


async def test_a_message_without_a_websocket(tmp_path: Path) -> None:
    """It is delivered like a WebSocket message, and deduplicated by client id."""
    async with world(tmp_path) as here:
        url, ann, anna = f"{here.url}/api/messages", here["ann"], here["anna"]
        clients = [await connected(here.url, one) for one in (ann, anna)]
        sent = data_of(await ask(url, ann, {"msg": "hi"}))
        message = sent.pop("message")
        assert (message["sender"], message["receiver"]) == (ann.user, DESK)
        assert message["clientId"] == sent.pop("clientId")
        assert sent == {"dueAt": None, "heldUntil": None, "duplicate": False}
        headers = {"X-XSRF-Token": anna.xsrf}
        answer = {"msg": "hello", "receiver": ann.user, "clientId": "a1"}
        receipts = [data_of(await ask(url, anna, answer, **headers)) for _ in range(2)]
        assert [one["duplicate"] for one in receipts] == [False, True]
        assert receipts[0]["message"] == receipts[1]["message"]
        other = await ask(url, anna, answer | {"msg": "another"}, **headers)
        assert error_of(other) == (409, "client_id_reused")
        for client in clients:
            events = await client.wait_for(3, 2)
            assert [one["data"] for one in events] == [message, receipts[0]["message"]]
            await client.close()


async def test_scheduled_message(tmp_path: Path) -> None:
    """It is sent at a time, after a delay or on release, and is listed until then."""
    async with world(tmp_path) as here:
        url, ann = f"{here.url}/api/messages", here["ann"]

        async def act(client_id: str, act: str) -> Any:
            return await ask(f"{url}/scheduled/{client_id}", ann, {"act": act})

        later = {"msg": "later", "clientId": "c 1", "deliverAt": 4_000_000_000_000}
        assert error_of(await ask(url, ann, later)) == (400, "bad_event")
        later["deliverAt"] = due_ms = int(time.time() * 1000) + YEAR_MS // 2
        due_at = data_of(await ask(url, ann, later))["dueAt"]
        assert datetime.datetime.fromisoformat(due_at).timestamp() * 1000 == due_ms
        held = data_of(await ask(url, ann, {"msg": "held", "clientId": "c2", "holdMs": 60_000}))
        assert (held["dueAt"], held["heldUntil"] is None) == (None, False)
        listed = data_of(await ask(f"{url}/scheduled", ann))
        assert [(one["clientId"], one["msg"]) for one in listed] == [
            ("c 1", "later"),
            ("c2", "held"),
        ]
        assert data_of(await ask(f"{url}/scheduled?after=c%201", ann)) == listed[1:]
        assert data_of(await ask(f"{url}/scheduled", here["ben"])) == []
        for duplicate in (False, True):
            let_go = data_of(await act("c2", "deliver"))
            assert (let_go["message"]["msg"], let_go["duplicate"]) == ("held", duplicate)
        assert error_of(await act("c2", "cancel")) == (409, "delivered")
        for _ in range(2):
            assert data_of(await act("c%201", "cancel"))["dueAt"] is None
        assert error_of(await act("c%201", "deliver")) == (404, "not_found")
        both = {"msg": "hi", "delayMs": 1, "holdMs": 1}
        assert error_of(await ask(url, ann, both)) == (400, "bad_event")
        client = await connected(here.url, ann)
        keep_running("deliver scheduled messages")
        soon = data_of(await ask(url, ann, {"msg": "soon", "delayMs": 50}))
        await until(
            "the last one",
            lambda: soon["clientId"] in [one["data"]["clientId"] for one in client.of(3)],
            lambda: client.events,
        )
        await client.close()


async def test_open_mode_trusts_the_given_sender(tmp_path: Path) -> None:
    """As on a WebSocket; the default sender is the desk."""
    async with one_node(tmp_path) as node:
        url = f"{node.record.url}/api/messages"
        desk = await V1Client(DESK).start(node.record.url)
        data_of(await ask(url, body={"msg": "one", "sender": "u1", "clientId": "c1"}))
        data_of(await ask(url, body={"msg": "two", "receiver": "u1"}))
        events = await desk.wait_for(3, 2)
        assert [one["data"]["sender"] for one in events] == ["u1", DESK]
        later = {"msg": "x", "sender": "u1", "clientId": "c2", "holdMs": 60_000}
        data_of(await ask(url, body=later))
        assert len(data_of(await ask(f"{url}/scheduled?sender=u1"))) == 1
        act = {"act": "deliver", "sender": "u1"}
        assert data_of(await ask(f"{url}/scheduled/c2", body=act))["message"]["msg"] == "x"
        await desk.close()


async def test_session_limits_apply(tmp_path: Path) -> None:
    """Rate, length and count are limited; each rejection is counted."""
    few = limits(customer={"messages_per_s": 0.1, "message_burst": 5, "scheduled_messages": 1})
    longest = "文" * (MAX_MESSAGE_BYTES // 3)
    async with one_node(tmp_path, limits=few) as node:
        url = f"{node.record.url}/api/messages"

        async def refusal(msg: str, **when: int) -> tuple[int, str]:
            return error_of(await ask(url, body={"msg": msg, "sender": "u1", **when}))

        assert len(json.dumps(longest)) > MAX_MESSAGE_BYTES  # inflated by JSON escapes
        data_of(await ask(url, body={"msg": longest, "receiver": "u2"}))
        data_of(await ask(url, body={"msg": "hi", "sender": "u1", "delayMs": 60_000}))
        assert await refusal("hi", delayMs=60_000) == (429, "too_many_scheduled")
        assert await refusal("x" * 8000, delayMs=60_000) == (429, "too_many_scheduled")
        refused = set()
        while (429, "rate_limited") not in refused:
            refused.add(await refusal(""))
        assert refused == {(400, "empty_message"), (429, "rate_limited")}
        too_long = await ask(url, body={"msg": longest + "xx", "receiver": "u2"})
        assert error_of(too_long) == (413, "message_too_large")
        assert await limited(node, "scheduled_messages") == 2
        for limit in ("message_bytes", "messages_per_s"):
            assert await limited(node, limit) == 1
