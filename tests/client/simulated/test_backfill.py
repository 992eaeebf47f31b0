"""A program sees each message once and in order, whatever it has missed."""

import datetime
from asyncio import sleep

import pytest

from tests.client.simulated.clock import now_ms
from tests.client.simulated.node import DROP, SILENCE, Late, refusal
from tests.support.client import DESK
from zmqchat.client import Erased, ErrorCode, backfill, rest
from zmqchat.protocol.client_events import Key

HOUR_S = 3600
DAY_S = 24 * HOUR_S
both_roles = pytest.mark.parametrize("user", ["ann", DESK])


@pytest.fixture
def node(cluster, monkeypatch):
    """The only node. Its pages have two rows."""
    for module in (backfill, rest):
        monkeypatch.setattr(module, "PAGE_SIZE", 2)
    return cluster.keep_only(cluster.n1)


async def reconnect(node):
    """Drop the connection, and wait until the next one is stable."""
    await sleep(0.01)
    node.drop()
    await sleep(6)


def numbered(prefix, count):
    return [f"{prefix}{number}" for number in range(count)]


@both_roles
@pytest.mark.parametrize("max_missed", [500, 1], ids=["resume", "history"])
async def test_missed_messages_arrive_after_each_reconnect(cluster, node, user, max_missed):
    node.max_missed = max_missed
    cluster.write("ann", *numbered("old", 3))
    await sleep(1)
    async with cluster.connect(user) as program:
        expected = []
        for turn, count in enumerate((4, 5, 1, 0, 2)):
            cluster.write_unseen("ann", *(missed := numbered(f"{turn}-", count)))
            await reconnect(node)
            expected += missed
            assert program.texts == expected
        cluster.write("ann", "live")
        await sleep(1)
    assert program.texts == [*expected, "live"]
    assert len(cluster.requests("history")) == (7 if max_missed == 1 else 3)


@both_roles
async def test_since_delivers_history_from_that_millisecond(cluster, node, user):
    cluster.write("ann", "old")
    await sleep(0.001)
    since = datetime.datetime.fromtimestamp(now_ms() / 1000, datetime.UTC)
    cluster.write("ann", *numbered("new", 5))
    await sleep(HOUR_S)
    async with cluster.connect(user, since=since) as program:
        await reconnect(node)
        cluster.database.epoch += 1
        await reconnect(node)
    assert program.texts == numbered("new", 5)


@both_roles
async def test_live_messages_wait_for_the_missed_ones(cluster, node, user):
    async with cluster.connect(user) as program:
        for kind in ("history", "resume"):
            node.script(kind, Late(2))
            cluster.write_unseen("ann", f"missed {kind}")
            node.drop()
            await sleep(1)
            cluster.write("ann", f"live {kind}")
            await sleep(6)
    assert program.texts == ["missed history", "live history", "missed resume", "live resume"]


async def test_a_conversation_that_starts_during_the_backfill_follows_it(cluster, node):
    async with cluster.connect(DESK) as desk:
        node.script("history", Late(2))
        cluster.write_unseen("ann", "missed")
        node.drop()
        await sleep(1)
        cluster.write("bob", "new")
        await sleep(6)
    assert desk.texts == ["missed", "new"]


async def test_each_gap_is_filled_without_delaying_other_conversations(cluster, node):
    async with cluster.connect(DESK) as desk:
        cluster.write("ann", "first")
        for _ in range(2):
            node.script("resume", Late(1))
            cluster.write_unseen("ann", "lost")
            cluster.write("ann", "early", "earlier")
            cluster.write("bob", "other")
            node.publish(cluster.database.conversations["ann"][0])
            await sleep(2)
    assert desk.texts == ["first", *["other", "lost", "early", "earlier"] * 2]
    assert [request.fields["after"] for request in cluster.requests("resume")] == [1, 4]


async def test_a_gap_right_after_skipped_history_is_filled(cluster, node):
    cluster.write("ann", "history")
    await sleep(1)
    async with cluster.connect() as ann:
        await reconnect(node)
        cluster.write_unseen("ann", "lost")
        cluster.write("ann", "early")
        await sleep(1)
    assert ann.texts == ["lost", "early"]


async def test_a_gap_of_deleted_messages_is_skipped(cluster, node):
    nothing_left = {"conversation": "ann", "upTo": 2, "complete": True}
    node.script("resume", lambda socket: socket.push(Key.RESUME, nothing_left))
    async with cluster.connect() as ann:
        cluster.write("ann", "first")
        cluster.write_unseen("ann", "deleted")
        cluster.write("ann", "third")
        await sleep(1)
    assert ann.texts == ["first", "third"]


