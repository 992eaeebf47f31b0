"""A messenger that exists only in these tests, and a local server for it."""

import asyncio
import contextlib
import json

from tests.features.messengers.nodes import messenger_node
from tests.support.accounts import error_of
from zmqchat.features.messengers.interface.kinds import CheckOutcome, MessengerKind, SetupField
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.protocol.channels import Capabilities

TOKEN = "7:feathers-and-seeds"


class Pigeon(Messenger):
    """Its test raises ``error``, if that is set."""

    kind = MessengerKind(
        name="pigeon",
        title="Pigeon",
        icon="",
        keeps_messages_s=3600,
        sends_automatic=False,
        fields=(
            SetupField("token", pattern=r"\d+:.+", is_secret=True),
            SetupField("ring", is_secret=True, random_chars=24, prefix="r_"),
            SetupField("loft", "url", default=""),
            SetupField("grams", "number", maximum=75, default="10"),
            SetupField("homing", "switch", default="true"),
        ),
    )
    capabilities = Capabilities()
    error = None

    @classmethod
    def identify(cls, values):
        return values["token"].partition(":")[0]

    async def check(self):
        if self.error:
            raise self.error
        return CheckOutcome("Greta's\nloft", "https://pigeon.invalid/greta")

    async def send(self, part):
        return part.id


def pigeon_node(folder, **options):
    return messenger_node(folder, Pigeon, {"token": TOKEN}, **options)


async def problems(shop, path="/shop", **body):
    response = await shop.request(path, body)
    assert error_of(response) == (400, "invalid_setting")
    assert b"feathers" not in response.body
    return {one["path"]: one["reason"] for one in json.loads(response.body)["data"]["problems"]}


@contextlib.asynccontextmanager
async def loft():
    """Yield the URL of a server that answers every request, except those for /hang-up."""

    async def answer(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(asyncio.IncompleteReadError):
            if b"/hang-up" not in await reader.readuntil(b"\r\n\r\n"):
                writer.write(
                    b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 3\r\n\r\ncoo"
                )

    async with await asyncio.start_server(answer, "127.0.0.1", 0) as server:
        yield f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"
