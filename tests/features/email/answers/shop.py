"""A node whose mailbox is on real mail servers."""

import asyncio
import contextlib

from tests.support.jobs import SENDERS, keep_running
from tests.support.shop import Shop
from tests.web.world import world
from zmqchat.config import MailboxConfig
from zmqchat.features.email.intake.intake import Intake
from zmqchat.protocol.client_events import File
from zmqchat.store.cases import case_entries
from zmqchat.store.channels import addresses
from zmqchat.store.messages import customer_profile, files


async def inbox(account, count=1):
    return await asyncio.to_thread(account.await_mails, count)


class AnsweringShop(Shop):
    """``customer`` is the conversation that the methods act on."""

    def __init__(self, here, account, ann):
        super().__init__(here.node, here["anna"], here.everybody)
        self.here, self.account, self.ann, self.customer = here, account, ann, ""

    async def ask(self, path, body=None, who=""):
        path = path if path.startswith("/") else f"/api/conversations/{self.customer}/{path}"
        return await super().ask(path, body, who)

    async def receive(self, mail):
        intake = self.services.component(Intake)
        return await intake.receive(self.services.config.mailboxes[0], bytes(mail))

    async def question(self, **headers):
        mail = self.ann.compose(self.account.address, "Where is my tent?", **headers)
        await self.receive(mail)
        found = await self.store.read(addresses.find_all, str(mail["From"]))
        found = found or await self.store.read(addresses.find_all, str(mail["Reply-To"]))
        self.customer = found[0].customer
        return mail

    async def answer(self, msg="It ships today.", who="anna", **fields):
        return await self.call(
            "/api/messages", {"msg": msg, "receiver": self.customer, **fields}, who
        )

    async def mark_done(self):
        seq = (await self.call(f"/api/conversations/{self.customer}"))["lastSeq"]
        await self.call("case", {"act": "done", "seq": seq})

    async def upload(self, name, content):
        upload = await self.store.write(files.begin_upload, self.customer, "anna")
        await self.store.add_chunk(upload, 0, content)
        file = File(upload.id, name, "application/pdf", len(content))
        await self.store.write(files.finish_upload, upload, file)
        return upload.id

    async def await_states(self, *expected):
        """Wait for states such as "sent" or "failed refused", and return the overview."""

        def states(overview):
            return [f"{one['state']} {one['reason'] or ''}".strip() for one in overview["states"]]

        return await self.poll("delivery", lambda overview: states(overview) == list(expected))

    async def is_waiting(self):
        return bool((await self.store.read(case_entries.read_case, self.customer)).waiting_since)


async def ask_in_chat(shop, address):
    shop.customer = shop.here["ann"].user
    await shop.call("/api/messages", {"msg": "Hello?"}, "ann")
    await shop.store.write(customer_profile.update, shop.customer, {"email": address})
    await shop.answer()


@contextlib.asynccontextmanager
async def open_shop(folder, servers, settings=None, **changes):
    """The mailbox is not read: a test passes each mail to `receive` when it wants to."""
    keep_running(SENDERS, "record undeliverable answers")
    account = servers.account("support")
    mailbox = MailboxConfig(**account.settings(imap_server=None, **changes))
    async with world(folder, {"mailboxes": [mailbox], **(settings or {})}) as here:
        yield AnsweringShop(here, account, servers.account("ann"))
