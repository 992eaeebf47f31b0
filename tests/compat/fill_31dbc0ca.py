"""Continues the database of 0.8 on a node of release 31dbc0ca; `write_stores` runs it.

All imports, the test helpers too, come from that release. It separates the buyers whom 0.8 merged,
and adds a third buyer, a customer's forward, an e-mail with a highlight, yearly days off, and the
index of customers' fields. The node has no timers, so the earlier records don't expire. The people
are fictional.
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
from tests.support.client import eventually
from tests.support.jobs import SENDERS, keep_running
from tests.support.messengers.mocks import MOCKS
from zmqchat.config import Config
from zmqchat.config.sections.data import STORE_VARIABLES, Files

HTML = """<p>I ordered three kites, and <mark>the green one</mark> is torn.</p>
<img src="https://home.example/kite.jpg" width="400" height="300">"""
FORWARD = """Is this my parcel?

---------- Forwarded message ---------
From: Depot <depot@carrier.example>
Date: Mon, 21 Dec 2026 at 09:00
Subject: Parcel
To: <joy@home.example>

A parcel is waiting for you.
"""


async def fill_mails(desk):
    tagged = "Reply-To: Cyd <orders+cyd@market.example>"
    await desk.receive("orders@market.example", "Order of Cyd", "Has it left?", tagged)
    await desk.receive("joy@home.example", "Fwd: Parcel", FORWARD)
    return await desk.receive("gil@home.example", "Torn", HTML, "Content-Type: text/html")


async def fill_field_index(shop, customer):
    """The earlier stores have Mia's plan, which her site has reported."""
    await shop.call(f"/api/customers/{customer}", {"fields": {"Number": "C-90210"}})

    async def count_indexed():
        await shop.node.jobs.run("index messages")
        query = "SELECT COUNT(*) FROM details_field, record_field"
        return await shop.store.read(lambda database: database.execute_sql(query).fetchone()[0])

    await eventually(count_indexed, bool)


async def fill(url, folder, sink, meta):
    file = msgspec.convert({"nodes": []} | {name: {"internal": True} for name in SERVICES}, Config)
    sections = {name: getattr(file, name) for name in SERVICES}
    sections["messenger_urls"] = dict.fromkeys(MOCKS, meta.url)
    # The node needs a bucket to start, but never reads the moved file.
    sections["files"] = Files(store=f"s3:{meta.url}/shop/chat")
    async with admin_node(folder, database=url, **sections) as shop:
        await shop.node.jobs.run("separate merged e-mail senders")
        desk = Desk(shop, sink)
        await desk.connect()
        await fill_field_index(shop, await fill_mails(desk))
        await shop.change("support/-", {"hours.closed": ["05-01", "08-14..08-15"]})
        await shop.change(MAILBOX, {"enabled": False})
        await refill_download(shop, meta)


if __name__ == "__main__":
    keep_running(SENDERS)
    os.environ.update(dict.fromkeys(STORE_VARIABLES, "unused"))
    with tempfile.TemporaryDirectory() as scratch, Sink() as smtp, MOCKS["whatsapp"]() as whatsapp:
        asyncio.run(fill(sys.argv[1], Path(scratch), smtp, whatsapp))
