"""Delivery guarantees despite lost frames, on real nodes and forwarders.

All tests share one cluster, and each starts by repairing it. ``scripts/promises`` measures the
delays; the limits here are many times larger.
"""

import asyncio
import contextlib
import functools
import re
import sqlite3
from collections.abc import Iterator

import pytest

from tests.support.client import Event, answer, until
from tests.support.commands import run_command
from tests.tools.faults.databases import SqliteFile
from tests.tools.faults.promises import (
    Measure,
    Timed,
    lost_at_the_end,
    lost_in_the_middle,
    never_published,
    one_forwarder_dies,
    pair,
    without_forwarders,
)
from tests.tools.faults.site import Site
from zmqchat.protocol.client_events import Key

pytestmark = pytest.mark.cluster

COPIES = 1000


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    """Two nodes, two forwarders."""
    folder = tmp_path_factory.mktemp("promises")
    database = SqliteFile(folder, small_disk=False)
    with Site(folder, database, nodes=2, lossy=True, shared=True) as site:
        yield site


@pytest.mark.parametrize(
    ("measure", "most_s"),
    [
        (lost_in_the_middle, 1.5),
        (lost_at_the_end, 4.0),
        (never_published, 30.0),
        (without_forwarders, 4.0),
    ],
)
async def test_lost_messages_are_read_from_the_database(
    site: Site, measure: Measure, most_s: float
) -> None:
    """They arrive in order, whether one frame, a node's whole queue or every frame is lost."""
    assert await measure(site) < most_s


async def test_trace_shows_a_lost_frame(site: Site) -> None:
    """Node n1 accepted the message, and n2 read it from the database."""
    await lost_in_the_middle(site)
    with contextlib.closing(sqlite3.connect(site.database.url[len("sqlite:///") :])) as database:
        query = "SELECT id FROM message WHERE msg LIKE '% lost' ORDER BY id DESC LIMIT 1"
        ((message,),) = database.execute(query)
    trace = run_command(site.cluster, "trace", f"{message:016x}")
    found = [re.split("  +", line.strip(), maxsplit=2) for line in trace.splitlines()]
    steps = [(node, text) for _, node, text in (row for row in found if len(row) == 3)]
    assert [text for node, text in steps if node == "n1"][:2] == [
        "received from its sender",
        "committed, and published to the other nodes",
    ]
    assert ("n2", "read from the database: its frame was lost") in steps
    assert any(node == "n2" and text.startswith("sent to n2-") for node, text in steps)


@pytest.mark.parametrize("victim", ["f1", "f2"])
async def test_one_forwarder_dies(site: Site, victim: str) -> None:
    """All messages in flight arrive through the other forwarder, in order."""
    await one_forwarder_dies(site, victim)


async def test_the_same_client_id_from_two_nodes_at_once(site: Site) -> None:
    """A thousand copies are one message, and every acknowledgement names it."""
    async with pair(site) as (phone, _desk):
        laptop = await Timed(phone.user).start(site.cluster.url_of["n2"])
        await asyncio.gather(
            *(
                client.say("the same", client_id="same")
                for _ in range(COPIES // 2)
                for client in (phone, laptop)
            )
        )
        acks: list[Event] = []
        for client in (phone, laptop):
            await until(
                f"{COPIES // 2} acknowledgements",
                functools.partial(_all_acknowledged, client),
                lambda: [len(client.of(Key.ACK)) for client in (phone, laptop)],
            )
            acks += [ack["data"] for ack in _acks(client)]
        assert len({(ack["id"], ack["seq"]) for ack in acks}) == 1
        assert sum(not ack["duplicate"] for ack in acks) == 1
        stored = await answer(f"{site.cluster.url_of['n2']}/chatMsg/getHistoryChat/{phone.user}")
        assert [row["id"] for row in stored["data"] if row["clientId"] == "same"] == [acks[0]["id"]]
        for client in (phone, laptop):
            await client.shows("the same")
            shown = [event["data"]["msg"] for event in client.of(Key.MESSAGE)]
            assert shown.count("the same") == 1
        await laptop.close()


def _acks(client: Timed) -> list[Event]:
    return [ack for ack in client.of(Key.ACK) if ack["data"]["clientId"] == "same"]


def _all_acknowledged(client: Timed) -> bool:
    return len(_acks(client)) == COPIES // 2
