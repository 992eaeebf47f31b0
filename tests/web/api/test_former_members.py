"""A new topic never goes to an agent who has left its restricted team."""

import pytest

from tests.support.accounts import error_of
from tests.web.teams import call, configure, request, two_teams, write_to


async def answer(here, agent, customer, team):
    name = await write_to(here, customer, team)
    await call(here, agent, "/api/messages", {"msg": "Solved", "receiver": name})
    return name


async def close(here, agent, name):
    await call(here, agent, f"/api/conversations/{name}/case", {"act": "done", "seq": 2})


async def leave(here, agent, team):
    await call(here, "root", f"/api/teams/{team}/members", {"user": agent, "member": False})


async def list_assignees(here):
    rows = await call(here, "root", "/api/conversations")
    return {row["conversation"]: row["case"].get("assignee") for row in rows}


@pytest.mark.parametrize("way", ["message", "edit", "deleted teams"])
async def test_a_new_topic_does_not_go_to_a_former_member(tmp_path, way):
    async with two_teams(tmp_path) as here:
        ann = await answer(here, "sam", "ann", "support")
        ben = await answer(here, "anna", "ben", "sales")
        await close(here, "sam", ann)
        await close(here, "anna", ben)
        await leave(here, "sam", "support")
        await call(here, "ben", "/api/messages", {"msg": "Another question"})
        if way == "deleted teams":
            for team in "support", "sales":
                await call(here, "root", f"/api/settings/team/{team}/delete", {})
        if way == "edit":
            edit = {"act": "edit", "msg": "My IBAN has changed"}
            await call(here, "ann", f"/api/conversations/{ann}/messages/1", edit)
        else:
            await call(here, "ann", "/api/messages", {"msg": "My IBAN has changed"})
        assert await list_assignees(here) == {ann: None, ben: "anna"}
        history = f"/chatMsg/getHistoryChat/{ann}"
        assert "IBAN" in str(await call(here, "root", history))
        assert error_of(await request(here, "sam", history)) == (404, "not_found")


async def test_he_keeps_an_open_topic_and_those_of_an_unrestricted_team(tmp_path):
    async with two_teams(tmp_path) as here:
        ann = await answer(here, "sam", "ann", "support")
        await leave(here, "sam", "support")
        await call(here, "ann", "/api/messages", {"msg": "It is still broken"})
        assert await list_assignees(here) == {ann: "sam"}
        await call(here, "sam", f"/api/conversations/{ann}/case", {"act": "done", "seq": 3})
        await configure(here, "routing/-", visibility="all")
        await call(here, "ann", "/api/messages", {"msg": "Another question"})
        assert await list_assignees(here) == {ann: "sam"}
