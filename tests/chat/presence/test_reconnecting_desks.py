"""Desks that connect together share their node's work."""

import asyncio
from unittest import mock

from tests.chat.two_nodes import MANY, two_nodes
from tests.support.client import until
from zmqchat.protocol.client_events import Key, Role
from zmqchat.store.accounts import absence, accounts


async def test_only_a_changed_away_status_is_written(tmp_path):
    async with two_nodes(tmp_path, MANY) as (first, second, _):
        await first.store.write(accounts.add_user, "ann", role=Role.AGENT, password=None)
        await second.availability.set_away("ann", away=True)

        with mock.patch.object(absence, "set_away", wraps=absence.set_away) as write:
            await first.availability.set_away("ann", away=False)
            await asyncio.gather(
                *(node.availability.set_away("ann", away=False) for node in (first, second))
            )

        assert write.call_count == 1
        assert await first.store.read(absence.list_absent) == {}


async def test_changes_in_a_large_team_share_an_event(tmp_path):
    async with two_nodes(tmp_path, MANY) as (node, _, _):
        desk = await node.enter("ann", agent=True)
        agents = [f"agent{number}" for number in range(150)]

        def list_sizes():
            return [len(one["data"]["here"]) for one in desk.events if one["key"] == Key.TEAM]

        node.availability.set_connected_agents(agents)
        await node.availability.set_away("ann", away=False)
        await until("all are here", lambda: 150 in list_sizes(), list_sizes)
        for count in range(149, 119, -1):
            node.availability.set_connected_agents(agents[:count])

        await until("some have left", lambda: 120 in list_sizes(), list_sizes)
        assert list_sizes()[-2:] == [150, 120]
