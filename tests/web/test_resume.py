"""RESUME at the socket level: catching up on missed messages."""

import asyncio
import contextlib
import functools
import json
import socket
from collections.abc import AsyncIterator, Iterator, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import msgspec
import pytest

from tests.support.client import DESK, V1Client, fetch, until
from tests.support.jobs import running
from tests.web.one_node import GENEROUS, config_of, one_node
from tests.web.raw_sockets import frame
from zmqchat.chat.messages import resume
from zmqchat.chat.sessions.hub import Hub
from zmqchat.config import Node
from zmqchat.errors import CloseCode, StoreUnavailable
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.running_node import RunningNode
from zmqchat.store.db.records import Draft
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import conversations

LARGE = "x" * 60 * 1024
READER_BYTES_PER_S = 500_000
TOO_MANY = 150  # enough large messages to fill the socket buffers of a client that does not read


async def store(node: RunningNode, count: int, text: str = "m", conversation: str = "u1") -> None:
    """Store messages of a customer as if they had come in at another node."""
    before = node.services.store.counts.stored
    for _ in range(count):
        draft = Draft(
            conversation, conversation, False, conversation, DESK, None, text, client_id=None
        )
        assert node.services.store.append(draft, lambda _outcome: None)
    await until(
        f"{count} stored",
        lambda: node.services.store.counts.stored == before + count,
        lambda: node.services.store.counts.stored - before,
    )


def seqs(client: V1Client) -> list[int]:
    """The seqs of all messages that a client received, in arrival order."""
    return [event["data"]["seq"] for event in client.of(3)]


def shown(came: Sequence[int], after: int = 0) -> list[int]:
    """The seqs that a conforming client displays: the next one is shown, lower ones dropped."""
    result = []
    for seq in came:
        if seq == after + 1:
            after = seq
            result.append(seq)
        else:
            assert seq <= after, f"a hole before {seq}: {came}"
    return result


async def test_the_missed_messages_come_in_order_and_then_the_answer(tmp_path: Path) -> None:
    """All messages after the given seq arrive, then the reply with the last seq."""
    async with one_node(tmp_path) as node:
        await store(node, 40)
        client = await V1Client("u1").start(node.record.url)
        for number, (after, count) in enumerate(((0, 40), (37, 3), (40, 0)), start=1):
            client.events.clear()
            await client.resume("u1", after)
            (answer,) = await client.wait_for(9)
            assert seqs(client) == list(range(after + 1, after + 1 + count)), number
            assert client.events[-1] is answer
            assert answer["data"] == {"conversation": "u1", "upTo": 40, "complete": True}
        await client.close()


@pytest.mark.parametrize(
    ("user", "data", "code"),
    [
        ("u1", {"conversation": "u2", "after": 0}, "forbidden"),
        ("u1", {"since": 0}, "forbidden"),
        ("u1", {"conversation": "u1"}, "bad_event"),
        ("u1", {"conversation": "u1", "after": -1}, "bad_event"),
        ("u1", {"conversation": "u1", "after": 2**63}, "bad_event"),
        ("u1", {"conversation": "u1", "after": "0"}, "bad_event"),
        ("u1", {"conversation": "", "after": 0}, "bad_name"),
        (DESK, {"conversation": "u1", "after": 0, "since": 0}, "bad_event"),
        (DESK, {"since": -1}, "bad_event"),
        (DESK, {}, "bad_event"),
    ],
)
async def test_invalid_resume_is_rejected(
    tmp_path: Path, user: str, data: dict[str, Any], code: str
) -> None:
    """Each mistake gets its error code, and no data is sent."""
    async with one_node(tmp_path) as node:
        client = await V1Client(user).start(node.record.url)
        await client.send({"key": 9, "data": data})
        (error,) = await client.wait_for(6)
        assert error["data"]["code"] == code
        assert client.of(9) == []
        await client.close()


