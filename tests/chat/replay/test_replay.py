"""Checkpoints, the limits of a replay, and the online list, as any client sees them."""

import asyncio
import contextlib

import pytest

from tests.chat.replay.stage import ADVANCE, POLLS
from tests.support.accounts import address_for, connected, connected_at, visitor
from tests.support.client import DESK, eventually, identity_of, until
from tests.support.clocks import step_clock
from tests.web.teams import call, two_teams, write_to
from zmqchat.chat.presence import desk_presence
from zmqchat.chat.replay import changes, replay
from zmqchat.chat.sessions import event_filter
from zmqchat.errors import CloseCode, StoreUnavailable
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import MAX_HELD_ROWS, Key
from zmqchat.store.messages import owners


async def exchange(client, key, response_key=None, **data):
    response_key = response_key or key
    count = len(client.of(response_key))
    await client.send({"key": key, "data": data})
    await until("a response", lambda: len(client.of(response_key)) > count, lambda: client.events)
    return client.of(response_key)[count]["data"]


@contextlib.asynccontextmanager
async def open_desk(folder, user="anna"):
    async with two_teams(folder) as here:
        desk = await connected_at(await address_for(here.url, here[user]) + "&batch=1", here[user])
        try:
            yield here, desk
        finally:
            await desk.close()


async def resume(desk, age_ms=0, **fields):
    first = desk.of(Key.WELCOME)[0]["data"]["checkpoint"]
    request = {"since": first["time"] - age_ms, "settings": first["settings"], "holds": {}}
    return await exchange(desk, Key.RESUME, **request | fields)


async def test_only_a_desk_that_asks_gets_checkpoints(tmp_path):
    async with open_desk(tmp_path) as (_, desk):
        await exchange(desk, Key.LISTS, rows=True)
        assert await exchange(desk, Key.PING) == {}
        await exchange(desk, Key.LISTS, rows=True, checkpoints=True)
        assert await exchange(desk, Key.PING) == desk.of(Key.WELCOME)[0]["data"]["checkpoint"]


@contextlib.contextmanager
def stalled_filter(here, monkeypatch):
    store, gate = here.node.services.store, asyncio.Event()
    read = store.read

    async def read_later(function, *arguments, **options):
        if function is owners.read:
            await gate.wait()
        return await read(function, *arguments, **options)

    monkeypatch.setattr(store, "read", read_later)
    here.node.services.chat.hints.publish_reply("any")
    yield
    gate.set()


async def test_the_checkpoint_stands_still_while_an_event_waits(tmp_path, monkeypatch):
    async with open_desk(tmp_path) as (here, desk):
        await exchange(desk, Key.LISTS, rows=True, checkpoints=True)
        before, services = await exchange(desk, Key.PING), here.node.services
        step_clock(monkeypatch, 5000)
        with stalled_filter(here, monkeypatch):
            for poll in services.chat.checkpoints._polls:
                await poll.run_once()
            advancing = asyncio.create_task(here.node.jobs.run(ADVANCE))
            assert await exchange(desk, Key.PING) == before
        await advancing
        assert (await exchange(desk, Key.PING))["time"] > before["time"]


async def test_waiting_for_the_filter_ends_if_it_drops_its_queue(tmp_path, monkeypatch):
    async with open_desk(tmp_path) as (here, desk):
        chat = here.node.services.chat
        with stalled_filter(here, monkeypatch):
            await exchange(desk, Key.PING)
            chat.hints.publish_reply("dropped")
            waiting = asyncio.create_task(chat.filter.wait_for_queued())
            await exchange(desk, Key.PING)
            for _ in range(event_filter.MAX_QUEUED):
                chat.hints.publish_reply("dropped")
        await waiting
        await until("closed", lambda: desk.close_code == CloseCode.TOO_SLOW, str)


def fail(*_arguments, **_options):
    raise StoreUnavailable("down")


