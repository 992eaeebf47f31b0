"""Reading a socket with an edge-triggered descriptor."""

import asyncio
import functools
import itertools
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import pytest
import zmq

from tests.support.client import until
from zmqchat.mesh.bus import DRAIN_LIMIT
from zmqchat.mesh.receiving import SocketReader


class Pipe(NamedTuple):
    """Two connected sockets, and what the reader of the second has taken."""

    near: zmq.SyncSocket
    far: zmq.SyncSocket
    reader: SocketReader[bytes]
    taken: list[bytes]


@pytest.fixture
def pipe() -> Iterator[Pipe]:
    """Two sockets in one process, the second not read so far."""
    taken: list[bytes] = []
    with zmq.Context() as context:
        near, far = context.socket(zmq.PAIR), context.socket(zmq.PAIR)
        for socket in (near, far):
            socket.setsockopt(zmq.SNDHWM, 0)
            socket.setsockopt(zmq.RCVHWM, 0)
        near.bind("inproc://pipe")
        far.connect("inproc://pipe")
        reader = SocketReader(far, functools.partial(far.recv, zmq.DONTWAIT), taken.append)
        yield Pipe(near, far, reader, taken)
        reader.stop()
        context.destroy(linger=0)


async def _rounds(count: int = 5) -> None:
    for _ in range(count):
        await asyncio.sleep(0)


def test_frames_before_and_after_start_are_read(
    pipe: Pipe, loop_factory: Callable[[], asyncio.AbstractEventLoop]
) -> None:
    async def main() -> None:
        pipe.near.send(b"early")
        pipe.reader.start()
        for count in range(1, 20):
            await until("a frame", lambda: len(pipe.taken) == count, lambda: pipe.taken)  # noqa: B023
            pipe.near.send(b"%d" % count)
        await until("the last", lambda: len(pipe.taken) == 20, lambda: pipe.taken)
        pipe.reader.stop()

    with asyncio.Runner(loop_factory=loop_factory) as runner:
        runner.run(main())


def test_schedule_reads_frames_after_the_edge_was_consumed(
    pipe: Pipe, loop_factory: Callable[[], asyncio.AbstractEventLoop]
) -> None:
    async def main() -> None:
        pipe.reader.start()
        await _rounds()
        for number in range(10):
            pipe.near.send(b"%d" % number)
        assert int(pipe.far.getsockopt(zmq.EVENTS)) & zmq.POLLIN
        await _rounds()
        assert pipe.taken == [], "the descriptor told of them: this trap is none any more"
        pipe.reader.schedule()
        await _rounds()
        assert len(pipe.taken) == 10
        pipe.reader.stop()

    with asyncio.Runner(loop_factory=loop_factory) as runner:
        runner.run(main())


async def test_one_iteration_reads_at_most_the_drain_limit(pipe: Pipe) -> None:
    for number in range(1000):
        pipe.near.send(b"%d" % number)
    pipe.reader.start()
    counts = [0]
    while counts[-1] < 1000:
        await asyncio.sleep(0)
        counts.append(len(pipe.taken))
    steps = [after - before for before, after in itertools.pairwise(counts)]
    assert max(steps) == DRAIN_LIMIT
    pipe.reader.stop()


async def test_handler_error_does_not_strand_later_frames(pipe: Pipe) -> None:
    taken: list[bytes] = []

    def take(frame: bytes) -> None:
        if frame == b"3":
            raise LookupError("three")
        taken.append(frame)

    errors: list[dict[str, Any]] = []
    asyncio.get_running_loop().set_exception_handler(lambda _, context: errors.append(context))
    reader = SocketReader(pipe.far, functools.partial(pipe.far.recv, zmq.DONTWAIT), take)
    reader.start()
    for number in range(10):
        pipe.near.send(b"%d" % number)
    await until("all but one", lambda: len(taken) == 9, lambda: taken)
    assert [str(error["exception"]) for error in errors] == ["three"]
    reader.stop()


async def test_nothing_is_read_after_stop(pipe: Pipe) -> None:
    pipe.reader.start()
    pipe.near.send(b"late")
    pipe.reader.stop()
    pipe.reader.schedule()
    await _rounds()
    assert pipe.taken == []
