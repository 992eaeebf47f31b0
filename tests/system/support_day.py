"""Agents and customers for a simulated day; they use only REST and WebSockets."""

import asyncio
import random

from tests.support.accounts import Person, address_for, ask, cookie_of, data_of, visitor
from tests.support.client import DESK, V1, V1Client
from zmqchat.protocol.client_events import Key, Role
from zmqchat.store.accounts import accounts, teams

DAY_S = 15
REACTION_S = 2


class Participant(V1Client):
    """A user who can connect repeatedly, each time to the node that the cluster suggests."""

    def __init__(self, url, person):
        super().__init__(person.user)
        self.url, self.person = url, person
        self.online = False

    async def connect(self):
        welcomes = len(self.of(Key.WELCOME))
        await self.open(await address_for(self.url, self.person), V1)
        await self.wait_for(Key.WELCOME, welcomes + 1)
        self.online = True

    async def lose_connection(self, seconds):
        self.online = False
        await self.drop()
        await asyncio.sleep(seconds)
        await self.connect()

    async def request(self, path, body=None):
        return await ask(f"{self.url}/api/{path}", self.person, body)


class Customer(Participant):
    """An anonymous visitor."""

    @classmethod
    async def arrive(cls, url):
        customer = cls(url, await visitor(url))
        await customer.connect()
        return customer

    async def ask_question(self, **route):
        sent = len(self.of(Key.ACK))
        message = {"msg": "help", "sender": self.user, "receiver": DESK, "clientId": f"q{sent}"}
        await self.send({"key": Key.MESSAGE, "data": message | {"route": route}})
        await self.wait_for(Key.ACK, sent + 1)


class Agent(Participant):
    """Answers and closes the cases that the cluster assigns to them."""

    def __init__(self, url, person, team):
        super().__init__(url, person)
        self.team = team
        self.cases = {}
        self._rng = random.Random(person.user)

    @classmethod
    async def hire(cls, admin, name, team):
        await admin.store.write(accounts.add_user, name, role=Role.AGENT, password=None)
        await admin.store.write(teams.set_member, team, name)
        link = await admin.store.write(accounts.create_link, name)
        response = await ask(f"{admin.url}/api/sign-in", body={"link": link})
        headers = {"Cookie": cookie_of(response), "X-XSRF-Token": data_of(response)["xsrf"]}
        return cls(admin.url, Person(name, headers), team)

    @property
    def own_cases(self):
        return [
            name
            for name, case in self.cases.items()
            if (case["assignee"], case["status"]) == (self.user, "open")
        ]

    async def connect(self):
        self.cases.clear()
        await super().connect()
        for row in data_of(await self.request("conversations?list=mine")):
            self._update(row)

    def on_event(self, event):
        super().on_event(event)
        if event["key"] == Key.CASE:
            self._update(event["data"])

    def _update(self, data):
        known = self.cases.get(data["conversation"])
        if known is None or known["version"] < data["case"]["version"]:
            self.cases[data["conversation"]] = data["case"]

    async def work(self, interruption, closing_time):
        """Work until closing time, with one interruption that outlasts the reaction time."""
        interrupt_after, handled = self._rng.randrange(1, 8), 0
        while not closing_time.is_set():
            await asyncio.sleep(self._rng.uniform(0.1, 0.6))
            for customer in self.own_cases[:1]:
                handled += 1
                if handled == interrupt_after:
                    await interruption(self, REACTION_S * 2.5)
                else:
                    await self._resolve(customer)

    async def fall_asleep(self, seconds):
        await asyncio.sleep(seconds)

    async def take_break(self, seconds):
        self.online = False
        data_of(await self.request("team", {"away": True}))
        await asyncio.sleep(seconds)
        data_of(await self.request("team", {"away": False}))
        self.online = True

    async def _resolve(self, customer):
        sent = len(self.of(Key.ACK))
        message = {"msg": "yes", "sender": DESK, "receiver": customer, "clientId": f"a{sent}"}
        await self.send({"key": Key.MESSAGE, "data": message})
        ack = (await self.wait_for(Key.ACK, sent + 1))[-1]["data"]
        body = {"act": "done", "seq": ack["seq"]}
        response = await self.request(f"conversations/{customer}/case", body)
        if response.code != 409:  # the customer may have written again
            self._update({"conversation": customer, **data_of(response)})
