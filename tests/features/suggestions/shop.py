"""A node with three replies."""

import contextlib

from tests.support.model import model_ready
from tests.tools.suggestions.desk import RestDesk
from tests.web.one_node import GENEROUS, one_node
from zmqchat.features.suggestions.suggester import Suggester

REPLIES = {
    "tracking": "You can follow your parcel with the tracking link in the e-mail that we sent you.",
    "invoice": "Hello {name}, you can download a copy of each **invoice** in your account.",
    "hours": "Our shop is open from 9 to 18, Monday to Saturday.",
}
ODD = "Does the quokka like carrots?"  # only an example can link it to a reply
MAIL = """Order 48213

Dear Sir or Madam,

I hope you are well. We have been customers for many years, and my husband still
talks about the armchair. Last spring we renovated the whole house, which took far
longer than planned. The garden is next. Our daughter has moved to Lisbon.

{}

Thank you very much.

Kind regards
Ann Berg
Our office is open Monday to Friday from 9 to 17. Have you seen our new opening hours?
"""


class SuggestingShop(RestDesk):
    """Also gives access to the node's components."""

    def __init__(self, node):
        super().__init__(node.record.url)
        self.component, self.store = node.services.component, node.services.store
        self.keys = {}

    async def examples(self, name):
        return (await self.call(f"replies/{self.keys[name]}/examples"))["examples"]

    async def vectors_in_memory(self):
        await self.component(Suggester).refresh()
        pages = (await self.component(Suggester).ranker()).index.pages
        return sum(len(page.vectors) for page in pages.values())


@contextlib.asynccontextmanager
async def open_shop(folder, **settings):
    async with one_node(folder, limits=GENEROUS, **settings) as node:
        shop = SuggestingShop(node)
        shop.keys = {one["name"]: one["key"] for one in await shop.call("replies")}
        for name, text in REPLIES.items():
            shop.keys[name] = shop.keys.get(name) or await shop.save(name, text)
        if "suggestions" in settings:
            await model_ready(node)
        yield shop
