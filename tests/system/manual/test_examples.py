"""Runs the programs of docs/developers/examples.md, each with the scopes in its docstring."""

import asyncio
import contextlib
import os
import re
import sqlite3
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.accounts import ANONYMOUS, ask
from tests.support.client import eventually, until
from tests.support.ports import free_ports
from tests.support.processes import Process
from tests.support.scoped_tokens import scoped
from tests.support.shop import Shop
from tests.support.waits import StoredWait, store_waits
from tests.system.manual.issue_tracker import issue_tracker
from tests.web.one_node import GENEROUS
from tests.web.world import world
from zmqchat.config import Webhook
from zmqchat.config.sections.teams import TeamConfig

pytestmark = pytest.mark.long

DOCS = Path(__file__).parents[3] / "docs"
SECRET = "w" * 32


class ExampleShop(Shop):
    """A node, and an example program with its token."""

    def __init__(self, here, folder, program, port, token):
        super().__init__(here.node, here["root"], here.everybody)
        self.folder, self.program, self.port = folder, program, port
        self.env = {"ZMQCHAT_URL": here.url, "ZMQCHAT_TOKEN": token, "WEBHOOK_SECRET": SECRET}

    def start(self, *args):
        argv = [sys.executable, "-B", str(self.program), *args]
        return Process(self.folder / f"{args[0]}.log", argv, env=self.env, cwd=self.folder)

    async def run(self, *args, exit_code=0):
        with self.start(*args) as process:
            assert await asyncio.to_thread(process.wait) == exit_code, process.output
        return process.output

    async def write(self, who, text):
        return (await self.call("/api/messages", {"msg": text}, who))["message"]["conversation"]

    async def act(self, customer, act):
        await self.call(f"/api/conversations/{customer}/case", {"act": act, "seq": 1}, "anna")

    async def cases(self):
        return {row["conversation"]: row["case"] for row in await self.call("/api/conversations")}


@contextlib.asynccontextmanager
async def open_shop(folder, name, *events):
    (port,) = free_ports(1)
    secret_file = folder / "webhook.secret"
    secret_file.write_text(SECRET)
    settings = {"limits": GENEROUS, "teams": [TeamConfig("billing", "Billing")]}
    if events:
        options = {"secret_file": str(secret_file), "events": list(events), "internal": True}
        settings["webhooks"] = [Webhook(url=f"http://127.0.0.1:{port}", **options)]
    program = DOCS / f"{name}.py"
    async with world(folder, settings) as here:
        bot = await scoped(here.node, name, *re.findall(r"--scope (\w+)", program.read_text()))
        token = bot.headers["Authorization"].removeprefix("Bearer ")
        yield ExampleShop(here, folder, program, str(port), token)


async def wait_for_events(process, count):
    await until(
        "the events", lambda: process.output.count('" 204') >= count, lambda: process.output
    )


async def test_triage_of_late_events_changes_only_the_unattended_case(tmp_path):
    async with open_shop(tmp_path, "triage", "message") as shop:
        await shop.act(await shop.write("ann", "A chargeback!"), "done")
        await shop.act(await shop.write("ben", "A chargeback!"), "take")
        for _ in range(2):
            await shop.write("carl", "A Chargeback!")
        before = await shop.cases()
        with shop.start(shop.port) as triage:
            await wait_for_events(triage, 4)
            assert (await ask(f"http://127.0.0.1:{shop.port}", ANONYMOUS, {"a": 1})).code == 401
        after = await shop.cases()
        case = after.pop("carl")
        assert (case["team"], case["urgent"], len(case["labels"])) == ("billing", True, 1)
        assert case["waitingSince"] == before.pop("carl")["waitingSince"]
        assert after == before
        entries = await shop.call("/api/conversations/carl/entries")
        assert [entry["kind"] for entry in entries] == ["give", "urgent"]


