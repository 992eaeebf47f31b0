"""After a set-back, the times of messages stand still, and waits and events follow the clock."""

import pytest

from tests.store.stores import change_rules, draft, opened, store_draft
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.cases.wait_rules import MAX_LEAD_MS
from zmqchat.store.db.clock import TOLERANCE_MS
from zmqchat.store.db.events import Receiver

FAST_MS = 2_000_000_000_000
RIGHT_MS = FAST_MS - 8 * 3_600_000


def append(transactions, store, new):
    with transactions.write() as now_ms:
        return store.append_in_transaction(now_ms, [new])[0]


@pytest.mark.parametrize("in_transaction", [False, True])
async def test_only_messages_keep_the_highest_time(db, in_transaction):
    now = [FAST_MS]
    async with opened(db, clock=lambda: now[0]) as store:

        async def write(new):
            return await (
                store.write(append, store, new) if in_transaction else store_draft(store, new)
            )

        await write(draft("yan", "early"))
        now[0] = RIGHT_MS
        change_rules(store, receivers=[Receiver("hook", frozenset([EventKind.MESSAGE]))])
        stored = await write(draft("zoe", "hello"))
        assert stored.message.create_time == iso_time(FAST_MS) == iso_time(store.stamp_ms)
    columns = "SELECT updated_at, waiting_since FROM conversation WHERE customer = 'zoe'"
    assert db.run(columns) == [(FAST_MS, RIGHT_MS)]
    assert db.run("SELECT due_at FROM event") == [(RIGHT_MS,)]


async def test_a_wait_has_the_time_of_its_message_if_the_clock_falls_a_little(db):
    now = [FAST_MS]
    async with opened(db, clock=lambda: now[0]) as store:
        await store_draft(store, draft("yan", "early"))
        now[0] -= TOLERANCE_MS
        await store_draft(store, draft("zoe", "hello"))
    assert db.run("SELECT waiting_since FROM conversation") == [(FAST_MS,), (FAST_MS,)]


async def test_a_wait_from_the_future_ends_without_a_negative_duration(db):
    now = [FAST_MS]
    async with opened(db, clock=lambda: now[0]) as store:
        await store_draft(store, draft("zoe", "hello"))
        now[0] = RIGHT_MS
        await store_draft(store, draft("zoe", "On its way.", agent="Ann"))
    assert db.run("SELECT since, ended_at FROM ended_wait") == [(RIGHT_MS, RIGHT_MS)]


def test_the_rules_have_the_tolerance_of_the_clock():
    assert MAX_LEAD_MS == TOLERANCE_MS
