"""Single session on two nodes: a newer login closes the older ones."""

import asyncio
import contextlib
from collections.abc import AsyncIterator
from pathlib import Path

from tests.chat.two_nodes import Client, Node, two_nodes
from tests.support.client import until
from tests.support.jobs import keep_running
from tests.support.memory_bus import MemoryNetwork, first
from zmqchat.config import Config, SessionRules
from zmqchat.errors import CloseCode
from zmqchat.protocol.mesh_frames import Control, Header, Takeover
from zmqchat.store.writer import logins

TOLD = 3  # how often a login is published


@contextlib.asynccontextmanager
async def single_sessions(
    folder: Path, *, customer: str = "many"
) -> AsyncIterator[tuple[Node, Node, MemoryNetwork]]:
    """Two nodes that allow one session per agent, and check for duplicate logins."""
    rules = SessionRules(agent="one", customer="one" if customer == "one" else "many")
    async with two_nodes(folder, Config(nodes=[], sessions=rules)) as (here, there, network):
        for node in (here, there):
            node.repeat(node.single_session.recheck)
        yield here, there, network


async def log_in(
    node: Node, user: str = "Ann", proof: str | None = None, *, agent: bool = True
) -> Client:
    return await node.enter(user, agent=agent, proof=proof)


async def wait_closed(client: Client, code: CloseCode) -> None:
    await until(f"{code}", lambda: client.ended_with is code, lambda: client.ended_with)


def record_takeovers(node: Node) -> list[Takeover]:
    """Record the takeover frames that a node receives."""
    heard: list[Takeover] = []
    take = node.on_control

    def on_control(header: Header, control: Control) -> None:
        if isinstance(control, Takeover):
            heard.append(control)
        take(header, control)

    node.on_control = on_control  # type: ignore[method-assign]
    return heard


async def test_older_session_on_another_node_is_notified_once_and_closed(tmp_path: Path) -> None:
    async with single_sessions(tmp_path) as (here, there, _):
        heard_here, heard_there = record_takeovers(here), record_takeovers(there)
        old = await log_in(here)
        new = await log_in(there)
        await wait_closed(old, CloseCode.LOGGED_IN_ELSEWHERE)
        await until("all news", lambda: len(heard_here) == TOLD, lambda: heard_here)
        (told,) = old.events
        assert (told["key"], told["data"]["node"]) == (4, "n2")
        assert old.ended_with is CloseCode.LOGGED_IN_ELSEWHERE
        assert (new.events, new.ended_with) == ([], None)
        assert heard_there == []  # a first login is not published


async def test_takeover_survives_two_lost_frames(tmp_path: Path) -> None:
    async with single_sessions(tmp_path) as (here, there, network):
        old, heard = await log_in(here), record_takeovers(here)
        network.drop(2, 1, first(2))
        await log_in(there)
        await wait_closed(old, CloseCode.LOGGED_IN_ELSEWHERE)
        assert len(heard) == 1


async def test_recheck_finds_a_login_whose_frames_were_lost(tmp_path: Path, repeated_jobs) -> None:
    keep_running("check for duplicate logins")
    async with single_sessions(tmp_path) as (here, there, network):
        heard = record_takeovers(here)
        network.drop(2, 1, lambda _frame: True)
        old, other = await log_in(here), await log_in(here, "Bob")
        await log_in(there)
        await wait_closed(old, CloseCode.LOGGED_IN_ELSEWHERE)
        assert old.events[0]["data"]["node"] == "n2"
        assert (other.ended_with, heard) == (None, [])
    repeated_jobs.clear()
    async with single_sessions(tmp_path) as (here, there, network):
        network.drop(2, 1, lambda _frame: True)
        old = await log_in(here)
        await log_in(there)
        here.single_session.recheck.run_soon()
        await wait_closed(old, CloseCode.LOGGED_IN_ELSEWHERE)


async def test_reconnect_closes_the_older_session_silently(tmp_path: Path) -> None:
    async with single_sessions(tmp_path) as (here, there, _):
        one = await log_in(here)
        two = await log_in(there, proof=one.proof)
        await wait_closed(one, CloseCode.NORMAL)
        three = await log_in(there, proof=two.proof)
        await wait_closed(two, CloseCode.NORMAL)
        four = await log_in(here, proof=one.proof)  # the answer with the newer one was lost
        await wait_closed(three, CloseCode.NORMAL)
        assert (four.ended_with, four.session.login_epoch) == (None, 4)
        assert [client.events for client in (one, two, three, four)] == [[]] * 4


async def test_page_replaced_while_offline_cannot_reconnect(tmp_path: Path) -> None:
    """Without its proof it is a new login, which succeeds."""
    async with single_sessions(tmp_path) as (here, there, _):
        away = await log_in(here)
        here.close(away.session)
        newer = await log_in(there)
        back = await log_in(here, proof=away.proof)
        assert back.ended_with is CloseCode.LOGGED_IN_ELSEWHERE
        assert back.events[0]["data"]["node"] == "n2"
        assert back.proof is None
        assert newer.ended_with is None
        used_here = await log_in(here)
        await wait_closed(newer, CloseCode.LOGGED_IN_ELSEWHERE)
        assert used_here.ended_with is None


async def test_proof_of_another_user_is_ignored(tmp_path: Path) -> None:
    async with single_sessions(tmp_path) as (here, there, _):
        ann, bob = await log_in(here), await log_in(here, "Bob")
        await log_in(there, "Bob", ann.proof)
        await wait_closed(bob, CloseCode.LOGGED_IN_ELSEWHERE)


async def test_role_with_many_sessions_needs_no_login(tmp_path: Path) -> None:
    async with single_sessions(tmp_path) as (here, there, _):
        clients = [await log_in(half, "u1", agent=False) for half in (here, there, here)]
        clients[2] = await log_in(there, "u1", clients[2].proof, agent=False)  # a reconnect
        assert all(client.proof for client in clients)
        assert [client.session.login_epoch for client in clients] == [None] * 3
        assert await here.store.read(logins.read_latest, ["u1"]) == []


async def test_customers_can_be_limited_to_one_session(tmp_path: Path) -> None:
    async with single_sessions(tmp_path, customer="one") as (here, there, _):
        old = await log_in(here, "u1", agent=False)
        await log_in(there, "u1", agent=False)
        await wait_closed(old, CloseCode.LOGGED_IN_ELSEWHERE)


async def test_concurrent_logins_leave_one_session(tmp_path: Path) -> None:
    async with single_sessions(tmp_path) as (here, there, _):
        clients = await asyncio.gather(*(log_in(half) for half in (here, there) for _ in range(10)))
        newest = max(clients, key=lambda client: client.session.login_epoch or 0)
        for client in clients:
            if client is not newest:
                await wait_closed(client, CloseCode.LOGGED_IN_ELSEWHERE)
                assert [event["key"] for event in client.events] == [4]
        assert newest.ended_with is None


async def test_login_at_a_copy_of_a_peer_closes_no_session(tmp_path: Path) -> None:
    async with single_sessions(tmp_path) as (here, there, network):
        ann, bob = await log_in(here), await log_in(here, "Bob")
        network.inject(there.codec_of_copy().encode_control(Takeover("Ann", 99, "other"), None), 1)
        there.bus.publish_control(Takeover("Bob", 99, "other"))
        await wait_closed(bob, CloseCode.LOGGED_IN_ELSEWHERE)
        assert (ann.events, ann.ended_with) == ([], None)