async def test_in_doubt_the_desk_must_reload(tmp_path):
    async with open_desk(tmp_path, "root") as (here, desk):
        await call(
            here, "root", "/api/messages", {"msg": "hi", "receiver": "shop:1", "clientId": "a"}
        )
        for fields in (
            {"settings": "other"},
            {"age_ms": replay.MAX_GAP_MS},
            {"age_ms": -3_600_000},
            {"holds": {"expired": [1, 1, 1]}},
        ):
            assert not (await resume(desk, **fields))["complete"], fields
        for patched in (
            (changes, "MAX_CHANGED", 0),
            (replay, "MAX_CONVERSATIONS", 0),
            (replay, "MAX_BYTES", 100),
            (replay, "read_changes", fail),
        ):
            with pytest.MonkeyPatch.context() as patch:
                patch.setattr(*patched)
                assert not (await resume(desk))["complete"], patched
        assert (await resume(desk))["complete"]


async def test_a_restricted_agent_cannot_tell_a_missing_row_from_a_hidden_one(tmp_path):
    async with open_desk(tmp_path) as (_, desk):
        assert (await resume(desk, holds={"nobody": [1, 1, 1]}))["complete"]
        assert [one["data"] for one in desk.of(Key.HIDDEN)] == [{"conversation": "nobody"}]


async def test_invalid_and_forbidden_requests(tmp_path):
    async with open_desk(tmp_path) as (here, desk):
        too_many = {f"c{number}": [1, 1, 1] for number in range(MAX_HELD_ROWS + 1)}
        for holds in (too_many, {"a": [1]}):
            error = await exchange(desk, Key.RESUME, Key.ERROR, since=1, holds=holds)
            assert (error["code"], "holds" in error["msg"]) == ("bad_event", True)
        customer = await connected(here.url, await visitor(here.url))
        for key in (Key.RESUME, Key.ONLINE):
            error = await exchange(customer, key, Key.ERROR, since=1, holds={})
            assert error["code"] == "forbidden"
        await customer.close()


@pytest.mark.parametrize(("user", "names"), [("root", ["Bea"]), ("anna", [])])
async def test_the_online_list(tmp_path, monkeypatch, user, names):
    async with open_desk(tmp_path, user) as (here, desk):
        customer = await connected(here.url, await visitor(here.url, "Bea"))
        online = (await exchange(desk, Key.ONLINE))["list"]
        assert online["names"] == await call(here, user, "/api/online")
        assert list(online["displayNames"].values()) == names
        monkeypatch.setattr(desk_presence, "MAX_SNAPSHOT_NAMES", len(names) - 1)
        assert await exchange(desk, Key.ONLINE) == {"list": None}
        await customer.close()


async def test_the_checkpoint_waits_for_each_poll(tmp_path):
    async with open_desk(tmp_path) as (here, desk):
        await exchange(desk, Key.LISTS, rows=True, checkpoints=True)
        jobs, now_ms = here.node.jobs, here.node.services.clock.now_ms

        async def advance(without=None):
            for name in (*POLLS, ADVANCE):
                if name != without:
                    await jobs.run(name)
            return (await exchange(desk, Key.PING))["time"]

        async def check(name):
            async with next(task for task in jobs.tasks if task.name == name).paused():
                stalled_ms = now_ms()
                await until("a later time", lambda: now_ms() > stalled_ms + 5, now_ms)
                assert await advance(without=name) <= stalled_ms, name
            await eventually(advance, lambda time_ms: time_ms > stalled_ms)

        for subject in (
            "missed messages",
            "edits",
            "delivery states",
            "revoked sessions",
            "imports",
        ):
            await check(f"check for {subject}")


def list_rows(desk):
    return {
        one["data"]["row"]["conversation"] for one in desk.of(Key.LISTS) if one["data"].get("row")
    }


async def test_a_late_commit_that_is_dated_before_the_checkpoint_is_replayed(tmp_path):
    async with open_desk(tmp_path) as (here, desk):
        await write_to(here, "ann", "sales")
        assert (await resume(desk, age_ms=-5000))["complete"]
        assert list_rows(desk) == {here["ann"].user}


