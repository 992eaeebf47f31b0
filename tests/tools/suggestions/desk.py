"""Uses suggestions over REST, on a node in open mode."""

import secrets

from tests.support.accounts import ask, data_of
from tests.support.client import DESK


class RestDesk:
    """Acts as the desk, and as its customers."""

    def __init__(self, url: str) -> None:
        self.url = url

    async def call(self, path: str, **body):
        return data_of(await ask(f"{self.url}/api/{path}", body=body or None))

    async def save(self, name: str, text: str, **fields) -> str:
        return (await self.call("replies", name=name, texts={"en": text}, **fields))["key"]

    async def receive(self, *texts: str, customer: str = "") -> str:
        """Send messages as a customer, by default a new one; return the customer's name."""
        customer = customer or f"c{secrets.token_hex(6)}"
        for text in texts:
            await self.call("messages", sender=customer, receiver=DESK, msg=text)
        return customer

    async def answer(self, customer: str, text: str) -> None:
        await self.call("messages", sender=DESK, receiver=customer, msg=text)

    async def suggested(self, customer: str) -> list[str]:
        return [one["name"] for one in await self.call(f"conversations/{customer}/suggestions")]

    async def ask(self, *texts: str) -> list[str]:
        return await self.suggested(await self.receive(*texts))

    async def teach(self, text: str, name: str | None) -> str:
        customer, act = await self.receive(text), "used" if name else "none"
        await self.call(f"conversations/{customer}/suggestions", act=act, name=name)
        return customer
