"""A node with one mailbox, and a proxy that gives Dovecot the habits of other servers."""

import asyncio
import contextlib
import email.utils
import re
import time

from tests.support.client import eventually
from tests.support.jobs import SENDERS, keep_running
from tests.support.shop import Shop
from tests.web.one_node import GENEROUS
from tests.web.world import world
from zmqchat.config import Mail
from zmqchat.features.email.mailboxes.position import decode_position
from zmqchat.store.channels import receipts
from zmqchat.store.db import health
from zmqchat.store.models import MessageTable, fetch_rows

CHANNEL = "mailbox-support"
CARD = "/api/settings/mailbox/support"
DAY_S = 24 * 3600


def make_mail(text, *, age_s=0, headers="", padding=0):
    """Return a mail whose message is ``text``; ``padding`` adds that many bytes that are hidden."""
    date = email.utils.formatdate(time.time() - age_s)
    head = f"{headers}From: ann@home.example\nDate: {date}\nMessage-ID: <{time.time_ns()}@home>\n"
    preamble = ("x" * 98 + "\n") * (padding // 100)
    body = f"Content-Type: multipart/mixed; boundary=b\n\n{preamble}--b\n\n{text}\n--b--\n"
    return (head + body).replace("\n", "\r\n").encode()


class MailboxShop(Shop):
    """The mailbox has the id ``support``."""

    async def post(self, path, **body):
        return await self.call(path, body)

    async def change(self, **changes):
        await self.post(CARD, changes=changes)

    async def add(self, account, *, enabled=True, **changes):
        await self.change(**account.card(enabled=False, **changes))
        await self.post(f"{CARD}/secret", value=account.password)
        await self.change(enabled=enabled)

    async def texts(self):
        query = MessageTable.select(MessageTable.msg).order_by(MessageTable.id)
        return [text for (text,) in await self.store.read(fetch_rows, query)]

    async def expect(self, *texts):
        assert await eventually(self.texts, lambda found: len(found) >= len(texts)) == list(texts)

    async def position(self):
        return decode_position(await self.store.read(receipts.read_position, CHANNEL))

    async def failure_codes(self):
        records = (await self.store.read(health.read)).items()
        return {r.cause_code for (s, _), r in records if s.kind == "mailbox" and r.failing_since}

    async def failure(self):
        await self.store.health.flush()
        records = (await self.store.read(health.read)).items()
        return " ".join(r.cause for (s, _), r in records if s.kind == "mailbox" and r.failing_since)


@contextlib.asynccontextmanager
async def open_shop(folder, *, internal=True):
    keep_running(SENDERS, "read the mailboxes")
    async with world(folder, {"mail": Mail(internal=internal), "limits": GENEROUS}) as here:
        asyncio.get_running_loop().set_debug(False)
        yield MailboxShop(here.node, here["root"])


class Proxy:
    """Replaces patterns in the lines of both directions."""

    def __init__(self, servers, replacements=None):
        self.replacements = replacements or {}
        self.commands = []
        self._port = servers.ports.imap
        self._tasks = []

    async def __aenter__(self):
        self._server = await asyncio.start_server(self._serve, "127.0.0.1", 0)
        port = self._server.sockets[0].getsockname()[1]
        self.card = {"imap_server": f"127.0.0.1:{port}", "imap_security": "none"}
        return self

    async def __aexit__(self, *_):
        self._server.close()
        await asyncio.gather(*self._tasks)

    async def _serve(self, reader, writer):
        self._tasks.append(asyncio.current_task())
        responses, commands = await asyncio.open_connection("127.0.0.1", self._port)
        await asyncio.gather(
            self._copy(reader, commands, self.commands), self._copy(responses, writer, [])
        )

    async def _copy(self, reader, writer, log):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while line := await reader.readline():
                log.append(line)
                for pattern, replacement in self.replacements.items():
                    line = re.sub(pattern, replacement, line)
                writer.write(line)
                await writer.drain()
