"""Status, doctor, the metrics and the bell agree on a node whose services really fail."""

import asyncio
import datetime
import shutil
import socket
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.outbound.hooks import Hook
from tests.settings.admin import admin_node
from tests.store.jobs.repairs import repair_times
from tests.store.stores import draft, store_draft
from tests.support.accounts import ask, connected, data_of
from tests.support.certificates import make_authority
from tests.support.client import DESK, until
from tests.support.jobs import SENDERS, keep_running
from tests.web.one_node import one_node
from zmqchat.cli.diagnosis.checks import Verdict, check_database
from zmqchat.cli.diagnosis.ops import fetch_status
from zmqchat.cli.diagnosis.service_checks import check_services
from zmqchat.config import Alerts, GroupChatConfig, Limits, Mail, Tls, Webhook
from zmqchat.config.image import IMAGE_VARIABLE
from zmqchat.config.sections.sso import SsoConfig
from zmqchat.features.alerts.problems.notice import ProblemNotice
from zmqchat.i18n.catalogues import read_catalogue
from zmqchat.i18n.translator import StaffTranslator
from zmqchat.protocol.client_events import Key
from zmqchat.store.accounts import devices
from zmqchat.store.accounts.devices import DeviceUpdate, PushSubscription
from zmqchat.store.db import backup_health, backup_identity
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import ServiceHealthTable
from zmqchat.web.monitoring import disk_space, health_monitor, health_report
from zmqchat.web.monitoring.cluster_status import find_problems
from zmqchat.web.server import tls


@pytest.fixture(autouse=True)
def no_grace(monkeypatch):
    monkeypatch.setattr(health_report, "FAILURE_GRACE_MS", 0)


@pytest.fixture
def refusing():
    """An address that refuses connections."""
    with socket.socket() as bound:
        bound.bind(("127.0.0.1", 0))
        yield f"127.0.0.1:{bound.getsockname()[1]}"


async def get(admin, path):
    return data_of(await ask(admin.url + path, admin.person))


async def reported(admin):
    """Return the services that status names; the metrics and the settings must name the same."""
    in_settings = {one["name"] for one in await get(admin, "/api/services") if one["isProblem"]}
    problems = (await get(admin, "/api/cluster"))["troubles"]
    in_status = {one["subject"]: one["detail"] for one in problems if one["kind"] == "receiver"}
    in_metrics = {
        sample.labels["service"]
        for metric in admin.node.services.registry.collect()
        for sample in metric.samples
        if sample.name == "zmqchat_service_problem" and sample.value
    }
    assert in_settings == in_metrics == in_status.keys()
    return in_status


async def doctor(admin):
    return await asyncio.to_thread(check_services, admin.settings.file_config)


async def test_idle_services_that_are_down_are_named(tmp_path, refusing):
    (secret := tmp_path / "secret").write_text("s" * 32)
    (address := tmp_path / "address").write_text(f"http://{refusing}/token-in-path")
    file = {
        "mail": Mail(server=refusing, security="none", sender="a@b.example"),
        "webhooks": [Webhook(f"http://{refusing}/token-in-path", str(secret), internal=True)],
        "group_chats": [GroupChatConfig("sales", str(address), internal=True)],
        "sso": SsoConfig(enabled=True, issuer=f"http://{refusing}", client_id="c", internal=True),
        "alerts": Alerts(internal_push=True),
    }
    names = {
        "mail",
        f"webhook {refusing}",
        "group chat sales",
        "single sign-on",
        f"push {refusing}",
    }
    async with admin_node(tmp_path, **file) as admin:
        phone = DeviceUpdate(
            subscription=PushSubscription(f"http://{refusing}/token-in-path", "", "")
        )
        await admin.store.write(devices.record_use, DESK, "phone", 0, phone)
        findings = await doctor(admin)
        assert {name: one.verdict for name, one in findings.items()} == dict.fromkeys(
            names, Verdict.ERROR
        )
        assert "alerts are retried for 15 minutes" in findings["group chat sales"].impact
        assert await reported(admin) == {}, "doctor records nothing"

        await admin.node.services.monitor.health.check()
        problems = await reported(admin)
        assert problems.keys() == names
        assert "token-in-path" not in f"{problems} {findings}"
        assert (await get(admin, "/api/alerts/duty"))["failing"] == ["push", "mail", "channel"]
    without_nodes = await asyncio.to_thread(fetch_status, admin.settings.file_config)
    assert {one.subject for one in without_nodes.problems} == {"n1", *names}
    async with admin_node(tmp_path, **file) as admin:
        assert (await reported(admin)).keys() == names


