"""Continues the database of 0.6 on a node of release 1b357052; `write_stores` runs it.

All imports, the test helpers too, come from that release. It adds tokens with scopes, customers'
records, notices, a team's rules and a moved file. The node has no timers, so the earlier records
don't expire. The people are fictional.
"""

import asyncio
import io
import sys
import tempfile
from pathlib import Path

import msgspec
from fill_b7955d5e import DECADES_MS, SERVICES
from fill_b8508815 import leave_download

from tests.settings.admin import admin_node
from tests.store.messages.uploading import with_file
from tests.store.stores import draft, store_draft
from tests.support.accounts import sign_in, visitor
from tests.support.buckets import running_garage
from tests.support.messengers.mocks import MOCKS
from tests.support.scoped_tokens import scoped
from zmqchat.config import Config
from zmqchat.features.file_store.mover import Mover
from zmqchat.protocol.client_events import File
from zmqchat.store.channels import addresses
from zmqchat.store.database import Store
from zmqchat.store.messages import files
from zmqchat.store.models.conversations import FileTable
from zmqchat.web.api import messages as messages_api

CONTENT = b"a file in the bucket"


async def fill_programs(shop, wes):
    """A bot's notices and fields, and a note from an agent's personal token."""
    shop.people["crm"] = await scoped(shop.node, "helper", "read", "send")
    shop.people["laptop"] = await scoped(shop.node, "laptop", "read", "draft", user="anna")
    notice = {"receiver": wes, "msg": "It has shipped.", "interim": True}
    await shop.call("/api/messages", notice, "crm")
    await shop.call("/api/messages", notice | {"delayMs": DECADES_MS, "clientId": "notice"}, "crm")
    await shop.call(f"/api/conversations/{wes}/entries", {"msg": "Order 4711"}, "laptop")
    (uma,) = await shop.store.read(addresses.find_all, "uma@home.example")
    for customer in (wes, uma.customer):  # an account's record, and that of an address
        await shop.call(f"/api/customers/{customer}", {"fields": {"Plan": "pro"}}, "crm")
        await shop.call(f"/api/customers/{customer}/note", {"text": "Free shipping"}, "anna")


async def send_old_file(store, customer):
    upload = await store.write(files.begin_upload, customer, customer)
    await store.add_chunk(upload, 0, CONTENT)
    file = File(upload.id, "moved.txt", "text/plain", len(CONTENT))
    await store.write(files.finish_upload, upload, file)
    await store_draft(store, with_file(draft(customer, file.name), file))

    def backdate(transactions):
        with transactions.write():
            query = FileTable.update(created_at=1).where(FileTable.key == file.id)
            query.execute(transactions.database)

    await store.write(backdate)


async def move_old_file(url, bucket, objects):
    store = Store.open(url, asyncio.get_running_loop())
    try:
        await Mover(store, bucket, 50 * 365).run()
    finally:
        await store.close()
    ((name, _),) = bucket.list_objects()
    bucket.download(name, sealed := io.BytesIO())
    (objects / name).write_text(f"{sealed.getvalue().hex()}\n")


async def refill_download(shop, meta):
    """The node ends the earlier download when it starts."""
    meta.nodes = lambda: [shop.url]
    await shop.call("/api/messengers/whatsapp", {"enabled": True, "values": meta.options})
    await leave_download(meta)
    await shop.call("/api/messengers/whatsapp", {"enabled": False})


async def fill(url, folder, meta):
    file = msgspec.convert({"nodes": []} | {name: {"internal": True} for name in SERVICES}, Config)
    sections = {name: getattr(file, name) for name in SERVICES}
    sections["messenger_urls"] = dict.fromkeys(MOCKS, meta.url)
    async with admin_node(folder, database=url, **sections) as shop:
        wes = await visitor(shop.url, "Wes")
        shop.people = {"anna": await sign_in(shop.url, "anna"), "wes": wes}
        await shop.call("/api/messages", {"msg": "Has my order left?"}, "wes")
        await send_old_file(shop.store, wes.user)
        await fill_programs(shop, wes.user)
        rules = {"words": ["invoice"], "senders": ["office@bank.example"]}
        await shop.change("team/office", {"name": "Office", **rules})
        await shop.change("site/app", {"origins": ["capacitor://localhost"]})
        await refill_download(shop, meta)


if __name__ == "__main__":
    messages_api.MAX_DELAY_MS = 2 * DECADES_MS
    with tempfile.TemporaryDirectory() as scratch, running_garage(Path(scratch, "s3")) as garage:
        with MOCKS["whatsapp"]() as whatsapp:
            asyncio.run(fill(sys.argv[1], Path(scratch), whatsapp))
        asyncio.run(move_old_file(sys.argv[1], garage.bucket, Path(sys.argv[2])))
