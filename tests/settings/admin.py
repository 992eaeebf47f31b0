"""An admin who changes settings over REST, on nodes inside the test's event loop."""

import contextlib
import json

from tests.support.accounts import Person, ask, cookie_of, data_of, error_of
from tests.support.client import DESK
from tests.support.shop import Shop
from tests.web.one_node import GENEROUS, one_node
from zmqchat.config import Auth
from zmqchat.store.accounts import accounts


class Admin(Shop):
    """Cards are written as in URLs: ``site/shop``, ``mail/-``."""

    async def post(self, path, **body):
        return await self.ask(f"/api/settings/{path}", body)

    async def change(self, card, changes):
        return data_of(await self.post(card, changes=changes))

    async def secret(self, card, **body):
        return data_of(await self.post(f"{card}/secret", **body)).get("secret")

    async def cards(self):
        cards = (await self.call("/api/settings"))["cards"]
        return {f"{card['section']}/{card['item']}": card for card in cards}

    async def problems(self, path, **body):
        """Return the reason for each rejected path."""
        response = await self.post(path, **body)
        assert error_of(response) == (400, "invalid_setting")
        return {one["path"]: one["reason"] for one in json.loads(response.body)["data"]["problems"]}


@contextlib.asynccontextmanager
async def admin_node(folder, **file):
    async with one_node(folder, **{"auth": Auth(), "limits": GENEROUS, **file}) as node:
        link = await node.services.store.write(accounts.create_link, DESK)
        response = await ask(f"{node.record.url}/api/sign-in", body={"link": link})
        headers = {"Cookie": cookie_of(response), "X-XSRF-Token": data_of(response)["xsrf"]}
        yield Admin(node, Person(DESK, headers))
