"""The routes for customers whose WebSockets are blocked."""

import msgspec
import pytest

from tests.support.accounts import address_for, ask, connected, data_of, error_of
from tests.support.client import DESK, eventually, fetch
from tests.web.one_node import GENEROUS, one_node
from tests.web.teams import call, request
from tests.web.world import world
from zmqchat.config import Limits
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES, Key
from zmqchat.protocol.mesh_frames import NodeState
from zmqchat.web.limits import context

UPGRADE = {
    "Connection": "Upgrade",
    "Upgrade": "websocket",
    "Sec-WebSocket-Key": "A" * 22 + "==",
    "Sec-WebSocket-Version": "13",
}


def position_of(poll):
    after = poll["changes"]["upTo"]
    return {"databaseEpoch": poll["databaseEpoch"], "since": poll["time"], "after": after}


async def test_polls_carry_answers_withdrawals_and_read_marks(tmp_path):
    async with world(tmp_path, {"limits": GENEROUS}) as here:
        ann = here["ann"].user
        path = f"/api/conversations/{ann}"

        async def poll(last, **more):
            return await call(here, "ann", f"{path}/poll", position_of(last) | more)

        first = await call(here, "ann", f"{path}/poll", {})
        assert (first["desk"], first["deskHere"]) == (DESK, False)
        anna = await connected(here.url, here["anna"])
        await eventually(lambda: poll(first), lambda found: found["deskHere"])
        for text in ("one", "two"):
            await call(here, "anna", "/api/messages", {"msg": text, "receiver": ann})
        second = await poll(first)
        assert [message["msg"] for message in second["changes"]["messages"]] == ["one", "two"]

        restored = await poll(second, databaseEpoch="another", readSeq=2)
        assert not restored["changes"]["complete"]
        one, two = (message["id"] for message in second["changes"]["messages"])
        assert second["changes"]["upToId"] == two
        assert (await poll(second, after=1, afterId=one))["changes"]["complete"]
        for position in ({"afterId": one}, {"after": 1, "afterId": two}, {"after": 3}):
            lost = (await poll(second, readSeq=2, **position))["changes"]
            assert (lost["contradicted"], lost["complete"]) == (True, False)
        withdrawn = await call(here, "anna", f"{path}/messages/2", {"act": "withdraw"})
        changes = (await poll(second, readSeq=1))["changes"]
        assert (changes["messages"], changes["edits"]) == ([], [withdrawn])
        (mark,) = await anna.wait_for(Key.READ)
        assert mark["data"] == {"conversation": ann, "seq": 1, "reader": ann}
        ahead = (await poll(second, since=2 * second["time"]))["changes"]
        assert (ahead["edits"], ahead["complete"]) == ([], False)

        await call(here, "anna", f"{path}/case", {"act": "block"})
        assert error_of(await request(here, "ann", f"{path}/poll", {})) == (403, "disabled")
        await anna.close()


async def test_a_poll_is_incomplete_if_too_much_was_missed(tmp_path):
    async with one_node(tmp_path, limits=GENEROUS) as node:
        url = f"{node.record.url}/api/conversations/zoe/poll"
        position = position_of(data_of(await ask(url, body={})))
        message = {"msg": "x" * MAX_MESSAGE_BYTES, "sender": "zoe"}
        for _ in range(5):
            data_of(await ask(f"{node.record.url}/api/messages", body=message))
        for after, is_complete in ((0, False), (4, True), (6, False)):
            changes = data_of(await ask(url, body=position | {"after": after}))["changes"]
            assert (changes["upTo"], changes["complete"]) == (5, is_complete)
        assert error_of(await ask(url, body={"after": -1})) == (400, "bad_json")


async def test_socket_check_fails_after_a_connection_limit(tmp_path, monkeypatch):
    monkeypatch.setattr(context, "RECENT_S", 3600)
    limits = msgspec.convert({"customer": {"connections_per_user": 2}}, Limits)
    async with world(tmp_path, {"limits": limits}) as here:
        url = f"{here.url}/api/socket-check"
        tabs = [await connected(here.url, here["ann"]) for _ in range(2)]
        assert data_of(await ask(url)) == "ready"
        address = await address_for(here.url, here["ann"])
        assert (await fetch(address.replace("ws", "http", 1), **UPGRADE)).code == 429
        assert error_of(await ask(url)) == (503, "busy")
        monkeypatch.setattr(context, "RECENT_S", 0)
        assert data_of(await ask(url)) == "ready"
        for tab in tabs:
            await tab.close()


async def test_socket_check_fails_while_the_node_drains(tmp_path):
    async with one_node(tmp_path) as node:
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(type(node.services.cluster), "state", NodeState.DRAINING)
            response = await ask(f"{node.record.url}/api/socket-check")
        assert error_of(response) == (503, "unavailable")
