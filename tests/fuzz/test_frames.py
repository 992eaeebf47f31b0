"""Arbitrary WebSocket frames are handled as the RFC requires, without affecting other clients."""

import asyncio
import base64
import contextlib
import json
import logging
import os
import socket
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.fuzz.events import KINDS, any_event, events_of, with_checkpoint
from tests.fuzz.hostile import (
    connection,
    json_values,
    keep_chatting,
    logged_errors,
    numbers,
    run_in_thread,
    scaled_examples,
    texts,
)
from tests.fuzz.reach import Reach, simplest
from tests.support.accounts import ANONYMOUS, ask
from tests.support.client import DESK, V1, Event, V1Client, socket_address, until
from tests.web.one_node import GENEROUS, one_node
from tests.web.raw_sockets import frame
from zmqchat.chat.replay import replay
from zmqchat.errors import ErrorCode
from zmqchat.protocol.client_events import MAX_NUMBER, Key

USERS = ("u1", DESK)
QUERIES = ("?batch=1", "?batch=1", "", "?standby=1")  # a desk, a program, another staff page
END = "the end"  # sent last, if the connection is still open

fields = st.sampled_from(
    [
        *("key", "data", "msg", "sender", "receiver", "clientId", "createTime", "conversation"),
        *("seq", "typing", "viewing", "after", "since", "x"),
    ]
)
values = st.sampled_from([*USERS, True, False, None]) | numbers | texts | json_values
datas = st.dictionaries(fields, values, max_size=6) | json_values
events = st.one_of(
    st.sampled_from(USERS).flatmap(any_event),
    st.builds(lambda key, data: {"key": key, "data": data}, st.sampled_from(Key), datas),
    st.dictionaries(fields, values, max_size=7),
    json_values,
)
odd_events = st.sampled_from(
    [
        '{"key":' + "9" * 4000 + "}",
        '{"key":8,"data":{"conversation":"u1","seq":' + "9" * 30 + "}}",
        '{"key":9,"data":{"conversation":"u1","after":-0}}',
        '{"key":9,"data":{"since":1e999}}',
        "[" * 10_000,
        '{"data":' * 3000,
        '{"msg":"\\ud800","sender":"u1","receiver":"super_admin"}',
        '{"msg":"\\u0000","sender":"u1","receiver":"super_admin","clientId":"c"}',
        "NaN",
        "\ufeff{}",
        "",
    ]
)
payloads = st.one_of(
    events.map(lambda event: json.dumps(event).encode()),
    events.map(lambda event: json.dumps(event, ensure_ascii=False).encode(errors="surrogatepass")),
    odd_events.map(str.encode),
    st.binary(max_size=50),
)


def _fragments(payload: bytes, cuts: list[int]) -> bytes:
    """Cut a message into frames, with a ping between them."""
    places = sorted({cut % (len(payload) + 1) for cut in cuts})
    parts = [payload[a:b] for a, b in zip([0, *places], [*places, len(payload)], strict=True)]
    frames = [
        frame(part, 0 if number else 1, fin=number == len(parts) - 1)
        for number, part in enumerate(parts)
    ]
    return frame(b"?", 0x9).join(frames)


controls = st.sampled_from([0x8, 0x9, 0xA]).flatmap(
    lambda opcode: st.binary(max_size=130).map(lambda payload: frame(payload, opcode))
)
pieces = st.one_of(
    payloads.map(frame),
    payloads.map(frame),
    st.builds(_fragments, payloads, st.lists(st.integers(0), max_size=4)),
    controls,
    st.builds(frame, st.binary(max_size=20), st.integers(0, 15), fin=st.booleans()),
    st.binary(max_size=30),
    st.just(b"\x81\xff" + b"\xff" * 12),  # a message of 2^64 - 1 bytes
)


def open_websocket(sock: socket.socket, url: str, user: str) -> None:
    """Open a WebSocket on a raw socket."""
    key = base64.b64encode(os.urandom(16)).decode()
    lines = [
        f"GET /websocket/chat/{user} HTTP/1.1",
        f"Host: {urlsplit(url).netloc}",
        "Upgrade: websocket",
        "Connection: Upgrade",
        f"Sec-WebSocket-Key: {key}",
        "Sec-WebSocket-Version: 13",
        "Sec-WebSocket-Protocol: zmqchat.v1",
    ]
    sock.sendall("\r\n".join([*lines, "", ""]).encode())
    head = b""
    while not head.endswith(b"\r\n\r\n"):
        head += sock.recv(1)
    assert head.startswith(b"HTTP/1.1 101"), head


