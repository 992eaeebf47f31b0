"""The scenario ``mail``: one node reads a real mailbox, and also serves a customer and the desk."""

import asyncio
import email.utils
import itertools
import random
import tempfile
import time
from collections.abc import Coroutine
from pathlib import Path

from tests.support import mail_servers
from tests.support.accounts import address_for, ask, connected, data_of, visitor
from tests.support.client import V1, Connection, Event, V1Client, until
from tests.support.cluster_processes import ClusterProcesses
from tests.support.mail_servers import Account, MailServers
from tests.support.mail_servers.shop import MailShop, shop_settings
from tests.support.processes import read_thread_files
from tests.tools.bench.load import Figures
from tests.tools.bench.relay import percentiles
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings
from zmqchat.protocol.client_events import Key

OLD_S = 30 * 86_400
MAILS_PER_ROUND = 4
FILES = 3  # in a large mail, so that each is below the limit for uploads
CHAT_PER_S = 100
CARD = "/api/settings/mailbox/support"


def mail(settings: Settings, folder: Path) -> dict[str, Figures]:
    """Connect a full mailbox, and receive small and large mails."""
    if not mail_servers.is_installed():
        raise BenchError(f"{mail_servers.MISSING}; scripts/test installs them")
    with MailServers() as servers, tempfile.TemporaryDirectory(dir=folder) as own:
        mailbox = _filled_mailbox(servers, settings.old_mails)
        with ClusterProcesses(Path(own), nodes=1, **shop_settings(None)) as cluster:
            return asyncio.run(MailBench(settings, cluster, servers, mailbox).measure())


def _filled_mailbox(servers: MailServers, count: int) -> Account:
    mailbox, date = servers.account("support"), email.utils.formatdate(time.time() - OLD_S)
    for number in range(count):
        raw = f"From: old{number}@home.example\nDate: {date}\nSubject: Old\n\nold\n"
        mailbox.put(raw.encode(), age_s=OLD_S)
    # As in a mailbox that is in use, the mails are indexed and read.
    servers.doveadm("flags", "add", "-u", mailbox.address, r"\Seen", "mailbox", "INBOX")
    return mailbox


class TimingDesk(Connection):
    """Records when each message arrives, by its last line or the name of its file."""

    def __init__(self) -> None:
        super().__init__("anna")
        self.times: dict[str, float] = {}

    def on_event(self, event: Event) -> None:
        if event["key"] == Key.MESSAGE:
            data = event["data"]
            name = data["file"]["name"] if "file" in data else data["msg"].splitlines()[-1]
            self.times[name] = time.monotonic()

    async def time_of(self, name: str) -> float:
        await until(name, lambda: name in self.times, lambda: list(self.times)[-5:])
        return self.times[name]

    async def time_chat(self, customer: V1Client, work: Coroutine[None, None, None]) -> list[float]:
        """Write steadily until the work is done, and return the delay of each message."""
        task, sent = asyncio.create_task(work), {}
        while not task.done():
            name = f"chat-{time.monotonic_ns()}"
            sent[name] = time.monotonic()
            await customer.say(name)
            await asyncio.sleep(1 / CHAT_PER_S)
        await task
        return [await self.time_of(name) - at for name, at in sent.items()]


class MailBench:
    """The measurements on a running node."""

    def __init__(
        self, settings: Settings, cluster: ClusterProcesses, servers: MailServers, mailbox: Account
    ) -> None:
        self._settings = settings
        self._cluster = cluster
        self._servers = servers
        self._mailbox = mailbox
        self._shop = MailShop(lambda: cluster.urls)
        self._desk = TimingDesk()
        self._names = (f"item-{number}" for number in itertools.count())

    async def measure(self) -> dict[str, Figures]:
        (url,) = self._cluster.urls
        await self._shop.sign_in(f"sqlite:///{self._cluster.database}")
        await self._desk.open(await address_for(url, self._shop.agent), V1)
        customer = await connected(url, await visitor(url))
        result = {
            "mail_connect": await self._connect(url),
            "mail_to_desk": await self._small_mails(),
            **await self._large_mails(customer),
        }
        await customer.close()
        await self._desk.close()
        if "old" in self._desk.times:
            raise BenchError("the node has imported old mail")
        return result

    async def _connect(self, url: str) -> Figures:
        """Take the steps of the settings page, and wait for a first mail."""
        shop, xsrf = self._shop, {"X-XSRF-Token": self._shop.agent.xsrf}
        await shop.call(CARD, {"changes": self._mailbox.card(enabled=False)})
        await shop.call(f"{CARD}/secret", {"value": self._mailbox.password})
        began = time.monotonic()
        test = data_of(await ask(f"{url}/api/mailboxes/support/test", shop.agent, {}, **xsrf))
        assert test["ok"], test
        tested = time.monotonic()
        await shop.call(CARD, {"changes": {"enabled": True}})
        await self._small_mail()
        return {"test_s": tested - began, "enabled_to_first_mail_s": time.monotonic() - tested}

    async def _small_mail(self) -> float:
        """Return the seconds from connecting to Postfix until the desk has the mail."""
        name, sender, began = next(self._names), self._servers.account(), time.monotonic()
        await asyncio.to_thread(sender.send, self._mailbox.address, name)
        return await self._desk.time_of(name) - began

    async def _small_mails(self) -> Figures:
        delays = []
        for _ in range(MAILS_PER_ROUND * self._settings.mail_rounds):
            await asyncio.sleep(random.random())  # so that no timer is in step with the mails
            delays.append(await self._small_mail())
        return percentiles(delays)

    async def _large_mails(self, customer: V1Client) -> dict[str, Figures]:
        """Alternate between chat during a large mail, and chat alone for the same time."""
        node = self._cluster.processes["n1"].pid
        Path(f"/proc/{node}/clear_refs").write_text("5")  # resets the peak  # noqa: ASYNC240
        before_mb, durations, during, alone = peak_mb(node), [], [], []
        for _ in range(self._settings.mail_rounds):
            raw, last_file = self._large_mail()
            began = time.monotonic()
            during += await self._desk.time_chat(customer, self._receive(raw, last_file))
            durations.append(self._desk.times[last_file] - began)
            alone += await self._desk.time_chat(customer, asyncio.sleep(durations[-1]))
        (parser,) = " ".join(read_thread_files(node, "children")).split()
        large = {
            "slowest_s": max(durations),
            "node_before_mb": before_mb,
            "node_added_mb": peak_mb(node) - before_mb,
            "parser_peak_mb": peak_mb(int(parser)),
        }
        chat = {"chat_during_large_mail": percentiles(during), "chat_alone": percentiles(alone)}
        return {"large_mail": large, **chat}

    def _large_mail(self) -> tuple[bytes, str]:
        size = self._settings.mail_mb * 10**6 // FILES
        names = [f"{next(self._names)}.pdf" for _ in range(FILES)]
        files = {name: b"%PDF-1.7\n" + random.randbytes(size) for name in names}
        return bytes(self._servers.account().compose(self._mailbox.address, files=files)), names[-1]

    async def _receive(self, raw: bytes, last_file: str) -> None:
        # Not by SMTP: smtplib would hold the GIL, and delay the clients in this process.
        await asyncio.to_thread(self._mailbox.put, raw)
        await self._desk.time_of(last_file)


def peak_mb(pid: int) -> float:
    status = Path(f"/proc/{pid}/status").read_text()
    return int(status.partition("VmHWM:")[2].split()[0]) * 1024 / 10**6
