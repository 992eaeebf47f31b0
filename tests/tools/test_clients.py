"""The load generator detects lost, duplicated and reordered messages."""

import pytest

from tests.tools.bench.clients import Stream, read_message
from tests.tools.bench.entrances import Entrance
from tests.tools.bench.relay import percentiles
from zmqchat.protocol.client_events import Message, Send
from zmqchat.protocol.client_frames import encode_message
from zmqchat.protocol.event_decoder import decode_event


def _stream(*counters: int) -> Stream:
    stream = Stream()
    for counter in counters:
        stream.see(counter, counter + 7)
    return stream


@pytest.mark.parametrize(
    ("seen", "faults"),
    [
        ((1, 2, 3, 4), (0, 0, 0)),
        ((1, 2, 4), (1, 0, 0)),
        ((1, 2), (2, 0, 0)),
        ((), (4, 0, 0)),
        ((1, 2, 2, 3, 4), (0, 1, 0)),
        ((1, 3, 2, 4), (0, 0, 1)),
        ((4, 1, 3, 2), (0, 0, 3)),
        ((1, 3, 2, 2, 4), (0, 1, 1)),
    ],
)
def test_stream_counts_lost_duplicated_and_reordered_messages(
    seen: tuple[int, ...], faults: tuple[int, int, int]
) -> None:
    stream = _stream(*seen)
    assert (stream.lost(4), stream.doubled, stream.out_of_order) == faults


def test_seq_out_of_step_with_counter_counts_as_reordered() -> None:
    stream = Stream()
    for counter, seq in ((1, 51), (2, 52), (3, 54)):
        stream.see(counter, seq)
    assert stream.out_of_order == 1


@pytest.mark.parametrize("client_ids", ["growing", "random", "none"])
def test_clients_speak_the_wire_format(client_ids: str) -> None:
    """A node understands what the clients send, and they find counter and seq in its answer."""
    template = Entrance("http://localhost").template("c23", 23, client_ids)
    event = decode_event(template % {b"n": 17, b"r": 2**32 - 1, b"t": "订单 42".encode()})
    assert isinstance(event, Send)
    assert (event.client_id is None) == (client_ids == "none")
    message = Message(
        id="0123456789abcdef",
        seq=18,
        conversation=event.sender,
        sender=event.sender,
        receiver=event.receiver,
        agent=None,
        msg=event.msg,
        create_time="2023-05-16T08:00:00.000Z",
        client_id=event.client_id,
        kind="text",
    )
    assert read_message(encode_message(message)) == (23, 17, 18)


def test_percentiles_are_values_that_occurred() -> None:
    """Of a thousand latencies the 99th percentile is the 990th, in milliseconds."""
    figures = percentiles([number / 1000 for number in range(1000, 0, -1)])
    assert figures == pytest.approx({"p50_ms": 500, "p99_ms": 990, "p999_ms": 999, "max_ms": 1000})