async def test_an_agent_resumes_only_conversations_in_which_it_is_behind(cluster, node):
    async with cluster.connect(DESK) as desk:
        cluster.write("ann", "a1")
        cluster.write("bob", "b1")
        cluster.write_unseen("bob", "b2")
        await reconnect(node)
    assert desk.texts == ["a1", "b1", "b2"]
    (request,) = cluster.requests("resume", "history", "list")
    newest = {"seq": 1, "id": cluster.database.conversations["bob"][0].id}
    assert request.fields == {"conversation": "bob", "after": 1, "newest": newest}


async def test_too_many_changes_are_listed_back_to_the_last_connection(cluster, node):
    node.max_heads = 1
    for name in numbered("old", 9):
        cluster.write(name, "old")
    await sleep(60)
    async with cluster.connect(DESK) as desk:
        for name in numbered("new", 5):
            cluster.write_unseen(name, name)
        await reconnect(node)
    assert sorted(desk.texts) == numbered("new", 5)
    assert len(cluster.requests("list")) == 3


async def test_a_message_that_becomes_visible_late_is_found(cluster, node):
    async with cluster.connect(DESK) as desk:
        for name in ("ann", "bob"):
            await sleep(60)
            await reconnect(node)
            cluster.database.lead_s = -15  # 9.5 s before the connection
            cluster.write_unseen(name, name)
            cluster.database.lead_s = 0
            await reconnect(node)
    assert desk.texts == ["ann", "bob"]
    assert cluster.requests("heads")[-1].fields["since"] > now_ms() - 30_000


@pytest.mark.parametrize(
    ("kind", "failure"),
    [
        ("heads", DROP),
        ("resume", DROP),
        ("history", ErrorCode.UNAVAILABLE),
        ("history", refusal(ErrorCode.RATE_LIMITED, "20")),
    ],
)
async def test_an_interrupted_backfill_loses_nothing(cluster, node, kind, failure):
    async with cluster.connect(DESK) as desk:
        cluster.write("ann", "a1")
        cluster.write_unseen("ann", "a2")
        cluster.write_unseen("bob", "b1")
        await sleep(60)
        node.script(kind, failure, failure)
        node.drop()
        await sleep(60)
    assert (sorted(desk.texts), len(desk.nodes)) == (["a1", "a2", "b1"], 4)


@pytest.mark.parametrize("code", [ErrorCode.ERASED, ErrorCode.NOT_FOUND])
async def test_a_vanished_conversation_holds_up_nothing(cluster, node, code):
    node.max_missed = 0
    async with cluster.connect(DESK) as desk:
        cluster.write("ann", "a1")
        cluster.write_unseen("bob", "b1")
        cluster.write_unseen("ann", "gone")
        node.script("history", code)
        await reconnect(node)
        cluster.write("ann", "back")
        await sleep(1)
    assert desk.texts == ["a1", "b1", "back"]


async def test_another_refusal_of_the_history_reaches_the_program(cluster, node):
    node.script("history", ErrorCode.DISABLED)
    async with cluster.connect() as ann:
        await reconnect(node)
        error, ann.error = ann.error, None
    assert error.code is ErrorCode.DISABLED


async def test_an_erasure_forgets_only_its_conversation(cluster, node):
    async with cluster.connect(DESK) as desk:
        cluster.write("ann", "a1")
        cluster.write("bob", "b1")
        del cluster.database.conversations["ann"]
        node.push(Key.ERASED, {"conversation": "ann"})
        node.push(Key.ERASED, {"conversation": None})
        cluster.write("ann", "again")
        await reconnect(node)
    assert desk.texts == ["a1", "b1", "again"]
    assert desk.seen(Erased) == [Erased("ann"), Erased(None)]


# A database that loses messages.


@both_roles
async def test_each_restore_delivers_the_new_messages_and_no_old_one(cluster, node, user):
    cluster.write("ann", "history")
    await sleep(1)
    async with cluster.connect(user) as program:
        for kept in (2, 4):
            cluster.write("ann", "kept", "lost")
            await sleep(1)
            cluster.database.lose("ann", after=kept, is_noticed=False)
            cluster.write("ann", "taken for a duplicate")
            await sleep(590)
            cluster.database.epoch += 1
            await reconnect(node)
    assert program.texts == ["kept", "lost", "taken for a duplicate"] * 2


