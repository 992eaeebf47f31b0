"""Each event in the cluster has its effect without a periodic heartbeat, probe or table read."""

import asyncio
import contextlib
import random

import pytest

from tests.support.client import DESK, until
from tests.support.jobs import finish_woken_jobs
from tests.support.memory_bus import MemoryNetwork
from tests.support.processes import PATIENCE_S
from tests.support.template_database import copy_template
from zmqchat.cluster import admission, engine, heartbeats, joining, members
from zmqchat.cluster.cluster import Cluster
from zmqchat.cluster.members import Transition
from zmqchat.jobs import Jobs
from zmqchat.mesh.bus import Peer
from zmqchat.protocol.mesh_codec import STRANGER, Codec
from zmqchat.protocol.mesh_frames import NodeState, Probe, SessionEntry
from zmqchat.store.database import Store
from zmqchat.store.db import nodes

NEVER_S = 3600.0


@pytest.fixture(autouse=True)
def _no_polls(monkeypatch):
    def schedule_never(schedule, now):
        schedule.next_due = now + NEVER_S

    monkeypatch.setattr(heartbeats.HeartbeatSchedule, "schedule_next", schedule_never)
    monkeypatch.setattr(engine, "MIN_PAUSE_S", NEVER_S)  # a busy machine pauses the process
    monkeypatch.setattr(members, "MIN_DOWN_S", NEVER_S)
    for name in ("TIMEOUT_S", "INITIAL_DELAY_S", "MAX_DELAY_S"):
        monkeypatch.setattr(joining, name, NEVER_S)
    for name in ("PUBLISH_AFTER_S", "NOTIFY_AFTER_S", "LINGER_S"):
        monkeypatch.setattr(engine, name, 0.01)


class Node:
    """A cluster that admits frames and reads the node table as in a real node."""

    def __init__(self, store, bus, record):
        self.number, self.bus = record.number, bus
        self.cluster = Cluster(store, bus, record, [], random.Random(1))
        self.peers = self.cluster.peers
        self.changes, self.agents, self.events = [], [], []
        self.cluster.listen(
            self.changes.append, self.agents.append, lambda *event: self.events.append(event)
        )
        self.jobs = Jobs(lambda *_: None, has_timers=False)
        self.jobs.add(self.peers.refresh_task)
        bus.start(self)

    def on_control(self, header, control):
        if self.cluster.admits(header, control):
            self.cluster.on_control(header, control)

    async def join(self):
        async with asyncio.timeout(PATIENCE_S):
            await self.cluster.join()

    async def until(self, condition):
        await until("the effect", condition, lambda: vars(self))


class Installation:
    """A database and a network for nodes."""

    def __init__(self, store):
        self.store, self.network, self.nodes = store, MemoryNetwork(), []

    async def register(self, name):
        record = await self.store.register(name, http=name, url=f"http://{name}", mesh="")
        bus = self.network.bus(Codec("c", record.number, record.incarnation))
        await self.store.write(
            nodes.update_addresses, record.number, record.incarnation, http=name, mesh=bus.endpoint
        )
        self.nodes.append(Node(self.store, bus, record))
        return self.nodes[-1]

    async def start(self, name):
        """Add a node, and let all nodes read the table. The new one has sent nothing yet."""
        node = await self.register(name)
        for each in self.nodes:
            await each.peers.refresh()
        return node

    async def join_two(self):
        first = await self.start("n1")
        await first.join()
        second = await self.start("n2")
        await second.join()
        await first.until(lambda: len(first.peers.live_urls()) == 2)
        for node in self.nodes:
            await finish_woken_jobs(node.jobs)
        return first, second


@contextlib.asynccontextmanager
async def installation(folder):
    copy_template(folder / "chat.db")
    here = Installation(Store.open(f"sqlite:///{folder}/chat.db", asyncio.get_running_loop()))
    try:
        yield here
    finally:
        for node in here.nodes:
            node.cluster.leave()
            node.bus.close()
            await node.jobs.stop()
        await here.store.close()


async def test_frame_of_an_unknown_node_causes_a_table_read(tmp_path):
    async with installation(tmp_path) as here:
        first = await here.start("n1")
        second = await here.register("n2")
        first.bus.set_peers([Peer(second.number, "n2", second.bus.endpoint)])  # as by a forwarder
        second.cluster.start()
        await first.until(lambda: second.number in first.peers.admission.accepted)
        assert first.peers.running == [second.number]
        assert not first.bus.counts.dropped


