"""Each change sends desks the rows and counts that it affects, without a poll."""

import pytest

from tests.chat.sessions.team_shop import ADMIN, open_shop
from tests.store.stores import change_rules
from tests.support.cases import author_of
from tests.support.client import DESK, until
from tests.support.waits import StoredWait, store_waits
from zmqchat.chat.lists import counts, rows
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.client_events import FollowLists, Key, Send
from zmqchat.store.accounts import teams
from zmqchat.store.cases.case_events import Close
from zmqchat.store.queue.rows import read_rows

WAITING = FollowLists(counts=frozenset({"waiting"}))
ROWS = FollowLists(rows=True)
ONLINE_ROWS = FollowLists(rows=True, online=True)


@pytest.fixture(autouse=True)
def short_pause(monkeypatch):
    monkeypatch.setattr(counts, "RECOUNT_S", 0)


def fields(desk, name):
    return [data[name] for data in desk.of(Key.LISTS) if name in data]


def row_names(desk):
    return [row["conversation"] for row in fields(desk, "row")]


def count_waiting(desk):
    groups = {}
    for event in fields(desk, "counts"):
        if event["complete"]:
            groups.clear()
        groups.update((str(group), count) for *group, count in event["groups"])
    return sum(groups.values())


async def settle(shop):
    lists = shop.second.lists
    await shop.settle()
    await until("idle", lambda: not any(one.is_busy for one in (lists.rows, *lists.counters)), str)
    await shop.settle()


async def follow(shop, name, request):
    desk = await shop.agent(name)
    shop.second.on_event(desk.session, request)
    await settle(shop)
    return desk


async def close_case(shop):
    await shop.first.cases.act(ADMIN, "zoe", Close(author_of(ADMIN)))


async def erase(shop):
    shop.second.repeat(shop.second.revocation.recheck)
    await shop.first.store.write(privacy.erase, DATA, "zoe", desk=DESK)
    shop.first.notify_account_changed()


async def change_team(shop):
    await shop.change(teams.set_member, "support", "seller")


async def store_without_an_event(shop):
    await shop.first.store.write(store_waits, [StoredWait("eve", 1, 1, team="sales")])
    await shop.second.lists.recheck.run_once()


@pytest.mark.parametrize(
    ("change", "count"),
    [(close_case, 0), (erase, 0), (change_team, 2), (store_without_an_event, 2)],
)
async def test_waiting_customers_are_counted_again(tmp_path, change, count):
    async with open_shop(tmp_path) as shop:
        await shop.customer("zoe", "sales")
        await shop.customer("max", "support")
        desk, closed, unfollowed = [await follow(shop, "seller", WAITING) for _ in range(3)]
        closed.leave()
        shop.second.on_event(unfollowed.session, FollowLists())
        assert count_waiting(desk) == 1
        await change(shop)
        await until("the count", lambda: count_waiting(desk) == count, lambda: desk.events)
        assert count_waiting(closed) == count_waiting(unfollowed) == 1


async def write_again(shop):
    await shop.first.say(await shop.first.enter("zoe"), "hello?")


@pytest.mark.parametrize("change", [write_again, close_case])
async def test_row_is_sent_once_until_a_desk_may_lack_it(tmp_path, change):
    async with open_shop(tmp_path) as shop:
        await shop.customer("zoe", "sales")
        desk, other = await follow(shop, "seller", ROWS), await follow(shop, "supporter", ROWS)
        await change(shop)
        await until("the row", lambda: row_names(desk) == ["zoe"], lambda: desk.events)
        await shop.first.scheduled.send(Send("hi", DESK, "zoe"), ADMIN)
        await until("the answer", lambda: "hi" in desk.texts(), desk.texts)
        await settle(shop)
        assert row_names(desk) == ["zoe"]

        shop.second.on_event(desk.session, ROWS)
        await write_again(shop)
        await until("the row again", lambda: len(row_names(desk)) == 2, lambda: desk.events)
        assert row_names(other) == []

        await settle(shop)
        await shop.give("zoe", "support", seen="admin")
        await until("the revealed row", lambda: row_names(other) == ["zoe"], lambda: other.events)


@pytest.mark.parametrize("follows_first", [True, False])
async def test_row_of_an_arrival_reaches_only_desks_that_ask(tmp_path, monkeypatch, follows_first):
    monkeypatch.setattr(rows, "RECENT_ARRIVAL_S", 3600)
    async with open_shop(tmp_path) as shop:
        await shop.customer("zoe", "sales")
        other = await follow(shop, "admin", ROWS)
        desk = await follow(shop, "admin", ONLINE_ROWS if follows_first else ROWS)
        await shop.go_online("zoe")
        if not follows_first:
            await settle(shop)
            assert row_names(desk) == []
            shop.second.on_event(desk.session, ONLINE_ROWS)
        await until("the row", lambda: row_names(desk) == ["zoe"], lambda: desk.events)
        assert row_names(other) == []


async def test_rows_that_were_read_before_an_erasure_are_read_again(tmp_path, monkeypatch):
    async def read_then_erase(*arguments):
        monkeypatch.setattr(rows, "read_rows", read_rows)
        found = await read_rows(*arguments)
        await erase(shop)
        await desk.wait_for(Key.ERASED)
        return found

    async with open_shop(tmp_path) as shop:
        for name in ("zoe", "max"):
            await shop.customer(name, "sales")
        desk = await follow(shop, "admin", ROWS)
        monkeypatch.setattr(rows, "read_rows", read_then_erase)
        for name in ("zoe", "max"):
            shop.second.lists.rows.send(name)
        await until("a row", lambda: row_names(desk), lambda: desk.events)
        assert row_names(desk) == ["max"]


async def test_row_is_sent_once_when_its_reply_window_is_closing(tmp_path):
    closing, fresh = (f"v-whatsapp-{number:016x}" for number in (1, 2))
    async with open_shop(tmp_path) as shop:
        change_rules(shop.second.store, messengers={"whatsapp": Capabilities(window_s=86_400)})
        now_ms = await shop.first.store.time_ms()
        times = {closing: now_ms - 86_400_000 + 600_000, fresh: now_ms}
        await shop.first.store.write(store_waits, [StoredWait(n, t, t) for n, t in times.items()])
        desk = await follow(shop, "admin", FollowLists(rows=True, counts=WAITING.counts))
        for _ in range(2):
            await shop.second.lists.recheck.run_once()  # only time has passed, which is no event
            await settle(shop)
            assert row_names(desk) == [closing]
