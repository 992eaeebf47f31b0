"""Colleagues and customers learn without a poll who is present."""

import contextlib

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.client import until
from zmqchat.chat.presence import availability
from zmqchat.protocol.client_events import Key, Role
from zmqchat.store.accounts import absence, accounts


@contextlib.asynccontextmanager
async def open_node(folder):
    async with two_nodes(folder) as (node, _, _):
        await node.store.write(accounts.add_user, "ann", role=Role.AGENT, password=None)
        await node.settings.reload()
        node.repeat(node.availability.recheck)
        node.repeat(node.desk_status.recheck)
        await node.finish_jobs()
        yield node


async def wait_for_team(desk, here, reserved):
    def read():
        return [list(data.values()) for data in desk.of(Key.TEAM)[-1:]]

    await until(f"{here} and {reserved}", lambda: read() == [[here, reserved]], read)


async def test_arrival_reaches_colleagues_and_customers(tmp_path):
    async with open_node(tmp_path) as node:
        changes = []
        node.availability.on_connections_change(lambda: changes.append(True))
        colleague, legacy = [await node.enter("ben", agent=True, v1=v1) for v1 in (True, False)]
        customer, gone = await node.enter("u1"), await node.enter("u2")
        gone.leave()
        ann = await node.enter("ann", agent=True)
        await node.publish_session(ann.session)
        assert len(ann.of(Key.TEAM)) >= 1  # at once, even if nothing changes
        node.cluster.flush_online()
        await wait_for_team(colleague, ["ann"], [])
        assert await customer.wait_for(Key.DESK) == [{"here": True}]
        assert changes
        assert legacy.of(Key.TEAM) == customer.of(Key.TEAM) == gone.of(Key.DESK) == []


async def go_away(node):
    await node.availability.set_away("ann", away=True)


async def disconnect(node):
    node.availability.set_connected_agents([])


async def become_auditor(node):
    await node.store.write(accounts.set_role, "ann", Role.AGENT, auditor=True)
    await node.settings.reload(is_staff_stale=True)


@pytest.mark.parametrize("depart", [go_away, disconnect, become_auditor])
async def test_departure_reaches_colleagues_and_customers(tmp_path, depart):
    async with open_node(tmp_path) as node:
        node.availability.set_connected_agents(["ann"])
        await node.finish_jobs()
        colleague, customer = await node.enter("ben", agent=True), await node.enter("u1")
        await depart(node)
        await wait_for_team(colleague, [], ["ann"])
        assert await customer.wait_for(Key.DESK) == [{"here": False}]


async def test_end_of_a_grace_period_is_announced(tmp_path, monkeypatch):
    monkeypatch.setattr(availability, "GRACE_S", 0.02)
    async with open_node(tmp_path) as node:
        colleague = await node.enter("ben", agent=True)
        node.availability.reserve({"eve": 3600})
        await wait_for_team(colleague, [], ["eve"])
        node.availability.set_connected_agents(["ann"])
        await wait_for_team(colleague, ["ann"], ["eve"])
        node.availability.set_connected_agents([])
        await wait_for_team(colleague, [], ["eve"])


async def test_new_node_loads_who_is_away(tmp_path):
    async with two_nodes(tmp_path) as (node, _, _):
        await node.store.write(accounts.add_user, "ann", role=Role.AGENT, password=None)
        await node.store.write(absence.set_away, "ann", away=True)
        node.repeat(node.availability.recheck)
        await until("loaded", lambda: node.availability._away == {"ann"}, str)
