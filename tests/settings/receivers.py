"""A local webhook receiver and mail server that nodes treat as public hosts."""

import contextlib
import socket
import ssl
from typing import NamedTuple

from tests.outbound.hooks import Hook
from tests.outbound.smtp_server import PASSWORD, USER, SmtpServer
from tests.store.stores import draft, store_draft
from tests.support.client import until
from tests.support.jobs import SENDERS, keep_running
from zmqchat.outbound import addresses
from zmqchat.store.messages import customer_profile

HOST = "smtp.shop.example"  # in the certificate of `SmtpServer`
MAIL = {
    "sender": "chat@shop.example",
    "user": USER,
    "name": "Tents",
    "colour": "#112233",
    "after_s": 1,
    "url": "https://chat.example",
}


class Receivers(NamedTuple):
    """Both servers, running."""

    hook: Hook
    smtp: SmtpServer

    async def enter_settings(self, admin):
        server = self.smtp.address.replace("127.0.0.1", HOST)
        await admin.change("mail/-", {"server": server, **MAIL})
        await admin.secret("mail/-", value=PASSWORD)
        url = self.hook.url.replace("http://127.0.0.1", f"https://{HOST}")
        await admin.change("webhook/crm", {"url": url, "events": ["opened"]})
        await admin.secret("webhook/crm")

    async def wait_for_both(self):
        received = (self.hook.taken, self.smtp.mails)
        await until("an event and a mail", lambda: all(received), lambda: received)


@contextlib.asynccontextmanager
async def receivers(folder, monkeypatch):
    resolve = socket.getaddrinfo
    monkeypatch.setattr(socket, "getaddrinfo", lambda _, *a, **k: resolve("127.0.0.1", *a, **k))
    monkeypatch.setattr(addresses, "is_public", lambda _: True)
    keep_running(SENDERS)
    with SmtpServer(folder) as smtp:
        trusted = str(smtp.certificate)
        monkeypatch.setenv("SSL_CERT_FILE", trusted)
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        tls.load_cert_chain(trusted, smtp.certificate.with_suffix(".key"))
        hook = Hook(folder)
        async with hook.serving(tls):
            yield Receivers(hook, smtp)


async def write_conversation(store):
    """Store a question and an answer that the customer does not read."""
    await store.write(customer_profile.update, "zoe", {"email": "zoe@example.com"})
    await store_draft(store, draft("zoe", "Where is my tent?"))
    await store_draft(store, draft("zoe", "It ships today", agent="anna"))
