"""A messenger that follows a script, and a sender that a test runs step by step."""

import contextlib
import time

from msgspec.structs import replace

from tests.store.stores import draft, opened, store_draft
from zmqchat.config import MessengerConfig
from zmqchat.features.messengers.interface.context import (
    AccountSettings,
    MessengerContext,
    NodeAccess,
)
from zmqchat.features.messengers.interface.kinds import CheckOutcome, MessengerKind, SetupField
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.features.messengers.interface.shared import SharedValues
from zmqchat.features.messengers.interface.updates import StatusUpdate
from zmqchat.features.messengers.sending import statuses
from zmqchat.features.messengers.sending.channel import MessengerChannel
from zmqchat.i18n.translator import Translator
from zmqchat.outbound.channels.channel import ChannelKind
from zmqchat.outbound.channels.channels import Channels
from zmqchat.outbound.event_sender import Backlog, EventReader
from zmqchat.outbound.sender import SenderContext
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.client_events import File
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.cases import case_entries
from zmqchat.store.channels import addresses
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import delivery_states, edits, files
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.outbound import event_queue

CHANNEL = "messenger-shop"
PARTS = ["Part one.", "Part two.", "The end."]
LONG = " ".join(PARTS)


class Pager(Messenger):
    """Each request takes an entry of ``script``: None, an error, or a function to await."""

    kind = MessengerKind(
        name="pager", title="Pager", icon="", fields=(SetupField("token", is_secret=True),)
    )
    capabilities = Capabilities(max_text=12)

    def __init__(self, context):
        super().__init__(context)
        self.script, self.tried, self.shown = [], [], {}

    @property
    def texts(self):
        return [part.text for part in self.shown.values()]

    async def _follow_script(self):
        step = self.script.pop(0) if self.script else None
        if isinstance(step, BaseException):
            raise step
        if step:
            await step()

    async def check(self):
        return CheckOutcome()

    async def upload(self, _file):
        await self._follow_script()
        return "uploaded"

    async def send(self, part):
        self.tried.append(part)
        outside_id = part.id if self.is_repeatable else f"outside-{len(self.tried)}"
        await self._follow_script()
        self.shown.setdefault(outside_id, part)
        return outside_id

    async def edit(self, outside_id, part):
        await self._follow_script()
        self.shown[outside_id] = part

    async def withdraw(self, outside_id, _address):
        await self._follow_script()
        del self.shown[outside_id]


class Talk:
    """A conversation. Its first answer has the seq 2."""

    def __init__(self, store):
        self.store, self.customer = store, ""

    async def ask(self, address="zoe"):
        def receive(transactions):
            with transactions.write() as now_ms:
                contact = addresses.Contact("pager", CHANNEL, address)
                self.customer = addresses.get_or_create(transactions, now_ms, contact)
                update = ChannelAddressTable.update(last_received_at=now_ms, sent_count=0)
                update.execute(transactions.database)

        await self.store.write(receive)
        await store_draft(self.store, draft(self.customer, "Where?"))
        return self

    async def answer(self, *texts, **fields):
        for text in texts:
            await store_draft(
                self.store, replace(draft(self.customer, text, agent="anna"), **fields)
            )

    async def attach(self, caption):
        write = self.store.write
        upload = await write(files.begin_upload, self.customer, "anna")
        await write(files.add_chunk, upload, 0, b"abc", files.FileLimits(99, 0, lambda _: None))
        await write(files.finish_upload, upload, File(upload.id, "a.txt", "text/plain", 3))
        await self.answer(caption, file=upload.id)

    async def edit(self, text):
        await self.store.write(edits.change, self.customer, 2, "anna", text)

    async def report(self, state, channel=CHANNEL, **fields):
        def apply(transactions):
            with transactions.write() as now_ms:
                update = StatusUpdate(DeliveryState(state), **fields)
                return statuses.apply(transactions, now_ms, channel, [update]).effects

        return await self.store.write(apply)

    async def states(self):
        reports = await self.store.read(delivery_states.list_reports, self.customer)
        return [report.reason or report.state for report in reports]

    async def reasons(self):
        entries = await self.store.read(case_entries.list_entries, self.customer)
        return [entry.reason for entry in entries if entry.reason]

    async def address(self):
        return await self.store.read(addresses.find_by_customer, self.customer)


class SteppedTalk(Talk):
    """A conversation with the sending side of a node, and a clock that stands still."""

    def __init__(self, store, pager, now_ms):
        super().__init__(store)
        self.now_ms, self.language = now_ms, "en"
        context = SenderContext(store, "n1", lambda: now_ms[0])
        self.channel = MessengerChannel(
            context, pager, lambda name: name, lambda *_: Translator(self.language)
        )
        self.channels = Channels(context, lambda *_: None, lambda: None)
        self.channels.add_kind(ChannelKind("pager", lambda: {CHANNEL: self.channel}, None))
        self.channels.update([])

    async def step(self):
        """Make one attempt, if anything is queued."""
        self.now_ms[0] += self.channel.gather_ms
        self.channel.gate.recover()
        for events in (await self.store.read(event_queue.read_due, CHANNEL, 2**60, [], 1)).values():
            backlog = Backlog(EventReader(self.store), events, lambda: True)
            return await self.channels.transports[CHANNEL].send(backlog)
        return None

    async def deliver(self):
        for _ in range(30):
            if await self.step() is None:
                return await self.states()
        raise AssertionError("the queue does not become empty")

    async def send_again(self):
        await self.channels.send_again(self.customer, UNRESTRICTED, None)
        return await self.deliver()


@contextlib.asynccontextmanager
async def talking(db, *script, is_repeatable=False, **capabilities):
    now_ms = [int(time.time() * 1000)]
    async with opened(db, clock=lambda: now_ms[0]) as store:
        config, values = MessengerConfig("shop", "pager"), {"token": "hunter2-hunter2"}
        settings = AccountSettings(Pager.kind, config, values, "", frozenset(), None)
        shared = SharedValues(store, None, None, None, "")
        pager = Pager(MessengerContext(settings, NodeAccess(None, None, None, None), shared))
        pager.script, pager.is_repeatable = list(script), is_repeatable
        pager.capabilities = replace(pager.capabilities, **capabilities)
        yield await SteppedTalk(store, pager, now_ms).ask(), pager
