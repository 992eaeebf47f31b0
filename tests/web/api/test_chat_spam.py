"""Spam in a chat: `block` and `unblock` with the field `spam`."""

import asyncio
import json
import time

import pytest

from tests.features.email.intake.shop import open_shop
from tests.support.accounts import bearer, connected
from tests.support.client import until
from tests.web.teams import call, request, two_teams, write_to
from tests.web.world import signed
from zmqchat.protocol.client_events import Key
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases

pytestmark = [pytest.mark.cluster, pytest.mark.long]

SPAM, UNDO = {"act": "block", "spam": True, "seq": 1}, {"act": "unblock", "spam": True}


async def open_chat(here):
    return f"/api/conversations/{await write_to(here, 'ann', 'sales')}/case"


async def refusal(here, who, path, body):
    error = json.loads((await request(here, who, path, body)).body)
    return error.get("reason") or error["error"]


async def list_rows(here, query=""):
    return await call(here, "anna", f"/api/conversations?{query}")


async def test_spam_blocks_and_undo_restores_the_wait(tmp_path, db):
    async with two_teams(tmp_path, database=db.url) as here:
        path, name = await open_chat(here), here["ann"].user
        await write_to(here, "ben", "sales")
        (before,) = await list_rows(here, f"only={name}")
        assert "blocked" not in before["case"]
        for seq in (0, None):
            assert await refusal(here, "anna", path, SPAM | {"seq": seq}) == "unread"
        assert await refusal(here, "sam", path, SPAM) == "not_found"
        assert (await request(here, "audrey", path, SPAM)).code == 403
        assert await list_rows(here, "filter=status:blocked") == []

        body = SPAM | {"clientId": "a", "version": before["case"]["version"]}
        first = await call(here, "anna", path, body)
        assert (first["entry"]["kind"], first["entry"]["reason"]) == ("block", "spam")
        assert await call(here, "anna", path, body) == first
        assert await refusal(here, "anna", path, body | {"clientId": "tab"}) == "case_changed"
        (row,) = await list_rows(here, "filter=status:blocked")
        assert (row["case"], row["case"]["blocked"]) == (first["case"], True)
        assert len(await list_rows(here, "filter=-status:blocked")) == 1
        assert await refusal(here, "ann", "/api/messages", {"msg": "Buy!"}) == "disabled"
        assert await list_rows(here, f"only={name}") == [row]

        undo = UNDO | {"clientId": "b", "version": first["case"]["version"]}
        undone = await call(here, "anna", path, undo)
        assert undone["case"]["waitingSince"] == before["case"]["waitingSince"]
        assert "blocked" not in undone["case"]
        assert await call(here, "anna", path, undo) == undone
        assert (await call(here, "anna", path, body))["case"] == undone["case"]
        await write_to(here, "ann", "sales")


async def test_a_disabled_agent_who_was_a_customer_is_not_blocked(tmp_path, db):
    async with two_teams(tmp_path, database=db.url) as here:
        path, name = await open_chat(here), here["ann"].user
        store = here.node.services.store
        await store.write(accounts.disable_user, name)
        assert len(await list_rows(here, "filter=status:blocked")) == 1
        db.run(f"UPDATE user SET role = 'agent' WHERE name = '{name}'")
        (row,) = await list_rows(here)
        assert "blocked" not in row["case"]
        assert "blocked" not in (await call(here, "anna", path, {"act": "take"}))["case"]
        assert await list_rows(here, "filter=status:blocked") == []


async def test_spam_skips_an_unseen_edit(tmp_path):
    async with two_teams(tmp_path) as here:
        path = await open_chat(here)
        (row,) = await list_rows(here)
        message = row["lastMessage"]
        edit = f"/api/conversations/{row['conversation']}/messages/1"
        await call(here, "ann", edit, {"act": "edit", "msg": "Where is my order?"})
        body = SPAM | {"seenTime": message["createTime"]}
        assert await refusal(here, "anna", path, body) == "unread"
        assert await list_rows(here, "filter=status:blocked") == []


