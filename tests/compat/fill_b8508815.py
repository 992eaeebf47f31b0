"""Continues the database of 0.3 on a node of release b8508815; `write_stores` runs it.

All imports, the test helpers too, come from that release. Every channel is used, with real mail
servers and the messengers' mocks, and is switched off at the end. The people are fictional.
"""

import asyncio
import contextlib
import json
import subprocess
import sys
import tempfile
import threading
from pathlib import Path
from typing import Any

import msgspec

from tests.features.email.mailboxes.shop import eventually
from tests.settings.admin import admin_node
from tests.support.accounts import ask, data_of, visitor
from tests.support.mail_servers.servers import MailServers
from tests.support.messengers.mocks import MOCKS
from tests.support.messengers.service import Fault, MockFile
from zmqchat.config import Config
from zmqchat.store.channels import addresses
from zmqchat.store.db.health import ServiceId
from zmqchat.store.notifications import service_notifications

FILE = {
    "nodes": [{"name": "n1", "http": "127.0.0.1:0"}],
    "mail": {"internal": True},
    "sso": {"internal": True},
}
MAILBOX = "settings/mailbox/support"
MBOX = """\
From ida@home.example Tue Dec  1 09:00:00 2026
From: Ida <ida@home.example>
To: support@shop.example
Date: Tue, 1 Dec 2026 09:00:00 +0000
Message-ID: <imported@home.example>
Subject: Bulbs

Do you sell bulbs?
"""


class Desk:
    """What an admin does over REST."""

    def __init__(self, admin: Any) -> None:
        self.url, self.store, self._person = admin.url, admin.store, admin.person

    async def get(self, path: str) -> Any:
        return data_of(await ask(f"{self.url}/{path}", self._person))

    async def post(self, path: str, **body: Any) -> Any:
        return data_of(await ask(f"{self.url}/api/{path}", self._person, body))

    async def await_messages(self, address: str, count: int) -> str:
        """Return the conversation of an address, once it has this many messages."""
        (found,) = await eventually(lambda: self.store.read(addresses.find_all, address))
        path = f"chatMsg/getHistoryChat/{found.customer}"
        await eventually(lambda: self.get(path), lambda messages: len(messages) == count)
        return found.customer

    async def answer(self, customer: str, text: str, *states: str) -> None:
        """Send an answer, and wait for one of the delivery states."""
        await self.post("messages", receiver=customer, msg=text)
        seq = len(await self.get(f"chatMsg/getHistoryChat/{customer}"))
        await eventually(
            lambda: self.get(f"api/conversations/{customer}/delivery"),
            lambda got: any(one["seq"] == seq and one["state"] in states for one in got["states"]),
        )


async def fill_chat(desk: Desk) -> str:
    eva = await visitor(desk.url, "Eva")
    question = {"msg": "How long does shipping take?", "wantsPerson": True}
    data_of(await ask(f"{desk.url}/api/messages", eva, question))
    (section,) = await desk.post("replies/sections", titles={"en": "Orders"})
    article = {"titles": {"en": "Shipping"}, "texts": {"en": "**Two** days."}, "public": True}
    await desk.post("replies", name="shipping", section=section["key"], **article)
    answer = {"msg": "**Two** days.", "formatted": True, "buttons": ["Fine", "Too slow"]}
    await desk.post("conversations/xia/suggestions", act="none")
    await desk.post("messages", receiver=eva.user, **answer)
    await desk.post(f"customers/{eva.user}", displayName="Eva Novák", edit=True)
    return eva.user