async def test_failed_test_is_reported_until_a_test_succeeds(tmp_path):
    hook = Hook(tmp_path)
    hook.answer = lambda _: 500
    async with hook.serving(), admin_node(tmp_path, webhooks=[Webhook(**hook.settings())]) as admin:
        (service,) = await get(admin, "/api/services")
        name, test_url = service["name"], f"{admin.url}/api/webhooks/{service['item']}/test"
        assert (await doctor(admin))[name].verdict is Verdict.OK
        assert hook.posts == []
        desk = await connected(admin.url, admin.person)

        await ask(test_url, admin.person, {})
        assert "500" in (await reported(admin))[name]
        assert (await doctor(admin))[name].verdict is Verdict.ERROR
        await admin.node.services.monitor.health.check()
        admin.node.services.chat.bell.recheck.run_soon()
        (event,) = await desk.wait_for(Key.NOTIFICATION)
        assert event["data"] == {"unread": 1}
        (item,) = await get(admin, "/api/notifications")
        assert (item["kind"], item["text"], item["read"]) == ("service", name, False)
        await ask(f"{admin.url}/api/notifications/read", admin.person, {"entries": [item["entry"]]})
        assert [item["read"] for item in await get(admin, "/api/notifications")] == [True]

        hook.answer = lambda _: 200
        await ask(test_url, admin.person, {})
        assert await reported(admin) == {}
        assert [one["state"] for one in await get(admin, "/api/services")] == ["working"]
        await desk.close()


async def test_failing_deliveries_are_in_the_status_and_the_metrics(tmp_path):
    keep_running(SENDERS)
    hook = Hook(tmp_path)
    hook.answer = lambda _: 500
    webhook = Webhook(**hook.settings(events=["message"]))
    async with hook.serving(), admin_node(tmp_path, webhooks=[webhook]) as admin:
        await store_draft(admin.store, draft("zoe", "help"))
        await until("a retry", lambda: len(hook.posts) > 1, lambda: hook.posts)
        (name,) = await reported(admin)
        status = await get(admin, "/api/node")
        assert [one["name"] for one in status["services"] if one["isProblem"]] == [name]
        value = admin.node.services.registry.get_sample_value
        assert value("zmqchat_service_failing_seconds", {"kind": "webhook", "service": name}) > 0
        assert value("zmqchat_service_queue_age_seconds", {"kind": "webhook", "service": name}) > 0
        assert (value("zmqchat_waiting_customers"), value("zmqchat_desk_open")) == (1, 1)
        assert value("zmqchat_longest_wait_seconds") > 0


async def test_doctor_contacts_no_service_of_an_unconfirmed_restore(tmp_path, refusing):
    mail = Mail(server=refusing, security="none", sender="a@b.example")
    async with admin_node(tmp_path, mail=mail) as admin:
        await admin.store.write(restore_hold.begin)
        assert "not contacted" in (await doctor(admin))["mail"].text


