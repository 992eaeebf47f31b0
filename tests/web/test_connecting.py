"""The connection sequence, paused while something else happens."""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Awaitable
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from tornado.websocket import websocket_connect

from tests.support.accounts import PASSWORD, address_for, ask, connected_at
from tests.support.client import DESK, V1, OriginalClient, V1Client, socket_address, until
from tests.support.processes import PATIENCE_S
from tests.web.one_node import GENEROUS, one_node
from tests.web.raw_sockets import raw_connection
from tests.web.world import world
from zmqchat.chat.sessions.hub import MAX_OUTBOX_EVENTS
from zmqchat.config import Auth, SessionRules
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_events import PROOF_PREFIX, Key, Role
from zmqchat.running_node import RunningNode
from zmqchat.store.accounts import access_checks, accounts


@contextlib.asynccontextmanager
async def paused(owner: Any, method: str, *first: object) -> AsyncIterator[Awaitable[object]]:
    """Withhold the result of one call, whose arguments begin with ``first``, during the block.

    Yields an awaitable that completes when the result is being withheld.
    """
    real, reached, released = getattr(owner, method), asyncio.Event(), asyncio.Event()
    chosen = False

    async def call(*args: object, **options: object) -> object:
        nonlocal chosen
        if chosen or args[: len(first)] != first:
            return await real(*args, **options)
        chosen = True
        result = await real(*args, **options)
        reached.set()
        await released.wait()
        return result

    with mock.patch.object(owner, method, call):
        try:
            yield asyncio.wait_for(reached.wait(), PATIENCE_S)
        finally:
            released.set()


@contextlib.asynccontextmanager
async def connecting(
    node: RunningNode, user: str, opening: Awaitable[object]
) -> AsyncIterator[None]:
    """Run the block while a connection is subscribed, but its account is not checked yet."""
    async with paused(node.services.chat.feeds.heads, "read", user) as reached:
        task = asyncio.ensure_future(opening)
        await reached
        yield
    await task


async def say(client: V1Client, *texts: str) -> None:
    acks = len(client.of(Key.ACK))
    for text in texts:
        await client.say(text, client_id=text)
    await client.wait_for(Key.ACK, acks + len(texts))


async def shows(client: V1Client, text: str) -> list[str]:
    def texts() -> list[str]:
        return [event["data"]["msg"] for event in client.of(Key.MESSAGE)]

    await until(text, lambda: text in texts(), texts)
    return texts()


@pytest.mark.parametrize("user", ["u1", DESK])
async def test_welcome_precedes_events_that_arrived_earlier(tmp_path: Path, user: str) -> None:
    """They are written without a further event, although the outbox was not empty."""
    async with one_node(tmp_path) as node:
        writer, late = await V1Client("u1").start(node.record.url), V1Client(user)
        async with connecting(node, user, late.start(node.record.url)):
            await say(writer, "one", "two")
        assert await shows(late, "two") == ["one", "two"]
        assert late.events[0]["key"] == Key.WELCOME
        await say(writer, "three")
        assert await shows(late, "three") == ["one", "two", "three"]
        for client in (writer, late):
            await client.close()


async def test_original_client_gets_held_events_without_a_welcome(tmp_path: Path) -> None:
    async with one_node(tmp_path) as node:
        url = node.record.url
        writer, late = await V1Client("u1").start(url), OriginalClient("u1", url)
        async with connecting(node, "u1", late.open(socket_address(url, "u1"))):
            await say(writer, "one")
        await until("it arrives", lambda: late.texts() == ["one"], late.texts)
        assert Key.WELCOME not in late.ignored
        for client in (writer, late):
            await client.close()


@pytest.mark.parametrize("count", [MAX_OUTBOX_EVENTS, MAX_OUTBOX_EVENTS + 1])
async def test_full_outbox_does_not_prevent_a_connection(tmp_path: Path, count: int) -> None:
    """Otherwise a client of a busy node would be closed as too slow on every attempt."""
    async with one_node(tmp_path, limits=GENEROUS) as node:
        writer, late = await V1Client("u1").start(node.record.url), V1Client("u1")
        texts = [str(number) for number in range(count)]
        async with connecting(node, "u1", late.start(node.record.url)):
            await say(writer, *texts)
        await say(writer, "last")
        received = await shows(late, "last")
        assert received == [*texts, "last"][-len(received) :]
        assert (late.events[0]["key"], late.close_code) == (Key.WELCOME, None)
        for client in (writer, late):
            await client.close()


