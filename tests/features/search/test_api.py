"""Search by REST."""

import json
from pathlib import Path

from tests.features.search.searching import add_customer
from tests.store.outbound.queued_events import ANNA
from tests.support.accounts import ask, error_of, visitor
from tests.support.client import DESK, V1Client, answer, eventually, fetch
from tests.support.jobs import keep_running
from tests.web.one_node import one_node
from zmqchat.config import Auth
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Give
from zmqchat.store.messages import customer_profile


async def test_agents_find_messages(tmp_path: Path) -> None:
    """Results include the conversation, its display name and a cursor for the next page."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        await node.services.store.write(accounts.save_customer, "u1", "Zoe")
        client = await V1Client("u1").start(url)
        for number in range(3):
            await client.say(f"我在上海工作 {number}")
        await client.wait_for(3, 3)
        await client.close()
        found = await answer(f"{url}/api/search?q=%E4%B8%8A%E6%B5%B7&limit=2")
        assert [hit["message"]["msg"][-1] for hit in found["data"]] == ["2", "1"]
        assert {hit["conversation"] for hit in found["data"]} == {"u1"}
        assert found["data"][0]["message"]["receiver"] == DESK
        assert (found["hasMore"], found["complete"]) == (True, True)
        assert found["displayNames"] == {"u1": "Zoe"}
        cursor = found["data"][-1]["cursor"]
        assert found["next"] == cursor
        rest = await answer(f"{url}/api/search?q=%E4%B8%8A%E6%B5%B7&limit=2&before={cursor}")
        assert [hit["message"]["msg"][-1] for hit in rest["data"]] == ["0"]
        assert (rest["hasMore"], rest["next"]) == (False, None)
        assert (found["customers"], rest["customers"]) == ([], [])


async def test_agents_find_customers(tmp_path: Path) -> None:
    """The address that they left is searchable shortly afterwards."""
    keep_running("index messages")
    async with one_node(tmp_path) as node:
        store = node.services.store
        await store.write(accounts.save_customer, "u1", "Zoe")
        await store.write(customer_profile.update, "u1", {"email": "zoe@example.com"})
        client = await V1Client("u1").start(node.record.url)
        await client.say("hi")
        await client.wait_for(3)
        await client.close()
        found = await eventually(
            lambda: answer(f"{node.record.url}/api/search?q=zoe@example.com"),
            lambda found: found["customers"],
        )
        assert found["customers"] == [{"user": "u1", "email": "zoe@example.com"}]
        assert found["displayNames"] == {"u1": "Zoe"}


async def test_agents_find_notes(tmp_path: Path) -> None:
    """Including the note of an assignment, but only on the first page."""
    async with one_node(tmp_path) as node:
        store, url = node.services.store, f"{node.record.url}/api/search?q=refund"
        await add_customer(store, "u1", "Zoe")
        await store.write(cases.act, "u1", Give(ANNA, team="sales", note="wants a refund"))
        found = await answer(url)
        (note,) = found["notes"]
        assert (note["conversation"], note["msg"]) == ("u1", "wants a refund")
        assert (found["displayNames"], found["hasMoreNotes"]) == ({"u1": "Zoe"}, False)
        assert (await answer(f"{url}&before={1:016x}"))["notes"] == []


async def test_invalid_searches_are_rejected(tmp_path: Path) -> None:
    """No text, a single letter, an invalid cursor, too many at once."""
    async with one_node(tmp_path) as node:
        for query in ("", "q=", "q=%22", "q=a", "q=ab&before=7", "q=ab&limit=101"):
            response = await fetch(f"{node.record.url}/api/search?{query}")
            assert (response.code, json.loads(response.body)["error"]) == (400, "bad_argument")


async def test_customers_find_nothing(tmp_path: Path) -> None:
    """Neither do anonymous clients."""
    async with one_node(tmp_path, auth=Auth()) as node:
        url = node.record.url
        customer = await visitor(url)
        assert error_of(await ask(f"{url}/api/search?q=ab", customer)) == (403, "forbidden")
        assert error_of(await ask(f"{url}/api/search?q=ab")) == (401, "unauthenticated")


async def test_node_indexes_new_messages_automatically(tmp_path: Path) -> None:
    keep_running("index messages")
    async with one_node(tmp_path) as node:
        client = await V1Client("u1").start(node.record.url)
        await client.say("hello")
        await client.wait_for(3)
        await client.close()
        await eventually(
            lambda: node.services.store.read(
                lambda database: database.execute_sql("SELECT COUNT(*) FROM search_text").fetchone()
            ),
            (1,),
        )