@pytest.mark.long
async def test_low_disk_is_reported_before_the_reserve(tmp_path, monkeypatch, caplog):
    usage = SimpleNamespace(free=3 * 10**9)
    monkeypatch.setattr(shutil, "disk_usage", lambda _: usage)
    monkeypatch.setattr(disk_space, "MAX_MARGIN_BYTES", 10**12)
    async with admin_node(tmp_path, limits=Limits()) as admin:

        async def check(free):
            usage.free = free
            for _ in ("record", "bell"):
                await admin.node.services.monitor.health.check()
                await admin.store.health.flush()
            findings = await asyncio.to_thread(list, check_database(admin.settings.file_config))
            bell = [item["reason"] for item in await get(admin, "/api/notifications")]
            return list(await reported(admin)), findings[-1].verdict, bell

        assert await check(3 * 10**9) == ([], Verdict.OK, [])
        assert await check(2 * 10**9) == (["disk space"], Verdict.WARNING, ["disk"])
        assert await check(10**8) == (["disk space"], Verdict.ERROR, ["disk"])
        assert "uploads are rejected" in (await reported(admin))["disk space"]
        value = admin.node.services.registry.get_sample_value
        assert 10**8 <= value("zmqchat_disk_free_bytes") < value("zmqchat_disk_reserved_bytes")
        assert await check(3 * 10**9) == ([], Verdict.OK, [])
    assert caplog.text.count("disk space: only") == 2


@pytest.mark.long
async def test_a_filling_disk_beside_a_database_server(server, tmp_path, monkeypatch, caplog):
    name = "disk space on n1"
    usages = {}

    def disk_usage(folder):
        free, used = usages.get(folder.resolve(), (10**12, 0))
        return SimpleNamespace(free=free, used=used)

    monkeypatch.setattr(shutil, "disk_usage", disk_usage)
    monkeypatch.chdir(tmp_path)
    data_folder = Path(server.run("SELECT @@datadir")[0][0])
    async with admin_node(tmp_path, database=server.fresh(), limits=Limits()) as admin:

        async def check(folder, free, used=10**12):
            usages[folder.resolve()] = (free, used)
            await admin.node.services.monitor.health.check()
            await admin.store.health.flush()
            return await reported(admin)

        assert await check(tmp_path, 10**8, used=10**6) == {}  # a small volume
        for folder in (data_folder, tmp_path):
            assert await check(folder, 10**8) == {name: f"only 100 MB free on the disk of {folder}"}
            assert await check(folder, 10**10) == {}
        for _ in range(2):
            await check(tmp_path, 0)
        assert caplog.text.count("only 0 MB free") == 1
        assert "enlarge the disk" in (await doctor(admin))[name].advice
        assert set((await get(admin, "/readyz"))["checks"].values()) == {"ok"}
        problems = admin.node.services.monitor.health.report.serious_problems
        alert = ProblemNotice(problems, [], StaffTranslator("en")).as_push()
        assert alert.body.startswith("Disk space (n1): Enlarge")

        # A record that is not renewed lasts as long as its node.
        admin.store.health.begin("node_disk", "removed").failed("only 0 MB free")
        monkeypatch.setattr(health_report, "JOB_FAILURE_TTL_MS", -60_000)
        assert list(await reported(admin)) == [name]


@pytest.mark.long
async def test_failed_and_overdue_backups_are_reported(tmp_path, monkeypatch):
    local, offsite = backup_health.LOCAL, backup_health.OFFSITE
    async with admin_node(tmp_path) as admin:
        await admin.store.write(backup_health.expect, local)
        assert await reported(admin) == {}
        await admin.store.write(backup_health.record, offsite, "access denied")
        assert (await reported(admin))["off-site backup"].endswith("access denied")
        assert "zmqchat server backup" in (await doctor(admin))["off-site backup"].advice
        await admin.store.write(backup_health.record, offsite, None)
        assert await reported(admin) == {}

        monkeypatch.setattr(backup_health, "MAX_AGE_HOURS", 0)
        assert ["overdue" in text for text in (await reported(admin)).values()] == [True, True]
        await admin.store.write(backup_health.forget, offsite)
        assert list(await reported(admin)) == ["nightly backup"]


