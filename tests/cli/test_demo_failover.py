"""The buttons and measurements of the demo's first page, without a browser."""

import asyncio
import re
import sys
from subprocess import PIPE

import pytest
from aiohttp import ClientSession

from tests.support.linux import require_linux
from tests.support.processes import PATIENCE_S, thread_states
from zmqchat.cli.demo_cluster import running_demo
from zmqchat.demo.failover import freezing
from zmqchat.demo.failover.traffic import Arrival, Tally, tally
from zmqchat.demo.shop.api import ShopApi
from zmqchat.demo.shop.content import ADMIN


class Visitor:
    """Sends the requests of the page."""

    def __init__(self, demo, session):
        self._demo = demo
        self._session = session

    async def press(self, path, *, method="POST", headers=None):
        headers = {"Origin": self._demo.website} if headers is None else headers
        url = f"{self._demo.website}/failover/nodes/{path}"
        async with self._session.request(method, url, headers=headers) as response:
            return response.status, await response.text()

    async def read_state(self):
        """Wait for the end of the action, and return the nodes' states and the measurements."""
        await asyncio.wait_for(self._demo.failover.idle.wait(), PATIENCE_S)
        async with self._session.get(f"{self._demo.website}/failover/state") as response:
            state = await response.json()
        return {node["name"]: node["state"] for node in state["nodes"]}, state["outage"]

    async def read_frame_policy(self, url):
        async with self._session.get(url) as response:
            policy = response.headers["Content-Security-Policy"]
            return re.search("frame-ancestors ([^;]*)", policy)[1]


@pytest.mark.long
@pytest.mark.cluster
async def test_only_the_page_kills_a_node_and_never_the_last_one(tmp_path):
    require_linux()
    lines = []
    async with running_demo(tmp_path, lines.append) as demo, ClientSession() as session:
        visitor = Visitor(demo, session)
        host, port = demo.failover.nodes["n1"].address
        assert await visitor.read_frame_policy(f"http://{host}:{port}/desk") == "'none'"
        assert await visitor.read_frame_policy(f"{demo.chat}/desk") == demo.website
        assert await visitor.read_frame_policy(f"{demo.website}/failover") == "'none'"

        for action in ("n1/kill", "n1/restart", "n1/freeze", "n1/thaw"):
            assert (await visitor.press(action, headers={}))[0] == 403
            for origin in ("null", "http://other.example", demo.chat, f"{demo.website}0"):
                assert (await visitor.press(action, headers={"Origin": origin}))[0] == 403
            assert (await visitor.press(action, method="GET"))[0] == 405
        for action in ("n3/kill", "N1/kill", "1/kill", "n3/restart", "n1/stop"):
            assert (await visitor.press(action))[0] == 404
        assert await visitor.press("n1/restart") == (409, "n1 is running, not killed.")
        assert await visitor.press("n1/thaw") == (409, "n1 is running, not frozen.")
        assert await visitor.read_state() == ({"n1": "running", "n2": "running"}, None)

        answers = await asyncio.gather(visitor.press("n1/kill"), visitor.press("n2/kill"))
        assert sorted(answers) == [(202, ""), (409, "The previous action has not finished.")]
        killed, survivor = ("n1", "n2") if answers[0][0] == 202 else ("n2", "n1")
        states, outage = await visitor.read_state()
        assert states == {killed: "killed", survivor: "running"}
        assert f"{killed} was killed by SIGKILL. Keep writing: {survivor} takes over." in lines
        assert (outage["survivor"], len(outage["peers"]), outage["moved"]) == (survivor, 2, 2)
        assert outage["takeover_s"] > 0
        assert outage["messages"].pop("slowest_s") > 0
        assert outage["messages"] == {"sent": 10, "arrived": 10, "duplicates": 0, "in_order": True}

        last = f"{survivor} is the last running node."
        assert await visitor.press(f"{survivor}/kill") == (409, last)
        assert await visitor.press(f"{survivor}/freeze") == (409, last)
        assert await visitor.press(f"{killed}/kill") == (409, f"{killed} is not running.")
        answers = await asyncio.gather(*(visitor.press(f"{killed}/restart") for _ in range(2)))
        assert sorted(status for status, _ in answers) == [202, 409]
        states, outage = await visitor.read_state()
        assert states == {"n1": "running", "n2": "running"}
        assert outage["restart_s"] > 0

        # A visitor may block the customer at the desk. The button still works, and invents nothing.
        api = ShopApi(session, demo.chat)
        await api.sign_in(ADMIN, demo.shop.password)
        await api.post("conversations/alder:alex.morgan/case", act="block")
        assert (await visitor.press("n1/kill"))[0] == 202
        states, outage = await visitor.read_state()
        assert states == {"n1": "killed", "n2": "running"}
        assert outage["problem"].startswith("No test messages were sent: ")
        assert outage["messages"] is None


WRITER = """
import sqlite3, sys
database = sqlite3.connect(sys.argv[1])
database.execute("PRAGMA journal_mode = WAL")
for statement in sys.stdin:
    database.execute(statement)
    print(flush=True)
"""


async def test_a_process_is_not_frozen_while_it_locks_the_database(tmp_path, monkeypatch):
    require_linux()
    monkeypatch.setattr(freezing, "_LOCK_TIMEOUT_S", 0)
    monkeypatch.setattr(freezing, "_PAUSE_S", 0)
    database = tmp_path / "chat.db"
    argv = (sys.executable, "-c", WRITER, database)
    writer = await asyncio.create_subprocess_exec(*argv, stdin=PIPE, stdout=PIPE)
    try:
        for statement, is_frozen in ((b"BEGIN IMMEDIATE\n", False), (b"COMMIT\n", True)):
            writer.stdin.write(statement)
            assert await asyncio.wait_for(writer.stdout.readline(), PATIENCE_S)
            assert await freezing.freeze_process(writer.pid, database) == is_frozen
            assert (thread_states(writer.pid) == "T") == is_frozen
    finally:
        writer.kill()
        await writer.communicate()


@pytest.mark.parametrize(
    ("received", "expected"),
    [
        ("abc", Tally(3, 3, 0, True, 10)),
        ("axbc", Tally(3, 3, 0, True, 11)),  # a person has written x
        ("ac", Tally(3, 2, 0, True, 10)),
        ("abcc", Tally(3, 3, 1, True, 10)),
        ("acb", Tally(3, 3, 0, False, 11)),
        ("", Tally(3, 0, 0, True, 0)),
    ],
)
def test_lost_duplicated_and_reordered_messages_are_counted(received, expected):
    arrivals = [Arrival(text, time) for time, text in enumerate(received, 10)]
    assert tally({"a": 0, "b": 1, "c": 2}, arrivals) == expected
