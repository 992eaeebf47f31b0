"""The writer decides an agent's access, on the conversation's row that it has locked."""

import asyncio

import pytest

from tests.store.stores import change_rules, draft, one_batch, opened, send, store_draft
from zmqchat.config import Routing, TeamConfig
from zmqchat.errors import ErrorCode
from zmqchat.store.db.records import Side, Stored
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.writer.routing import Router

SELLER = Viewer("anna", frozenset({"sales"}))
AUDITOR = Viewer("anna", None, auditor=True)


async def answer_and_read(store, viewer, conversation, client_id):
    """Queue a read mark and an answer for one batch, and return their results."""
    marked, stored = (asyncio.get_running_loop().create_future() for _ in range(2))
    store.mark_read(conversation, Side.DESK, 99, marked.set_result, viewer=viewer)
    answer = draft(conversation, "Hi", client_id=client_id, agent="anna")
    store.append(answer, stored.set_result, viewer)
    return await marked, await stored


async def test_nothing_is_stored_after_a_transfer(db):
    async with opened(db) as store:
        await store_draft(store, draft("u1", "Hello"))
        db.run("UPDATE conversation SET team = 'sales'")
        mark, outcome = await answer_and_read(store, SELLER, "u1", "a")
        assert mark is not None
        assert isinstance(outcome, Stored)

        await store_draft(store, draft("u1", "And my invoice?"))
        db.run("UPDATE conversation SET team = 'billing', assignee = NULL")
        before = db.run("SELECT last_seq, desk_read_seq, waiting_since FROM conversation")
        mark, outcome = await answer_and_read(store, SELLER, "u1", "b")
        assert (mark, outcome.code, outcome.client_id) == (None, ErrorCode.NOT_FOUND, "b")
        assert db.run("SELECT last_seq, desk_read_seq, waiting_since FROM conversation") == before


async def test_a_message_of_the_same_batch_can_move_the_conversation_away(db):
    teams = [TeamConfig("sales", "Sales"), TeamConfig("billing", "Billing", words=["invoice"])]
    async with opened(db) as store:
        change_rules(store, router=Router(teams, Routing(default_team="sales")))
        await store_draft(store, draft("u1", "Hello"))
        answered = asyncio.get_running_loop().create_future()
        async with one_batch(store, db):
            asked = send(store, draft("u1", "My invoice?"))
            store.append(draft("u1", "Hi", agent="anna"), answered.set_result, SELLER)
        assert (await answered).code is ErrorCode.NOT_FOUND
        assert (await asked).case.team == "billing"
    assert db.run("SELECT last_seq, assignee FROM conversation WHERE customer = 'u1'") == [
        (2, None)
    ]


@pytest.mark.parametrize(
    ("viewer", "conversation", "code"),
    [
        (SELLER, "unknown", ErrorCode.NOT_FOUND),
        (AUDITOR, "unknown", ErrorCode.FORBIDDEN),
        (AUDITOR, "u1", ErrorCode.FORBIDDEN),
    ],
)
async def test_refusals(db, viewer, conversation, code):
    async with opened(db) as store:
        await store_draft(store, draft("u1", "Hello"))
        mark, outcome = await answer_and_read(store, viewer, conversation, "a")
    assert (mark, outcome.code) == (None, code)
    assert db.run("SELECT customer, last_seq, desk_read_seq FROM conversation") == [("u1", 1, 0)]
