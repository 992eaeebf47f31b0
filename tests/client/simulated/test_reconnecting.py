"""When and where the client reconnects, and when it gives up."""

import asyncio
import itertools
from asyncio import sleep

import pytest

from tests.client.simulated.clock import elapsed_s
from tests.client.simulated.node import DROP, SILENCE, Http, Late, refusal
from tests.support.client import DESK
from zmqchat.client import Closed, ErrorCode, Refused, SiteUser, Typing, Unreachable
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_events import Key


def pauses(requests):
    return [round(b.at_s - a.at_s, 1) for a, b in itertools.pairwise(requests)]


async def test_the_client_moves_on_from_each_node_that_dies(cluster):
    async with cluster.connect() as ann:
        for _ in range(4):
            await sleep(6)
            assert ann.client.connected
            (node,) = (node for node in cluster.nodes if node.sockets)
            node.die()
            await sleep(0.4)
            assert not ann.client.connected
            await ann.client.send(node.name)  # waits for the next connection
            node.recover()
    assert ann.nodes == ["n1", "n2", "n3", "n1", "n2"]
    assert ann.texts == ann.nodes[:-1]


async def test_delays_double_in_an_outage_and_start_over_after_it(cluster):
    node = cluster.keep_only(cluster.n1)
    async with cluster.connect() as ann:
        for _ in range(2):
            await sleep(5)
            cluster.log.clear()
            node.script("address", *[ErrorCode.UNAVAILABLE] * 7)
            node.drop()
            await sleep(92)
            assert pauses(cluster.requests("address")) == [1, 2, 4, 8, 16, 30, 30]
            assert ann.client.connected


async def test_short_connections_do_not_reset_the_delay(cluster):
    node = cluster.keep_only(cluster.n1)
    async with cluster.connect() as ann:
        for _ in range(3):
            await sleep(4.9)
            node.drop()
            await sleep(0.001)
            await ann.client.tell(Typing(typing=True))
        assert pauses(cluster.requests("welcome")) == [5.4, 5.9, 6.9]


@pytest.mark.parametrize(
    ("kind", "answer", "pause_s"),
    [
        ("address", refusal(ErrorCode.RATE_LIMITED, "7"), 7),
        ("address", refusal(ErrorCode.RATE_LIMITED), 0.5),
        ("socket", Http(503, retry_after="7"), 7),
        ("socket", Http(503, retry_after="Fri, 31 Dec 2100 23:59:59 GMT"), 0.5),
        ("socket", SILENCE, 5.5),
        ("welcome", SILENCE, 5.5),
        ("welcome", DROP, 0.5),
        ("welcome", CloseCode.GOING_AWAY, 0.5),
    ],
)
async def test_a_failed_attempt_is_repeated(cluster, kind, answer, pause_s):
    cluster.n1.script(kind, answer)
    async with cluster.connect() as ann:
        assert pauses(cluster.requests("address")) == [pause_s]
    assert ann.nodes == ["n1"]


@pytest.mark.parametrize("kind", ["address", "socket", "welcome"])
async def test_a_slow_node_is_awaited(cluster, kind):
    cluster.n1.script(kind, Late(4.9))
    async with cluster.connect():
        assert len(cluster.requests("address")) == 1


@pytest.mark.parametrize(
    ("kind", "answer", "text"),
    [
        ("address", ErrorCode.UNAVAILABLE, "n1.test: the database is unavailable"),
        ("address", SILENCE, "n1.test: TimeoutError"),
        ("socket", Http(403), "chat/ann: rejected with HTTP status 403"),
        ("socket", SILENCE, "chat/ann: TimeoutError"),
        ("welcome", SILENCE, "no WELCOME"),
        ("welcome", DROP, "connection lost|has ended"),
        ("welcome", CloseCode.TOO_SLOW, "closed with 4001: the client reads too slowly"),
    ],
)
async def test_the_first_connection_fails_with_the_last_cause(cluster, kind, answer, text):
    cluster.n1.script(kind, *[answer] * 9)
    with pytest.raises(Unreachable, match=text) as raised:
        async with cluster.connect():
            pass
    assert "secret" not in str(raised.value)
    assert elapsed_s() == 15


async def test_a_rejected_login_is_not_repeated(cluster):
    cluster.n1.script("login", ErrorCode.SIGN_IN_FAILED)
    with pytest.raises(Refused, match="sign-in failed"):
        async with cluster.connect(SiteUser("max"), cluster.nodes):
            pass
    assert len(cluster.log) == 1


async def test_a_node_that_fails_the_handshake_is_asked_last(cluster):
    cluster.n1.script("socket", Http(502))
    async with cluster.connect(nodes=cluster.nodes) as ann:
        assert ann.nodes == ["n2"]


