"""A node that is connected to a mock service, and what its agents see."""

import asyncio
import contextlib

from tests.features.messengers.nodes import messenger_node
from tests.support.accounts import ask, data_of
from tests.support.processes import PATIENCE_S


@contextlib.asynccontextmanager
async def served(folder, mock, **account):
    """Connect the mock as an admin does: the node generates its secrets, and the mock gets them."""
    values = {**mock.options, **mock.secrets}
    async with messenger_node(
        folder, mock.kind, values, url=mock.url, id=mock.account, account=account
    ) as shop:
        mock.secrets |= shop.generated
        mock.nodes = lambda: [shop.url]
        yield shop


class OnlyConversation:
    """The conversation of a shop that has one customer."""

    def __init__(self, shop):
        self._shop = shop
        self._name = None

    async def messages(self):
        if not (found := await self._call("api/conversations")):
            return []
        [self._name] = [one["conversation"] for one in found]
        return await self._call(f"chatMsg/getHistoryChat/{self._name}")

    async def answer(self, text):
        await self._call("api/messages", {"receiver": self._name, "msg": text})

    async def shows(self, *expected):
        """Wait for exactly these texts and file names."""

        async def read():
            return [
                one["file"]["name"] if one.get("file") else one["msg"]
                for one in await self.messages()
            ]

        await _wait_for(read, list(expected))

    async def reports(self, *expected):
        """Wait for the state of each answer, or the reason of its failure."""

        async def read():
            reports = (await self._call(f"api/conversations/{self._name}/delivery"))["states"]
            reports.sort(key=lambda one: one["seq"])
            return [one["reason" if one["state"] == "failed" else "state"] for one in reports]

        await _wait_for(read, list(expected))

    async def _call(self, path, body=None):
        return data_of(await ask(f"{self._shop.url}/{path}", self._shop.person, body))


async def _wait_for(read, expected):
    deadline = asyncio.get_running_loop().time() + PATIENCE_S
    while (found := await read()) != expected:
        assert asyncio.get_running_loop().time() < deadline, (found, expected)
        await asyncio.sleep(0.05)
