"""The health record and the rules that judge it, on a real store with a simulated clock."""

import asyncio
import contextlib
import types

import pytest

from tests.store.stores import change_rules, draft, opened, store_draft
from tests.web.one_node import config_of
from zmqchat import tasks
from zmqchat.config import Auth, GroupChatConfig, Mail, Webhook
from zmqchat.config.cards import GROUP_CHAT_SECTION, CardId, webhook_id
from zmqchat.errors import QueryTimeout, StoreUnavailable
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.webhooks import EventKind
from zmqchat.settings.encryption import SecretCipher
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.merging import SettingsSources
from zmqchat.store.accounts import accounts
from zmqchat.store.db import health
from zmqchat.store.db.events import Receiver
from zmqchat.store.db.health import ServiceKind
from zmqchat.store.jobs import restore_hold
from zmqchat.store.jobs.timed_worker import TimedJob, TimedWorker
from zmqchat.store.models import EventTable
from zmqchat.store.notifications import service_notifications
from zmqchat.store.outbound import deliveries
from zmqchat.web.monitoring import health_monitor
from zmqchat.web.monitoring.health_monitor import HealthMonitor

URL = "https://crm.invalid/secret-path"
HOOK, HOOK_NAME = (ServiceKind.WEBHOOK, deliveries.yaml_receiver_name(URL)), "webhook crm.invalid"
MAIL = (ServiceKind.MAIL,)


