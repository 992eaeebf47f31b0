"""Who is on duty, and who wrote outside the opening hours."""

import datetime

import pytest

from tests.web.teams import call, configure, start_conversation, two_teams
from zmqchat.store import alert_preferences, notifications, unattended
from zmqchat.store.models import EventTable
from zmqchat.store.notifications import Medium, Notification, NotificationKind

FAR_FUTURE_MS = 4_000_000_000_000


@pytest.mark.long
async def test_duty_and_after_hours_customers(tmp_path):
    async with two_teams(tmp_path) as here:
        store = here.node.services.store
        await store.write(alert_preferences.update, "sam", paused_until=FAR_FUTURE_MS)
        await start_conversation(here, "ann", "sales")
        duty = await call(here, "anna", "/api/alerts/duty")
        assert duty["open"]
        assert {one["user"]: (one["onDuty"], one["pausedUntil"]) for one in duty["agents"]} == {
            **dict.fromkeys(("anna", "lea", "root"), (True, None)),
            "sam": (False, FAR_FUTURE_MS),
        }
        assert await call(here, "anna", "/api/alerts/closed") == {"customers": []}

        today = datetime.datetime.now(datetime.UTC).date()
        holidays = [str(today + datetime.timedelta(days)) for days in (-1, 0, 1)]
        await configure(here, "support/-", **{"hours.mon": "9am-5pm", "hours.closed": holidays})
        duty = await call(here, "anna", "/api/alerts/duty")
        assert not any([duty["open"], *(one["onDuty"] for one in duty["agents"])])
        assert await call(here, "anna", "/api/alerts/closed") == {"customers": [here["ann"].user]}
        assert await call(here, "sam", "/api/alerts/closed") == {"customers": []}


def queue_failed_mail(transactions, tries):
    database = transactions.database
    with transactions.write() as now_ms:
        (case,) = unattended.read(database, now_ms)
        notification = Notification(None, NotificationKind.WAITING, case.row, case.since_ms)
        notifications.add(database, now_ms, notification, [(Medium.MAIL, "sales")])
        EventTable.update(tries=tries, due_at=FAR_FUTURE_MS).execute(database)


@pytest.mark.long
async def test_repeated_failures_are_reported_except_to_restricted_agents(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ann", "sales")
        for tries, failing in (1, []), (2, ["mail"]):
            await here.node.services.store.write(queue_failed_mail, tries)
            assert (await call(here, "root", "/api/alerts/duty"))["failing"] == failing
        assert (await call(here, "sam", "/api/alerts/duty"))["failing"] == []
