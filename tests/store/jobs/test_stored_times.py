"""Stored times after the database's clock was set back."""

import asyncio
import contextlib
from unittest import mock

import peewee
import pytest

from tests.store.jobs.repairs import repair_times
from tests.store.stores import draft, opened, store_draft
from zmqchat.features.alerts import decisions
from zmqchat.features.alerts.problems import queries, rules
from zmqchat.features.email.intake import set_aside, set_aside_counter
from zmqchat.features.privacy import case_data
from zmqchat.running_node import STORED_TIMES
from zmqchat.store.cases import wait_marks
from zmqchat.store.cases.wait_clock import WaitClock
from zmqchat.store.db import believed_date, key_values, nodes
from zmqchat.store.db.clock import TOLERANCE_MS, StoreClock
from zmqchat.store.declarations import TimeColumn, TimeKey
from zmqchat.store.jobs import stored_times
from zmqchat.store.jobs.stored_times import DAY_MS, StoredTimeRepair
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows, table_name, tables

NOW_MS = 1_800_000_000_000
HOUR_MS = 3_600_000
case = ConversationTable

# The times that no `TimeColumn` of the list names.
OTHER_TIMES = {
    "moved by a function, or only at a start": """
        conversation.waiting_since conversation.woken_at conversation.updated_at wait_mark.since
        event.at event.due_at""",
    "chosen by a person": """
        conversation.snoozed_until conversation.promised_until conversation.was_promised_until
        alert_preference.paused_until""",
    "decides about access, or about an erasure": """
        user.link_expires_at scoped_token.expires_at device.expires_at sign_out.at
        sso_nonce.expires_at sso_session.confirmed_at erasure.erased_at
        user.link_access_ended_at user.forgotten_at""",
    "limited where it is read": "factor.locked_until import_run.renewed_at",
    "decides about a deletion, which a lower time would bring forward": """
        user.changed_at customer_details.changed_at customer_record.changed_at letter.updated_at
        incoming_mail.expires_at file_object.unused_since cancelled_message.at""",
    "a copy of another time, by which that is recognised": """
        alert_step.waiting_since case_reference.undo_since conversation.waited_since""",
    "unused": "service_health.coded_at",
    "a fact": """
        user.disabled_at user.away_at user.created_at scoped_token.created_at scoped_token.used_at
        audit.at conversation.snoozed_at message.create_time message.edit_time message_edit.at
        scheduled_message.written_at file.created_at file_object.created_at notification.at
        notification.read_at ended_wait.since ended_wait.ended_at case_entry.create_time
        announcement.create_time device.created_at device.used_at factor.created_at factor.used_at
        service_notification.at service_notification.read_at service_notification.resolved_at
        webhook_delivery.at customer_record.noted_at shop_setting.changed_at picture.created_at
        site_sighting.seen_at read_log.at topic.started_at topic.ended_at channel_address.created_at
        channel_address.last_received_at channel_address.block_changed_at reply_route.at
        messenger_message.changed_at messenger_message.at messenger_backlog.at incoming_mail.at
        sender_rule.at letter.started_at person_link.at sent_copy.at sent_mail.at
        reply_example.at past_rules.since notice_claim.at""",
}


def test_every_time_column_is_classified():
    def name(column):
        return f"{table_name(column.model)}.{column.name}"

    times = {
        name(field)
        for table in tables()
        for field in table._meta.sorted_fields
        if isinstance(field, peewee.BigIntegerField)
        if field.name.rpartition("_")[2] in {"at", "since", "until", "time", "start"}
    }
    columns = [one for one in STORED_TIMES if isinstance(one, TimeColumn)]
    declared = {name(one.column) for one in columns}
    assert times - declared == set(" ".join(OTHER_TIMES.values()).split())


@contextlib.asynccontextmanager
async def fast_store(db, lead_ms):
    """Yield a store whose clock is ahead, and the list that holds its time."""
    now = [NOW_MS + lead_ms]
    async with opened(db, clock=lambda: now[0]) as store:
        yield store, now


async def read(store, *columns):
    return await store.read(fetch_rows, columns[0].model.select(*columns).order_by(columns[0]))


async def execute(store, work):
    def write(transactions):
        with transactions.write():
            work(transactions.database)

    await store.write(write)