class MonitoredServices:
    """A store with a mail server, a webhook and a group chat. `probe` replaces them."""

    def __init__(self, folder, url):
        self.folder, self.url, self.now_ms = folder, url, 1_800_000_000_000
        self.probed, self.unreachable = [], {}

    def configure(self, *, password=b"one", paused=False, urls=(URL,)):
        config = config_of(
            self.folder,
            database=self.url,
            auth=Auth(),
            mail=Mail(server="mail.invalid:587", user="shop", sender="a@b.example"),
            webhooks=[Webhook(url, "file", paused=paused) for url in urls],
            group_chats=[GroupChatConfig("sales", "file")],
        )
        secrets = {CardId("webhook", webhook_id(url)): b"w" * 32 for url in urls}
        secrets |= {
            CardId("mail"): password,
            CardId(GROUP_CHAT_SECTION, "sales"): b"https://chat.invalid/x",
        }
        settings = LiveSettings(
            SettingsSources(config, secrets, SecretCipher(b"s")), self.store, None
        )
        self.monitor = HealthMonitor(settings, self.store, lambda: self.now_ms, "n1")

    async def probe(self, _merged, service, _tokens):
        self.probed.append(service.name)
        return self.unreachable.get(service.name)

    async def attempt(self, service, outcome, *cause, seconds=0):
        attempt = self.store.health.begin(*service)
        self.wait(seconds)
        getattr(attempt, outcome)(*cause)
        await self.store.health.flush()

    def wait(self, seconds):
        self.now_ms += seconds * 1000

    async def run_checks(self, seconds):
        for _ in range(seconds // 10):
            self.wait(10)
            await self.monitor.check()

    async def health(self):
        return {one.name: one for one in (await self.monitor.read()).health}

    async def state(self, name):
        one = (await self.health())[name]
        return one.state, one.is_problem

    async def bell(self, user="root"):
        items = await self.store.read(service_notifications.list_items, user)
        return [(item.text, item.read) for item in items]

    async def queue_events(self):
        change_rules(
            self.store,
            receivers=[
                Receiver(HOOK[1], frozenset({EventKind.MESSAGE})),
                Receiver("mail", frozenset({EventKind.ANSWER}), 600_000),
            ],
        )
        await store_draft(self.store, draft("zoe", "It ships today", agent="anna"))

    async def change_events(self, query):
        def change(transactions):
            with transactions.write():
                query.execute(transactions.database)

        await self.store.write(change)


@pytest.fixture
def open_shop(db, tmp_path, monkeypatch):
    shop = MonitoredServices(tmp_path, db.url)
    monkeypatch.setattr(health, "time", types.SimpleNamespace(monotonic=lambda: shop.now_ms / 1000))
    monkeypatch.setattr(health_monitor, "probe", shop.probe)

    @contextlib.asynccontextmanager
    async def start():
        async with opened(db, clock=lambda: shop.now_ms) as shop.store:
            shop.configure()
            yield shop

    return start


async def test_only_a_delivery_makes_a_service_working(open_shop):
    async with open_shop() as shop:
        await shop.attempt(MAIL, "reached")
        assert {name: one.state for name, one in (await shop.health()).items()} == dict.fromkeys(
            ["mail", HOOK_NAME, "group chat sales"], "untested"
        )
        await shop.attempt(MAIL, "succeeded")
        assert await shop.state("mail") == ("working", False)
        assert (await shop.health())["mail"].succeeded_at == shop.now_ms


async def test_failure_outlasts_restarts_probes_and_an_empty_queue(open_shop):
    async with open_shop() as shop:
        await shop.attempt(HOOK, "failed", "status 500")
        shop.wait(59)
        await shop.attempt(HOOK, "failed", "status 503")
        assert await shop.state(HOOK_NAME) == ("failing", False)
        shop.wait(1)
        assert await shop.state(HOOK_NAME) == ("failing", True)
    async with open_shop() as shop:
        shop.wait(2 * 86_400 - 60)
        await shop.attempt(HOOK, "reached")
        assert (await shop.health())[HOOK_NAME].describe() == "failing for 2 d: status 503"
        await shop.attempt(HOOK, "succeeded")
        assert await shop.state(HOOK_NAME) == ("working", False)


@pytest.mark.parametrize("outcome", ["reached", "succeeded"])
async def test_probe_or_delivery_ends_a_failure_to_connect(open_shop, outcome):
    async with open_shop() as shop:
        await shop.attempt(MAIL, "succeeded")
        await shop.attempt(MAIL, "unreachable", "connection refused")
        assert await shop.state("mail") == ("failing", False)
        await shop.attempt(MAIL, outcome)
        assert await shop.state("mail") == ("working", False)


async def test_changed_settings_start_without_a_record(open_shop):
    async with open_shop() as shop:
        await shop.attempt(MAIL, "succeeded")
        await shop.attempt(HOOK, "succeeded")
        with_old_password = shop.store.health.begin(*MAIL)
        shop.configure(password=b"two")
        with_old_password.succeeded()
        await shop.store.health.flush()
        assert await shop.state("mail") == ("untested", False)
        assert await shop.state(HOOK_NAME) == ("working", False)
        await shop.attempt(MAIL, "failed", "554 no")
        assert (await shop.health())["mail"].succeeded_at is None


async def test_removed_service_disappears_and_a_paused_one_is_no_problem(open_shop):
    async with open_shop() as shop:
        await shop.queue_events()
        await shop.attempt(HOOK, "failed", "status 500")
        shop.wait(3600)
        shop.configure(paused=True)
        await shop.monitor.check()
        assert await shop.state(HOOK_NAME) == ("paused", False)
        assert HOOK_NAME not in shop.probed
        shop.configure(urls=())
        await shop.run_checks(10)
        assert HOOK_NAME not in await shop.health()
        assert HOOK not in {service for service, _ in await shop.store.read(health.read)}


async def test_webhooks_on_one_host_have_different_names(open_shop):
    async with open_shop() as shop:
        shop.configure(urls=(URL, f"{URL}2"))
        names = [name for name in await shop.health() if name.startswith(HOOK_NAME)]
    assert len(names) == 2
    assert "secret-path" not in str(names)


@pytest.mark.parametrize(
    ("durations", "state"),
    [
        ([5], "working"),
        ([5, 5], "slow"),
        ([9], "slow"),
        ([9, 9, 1], "working"),
        ([4, 4], "working"),
    ],
)
async def test_slow_responses(open_shop, durations, state):
    async with open_shop() as shop:
        for seconds in durations:
            await shop.attempt(HOOK, "succeeded", seconds=seconds)
        await shop.attempt(HOOK, "reached")
        assert await shop.state(HOOK_NAME) == (state, state == "slow")


async def test_quick_probe_ends_slowness_that_probes_saw_too(open_shop):
    async with open_shop() as shop:
        await shop.attempt(MAIL, "succeeded", seconds=9)
        await shop.attempt(MAIL, "reached", seconds=9)
        assert (await shop.health())["mail"].describe() == "slow: its last response took 9.0 s"
        await shop.attempt(MAIL, "reached")
        assert await shop.state("mail") == ("working", False)


async def test_queue_that_no_node_drains_is_a_problem(open_shop):
    async with open_shop() as shop:
        await shop.queue_events()
        shop.wait(120)
        assert await shop.state(HOOK_NAME) == ("untested", False)
        shop.wait(60)
        late = "deliveries are late: 1 queued, the oldest for 3 min"
        assert (await shop.health())[HOOK_NAME].describe() == late
        assert await shop.state("mail") == ("untested", False), "the e-mail is not due yet"
        shop.wait(600)
        assert await shop.state("mail") == ("behind", True)
        await shop.store.write(restore_hold.begin)
        await shop.monitor.check()
        assert not [one for one in (await shop.health()).values() if one.is_problem]
        assert shop.probed == []


async def test_retried_event_is_late_but_a_deferred_mail_is_not(open_shop):
    async with open_shop() as shop:
        await shop.queue_events()
        shop.wait(900)
        await shop.change_events(EventTable.update(tries=0, due_at=shop.now_ms + 60_000))
        deferred = await shop.health()
        await shop.change_events(EventTable.update(tries=5))
        assert await shop.state("mail") == ("untested", False), "deferred by an older node"
        shop.store.health.begin(ServiceKind.MAIL).failed("554 relay access denied")
        await shop.store.health.flush()
        shop.store.health.begin(ServiceKind.MAIL).succeeded()  # an alert to an agent
        await shop.store.health.flush()
        found = await shop.health()
    assert (found[HOOK_NAME].state, found[HOOK_NAME].queue_age_seconds) == ("behind", 900)
    assert (found["mail"].state, found["mail"].queue_age_seconds) == ("behind", 300)
    assert (deferred["mail"].state, deferred["mail"].queued) == ("untested", found["mail"].queued)


async def test_idle_service_is_reported_within_three_minutes(open_shop):
    async with open_shop() as shop:
        await shop.monitor.check()
        shop.unreachable["mail"] = "connection refused"
        await shop.run_checks(150)
        assert await shop.state("mail") == ("failing", True)
        assert (shop.probed.count("mail"), shop.probed.count(HOOK_NAME)) == (3, 2)
        shop.unreachable.clear()
        await shop.run_checks(90)
        assert await shop.state("mail") == ("untested", False)


async def test_one_failed_probe_is_never_reported(open_shop):
    async with open_shop() as shop:
        shop.unreachable["mail"] = "connection refused"
        await shop.monitor.check()
        shop.unreachable.clear()
        await shop.run_checks(30)
        assert await shop.state("mail") == ("untested", False)


async def test_bell_rings_once_per_outage_and_only_for_admins(open_shop):
    async with open_shop() as shop:

        async def attempt_and_check(outcome, *cause):
            await shop.attempt(HOOK, outcome, *cause)
            shop.wait(60)
            await shop.monitor.check()
            return await shop.bell()

        await shop.store.write(accounts.ensure_desk_account, "root", "Root")
        await shop.store.write(accounts.add_user, "anna", role=Role.AGENT, password=None)
        assert await attempt_and_check("failed", "status 500") == [(HOOK_NAME, False)]
        assert await shop.bell("anna") == []
        (item,) = await shop.store.read(service_notifications.list_items, "root")
        await shop.store.write(service_notifications.mark_read, "anna", [item.entry])
        assert await shop.bell() == [(HOOK_NAME, False)]
        await shop.store.write(service_notifications.mark_read, "root", [item.entry])
        assert await attempt_and_check("failed", "status 500") == [(HOOK_NAME, True)]
        assert await attempt_and_check("succeeded") == []
        assert await attempt_and_check("failed", "status 500") == [(HOOK_NAME, True)]
        assert await attempt_and_check("succeeded") == []
        shop.wait(3600)
        assert await attempt_and_check("failed", "status 500") == [(HOOK_NAME, False)]


@pytest.mark.parametrize("error", [ValueError("zoe's text"), QueryTimeout("too slow")])
async def test_failing_timed_job_is_a_problem_until_it_runs(open_shop, error):
    async def is_due():
        return True

    async def fail():
        raise error

    async with open_shop() as shop:
        await TimedWorker(shop.store, "n1", [TimedJob("retention", is_due, fail)]).poll()
        await shop.store.health.flush()
        shop.wait(60)
        job = (await shop.health())["job 'retention'"]
        assert (job.is_problem, job.cause) == (True, type(error).__name__)
    async with open_shop() as shop:
        assert "job 'retention'" in await shop.health()
        jobs = [TimedJob(name, is_due, is_due) for name in ("retention", "never failed")]
        await TimedWorker(shop.store, "n1", jobs).poll()
        await shop.store.health.flush()
        assert "job 'retention'" not in await shop.health()
        assert {service.item for service, _ in await shop.store.read(health.read)} == {"retention"}


async def test_supervised_task_survives_an_error_and_reports_it(monkeypatch):
    monkeypatch.setattr(tasks, "RESTART_AFTER_S", 0)
    errors, reports = [KeyError()], asyncio.Queue()

    async def work():
        if errors:
            raise errors.pop()

    task, group = tasks.PeriodicTask("index", work, lambda: 3600), tasks.Tasks()
    task.run_soon()
    group.spawn(task.supervise(lambda name, error: reports.put_nowait((name, type(error)))))
    assert [await reports.get(), await reports.get()] == [
        ("index", KeyError),
        ("index", type(None)),
    ]
    await group.cancel()


async def test_results_survive_a_database_outage_and_are_written_together():
    batches, is_down = [], True

    async def write(_, results):
        if is_down:
            raise StoreUnavailable("down")
        batches.append(results)

    recorder = health.HealthRecorder(write)
    recorder.begin(*MAIL).failed("554 no")
    with pytest.raises(StoreUnavailable):
        await recorder.flush()
    for _ in range(1000):
        recorder.begin(*HOOK).succeeded()
    is_down = False
    await recorder.close(10)
    assert [[result.cause for result in batch] for batch in batches] == [["554 no", None, None]]


async def test_cause_is_one_short_line_without_addresses(open_shop):
    async with open_shop() as shop:
        await shop.attempt(MAIL, "failed", f"554 zoe@example.com\r\n\udcff {URL} " + "x" * 9000)
        cause = (await shop.health())["mail"].cause
    assert cause.startswith("554 [address] ? https://crm.invalid xxx")
    assert len(cause) == health.MAX_CAUSE_CHARS
