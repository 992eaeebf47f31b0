"""What a node still does while its lists are blocked."""

import asyncio
import contextlib
import json
import threading
from urllib.parse import urlsplit

import pytest

from tests.support.accounts import ask, connected, data_of, visitor
from tests.support.client import DESK, until
from tests.support.processes import PATIENCE_S
from tests.web.teams import call, start_conversation, two_teams
from zmqchat.protocol.client_events import Key
from zmqchat.store.db.read_order import Urgency, reading_as
from zmqchat.store.db.threads import POOL_SIZE
from zmqchat.store.messages import conversations
from zmqchat.web.rest.handler import ApiHandler

LIST = "/chatMsg/getUserList"


class SlowLists:
    """Counts the queries of `LIST`, and holds their threads until released."""

    def __init__(self, query):
        self.released = threading.Event()
        self.calls = []
        self._query = query

    def __call__(self, *arguments):
        self.calls.append(arguments)
        assert self.released.wait(2 * PATIENCE_S)
        return self._query(*arguments)


@pytest.fixture
def lists(monkeypatch):
    slow = SlowLists(conversations.list_customers)
    monkeypatch.setattr(conversations, "list_customers", slow)
    return slow


async def wait_for_queue(here, kind, length):
    waiting = here.node.services.store._threads._read_order._slots[kind].waiting
    await until(f"{length} waiting reads", lambda: len(waiting) == length, lambda: waiting)


@contextlib.asynccontextmanager
async def blocked(here, lists):
    """Request more lists than the node has threads. Two of them wait for a slot."""
    requests = asyncio.gather(*(call(here, "sam", LIST) for _ in range(POOL_SIZE + 1)))
    try:
        await until("the queries", lambda: len(lists.calls) >= POOL_SIZE - 1, lambda: lists.calls)
        await wait_for_queue(here, Urgency.LIST, 2)
        yield
    finally:
        lists.released.set()
        await requests


async def wait_for_text(client, text):
    def has_text():
        return any(event["data"]["msg"] == text for event in client.of(3))

    await until(text, has_text, lambda: client.events)


async def abandon(here, monkeypatch, kind, place, line, body=""):
    """Send a request, and disconnect once its first read has this place in the queue."""
    closed = asyncio.Event()
    on_close = ApiHandler.on_connection_close
    monkeypatch.setattr(
        ApiHandler, "on_connection_close", lambda handler: (on_close(handler), closed.set())
    )
    url = urlsplit(here.url)
    headers = here["lea"].headers | {"Host": url.netloc, "Content-Length": len(body)}
    head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    _, writer = await asyncio.open_connection(url.hostname, url.port)
    writer.write(f"{line} HTTP/1.1\r\nContent-Type: application/json\r\n{head}\r\n{body}".encode())
    await wait_for_queue(here, kind, place)
    writer.close()
    await writer.wait_closed()
    await asyncio.wait_for(closed.wait(), PATIENCE_S)


@pytest.mark.parametrize("agent", ["anna", "root"], ids=["restricted", "unrestricted"])
async def test_people_connect_resume_and_chat(tmp_path, lists, agent):
    async with two_teams(tmp_path) as here, blocked(here, lists):
        assert data_of(await ask(f"{here.url}/readyz")) == "ready"
        here.everybody["new"] = await visitor(here.url)
        name = here["new"].user
        await start_conversation(here, "new", "sales")
        desk = await connected(here.url, here[agent])
        customer = await connected(here.url, here["new"])
        for client in (desk, customer):
            await client.resume(name, 0)
            await wait_for_text(client, "hello")
        await customer.say("question")
        await wait_for_text(desk, "question")
        await desk.send({"key": 3, "data": {"msg": "answer", "sender": DESK, "receiver": name}})
        await wait_for_text(customer, "answer")
        assert len(await call(here, agent, f"/chatMsg/getHistoryChat/{name}")) == 3
        assert await call(here, "new", f"/api/conversations/{name}/poll", {})
        await desk.close()
        await customer.close()


async def test_a_list_does_not_wait_with_the_lock_of_the_settings(tmp_path, lists):
    async with two_teams(tmp_path) as here, blocked(here, lists), asyncio.timeout(PATIENCE_S):
        with reading_as(Urgency.LIST):
            await here.node.services.settings.reload()
        assert len(lists.calls) == POOL_SIZE - 1


async def test_an_abandoned_list_is_dropped(tmp_path, lists, monkeypatch):
    async with two_teams(tmp_path) as here:
        async with blocked(here, lists):
            await abandon(here, monkeypatch, Urgency.LIST, 3, f"GET {LIST}")
        await call(here, "sam", LIST)
    assert {viewer.user for *_, viewer in lists.calls} == {"sam"}


async def test_an_abandoned_change_finishes_with_its_event(tmp_path, monkeypatch):
    released = threading.Event()

    async def occupy(store):
        with reading_as(Urgency.ACTION):
            await store.read(lambda _: released.wait(PATIENCE_S))

    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ann", "sales")
        desk = await connected(here.url, here["root"])
        reads = asyncio.gather(*(occupy(here.node.services.store) for _ in range(POOL_SIZE)))
        line = f"POST /api/conversations/{here['ann'].user}/entries"
        await abandon(here, monkeypatch, Urgency.ACTION, 1, line, json.dumps({"msg": "call her"}))
        released.set()
        await reads
        await until("the note", lambda: "call her" in str(desk.of(Key.CASE)), lambda: desk.events)
        await desk.close()
