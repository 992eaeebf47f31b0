"""A node calls a monitor on this machine."""

import asyncio
import contextlib
import re
from types import SimpleNamespace

import pytest
from tornado.httpserver import HTTPServer
from tornado.netutil import bind_sockets
from tornado.web import Application, RequestHandler

from tests.settings.admin import admin_node
from tests.support.accounts import ask, data_of
from tests.support.databases import USER
from zmqchat.cli.common import load_config
from zmqchat.cli.diagnosis import doctor
from zmqchat.cli.diagnosis.checks import Verdict
from zmqchat.cli.diagnosis.ops import fetch_status
from zmqchat.config import Alerts
from zmqchat.config.sections.network import Join
from zmqchat.errors import StoreUnavailable
from zmqchat.store.db import backup_health, following, machines, probe_findings
from zmqchat.store.jobs import restore_hold
from zmqchat.web.monitoring import health_report

pytestmark = pytest.mark.long


@contextlib.asynccontextmanager
async def monitored(folder, monkeypatch, scheme="http", *, internal=True, **file):
    monitor = SimpleNamespace(status=200, calls=0)

    class Ping(RequestHandler):
        def get(self):
            monitor.calls += 1
            self.set_status(monitor.status)
            self.finish(self.request.path)

    async def beat():
        await monitor.admin.node.jobs.run("call the heartbeat URL")
        services = await monitor.admin.call("/api/services")
        return monitor.calls, "".join(one["cause"] for one in services if one["isProblem"])

    server = HTTPServer(Application([("/hidden", Ping)], log_function=lambda _: None))
    server.add_sockets(sockets := bind_sockets(0, "127.0.0.1"))
    url = f"{scheme}://127.0.0.1:{sockets[0].getsockname()[1]}/hidden"
    monkeypatch.setenv("ZMQCHAT_HEARTBEAT_URL", url)
    monkeypatch.setattr(health_report, "FAILURE_GRACE_MS", 0)
    try:
        async with admin_node(
            folder, alerts=Alerts(internal_heartbeat=internal), **file
        ) as monitor.admin:
            yield monitor, beat
    finally:
        server.stop()
        await server.close_all_connections()


async def test_it_is_called_only_while_all_is_well(tmp_path, monkeypatch, caplog):
    async with monitored(tmp_path, monkeypatch) as (monitor, beat):
        store = monitor.admin.store
        assert await beat() == (1, "")
        await store.write(backup_health.record, backup_health.LOCAL, "no room")
        assert await beat() == (1, "no room")
        await store.write(backup_health.record, backup_health.LOCAL, None)
        await store.write(restore_hold.begin)
        assert await beat() == (1, "")
        await store.write(restore_hold.confirm, "olga")
        monitor.status = 404
        assert await beat() == (2, "404 from the monitor")
        monitor.status = 200
        assert await beat() == (3, "")
    assert "hidden" not in caplog.text


async def test_it_stops_until_a_missing_machine_is_forgotten(tmp_path, monkeypatch):
    async with monitored(tmp_path, monkeypatch, join=Join(enabled=True)) as (monitor, beat):
        await monitor.admin.store.write(machines.expect, "chat2")
        calls, cause = await beat()
        assert calls == 0
        assert cause.endswith("zmqchat forget chat2")
        await monitor.admin.store.write(machines.forget, "chat2")
        assert await beat() == (1, "")


async def test_findings_of_the_database_probe_reach_every_report(
    tmp_path, monkeypatch, reused_mysql
):
    db = reused_mysql.emptied()
    account = f"ALTER USER '{USER}'@'127.0.0.1'"
    file = tmp_path / "nodes.yaml"
    file.write_text(f'{{database: "{db.url}", nodes: [{{name: n1, http: "127.0.0.1:0"}}]}}')
    monkeypatch.setattr(probe_findings, "REPEAT_AFTER_S", 0)
    monkeypatch.setattr(following, "RARE_PROBE_INTERVAL_S", 0)

    async def check():
        """Return the node's database problem, the notes, the metric's causes, and the new calls."""
        with contextlib.suppress(StoreUnavailable):
            await node.jobs.run("follow the database")
        cluster = await asyncio.to_thread(fetch_status, load_config(file))
        assert cluster.nodes[0].status.is_ready
        problem = "".join(one.detail for one in cluster.problems if one.kind == "database")
        writes = data_of(await ask(f"{node.record.url}/readyz"))["checks"]["writes"]
        assert writes == (problem if problem.startswith("writes fail") else "ok")
        get_value = node.services.registry.get_sample_value
        causes = [
            cause
            for cause in ("writes", "connections")
            if get_value("zmqchat_database_problem", {"cause": cause})
        ]
        monitor.calls = 0
        await node.jobs.run("call the heartbeat URL")
        return problem, cluster.notes, causes, monitor.calls

    async def get_advice(problem):
        findings = await asyncio.to_thread(doctor.run_checks, file)
        (finding,) = [one for one in findings if one.text.endswith(problem)]
        return finding.verdict, finding.advice

    async with monitored(tmp_path, monkeypatch, database=db.url) as (monitor, _):
        node = monitor.admin.node
        with contextlib.ExitStack() as stack:
            stack.callback(db.run, "SET GLOBAL read_only = 0")
            db.run("SET GLOBAL read_only = 1")
            with monkeypatch.context() as patch:
                patch.setattr("zmqchat.store.database.WRITE_TIMEOUT_S", 0)
                problem, *others = await check()
            assert re.match("writes fail: .*read-only", problem)
            assert others == [[], ["writes"], 0]
            verdict, advice = await get_advice(problem)
            assert (verdict, "free up its disk" in advice) == (Verdict.ERROR, True)
        assert await check() == ("", [], [], 1)

        await node.services.store.write(machines.forget, "nobody")  # leaves an open connection
        with contextlib.ExitStack() as stack:
            stack.callback(db.run, f"{account} IDENTIFIED BY ''")
            db.run(f"{account} IDENTIFIED BY 'changed'")
            # The commands get the new password, and the node keeps the old one.
            stack.enter_context(monkeypatch.context()).setenv("ZMQCHAT_DB_PASSWORD", "changed")
            problem, *others = await check()
            assert problem.startswith("new connections fail: Access denied")
            assert others == [[], ["connections"], 0]
            verdict, advice = await get_advice(problem)
            assert (verdict, "restart n1" in advice) == (Verdict.ERROR, True)
        assert await check() == ("", [], [], 1)

        limit = probe_findings.Failure("at the limit", is_contention=True)
        node.services.store.findings.record_probe(0, limit)
        monkeypatch.setattr(node.services.store, "check_server", lambda: asyncio.sleep(0))
        assert await check() == ("", ["n1: new connections fail: at the limit"], [], 1)
        assert (await get_advice("at the limit"))[0] is Verdict.WARNING


@pytest.mark.parametrize(
    ("scheme", "hint"), [("https", "alerts.internal_heartbeat"), ("htp", "expected an http")]
)
async def test_an_unusable_address_is_reported(tmp_path, monkeypatch, caplog, scheme, hint):
    async with monitored(tmp_path, monkeypatch, scheme, internal=False) as (_, beat):
        calls, cause = await beat()
    assert (calls, hint in cause) == (0, True)
    assert "hidden" not in cause + caplog.text