def received(sock: socket.socket) -> Iterator[tuple[int, bytes]]:
    """Read a node's frames, opcode and payload, until the connection ends."""
    with sock.makefile("rb") as stream:
        while len(head := stream.read(2)) == 2:
            size = head[1]
            if size >= 126:
                size = int.from_bytes(stream.read(2 if size == 126 else 8), "big")
            payload = stream.read(size)
            if len(payload) < size:
                return
            yield head[0] & 0x0F, payload


def check_event(event: Event) -> None:
    if event["key"] == Key.ERROR:
        assert event["data"]["code"] in set(ErrorCode)
        assert event["data"]["code"] not in {"internal", "not_stored"}, event


def outcome(sock: socket.socket) -> None:
    """Read until the reply to the final ping, or until the connection closes."""
    try:
        for opcode, payload in received(sock):
            if opcode == 0x8:
                assert not payload or int.from_bytes(payload[:2], "big") in range(1000, 5000)
                return
            if (opcode, payload) == (0xA, END.encode()):
                return
            if opcode == 0x1:
                check_event(json.loads(payload))
    except ConnectionResetError:
        pass  # closed before it read all our data


@pytest.mark.long
async def test_arbitrary_frames_get_a_reply_or_a_close(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    """Another client chats throughout, and loses no message."""
    caplog.set_level(logging.DEBUG, "tornado.general")  # where Tornado hides a `ValueError`
    async with one_node(tmp_path, limits=GENEROUS) as node:
        url, loop = node.record.url, asyncio.get_running_loop()
        bystander = await V1Client("u2").start(url)

        @scaled_examples(0.7)
        @given(st.sampled_from(USERS), st.lists(pieces, min_size=1, max_size=5))
        def play(user: str, sent: list[bytes]) -> None:
            with connection(url) as sock:
                open_websocket(sock, url, user)
                sock.sendall(b"".join(sent) + frame(END.encode(), 0x9))
                sock.shutdown(socket.SHUT_WR)
                outcome(sock)
            asyncio.run_coroutine_threadsafe(keep_chatting(bystander), loop).result()

        await run_in_thread(play)
        await bystander.close()
    assert logged_errors(caplog) == []


async def send_events(client: V1Client, sent: list[Event]) -> None:
    """Send events, and wait until the node has read them."""
    [welcome] = await client.wait_for(Key.WELCOME)
    for event in sent:
        await client.send(with_checkpoint(event, welcome["data"].get("checkpoint")))
    await client.send({"key": -1})

    def codes() -> list[str]:
        return [error["data"]["code"] for error in client.of(Key.ERROR)]

    await until("the last event is refused", lambda: ErrorCode.UNKNOWN_KEY in codes(), codes)


@pytest.mark.long
async def test_every_type_of_event_reaches_its_handler(
    tmp_path: Path, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(replay, "GATHER_S", 0.0)
    async with one_node(tmp_path, limits=GENEROUS) as node:
        url, loop, chat = node.record.url, asyncio.get_running_loop(), node.services.chat
        bystander, reach = await V1Client("u2").start(url), Reach()
        reach.watch_table(chat._handlers)

        @contextlib.asynccontextmanager
        async def session(user: str, query: str, sent: list[Event]) -> AsyncIterator[V1Client]:
            async with contextlib.AsyncExitStack() as stack:
                client = V1Client(user)
                await client.open(socket_address(url, user) + query, V1)
                stack.push_async_callback(client.close)
                await send_events(client, sent)
                yield client
            for event in client.events:
                check_event(event)

        async def visit(user: str, query: str, sent: list[Event]) -> None:
            if any(event["key"] == Key.RATE for event in sent):  # only a done case can be rated
                done = {"act": "done", "seq": MAX_NUMBER}
                await ask(f"{url}/api/conversations/u1/case", ANONYMOUS, done)
            async with session(user, query, sent):
                await keep_chatting(bystander)

        @scaled_examples(0.5)
        @given(st.sampled_from(USERS), st.sampled_from(QUERIES), st.data())
        def play(user: str, query: str, data: st.DataObject) -> None:
            sent = data.draw(st.lists(any_event(user), min_size=1, max_size=8))
            asyncio.run_coroutine_threadsafe(visit(user, query, sent), loop).result()

        await visit("u1", "", [simplest(events_of(kind, "u1")) for kind in KINDS])
        sent = [simplest(events_of(kind, DESK)) for kind in KINDS]
        async with session(DESK, QUERIES[0], sent) as desk:
            await until(
                "the replay completes",
                lambda: any(
                    "missed" in one["data"] and one["data"]["complete"]
                    for one in desk.of(Key.RESUME)
                ),
                lambda: desk.events,
            )
        assert set(reach) == set(KINDS)
        await run_in_thread(play)
        await bystander.close()
    assert logged_errors(caplog) == []
