"""Continues the database of 0.11 on a node of release 909ece59; `write_stores` runs it.

All imports, the test helpers too, come from that release. It adds a mail that was set aside during
a block, and is retained for longer since the unblock. The node has no timers, so the earlier
records don't expire. The people are fictional.
"""

import asyncio
import os
import sys
import tempfile
from pathlib import Path

import msgspec
from fill_1b357052 import refill_download
from fill_b7955d5e import MAILBOX, SERVICES
from fill_f86e7c2b import Desk
from tornado.httpclient import AsyncHTTPClient

from tests.features.email.model.sink import Sink
from tests.settings.admin import admin_node
from tests.support.jobs import SENDERS, keep_running
from tests.support.messengers.mocks import MOCKS
from zmqchat.config import Config
from zmqchat.config.sections.data import STORE_VARIABLES, Files


async def fill_missed_mail(desk):
    ivy = await desk.receive("ivy@home.example", "Strings", "Do you sell kite strings?")
    case = f"/api/conversations/{ivy}/case"
    await desk.shop.call(case, {"act": "block"})
    await AsyncHTTPClient().fetch(
        f"{desk.shop.url}/api/mailboxes/trade/mail",
        method="POST",
        headers={"Authorization": f"Bearer {desk.token}", "Content-Type": "message/rfc822"},
        body="From: ivy@home.example\nTo: trade@shop.example\nSubject: Reels\n\nAnd reels?",
    )
    await desk.shop.call(case, {"act": "unblock"})


async def fill(url, folder, sink, meta):
    file = msgspec.convert({"nodes": []} | {name: {"internal": True} for name in SERVICES}, Config)
    sections = {name: getattr(file, name) for name in SERVICES}
    sections["messenger_urls"] = dict.fromkeys(MOCKS, meta.url)
    # The node needs a bucket to start, but never reads the moved file.
    sections["files"] = Files(store=f"s3:{meta.url}/shop/chat")
    async with admin_node(folder, database=url, **sections) as shop:
        desk = Desk(shop, sink)
        await desk.connect()
        await fill_missed_mail(desk)
        await shop.change(MAILBOX, {"enabled": False})
        await refill_download(shop, meta)


if __name__ == "__main__":
    keep_running(SENDERS)
    os.environ.update(dict.fromkeys(STORE_VARIABLES, "unused"))
    with tempfile.TemporaryDirectory() as scratch, Sink() as smtp, MOCKS["whatsapp"]() as whatsapp:
        asyncio.run(fill(sys.argv[1], Path(scratch), smtp, whatsapp))