async def test_a_restore_rereads_ten_minutes_before_the_last_pong(cluster, node):
    async with cluster.connect(DESK):
        for _ in range(2):
            await sleep(1000)
            cluster.database.epoch += 1
            pong_ms = now_ms() - 13_000
            await reconnect(node)
            assert 0 <= cluster.requests("heads")[-1].fields["since"] + 600_000 - pong_ms <= 13_000


async def test_a_restore_rereads_from_before_a_gap_that_stayed_open(cluster, node):
    async with cluster.connect() as ann:
        cluster.write("ann", "first")
        node.script("resume", SILENCE)
        cluster.write_unseen("ann", "lost")
        cluster.write("ann", "held")
        await sleep(1000)
        cluster.database.epoch += 1
        await reconnect(node)
    assert ann.texts == ["first", "lost", "held"]


@both_roles
async def test_a_full_memory_shortens_the_rereading(cluster, node, user, monkeypatch):
    monkeypatch.setattr(backfill, "MAX_REMEMBERED", 3)
    async with cluster.connect(user) as program:
        expected = []
        for turn in "ab":
            for text in numbered(turn, 7):
                cluster.write("ann", text)
                await sleep(15)
            cluster.database.lose("ann", after=len(cluster.database.conversations["ann"]) - 1)
            cluster.write_unseen("ann", "new")
            await reconnect(node)
            expected += [*numbered(turn, 7), "new"]
            assert program.texts == expected


# A database that loses messages and keeps its epoch.


async def lose_two(cluster):
    cluster.write("bob", "other")
    cluster.write("ann", "kept", "lost", "lost too")
    await sleep(1)
    cluster.database.lose("ann", after=1, is_noticed=False)


def texts_of_ann(program):
    return [text for text in program.texts if text != "other"]


@pytest.mark.parametrize(("user", "max_heads"), [("ann", 9), (DESK, 9), (DESK, 0)])
@pytest.mark.parametrize("count", [0, 1, 2, 3])
async def test_a_reconnect_finds_reused_seqs(cluster, node, user, max_heads, count):
    node.max_heads = max_heads
    async with cluster.connect(user) as program:
        await lose_two(cluster)
        cluster.write_unseen("ann", *numbered("new", count))
        await reconnect(node)
        assert {request.fields["name"] for request in cluster.requests("history")} == {"ann"}
        cluster.write("ann", "live")
        await reconnect(node)
    assert texts_of_ann(program) == ["kept", "lost", "lost too", *numbered("new", count), "live"]


@both_roles
async def test_an_interrupted_rereading_is_finished(cluster, node, user):
    async with cluster.connect(user) as program:
        await lose_two(cluster)
        node.script("history", SILENCE)  # the next connection must finish the rereading
        cluster.write("ann", *numbered("new", 3))
        await reconnect(node)
    assert texts_of_ann(program) == ["kept", "lost", "lost too", *numbered("new", 3)]


async def test_a_live_message_under_a_skipped_seq_is_checked(cluster, node):
    cluster.write("ann", *numbered("old", 3))
    await sleep(HOUR_S)
    async with cluster.connect() as ann:
        await reconnect(node)
        cluster.database.lose("ann", after=1, is_noticed=False)
        cluster.write("ann", "new")
        await sleep(1)
    assert ann.texts == ["new"]


async def test_a_live_message_that_overtakes_the_backfill_hides_no_loss(cluster, node):
    async with cluster.connect(DESK) as desk:
        await lose_two(cluster)
        cluster.write_unseen("ann", "a", "b")

        def answer_after_a_message(socket):
            cluster.write("ann", "c")
            node._answer_heads(socket, {"since": 0})

        node.script("heads", answer_after_a_message)
        await reconnect(node)
    assert sorted(texts_of_ann(desk)[3:]) == ["a", "b", "c"]


async def test_heads_that_a_live_message_overtakes_cost_no_request(cluster, node):
    async with cluster.connect(DESK) as desk:
        cluster.write("ann", "first")

        def answer_late(socket):
            node._answer_heads(socket, {"since": 0})
            response = socket.outbox.get_nowait()
            cluster.write("ann", "second")
            socket.outbox.put_nowait(response)

        node.script("heads", answer_late)
        await reconnect(node)
        await reconnect(node)
    assert desk.texts == ["first", "second"]
    assert cluster.requests("resume", "history") == []