async def test_warehouse_learns_of_messages_withdrawals_and_erasures(tmp_path):
    def count(text=""):
        with contextlib.closing(sqlite3.connect(tmp_path / "warehouse.db")) as database:
            return sum(
                text in row[0] for row in database.execute("SELECT transcript FROM conversation")
            )

    async with open_shop(tmp_path, "warehouse", "edited", "customer") as shop:
        await shop.write("carl", "My PIN")
        for number in range(100):  # beyond one page
            await shop.call("/api/messages", {"receiver": f"shop:{number}", "msg": "Hi"}, "faq")
        await shop.run("sync")
        assert (count(), count("My PIN")) == (101, 1)
        assert (tmp_path / "warehouse.db").stat().st_mode & 0o077 == 0
        with shop.start("listen", shop.port) as listener:
            await shop.call("/api/conversations/carl/messages/1", {"act": "withdraw"}, "carl")
            await wait_for_events(listener, 1)
        assert (count(), count("My PIN")) == (101, 0)
        ann = await shop.write("ann", "My tent")
        await shop.run("sync")
        assert count("My tent") == 1
        assert (await shop.cases())[ann]["waitingSince"]
        path = f"/api/customers/{ann}/erasure"
        await eventually(lambda: shop.call(path, {"confirm": "erase"}), lambda one: one["done"])
        await shop.run("prune")
        assert (count(), count("My tent")) == (101, 0)


async def test_warehouse_copies_conversations_with_an_old_time_at_night(tmp_path):
    async with open_shop(tmp_path, "warehouse") as shop:
        await shop.write("carl", "Hello?")
        await shop.run("sync")
        ann = await shop.write("ann", "My tent")
        with contextlib.closing(sqlite3.connect(tmp_path / "chat.db")) as database, database:
            sql = "UPDATE conversation SET updated_at = 1000 WHERE customer = ?"  # as if imported
            database.execute(sql, [ann])
        await shop.run("prune")
        with contextlib.closing(sqlite3.connect(tmp_path / "warehouse.db")) as database:
            assert set(database.execute("SELECT name FROM conversation")) == {("carl",), (ann,)}


@pytest.mark.parametrize("lead_ms", [8 * 3600_000, 1000 * 86_400_000])
async def test_warehouse_misses_nothing_after_a_set_back(tmp_path, lead_ms):
    async with open_shop(tmp_path, "warehouse") as shop:
        await shop.write("carl", "Hello?")
        with contextlib.closing(sqlite3.connect(tmp_path / "chat.db")) as database, database:
            database.execute("UPDATE conversation SET updated_at = updated_at + ?", [lead_ms])
        await shop.run("sync")
        await shop.write("carl", "My PIN")  # its `updatedAt` stands still
        await shop.write("ann", "My tent")
        await shop.run("sync")
        with contextlib.closing(sqlite3.connect(tmp_path / "warehouse.db")) as database:
            copies = str(database.execute("SELECT transcript FROM conversation").fetchall())
        assert "My PIN" in copies
        assert "My tent" in copies


async def test_a_label_opens_one_issue_and_its_reporters_hear_of_the_fix_once(tmp_path):
    async def label(customer, name, change="add"):
        one = await shop.call("/api/labels", {"name": name})
        await shop.call(f"/api/conversations/{customer}/labels", {change: [one["id"]]}, "anna")

    async def count_notices():
        names = await shop.cases()
        return {
            name: sum(one.interim for one in await shop.stored_messages(name)) for name in names
        }

    async with open_shop(tmp_path, "tracker", "case") as shop, issue_tracker() as tracker:
        shop.env |= tracker.variables
        ann, ben, carl = [
            await shop.write(who, "The export fails.") for who in ("ann", "ben", "carl")
        ]
        for customer in (ann, ben, carl):
            await label(customer, "BUG-Export")
        await label(ann, "Returns")
        await shop.act(ann, "done")
        await shop.write("ann", "Any news?")  # a new topic, before the program has heard of any
        tracker.lost_responses = 1
        with shop.start("listen", shop.port) as listener:
            await wait_for_events(listener, 5)
            await label(carl, "BUG-Export", "remove")
            await label(carl, "BUG-Import")
            await wait_for_events(listener, 7)
        export, other = tracker.issues
        assert (export["title"], other["title"]) == ("BUG-Export", "BUG-Import")
        assert "export fails" not in str(tracker.issues)
        other |= {"state": "closed", "state_reason": "not_planned"}
        await shop.run("notify")
        assert await count_notices() == {ann: 0, ben: 0, carl: 0}

        export |= {"state": "closed", "state_reason": "completed"}
        waiting_since = (await shop.cases())[ann]["waitingSince"]
        unnotified = (tmp_path / "tracker.db").read_bytes()
        assert (await shop.run("notify")).count("notified") == 2
        assert await shop.run("notify") == ""
        (tmp_path / "tracker.db").write_bytes(unnotified)  # as after a crash
        path = f"/api/customers/{ben}/erasure"
        await eventually(lambda: shop.call(path, {"confirm": "erase"}), lambda one: one["done"])
        assert f"skipped {ben}" in await shop.run("notify")
        assert await count_notices() == {ann: 1, carl: 0}
        assert (await shop.cases())[ann]["waitingSince"] == waiting_since
        assert ben.encode() not in (tmp_path / "tracker.db").read_bytes()
        shop.env["TRACKER_TOKEN"] = "revoked"
        assert "issue 2: HTTP Error 401" in await shop.run("notify", exit_code=1)


