"""The steps of "Route by plan" in docs/owners/teams.md, on a node."""

import datetime
import time

from tests.support.accounts import ask, bearer, data_of
from tests.web.teams import call, configure, two_teams
from tests.web.world import vouched

ENTERPRISE = {"fields": {"Plan": "Enterprise"}}


async def sign_in(here, sub, **claims):
    token = vouched(exp=int(time.time()) + 290, sub=sub, **claims)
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