async def test_waits_begin_now_in_their_order_and_desks_get_new_versions(db, monkeypatch):
    monkeypatch.setattr(stored_times, "BATCH_ROWS", 2)
    async with fast_store(db, -60_000) as (store, now):
        await store_draft(store, draft("early", "hi"))
        now[0] = NOW_MS + 8 * HOUR_MS
        for customer in "ecdab":
            now[0] += 1000
            await store_draft(store, draft(customer, "hi"))
        versions = await read(store, case.customer, case.case_version)
        times = await read(store, MessageTable.create_time)
        now[0] = NOW_MS
        await asyncio.gather(repair_times(store), repair_times(store))
        early, *moved = await read(store, case.waiting_since, case.customer)
        assert early == (NOW_MS - 60_000, "early")
        assert [customer for _, customer in moved] == list("ecdab")
        assert all(abs(since - NOW_MS) < 10 for since, _ in moved)
        raised = [(name, version + (name != "early")) for name, version in versions]
        assert await read(store, case.customer, case.case_version) == raised
        assert await read(store, MessageTable.create_time) == times


@pytest.mark.parametrize("asked_after_ms", [-1, 0])
async def test_a_wait_takes_its_marks_and_its_request_for_a_person_along(db, asked_after_ms):
    async with fast_store(db, HOUR_MS) as (store, now):
        await store_draft(store, draft("zoe", "hi"))
        since, received_ms = now[0], NOW_MS - 5000
        times = {"woken_at": since, "typed_at": since, "person_asked_at": since + asked_after_ms}
        await execute(store, case.update(snoozed_until=since, **times).execute)
        await execute(store, lambda one: wait_marks.add_arrival(one, "zoe", since, received_ms))
        now[0] = NOW_MS
        await repair_times(store)
        row = await store.read(case.select().get)
        assert row.woken_at == row.waiting_since <= NOW_MS == row.typed_at
        assert (row.person_asked_at >= row.waiting_since) == (asked_after_ms == 0)
        assert row.snoozed_until == since
        clock = WaitClock(await store.read(wait_marks.read, ["zoe"]))
        assert clock.start("zoe", row.waiting_since, NOW_MS) == received_ms


@pytest.mark.parametrize(("lead_ms", "kept_ms"), [(DAY_MS, DAY_MS), (2 * DAY_MS, 0)])
async def test_a_start_lowers_only_change_times_that_are_over_a_day_ahead(db, lead_ms, kept_ms):
    async with fast_store(db, lead_ms) as (store, _):
        await store_draft(store, draft("zoe", "hi"))
    async with fast_store(db, 0) as (store, _):
        await repair_times(store)
        assert await read(store, case.updated_at) == [(NOW_MS + kept_ms,)]


async def test_a_running_node_repairs_after_a_set_back_until_the_clock_has_caught_up(db):
    async with fast_store(db, 2 * DAY_MS) as (store, now):
        repair = StoredTimeRepair(store, STORED_TIMES)
        await store_draft(store, draft("zoe", "hi"))
        await repair.task.run_once()
        assert not repair.task.is_needed()
        now[0] = NOW_MS
        await store.time_ms()
        for _ in range(2):  # a node of 0.10 keeps writing its highest time
            await execute(store, case.update(waiting_since=NOW_MS + 2 * DAY_MS).execute)
            await repair.task.run_once()
            await repair.task.run_once()
            assert (await read(store, case.waiting_since))[0][0] <= NOW_MS
        assert await read(store, case.updated_at) == [(NOW_MS + 2 * DAY_MS,)]
        now[0] += 2 * DAY_MS
        await repair.task.run_once()
        assert not repair.task.is_needed()


async def start(store):
    repair = StoredTimeRepair(store, STORED_TIMES)
    await repair.start()
    await repair.task.run_once()
    return repair


@pytest.mark.parametrize("behind_ms", [6 * HOUR_MS, 90 * DAY_MS])
async def test_a_boot_with_a_clock_that_is_behind_ages_nothing(db, behind_ms):
    async with fast_store(db, 0) as (store, _):
        await store_draft(store, draft("zoe", "hi"))
        await store.write(believed_date.initialize)
        await execute(store, lambda one: key_values.put(one, "start_mailbox-a", str(NOW_MS)))
    async with fast_store(db, -behind_ms) as (store, _):
        await start(store)
        assert await read(store, case.waiting_since, case.updated_at) == [(NOW_MS, NOW_MS)]
        assert await store.read(key_values.get, "start_mailbox-a") == str(NOW_MS)


async def test_a_start_lowers_change_times_that_were_never_believed(db):
    async with fast_store(db, 0) as (store, now):
        await store.write(believed_date.initialize)
        now[0] += 90 * DAY_MS
        await store_draft(store, draft("zoe", "hi"))
    async with fast_store(db, 0) as (store, _):
        await start(store)
        assert await read(store, case.updated_at) == [(NOW_MS,)]


