"""Statistics over REST, and attribution of visitors to sites."""

import csv
import io
from pathlib import Path

import pytest

from tests.support.accounts import ask, bearer, connected, data_of, error_of
from tests.support.client import DESK
from tests.web.teams import call, configure, request, start_conversation, two_teams
from tests.web.world import world
from zmqchat.protocol.cases import Rating
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases
from zmqchat.store.db.transactions import Transactions

BAD = (400, "bad_argument")


@pytest.mark.long
async def test_a_visitor_of_a_site_is_counted_there(tmp_path: Path) -> None:
    """In JSON and in the spreadsheet export, where no name can become a formula."""
    async with world(tmp_path) as here:
        body = {"displayName": "Zoe", "site": "shop"}
        granted = data_of(await ask(f"{here.url}/api/identity", body=body))
        assert granted["user"].endswith("@shop")
        unknown = await ask(f"{here.url}/api/identity", body=body | {"site": "elsewhere"})
        assert error_of(unknown) == BAD
        zoe = await connected(here.url, bearer(granted["user"], granted["token"]))
        anna = await connected(here.url, here["anna"])
        await zoe.say("hello", to=DESK, client_id="c1")
        await zoe.wait_for(5)
        await anna.say("hello", to=zoe.user, client_id="c1")
        await anna.wait_for(5)
        address = f"{here.url}/api/numbers?zone=Asia/Shanghai"
        found = data_of(await ask(address, here["root"]))
        assert [(one["name"], one["answers"]) for one in found["sites"]] == [("shop", 1)]
        assert (len(found["days"]), found["waiting"]) == (7, 0)
        shown = {"=1+1": "'=1+1", "0012": "'0012", "1/2": "'1/2", "4 you": "4 you"}
        for display_name, cell in shown.items():
            await here.node.services.store.write(rename_anna, display_name)
            saved = await ask(f"{address}&format=csv", here["root"])
            assert "numbers-" in saved.headers["Content-Disposition"]
            rows = list(csv.DictReader(io.StringIO(saved.body.decode("utf-8-sig"))))
            assert [one["name"] for one in rows if one["by"] == "agent"] == [cell]
            assert "'" not in "".join(one["name"] for one in rows if one["by"] == "day")
        saved = await ask(f"{address}&format=csv&separator=%3B", here["root"])
        text = io.StringIO(saved.body.decode("utf-8-sig"))
        total = next(csv.DictReader(text, delimiter=";"))
        assert (total["by"], total["answers"]) == ("total", "1")
        assert "," in total["usual_wait_s"]
        for client in (zoe, anna):
            await client.close()


@pytest.mark.long
async def test_reports_respect_teams_and_the_per_agent_switch(tmp_path: Path) -> None:
    async with two_teams(tmp_path) as here:
        label = await call(here, "root", "/api/labels", {"name": "=退货"})
        for customer, team, agent in ("ann", "sales", "lea"), ("ben", "support", "sam"):
            user = here[customer].user
            await start_conversation(here, customer, team)
            await call(here, agent, "/api/messages", {"msg": "hi", "receiver": user})
            await call(here, agent, f"/api/conversations/{user}/labels", {"add": [label["id"]]})
            await call(here, agent, f"/api/conversations/{user}/case", {"act": "done"})
            await here.node.services.store.write(cases.rate, user, Rating.BAD, f"slow {team}")
        (rating,) = (await call(here, "lea", "/api/ratings"))["ratings"]
        assert (rating["msg"], rating["agentName"]) == ("slow sales", "lea")

        file = (await request(here, "root", "/api/numbers?format=csv&separator=tab")).body
        assert file.startswith(b"\xff\xfeb\0y\0\t\0")
        rows = csv.DictReader(io.StringIO(file.decode("utf-16")), delimiter="\t")
        (row,) = (one for one in rows if one["by"] == "label")
        assert (row["name"], row["bad"], row["topics_closed"]) == ("'=退货", "2", "2")
        assert row["usual_time_to_done_s"].isdigit()
        assert row["usual_wait_s"].isdigit()

        for user, teams in ("lea", ["sales"]), ("root", ["sales", "support"]):
            rows = await call(here, user, "/api/numbers/groups?by=team")
            assert [row["key"] for row in rows] == teams
            assert (await call(here, user, "/api/numbers/overview"))["total"]["bad"] == len(teams)
            listed = await call(here, user, "/api/numbers/conversations?figure=ratings")
            assert sorted(row["msg"] for row in listed["rows"]) == [f"slow {one}" for one in teams]
        foreign = "/api/numbers/conversations?by=team&key=support"
        assert await call(here, "lea", foreign) == {"count": 0, "rows": []}
        assert (await call(here, "root", foreign))["count"] == 1

        paths = "/api/numbers?format=json", "/api/numbers?format=csv", "/api/ratings?limit=2"
        paths += ("/api/numbers/conversations?figure=wait",)
        for is_on, status in (True, 200), (False, 403):
            await configure(here, "desk/-", agent_statistics=is_on)
            for path in paths:
                response = await request(here, "root", path)
                assert (response.code, b"sam" in response.body) == (200, is_on)
                assert (await request(here, "root", f"{path}&agent=sam")).code == status
            for path in "groups?by=agent", "conversations?by=agent&key=sam":
                assert (await request(here, "root", f"/api/numbers/{path}")).code == status


async def test_invalid_selection(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        for query in "figure=x", "by=day", "key=1", "weekday=1", "hour=24", "offset=100001":
            answer = await ask(f"{here.url}/api/numbers/conversations?{query}", here["root"])
            assert error_of(answer) == BAD
            assert query.partition("=")[0] in answer.body.decode()


def rename_anna(transactions: Transactions, display_name: str) -> None:
    """Give the agent another name."""
    accounts.change(transactions.database, 0, "anna", display_name=display_name)


@pytest.mark.parametrize(
    "query",
    [
        "zone=Mars/Base",
        "format=pdf",
        "separator=x",
        "from=tomorrow",
        "from=2026-02-30",
        "from=1970-01-01",
        "from=2026-02-02&to=2026-02-01",
        "from=2000-01-01&to=2026-01-01",
    ],
)
@pytest.mark.long
async def test_invalid_date_range(tmp_path: Path, query: str) -> None:
    """The response names the problem."""
    async with world(tmp_path) as here:
        answer = await ask(f"{here.url}/api/numbers?{query}", here["root"])
        assert error_of(answer) == BAD
        assert query.partition("=")[0] in answer.body.decode()