async def test_too_large_a_gap_requires_a_reload(tmp_path: Path) -> None:
    """A gap of 500 is resent, but not one of 501, nor if the client is ahead of the store."""
    async with one_node(tmp_path) as node:
        await store(node, 501)
        client = await V1Client("u1").start(node.record.url)
        for after in (0, 502):
            await client.resume("u1", after)
            answers = await client.wait_for(9, 1 + (after > 0))
            assert answers[-1]["data"] == {
                "conversation": "u1",
                "upTo": after,
                "complete": False,
            }
        assert seqs(client) == []
        await client.resume("u1", 1)
        answers = await client.wait_for(9, 3)
        assert answers[-1]["data"]["complete"]
        assert seqs(client) == list(range(2, 502))
        await client.close()


async def test_the_newest_message_is_compared_with_the_history(tmp_path: Path) -> None:
    """Only another id or a lower head contradicts it, and then no message is sent."""
    async with one_node(tmp_path) as node:
        await store(node, 3)
        desk = await V1Client(DESK).start(node.record.url)
        await desk.resume("u1", 0)
        await desk.wait_for(9)
        ids = [event["data"]["id"] for event in desk.of(3)][-3:]
        for conversation, newest, is_contradicted in (
            ("u1", {"seq": 2, "id": ids[1]}, False),
            ("u1", {"seq": 2}, False),
            ("u1", {"seq": 0, "id": ids[1]}, False),
            ("u1", {"seq": 2, "id": ids[0]}, True),
            ("u1", {"seq": 4}, True),
            ("u2", {"seq": 2}, True),
        ):
            desk.events.clear()
            data = {"conversation": conversation, "after": 2, "newest": newest}
            await desk.send({"key": 9, "data": data})
            (answer,) = await desk.wait_for(9)
            assert answer["data"].get("contradicted", False) == is_contradicted, data
            assert answer["data"]["complete"] != is_contradicted
            assert seqs(desk) == ([] if is_contradicted else [3])
        desk.events.clear()
        await desk.send({"key": 9, "data": {"since": node.services.clock.now_ms()}})
        (answer,) = await desk.wait_for(9)
        assert [head["id"] for head in answer["data"]["heads"]] == ids[2:]
        await desk.close()


