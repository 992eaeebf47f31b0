"""The workload of agents, and the case actions that change it."""

from tests.support.accounts import connected
from tests.support.client import until
from tests.web.teams import call, request, start_conversation, two_teams
from zmqchat.features.assignment.capacity import AgentLoad
from zmqchat.features.assignment.queries import WaitingCase
from zmqchat.features.assignment.rules import Staffing, distribute
from zmqchat.store.accounts import accounts


async def test_workload_counts_visible_cases_that_are_not_snoozed(tmp_path):
    async with two_teams(tmp_path) as here:

        async def counts(viewer):
            data = await call(here, viewer, "/api/workload")
            rows = [*data["agents"], data["unassigned"]]
            return {row.get("user"): (row["open"], row["waiting"]) for row in rows if row["open"]}

        await start_conversation(here, "ann", "sales")
        await start_conversation(here, "ben", "support")
        path = f"/api/conversations/{here['ann'].user}/case"
        given = await call(here, "lea", path, {"act": "give", "to": "anna", "msg": " Refund? "})
        assert given["entry"]["msg"] == " Refund?"
        assert await counts("root") == {"anna": (1, 1), None: (1, 1)}
        assert await counts("lea") == {"anna": (1, 1)}
        assert await counts("sam") == {None: (1, 1)}

        for who, fields, error in (
            ("sam", {}, "not_found"),
            ("audrey", {}, "forbidden"),
            ("lea", {"until": "2020-01-01T09:00:00Z"}, "within the next year"),
            ("lea", {"until": "2020-01-01T09:00:00"}, "timezone"),
            ("lea", {"msg": "x" * 2001}, "the limit is 2000"),
        ):
            response = await request(here, who, path, {"act": "snooze", **fields})
            assert error in response.body.decode()

        await call(here, "lea", path, {"act": "snooze", "seq": 1})
        assert await counts("lea") == {}
        await call(here, "lea", path, {"act": "unsnooze"})
        assert await counts("lea") == {"anna": (1, 1)}


def test_shares_are_equal_and_stay_within_teams():
    members = {None: None, "sales": {"anna"}, "legal": {"absent"}}
    teams = [None] * 5 + ["sales", "sales", "legal"]
    queue = [WaitingCase(f"u{n}", team, "owner", 0) for n, team in enumerate(teams)]
    staffing = Staffing(
        {"anna": AgentLoad(3), "ben": AgentLoad(9), "cleo": AgentLoad(1), "owner": AgentLoad()},
        members.__getitem__,
        set(),
        {},
    )
    agents = [step.agent for step in distribute(queue, staffing, {})]
    assert agents == ["anna", "anna", "cleo", "ben", "cleo", "ben", "cleo"]


def test_sharing_out_counts_the_customers_who_already_wait_for_an_agent():
    queue = [WaitingCase(f"u{n}", None, None, 0) for n in range(5)]
    counts = {"anna": 4, "ben": 1}
    loads = {agent: AgentLoad(count) for agent, count in counts.items()}
    plan = distribute(queue, Staffing(loads, lambda _: None, set(), {}), counts)
    assert [step.agent for step in plan] == ["ben"] * 4 + ["anna"]


async def test_lead_shares_out_only_visible_customers(tmp_path, monkeypatch):
    # The end shows the moment before a timed job releases the cases of a disabled agent.
    monkeypatch.setattr("zmqchat.store.cases.abandoned.list_abandoned", lambda _: [])
    async with two_teams(tmp_path) as here:
        path, services = "/api/workload/share-out", here.node.services
        await start_conversation(here, "ann", "sales")
        await start_conversation(here, "ben", "support")
        anna = await connected(here.url, here["anna"])
        availability = services.chat.availability
        await until(
            "Anna is available",
            lambda: "anna" in availability.present_agents,
            lambda: availability.present_agents,
        )
        for who in ("anna", "audrey"):
            assert (await request(here, who, path, {})).code == 403
        assert await call(here, "root", path, {"dryRun": True}) == {
            "shares": {"anna": 1},
            "skipped": 1,
        }
        assert await call(here, "lea", path, {}) == {"shares": {"anna": 1}, "skipped": 0}
        assert await call(here, "lea", path, {}) == {"shares": {}, "skipped": 0}
        await anna.close()

        await services.store.write(accounts.disable_user, "anna")
        (former,) = (await call(here, "lea", "/api/workload"))["others"]
        assert (former["user"], former["waiting"]) == ("anna", 1)
