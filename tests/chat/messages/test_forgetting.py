"""A node forgets idle conversations, while its desks stay connected."""

import asyncio
import contextlib
import time

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.client import DESK, Connection, V1Client, identity_of, socket_address, until
from tests.web.one_node import one_node
from zmqchat.chat.messages import feeds
from zmqchat.chat.messages.delivery import make_draft
from zmqchat.config import SessionRules
from zmqchat.errors import StoreUnavailable
from zmqchat.protocol.client_events import Key, Send
from zmqchat.protocol.client_frames import encode_message
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, ChatKind
from zmqchat.store.db.erased_names import to_returned
from zmqchat.store.messages import conversations, versions


@pytest.fixture
def advance(monkeypatch):
    """Move the database's clock by some seconds. Every recheck sweeps."""
    monkeypatch.setattr(feeds, "FORGET_AFTER_S", 0.0)
    real_ns, steps = time.time_ns, []
    monkeypatch.setattr(time, "time_ns", lambda: real_ns() + sum(steps) * 10**9)
    return steps.append


async def recheck(chat):
    await chat.recovery.recheck.run_once()
    await until("no feed waits", lambda: not chat.feeds.is_waiting(), chat.feeds.conversations)
    await asyncio.sleep(0)  # the clients read their outboxes


async def write(node, user, *texts):
    customer = await node.enter(user)
    for text in texts:
        await node.say(customer, text)
    customer.leave()


@contextlib.contextmanager
def failing(module, name):
    def fail(*_):
        raise StoreUnavailable("away")

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(feeds, "RETRY_READ_S", 0.02)
        patch.setattr(module, name, fail)
        yield


class RawDesk(Connection):
    """A socket of the original protocol, which cannot recognize a duplicate."""

    def __init__(self):
        super().__init__(DESK)
        self.texts = []

    def on_event(self, event):
        if event["key"] == Key.MESSAGE:
            self.texts.append(event["data"]["msg"])


async def test_original_socket_gets_each_message_once(tmp_path, advance):
    async with one_node(tmp_path, sessions=SessionRules(agent="many")) as node:
        chat, raw = node.services.chat, RawDesk()
        await raw.open(socket_address(node.record.url, DESK))
        desk = await V1Client(DESK).start(node.record.url)
        await until("two desks", lambda: len(chat.hub.agents) == 2, str)

        async def visit(*texts):
            customer = await V1Client("u1").start(node.record.url)
            await customer.wait_for(Key.WELCOME)
            for count, text in enumerate(texts, 1):
                await customer.say(text, client_id=text)
                await customer.wait_for(Key.ACK, count)
            await customer.close()
            await until("she left", lambda: not chat.hub.customers, str)

        async def answer(text):
            count = len(desk.of(Key.ACK))
            await desk.say(text, "u1", client_id=text)
            await desk.wait_for(Key.ACK, count + 1)

        async def forget():
            await recheck(chat)
            advance(11)
            await recheck(chat)
            assert (chat.feeds.conversations(), chat.cases.sent_versions) == ([], {})

        await visit("one")
        await answer("two")
        await forget()
        await visit()
        await forget()
        await chat.cases.note(identity_of(DESK), "u1", "a note", None)
        await forget()
        await answer("two")  # a retry, which is published again
        await forget()
        unpublished = asyncio.Event()
        draft = make_draft(Send("three", "u1", DESK), identity_of("u1"))
        assert node.services.store.append(draft, lambda _: unpublished.set())
        await unpublished.wait()
        await forget()
        await visit("four")
        await until("the last message", lambda: "four" in raw.texts, lambda: raw.texts)
        assert raw.texts == ["one", "two", "three", "four"]
        await asyncio.gather(raw.close(), desk.close())


async def test_page_view_sends_no_old_case(tmp_path, advance):
    async with two_nodes(tmp_path) as (here, there, _):
        desk = await there.enter(DESK)
        await write(here, "u1", "one")
        await write(there, "silent")
        advance(11)
        await recheck(there)
        assert there.feeds.conversations() == []
        await there.enter("u1")
        await recheck(there)
        assert [event["key"] for event in desk.events].count(Key.CASE) == 1