@pytest.mark.parametrize("is_restart", [False, True])
async def test_waits_move_once_an_unconfirmed_clock_has_lasted(db, monkeypatch, is_restart):
    monkeypatch.setattr(StoreClock, "skew_ms", mock.PropertyMock(return_value=-HOUR_MS))
    async with fast_store(db, HOUR_MS) as (store, now):
        await store_draft(store, draft("zoe", "hi"))
        await execute(store, case.update(updated_at=NOW_MS).execute)
        repair = await start(store)
        now[0] = NOW_MS
        await store.time_ms()
        repair = StoredTimeRepair(store, STORED_TIMES) if is_restart else repair
        store.time.highest_ms = 0
        await repair.task.run_once()
        assert await read(store, case.waiting_since) == [(NOW_MS + HOUR_MS,)]
        assert repair.task.is_needed()
        monkeypatch.setattr(stored_times, "TRUST_AFTER_S", 0)
        await repair.task.run_once()
        assert (await read(store, case.waiting_since))[0][0] <= NOW_MS


async def test_a_conversation_with_a_lowered_time_expires_only_with_its_messages(db):
    async with fast_store(db, 0) as (store, _):
        await store_draft(store, draft("zoe", "hi"))
        await execute(store, case.update(waiting_since=None, updated_at=DAY_MS).execute)
        for cutoff_ms, names in ((NOW_MS, []), (NOW_MS + 1, [("zoe",)])):
            query = case.select(case.customer).where(case_data._is_empty_conversation(cutoff_ms))
            assert await store.read(fetch_rows, query) == names


async def test_mail_that_is_set_aside_after_a_correction_counts_as_new(db):
    async with fast_store(db, DAY_MS) as (store, now):
        await store.write(set_aside_counter.mark_seen, "ann", now[0])
        now[0] = NOW_MS
        await repair_times(store)
        assert await store.read(set_aside.read_mark, "ann") == NOW_MS


async def test_a_date_before_the_release_moves_nothing(db):
    async with fast_store(db, 0) as (store, now):
        await store_draft(store, draft("zoe", "hi"))
        now[0] = stored_times.EARLIEST_MS - 1
        await repair_times(store)
        assert await read(store, case.waiting_since, case.updated_at) == [(NOW_MS, NOW_MS)]


async def test_a_start_repairs_keys_that_exceed_their_lead(db):
    right_ms = NOW_MS + 500 + TOLERANCE_MS
    stored = {"a": right_ms + 1, "ab": right_ms + 1, "p1": right_ms, "p2": right_ms + 1}
    async with fast_store(db, 0) as (store, _):
        await execute(store, lambda one: [key_values.put(one, k, str(stored[k])) for k in stored])
        declared = [TimeKey("a"), TimeKey("p", 500, is_prefix=True)]
        await StoredTimeRepair(store, declared).start()
        found = [int(await store.read(key_values.get, key)) for key in stored]
        assert found == [NOW_MS, right_ms + 1, right_ms, NOW_MS + 500]


async def test_a_problem_is_announced_after_the_clock_was_set_back(db):
    async with fast_store(db, 0) as (store, _):
        incidents = rules.observe({}, {"disk": "disk 2 of 3"}, {"ann"}, NOW_MS + DAY_MS)
        rules.mark_sent(incidents, "ben", rules.Announcement(["disk"], []), NOW_MS + DAY_MS)
        await store.write(queries.replace, incidents)
        await repair_times(store)
        incidents = await store.read(queries.read)
        assert incidents["disk"] == ("disk 2 of 3", True, NOW_MS, 0, {"ben": NOW_MS})
        assert rules.find_due(incidents, "ann", NOW_MS + rules.FIRST_ALERT_MS) == (["disk"], [])


async def test_a_node_that_stopped_in_the_future_has_stopped_now(db):
    async with fast_store(db, 0) as (store, _):
        record = nodes.UnlistedNode(1, 60, NOW_MS + DAY_MS, 7)
        await execute(store, lambda one: nodes._put_unlisted(one, 9, record))
        await repair_times(store)
        assert await store.read(nodes.get_unlisted, 9, 1) == nodes.UnlistedNode(1, 60, NOW_MS, 7)


async def test_the_last_decision_about_alerts_was_made_now(db):
    async with fast_store(db, 0) as (store, _):
        await store.write(decisions.commit, decisions.AlertDecision(NOW_MS + DAY_MS, [], {}), 0, {})
        await repair_times(store)
        assert await store.read(decisions.last_decision_ms) == NOW_MS