async def test_a_reporter_is_tried_again_only_if_the_cause_can_pass(tmp_path):
    async with open_shop(tmp_path, "tracker", "case") as shop, issue_tracker() as tracker:
        shop.env |= tracker.variables
        mail = "v-email-0000000000000001"  # without an address
        await shop.store.write(store_waits, [StoredWait(mail, 1000, 1000)])
        junk = await shop.write("ann", "Cheap pills")
        label = await shop.call("/api/labels", {"name": "BUG-Export"})
        for customer in (mail, junk):
            await shop.call(f"/api/conversations/{customer}/labels", {"add": [label["id"]]})
        with shop.start("listen", shop.port) as listener:
            await wait_for_events(listener, 2)
        spam = {"act": "block", "spam": True, "seq": 1}
        await shop.call(f"/api/conversations/{junk}/case", spam)
        tracker.issues[0] |= {"state": "closed", "state_reason": "completed"}
        assert f"skipped {junk}: spam" in await shop.run("notify")
        assert await shop.run("notify") == f"skipped {mail}: no_recipient\n"


async def test_a_successor_gets_the_waiting_customer(tmp_path):
    async with open_shop(tmp_path, "staff") as shop:
        await shop.act(await shop.write("carl", "Hello?"), "take")
        since = (await shop.cases())["carl"]["waitingSince"]
        join = ("join", "cara", "Cara Diaz", "cara@example.com", "billing")
        assert "unknown team 'biling'" in await shop.run(*join, "biling", exit_code=1)
        assert "cara" not in {one["user"] for one in await shop.call("/api/team/accounts")}
        assert "/sign-in#link=" in await shop.run(*join)
        assert "already has an account\ncara is a member of billing" in await shop.run(*join)
        assert "cara" in str((await shop.call("/api/teams"))["teams"])
        assert "unknown account" in await shop.run("leave", "ana", "cara", exit_code=1)
        assert "can still sign in" in await shop.run("leave", "anna", "cara", "benn", exit_code=1)
        assert (await shop.cases())["carl"]["assignee"] == "anna"
        assert "handed over: 1" in await shop.run("leave", "anna", "cara")
        assert "already disabled" in await shop.run("leave", "anna", "cara")
        case = (await shop.cases())["carl"]
        assert (case["assignee"], case["waitingSince"]) == ("cara", since)
        assert (await shop.ask("/api/conversations", who="anna")).code in (401, 403)
        assert "disabled cara" in await shop.run("leave", "cara")
        assert "already exists" in await shop.run(*join, exit_code=1)


@pytest.mark.parametrize(
    ("command", "variables", "error"),
    [
        ("warehouse.py sync", {"ZMQCHAT_URL": ""}, "ZMQCHAT_URL: expected"),
        ("warehouse.py listen 9002", {}, "WEBHOOK_SECRET is empty"),
        ("staff.py leave cara", {"ZMQCHAT_TOKEN": ""}, "ZMQCHAT_TOKEN: expected"),
        ("tracker.py notify", {"TRACKER_URL": ""}, "TRACKER_URL: expected"),
        ("triage.py 90001", {}, "expected a port"),
        ("bot.py faq.token", {}, "An example bot"),
        ("bridge.py http:// app /dev/null 9000", {}, "/dev/null: expected YAML"),
    ],
)
def test_a_wrong_argument_is_explained_and_creates_nothing(tmp_path, command, variables, error):
    program, *arguments = command.split()
    argv = [sys.executable, "-B", DOCS / program, *arguments]
    env = os.environ | {"ZMQCHAT_URL": "http://", "ZMQCHAT_TOKEN": "t", "WEBHOOK_SECRET": ""}
    options = {"env": env | variables, "cwd": tmp_path, "capture_output": True, "text": True}
    result = subprocess.run(argv, check=False, **options)
    assert result.returncode == 1
    assert result.stderr.startswith(error)
    assert not list(tmp_path.glob("*.db"))
