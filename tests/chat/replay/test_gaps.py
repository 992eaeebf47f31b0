"""After any gap, a desk equals a fresh one, and has received nothing that its agent may not see."""

import collections
import contextlib
import random

import pytest

from tests.chat.replay import actions
from tests.chat.replay.actions import RELOADING, REPLAYED
from tests.chat.replay.stage import ADVANCE, POLLS, open_stage
from tests.support.client import eventually
from tests.tools.bench.cluster import simulated_desks
from zmqchat.errors import StoreUnavailable
from zmqchat.protocol.client_events import Key

pytestmark = pytest.mark.long

NEEDS_NO_REPLAY = {
    "belongs to one connection": {Key.WELCOME, Key.RE_OPEN, Key.DRAIN, Key.STORAGE, Key.PING},
    "every new connection gets it": {Key.PAUSE},
    "answers a request, which is repeated": {Key.ACK, Key.ERROR, Key.RESUME, Key.ONLINE},
    "no desk receives it": {Key.DESK, Key.RATE, Key.QUEUE, Key.LOOKING, Key.TURN},
    "a fresh desk does not know it either": {Key.TYPING, Key.ANNOUNCEMENT},
}
GAPS = 20


@pytest.fixture
def start(tmp_path, monkeypatch):
    if not simulated_desks.is_installed():
        pytest.skip(simulated_desks.MISSING)
    return lambda seed=0: open_stage(tmp_path, random.Random(seed), monkeypatch)


def test_each_event_is_replayed_or_forces_a_reload():
    """Add an action that causes a new event. The next test then shows whether a desk recovers."""
    groups = (*REPLAYED.values(), *RELOADING.values(), *NEEDS_NO_REPLAY.values())
    assert set().union(*groups) == set(Key)


async def test_each_action_alone(start):
    async with start() as stage:

        async def list_lost_keys():
            await stage.poll()
            return {event["key"] for event in await stage.desk("listEvents")}

        for number, (action, keys) in enumerate((REPLAYED | RELOADING).items()):
            await stage.begin_gap()
            await action(stage)
            await eventually(list_lost_keys, keys.issubset)
            await stage.pause()
            outcome = await stage.end_gap(stage.nodes[number % 2])
            assert outcome == ("replayed" if action in REPLAYED else "reloaded"), action
            await stage.check_access()
            await stage.compare()


async def test_running_and_fresh_desks_count_the_same_messages_as_unread(start):
    """A bot answers without marking the question as read."""
    stories = {
        "question answer question": 1,
        "answer question notice": 1,
        "answer notice": 0,
        "answer notice question": 1,
        "read notice": 0,
    }
    async with start() as stage:
        await stage.add_bot("helper")
        names = stage.customers[: len(stories)]
        for name, story in zip(names, stories, strict=True):
            for step in story.split():
                if step == "read":
                    await actions.mark_read(stage, name, "sam")
                elif step == "question":
                    await stage.write(name)
                else:
                    await stage.write("helper", receiver=name, interim=step == "notice")
        await stage.compare()
        unread = (await stage.desk("describe"))["unread"]
        assert [unread[name] for name in names] == list(stories.values())


async def test_a_desk_learns_of_an_answer_that_was_scheduled_on_another_device(start):
    async with start() as stage:
        await stage.desk("describe")  # waits for its requests
        name, due_ms = stage.customers[0], stage.shop.services.clock.now_ms() + 86_400_000
        await stage.write("anna", receiver=name, deliverAt=due_ms)  # not in the open conversation
        await stage.current.jobs.run("update the lists of desks")
        await eventually(lambda: stage.desk("listScheduled"), lambda names: names == [name])


async def act(stage, count):
    weights = [1 if action in RELOADING else 3 for action in REPLAYED | RELOADING]
    for action in stage.rng.choices([*REPLAYED, *RELOADING], weights, k=count):
        with pytest.MonkeyPatch.context() as patch:
            if stage.rng.random() < 0.2:
                patch.setattr(stage.nodes[1].services.chat, "on_chat", lambda *_: None)
            await action(stage)
            await stage.poll()


@pytest.mark.parametrize(
    "seed", [1, *(pytest.param(n, marks=pytest.mark.large) for n in (2, 3, 4))]
)
async def test_random_events_gaps_and_lost_frames(start, seed):
    async with start(seed) as stage:
        outcomes = collections.Counter()
        for _ in range(GAPS):
            await act(stage, stage.rng.randrange(3))
            await stage.begin_gap()
            await act(stage, stage.rng.randrange(7))
            await stage.pause()
            outcomes[await stage.end_gap(stage.rng.choice(stage.nodes))] += 1
            await stage.check_access()
            await stage.compare()
        assert len(outcomes) == 3, outcomes
        assert outcomes["reloaded"] <= GAPS / 4, outcomes


async def fail(*_arguments, **_options):
    raise StoreUnavailable("cut off")


async def test_a_node_answers_pings_without_mesh_and_database_and_then_dies(start):
    async with start() as stage:
        await stage.end_gap(stage.nodes[1])
        await stage.pause()
        await stage.desk("describe")  # waits for its requests
        checkpoint = await stage.desk("ping")
        node = stage.nodes.pop()
        with pytest.MonkeyPatch.context() as patch:
            for name in ("on_chat", "on_control"):
                patch.setattr(node.services.chat, name, lambda *_: None)
            for name in ("publish_chat", "publish_control"):
                patch.setattr(node._bus, name, lambda *_, **__: None)
            for name in ("read", "write"):
                patch.setattr(node.services.store, name, fail)
            cut_ms = node.services.clock.now_ms()
            for action in (actions.edit, actions.new_customer, actions.draft, actions.hand_over):
                await action(stage)
            for _ in range(12):
                stage.skip(5)
                for job in (*POLLS, ADVANCE):
                    with contextlib.suppress(StoreUnavailable):
                        await node.jobs.run(job)
                assert checkpoint["time"] <= (await stage.desk("ping"))["time"] <= cut_ms
            await stage.desk("mute")
            await stage.sockets.pop(node).close()
            assert await stage.end_gap(stage.nodes[0]) == "replayed without hints"
            await stage.stop_second_node()
        await stage.check_access()
        await stage.compare()


OMISSIONS = [
    ("chat.presence.hint_log.HintLog.list_since", [], actions.draft, "drafts"),
    ("store.messages.earlier_texts.edited_since", [], actions.edit, "texts"),
    ("store.messages.versions.RowVersion.is_newer_than", False, actions.read, "unread"),
    ("store.messages.scheduled.read_authors", set(), actions.schedule, "scheduled"),
]


async def test_planted_omissions_are_found(start):
    async with start() as stage:
        for function, result, action, part in OMISSIONS:
            await stage.begin_gap()
            await action(stage)
            await stage.pause()
            with pytest.MonkeyPatch.context() as patch:
                patch.setattr(f"zmqchat.{function}", lambda *_, result=result: result)
                assert await stage.end_gap(stage.current) == "replayed"
            await stage.compare({part})
            await actions.change_access(stage)  # the desk reloads


async def test_a_planted_leak_is_found(start, monkeypatch):
    async with start() as stage:
        await stage.begin_gap()
        await actions.hand_over(stage)
        hub = stage.current.services.chat.hub
        monkeypatch.setattr(hub, "push_filtered", lambda _name, push: push(hub.restricted))
        await stage.end_gap(stage.current)
        with pytest.raises(AssertionError):
            await stage.check_access()
