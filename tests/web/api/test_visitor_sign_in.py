"""A visitor's chat reports that they have signed in to the website."""

import asyncio
import json

import pytest

from tests.support.accounts import ask, data_of, error_of
from tests.web.api.posting import post
from tests.web.world import world

pytestmark = pytest.mark.cluster


def path(here, action, who="ann"):
    return f"{here.url}/api/conversations/{here[who].user}/{action}"


async def write(here, who="ann", **fields):
    data_of(await post(f"{here.url}/api/messages", here[who], {"msg": "Which login?", **fields}))


async def report(here):
    data_of(await post(path(here, "signed-in"), here["ann"], {}))


async def read_case(here):
    response = await ask(path(here, "entries"), here["anna"])
    return json.loads(response.body)["case"]


async def list_reasons(here):
    entries = data_of(await ask(path(here, "entries"), here["anna"]))
    return [entry.get("reason") for entry in entries]


async def test_one_entry_until_the_visitor_writes_again(tmp_path):
    async with world(tmp_path) as here:
        await report(here)
        assert await read_case(here) is None
        await write(here)
        await asyncio.gather(report(here), report(here))
        await write(here, "anna", receiver=here["ann"].user)
        await report(here)
        assert await list_reasons(here) == ["signed_in"]
        await write(here)
        await report(here)
        assert await list_reasons(here) == ["signed_in", "signed_in"]


async def test_the_case_stays_as_it_is(tmp_path):
    async with world(tmp_path) as here:
        for seq, act in enumerate(("take", "snooze", "done"), 1):
            await write(here)
            body = {"act": act, "seq": seq}
            before = data_of(await post(path(here, "case"), here["anna"], body))["case"]
            await report(here)
            after = await read_case(here)
            assert {key for key in after if after[key] != before[key]} == {"version", "entries"}


async def test_only_a_visitor_reports_and_names_no_account(tmp_path):
    async with world(tmp_path) as here:
        response = await post(path(here, "signed-in", "carl"), here["carl"], {})
        assert error_of(response) == (403, "forbidden")
        response = await post(path(here, "signed-in"), here["ann"], {"user": "shop:42"})
        assert error_of(response) == (400, "bad_json")
