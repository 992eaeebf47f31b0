"""Letters and their programs, while the nodes of the last release are upgraded one by one."""

import asyncio
import functools
import itertools
import json
import re
import time
import uuid

import pytest
from tornado.simple_httpclient import HTTPStreamClosedError

from tests.compat.differences import differences
from tests.compat.letters import (
    ALL_RECIPIENTS,
    DRAFTS,
    HELD,
    SCHEDULED,
    await_mails,
    check_mails,
    send_draft,
    stop_reminders,
)
from tests.compat.staff import add_staff
from tests.compat.write_stores import restore
from tests.features.email.model.sink import Sink
from tests.store.stores import TempSqlite
from tests.support.accounts import address_for, ask, connected_at, data_of, sign_in
from tests.support.client import until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.releases import LAST, by_release
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.cluster, pytest.mark.long]

FILE = {"auth": {"mode": "accounts"}, "mail": {"internal": True}}
NEW = {"mailbox": "trade", "to": "zoe@home.example", "subject": "From a program", "msg": "Hello"}
DRAFT = {"version": "page.1", "replaces": [], "content": NEW | {"kind": "new"}}
TIMES_AND_IDS = re.compile(r"\d{4}-\d\d-\d\d[T ][\d:.]+|[0-9a-f]{16,}|(?<=\"id\":\")\w+")


class Agent:
    """The author of the letters, who chooses a node for each request."""

    def __init__(self, cluster, person):
        self._cluster = cluster
        self._person = person

    async def ask(self, node, path, body=None):
        xsrf = {"X-XSRF-Token": self._person.xsrf}
        return await ask(self._cluster.url_of[node] + path, self._person, body, **xsrf)

    async def call(self, node, path, body=None):
        return data_of(await self.ask(node, path, body))


async def run_program(agent, prefix, writing, acting):
    """Send two mails and cancel a third; return the responses without their times and ids."""
    later = NEW | {"deliverAt": int(time.time() + 3600) * 1000, "bcc": ["boss@home.example"]}
    requests = [
        (writing, "/api/letters", later | {"clientId": f"{prefix}a"}),
        (writing, "/api/letters", later | {"clientId": f"{prefix}b"}),
        (writing, "/api/letters", later | {"clientId": f"{prefix}c", "to": "zoe"}),
        (acting, f"{SCHEDULED}?after={prefix}", None),
        (acting, f"{SCHEDULED}/{prefix}a", {"act": "deliver"}),
        (acting, f"{SCHEDULED}/{prefix}a", {"act": "cancel"}),
        (acting, f"{SCHEDULED}/{prefix}b", {"act": "cancel"}),
        (writing, "/api/letters", later | {"clientId": f"{prefix}a"}),
        (writing, "/api/letters", later | {"clientId": f"{prefix}b"}),
        (acting, f"{SCHEDULED}?after={prefix}", None),
        (writing, "/api/mails", NEW | {"clientId": f"{prefix}d"}),
    ]
    responses = []
    for request in requests:
        for _ in ("first", "repeated"):
            response = await agent.ask(*request)
            text = TIMES_AND_IDS.sub("0", response.body.decode()).replace(prefix, "")
            body = json.loads(text) | {"status": response.code, "node": None}
            if body.get("reason") is None:  # giving a refusal a reason is an addition
                body.pop("reason", None)
            responses.append(body)
    return responses


async def check_drafts_reach_the_other_node(cluster, agent, conversation, writing, reading):
    url, path = cluster.url_of[reading], f"/api/drafts/{uuid.uuid4().hex}"
    person = await sign_in(url, "anna")
    desk = await connected_at(await address_for(url, person) + "&batch=1", person)
    content = {"kind": "answer", "conversation": conversation, "msg": "Soon"}
    await agent.call(writing, path, DRAFT | {"content": content})
    await agent.call(writing, f"{path}/discard", {"version": "page.2"})
    events = await desk.wait_for(Key.DRAFTS, 2)
    assert [len(one["data"]["drafts"]) for one in events] == [1, 0]
    await desk.close()


def upgrade(cluster, upgraded, node):
    cluster.stop(node)
    upgraded.add(node)
    cluster.start(node)