async def _resume_with_live_messages(folder: Path, monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """Resume 30 messages while a new one is delivered before and after each read of the store."""
    async with one_node(folder) as node:
        await store(node, 30)
        desk = await V1Client(DESK).start(node.record.url)
        client = await V1Client("u1").start(node.record.url)
        live: Iterator[int] = iter(range(1, 9))

        async def say_live() -> None:
            if (number := next(live, None)) is not None:
                await desk.say(f"live {number}", to="u1", client_id=f"c{number}")
                await desk.wait_for(5, number)

        read = node.services.store.read

        async def interrupted(function: Any, *arguments: Any) -> Any:
            if function not in (resume.read_position, conversations.read_range):
                return await read(function, *arguments)
            await say_live()
            answer = await read(function, *arguments)
            await say_live()
            return answer

        monkeypatch.setattr(node.services.store, "read", interrupted)
        await client.resume("u1", 0)
        (answer,) = await client.wait_for(9)
        assert answer["data"]["complete"]
        await desk.say("last", to="u1")
        await until("the last", lambda: client.of(3)[-1]["data"]["msg"] == "last", lambda: client)
        await client.close()
        await desk.close()
        return seqs(client)


async def test_live_messages_in_each_moment_of_a_resume(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The client gets every seq in order, however live messages and reads interleave."""
    came = await _resume_with_live_messages(tmp_path, monkeypatch)
    assert shown(came) == list(range(1, 40))


async def test_live_messages_would_leave_a_gap_if_not_held_back(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Negative control: shows that the test above can fail."""
    monkeypatch.setattr(Hub, "deliver", Hub.broadcast)
    came = await _resume_with_live_messages(tmp_path, monkeypatch)
    with pytest.raises(AssertionError, match="a hole"):
        shown(came)


class SlowReader:
    """A v1 client with a small window that reads a fixed number of bytes per second."""

    def __init__(self) -> None:
        self.events: list[dict[str, Any]] = []
        self.close_code: int | None = None

    async def run(self, url: str, user: str, last_seq: int) -> None:
        """Resume from the beginning and read up to a seq, or until the connection is closed."""
        parts = urlsplit(url)
        with socket.socket() as raw:
            raw.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 64 * 1024)
            raw.setblocking(False)
            await asyncio.get_running_loop().sock_connect(raw, (parts.hostname, parts.port))
            reader, writer = await asyncio.open_connection(sock=raw, limit=32 * 1024)
            writer.write(
                f"GET /websocket/chat/{user} HTTP/1.1\r\nHost: {parts.netloc}\r\n"
                "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                "Sec-WebSocket-Key: x3JJHMbDL1EzLkh9GBhXDw==\r\n"
                "Sec-WebSocket-Protocol: zmqchat.v1\r\n\r\n".encode()
            )
            await reader.readuntil(b"\r\n\r\n")
            resume = {"key": 9, "data": {"conversation": user, "after": 0}}
            writer.write(frame(json.dumps(resume).encode()))
            try:
                with contextlib.suppress(asyncio.IncompleteReadError, ConnectionResetError):
                    await self._read(reader, last_seq)
            finally:
                writer.transport.abort()
                with contextlib.suppress(OSError):
                    await writer.wait_closed()

    async def _read(self, reader: asyncio.StreamReader, last_seq: int) -> None:
        exactly = functools.partial(self._exactly, reader, asyncio.get_running_loop().time())
        self._taken = 0
        while not self.events or self.events[-1].get("data", {}).get("seq") != last_seq:
            kind, size = await exactly(2)
            if size > 125:
                size = int.from_bytes(await exactly(2 if size == 126 else 8), "big")
            payload = await exactly(size)
            if kind == 0x88:
                self.close_code = int.from_bytes(payload[:2], "big")
                return
            self.events.append(json.loads(payload))

    async def _exactly(self, reader: asyncio.StreamReader, start: float, size: int) -> bytes:
        pieces = []
        while size > 0:
            piece = await reader.readexactly(min(size, 16 * 1024))
            pieces.append(piece)
            size -= len(piece)
            self._taken += len(piece)
            due = start + self._taken / READER_BYTES_PER_S
            await asyncio.sleep(max(0, due - asyncio.get_running_loop().time()))
        return b"".join(pieces)


@contextlib.asynccontextmanager
async def reading_slowly(node: RunningNode, last_seq: int) -> AsyncIterator[None]:
    """Start a slow resume, and disconnect partway through when the block exits."""
    slow = SlowReader()
    reading = asyncio.create_task(slow.run(node.record.url, "u1", last_seq))
    await until("the first page", lambda: len(slow.events) > 2, lambda: slow.events[:1])
    yield
    reading.cancel()
    with contextlib.suppress(asyncio.CancelledError):
        await reading


@pytest.mark.long
async def test_a_slow_reader_resumes_without_being_closed(tmp_path: Path) -> None:
    """A client reading 500 kB/s gets 100 messages of 60 KiB, and live ones in order."""
    async with one_node(tmp_path) as node:
        await store(node, 100, LARGE)
        slow = SlowReader()
        reading = asyncio.create_task(slow.run(node.record.url, "u1", 111))
        desk = await V1Client(DESK).start(node.record.url)
        await until("the first page", lambda: len(slow.events) > 5, lambda: slow.events[:1])
        for number in range(10):  # all are stored long before the reader finishes
            await desk.say(LARGE, to="u1", client_id=f"c{number}")
        await desk.wait_for(5, 10)
        await until("the answer", lambda: slow.events[-1]["key"] == 9, lambda: len(slow.events), 40)
        assert slow.events[-1]["data"] == {
            "conversation": "u1",
            "upTo": 110,
            "complete": True,
        }
        await desk.say("live again", to="u1")
        await reading
        assert slow.close_code is None
        came = [event["data"]["seq"] for event in slow.events if event["key"] == 3]
        assert shown(came) == list(range(1, 112))
        await desk.close()


async def test_without_paging_a_slow_reader_would_be_closed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Negative control: sending everything at once exceeds the client's send buffer limit."""

    async def no_waiting(_outbox: object) -> None:
        pass

    monkeypatch.setattr(resume, "wait_for_room", no_waiting)
    async with one_node(tmp_path) as node:
        await store(node, TOO_MANY, LARGE)
        async with reading_slowly(node, TOO_MANY):
            await until("it is sent away", lambda: not node._sockets, lambda: node._sockets)
        closes = node._sockets.close_counts
        too_slow = str(int(CloseCode.TOO_SLOW))
        await until("it is closed", lambda: closes[too_slow] == 1, lambda: closes)


async def test_a_client_that_leaves_during_a_resume_leaves_nothing(tmp_path: Path) -> None:
    """The remaining messages are not sent, and no state is retained."""
    async with one_node(tmp_path) as node:
        await store(node, TOO_MANY, LARGE)
        async with reading_slowly(node, TOO_MANY):
            assert len(node.services.chat.resumes._workers) == 1
        resumes = node.services.chat.resumes
        await until(
            "nothing kept",
            lambda: not (node.services.chat.resumes._workers or node.services.chat.resumes._queues),
            lambda: resumes._workers,
        )


async def test_another_node_resumes(tmp_path: Path) -> None:
    """Messages accepted by one node are resumed on the other, and then delivered live."""
    config = config_of(tmp_path)
    both = [*config.nodes, Node(name="n2", http="127.0.0.1:0")]
    config = msgspec.structs.replace(config, nodes=both)
    async with running(config, both[0]) as first, running(config, both[1]) as second:
        await asyncio.gather(first.join(), second.join())
        desk = await V1Client(DESK).start(first.record.url)
        for number in range(5):
            await desk.say(f"{number}", to="u1", client_id=f"c{number}")
        await desk.wait_for(5, 5)
        client = await V1Client("u1").start(second.record.url)
        await client.resume("u1", 2)
        (answer,) = await client.wait_for(9)
        assert answer["data"] == {"conversation": "u1", "upTo": 5, "complete": True}
        await client.say("and back", client_id="c")
        await until("the last", lambda: shown(seqs(client), 2) == [3, 4, 5, 6], lambda: client)
        await client.close()
        await desk.close()


async def test_a_flood_is_answered_a_few_at_a_time(tmp_path: Path) -> None:
    """Identical resumes are merged; beyond a hundred conversations the agent must wait."""
    async with one_node(tmp_path, limits=GENEROUS) as node:
        await store(node, 20)
        client = await V1Client("u1").start(node.record.url)
        for _ in range(200):
            await client.resume("u1", 0)
        await client.say("still served", client_id="c1")
        await client.wait_for(5)
        await until(
            "all answered",
            lambda: not node.services.chat.resumes._workers,
            lambda: node.services.chat.resumes._queues,
        )
        assert client.of(6) == []
        await client.wait_for(9)
        await until(
            "everything",
            lambda: shown(seqs(client)) == list(range(1, 22)),
            lambda: shown(seqs(client)),
        )
        desk = await V1Client(DESK).start(node.record.url)
        loop_turn = asyncio.Event()
        read = node.services.store.read

        async def held(*args: Any) -> Any:
            await loop_turn.wait()
            return await read(*args)

        node.services.store.read = held  # type: ignore[assignment,method-assign]
        for number in range(150):
            await desk.resume(f"u{number}", 0)
        errors = await desk.wait_for(6, 49)
        assert {event["data"]["code"] for event in errors} == {"busy"}
        assert all(event["data"]["retryable"] for event in errors)
        loop_turn.set()
        await desk.wait_for(9, 101)
        await client.close()
        await desk.close()


async def test_database_outage_makes_the_resume_incomplete(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The client keeps what was sent and is asked to reload; live messages continue."""
    async with one_node(tmp_path) as node:
        await store(node, 3)
        client = await V1Client("u1").start(node.record.url)
        desk = await V1Client(DESK).start(node.record.url)

        async def unavailable(*_: object) -> None:
            raise StoreUnavailable("gone for the test")

        with monkeypatch.context() as patch:
            patch.setattr(node.services.store, "read", unavailable)
            await client.resume("u1", 1)
            await desk.send({"key": 9, "data": {"since": 7}})
            (answer,) = await client.wait_for(9)
            assert answer["data"] == {"conversation": "u1", "upTo": 1, "complete": False}
            (answer,) = await desk.wait_for(9)
            assert answer["data"] == {"heads": [], "time": 7, "complete": False}
        await client.say("live")
        await client.wait_for(3)
        assert seqs(client) == [4]
        metrics = (await fetch(f"{node.record.url}/metrics")).body.decode()
        assert 'zmqchat_resumes_total{result="incomplete"} 2.0' in metrics
        await client.close()
        await desk.close()


async def test_agent_receives_the_changed_conversations(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Each comes with its head and read marks; if there are too many, they are not listed."""
    async with one_node(tmp_path) as node:
        await store(node, 1, conversation="old")
        desk = await V1Client(DESK).start(node.record.url)
        (welcome,) = await desk.wait_for(0)
        assert len(welcome["data"]["databaseEpoch"]) == 16
        await store(node, 2, conversation="new")
        await desk.send({"key": 8, "data": {"conversation": "new", "seq": 1}})
        await desk.wait_for(8)
        monkeypatch.setattr(resume, "LOOK_BACK_MS", 0)
        since = welcome["data"]["time"]
        await desk.send({"key": 9, "data": {"since": since}})
        (answer,) = await desk.wait_for(9)
        (head,) = [head for head in answer["data"]["heads"] if head["conversation"] == "new"]
        assert head.pop("updatedAt").endswith("Z")
        case = head.pop("case")
        assert (case["status"], case["assignee"]) == ("open", None)
        assert len(head.pop("id")) == 16
        assert head == {"conversation": "new", "seq": 2, "customerRead": 2, "deskRead": 1}
        assert answer["data"]["time"] >= since
        assert answer["data"]["complete"]
        monkeypatch.setattr(resume, "MAX_HEADS", 1)
        await desk.send({"key": 9, "data": {"since": 0}})
        answers = await desk.wait_for(9, 2)
        assert (answers[-1]["data"]["heads"], answers[-1]["data"]["complete"]) == ([], False)
        await desk.close()


def erase(folder: Path, name: str) -> None:
    """Erase a person as a command does."""
    with open_database(f"sqlite:///{folder}/chat.db") as transactions:
        privacy.erase(transactions, DATA, name, desk=DESK)


async def test_erasure_makes_resumes_incomplete(tmp_path: Path) -> None:
    """Applies to resuming one conversation or all of them; the page then reloads."""
    async with one_node(tmp_path) as node:
        await store(node, 3)
        desk = await V1Client(DESK).start(node.record.url)
        (welcome,) = await desk.wait_for(0)
        await asyncio.to_thread(erase, tmp_path, "u1")
        await desk.resume("u1", 3)
        await desk.send({"key": 9, "data": {"since": welcome["data"]["time"]}})
        one, every = await desk.wait_for(9, 2)
        assert one["data"] == {"conversation": "u1", "upTo": 3, "complete": False}
        assert (every["data"]["heads"], every["data"]["complete"]) == ([], False)
        assert seqs(desk) == []
        await desk.close()
