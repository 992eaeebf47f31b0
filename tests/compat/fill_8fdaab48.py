"""Continues the database of 0.10 on a node of release 8fdaab48; `write_stores` runs it.

All imports, the test helpers too, come from that release. It adds a chat that is marked as spam,
a spare id number, and a doubted jump of the clock. The node has no timers, so the earlier records
don't expire. The people are fictional.
"""

import asyncio
import os
import sys
import tempfile
from pathlib import Path

import msgspec
from fill_1b357052 import refill_download
from fill_b7955d5e import SERVICES

from tests.settings.admin import admin_node
from tests.support.accounts import ask, data_of, visitor
from tests.support.jobs import SENDERS, keep_running
from tests.support.messengers.mocks import MOCKS
from zmqchat.config import Config
from zmqchat.config.sections.data import STORE_VARIABLES, Files
from zmqchat.store.db import believed_date, id_numbers, key_values, nodes
from zmqchat.store.db.transactions import open_database

JUMP_MS = 10 * 86_400_000


async def fill_spam(shop):
    sly = await visitor(shop.url, "Sly")
    headers = {"X-XSRF-Token": sly.xsrf}
    data_of(await ask(f"{shop.url}/api/messages", sly, {"msg": "Buy followers!"}, **headers))
    await shop.call(f"/api/conversations/{sly.user}/case", {"act": "block", "spam": True})


def fill_clock(url):
    """Store what a node does after a set-back of the clock, and after a jump ahead."""
    with open_database(url) as transactions:
        database, now_ms = transactions.database, transactions.now_ms()
        assert id_numbers.take_spare(transactions, nodes.list_registered(database)[0])
        doubted = believed_date.BelievedDate(now_ms - JUMP_MS).at_clock(now_ms)
        with transactions.write():
            key_values.put(database, believed_date.KEY, doubted.encode())


async def fill(url, folder, meta):
    file = msgspec.convert({"nodes": []} | {name: {"internal": True} for name in SERVICES}, Config)
    sections = {name: getattr(file, name) for name in SERVICES}
    sections["messenger_urls"] = dict.fromkeys(MOCKS, meta.url)
    # The node needs a bucket to start, but never reads the moved file.
    sections["files"] = Files(store=f"s3:{meta.url}/shop/chat")
    async with admin_node(folder, database=url, **sections) as shop:
        await fill_spam(shop)
        await refill_download(shop, meta)


if __name__ == "__main__":
    keep_running(SENDERS)
    os.environ.update(dict.fromkeys(STORE_VARIABLES, "unused"))
    with tempfile.TemporaryDirectory() as scratch, MOCKS["whatsapp"]() as whatsapp:
        asyncio.run(fill(sys.argv[1], Path(scratch), whatsapp))
    fill_clock(sys.argv[1])