async def fill_mail(desk: Desk, servers: MailServers) -> str:
    """Eva has three threads: one that she has continued, an answered and an unanswered one."""
    box, eva, tom, news = map(
        servers.account,
        ("support@shop.example", "eva@home.example", "tom@home.example", "news@list.example"),
    )
    card = box.card(enabled=False, plus_addressing=True, since="2020-01-01")
    await desk.post(MAILBOX, changes=card)
    await desk.post(f"{MAILBOX}/secret", value=box.password)
    await desk.post(MAILBOX, changes={"enabled": True})
    await desk.post("mailboxes/support/token")
    eva.send(box.address, "Where is my tent?", subject="Tent", cc=tom.address)
    customer = await desk.await_messages(eva.address, 1)
    await desk.answer(customer, "It ships today.", "sent")
    eva.send(box.address, "The invoice is wrong.", subject="Invoice", files={"sum.txt": b"41"})
    await desk.await_messages(eva.address, 4)
    await desk.answer(customer, "We have corrected it.", "sent")
    eva.reply(eva.await_mails(2)[0], "With which carrier?")
    await desk.await_messages(eva.address, 6)
    eva.send(box.address, "Do you sell stoves?", subject="Stove")
    await desk.await_messages(eva.address, 7)
    news.send(box.address, "Our offers", subject="News", precedence="bulk", list_id="<l.example>")
    await eventually(lambda: desk.get("api/set-aside"), lambda found: "Our offers" in str(found))
    await desk.post(MAILBOX, changes={"enabled": False})
    return customer


async def fill_messenger(desk: Desk, mock: Any) -> None:
    values = {**mock.options, **mock.secrets}
    saved = await desk.post("messengers", kind=mock.kind, id=mock.kind, values=values)
    mock.secrets |= saved["generated"]
    mock.nodes = lambda: [desk.url]
    mock.write(1, f"Hello from {mock.kind}")
    customer = await desk.await_messages(mock.address(1), 1)
    await desk.answer(customer, "Welcome!", "sent", "delivered")
    mock.write(1, "", MockFile("order.txt", "text/plain", b"one tent, please"))
    await desk.await_messages(mock.address(1), 3)
    mock.faults.append(Fault.REJECTED)
    await desk.answer(customer, "This one fails.", "failed")


async def leave_download(mock: Any) -> None:
    """The node will stop while it downloads a second customer's file."""
    is_asked = threading.Event()

    def hang(_request: Any) -> None:
        is_asked.set()
        mock.stopped.wait()

    mock.respond = hang
    mock.write(2, "Still loading", MockFile("late.txt", "text/plain", b"a late file"))
    assert await asyncio.to_thread(is_asked.wait, 60)


def import_mbox(url: str, folder: Path) -> None:
    (folder / "nodes.yaml").write_text(json.dumps({**FILE, "database": url}))
    (folder / "Inbox").write_text(MBOX)
    command = ("import", "mbox", "Inbox", "--address=support@shop.example")
    subprocess.run([sys.executable, "-m", "zmqchat", *command], cwd=folder, check=True)


async def fill(url: str, stack: contextlib.ExitStack) -> None:
    folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    servers = stack.enter_context(MailServers())
    mocks = {kind: stack.enter_context(mock()) for kind, mock in MOCKS.items()}
    urls = {kind: mock.url for kind, mock in mocks.items()}
    file = msgspec.convert(FILE, Config)
    settings = {"database": url, "mail": file.mail, "sso": file.sso, "messenger_urls": urls}
    async with admin_node(folder, **settings) as admin:
        desk = Desk(admin)
        in_chat, by_mail = await fill_chat(desk), await fill_mail(desk, servers)
        await desk.post(f"conversations/{in_chat}/person", act="link", conversation=by_mail)
        for mock in mocks.values():
            await fill_messenger(desk, mock)
        await asyncio.to_thread(import_mbox, url, folder)
        await leave_download(mocks["whatsapp"])
        for kind in mocks:
            await desk.post(f"messengers/{kind}", enabled=False)
        problems, now_ms = {ServiceId("mail"): "mail"}, await desk.store.time_ms()
        changes = await desk.store.read(service_notifications.plan, problems, now_ms)
        await desk.store.write(service_notifications.apply, changes)


if __name__ == "__main__":
    with contextlib.ExitStack() as resources:
        asyncio.run(fill(sys.argv[1], resources))
