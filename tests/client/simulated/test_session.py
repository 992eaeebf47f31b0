"""Pings, and the answers to requests on one connection."""

import asyncio
from asyncio import sleep

import pytest

from tests.client.simulated.clock import elapsed_s
from tests.client.simulated.node import CASE, DROP, SILENCE, Late
from tests.support.client import DESK
from zmqchat.client import ErrorCode, Failure, Refused, Typing, Unanswered, Welcome
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.server_events import Head

BUSY = {"code": "busy", "msg": "busy", "clientId": None, "retryable": True}


async def test_answered_pings_keep_an_idle_connection(cluster):
    cluster.n1.usual["ping"] = Late(2.9)
    async with cluster.connect() as ann:
        await sleep(60)
    assert [type(event) for event in ann.events] == [Welcome]


async def test_a_stall_between_two_intervals_keeps_the_connection(cluster):
    async with cluster.connect() as ann:
        await ann.client.send("hello")
        cluster.n1.freeze()
        await sleep(12.9)
        cluster.n1.recover()
        await sleep(10)
    assert ann.nodes == ["n1"]


async def test_any_event_shows_that_the_node_is_alive(cluster):
    cluster.n1.usual["ping"] = SILENCE
    async with cluster.connect() as ann:
        await sleep(12)
        cluster.write("ann", "alive")
        await sleep(13)
    assert ann.nodes == ["n1"]


async def test_each_frozen_node_is_left_after_one_ping(cluster):
    async with cluster.connect() as ann:
        for node in (cluster.n1, cluster.n2):
            node.freeze()
            cluster.write("ann", node.name)
            await sleep(13.5)
            node.recover()
    assert [(one.node, one.at_s) for one in cluster.requests("welcome")] == [
        ("n1", 0),
        ("n2", 13.5),
        ("n1", 27),
    ]
    assert ann.texts == ["n1", "n2"]


async def test_a_slow_ack_finds_a_frozen_node_early(cluster):
    async with cluster.connect() as ann:
        cluster.n1.freeze()
        assert (await ann.client.send("hello")).seq == 1
        assert elapsed_s() < 5
    assert (ann.nodes, ann.texts) == (["n1", "n2"], ["hello"])


async def test_a_slow_ack_causes_one_ping_and_one_message(cluster):
    cluster.ping_interval_s = 1000
    async with cluster.connect() as ann:
        for seq in (1, 2):
            cluster.n1.script("send", Late(2.5))  # the retry gets a second ACK
            assert (await ann.client.send(str(seq))).seq == seq
            await sleep(8)
            assert len(cluster.requests("ping")) == seq
    assert (ann.nodes, ann.texts) == (["n1"], ["1", "2"])


async def test_a_send_moves_to_the_next_connection_without_using_a_retry(cluster):
    cluster.n1.script("send", DROP)
    async with cluster.connect(retries=0) as ann:
        assert (await ann.client.send("hello")).seq == 1
        cluster.n2.script("send", SILENCE)
        with pytest.raises(Unanswered):
            await ann.client.send("lost")


@pytest.mark.parametrize("turns", range(8))
async def test_a_send_at_any_moment_of_a_drop_is_stored_once(cluster, turns):
    async with cluster.connect(retries=0) as ann:
        dropping = asyncio.create_task(ann.client.reconnect())
        for _ in range(turns):
            await sleep(0)
        await ann.client.tell(Typing(typing=True))
        await ann.client.send("hello")
        await dropping
        await sleep(1)
    assert ann.texts == ["hello"]


async def test_an_error_goes_to_its_own_request(cluster):
    cluster.n1.script("send", ErrorCode.BUSY, None, ErrorCode.EMPTY_MESSAGE)
    async with cluster.connect() as ann:
        assert (await ann.client.send("hello")).seq == 1
        with pytest.raises(Refused) as raised:
            await ann.client.send(" ", client_id="c2")
    assert (raised.value.code, raised.value.client_id) == (ErrorCode.EMPTY_MESSAGE, "c2")
    assert not ann.seen(Failure)


async def test_an_error_without_a_waiting_request_is_an_event(cluster):
    async with cluster.connect() as ann:
        await ann.client.send("hello", client_id="done")
        for node in (cluster.n1, cluster.n2):  # before any resume, and after one
            node.push(Key.ERROR, BUSY)
            node.push(Key.ERROR, BUSY | {"clientId": "done"})
            await sleep(1)
            await ann.client.reconnect()
            await sleep(6)
    assert [failure.client_id for failure in ann.seen(Failure)] == [None, "done"] * 2


async def test_unknown_and_unrequested_events_are_ignored(cluster):
    async with cluster.connect() as ann:
        cluster.n1.push(999, {})
        cluster.n1.push(Key.PING, {})
        cluster.n1.push(Key.RESUME, {"complete": True})
        cluster.write("ann", "hello")
        await sleep(1)
    assert (len(ann.events), ann.texts) == (2, ["hello"])


async def test_a_busy_node_is_asked_to_resume_every_second(cluster):
    cluster.n2.script("resume", ErrorCode.BUSY, ErrorCode.BUSY)
    async with cluster.connect() as ann:
        await ann.client.send("first")
        cluster.n1.die()
        cluster.write("ann", "missed")
        await sleep(5)
    assert [round(one.at_s, 1) for one in cluster.requests("resume")] == [0.5, 1.5, 2.5]
    assert (ann.nodes, ann.texts, ann.seen(Failure)) == (["n1", "n2"], ["first", "missed"], [])


async def test_a_connection_that_ends_between_two_resumes_loses_nothing(cluster):
    def answer_and_close(socket):
        head = Head("ann", 2, 0, 0, "", CASE)
        socket.push(Key.RESUME, {"complete": True, "heads": [head]})
        socket.close(CloseCode.GOING_AWAY)

    cluster.n2.script("heads", answer_and_close)
    async with cluster.connect(DESK) as desk:
        await desk.client.send("first", to="ann")
        cluster.n1.die()
        cluster.write("ann", "missed")
        await sleep(5)
    assert (desk.nodes, desk.texts) == (["n1", "n2", "n3"], ["first", "missed"])


async def test_a_resume_ignores_what_answers_other_requests(cluster):
    def answer_others(socket):
        socket.push(Key.RESUME, {"conversation": "bob", "upTo": 9, "complete": True})
        socket.push(Key.ERROR, BUSY | {"code": "bad_event", "retryable": False})

    cluster.n2.script("resume", answer_others)
    async with cluster.connect() as ann:
        await ann.client.send("first")
        cluster.n1.die()
        cluster.write("ann", "missed")
        await sleep(3)
        cluster.n2.die()
        await sleep(3)
    assert ann.texts == ["first", "missed"]
    assert [failure.code for failure in ann.seen(Failure)] == ["bad_event"]


async def test_a_resume_is_not_repeated_after_a_code_that_is_final(cluster):
    cluster.n2.script("resume", lambda socket: socket.push(Key.ERROR, BUSY | {"code": "forbidden"}))
    async with cluster.connect() as ann:
        await ann.client.send("first")
        cluster.n1.die()
        await sleep(5)
        error, ann.error = ann.error, None
    assert error.code is ErrorCode.FORBIDDEN