async def test_message_after_a_lost_one_arrives_in_order(tmp_path, advance):
    async with two_nodes(tmp_path) as (here, there, network):
        desk = await there.enter(DESK)
        await write(here, "u1", "one")
        advance(11)
        await recheck(there)
        assert there.feeds.conversations() == []
        network.cut(1, 2)
        await write(here, "u1", "two")
        network.heal(1, 2)
        await write(here, "u1", "three")
        await desk.shows(["one", "two", "three"])


@pytest.mark.parametrize("index", [0, 1])
async def test_delayed_frame_of_a_forgotten_message_is_ignored(tmp_path, advance, index):
    async with two_nodes(tmp_path) as (here, there, _):
        desk = await there.enter(DESK)
        await write(here, "u1", "one", "two")
        advance(11)
        await recheck(there)
        assert there.feeds.conversations() == []
        old = (await there.store.read(conversations.read_range, "u1", 1, 2))[index]
        frame = ChatFrame(ChatKind.MESSAGE, Audience.ALL, "u1", old.seq, encode_message(old))
        there.delivery.on_chat_frame(frame)
        await write(here, "u1", "three")
        await desk.shows(["one", "two", "three"])


async def test_feed_stays_during_the_look_back_and_with_its_customer(tmp_path, advance):
    async with two_nodes(tmp_path) as (here, there, _):
        await there.enter(DESK)
        await there.say(await there.enter("connected"), "one")
        await write(here, "idle", "one")
        advance(1000)
        await write(here, "recent", "one")
        state, _ = await here.feeds.heads.read("recent")
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(time, "time_ns", lambda: (state.updated_at_ms + 9000) * 10**6)
            await recheck(there)
        assert sorted(there.feeds.conversations()) == ["connected", "recent"]


async def test_sweep_reaches_every_batch(tmp_path, advance, monkeypatch):
    monkeypatch.setattr("zmqchat.chat.messages.recovery.BATCH_ROWS", 2)
    async with two_nodes(tmp_path) as (here, there, _):
        await there.enter(DESK)
        names = [f"u{number}" for number in range(5)]
        for name in names:
            await write(here, name, "one")
        advance(11)
        await recheck(there)
        assert there.feeds.conversations() == []
        assert sorted(there.feeds.forgotten_names) == names
        there.feeds.forget("u0")
        assert sorted(there.feeds.forgotten_names) == names[1:]


async def test_messages_lost_during_an_outage_outlast_a_sweep(tmp_path, advance):
    """One feed has a gap and one has not started, when a newer conversation is forgotten."""
    async with two_nodes(tmp_path) as (here, there, network):
        desk = await there.enter(DESK)
        await write(here, "gap", "a")
        network.cut(1, 2)
        await write(here, "gap", "b")
        await write(here, "unknown", "c")
        await write(there, "newer", "d")
        advance(100)
        with failing(versions, "changed_since"), pytest.raises(StoreUnavailable):
            await recheck(there)
        assert "newer" in there.feeds.conversations()
        with failing(conversations, "read_range"):
            await there.recovery.recheck.run_once()
            assert sorted(there.feeds.conversations()) == ["gap", "unknown"]
        await recheck(there)
        assert sorted(desk.texts()) == ["a", "b", "c", "d"]


async def test_messages_arrive_after_the_clock_was_set_back(tmp_path, advance):
    async with two_nodes(tmp_path) as (here, there, _):
        desk = await there.enter(DESK)
        await write(here, "u1", "one")
        for seconds in (11, -1000):
            advance(seconds)
            await recheck(there)
        await write(here, "u1", "two")
        await desk.shows(["one", "two"])


async def test_late_frames_of_two_erased_users_are_ignored_but_not_those_of_a_third(tmp_path):
    async with two_nodes(tmp_path) as (here, there, _):
        desk = await there.enter(DESK)
        for name in ("u1", "u2"):
            there.feeds.erase({to_returned(there.store.name_hash(name)): 4_000_000_000_000})
        for name in ("u1", "u2", "u3"):
            await write(here, name, name)
        await desk.shows(["u3"])
