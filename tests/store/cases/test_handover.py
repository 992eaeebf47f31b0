"""A conversation that is given to a team waits for that team's answer."""

import datetime
import zoneinfo

from tests.features.statistics.periods import read_report
from tests.store.stores import draft, opened, store_draft
from tests.support.cases import action
from tests.support.waiting import list_unassigned
from zmqchat.features.statistics.sources import days_between
from zmqchat.protocol.cases import CaseAction
from zmqchat.protocol.client_events import Role, iso_time
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Give
from zmqchat.store.cases.case_state import Author

ANNA = Author("anna", "Anna")


async def test_answered_conversation_waits_from_the_handover(db):
    now = 1000
    async with opened(db, clock=lambda: now) as store:
        await store.write(
            accounts.add_user, "ben", role=Role.AGENT, display_name="Ben", password=None
        )
        await store_draft(store, draft("u1", "help"))
        now = 2000
        await store_draft(store, draft("u1", "I will pass you to Sales", agent="anna"))
        now = 5000
        case, _ = await store.write(cases.act, "u1", Give(ANNA, team="sales", seen="anna"))
        assert await store.read(list_unassigned) == [("u1", "sales")]

        now = 8000
        for act, target in (
            (CaseAction.TAKE, {}),
            (CaseAction.ASSIGN, {"to": "ben"}),
            (CaseAction.ASSIGN, {"team": "fr"}),
        ):
            case, _ = await store.write(
                cases.act, "u1", action(act, ANNA, seen=case.assignee, **target)
            )
            assert case.waiting_since == iso_time(5000)

        await store_draft(store, draft("u1", "hello", agent="ben"))
        day = datetime.date(1970, 1, 1)
        days = days_between(day, day, zoneinfo.ZoneInfo("UTC"))
        numbers = await store.read(read_report, days, now)
        assert (numbers.waiting, numbers.median_ms, numbers.p90_ms) == (0, 2000, 3000)
