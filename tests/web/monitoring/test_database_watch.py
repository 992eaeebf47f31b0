"""When a node counts as cut off from the database, and what it logs."""

import contextlib
import logging
import random
from types import SimpleNamespace

import pytest

from zmqchat.errors import StoreUnavailable
from zmqchat.store.db.link import DatabaseLink
from zmqchat.store.db.probe_findings import Failure, ProbeFindings
from zmqchat.web.monitoring import database_watch
from zmqchat.web.monitoring.database_watch import CutOffRule, DatabaseWatch
from zmqchat.web.server.open_sockets import OpenSockets


# One character per second: "." our link works, "x" only ours is lost, "A" all are lost.
@pytest.mark.parametrize(
    ("timeline", "expected"),
    [
        pytest.param(".xxxxx.", [4, 5], id="alone"),
        pytest.param("xxx.xxx.", [], id="short losses"),
        pytest.param("xx" + "A" * 60, [], id="peers notice later"),
        pytest.param("A" * 60 + "x" * 9 + ".", [], id="a peer recovers first"),
        pytest.param("A" + "x" * 10, [10], id="only a peer recovers"),
        pytest.param("xxxxAA", [3], id="the peers follow"),
    ],
)
def test_seconds_in_which_clients_are_moved(timeline, expected):
    rule = CutOffRule()
    assert expected == [
        now
        for now, state in enumerate(timeline)
        if rule.update(now, is_lost=state != ".", has_working_peer=state != "A")
    ]


@pytest.fixture
def node(monkeypatch):
    """A watch with a manual clock, beside a peer that has its database."""
    node = SimpleNamespace(now=0, link=DatabaseLink(), counts=SimpleNamespace(batches=0))
    node.link.responded_at = 0
    monkeypatch.setattr(database_watch, "time", SimpleNamespace(monotonic=lambda: node.now))
    cluster = SimpleNamespace(peers=SimpleNamespace(list_with_database=lambda: ["n2"]))
    cluster.report_database = vars(cluster).update
    node.is_server, node.cluster = True, cluster
    node.watch = DatabaseWatch(node, cluster, OpenSockets(), random.Random())
    node.check = node.watch.tasks[1].run_once
    return node


@pytest.mark.parametrize(
    ("failed_at", "commits", "is_cut_off"),
    [(1, 0, True), (-1, 0, False), (1, 1, False)],
    ids=["failed", "only slow", "the writer still commits"],
)
async def test_busy_database_moves_nobody(node, failed_at, commits, is_cut_off):
    node.link.failed_at = failed_at
    node.link.record_response = lambda: setattr(node.link, "responded_at", node.now)
    for _ in range(30):
        node.now += 1
        node.counts.batches += commits
        await node.check()
    assert node.cluster.is_cut_off is is_cut_off


async def test_each_cause_of_a_lasting_problem_is_logged_once(node, caplog):
    async def check_server():
        node.findings.record_write(node.now, cause and Failure(cause))
        if cause:
            raise StoreUnavailable(cause)

    caplog.set_level(logging.INFO, database_watch.log.name)
    node.check_server = check_server
    node.findings = ProbeFindings()
    node.location = "db"
    with caplog.filtering(node.watch.should_log):
        for cause in ["lost", "refused", "denied", "refused", "denied", None, None]:  # noqa: B007
            node.now += 20
            with contextlib.suppress(StoreUnavailable):
                await node.watch.tasks[2].run_once()
    assert caplog.messages == [
        "database db: writes fail: refused",
        "database db: writes fail: denied",
        "database db: the problem has ended",
    ]


async def test_each_outage_is_one_warning(node, caplog):
    caplog.set_level(logging.INFO, database_watch.log.name)

    def is_logged(error, **extra):
        record = logging.makeLogRecord({"levelno": logging.WARNING, **extra})
        try:
            raise error
        except type(error):
            return node.watch.should_log(record)

    for _ in range(2):
        assert is_logged(StoreUnavailable("the writer may notice before the link"))
        await node.check()
        node.link.failed_at = node.now
        assert not is_logged(StoreUnavailable("away"))
        assert is_logged(StoreUnavailable("away"), audit_action="sign_in")
        assert is_logged(OSError("unrelated"))
        node.now = node.link.responded_at = node.now + 60
        await node.check()