async def test_undo_keeps_other_blocks(tmp_path):
    async with two_teams(tmp_path) as here:
        path = await open_chat(here)

        async def is_blocked_after(*bodies):
            await call(here, "lea", path, {"act": "unblock"})
            for body in bodies:
                await call(here, "lea", path, body)
            return "blocked" in (await call(here, "anna", path, UNDO))["case"]

        assert not await is_blocked_after(SPAM)
        assert await is_blocked_after({"act": "block"}, SPAM)
        assert await is_blocked_after(SPAM, {"act": "reopen"}, SPAM)
        assert await is_blocked_after(SPAM, {"act": "block"})

        await call(here, "lea", path, {"act": "unblock"})
        version = (await call(here, "anna", path, SPAM))["case"]["version"]
        await here.node.services.store.write(accounts.disable_user, here["ann"].user)
        assert (await call(here, "lea", path, UNDO))["case"]["blocked"]
        assert await refusal(here, "anna", path, UNDO | {"version": version}) == "case_changed"


async def test_spam_asks_for_no_rating(tmp_path):
    async with two_teams(tmp_path) as here:
        path, name, store = await open_chat(here), here["ann"].user, here.node.services.store
        await call(here, "anna", "/api/messages", {"msg": "Yes?", "receiver": name})
        await call(here, "anna", path, {"act": "done"})
        assert await store.read(cases.awaits_rating, name, 2)
        await call(here, "anna", path, SPAM)
        await call(here, "anna", path, {"act": "unblock"})
        assert not await store.read(cases.awaits_rating, name, 2)
        assert await store.read(cases.find_rating, name) is None


async def test_desks_see_the_block_in_every_case(tmp_path):
    async with two_teams(tmp_path) as here:
        path = await open_chat(here)
        desk = await connected(here.url, here["lea"])
        await call(here, "anna", path, SPAM)
        await call(here, "anna", "/api/messages", {"msg": "Bye.", "receiver": here["ann"].user})
        await call(here, "anna", path, UNDO)

        def seen():
            changes = (event["data"] for event in desk.of(Key.CASE))
            return [((one["entry"] or {}).get("kind"), "blocked" in one["case"]) for one in changes]

        await until("it is reopened", lambda: ("reopen", False) in seen(), seen)
        await desk.close()
        assert seen()[-4:] == [("block", True), (None, True), ("unblock", False), ("reopen", False)]


async def test_bots_and_tokens_need_what_block_needs(tmp_path):
    async with two_teams(tmp_path) as here:
        path = await open_chat(here)
        for scope, code in (("read", 403), ("organise", 200)):
            wanted = {"user": "anna", "name": scope, "scopes": [scope]}
            token = await call(here, "root", "/api/tokens", wanted)
            here.everybody[scope] = bearer("anna", token["token"])
            for body in (SPAM, UNDO):
                assert (await request(here, scope, path, body)).code == code
        for body in (SPAM, UNDO):
            plain = await request(here, "faq", path, {"act": body["act"]})
            assert (await request(here, "faq", path, body)).code == plain.code


async def test_only_chats_take_the_field(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.receive()
        (row,) = await shop.call("/api/conversations")
        for body in (SPAM, UNDO):
            response = await shop.ask(f"/api/conversations/{row['conversation']}/case", body)
            assert (response.code, json.loads(response.body)["field"]) == (400, "spam")


@pytest.mark.large
async def test_a_customer_is_served_while_300_chats_are_marked(tmp_path, db):
    """With ``-s``, this prints the times."""
    async with two_teams(tmp_path, database=db.url) as here:
        paths = []
        for number in range(300):
            name = f"v-{number:016x}"
            here.everybody[name] = bearer(name, signed(here.tokens, sub=name))
            paths.append(f"/api/conversations/{await write_to(here, name, 'sales')}/case")

        async def work(queue, body):
            for path in queue:
                await call(here, "anna", path, body)

        for body in ({"act": "done", "seq": 1}, {"act": "reopen"}, SPAM, UNDO):
            queue, started, waits = iter(paths), time.monotonic(), []
            bulk = asyncio.gather(*(work(queue, body) for _ in range(4)))
            while not bulk.done():
                sent = time.monotonic()
                await write_to(here, "ann", "sales")
                waits.append(time.monotonic() - sent)
            await bulk
            total = time.monotonic() - started
            print(f"{body}: {total:.1f} s; longest of {len(waits)} waits: {max(waits):.3f} s")  # noqa: T201
            assert max(waits) < total / 2
        assert len(await list_rows(here, "list=waiting&limit=1000")) == 301
