"""A node on which every REST operation has a caller who is allowed to use it."""

import contextlib
from collections.abc import AsyncIterator
from pathlib import Path
from typing import NamedTuple

from tests.features.messengers.nodes import MessengerAdmin
from tests.support.accounts import Person, ask, bearer, data_of, visitor
from tests.support.messengers.api import MockBridge
from tests.support.messengers.whatsapp import MockWhatsApp
from tests.web.example_requests import sample_path
from tests.web.one_node import GENEROUS
from tests.web.world import World, world
from zmqchat.web.rest.operations import PARAMETER, Only, Operation

# These refuse the sample path before they read the body.
PATHS = {
    "postSenderRules": "/api/mailboxes/support/sender-rules",
    "postSettingsSecret": "/api/settings/site/wool/secret",
}


class Target(NamedTuple):
    """Where to send an operation's requests, as whom, and about which customer."""

    path: str
    caller: Person
    customer: str


class Callers(NamedTuple):
    """Each of ``programs`` has the name of its mailbox or messenger account."""

    here: World
    programs: dict[Only, Person]

    async def find_target(self, operation: Operation) -> Target:
        """Each POST has its own customer, since some block or erase theirs."""
        here, customer = self.here, self.here["ann"]
        if operation.method == "POST":
            customer = await visitor(here.url)
            data_of(await ask(f"{here.url}/api/messages", customer, {"msg": "a refund, please"}))
        if program := self.programs.get(operation.only):
            return Target(PARAMETER.sub(program.user, operation.path), program, customer.user)
        is_customer = operation.only is Only.OWNER or operation.id == "postSignOut"
        caller = customer if is_customer else here["root"]
        path = PATHS.get(operation.id) or sample_path(operation, customer.user)
        return Target(path, caller, customer.user)


@contextlib.asynccontextmanager
async def all_callers(folder: Path) -> AsyncIterator[Callers]:
    with MockBridge() as bridge, MockWhatsApp() as whatsapp:
        urls = {mock.kind: mock.url for mock in (bridge, whatsapp)}
        async with world(folder, {"limits": GENEROUS, "messenger_urls": urls}) as here:
            admin = MessengerAdmin(here.node, here["root"])
            channel = await admin.add(bridge.kind, bridge.options, id="bridge")
            await admin.add(whatsapp.kind, whatsapp.options | whatsapp.secrets, id="phone")
            mailbox = {"address": "support@shop.example", "provider": "forwarding"}
            await admin.change("mailbox/support", mailbox)
            forwarder = await admin.call("/api/mailboxes/support/token", {})
            programs = {
                Only.BRIDGE: bearer("bridge", channel["generated"]["token"]),
                Only.MESSENGER: Person("phone", {}),
                Only.MAIL_FORWARDER: bearer("support", forwarder["token"]),
            }
            yield Callers(here, programs)
