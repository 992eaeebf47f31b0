"""A small disk fills and empties while e-mail and messengers' files arrive.

Where mounting is not allowed, only the reported free space changes.
"""

import asyncio
import base64
import random
import shutil
from types import SimpleNamespace

import pytest
from msgspec.structs import replace
from tornado.httpclient import AsyncHTTPClient

from tests.features.alerts.chat_services import chat_services
from tests.features.api_channel.bridged import bridged
from tests.features.email.mailboxes.shop import MailboxShop
from tests.features.email.reading.mails import file, mail, multipart, part
from tests.features.messengers.receiving.shop import Pigeon, ReceivingShop, says
from tests.support.accounts import ask, data_of, visitor
from tests.support.client import eventually, until
from tests.support.jobs import keep_running
from tests.support.processes import PATIENCE_S
from tests.tools.faults.databases import SmallDisk
from tests.web.one_node import GENEROUS
from zmqchat.config import Mail
from zmqchat.features.alerts.problems.alerter import ProblemAlerter
from zmqchat.features.email.mailboxes import reader
from zmqchat.features.messengers.interface.updates import OutsideFile
from zmqchat.features.messengers.receiving.downloads import BacklogWorker
from zmqchat.store.messages import files
from zmqchat.store.models import FileTable, fetch_rows
from zmqchat.web.monitoring import disk_space, health_report

pytestmark = pytest.mark.long

MIB = 2**20
DISK_MIB, RESERVE_MIB = 100, 16


def pdf(name):
    return b"%PDF-1.4\n" + random.Random(name).randbytes(300_000)


class Courier(Pigeon):
    """A file's content follows from its name."""

    async def download(self, file, _):
        return replace(file, content=pdf(file.name))


def letter(name):
    return mail(multipart("mixed", part("See"), file(pdf(name), "application/pdf", name)))


def read_sent_files(database):
    query = FileTable.select(FileTable.name, FileTable.conversation, FileTable.key)
    rows = fetch_rows(database, query.where(FileTable.message.is_null(False)))
    return sorted((name, files.read_whole(database, *at) == pdf(name)) for name, *at in rows)


@pytest.fixture
def disk(tmp_path, monkeypatch):
    """``leave`` sets the free space, in MiB."""

    def leave(mib):
        if small.problem:
            monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=mib * MIB))
        elif (excess := shutil.disk_usage(folder).free - mib * MIB) < 0:
            small.clear()
        else:
            with (folder / "filler").open("ab") as filler:
                filler.write(bytes(excess))

    (folder := tmp_path / "disk").mkdir()
    with SmallDisk(folder, DISK_MIB) as small:
        yield SimpleNamespace(url=f"sqlite:///{folder}/chat.db", leave=leave)


async def test_the_admin_is_warned_and_no_file_is_lost(tmp_path, disk, mail_servers, monkeypatch):
    monkeypatch.setattr(disk_space, "MAX_MARGIN_BYTES", DISK_MIB * MIB)
    monkeypatch.setattr(reader, "POLL_S", 0.05)
    monkeypatch.setattr(reader, "MAX_STORE_ATTEMPTS", 1)
    monkeypatch.setattr(health_report, "FAILURE_GRACE_MS", 0)
    keep_running("read the mailboxes")
    box, limits = (
        mail_servers.account("support"),
        replace(GENEROUS, free_disk_bytes=RESERVE_MIB * MIB),
    )
    settings = {"database": disk.url, "limits": limits, "mail": Mail(internal=True)}
    async with (
        chat_services(lambda: 0) as chat,
        bridged(tmp_path, group_chats=[chat.group_chat(tmp_path, "slack")], **settings) as shop,
    ):
        mailbox = MailboxShop(shop.node, shop.person)
        await mailbox.add(box)
        await eventually(mailbox.position)
        route = await mailbox.post("/api/mailboxes/support/token")
        courier = ReceivingShop(shop.node, shop.person, "courier")
        await courier.add(Courier, {}, id="courier")

        async def deliver(number):
            box.put(letter(f"imap{number}.pdf"))
            sent = OutsideFile("id", f"messenger{number}.pdf", "application/pdf", 300_009)
            updates = says(f"file {number}", files=(sent,)), says(f"text {number}")
            return (await courier.receive(*updates))[0].customer

        async def post(number):
            headers = {
                "Authorization": f"Bearer {route['token']}",
                "Content-Type": "message/rfc822",
            }
            request = {"method": "POST", "headers": headers, "body": letter(f"raw{number}.pdf")}
            raw = await AsyncHTTPClient().fetch(
                route["url"], False, request_timeout=PATIENCE_S, **request
            )
            name = f"api{number}.pdf"
            attached = {"name": name, "content": base64.b64encode(pdf(name)).decode()}
            message = {"user": {"id": "1"}, "id": name, "files": [attached]}
            return raw.code, (await shop.as_bridge("messages", message)).code

        async def expect(*numbers):
            ways = ("api", "imap", "messenger", "raw")
            intact = [(f"{way}{number}.pdf", True) for way in ways for number in numbers]
            await eventually(lambda: shop.store.read(read_sent_files), intact)

        await asyncio.to_thread(disk.leave, 3 * RESERVE_MIB)
        await shop.node.jobs.run("check the outside services")
        await shop.store.health.flush()
        alerter, now_ms = ProblemAlerter(shop.services), shop.services.clock.now_ms()
        for minutes in (0, 10):
            await alerter.check(now_ms + minutes * 60_000)
        assert "MB free" in "".join(chat.posts)
        customer = await deliver(1)
        assert await post(1) == (200, 200)
        await expect(1)

        await asyncio.to_thread(disk.leave, RESERVE_MIB // 2)
        await deliver(2)
        await deliver(3)
        await eventually(mailbox.failure, lambda cause: "disk is nearly full" in cause)
        assert "disk_full" in await mailbox.failure_codes()
        worker = shop.services.component(BacklogWorker)
        await until("a download waits", lambda: worker._stalled_at > 0, lambda: None)
        assert await post(2) == (503, 503)
        data_of(await ask(f"{shop.url}/api/messages", await visitor(shop.url), {"msg": "Hello"}))
        await expect(1)

        await asyncio.to_thread(disk.leave, DISK_MIB)
        assert await post(2) == await post(3) == (200, 200)
        await expect(1, 2, 3)
        in_order = [f"{one} {number}" for number in "123" for one in ("file", "text")]
        await eventually(lambda: shop.texts(customer), in_order)
        await eventually(mailbox.failure, "")
