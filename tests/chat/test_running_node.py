"""A running node connects its jobs and services to the chat."""

import datetime
import time

import pytest
from msgspec.structs import replace

from tests.settings.admin import admin_node
from tests.support.accounts import connected
from tests.support.cases import author_of
from tests.support.certificates import make_authority
from tests.support.client import DESK, identity_of, until
from tests.support.clocks import step_clock
from tests.support.jobs import finish_woken_jobs, running
from tests.web.one_node import one_node
from zmqchat.config import Auth, Node, Tls
from zmqchat.protocol.client_events import Key, Send
from zmqchat.store.accounts import accounts, sign_in_rules
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close, Snooze
from zmqchat.store.database import Store
from zmqchat.store.messages.delivery_states import Recorded
from zmqchat.store.models import ConversationTable
from zmqchat.tasks import PeriodicTask
from zmqchat.web.server import tls

BY_DESK = author_of(identity_of(DESK))


async def ask_question(admin):
    await admin.services.chat.scheduled.send(Send("Refund?", "u1", DESK), identity_of("u1"))


async def test_case_change_of_the_mailer_reaches_the_desk(tmp_path):
    async with admin_node(tmp_path) as admin:
        await ask_question(admin)
        desk = await connected(admin.url, admin.person)
        update = await admin.store.write(cases.act, "u1", Close(BY_DESK))
        admin.services.outbound.mailer.on_recorded("u1", Recorded(case_updates=[update]))
        (event,) = await desk.wait_for(Key.CASE)
        assert event["data"]["entry"]["id"] == update[1].id
        await desk.close()


async def test_end_of_a_snooze_reaches_the_desk(tmp_path, monkeypatch):
    async with admin_node(tmp_path) as admin:
        await ask_question(admin)
        until_ms = admin.services.clock.now_ms() + 600_000
        snoozed, _ = await admin.store.write(cases.act, "u1", Snooze(BY_DESK, until=until_ms))
        desk = await connected(admin.url, admin.person)
        await admin.node.jobs.run("snoozed cases")

        real_ns = time.time_ns
        monkeypatch.setattr(time, "time_ns", lambda: real_ns() + 601 * 10**9)
        await admin.node.jobs.run("snoozed cases")
        (event,) = await desk.wait_for(Key.CASE)
        assert event["data"]["case"]["version"] > snoozed.version
        await desk.close()


async def test_status_shows_times_that_are_ahead_until_the_clock_reaches_them(
    tmp_path, monkeypatch
):
    async with admin_node(tmp_path) as admin:
        await ask_question(admin)
        status = admin.services.monitor.status
        assert (await status()).times_ahead == 0
        step_clock(monkeypatch, -3600_000)
        assert 3500 < (await status()).times_ahead <= 3600
        step_clock(monkeypatch, 3600_000)
        assert (await status()).times_ahead == 0


@pytest.mark.parametrize(("hours", "is_shown"), [(23, False), (25, True)])
async def test_status_shows_stored_times_that_a_start_would_lower(tmp_path, hours, is_shown):
    async with admin_node(tmp_path) as admin:
        await ask_question(admin)
        await admin.node.jobs.run("repair times in the future")
        update = ConversationTable.update(updated_at=await admin.store.time_ms() + hours * 3600_000)
        await admin.store.write(lambda transactions: update.execute(transactions.database))
        assert bool((await admin.services.monitor.status()).times_ahead) is is_shown


async def test_single_sign_on_can_close_sessions(tmp_path):
    async with admin_node(tmp_path) as admin:
        desk = await connected(admin.url, admin.person)
        await finish_woken_jobs(admin.node.jobs)
        await admin.store.write(accounts.disable_user, DESK)
        admin.services.sso._on_change()
        await desk.ended()


async def test_changed_settings_start_the_timer_of_a_job_that_is_now_needed(tmp_path):
    runs = []

    async def work():
        runs.append(True)

    async with admin_node(tmp_path) as admin:
        task = PeriodicTask(
            "work", work, lambda: 0.01, is_needed=lambda: admin.settings.config.routing.auto_assign
        )
        admin.node.jobs.add(task)
        task.has_timer = True
        await admin.call("/api/me")
        assert runs == []
        async with admin.services.outbound._update_task.paused():  # it also starts timers
            await admin.change("routing/-", {"auto_assign": True})
            await until("a run", lambda: runs, str)


async def test_desk_reloads_only_if_a_feature_is_connected_or_disconnected(tmp_path):
    async def count_reloads():
        pongs = len(desk.of(Key.PING))
        await desk.send({"key": Key.PING})
        await desk.wait_for(Key.PING, pongs + 1)
        return len(desk.of(Key.HIDDEN))

    async with admin_node(tmp_path) as admin:
        desk = await connected(admin.url, admin.person)
        await admin.change("orders/-", {"url": "https://shop.invalid/orders"})
        await admin.secret("orders/-")
        assert await count_reloads() == 1
        await admin.change("desk/-", {"targets.chat_s": 420})
        assert await count_reloads() == 1
        await admin.change("orders/-", {"url": None})
        assert await count_reloads() == 2
        await desk.close()


async def test_changed_settings_reach_another_node(tmp_path):
    nodes = [Node(name=name, http="127.0.0.1:0") for name in ("n1", "n2")]
    async with (
        admin_node(tmp_path, nodes=nodes) as admin,
        running(admin.settings.file_config, nodes[1], None) as other,
    ):
        await other.join()
        await admin.change("routing/-", {"auto_assign": True})
        await until("reloaded", lambda: other.services.config.routing.auto_assign, str)


async def test_expired_sign_in_is_closed_without_a_poll(tmp_path, monkeypatch):
    async with admin_node(tmp_path) as admin:
        desk = await connected(admin.url, admin.person)
        await finish_woken_jobs(admin.node.jobs)
        monkeypatch.setattr(sign_in_rules, "GRACE_MS", -60_000)
        config = replace(admin.settings.config, auth=Auth(require_second_factor=["admin"]))
        await admin.services.chat.revocation.expire_sign_ins(config)
        await desk.ended()


async def test_expiring_certificate_is_reported_at_the_start(tmp_path, monkeypatch, caplog):
    make_authority(tmp_path, "server")  # valid for two days
    later = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=40)
    monkeypatch.setattr(tls, "_now", lambda: later)
    files = Tls(cert=f"{tmp_path}/server.pem", key=f"{tmp_path}/server.key")
    async with one_node(tmp_path, tls=files):
        await until("a warning", lambda: "renew it" in caplog.text, lambda: caplog.text)


async def test_hints_before_the_start_are_missing_by_the_clock_of_the_database(
    tmp_path, monkeypatch
):
    async def read_later_time(store):
        return await read_time(store) + 3600_000

    read_time = Store.time_ms
    monkeypatch.setattr(Store, "time_ms", read_later_time)
    async with one_node(tmp_path) as node:
        log, now_ms = node.services.chat.hints.log, node.services.clock.now_ms()
        assert not log.has_received_all(now_ms - 1800_000, now_ms, [])
        assert log.has_received_all(now_ms + 1, now_ms, [])
