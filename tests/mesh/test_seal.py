"""Sealed frames are unreadable without the cluster secret, and cannot be forged or replayed."""

import contextlib
import itertools

import pytest

from tests.mesh.buses import CLUSTER, beat, chat, direct, forwarded, request
from tests.support.client import until
from zmqchat.errors import BadFrame
from zmqchat.mesh import seal
from zmqchat.mesh.dispatch import chat_topics, control_topics
from zmqchat.mesh.parcel import pack
from zmqchat.mesh.seal import REPLAY_WINDOW, Seal
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.mesh_frames import Header

OLD, NEW = b"o" * 32, b"n" * 32
TOPICS = (*chat_topics(2), *control_topics(2))
SENDER = Codec(CLUSTER, 1, 7)
FRAME = SENDER.encode_chat(chat(1, b"my door is 9035"))


def sender(*secrets):
    return Seal(SENDER, *(secrets or [OLD]))


def receiver(*secrets):
    return Seal(Codec(CLUSTER, 2, 1), *(secrets or [OLD]))


def refusal(opener, message):
    with pytest.raises(BadFrame) as caught:
        opener.open(message, TOPICS)
    return caught.value.reason


@pytest.mark.parametrize(
    ("topic", "message"),
    [
        (b"m/", FRAME),
        (b"m/", pack([FRAME, FRAME])[0]),
        (b"h/", SENDER.encode_control(beat(1))),
        (b"n/2/", SENDER.encode_control(request(1), 2)),
    ],
)
def test_only_topic_and_header_stay_readable(topic, message):
    sealed = sender().seal(message)
    assert sealed.startswith(topic)
    assert receiver(NEW).claimed_origin(sealed) == Header(1, 7, 0)
    assert not any(text in sealed for text in (b"door", b"customer", message[-8:]))
    assert receiver().open(sealed, TOPICS) == message


@pytest.mark.parametrize("knows_stream", [False, True])
def test_no_byte_can_be_changed_or_cut_off(knows_stream):
    ours, opener = sender(), receiver()
    if knows_stream:
        opener.open(ours.seal(FRAME), TOPICS)
    sealed = ours.seal(FRAME)
    for at in range(len(sealed)):
        refusal(opener, sealed[:at] + bytes([sealed[at] ^ 1]) + sealed[at + 1 :])
        refusal(opener, sealed[:at])
    refusal(opener, b"h/" + sealed[2:])
    assert opener.open(sealed, TOPICS) == FRAME  # the forgeries have not used up its counter


def test_what_cannot_be_opened_is_a_strangers():
    for message in (b"", b"n/", FRAME, pack([FRAME, FRAME])[0], sender(NEW).seal(FRAME)):
        assert refusal(receiver(), message) == "stranger"
    assert refusal(receiver(), sender().seal(SENDER.encode_control(request(1), 3))) == "stranger"


def test_another_clusters_frames_name_no_origin():
    sealed = Seal(Codec("another", 1, 7), NEW).seal(FRAME)
    assert refusal(receiver(), sealed) == "cluster"
    assert receiver().claimed_origin(sealed) is None


def test_no_key_and_nonce_are_used_twice():
    """A copied database can give two runs the same node number and incarnation."""
    first, second = sender(), sender()
    sealed = [
        one.seal(topic + bytes(50)) for one in (first, second) for topic in [b"m/", b"h/"] * 2
    ]
    assert len({one[-50:-16] for one in sealed}) == len(sealed)


def test_a_message_is_accepted_once_in_any_order():
    ours, opener = sender(), receiver()
    sealed = [ours.seal(FRAME) for _ in range(3 * REPLAY_WINDOW)]
    for start in range(0, len(sealed), REPLAY_WINDOW):
        late_first = reversed(sealed[start : start + REPLAY_WINDOW])
        assert all(opener.open(one, TOPICS) == FRAME for one in late_first)
    assert not any(opener.open(one, TOPICS) for one in sealed)
    assert ours.open(sealed[0], TOPICS) is None  # its own, back from a forwarder


def test_a_burst_of_chat_does_not_outdate_a_beat():
    ours, opener = sender(), receiver()
    overtaken = ours.seal(SENDER.encode_control(beat(1)))
    for _ in range(2 * REPLAY_WINDOW):
        opener.open(ours.seal(FRAME), TOPICS)
    assert opener.open(overtaken, TOPICS)


def test_neighbouring_steps_of_a_rotation_hear_each_other():
    steps = [(OLD,), (OLD, NEW), (NEW, OLD), (NEW,)]
    for before, after in itertools.pairwise(steps):
        for sending, receiving in ((before, after), (after, before)):
            assert receiver(*receiving).open(sender(*sending).seal(FRAME), TOPICS) == FRAME
    assert refusal(receiver(NEW), sender(OLD, NEW).seal(FRAME)) == "stranger"


def test_only_authentic_streams_take_memory_and_only_so_many(monkeypatch):
    monkeypatch.setattr(seal, "MAX_STREAMS", 3)
    opener = receiver()
    refusal(opener, sender(NEW).seal(FRAME))
    assert not opener._incoming
    assert all(opener.open(sender().seal(FRAME), TOPICS) for _ in range(5))
    assert len(opener._incoming) == 3


@pytest.mark.parametrize(
    "kind", [lambda: direct(secret=OLD), lambda: forwarded(2, secret=OLD)], ids=["direct", "two"]
)
async def test_a_bus_delivers_neither_forged_nor_repeated_frames(kind):
    with kind() as mesh, contextlib.closing(mesh):
        a, b = mesh.join(1).start(), mesh.join(2).start()
        await mesh.meet(a, b)
        stranger = mesh.stranger()
        b.bus.set_peers([a.peer, *([stranger.peer] if stranger.peer else [])])
        third = Codec(CLUSTER, 3, 1)
        recorded = Seal(third, OLD).seal(third.encode_chat(chat(1)))

        def sent_often():
            for message in (recorded, FRAME):
                stranger.send(message, b)
            return b.bus.counts.dropped["stranger"] >= 4

        await until("forgeries are counted", sent_often, lambda: b.bus.counts.dropped)
        for number in range(2, 100):
            a.bus.publish_chat(chat(number))
        await b.gets_chat(a, 98)
        assert [(node, one.seq) for node, one in b.sink.chats] == [
            (3, 1),
            *((1, number) for number in range(2, 100)),
        ]
        assert set(b.sink.unreadable) == {Header(1, 7, 0)}
        assert set(b.bus.counts.dropped) == {"stranger"}
