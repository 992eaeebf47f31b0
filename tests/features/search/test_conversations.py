"""The query of the desk's list: its matches, limits and read log."""

import pytest

from tests.features.search.searching import add_customer, index_customers
from tests.support.accounts import error_of
from tests.web.teams import call, configure, request, start_conversation, two_teams
from zmqchat.features.search import scope
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.db import threads

PATH = "/api/conversation-search"


async def find(here, who="root", **body):
    return (await call(here, who, PATH, body))["matches"]


async def test_a_conversation_has_its_newest_match_and_lists_the_earlier_ones(tmp_path):
    async with two_teams(tmp_path) as here:
        ann = here["ann"].user
        await start_conversation(here, "ann", "sales")
        await call(here, "anna", f"/api/conversations/{ann}/entries", {"msg": "Refund agreed"})
        for text in ("A refund?", "Lorem ipsum. " * 50 + "My refund!", "Thanks"):
            await call(here, "ann", "/api/messages", {"msg": text})
        (newest,) = await find(here, q="refund")
        assert (newest["seq"], newest["excerpt"]) == (3, "…Lorem ipsum. My refund!")
        matches = await find(here, q="refund", conversation=ann)
        assert [match["seq"] for match in matches] == [3, 2, None]
        assert (matches[-1]["kind"], matches[-1]["excerpt"]) == ("note", "Refund agreed")
        assert await find(here, "sam", q="refund", conversation=ann) == []
        assert [match["kind"] for match in await find(here, q=ann)] == ["conversation"]


async def test_an_address_is_exact_and_marked_unless_proven(tmp_path):
    async with two_teams(tmp_path) as here:
        store = here.node.services.store
        await add_customer(store, "typed", "A", email="AB@acme.example")
        proven = CustomerAttributes(email="ab@acme.example", is_email_verified=True)
        await add_customer(store, "site", "B", proven=proven)
        await add_customer(store, "other", "C", email="ab@acme.example.org")
        await index_customers(store)
        for q in ("@acme.example", "hello <Ab@acme.example>"):
            marks = {one["conversation"]: one["unverified"] for one in await find(here, q=q)}
            assert marks == {"typed": True, "site": False}
        assert len(await find(here, q='"ab@acme.example"')) == 3
        for q in ("acme hello", "@acme hello", "hello acme.example", "ab hello"):
            assert len(await find(here, q=q)) == 3
        for limit, is_exact in ((1, False), (2, True)):
            page = await call(here, "root", PATH, {"q": "@acme.example", "limit": limit})
            assert (page["next"] is None) == is_exact


async def test_auditors_search_by_post_and_are_logged(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ann", "sales")
        await configure(here, "read_log/-", enabled=True)
        await find(here, "audrey", q="@acme.example refund")
        for path, q in (("/api/search", "hello"), ("/api/set-aside", "sale")):
            posted = await call(here, "audrey", path, {"q": q})
            assert posted == await call(here, "faq", f"{path}?q={q}")
        details = [row["detail"] for row in await call(here, "root", "/api/read-log")]
        assert details == ["sale", "hello", "@acme.example refund"]


@pytest.mark.long
async def test_limits_work_at_their_value_and_bad_input_is_named(tmp_path, db, monkeypatch):
    monkeypatch.setattr(scope, "FEW_ROWS", 0)  # so that all conditions are in one statement
    # That takes seconds of CPU time, which a busy machine does not give to a low-priority thread.
    monkeypatch.setattr(threads, "NICE", 0)
    words = " ".join(chr(0x4E00 + n) for n in range(50))
    filters = ["label:1", "status:open", *(f"-channel:c{n}" for n in range(88))]
    async with two_teams(tmp_path, database=db.url) as here:
        await start_conversation(here, "ann", "sales")
        extremes = {"since": -(2**53), "until": 2**53, "filters": filters}
        assert await find(here, "anna", q=f"@a.example {words}", **extremes) == []
        assert await find(here, q="hello", since=2**53) == []
        for cause, body in (
            ("q", {"q": "a"}),
            ("q", {"q": "x" * 401}),
            ("until", {"since": 5, "until": 5}),
            ("before", {"before": "f" * 16 + "-0-"}),
            ("filter", {"filters": ["label:x"]}),
            ("filters", {"filters": [*filters, "team:"]}),
            ("limit", {"limit": 501}),
            ("from", {"from": 1}),
        ):
            response = await request(here, "root", PATH, body)
            assert error_of(response)[0] == 400
            assert cause in response.body.decode()
