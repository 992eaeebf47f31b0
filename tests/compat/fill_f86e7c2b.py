"""Continues the database of 0.7 on a node of release f86e7c2b; `write_stores` runs it.

All imports, the test helpers too, come from that release. It adds an e-mail's layout, a separate
reply, a rating by e-mail, a handover, notices with ``startDone``, and two buyers whom this release
takes for one contact. The node has no timers, so the earlier records don't expire. The people are
fictional.
"""

import asyncio
import os
import re
import sys
import tempfile
from pathlib import Path

import msgspec
from fill_1b357052 import refill_download
from fill_ad0efe93 import sign_in_bot
from fill_b7955d5e import DECADES_MS, MAILBOX, SCHEDULED, SERVICES
from tornado.httpclient import AsyncHTTPClient

from tests.features.email.model.sink import Sink
from tests.settings.admin import admin_node
from tests.support.accounts import ask, data_of, sign_in
from tests.support.client import eventually
from tests.support.jobs import SENDERS, keep_running
from tests.support.mail_servers.accounts import text_of
from tests.support.messengers.mocks import MOCKS
from zmqchat.config import Config
from zmqchat.config.sections.data import STORE_VARIABLES, Files
from zmqchat.features.email.letters import api as letters_api
from zmqchat.web.api import messages as messages_api

HTML = "<p>Do you sell <b>red</b> <a href='https://home.example/kites'>kites</a>?</p>"


class Desk:
    """What customers and the agent Anna do with the mailbox, which receives by HTTP."""

    def __init__(self, shop, sink):
        self.shop = shop
        self.sink = sink

    async def connect(self):
        smtp = {"smtp_server": f"127.0.0.1:{self.sink.port}", "smtp_security": "none"}
        card = {"enabled": True, "imap_server": None, "ask_for_rating": True}
        await self.shop.change(MAILBOX, card | smtp)
        self.token = (await self.shop.call("/api/mailboxes/trade/token", {}))["token"]

    async def receive(self, sender, subject, text, *headers):
        """Return the conversation that a mail starts."""

        async def list_conversations():
            rows = await self.shop.call("/api/conversations?list=all")
            return {row["conversation"] for row in rows}

        before = await list_conversations()
        headers += (f"From: {sender}", "To: trade@shop.example", f"Subject: {subject}")
        await AsyncHTTPClient().fetch(
            f"{self.shop.url}/api/mailboxes/trade/mail",
            method="POST",
            headers={"Authorization": f"Bearer {self.token}", "Content-Type": "message/rfc822"},
            body="\n".join([*headers, "", text]),
        )
        (customer,) = await list_conversations() - before
        return customer

    async def answer(self, customer, key, *, done=False):
        """Return the e-mail that leaves."""
        letter = {"clientId": key, "conversation": customer, "msg": "It ships today."}
        await self.shop.call("/api/letters", letter, "anna")
        if done:
            await self.shop.call(f"/api/conversations/{customer}/case", {"act": "done"}, "anna")
        await self.shop.call(f"{SCHEDULED}/{key}", {"act": "deliver"}, "anna")
        await eventually(
            lambda: self.shop.delivery(customer),
            lambda found: {one["state"] for one in found["states"]} == {"sent"},
        )
        return self.sink.sent[-1].mail


async def fill_thread(desk):
    """Kay's e-mail has a layout. She rates the answer, and a colleague of hers replies to it."""
    kay = await desk.receive("kay@home.example", "kites", HTML, "Content-Type: text/html")
    mail = await desk.answer(kay, "rated-answer", done=True)
    token = re.search(r"#rate=([\w.-]+)", text_of(mail))[1]
    rating = {"mail": token, "rating": "good", "msg": "Quick!"}
    data_of(await ask(f"{desk.shop.url}/api/mail/rating", body=rating))
    reference = f"In-Reply-To: {mail['Message-ID'].strip()}"
    return await desk.receive("tom@home.example", mail["Subject"], "And in blue?", reference)


async def fill_handover(shop, customer):
    await shop.call(f"/api/conversations/{customer}/case", {"act": "give", "to": "sam"})
    handover = {"assignee": "sam", "scope": "open", "to": ["anna"]}
    assert (await shop.call("/api/workload/share-out", handover))["shares"] == {"anna": 1}


async def fill_buyers(desk):
    """A marketplace tags its address for each buyer. Only Ann gets an answer."""
    threads = {
        name: await desk.receive(
            "orders@market.example",
            f"Order of {name.title()}",
            f"Where is the parcel for {name.title()}?",
            f"Reply-To: {name.title()} <orders+{name}@market.example>",
            f"Message-ID: <{name}@market.example>",
        )
        for name in ("ann", "bob")
    }
    mail = await desk.answer(threads["ann"], "tagged-answer")
    assert "orders+ann@market.example" in mail["To"]


async def fill_notices(shop):
    shop.people["bot"] = await sign_in_bot(shop.store)
    notice = {"msg": "It has shipped.", "interim": True, "startDone": True}
    await shop.call("/api/messages", notice | {"receiver": "shop:now"}, "bot")
    later = {"receiver": "shop:later", "delayMs": DECADES_MS, "clientId": "quiet-notice"}
    await shop.call("/api/messages", notice | later, "bot")


async def fill(url, folder, sink, meta):
    file = msgspec.convert({"nodes": []} | {name: {"internal": True} for name in SERVICES}, Config)
    sections = {name: getattr(file, name) for name in SERVICES}
    sections["messenger_urls"] = dict.fromkeys(MOCKS, meta.url)
    # The node needs a bucket to start, but never reads the moved file.
    sections["files"] = Files(store=f"s3:{meta.url}/shop/chat")
    async with admin_node(folder, database=url, **sections) as shop:
        shop.people = {"anna": await sign_in(shop.url, "anna")}
        desk = Desk(shop, sink)
        await desk.connect()
        await fill_handover(shop, await fill_thread(desk))
        await fill_buyers(desk)
        await fill_notices(shop)
        await shop.change(MAILBOX, {"enabled": False})
        await refill_download(shop, meta)


if __name__ == "__main__":
    keep_running(SENDERS)
    os.environ.update(dict.fromkeys(STORE_VARIABLES, "unused"))
    letters_api.UNDO_MS = DECADES_MS
    messages_api.MAX_DELAY_MS = 2 * DECADES_MS
    with tempfile.TemporaryDirectory() as scratch, Sink() as smtp, MOCKS["whatsapp"]() as whatsapp:
        asyncio.run(fill(sys.argv[1], Path(scratch), smtp, whatsapp))
