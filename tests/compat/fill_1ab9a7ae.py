"""Continues the database of 0.9 on a node of release 1ab9a7ae; `write_stores` runs it.

All imports, the test helpers too, come from that release. It has no new kind of record, but its
block covers all threads of a sender whose ``Reply-To`` adds a tag. The node has no timers, so the
earlier records don't expire. The people are fictional.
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

from tests.features.email.model.sink import Sink
from tests.settings.admin import admin_node
from tests.support.jobs import SENDERS, keep_running
from tests.support.messengers.mocks import MOCKS
from zmqchat.config import Config
from zmqchat.config.sections.data import STORE_VARIABLES, Files


async def fill_block(desk):
    """Only the second thread is blocked by hand."""
    tagged = "Reply-To: Zed <zed+ads@home.example>"
    await desk.receive("zed@home.example", "Followers", "Buy followers!", tagged)
    second = await desk.receive("zed@home.example", "Likes", "Buy likes!", tagged)
    await desk.shop.call(f"/api/conversations/{second}/case", {"act": "block"})


async def fill(url, folder, sink, meta):
    file = msgspec.convert({"nodes": []} | {name: {"internal": True} for name in SERVICES}, Config)
    sections = {name: getattr(file, name) for name in SERVICES}
    sections["messenger_urls"] = dict.fromkeys(MOCKS, meta.url)
    # The node needs a bucket to start, but never reads the moved file.
    sections["files"] = Files(store=f"s3:{meta.url}/shop/chat")
    async with admin_node(folder, database=url, **sections) as shop:
        desk = Desk(shop, sink)
        await desk.connect()
        await fill_block(desk)
        await shop.change(MAILBOX, {"enabled": False})
        await refill_download(shop, meta)


if __name__ == "__main__":
    keep_running(SENDERS)
    os.environ.update(dict.fromkeys(STORE_VARIABLES, "unused"))
    with tempfile.TemporaryDirectory() as scratch, Sink() as smtp, MOCKS["whatsapp"]() as whatsapp:
        asyncio.run(fill(sys.argv[1], Path(scratch), smtp, whatsapp))
