"""Continues the database of 0.12 on a node of the last release; `write_stores` runs it.

All imports, the test helpers too, come from that release. It adds a team with a field rule and its
own target, earlier targets, promises, an agent's notice, the webhook event ``case``, a visitor who
has chosen *Forget*, an answer that follows a corrected address, and an agent's frozen page. The
node has no timers, so the earlier records don't expire. The people are fictional.
"""

import asyncio
import datetime
import os
import re
import sys
import tempfile
import threading
from pathlib import Path

import msgspec

from tests.features.email.model.sink import Sink
from tests.settings.admin import admin_node
from tests.support.accounts import ask, bearer, data_of, sign_in, visitor
from tests.support.client import until
from tests.support.jobs import SENDERS, keep_running
from tests.support.mail_servers.accounts import text_of
from tests.support.messengers.mocks import MOCKS
from tests.support.messengers.service import MockFile
from tests.web.world import signed
from zmqchat.config import Config
from zmqchat.config.sections.data import STORE_VARIABLES, Files
from zmqchat.features.assignment import grace
from zmqchat.protocol.tokens import Purpose, Tokens
from zmqchat.store.accounts import bots, sso_accounts, sso_sessions
from zmqchat.store.db import nodes

SERVICES = ("mail", "sso", "assist", "orders")
PROMISED = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=20)


async def sign_in_bot(store):
    bot = await store.write(bots.renew, "helper", "Helper")
    tokens = Tokens(await store.write(nodes.cluster_secret), "zmqchat")
    claims = {"sub": bot.name, "role": "bot", "pv": bot.password_version}
    return bearer(bot.name, signed(tokens, Purpose.BEARER, **claims))


async def add_visitor(shop, name):
    shop.people[name] = await visitor(shop.url, name)
    return shop.people[name].user


async def answer(shop, customer, text):
    await shop.call("/api/messages", {"receiver": customer, "msg": text}, "anna")


async def promise(shop, name):
    """The customer writes again before the time that Anna has chosen."""
    body = {"act": "snooze", "until": PROMISED.isoformat()}
    await shop.call(f"/api/conversations/{shop.people[name].user}/case", body, "anna")
    await shop.call("/api/messages", {"msg": "Any news?"}, name)


async def fill_key_account(shop):
    """Pam's plan selects her team. Its target changes after her first wait has ended."""
    team = {"name": "Key accounts", "fields": ["Plan = Enterprise"], "targets.chat_s": 60}
    await shop.change("team/vip", team)
    pam = await add_visitor(shop, "Pam")
    await shop.call(f"/api/customers/{pam}", {"fields": {"Plan": "Enterprise"}}, "bot")
    await shop.call("/api/messages", {"msg": "Our account is locked."}, "Pam")
    await answer(shop, pam, "We are working on it.")
    await shop.change("team/vip", {"targets.chat_s": 30})
    await promise(shop, "Pam")
    notice = {"clientId": "outage", "messages": [{"conversation": pam, "msg": "It works again."}]}
    await shop.call("/api/notices", notice, "anna")


async def fill_forgotten(shop):
    """Quin's conversation is handed over, and closed before a promised time. He then forgets it."""
    quin = await add_visitor(shop, "Quin")
    case = f"/api/conversations/{quin}/case"
    await shop.call("/api/messages", {"msg": "Is the reel back in stock?"}, "Quin")
    await shop.call(case, {"act": "give", "team": "sales"}, "anna")
    await answer(shop, quin, "I will ask the mill.")
    await promise(shop, "Quin")
    await shop.call(case, {"act": "done", "seq": 3}, "anna")
    await shop.call(f"/api/customers/{quin}/forget", {}, "Quin")


async def fill_corrected_address(shop, sink):
    """Rae changes her address behind an e-mail's link, so that only this browser keeps access."""

    async def await_mail(address):
        def find():
            return [one.mail for one in sink.sent if one.recipients == [address]]

        await until(f"a mail to {address}", find, lambda: sink.sent)
        await shop.wait_for_states(rae, "sent")
        return find()[0]

    server = {"server": f"127.0.0.1:{sink.port}", "security": "none", "user": None, "after_s": 1}
    await shop.change("mail/-", server)
    rae = await add_visitor(shop, "Rae")
    await shop.call("/api/messages", {"msg": "Do you repair kites?"}, "Rae")
    await shop.call(f"/api/customers/{rae}", {"email": "rae@work.example"}, "Rae")
    await answer(shop, rae, "We do.")
    link = re.search(r"#open=([\w.-]+)", text_of(await await_mail("rae@work.example")))[1]
    granted = data_of(await ask(f"{shop.url}/api/identity", body={"mail": link}))
    shop.people["link"] = bearer(rae, granted["token"])
    await shop.call(f"/api/customers/{rae}", {"email": "rae@home.example"}, "link")
    await await_mail("rae@home.example")
    await shop.change("mail/-", dict.fromkeys(server) | {"server": "127.0.0.1:1", "user": "chat"})
    await shop.secret("mail/-", value="a mail password")


async def fill_agents(shop):
    """Sam signs in again, since the node has ended his earlier session. Ben's page is frozen."""
    claims = ("https://127.0.0.1:1", "s1", "sam", "Sam", "s@a.example", frozenset({"repairs"}))
    user = sso_accounts.ProviderUser(*claims)
    session = sso_sessions.NewSsoSession("sam's third sign-in", "sid-3", "")
    await shop.store.write(sso_accounts.sign_in, shop.settings.config, user, session, None)
    await shop.store.write(grace._save, [], [], list(grace._hashes(shop.store, ["ben"])))


async def refill_download(shop, meta):
    """The node ends the earlier download when it starts. It will stop during this one."""
    is_asked = threading.Event()

    def hang(_request):
        is_asked.set()
        meta.stopped.wait()

    meta.nodes = lambda: [shop.url]
    await shop.call("/api/messengers/whatsapp", {"enabled": True, "values": meta.options})
    meta.respond = hang
    meta.write(2, "Still loading", MockFile("late.txt", "text/plain", b"a late file"))
    assert await asyncio.to_thread(is_asked.wait, 60)
    await shop.call("/api/messengers/whatsapp", {"enabled": False})


async def fill(url, folder, sink, meta):
    file = msgspec.convert({"nodes": []} | {name: {"internal": True} for name in SERVICES}, Config)
    sections = {name: getattr(file, name) for name in SERVICES}
    sections["messenger_urls"] = dict.fromkeys(MOCKS, meta.url)
    # The node needs a bucket to start, but never reads the moved file.
    sections["files"] = Files(store=f"s3:{meta.url}/shop/chat")
    async with admin_node(folder, database=url, **sections) as shop:
        shop.people = {"anna": await sign_in(shop.url, "anna")}
        shop.people["bot"] = await sign_in_bot(shop.store)
        await shop.change("webhook/crm", {"events": ["message", "done", "case"]})
        await fill_key_account(shop)
        await fill_forgotten(shop)
        await fill_corrected_address(shop, sink)
        await fill_agents(shop)
        await refill_download(shop, meta)


if __name__ == "__main__":
    keep_running(SENDERS)
    os.environ.update(dict.fromkeys(STORE_VARIABLES, "unused"))
    with tempfile.TemporaryDirectory() as scratch, Sink() as smtp, MOCKS["whatsapp"]() as whatsapp:
        asyncio.run(fill(sys.argv[1], Path(scratch), smtp, whatsapp))
