"""Reply windows, quotas and blocks."""

import itertools

import pytest
from msgspec.structs import replace

from tests.store.stores import change_rules, draft, opened, send
from tests.support.messengers.customers import add_customer
from zmqchat.protocol.channels import Capabilities, ReplyWindow
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.accounts import bots
from zmqchat.store.channels import allowance
from zmqchat.store.channels.addresses import ChannelAddress
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.models import ConversationTable, fetch_rows

NOW_MS, DAY_MS = 10**12, 86_400_000
LIMITED = Capabilities(window_s=86_400, quota=5)
MESSENGERS = {"limited": LIMITED, "free": Capabilities(), "costly": Capabilities(automatic=False)}


@pytest.mark.parametrize(
    ("age_ms", "sent", "is_blocked", "left", "for_agent", "for_bot"),
    [
        (DAY_MS - 1, 3, False, 2, None, None),
        (0, 4, False, 1, None, "quota_used"),
        (0, 6, False, 0, "quota_used", "quota_used"),
        (DAY_MS, 5, False, 0, "window_closed", "window_closed"),
        (DAY_MS, 0, True, 5, "blocked", "blocked"),
    ],
)
def test_rule(age_ms, sent, is_blocked, left, for_agent, for_bot):
    columns = {"last_received_at": NOW_MS, "sent_count": sent, "is_blocked": is_blocked}
    arguments = (LIMITED, ChannelAddress("c", "a", "zoe", False, "", **columns), NOW_MS + age_ms)
    assert allowance.get_allowance(*arguments) == (NOW_MS + DAY_MS, left, for_agent)
    assert allowance.get_allowance(*arguments, is_automatic=True).reason == for_bot


async def test_condition_agrees_with_the_rule(db):
    async with opened(db) as store:
        await send(store, draft("in the chat", "?"))
        times = (NOW_MS - DAY_MS, NOW_MS - DAY_MS + 1)
        for channel, *values in itertools.product([*MESSENGERS, "removed"], times, (3, 4), (0, 1)):
            columns = dict(
                zip(("last_received_at", "sent_count", "is_blocked"), values, strict=True)
            )
            customer = await store.write(add_customer, channel, str(values), **columns)
            await send(store, draft(customer, "?"))
        table, condition = ConversationTable, allowance.has_bot_obstacle(MESSENGERS, NOW_MS)
        rows = await store.read(fetch_rows, table.select(table.customer, condition))
        assert sum(is_barred for _, is_barred in rows) == 7 + 4 + 8
        for customer, is_barred in rows:
            reason = await store.read(allowance.find_bot_obstacle, MESSENGERS, customer, NOW_MS)
            assert bool(reason) == bool(is_barred)


async def test_bot_that_cannot_reach_a_customer_leaves_them_waiting(db):
    async with opened(db) as store:
        await store.write(bots.renew, "robo", None)
        zoe = await store.write(add_customer, "shop", "1")
        answer = replace(
            draft(zoe, "Hi", agent="robo", client_id="a"), assigns_case=False, by_bot=True
        )
        change_rules(store, messengers={"shop": LIMITED})
        assert not (await send(store, answer)).duplicate
        await send(store, draft(zoe, "?"))
        change_rules(store, messengers={"shop": Capabilities(automatic=False)})
        assert (await send(store, answer)).duplicate
        assert "automatic_off" in (await send(store, replace(answer, client_id="b"))).text
        assert db.run("SELECT last_seq FROM conversation WHERE waiting_since > 0") == [(2,)]
        scheduled = replace(answer, author="anna", agent="Anna", by_bot=False)
        assert (await send(store, scheduled)).message.seq == 3


async def test_ending_windows_are_those_of_visible_waiting_customers(db):
    async def ask(channel, left_ms, team=None):
        at_ms = NOW_MS - DAY_MS + left_ms
        name = await store.write(add_customer, channel, str(left_ms), last_received_at=at_ms)
        await send(store, replace(draft(name, "?"), team=team))
        return ReplyWindow(name, iso_time(NOW_MS + left_ms))

    async with opened(db) as store:
        ended, soon = await ask("limited", -1), await ask("limited", 1, "sales")
        await ask("limited", allowance.ENDING_SOON_MS)
        await ask("free", 1)
        await send(store, draft((await ask("limited", 2)).conversation, "Yes", agent="anna"))
        outsider = UNRESTRICTED._replace(visible_teams=frozenset())
        for viewer, expected in (UNRESTRICTED, [soon, ended]), (outsider, [ended]):
            found = await store.read(allowance.list_ending_windows, MESSENGERS, viewer, NOW_MS)
            assert found == expected
