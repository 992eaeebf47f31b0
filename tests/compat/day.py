"""A shop's day on any release, through public interfaces. Its clock moves only between requests."""

import contextlib
import datetime
import json
import os
import re
import sys
from pathlib import Path

from tornado.httpclient import AsyncHTTPClient

from tests.compat.staff import add_staff
from tests.support.accounts import ask, bearer, data_of, visitor
from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import PATIENCE_S, ZMQCHAT
from tests.support.releases import run

START_S = int(datetime.datetime(2026, 12, 22, 9, tzinfo=datetime.UTC).timestamp())
STOPPED_CLOCK = str(Path(__file__).with_name("stopped_clock.py"))
RANDOM_ID = re.compile(r"[0-9a-f]{32,}")
FILE = {
    "auth": {"mode": "accounts", "sites": [{"name": "shop", "origins": ["https://shop.example"]}]},
    "teams": [{"id": "sales", "name": "Sales"}],
    "mailboxes": [{"id": "trade", "address": "trade@shop.example", "conversation_per": "thread"}],
}


class Day:
    """Paths and responses have a customer's first name instead of her random account."""

    def __init__(self, url, clock):
        self.url = url
        self.people = {}
        self.customers = {}  # accounts by first name
        self.responses = {}  # of every change
        self._clock = clock

    def wait(self, seconds):
        now_s = self._clock.stat().st_mtime + seconds
        os.utime(self._clock, (now_s, now_s))

    async def _request(self, who, path, body):
        person = self.people[who]
        return await ask(self.url + path, person, body, **{"X-XSRF-Token": person.xsrf})

    async def ask(self, who, path, body=None):
        path = "/".join(self.customers.get(part, part) for part in path.split("/"))
        response = await self._request(who, path, body)
        text = response.body.decode().replace(self.url, "")
        for name, account in self.customers.items():
            text = text.replace(account, name)
        return json.loads(RANDOM_ID.sub("random", text)) | {"status": response.code}

    async def post(self, who, path, status=200, **body):
        self.wait(7 + len(self.responses))  # unequal steps tell a median from a mean
        response = await self.ask(who, path, body)
        assert response["status"] == status, (path, response)
        self.responses[f"{len(self.responses)}: {path}"] = response

    async def add_visitor(self, name):
        self.people[name] = await visitor(self.url, name.title())
        self.customers[name] = self.people[name].user

    async def write(self, customer, text, **fields):
        if customer not in self.people:
            await self.add_visitor(customer)
        await self.post(customer, "/api/messages", msg=text, **fields)

    async def answer(self, who, customer, text, **fields):
        await self.post(who, "/api/messages", receiver=self.customers[customer], msg=text, **fields)

    async def act(self, who, customer, act, **fields):
        await self.post(who, f"/api/conversations/{customer}/case", act=act, **fields)

    async def add_token(self, name, *scopes, **fields):
        body = {"name": name, "scopes": scopes, **fields}
        created = data_of(await self._request("root", "/api/tokens", body))
        self.people[name] = bearer(created["user"], created["token"])

    async def receive_mail(self, customer, text, *headers, subject="Hi"):
        headers += (f"From: {customer}@home.example", "To: trade@shop.example")
        self.wait(30)
        token = data_of(await self._request("root", "/api/mailboxes/trade/token", {}))["token"]
        await AsyncHTTPClient().fetch(
            f"{self.url}/api/mailboxes/trade/mail",
            method="POST",
            headers={"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"},
            body="\n".join([*headers, f"Subject: {subject}", "", text]),
            request_timeout=PATIENCE_S,
        )
        listed = (await self.ask("root", "/api/conversations?list=all"))["data"]
        (account,) = {one["conversation"] for one in listed} - self.customers.keys()
        self.customers[customer] = account


@contextlib.asynccontextmanager
async def day_on(source, folder):
    """Run a node of the package in ``source``, with the admin root, the agent anna and a bot."""
    folder.mkdir()
    clock = folder / "clock"
    clock.touch()
    os.utime(clock, (START_S, START_S))
    program = (STOPPED_CLOCK, str(clock))

    def own_argv(_name, argv):
        return ("env", f"--chdir={source}", sys.executable, *program, *argv[len(ZMQCHAT) :])

    with ClusterProcesses(folder, nodes=1, own_argv=own_argv, **FILE) as cluster:
        day = Day(cluster.urls[0], clock)
        day.people = await add_staff(source, cluster, program)
        token = run(source, *program, "token", "create", "bot", f"--config={cluster.config_file}")
        day.people["bot"] = bearer("bot", token.strip())
        yield day
