"""Notifications through the REST API, the WebSocket and push."""

import pytest

from tests.features.alerts.subscribing import LOCAL_PUSH, subscribe
from tests.support.accounts import connected, error_of
from tests.support.client import until
from tests.support.jobs import keep_running
from tests.support.push_service import PushService
from tests.web.teams import call, request, start_conversation, two_teams
from tests.web.world import world
from zmqchat.protocol.client_events import Key
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Give
from zmqchat.store.cases.case_state import Author
from zmqchat.store.notifications import alert_preferences, looking

pytestmark = pytest.mark.long

LIST, READ = "/api/notifications", "/api/notifications/read"


async def listed(here, who):
    return [(one["kind"], one["team"], one["read"]) for one in await call(here, who, LIST)]


async def test_mentions_reach_only_colleagues_with_access(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ann", "sales")
        path = f"/api/conversations/{here['ann'].user}"
        result = await call(here, "anna", f"{path}/entries", {"msg": "@sales @sam @audrey"})
        assert result["mentions"] == {
            "notified": ["lea"],
            "noAccess": ["sam"],
            "unresolved": [{"name": "audrey", "candidates": []}],
        }
        await call(here, "anna", READ, {"entries": [result["entry"]["id"]]})  # not hers
        assert await listed(here, "lea") == [("mention", "sales", False)]
        assert await listed(here, "anna") == await listed(here, "sam") == []

        transfer = {"act": "give", "team": "support", "to": "sam", "msg": "@sam, ask @root"}
        await call(here, "anna", f"{path}/case", transfer)
        assert await listed(here, "lea") == []
        assert await listed(here, "sam") == [("assigned", "", False), ("mention", "", False)]
        assert await listed(here, "root") == [("mention", "", False)]
        assert error_of(await request(here, "sam", READ, {"entries": [1] * 101}))[0] == 400


async def test_bells_are_woken_only_if_one_may_have_changed(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ann", "sales")
        woken = []
        here.node.services.chat.bell.on_notification(lambda: woken.append(True))

        async def wakes(route, **body):
            woken.clear()
            await call(here, "root", f"/api/conversations/{here['ann'].user}/{route}", body)
            return bool(woken)

        assert not await wakes("entries", msg="for the record")
        assert not await wakes("case", act="give", team="support")
        assert await wakes("entries", msg="@sam look")
        assert not await wakes("entries", msg="more for the record")
        assert await wakes("case", act="give", team="sales")  # hides the mention
        assert await wakes("case", act="give", to="anna")
        assert await wakes("case", act="done", seq=1)  # retires the assignment


async def test_unannounced_changes_reach_every_device(tmp_path):
    keep_running("check for notifications")
    async with world(tmp_path) as here:
        await call(here, "ann", "/api/messages", {"msg": "hello"})
        desk = await connected(here.url, here["anna"])
        _, entry = await here.node.services.store.write(
            cases.act, here["ann"].user, Give(Author("root", "Root"), to="anna")
        )
        await desk.wait_for(Key.NOTIFICATION)
        phone = await connected(here.url, here["anna"])
        await phone.wait_for(Key.NOTIFICATION)
        await call(here, "anna", READ, {"entries": [entry.id]})
        for device in (desk, phone):
            events = await device.wait_for(Key.NOTIFICATION, 2)
            assert [event["data"] for event in events] == [{"unread": 1}, {"unread": 0}]
            await device.close()


async def test_mention_is_pushed_unless_agent_is_looking_or_paused(tmp_path):
    with PushService() as service:
        async with world(tmp_path, LOCAL_PUSH) as here:
            ann, store = here["ann"].user, here.node.services.store
            await call(here, "ann", "/api/messages", {"msg": "hello"})
            await call(here, "anna", "/api/messages", {"msg": "hi", "receiver": ann})
            phone, notes = await subscribe(here, service), f"/api/conversations/{ann}/entries"

            await store.write(looking.replace, 7, ["root"])
            await call(here, "anna", notes, {"msg": "@root looking"})
            await store.write(looking.replace, 7, [])
            await store.write(alert_preferences.update, "root", paused_until=2**42)
            await call(here, "anna", notes, {"msg": "@root paused"})
            await store.write(alert_preferences.update, "root", paused_until=None)
            await call(here, "anna", notes, {"msg": "@root help"})

            await until("a push", lambda: bool(phone.messages), lambda: phone.requests)
            assert [(one["title"], one["body"], one["url"]) for one in phone.messages] == [
                ("anna mentioned you", "Ann · “@root help”", f"/desk/c/{ann}")
            ]
            assert len(await listed(here, "root")) == 3
