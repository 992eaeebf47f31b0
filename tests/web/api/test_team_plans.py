"""The steps of "Route by plan" in docs/owners/teams.md, on a node."""

import asyncio
import datetime
import time

import pytest

from tests.support.accounts import ask, bearer, connected, data_of
from tests.support.client import DESK, until
from tests.web.teams import call, configure, request, two_teams
from tests.web.world import vouched
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.cases import AssignmentReason
from zmqchat.protocol.client_events import Key
from zmqchat.store.cases import case_entries, cases
from zmqchat.store.cases.case_events import Reassign
from zmqchat.store.db.transactions import open_database

ENTERPRISE = {"fields": {"Plan": "Enterprise"}}


def sign(sub, **claims):
    return vouched(iat=int(time.time()), exp=int(time.time()) + 290, sub=sub, **claims)


async def sign_in(here, sub, **claims):
    token = sign(sub, **claims)
    granted = data_of(await ask(f"{here.url}/api/identity", body=token))
    name = granted["user"]
    here.everybody[name] = bearer(name, granted["token"])
    await call(here, name, f"/api/customers/{name}", token)
    return name


def describe(case):
    """Return the team, and the target in minutes."""
    start, end = (
        datetime.datetime.fromisoformat(case[key]) for key in ("waitingSince", "deadline")
    )
    return case.get("team"), (end - start) / datetime.timedelta(minutes=1)


async def test_the_plan_decides_the_team_and_the_deadline(tmp_path):
    async def read_queue():
        rows = await call(here, "root", "/api/conversations?order=queue")
        return [(row["conversation"], *describe(row["case"])) for row in rows]

    async with two_teams(tmp_path) as here:
        await configure(here, "desk/-", **{"targets.chat_s": 3600})
        await configure(here, "team/sales", fields=["Plan = Enterprise"], **{"targets.chat_s": 900})
        names = [await sign_in(here, "1"), await sign_in(here, "2", **ENTERPRISE)]
        pretender, signed, by_server = *names, await sign_in(here, "3")
        await call(
            here, pretender, f"/api/customers/{pretender}", {"said": ENTERPRISE} | ENTERPRISE
        )
        await call(here, "root", f"/api/customers/{by_server}", ENTERPRISE)
        for name in pretender, signed, by_server:
            await call(here, name, "/api/messages", {"msg": "It is down"})
        assert await read_queue() == [
            (signed, "sales", 15),
            (by_server, "sales", 15),
            (pretender, None, 60),
        ]

        handover = {"act": "give", "team": "support", "seen": None}
        await call(here, "root", f"/api/conversations/{signed}/case", handover)
        assert (await read_queue())[-1] == (signed, "support", 60)
        rows = {one["conversation"]: one for one in await call(here, "root", "/api/conversations")}
        assert describe(rows[by_server]["case"]) == ("sales", 15)


async def come_back(here, sub, **message):
    """Erase an Enterprise user, and let her write again. Her fields are not stored yet."""

    def erase():
        with open_database(here.database) as transactions:
            privacy.erase(transactions, DATA, name, desk=DESK, at_ms=transactions.now_ms() - 10_000)

    name = await sign_in(here, sub, **ENTERPRISE)
    await asyncio.to_thread(erase)
    await sign_in(here, sub, **ENTERPRISE)
    await call(here, name, "/api/messages", {"msg": "It is down", **message})
    return name


@pytest.mark.parametrize("source", ["token", "back end"])
async def test_an_erased_user_is_routed_when_her_fields_arrive(tmp_path, source):
    async with two_teams(tmp_path) as here:
        await configure(here, "team/sales", fields=["Plan = Enterprise"])
        store, name = here.node.services.store, await come_back(here, "1")
        case = await store.read(case_entries.read_case, name)
        await store.write(
            cases.handle, name, Reassign(case.version, "sam", AssignmentReason.AVAILABLE)
        )
        history = f"/chatMsg/getHistoryChat/{name}"
        await call(here, "sam", history)
        desk = await connected(here.url, here["anna"])
        if source == "token":
            await call(here, name, f"/api/customers/{name}", sign("1", **ENTERPRISE))
        else:
            await call(here, "root", f"/api/customers/{name}", ENTERPRISE)
        case = await store.read(case_entries.read_case, name)
        assert (case.team, case.assignee) == ("sales", None)
        assert (await request(here, "sam", history)).code == 404
        await until(
            "the team", lambda: "sales" in str(desk.of(Key.CASE)), lambda: desk.of(Key.CASE)
        )
        await desk.close()


async def test_late_fields_route_only_once(tmp_path):
    async with two_teams(tmp_path) as here:
        await configure(here, "team/sales", fields=["Plan = Enterprise"])
        await configure(here, "team/support", fields=["Plan = Free"])
        name = await come_back(here, "1")
        for details in (ENTERPRISE, {"fields": {"Plan": "Free"}}):
            await call(here, "root", f"/api/customers/{name}", details)
            assert (
                await here.node.services.store.read(case_entries.read_case, name)
            ).team == "sales"


async def test_late_fields_overrule_neither_the_staff_nor_the_customer(tmp_path):
    async with two_teams(tmp_path) as here:
        await configure(here, "team/sales", fields=["Plan = Enterprise"])
        answered, taken = await come_back(here, "1"), await come_back(here, "2")
        chosen = await come_back(here, "3", route={"team": "support"})
        never_erased = await sign_in(here, "4")
        await call(here, never_erased, "/api/messages", {"msg": "It is down"})
        await call(here, "sam", "/api/messages", {"msg": "Looking", "receiver": answered})
        await call(here, "sam", f"/api/conversations/{taken}/case", {"act": "take", "seen": None})
        for sub in "1234":
            await sign_in(here, sub, **ENTERPRISE)
        rows = await call(here, "root", "/api/conversations")
        teams = {row["conversation"]: row["case"].get("team") for row in rows}
        assert teams == {answered: None, taken: None, chosen: "support", never_erased: None}
