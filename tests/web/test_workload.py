"""The workload of agents, and the case actions that change it."""

from tests.web.teams import call, request, start_conversation, two_teams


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
        assert given["entry"]["msg"] == "Refund?"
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

        await call(here, "lea", path, {"act": "snooze"})
        assert await counts("lea") == {}
        await call(here, "lea", path, {"act": "unsnooze"})
        assert await counts("lea") == {"anna": (1, 1)}