async def test_the_queue_and_a_replay_say_how_long_ago_a_customer_left(tmp_path):
    async with open_desk(tmp_path) as (here, desk):
        ann = await write_to(here, "ann", "sales")
        customer = await connected(here.url, here["ann"])

        async def read_details():
            (row,) = await call(here, "anna", "/api/conversations?order=queue")
            return row["queue"]

        assert "leftAgoMs" not in await eventually(read_details, lambda one: one["here"])
        await customer.close()
        details = await eventually(read_details, lambda one: one.get("leftAgoMs", 0) > 0)
        assert details["here"]
        assert (await resume(desk))["leftAgoMs"][ann] >= details["leftAgoMs"]


async def test_an_edit_that_commits_a_minute_late_is_replayed(tmp_path, monkeypatch):
    async with open_desk(tmp_path) as (here, desk):
        ann, services = await write_to(here, "ann", "sales"), here.node.services
        async with services.chat.edits.recheck.paused():
            await services.chat.edits.change(identity_of(ann), ann, 1, None)
            step_clock(monkeypatch, 59_000)
            assert (await resume(desk, age_ms=-59_000))["complete"]
            assert [one["data"]["msg"] for one in desk.of(Key.EDIT)] == ["[withdrawn]"]


async def test_the_limit_on_edits_counts_messages_and_not_their_versions(tmp_path, monkeypatch):
    monkeypatch.setattr("zmqchat.chat.replay.changes.MAX_EDITED", 1)
    async with open_desk(tmp_path) as (here, desk):
        ann, ben = await write_to(here, "ann", "sales"), await write_to(here, "ben", "sales")
        edits = here.node.services.chat.edits
        async with edits.recheck.paused():
            for text in ("A", "A tent", "A tent, please"):
                await edits.change(identity_of(ann), ann, 1, text)
            assert (await resume(desk))["complete"]
            assert [one["data"]["msg"] for one in desk.of(Key.EDIT)] == ["A tent, please"]
            await edits.change(identity_of(ben), ben, 1, "A stove")
            assert not (await resume(desk))["complete"]


async def test_a_replay_has_nothing_of_another_team(tmp_path):
    async with open_desk(tmp_path) as (here, desk):
        ann, ben = await write_to(here, "ann", "sales"), await write_to(here, "ben", "support")
        response = await resume(desk, holds={ben: [0, 0, 0]})
        assert response["displayNames"] == {ann: "Ann"}
        assert list_rows(desk) == {ann}
        assert {one["key"] for one in desk.events if ben in str(one)} == {Key.HIDDEN}


async def test_desks_that_resume_together_get_only_their_own_answers(tmp_path):
    async with open_desk(tmp_path) as (here, anna), contextlib.AsyncExitStack() as stack:
        ann, ben = await write_to(here, "ann", "sales"), await write_to(here, "ben", "support")
        address = await address_for(here.url, here["root"]) + "&batch=1"
        root = await connected_at(address, here["root"])
        stack.push_async_callback(root.close)
        for holds, root_rows in (({"expired": [1, 1, 1]}, set()), ({}, {ann, ben})):
            ours, theirs = await asyncio.gather(resume(anna), resume(root, holds=holds))
            assert (ours["complete"], theirs["complete"]) == (True, not holds)
            assert (list_rows(anna), list_rows(root)) == ({ann}, root_rows)
            assert ben not in str(anna.events)
            assert anna.of(Key.HIDDEN) == []


async def test_live_rows_have_nothing_of_another_team(tmp_path):
    async with open_desk(tmp_path) as (here, desk):
        await exchange(desk, Key.LISTS, rows=True)
        ben, ann = await write_to(here, "ben", "support"), await write_to(here, "ann", "sales")
        await until("her row", lambda: ann in list_rows(desk), lambda: desk.events)
        assert ben not in str(desk.events)


async def test_after_an_erasure_the_desk_must_reload(tmp_path):
    async with open_desk(tmp_path) as (here, desk):
        ann = await write_to(here, "ann", "sales")
        assert (await resume(desk))["complete"]
        await here.node.services.store.write(privacy.erase, DATA, ann, desk=DESK)
        await here.node.jobs.run("check for revoked sessions")
        assert not (await resume(desk))["complete"]
