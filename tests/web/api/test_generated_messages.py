"""The field `generated` in sending, scheduling, editing, webhooks and exports."""

import json

import msgspec
import pytest

from tests.features.importing.sources.archive.archives import export_archive, read_datasets
from tests.outbound.hooks import Hook
from tests.support.accounts import error_of
from tests.support.client import DESK, until
from tests.support.jobs import SENDERS, keep_running
from tests.web.one_node import one_node
from tests.web.teams import call, request, start_conversation, two_teams
from zmqchat.client import Client, Name, Refused
from zmqchat.config import Webhook


def flags(records):
    return [one.get("generated") for one in records]


async def test_flag_reaches_webhooks_and_survives_an_edit(tmp_path, db):
    keep_running(SENDERS)
    hook = Hook(tmp_path)
    webhook = msgspec.convert(hook.settings(events=["message"]), Webhook)
    async with (
        hook.serving(),
        one_node(tmp_path, database=db.url, webhooks=[webhook]) as node,
        Client.connect(node.record.url, Name("zoe")) as zoe,
        Client.connect(node.record.url, Name(DESK)) as desk,
    ):
        for when in ({}, {"delay": 3600}):
            with pytest.raises(Refused, match="only agents and bots can set `generated`"):
                await zoe.send("Red?", generated=True, **when)
        await zoe.send("Red?")
        answer = await desk.send("Yes", to="zoe", generated=True)
        assert answer.generated
        assert (await desk.edit(answer, "No")).generated
        await until("both events", lambda: len(hook.taken) == 2, lambda: hook.taken)
    assert flags(event["message"] for event in hook.taken) == [None, True]


async def test_flag_of_held_messages_is_listed_delivered_and_exported(tmp_path, db):
    async with two_teams(tmp_path, database=db.url) as here:
        ben = here["ben"].user
        await start_conversation(here, "ben", "support")
        body = {"msg": "Yes", "receiver": ben, "holdMs": 600_000}
        wrong = await request(here, "sam", "/api/messages", body | {"generated": "yes"})
        assert error_of(wrong)[0] == 400
        for key in "abc":
            fields = {"clientId": key, "generated": key != "b"}
            await call(here, "sam", "/api/messages", body | fields)
        assert flags(await call(here, "sam", "/api/messages/scheduled")) == [True, None, True]
        receipt = await call(here, "sam", "/api/messages/scheduled/a", {"act": "deliver"})
        assert receipt["message"]["generated"] is True
        export = await request(here, "root", f"/api/customers/{ben}/export")
    records = map(json.loads, export.body.splitlines())
    assert {one["clientId"] for one in records if one.get("generated")} == {"a", "c"}
    archive = read_datasets(await export_archive(db, tmp_path / "all.zip"))
    assert flags(archive["messages"]) == [None, True]
    assert flags(archive["scheduled-messages"])[-2:] == [None, True]
