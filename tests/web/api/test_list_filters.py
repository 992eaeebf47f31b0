"""Filters and counts of the conversation lists."""

from tests.support.accounts import connected, error_of
from tests.support.client import eventually
from tests.web.teams import call, request, start_conversation, two_teams

COUNT = "/api/conversation-count"


async def test_filters_and_counts_cover_only_what_the_caller_may_see(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ben", "sales")
        cases = (
            ("root", "team:sales", 1),
            ("root", "-team:sales", 0),
            ("sam", "team:sales", 0),
        )
        for who, text, count in cases:
            assert await call(here, who, f"{COUNT}?filter={text}") == count
            for query in ("list=all", "list=waiting", "order=queue"):
                rows = await call(here, who, f"/api/conversations?{query}&filter={text}")
                assert len(rows) == count
        for query in ("list=mine", "label=7"):
            assert await call(here, "root", f"{COUNT}?{query}") == 0
        too_much = ("filter=team:" + "x" * 65, "filter=team:&" * 91)
        for query in ("list=all", "filter=team", "filter=status:late", *too_much):
            response = await request(here, "root", f"{COUNT}?{query}")
            assert error_of(response) == (400, "bad_argument")


async def test_the_stated_number_of_filters_works(tmp_path):
    filters = "&".join(f"filter=-channel:c{number}" for number in range(90))
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ben", "sales")
        assert await call(here, "anna", f"{COUNT}?{filters}") == 1
        for query in ("list=all", "list=waiting", "order=queue"):
            assert len(await call(here, "anna", f"/api/conversations?{query}&{filters}")) == 1


async def test_conversations_of_available_colleagues_can_be_left_out(tmp_path):
    path = "/api/conversations?order=queue&reserved=exclude"
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ben", "sales")
        await call(here, "anna", f"/api/conversations/{here['ben'].user}/case", {"act": "take"})
        assert len(await call(here, "lea", path)) == 1
        desk = await connected(here.url, here["anna"])
        await eventually(lambda: call(here, "lea", path), lambda rows: not rows)
        assert b'"excludedAssignees":["anna"]' in (await request(here, "lea", path)).body
        assert len(await call(here, "anna", path)) == 1
        await desk.close()


async def test_an_excerpt_is_plain_text_and_only_sent_on_request(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ben", "sales")
        text = "**Your tent has left** our warehouse."
        answer = {"msg": text, "receiver": here["ben"].user, "formatted": True}
        await call(here, "root", "/api/messages", answer)
        for query, expected in (("", text), ("excerpt=99", text), ("excerpt=9", "Your tent")):
            (row,) = await call(here, "root", f"/api/conversations?{query}")
            assert row["lastMessage"]["msg"] == expected
        for query in ("excerpt=0", "excerpt=1001", "order=wake&list=all", "order=wake&before=1-1"):
            response = await request(here, "root", f"/api/conversations?{query}")
            assert error_of(response) == (400, "bad_argument")