async def test_nodes_that_start_together_prove_their_database_to_each_other(tmp_path):
    async with installation(tmp_path) as here:
        first = await here.register("n1")
        second = await here.start("n2")
        assert not first.peers.admission.accepted
        first.cluster.start()
        await first.until(lambda: first.events == [(Transition.APPEARED, second.number)])
        await second.until(lambda: second.events == [(Transition.APPEARED, first.number)])


async def test_stranger_is_counted_and_reported_but_not_answered(tmp_path, monkeypatch, caplog):
    monkeypatch.setattr(admission, "REPORT_AFTER_S", 0.0)
    async with installation(tmp_path) as here:
        node = await here.start("n1")
        probe = Codec("c", 9, 1).encode_control(Probe(1), node.number)
        here.network.inject(probe, node.number)
        await node.until(lambda: node.peers.refresh_task.last_success_began > 0)
        assert node.cluster.describe_strangers() == ""
        here.network.inject(probe, node.number)
        await node.until(lambda: node.bus.counts.dropped == {STRANGER: 1})
        assert "ignoring frames from an unregistered node 9 (started 1970" in caplog.text
        assert "an installation with another database" in caplog.text
        assert (node.bus.counts.sent, node.events) == (0, [])


async def test_table_is_read_when_a_peer_appears_or_leaves(tmp_path):
    async with installation(tmp_path) as here:
        first = await here.start("n1")
        second = await here.start("n2")
        third = await here.register("n3")
        second.cluster.start()
        await first.until(lambda: first.peers.running == [second.number, third.number])
        await finish_woken_jobs(first.jobs)

        await here.store.write(nodes.mark_stopped, second.number, second.peers.own.incarnation)
        first.cluster.on_link(second.number, up=False)
        await finish_woken_jobs(first.jobs)
        assert (Transition.SUSPECT, second.number) in first.events
        assert second.number in first.peers.running
        second.cluster.leave()
        await first.until(lambda: first.peers.running == [third.number])


@pytest.mark.parametrize("users", [[], ["u1"]])
async def test_join_ends_with_the_last_reply_or_the_session_log(tmp_path, users):
    async with installation(tmp_path) as here:
        first = await here.start("n1")
        await first.join()
        for user in users:
            first.cluster.open(SessionEntry(1, user, is_agent=False))
            await first.until(lambda: first.changes)
        second = await here.start("n2")
        assert not second.cluster.accepts_clients
        assert second.cluster.not_ready_reason().startswith("starting")
        await second.join()
        assert second.cluster.accepts_clients
        assert second.cluster.not_ready_reason() is None
        assert list(second.cluster.online.users) == users


async def test_sessions_reach_the_listeners_of_both_nodes(tmp_path):
    async with installation(tmp_path) as here:
        first, second = await here.join_two()
        first.cluster.open(SessionEntry(1, "u1", is_agent=False))
        await second.until(lambda: first.changes and second.changes)
        assert first.agents == second.agents == []
        first.cluster.open(SessionEntry(2, DESK, is_agent=True))
        await second.until(lambda: first.agents == second.agents == [[DESK]])
        for session in (1, 2, 3):  # the third was never opened
            first.cluster.close(session)
        await second.until(lambda: first.agents == second.agents == [[DESK], []])
        for node in (first, second):
            assert [(one.opened, one.closed) for one in node.changes] == [
                (["u1"], []),
                ([], ["u1"]),
            ]


async def test_flush_reports_pending_changes_once(tmp_path):
    async with installation(tmp_path) as here:
        node = await here.start("n1")
        node.cluster.open(SessionEntry(1, "u1", is_agent=False))
        assert node.changes == []
        for _ in range(2):
            node.cluster.flush_online()
            assert [change.opened for change in node.changes] == [["u1"]]


async def test_peer_learns_of_each_change_of_state(tmp_path):
    async with installation(tmp_path) as here:
        first, second = await here.join_two()
        second.cluster.report_database(has_database=False, is_cut_off=True)
        await first.until(lambda: first.peers.random_peer() is None)
        assert (second.cluster.state, second.cluster.accepts_clients) == (NodeState.UP, False)
        second.cluster.report_database(has_database=True, is_cut_off=False)
        await first.until(first.peers.list_with_database)
        sent = second.bus.counts.sent
        second.cluster.report_database(has_database=True, is_cut_off=False)
        assert second.bus.counts.sent == sent

        second.cluster.drain()
        await first.until(lambda: first.peers.random_peer() is None)
        for is_cut_off in (True, False):
            second.cluster.report_database(has_database=True, is_cut_off=is_cut_off)
            assert second.cluster.not_ready_reason() == "stopping"