async def test_abandoned_attempt_does_not_replace_the_next_one(tmp_path: Path) -> None:
    """Its login would be the newer one, and the page would stop reconnecting."""
    async with one_node(tmp_path) as node:
        url, chat = node.record.url, node.services.chat
        async with paused(chat.feeds.heads, "read", DESK) as reached:
            _, abandoned = await raw_connection(url, DESK)
            await reached
            abandoned.close()
            closes = node._sockets.close_counts
            await until("the node sees the close", lambda: bool(closes), lambda: closes)
            desk = await V1Client(DESK).start(url)
        await until("one session is left", lambda: len(chat.hub) == 1, lambda: chat.hub.sessions)
        await desk.send({"key": Key.PING})
        await desk.wait_for(Key.PING)
        assert [session.login_epoch for session in chat.hub.sessions] == [1]
        await desk.close()


async def test_replaced_page_gets_only_the_notification(tmp_path: Path) -> None:
    async with one_node(tmp_path, sessions=SessionRules(customer="one")) as node:
        url = node.record.url
        away = await V1Client("u1").start(url)
        (welcome,) = await away.wait_for(Key.WELCOME)
        await away.close()
        newer, back = await V1Client("u1").start(url), V1Client("u1")
        proof = PROOF_PREFIX + welcome["data"]["continue"]
        async with connecting(node, "u1", back.open(socket_address(url, "u1"), V1, proof)):
            await say(newer, "one")
        await back.ended()
        assert back.close_code == CloseCode.LOGGED_IN_ELSEWHERE
        assert [event["key"] for event in back.events] == [Key.RE_OPEN]
        assert len(node.services.chat.hub) == 1
        await newer.close()


@pytest.mark.parametrize(
    ("change", "code"),
    [
        (lambda it: accounts.disable_user(it, "anna"), CloseCode.BANNED),
        (lambda it: accounts.set_password(it, "anna", PASSWORD), CloseCode.SIGN_IN_AGAIN),
    ],
    ids=["disabled", "new password"],
)
async def test_agent_with_an_outdated_ticket_gets_no_event(
    tmp_path: Path, change: Any, code: CloseCode
) -> None:
    async with world(tmp_path) as here:
        writer = await connected_at(await address_for(here.url, here["ann"]), here["ann"])
        address, late = await address_for(here.url, here["anna"]), V1Client("anna")
        await here.node.services.store.write(change)
        async with connecting(here.node, "anna", late.open(address, V1)):
            await say(writer, "private")
        await late.ended()
        assert (late.close_code, late.events) == (code, [])
        assert not here.node.services.chat.hub.agents
        await writer.close()


async def test_welcome_has_the_current_name(tmp_path: Path) -> None:
    """The account is read once per connection."""
    async with world(tmp_path) as here:
        addresses = {who: await address_for(here.url, here[who]) for who in ("ann", "anna")}
        await ask(f"{here.url}/api/identity", here["ann"], {"displayName": "Renamed"})
        await here.node.services.store.write(accounts.rename_user, "anna", "Renamed")
        for who, address in addresses.items():
            real = access_checks.read_user_access
            with mock.patch.object(access_checks, "read_user_access", wraps=real) as read:
                client = await connected_at(address, here[who])
            assert (client.events[0]["data"]["displayName"], read.call_count) == ("Renamed", 1)
            await client.close()


async def test_slow_recheck_does_not_close_an_unblocked_customer(tmp_path: Path) -> None:
    """It has read the account as disabled. The close code would stop the page for good."""
    async with one_node(tmp_path) as node:
        url, store, chat = node.record.url, node.services.store, node.services.chat
        desk = await V1Client(DESK).start(url)  # a node without sessions does not recheck
        await store.write(accounts.add_user, "u1", role=Role.CUSTOMER, password=None)
        await store.write(accounts.disable_user, "u1")
        async with paused(store, "read", accounts.changed_since) as reached:
            chat.revocation.recheck.run_soon()
            await reached
            await store.write(accounts.enable_user, "u1")
            customer = await V1Client("u1").start(url)
            rechecks = chat.revocation.recheck_count
        chat.revocation.recheck.run_soon()
        await until(
            "the next recheck", lambda: chat.revocation.recheck_count > rechecks, lambda: ""
        )
        assert chat.hub.customers == ["u1"]
        for client in (desk, customer):
            await client.close()


async def test_socket_without_a_ticket_is_told_where_to_get_one(tmp_path: Path) -> None:
    async with one_node(tmp_path, auth=Auth(mode="accounts")) as node:
        socket = await websocket_connect(socket_address(node.record.url, "u1"))
        assert await socket.read_message() is None
        socket.close()
    assert socket.close_code == CloseCode.SIGN_IN_AGAIN
    assert socket.close_reason.startswith("invalid or expired ticket; use getWebSocketAddress")