async def test_letters_arrive_whole_and_programs_get_the_same_responses(
    tmp_path, last_release, stored_files, garage_server
):
    restore(db := TempSqlite(tmp_path), LAST)
    # The mailbox is the only outside service here.
    db.run("DELETE FROM shop_setting WHERE section IN ('mail', 'sso', 'assist', 'orders')")
    db.run("DELETE FROM device")
    stop_reminders(db)
    upgraded = set()
    own_argv = by_release(last_release, upgraded, **garage_server.variables)
    cluster = ClusterProcesses(
        tmp_path, own_argv=own_argv, database=db.url, files=stored_files, **FILE
    )
    with Sink() as sink, cluster:
        anna = Agent(cluster, await sign_in(cluster.urls[0], "anna"))
        mailbox = {"enabled": True, "imap_server": None, "smtp_security": "none"}
        mailbox["smtp_server"] = f"127.0.0.1:{sink.port}"
        await anna.call("n1", "/api/settings/mailbox/trade", {"changes": mailbox})
        listed = await anna.call("n1", SCHEDULED)
        expected = await run_program(anna, "zz1", "n1", "n1")
        await await_mails(db, sink, 2)

        upgrade(cluster, upgraded, "n1")
        # The stored times for Undo are decades ahead, so a new node sends those letters now.
        chosen = [one for one in listed if not one["clientId"].startswith(("undo-", "pending-"))]
        overdue = len(listed) - len(chosen)
        await await_mails(db, sink, 2 + overdue)
        assert list(differences(chosen, await anna.call("n1", SCHEDULED))) == []
        assert list(differences(expected, await run_program(anna, "zz2", "n1", "n2"))) == []
        assert list(differences(expected, await run_program(anna, "zz3", "n2", "n1"))) == []
        await anna.call("n1", f"{SCHEDULED}/later-forward", {"act": "deliver"})
        await anna.call("n1", f"{SCHEDULED}/later-new", {"act": "deliver"})
        await anna.call("n2", f"{SCHEDULED}/later-answer", {"act": "deliver"})
        await await_mails(db, sink, 9 + overdue)
        customer = next(one["receiver"] for one in listed if one["clientId"] == HELD)
        await check_drafts_reach_the_other_node(cluster, anna, customer, "n1", "n2")
        await check_drafts_reach_the_other_node(cluster, anna, customer, "n2", "n1")
        for key, node in zip(DRAFTS, itertools.cycle(cluster.nodes)):
            await send_draft(functools.partial(anna.call, node), key)
        await await_mails(db, sink, 9 + overdue + len(DRAFTS))

        upgrade(cluster, upgraded, "n2")
        assert (await anna.call("n1", "/api/drafts/a", DRAFT))["state"] == "draft"
        assert list(differences(expected, await run_program(anna, "zz4", "n1", "n2"))) == []
        await check_drafts_reach_the_other_node(cluster, anna, customer, "n1", "n2")
        await anna.call("n2", f"{SCHEDULED}/{HELD}", {"act": "deliver"})
        db.run("UPDATE scheduled_message SET due_at = 1 WHERE letter IS NOT NULL")
        await await_mails(db, sink, 8 + len(ALL_RECIPIENTS))

        # After a rollback, an old node sends a new one's letter, which does not return as a draft.
        send = DRAFT | {"version": "page.2", "deliverAt": int(time.time() + 3600) * 1000}
        await anna.call("n1", "/api/drafts/a/send", send)
        cluster.stop("n2")
        upgraded.remove("n2")
        cluster.start("n2")
        await anna.call("n2", f"{SCHEDULED}/a", {"act": "deliver"})
        await await_mails(db, sink, 9 + len(ALL_RECIPIENTS))
        assert (await anna.call("n1", "/api/drafts/a"))["state"] == "sent"
    letters = [one for one in sink.sent if one.mail["Subject"] != NEW["subject"]]
    check_mails(letters, ALL_RECIPIENTS)
    assert len(sink.sent) - len(letters) == 9


class Typist:
    """Keeps saving a draft, and asks the nodes in turn. A running node must refuse nothing."""

    def __init__(self, cluster, person, stopping):
        self._cluster = cluster
        self._agent = Agent(cluster, person)
        self._nodes = itertools.cycle(cluster.nodes)
        self._stopping = stopping  # the processes that were told to stop
        self.saves = 0

    async def write(self, over):
        while not over.is_set():
            version, text = f"page.{self.saves + 1}", f"Text {self.saves + 1}"
            await self._call({"version": version, "content": {"kind": "new", "msg": text}})
            for _ in self._cluster.nodes:
                stored = await self._call()
                assert (stored["version"], stored["content"]["msg"]) == (version, text)
            self.saves += 1

    async def _call(self, body=None):
        while True:
            node = next(self._nodes)
            process = self._cluster.processes[node]
            try:
                response = await self._agent.ask(node, "/api/drafts/a", body)
            except ConnectionError, HTTPStreamClosedError:
                continue
            if response.code != 503 or process not in self._stopping:
                return data_of(response)


async def test_people_write_drafts_throughout_the_upgrade(tmp_path, unmigrated_db, last_release):
    upgraded, stopping, over = set(), [], asyncio.Event()
    options = {"own_argv": by_release(last_release, upgraded), "database": unmigrated_db.url}
    with ClusterProcesses(tmp_path, keep_ports=True, **options, **FILE) as cluster:
        people = await add_staff(last_release, cluster)
        typists = [Typist(cluster, person, stopping) for person in people.values()]

        async def await_saves():
            goals = {one: one.saves + 5 for one in typists}
            await until(
                "further saves",
                lambda: all(one.saves >= goal for one, goal in goals.items()),
                lambda: [one.saves for one in typists],
            )

        async with asyncio.TaskGroup() as group:
            for typist in typists:
                group.create_task(typist.write(over))
            for node in cluster.nodes:
                await await_saves()
                stopping.append(cluster.processes[node])
                await asyncio.to_thread(cluster.stop, node)
                await await_saves()
                upgraded.add(node)
                cluster.launch(node)
                await asyncio.to_thread(cluster.await_ready, node)
            await await_saves()
            over.set()
