"""Continues the database of 0.4 on a node of release b7955d5e; `write_stores` runs it.

All imports, the test helpers too, come from that release. A second mailbox has a conversation per
thread, and is switched off at the end. The people are fictional.
"""

import asyncio
import datetime
import sys
import tempfile
from pathlib import Path

import msgspec
from fill_b8508815 import leave_download

from tests.settings.admin import admin_node
from tests.support import jobs
from tests.support.accounts import sign_in
from tests.support.client import eventually
from tests.support.mail_servers.folders import add_folder
from tests.support.mail_servers.servers import MailServers
from tests.support.messengers.mocks import MOCKS
from zmqchat.config import Config
from zmqchat.features.email.letters import api as letters_api
from zmqchat.protocol.client_events import File
from zmqchat.store.channels import addresses
from zmqchat.store.messages import files, scheduled_answers
from zmqchat.store.models import ScheduledMessageTable
from zmqchat.web.api import messages as messages_api

SERVICES = ("mail", "sso", "assist", "orders")
MAILBOX = "mailbox/trade"
ALIAS = "wholesale@shop.example"
MILL = "orders@mill.example"
SCHEDULED = "/api/messages/scheduled"
# Every letter waits this long, so that none becomes due while the stored database ages.
DECADES_MS = 50 * 365 * 86_400_000


class Desk:
    """What customers and the agent Anna do with the mailbox."""

    def __init__(self, shop, servers):
        self.shop = shop
        self.servers = servers
        self.box = servers.account("trade@shop.example")

    async def connect(self):
        add_folder(self.box)
        card = self.box.card(enabled=False, since="2020-01-01", conversation_per="thread")
        card |= {"aliases": [ALIAS], "signature": "4 Mill Lane", "sent_folder": True}
        await self.shop.change(MAILBOX, card)
        await self.shop.secret(MAILBOX, value=self.box.password)
        await self.shop.change(MAILBOX, {"enabled": True})

    def put(self, name, subject, **options):
        options = {"from_": f"{name}@home.example", "subject": subject} | options
        self.box.put(self.box.compose(self.box.address, f"Do you sell {subject}?", **options))

    async def receive(self, name, subject, **options):
        """Return the conversation that a mail starts."""

        async def list_threads():
            found = await self.shop.store.read(addresses.find_all, f"{name}@home.example")
            return {one.customer for one in found}

        before = await list_threads()
        self.put(name, subject, **options)
        (customer,) = await eventually(list_threads, lambda now: now != before) - before
        await self.shop.poll(f"/chatMsg/getHistoryChat/{customer}")
        return customer

    async def call(self, customer, path, body=None):
        return await self.shop.call(f"/api/conversations/{customer}/{path}", body)

    async def upload(self, conversation, word):
        store = self.shop.store
        started = await store.write(files.begin_upload, conversation, "anna")
        await store.add_chunk(started, 0, word.encode())
        file = File(started.id, f"{word}.txt", "text/plain", len(word))
        await store.write(files.finish_upload, started, file)
        return file.id

    async def write(self, key, **fields):
        """Write a letter in which every part is named after its client id."""
        for kind in ("cc", "bcc"):
            fields[kind] = [self.servers.account(f"{kind}-{key}@home.example").address]
        fields["files"] = [await self.upload(fields.get("conversation", "anna"), key)]
        fields |= {"msg": f"Text of **{key}**", "formatted": True, "generated": True}
        fields |= {"clientId": key, "subject": f"About {key}", "alias": ALIAS}
        await self.shop.call("/api/letters", fields, "anna")

    async def send(self, key, **fields):
        await self.write(key, **fields)
        receipt = await self.shop.call(f"{SCHEDULED}/{key}", {"act": "deliver"}, "anna")
        await self.await_sent(receipt["message"]["receiver"])

    async def await_sent(self, customer):
        await eventually(
            lambda: self.shop.delivery(customer),
            lambda found: {one["state"] for one in found["states"]} == {"sent"},
        )


async def fill_corrections(desk):
    """A duplicate, spam, a redirected mail, one that needs no answer, and sender rules."""
    first = await desk.receive("dora", "pegs")
    await desk.call(await desk.receive("dora", "more pegs"), "duplicate", {"of": first})
    await desk.call(await desk.receive("sid", "followers"), "spam", {})
    notice = await desk.receive("nils", "nothing")
    await desk.call(notice, "case", {"act": "done", "noAnswerNeeded": True})
    relayed = await desk.receive("rex", "ropes")
    (mail,) = await desk.call(relayed, "mails")
    await desk.call(relayed, f"mails/{mail['id']}/redirect", {"address": "lea@home.example"})
    for sender, action in (("@mill.example", "let_in"), ("form@home.example", "form")):
        rule = {"sender": sender, "action": action}
        await desk.shop.call("/api/mailboxes/trade/sender-rules", rule)
    await desk.receive("fay", "flasks", from_="form@home.example", reply_to="fay@home.example")
    desk.put("sid", "likes")
    await desk.shop.poll("/api/set-aside", lambda found: "likes" in str(found))
    await desk.shop.call("/api/set-aside/seen", {"mark": 1}, "anna")


