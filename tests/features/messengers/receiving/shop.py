"""A node with a minimal messenger, whose service the test plays."""

import asyncio
import contextlib

import msgspec
from msgspec.structs import replace

from tests.features.messengers.nodes import MessengerAdmin, messenger_node
from tests.support.accounts import ask
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.messengers.interface.errors import OutageError, RejectedError
from zmqchat.features.messengers.interface.kinds import CheckOutcome, MessengerKind
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.features.messengers.interface.updates import (
    HookResult,
    NewMessage,
    OutsideFile,
    OutsideUser,
    Update,
)
from zmqchat.features.messengers.receiving.intake import MessengerIntake
from zmqchat.protocol.channels import Capabilities
from zmqchat.store.channels import addresses

ANN, BOB = OutsideUser("1", "Ann"), OutsideUser("2", "Bob")
CHANNEL = "messenger-shop"
ERRORS = {"gone": RejectedError, "down": OutageError, "bug": KeyError}


class Pigeon(Messenger):
    """Its webhook takes updates as JSON."""

    kind = MessengerKind(name="pigeon", title="Pigeon", icon="", fields=(), has_hook=True)
    capabilities = Capabilities()

    async def check(self):
        return CheckOutcome()

    async def send(self, part):
        return part.id

    async def read_hook(self, request):
        if request.headers.get("signature") != "right":
            raise Refused(ErrorCode.UNAUTHENTICATED, "wrong signature")
        updates = msgspec.json.decode(request.body or b"[]", type=list[Update])
        return HookResult(updates, request.query.get("echo", ""), self.kind.is_polled)


class Fast(Pigeon):
    """Its first download fails."""

    has_failed = False

    async def download(self, file, _):
        if file.reference in ERRORS:
            raise ERRORS[file.reference]("failed")
        if not self.has_failed:
            self.has_failed = True
            raise OutageError("the link has expired")
        return replace(file, content=b"42")


class Stalled(Fast):
    """The download of one file never ends."""

    async def download(self, file, max_bytes):
        if file.reference == "slow":
            await asyncio.Event().wait()
        return await super().download(file, max_bytes)


def says(text, user=ANN, **fields):
    """Return a message whose outside id is its text."""
    return NewMessage(user, text, text, **fields)


def text_file(name, content=None, size=0):
    return OutsideFile(name, f"{name}.txt", "text/plain", size, content)


class ReceivingShop(MessengerAdmin):
    """Hands over updates, and reads the conversations."""

    async def receive(self, *updates, position=None):
        intake = self.services.component(MessengerIntake)
        return await intake.receive(self.messenger, updates, position)

    async def hook(self, *updates, signature="right"):
        return await ask(self.hook_url, body=msgspec.to_builtins(updates), Signature=signature)

    async def address(self, user=ANN):
        return await self.store.read(addresses.find, CHANNEL, user.address)

    async def messages(self, user=ANN):
        known = await self.address(user)
        return await self.stored_messages(known.customer) if known else []

    async def texts(self, user=ANN):
        return [message.msg for message in await self.messages(user)]

    async def act(self, act, **fields):
        customer = (await self.address()).customer
        await self.call(f"/api/conversations/{customer}/case", {"act": act, **fields})


@contextlib.asynccontextmanager
async def open_shop(folder, kind=Pigeon, **file):
    async with messenger_node(folder, kind, **file) as shop:
        yield ReceivingShop(shop.node, shop.person)
