"""Continues the database of 0.5 on a node of release ad0efe93; `write_stores` runs it.

All imports, the test helpers too, come from that release. It adds a letter's record in each state,
each kind of wait mark, and a report token. The people are fictional.
"""

import asyncio
import sys
import tempfile
from pathlib import Path

import msgspec
from fill_b7955d5e import ALIAS, DECADES_MS, MAILBOX, MILL, SCHEDULED, SERVICES, Desk
from fill_b8508815 import leave_download

from tests.settings.admin import admin_node
from tests.support import jobs
from tests.support.accounts import bearer, sign_in, visitor
from tests.support.mail_servers.servers import MailServers
from tests.support.messengers.mocks import MOCKS
from tests.web.world import signed
from zmqchat.config import Config
from zmqchat.features.email.letters import api as letters_api
from zmqchat.protocol.tokens import Purpose, Tokens
from zmqchat.store.accounts import bots, devices, report_tokens, sso_accounts, sso_sessions
from zmqchat.store.cases import wait_marks
from zmqchat.store.db import nodes
from zmqchat.web.api import messages as messages_api


async def save(desk, key, **content):
    """Save a draft in which every part is named after its id. Return the body of its Send."""
    for kind in ("cc", "bcc"):
        content[kind] = [desk.servers.account(f"{kind}-{key}@home.example").address]
    file = await desk.upload(content.get("conversation", "anna"), key)
    content["files"] = [{"id": file, "name": f"{key}.txt", "bytes": len(key)}]
    content |= {"msg": f"Text of **{key}**", "formatted": True, "generated": True}
    content |= {"kind": key.split("-")[1], "subject": f"About {key}", "alias": ALIAS}
    await desk.shop.call(f"/api/drafts/{key}", {"version": "page.1", "content": content}, "anna")
    return {"version": "page.2", "content": content}


async def fill_letters(desk):
    """A draft of each kind; and a letter that is held, taken back, sent and discarded."""
    shop = desk.shop
    attached = {"list.txt": b"six boxes\n" * 1000, "private.txt": b"4711"}
    uma = await desk.receive("uma", "crates", files=attached)
    (mail,) = await desk.call(uma, "mails")
    private = (await shop.history(uma))[2]["file"]["id"]
    forward = {"conversation": uma, "forward": mail["id"], "withoutFiles": [private]}
    new = {"to": MILL, "mailbox": "trade"}
    await save(desk, "draft-answer", conversation=uma)
    await save(desk, "draft-forward", to=MILL, **forward)
    await save(desk, "draft-new", **new)
    for key in ("pending-new", "undone-new", "delivered-new"):
        await shop.call(f"/api/drafts/{key}/send", await save(desk, key, **new), "anna")
    await shop.call("/api/drafts/undone-new/undo", {"version": "page.2"}, "anna")
    receipt = await shop.call(f"{SCHEDULED}/delivered-new", {"act": "deliver"}, "anna")
    await desk.await_sent(receipt["message"]["receiver"])
    await save(desk, "discarded-new", **new)
    await shop.call("/api/drafts/discarded-new/discard", {"version": "page.2"}, "anna")


async def sign_in_bot(store):
    bot = await store.write(bots.renew, "helper", "Helper")
    tokens = Tokens(await store.write(nodes.cluster_secret), "zmqchat")
    claims = {"sub": bot.name, "role": "bot", "pv": bot.password_version}
    return bearer(bot.name, signed(tokens, Purpose.BEARER, **claims))


async def fill_marks(desk):
    """A bot's handover, a snooze and a follow-up. Then the visitor signs in to the website."""
    shop = desk.shop
    shop.people |= {"vic": await visitor(shop.url, "Vic"), "bot": await sign_in_bot(shop.store)}
    vic = shop.people["vic"].user
    await shop.call("/api/messages", {"msg": "Where is my parcel?"}, "vic")
    await shop.call("/api/messages", {"receiver": vic, "msg": "I will fetch a person."}, "bot")
    await desk.call(vic, "case", {"act": "give", "to": "anna"})
    await desk.call(vic, "case", {"act": "snooze"})
    await shop.call("/api/messages", {"receiver": vic, "msg": "In Rome."}, "anna")
    await desk.call(vic, "case", {"act": "urgent"})
    await shop.call(f"/api/conversations/{vic}/signed-in", {}, "vic")


async def refill_expired(shop, meta):
    """A sign-out, a session at the identity provider and a download: the earlier ones expire."""
    await shop.store.write(devices.sign_out, "a sign-in of 0.6")
    groups = frozenset({"repairs"})
    user = sso_accounts.ProviderUser(
        "https://127.0.0.1:1", "s1", "sam", "Sam", "s@a.example", groups
    )
    session = sso_sessions.NewSsoSession("sam's second sign-in", "sid-2", "")
    await shop.store.write(sso_accounts.sign_in, shop.settings.config, user, session, None)
    meta.nodes = lambda: [shop.url]
    await shop.call("/api/messengers/whatsapp", {"enabled": True, "values": meta.options})
    await leave_download(meta)
    await shop.call("/api/messengers/whatsapp", {"enabled": False})


async def fill(url, folder, servers, meta):
    file = msgspec.convert({"nodes": []} | {name: {"internal": True} for name in SERVICES}, Config)
    sections = {name: getattr(file, name) for name in SERVICES}
    sections["messenger_urls"] = dict.fromkeys(MOCKS, meta.url)
    servers.account(MILL)
    async with admin_node(folder, database=url, **sections) as shop:
        shop.people = {"anna": await sign_in(shop.url, "anna")}
        desk = Desk(shop, servers)
        await desk.connect()
        await fill_letters(desk)
        await fill_marks(desk)
        await shop.store.write(report_tokens.renew, "weekly")
        await shop.change(MAILBOX, {"enabled": False})
        await refill_expired(shop, meta)


if __name__ == "__main__":
    jobs._options["has_timers"] = True
    letters_api.UNDO_MS = DECADES_MS
    messages_api.MAX_DELAY_MS = 2 * DECADES_MS
    wait_marks.MIN_DELAY_MS = 0  # every mail counts as read late
    with (
        tempfile.TemporaryDirectory() as scratch,
        MailServers() as mail_servers,
        MOCKS["whatsapp"]() as whatsapp,
    ):
        asyncio.run(fill(sys.argv[1], Path(scratch), mail_servers, whatsapp))