@pytest.mark.long
async def test_one_machines_backup_does_not_hide_the_failure_of_another(tmp_path):
    async with admin_node(tmp_path) as admin:

        async def finish(host, cause):
            await admin.store.write(backup_health.record, backup_health.LOCAL, cause)
            await admin.store.write(backup_health.record_for_host, backup_health.LOCAL, host, cause)
            return list(await reported(admin))

        assert await finish("chat1", "no room") == ["nightly backup"]
        assert await finish("chat2", None) == ["nightly backup on chat1"]
        assert await finish("chat1", None) == []


@pytest.mark.long
async def test_backup_service_that_never_ran_is_reported(tmp_path, monkeypatch):
    async with admin_node(tmp_path, daily_backup_folder=str(tmp_path / "daily")) as admin:
        assert await reported(admin) == {}
        monkeypatch.setattr(backup_health, "MAX_AGE_HOURS", 0)
        assert "overdue" in (await reported(admin))["daily backup"]
        assert "docker compose" in (await doctor(admin))["daily backup"].advice


@pytest.mark.long
async def test_node_reports_a_vanished_database_from_its_start(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    backup_identity.write_id_file(tmp_path, "0123456789abcdef")
    async with admin_node(tmp_path) as admin:
        assert admin.node.services.monitor.health.report.serious_problems
        monkeypatch.setattr(backup_health, "MAX_AGE_HOURS", 0)
        assert "has vanished" in (await reported(admin))["nightly backup"]


@pytest.mark.long
async def test_expired_certificate_file_is_one_problem(tmp_path, monkeypatch):
    make_authority(tmp_path, "own", "DNS:localhost")
    files = Tls(cert=str(tmp_path / "own.pem"), key=str(tmp_path / "own.key"))
    async with one_node(tmp_path, tls=files, limits=Limits(free_disk_bytes=0)) as node:
        monitor = node.services.monitor
        monkeypatch.setattr(tls, "_now", lambda: datetime.datetime(3000, 1, 1, tzinfo=datetime.UTC))
        await monitor.health.check()
        await node.services.store.health.flush()
        (problem,) = (await monitor.health.read()).serious_problems
        assert problem.service.name == "certificate of n1"
        problems = find_problems({"n1": await monitor.status()})
        assert [one.kind for one in problems if "expired" in one.text] == ["certificate"]


async def test_probes_continue_after_the_clock_was_set_back(tmp_path, refusing):
    def date_ahead(transactions):
        with transactions.write() as now_ms:
            times = dict.fromkeys(("failed_at", "failing_since"), now_ms + 7_200_000)
            assert ServiceHealthTable.update(**times).execute(transactions.database)

    mail = Mail(server=refusing, security="none", sender="a@b.example")
    async with admin_node(tmp_path, mail=mail) as admin:
        services = admin.node.services
        await services.monitor.health.check()
        await admin.store.write(date_ahead)
        await repair_times(admin.store)
        (assessed,) = (await services.monitor.health.read()).services
        later_ms = services.clock.now_ms() + health_monitor.PROBE_INTERVAL_MS
        assert health_monitor.is_probe_due(assessed, later_ms)


@pytest.mark.parametrize(
    ("in_image", "command"), [("", "zmqchat server backup"), ("1", "docker compose logs backup")]
)
async def test_the_settings_get_the_remedy_of_the_entry(tmp_path, monkeypatch, in_image, command):
    async with admin_node(tmp_path) as admin:
        monkeypatch.setenv(IMAGE_VARIABLE, in_image)
        await admin.store.write(backup_health.record, backup_health.LOCAL, None)
        await admin.store.write(backup_health.record, backup_health.OFFSITE, "access denied")
        working, failing = await get(admin, "/api/services?language=de")
    assert working["remedy"] == ""
    assert failing["remedy"].endswith(command)
    assert failing["remedy"] in read_catalogue("de", "server").values()
