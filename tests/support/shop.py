"""A node inside the test's event loop, as its staff and customers use it."""

from collections.abc import Mapping
from typing import Any

from tornado.httpclient import HTTPResponse

from tests.support.accounts import Person, ask, data_of
from tests.support.client import eventually
from zmqchat.running_node import RunningNode
from zmqchat.store.messages import conversations


class Shop:
    """Requests come from ``person``, unless ``who`` names one of ``people``."""

    def __init__(
        self, node: RunningNode, person: Person, people: Mapping[str, Person] | None = None
    ) -> None:
        self.node, self.person, self.people = node, person, people or {}
        self.url, self.services = node.record.url, node.services
        self.settings, self.store = node.services.settings, node.services.store

    async def ask(self, path: str, body: object = None, who: str = "") -> HTTPResponse:
        """GET a path, or POST to it if there is a body."""
        person = self.people[who] if who else self.person
        headers = {"X-XSRF-Token": person.xsrf} if person.xsrf else {}
        return await ask(self.url + path, person, body, **headers)

    async def call(self, path: str, body: object = None, who: str = "") -> Any:
        """Return the data of a request that must succeed."""
        return data_of(await self.ask(path, body, who))

    async def poll(self, path: str, expected: object = bool) -> Any:
        """GET a path until its data is as expected; see `eventually`."""
        return await eventually(lambda: self.call(path), expected)

    async def stored_messages(self, customer: str) -> Any:
        page = await self.store.read(conversations.read_page, customer, before=None, limit=999)
        return page.messages

    async def history(self, customer: str) -> Any:
        return await self.call(f"/chatMsg/getHistoryChat/{customer}")

    async def delivery(self, customer: str) -> Any:
        return await self.call(f"/api/conversations/{customer}/delivery")

    async def wait_for_states(self, customer: str, *expected: str) -> None:
        """Wait for the state of each answer, or the reason of its failure."""

        async def read() -> list[str]:
            states = (await self.delivery(customer))["states"]
            return [one["reason" if one["state"] == "failed" else "state"] for one in states]

        await eventually(read, list(expected))