async def test_attempts_alternate_between_the_recommended_and_the_responding_node(cluster):
    node = cluster.keep_only(cluster.n1)
    node.recommended = cluster.n2
    async with cluster.connect() as ann:
        node.script("socket", Http(503))
        node.drop()
        await sleep(60)
    pins = [request.fields.get("via") for request in cluster.requests("address")]
    assert [pin is not None for pin in pins] == [False, True] * 3
    assert len(set(pins)) > 2
    assert ann.nodes == ["n1", "n1"]


async def test_a_prompt_connection_leaves_the_next_choice_to_the_node(cluster):
    async with cluster.connect() as ann:
        cluster.n2.recommended = cluster.n3
        await ann.client.reconnect()
        await sleep(1)
    assert ann.nodes == ["n1", "n3"]


async def test_two_calls_to_reconnect_at_once_reconnect_once(cluster):
    async with cluster.connect() as ann:
        await asyncio.gather(ann.client.reconnect(), ann.client.reconnect())
        await sleep(6)
    assert ann.nodes == ["n1", "n2"]


async def test_drain_moves_the_client_to_the_named_node_at_the_named_time(cluster):
    async with cluster.connect() as ann:
        for old, new in ((cluster.n1, cluster.n3), (cluster.n3, cluster.n2)):
            for _ in range(2):
                old.push(Key.DRAIN, {"node": new.name, "url": new.url, "afterMs": 2000})
            await sleep(1.99)
            assert ann.client.welcome.node == old.name
            await sleep(0.02)
            assert ann.client.welcome.node == new.name
            assert not old.sockets
    assert len(ann.events) == 3


async def test_each_connection_proves_the_previous_login(cluster):
    async with cluster.connect(DESK) as desk:
        for _ in range(2):
            await desk.client.reconnect()
            await sleep(6)
    offers = [request.fields["Sec-WebSocket-Protocol"] for request in cluster.requests("socket")]
    assert offers == ["zmqchat.v1", "zmqchat.v1,c.proof-n1-1", "zmqchat.v1,c.proof-n2-2"]


@pytest.mark.parametrize("code", [CloseCode.SIGN_IN_AGAIN, CloseCode.KICKED, CloseCode.BANNED])
async def test_a_permanent_close_ends_events_and_calls(cluster, code):
    async with cluster.connect() as ann:
        await sleep(1)
        cluster.n1.close(code)
        await sleep(60)
        error, ann.error = ann.error, None
        assert (type(error), error.code, error.reason) == (Closed, code, code.reason)
        assert not ann.client.connected
        with pytest.raises(Closed, match=str(int(code))):
            await ann.client.send("hello")
    assert len(cluster.requests("socket")) == 1


async def test_two_rejected_tickets_are_forgiven_for_each_connection(cluster):
    node = cluster.keep_only(cluster.n1)
    node.script("welcome", *[CloseCode.SIGN_IN_AGAIN, CloseCode.SIGN_IN_AGAIN, None] * 2)
    async with cluster.connect() as ann:
        node.drop()
        await sleep(60)
    assert ann.nodes == ["n1", "n1"]


@pytest.mark.parametrize("codes", [[CloseCode.SIGN_IN_AGAIN] * 3, [CloseCode.BANNED]])
async def test_a_third_rejected_ticket_or_a_ban_is_final(cluster, codes):
    cluster.n1.script("welcome", *codes)
    with pytest.raises(Closed, match=str(int(codes[0]))):
        async with cluster.connect():
            pass


async def test_an_unknown_identity_logs_in_again(cluster):
    async with cluster.connect(SiteUser(iter(["a", "b", "c"]).__next__)) as user:
        for code, name in (
            (CloseCode.UNKNOWN, "b"),
            (CloseCode.NO_PONG, "b"),
            (CloseCode.UNKNOWN, "c"),
        ):
            for node in cluster.nodes:
                node.close(code)
            await sleep(6)
            assert user.client.welcome.user == name
    assert len(user.nodes) == 4


@pytest.mark.parametrize("kind", ["address", "socket", "welcome"])
async def test_leaving_the_block_during_a_reconnect_fails_waiting_calls(cluster, kind):
    async with cluster.connect() as ann:
        cluster.n2.script(kind, SILENCE)
        cluster.n1.die()
        await sleep(1)
        impatient, waiting = (
            asyncio.create_task(ann.client.tell(Typing(typing=True))) for _ in range(2)
        )
        await sleep(0.1)
        impatient.cancel()  # the other call must not notice
        await sleep(0.1)
    with pytest.raises(Closed, match="1000: closed by the program"):
        await waiting
    with pytest.raises(Unreachable, match="the client is closed"):
        await ann.client.history("ann")
    assert elapsed_s() < 2


async def test_leaving_the_block_is_not_held_up_by_a_frozen_node(cluster):
    async with cluster.connect() as ann:
        cluster.n1.freeze()
    assert elapsed_s() < 2.1
    assert not ann.client.connected
