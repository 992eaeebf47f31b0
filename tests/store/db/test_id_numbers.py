"""Message ids return from the future, and never repeat."""

import asyncio

import pytest

from tests.store.stores import draft, opened, store_draft
from zmqchat.store.db import id_numbers, nodes
from zmqchat.store.db.ids import MAX_LEAD_MS, time_of_id
from zmqchat.store.jobs.maintenance import id_task

NOW_MS = 1_800_000_000_000
AHEAD_MS = NOW_MS + 365 * 86_400_000


async def new_id(store):
    return int((await store_draft(store, draft("u1", "hello"))).message.id, 16)


async def id_after_start(db, now_ms, name="n1"):
    async with opened(db, name, clock=lambda: now_ms) as store:
        return await new_id(store)


def number_of(message_id):
    return message_id >> 12 & 1023


@pytest.mark.parametrize(
    ("now_ms", "expected_ms"),
    [
        (AHEAD_MS - MAX_LEAD_MS, AHEAD_MS - MAX_LEAD_MS),
        (AHEAD_MS - MAX_LEAD_MS + 1, AHEAD_MS + 1),
        (1000, AHEAD_MS + 1),
    ],
    ids=["far ahead", "a little ahead", "in 1970"],
)
async def test_starting_node_ignores_ids_from_the_future(db, now_ms, expected_ms):
    await id_after_start(db, AHEAD_MS)
    assert time_of_id(await id_after_start(db, now_ms)) == expected_ms


async def test_spares_differ_from_all_numbers_in_use_and_outlast_an_erasure(db):
    made = [await id_after_start(db, AHEAD_MS)]
    made += [await id_after_start(db, NOW_MS, name) for name in ("n1", "n2")]
    db.run("DELETE FROM message")
    made.append(await id_after_start(db, AHEAD_MS))
    assert list(map(number_of, made)) == [1, 1023, 1022, 1023]


async def test_running_node_follows_each_set_back_and_repeats_no_id(db):
    now, made = [NOW_MS], []
    async with opened(db, clock=lambda: now[0]) as store:
        (node,) = await store.read(nodes.list_registered)
        task = id_task(store, node)
        for now[0] in (NOW_MS, AHEAD_MS) * 3:
            await store.time_ms()
            await asyncio.sleep(0)
            await task.run_once()
            made.append(await new_id(store))
            assert time_of_id(made[-1]) == now[0]
            db.run("DELETE FROM message")
    assert list(map(number_of, made)) == [1, 1, 1023, 1023, 1022, 1022]


async def test_numbers_are_given_out_in_turn_until_nodes_have_them_all(db, monkeypatch):
    monkeypatch.setattr(id_numbers, "MAX_NODE", 3)
    await id_after_start(db, AHEAD_MS)
    assert [number_of(await id_after_start(db, NOW_MS)) for _ in range(3)] == [3, 2, 3]
    last_id = await id_after_start(db, NOW_MS, "n2")
    assert (number_of(last_id), time_of_id(last_id)) == (2, AHEAD_MS + 1)


async def test_new_node_avoids_its_number_if_that_is_a_spare(db, monkeypatch):
    monkeypatch.setattr(id_numbers, "MAX_NODE", 3)
    await id_after_start(db, AHEAD_MS)
    assert [number_of(await id_after_start(db, NOW_MS)) for _ in range(2)] == [3, 2]
    assert number_of(await id_after_start(db, AHEAD_MS, "n2")) == 3