@pytest.mark.usefixtures("node")
async def test_a_contradiction_rereads_ten_minutes(cluster):
    async with cluster.connect(DESK) as desk:
        cluster.write("ann", *numbered("old", 10))
        await sleep(HOUR_S)
        cluster.write("ann", "lost")
        await sleep(1)
        cluster.database.lose("ann", after=10, is_noticed=False)
        cluster.write("ann", "new")
        await sleep(1)
    assert desk.texts[10:] == ["lost", "new"]
    assert len(cluster.requests("history")) == 1


# A database whose clock is set back.


@both_roles
@pytest.mark.parametrize("lead_s", [6, 45, HOUR_S])
async def test_each_set_back_loses_nothing_and_delivers_no_history(cluster, node, user, lead_s):
    cluster.write("ann", "history")
    await sleep(1)
    cluster.database.lead_s = 2 * lead_s
    async with cluster.connect(user) as program:
        for name in ("bob", "ann"):
            cluster.database.lead_s -= lead_s
            cluster.write_unseen(name, name)
            await reconnect(node)
    assert program.texts == (["bob", "ann"] if user == DESK else ["ann"])


async def test_a_clock_that_falls_behind_this_machine_delivers_no_history(cluster, node):
    cluster.write("ann", "history")
    await sleep(60)
    async with cluster.connect(DESK) as desk:
        await sleep(100)
        cluster.database.lead_s = -HOUR_S
        await reconnect(node)
    assert desk.texts == []


async def test_a_set_back_that_only_the_resume_reveals_loses_nothing(cluster, node):
    cluster.database.lead_s = 60
    async with cluster.connect(DESK) as desk:
        await sleep(100)
        cluster.welcome_fields["time"] = cluster.database.time_ms + 100_500  # a stale estimate
        cluster.database.lead_s = -90
        cluster.write_unseen("ann", "missed")
        cluster.database.lead_s = 0
        await sleep(100)
        await reconnect(node)
    assert desk.texts == ["missed"]


@pytest.mark.parametrize("repeats_since", [False, True])
async def test_a_resume_without_a_time_is_no_set_back(cluster, node, repeats_since):
    def answer(socket):
        since_ms = cluster.requests("heads")[-1].fields["since"]
        socket.push(Key.RESUME, {"complete": True, "time": since_ms if repeats_since else 0})

    node.script("heads", answer)
    async with cluster.connect(DESK):
        await sleep(60)
        await reconnect(node)
    assert not cluster.requests("list")


# The daily check.


@pytest.fixture
def daily(cluster, monkeypatch):
    cluster.ping_interval_s = HOUR_S
    monkeypatch.setattr(backfill, "CHECK_AFTER_MESSAGES", 2)


@pytest.mark.usefixtures("daily")
async def test_daily_checks_shorten_the_resume_and_lose_nothing(cluster, node):
    async with cluster.connect(DESK) as desk:
        for turn in "ab":
            cluster.write(f"{turn} known", "seen", "seen")
            cluster.write(f"{turn} complete", "seen")
            cluster.write_unseen(f"{turn} known", f"{turn}1")
            cluster.write_unseen(f"{turn} new", f"{turn}2")
            cluster.write_unseen(f"{turn} erased", "gone")
            for _ in range(3):
                cluster.write("busy", "seen", "seen")
                await sleep(DAY_S)
            del cluster.database.conversations[f"{turn} erased"]
            node.push(Key.ERASED, {"conversation": f"{turn} erased"})
            cluster.log.clear()
            await reconnect(node)
            (heads,) = cluster.requests("heads")
            assert DAY_S < (now_ms() - heads.fields["since"]) / 1000 < DAY_S + 2 * HOUR_S
            assert len(cluster.requests("resume", "history")) == 2
    assert sorted(text for text in desk.texts if text != "seen") == ["a1", "a2", "b1", "b2"]


@pytest.mark.usefixtures("daily")
@both_roles
async def test_only_a_busy_agent_checks_and_a_failed_check_is_repeated(cluster, node, user):
    node.script("list", ErrorCode.UNAVAILABLE)
    async with cluster.connect(user) as program:
        await sleep(1)
        for messages, checks in ((1, 0), (1, 1), (0, 2), (1, 2), (1, 3)):
            cluster.write("ann", *numbered("m", messages))
            await sleep(DAY_S)
            assert len(cluster.requests("list")) == (checks if user == DESK else 0)
    assert program.nodes == ["n1"]