async def fill_away_reply(desk):
    today = datetime.datetime.now(datetime.UTC).date()
    closed = [str(today + datetime.timedelta(days)) for days in (-1, 0, 1)]
    await desk.shop.change("support/-", {"hours.closed": closed})
    await desk.shop.change(MAILBOX, {"away_reply": True})
    await desk.await_sent(await desk.receive("owen", "torches"))
    await desk.shop.change(MAILBOX, {"away_reply": False})


def make_due(transactions, key):
    table = ScheduledMessageTable
    with transactions.write():
        table.update(due_at=1).where(table.client_id == key).execute(transactions.database)


async def fill_letters(desk):
    """Each kind is scheduled, is within its time for "Undo", and has left. One answer is held."""
    shop = desk.shop
    later = {"deliverAt": await shop.store.time_ms() + DECADES_MS}
    hana = await desk.receive("hana", "hats")
    await desk.write("held-answer", conversation=hana, holdIfAnswered=True, **later)
    await shop.call("/api/messages", {"receiver": hana, "msg": "A colleague was faster."})
    await desk.await_sent(hana)
    await shop.store.write(make_due, "held-answer")
    await shop.store.write(scheduled_answers.hold_overtaken)

    attached = {"list.txt": b"six boxes\n" * 1000, "private.txt": b"4711"}
    for state, write, when in (
        ("later", desk.write, later),
        ("undo", desk.write, {}),
        ("sent", desk.send, {}),
    ):
        pia = await desk.receive("pia", f"{state} boxes", files=attached)
        (mail,) = await desk.call(pia, "mails")
        private = (await shop.history(pia))[2]["file"]["id"]
        forward = {"conversation": pia, "forward": mail["id"], "withoutFiles": [private]}
        await write(f"{state}-answer", conversation=pia, holdIfAnswered=True, **when)
        await write(f"{state}-forward", to=MILL, **forward, **when)
        await write(f"{state}-new", to=MILL, mailbox="trade", **when)


async def fill_template(shop, meta):
    meta.nodes = lambda: [shop.url]
    meta.approve_template("Please write again.")
    await shop.call("/api/messengers/whatsapp", {"enabled": True, "values": meta.options})
    meta.write_two_days_ago(3, "Do you sell maps?")
    (late,) = await eventually(lambda: shop.store.read(addresses.find_all, meta.address(3)))
    await shop.poll(f"/chatMsg/getHistoryChat/{late.customer}")
    await shop.call(f"/api/conversations/{late.customer}/template", {})
    await shop.wait_for_states(late.customer, "delivered")


async def fill_settings(shop):
    """The outside services are at a closed port of this machine."""
    await shop.change("assist/-", {"url": "http://127.0.0.1:1/v1", "model": "small"})
    await shop.secret("assist/-", value="a-key-of-the-model")
    await shop.change("orders/-", {"url": "http://127.0.0.1:1/orders"})
    await shop.secret("orders/-")
    await shop.change("desk/-", {"targets.email_s": 7200})
    await shop.change("routing/-", {"max_chats": 3})


async def fill(url, folder, servers, meta):
    file = msgspec.convert({"nodes": []} | {name: {"internal": True} for name in SERVICES}, Config)
    sections = {name: getattr(file, name) for name in SERVICES}
    sections["messenger_urls"] = dict.fromkeys(MOCKS, meta.url)
    for address in (MILL, "hana@home.example", "owen@home.example", "pia@home.example"):
        servers.account(address)
    async with admin_node(folder, database=url, **sections) as shop:
        shop.people = {"anna": await sign_in(shop.url, "anna")}
        desk = Desk(shop, servers)
        await desk.connect()
        await fill_settings(shop)
        await fill_corrections(desk)
        await fill_away_reply(desk)
        await fill_template(shop, meta)
        await fill_letters(desk)
        await shop.change(MAILBOX, {"enabled": False})
        await leave_download(meta)
        await shop.call("/api/messengers/whatsapp", {"enabled": False})


if __name__ == "__main__":
    jobs._options["has_timers"] = True
    letters_api.UNDO_MS = DECADES_MS
    scheduled_answers.HOLD_MS = DECADES_MS
    messages_api.MAX_DELAY_MS = 2 * DECADES_MS
    with (
        tempfile.TemporaryDirectory() as scratch,
        MailServers() as mail_servers,
        MOCKS["whatsapp"]() as whatsapp,
    ):
        asyncio.run(fill(sys.argv[1], Path(scratch), mail_servers, whatsapp))
