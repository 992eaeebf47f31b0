"""Closing duplicates through the REST API, with restricted teams."""

import pytest

from tests.support.accounts import error_of
from tests.web.teams import call, request, start_conversation, two_teams

pytestmark = [pytest.mark.cluster, pytest.mark.long]


async def test_duplicate_is_shown_only_to_agents_who_may_see_it(tmp_path):
    async with two_teams(tmp_path) as here:
        ann, ben = here["ann"].user, here["ben"].user
        duplicate, target = f"/api/conversations/{ann}", f"/api/conversations/{ben}"
        await start_conversation(here, "ann", "sales")
        await start_conversation(here, "ben", "support")

        async def refusal(who, **fields):
            return await request(here, who, f"{duplicate}/duplicate", {"of": ben} | fields)

        assert b"same person" in (await refusal("root")).body
        await call(here, "root", f"{duplicate}/person", {"act": "link", "conversation": ben})
        assert b"one team" in (await refusal("root")).body
        for who in ("anna", "sam"):
            assert error_of(await refusal(who)) == (404, "not_found")
        await call(here, "root", f"{target}/case", {"act": "give", "team": "sales"})
        assert error_of(await refusal("anna", seq=0))[1] == "unread"

        body = {"of": ben, "seq": 1, "clientId": "first"}
        result = await call(here, "anna", f"{duplicate}/duplicate", body)
        assert await call(here, "anna", f"{duplicate}/duplicate", body) == result
        assert (result["case"]["status"], result["entry"]["reason"]) == ("done", "duplicate")
        (shown,) = await call(here, "anna", f"{target}/references")
        assert (shown["conversation"], [one["msg"] for one in shown["messages"]]) == (
            ann,
            ["hello"],
        )
        assert (await request(here, "ben", f"{target}/references")).code == 403

        for who, action, reader in (
            ("anna", {"act": "give", "team": "support"}, "sam"),
            ("sam", {"act": "give", "team": "sales"}, "anna"),
        ):
            await call(here, who, f"{target}/case", action)
            assert await call(here, reader, f"{target}/references") == [shown]
            assert (await request(here, who, f"{duplicate}/entries")).code == 404

        await call(here, "root", f"{target}/case", {"act": "done", "seq": 1})
        await call(here, "root", f"{target}/case", {"act": "give", "team": "support"})
        assert await call(here, "sam", f"{target}/references") == []
        assert await call(here, "anna", f"{duplicate}/references") == []
        entries = await call(here, "sam", f"{target}/entries")
        assert not any(ann in entry.values() for entry in entries)

        assert await call(here, "root", f"{target}/references")
        reopened = await call(here, "root", f"{duplicate}/case", {"act": "reopen"})
        assert reopened["case"]["waitingSince"]
        assert await call(here, "root", f"{target}/references") == []
