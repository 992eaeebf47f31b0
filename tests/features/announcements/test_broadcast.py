"""Announcements to all connected users, on two nodes."""

from pathlib import Path

from tests.chat.two_nodes import Client, two_nodes
from tests.support.client import DESK, until
from tests.support.jobs import keep_running
from zmqchat.features.announcements import queries as announcements
from zmqchat.features.announcements.broadcast import Announcements
from zmqchat.protocol.client_events import Key, Recipients


def received(client: Client) -> list[str]:
    """The announcements that a session received."""
    return [one["data"]["msg"] for one in client.events if one["key"] == Key.ANNOUNCEMENT]


async def test_audience_gets_announcement_once(tmp_path: Path) -> None:
    """Also without the mesh; legacy clients get it as a message from the desk."""
    keep_running("check for announcements")
    async with two_nodes(tmp_path) as (here, there, network):
        await here.store.write(announcements.add, "before", Recipients.ALL)
        sender, receiver = (Announcements(n.store, n.hub, n.polls, DESK) for n in (here, there))
        for node, component in ((here, sender), (there, receiver)):
            await component.start()
            node.repeat(component.recheck)
        customers = [await here.enter("u1"), await there.enter("u1"), await there.enter("u2")]
        original, desk = await there.enter("u3", v1=False), await there.enter(DESK)
        await sender.send("one", Recipients.CUSTOMERS, by="root")
        network.cut(1, 2)
        await sender.send("two", Recipients.AGENTS, by="root")
        await sender.send("three", Recipients.ALL, by="root")
        await until(
            "all to be told",
            lambda: (
                [received(one) for one in (*customers, desk)]
                == [["one", "three"]] * 3 + [["two", "three"]]
            ),
            lambda: [received(one) for one in (*customers, desk)],
        )
        await original.shows(["one", "three"])
        assert {one["data"]["sender"] for one in original.events} == {DESK}
