"""Case actions whose requests arrive twice, or late."""

import json

import pytest

from tests.features.email.intake.shop import open_shop
from tests.web.teams import call, request, start_conversation, two_teams

pytestmark = [pytest.mark.cluster, pytest.mark.long]


def reason_of(response):
    return json.loads(response.body).get("reason")


async def receive_question(shop):
    """Return the conversation's path and its case's version."""
    await shop.receive()
    (row,) = await shop.call("/api/conversations")
    return f"/api/conversations/{row['conversation']}", row["case"]["version"]


async def test_an_action_never_undoes_a_later_one(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        path, version = await receive_question(shop)
        for act, later in (("snooze", "unsnooze"), ("block", "unblock"), ("take", "done")):
            await shop.call(f"{path}/entries", {"msg": "A note is no conflict."})
            body = {"act": act, "seq": 1, "clientId": act, "version": version}
            first = await shop.call(f"{path}/case", body, "anna")
            assert await shop.call(f"{path}/case", body, "anna") == first
            case = (await shop.call(f"{path}/case", {"act": later, "seq": 1}))["case"]
            assert await shop.call(f"{path}/case", body, "anna") == first | {"case": case}
            late = await shop.ask(f"{path}/case", body | {"clientId": "late"}, "anna")
            assert reason_of(late) == "case_changed"
            version = case["version"]


async def test_a_repeat_keeps_the_later_spam_rule_and_labels(tmp_path):
    async with open_shop(tmp_path) as shop:
        path, version = await receive_question(shop)
        labels = [(await shop.call("/api/labels", {"name": "Tents"}))["id"]]
        add = f"{path}/labels?version={version}", {"add": labels}
        first = await shop.call(*add)
        assert await shop.call(*add) == first
        await shop.call(f"{path}/labels", {"remove": labels})
        assert reason_of(await shop.ask(*add)) == "case_changed"

        spam = {"clientId": "a", "seq": 1}
        assert (await shop.call(f"{path}/spam", spam | {"version": version}))["rule"]
        await shop.call(f"{path}/not-spam?clientId=b", {})
        repeat = await shop.call(f"{path}/spam", spam)
        assert (repeat["case"]["status"], repeat["rule"]) == ("open", None)
        await shop.call(f"{path}/spam", {"seq": 1})
        assert (await shop.call(f"{path}/not-spam?clientId=b", {}))["case"]["status"] == "done"
        assert await shop.receive("Again") == "set_aside"


async def test_a_repeated_handover_learns_its_result_without_access(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ann", "sales")
        path = f"/api/conversations/{here['ann'].user}/case"
        body = {"act": "give", "team": "support", "clientId": "a"}
        await call(here, "anna", path, body)
        assert reason_of(await request(here, "anna", path, body)) == "already_applied"
        assert (await request(here, "anna", path, body | {"clientId": "b"})).code == 404
