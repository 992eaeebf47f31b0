"""Changed settings, accounts and imports reach the desks of every node."""

import json

import pytest

from tests.chat.sessions.team_shop import open_shop
from tests.chat.two_nodes import two_nodes
from tests.support.client import DESK
from zmqchat.config.cards import CardId
from zmqchat.protocol.client_events import FollowLists, Key
from zmqchat.store.accounts import teams
from zmqchat.store.db import key_values
from zmqchat.store.settings import stored_settings


async def change_settings(node, section, **values):
    def save(transactions):
        with transactions.write() as now_ms:
            row = stored_settings.CardRow(json.dumps(values), 1, now_ms)
            stored_settings.save(transactions.database, CardId(section), row)

    await node.store.write(save)
    await node.settings.propagate_change()


async def test_changed_team_applies_at_once_on_all_nodes(tmp_path):
    async with open_shop(tmp_path) as shop:
        customer = await shop.customer("zoe", "sales")
        await shop.go_online("zoe")
        desks = [await shop.agent("supporter", node) for node in shop.nodes]
        unchanged, legacy = await shop.agent("lead"), await shop.agent("supporter", v1=False)
        for node in shop.nodes:
            node.repeat(node.settings.reload_task)
            await node.finish_jobs()

        await shop.first.store.write(teams.set_member, "sales", "supporter")
        shop.first.notify_account_changed()
        for desk in desks:
            await desk.wait_for(Key.HIDDEN)
            assert "zoe" in str(await desk.wait_for(Key.OPEN))
        await shop.first.say(customer, "anybody?")
        for desk in desks:
            await desk.shows(["anybody?"])
        assert unchanged.of(Key.HIDDEN) == legacy.of(Key.HIDDEN) == []


async def test_changed_targets_reach_the_desks_of_another_node(tmp_path):
    async with two_nodes(tmp_path) as (here, there, _):
        there.repeat(there.settings.reload_task)
        desk, program = await there.enter(DESK), await there.enter(DESK)
        there.on_event(desk.session, FollowLists(rows=True))
        await change_settings(here, "desk", **{"targets.chat_s": 420})
        old, new = await desk.wait_for(Key.LISTS, 2)
        assert old != new == {"rulesVersion": here.queue.rules_version}
        assert desk.of(Key.HIDDEN) == program.of(Key.LISTS) == []


@pytest.mark.parametrize("is_old", [False, True])
async def test_new_import_makes_desks_reload_once(tmp_path, is_old):
    def finish_import(transactions):
        with transactions.write() as now_ms:
            key_values.put(
                transactions.database, key_values.IMPORTED_AT, "1" if is_old else str(now_ms)
            )

    async with two_nodes(tmp_path) as (node, _, _):
        desk, legacy = await node.enter(DESK), await node.enter(DESK, v1=False)
        await node.store.write(finish_import)
        for _ in range(2):
            await node.imports.recheck.run_once()  # an import sends no frames
            assert len(desk.of(Key.HIDDEN)) == (0 if is_old else 1)
        assert legacy.of(Key.HIDDEN) == []
