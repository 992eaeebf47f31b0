"""The scenario ``memory``: the resident memory of one node and its mail parser, with large files.

The node uses SQLite and real mail servers. It restarts before each measurement, since memory that
it has kept would hide a rise.
"""

import asyncio
import contextlib
import itertools
import json
import random
import tempfile
import threading
import zlib
from collections.abc import Awaitable, Iterator, Sequence
from pathlib import Path
from typing import Any

from tornado.httpclient import AsyncHTTPClient

from tests.support import mail_servers
from tests.support.accounts import Person, address_for, bearer, connected, data_of, visitor
from tests.support.client import V1
from tests.support.cluster_processes import ClusterProcesses
from tests.support.mail_servers import Account, MailServers
from tests.support.mail_servers.shop import MailShop, shop_settings
from tests.support.processes import PATIENCE_S, child_pids
from tests.tools.bench.load import Figures
from tests.tools.bench.mail import TimingDesk
from tests.tools.bench.relay import percentiles
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings

MIB = 2**20
ANSWERS = 3
PHOTOS = 4  # with 16 MiB together if a mail has 25
SAMPLE_S = 0.01
POLL_S = 0.2


def memory(settings: Settings, folder: Path) -> dict[str, Figures]:
    """Measure each job with large files alone, and then all of them beside a chat."""
    if not mail_servers.is_installed():
        raise BenchError(f"{mail_servers.MISSING}; scripts/test installs them")
    with MailServers() as servers, tempfile.TemporaryDirectory(dir=folder) as own:
        mailbox = servers.account("support")
        with ClusterProcesses(
            Path(own),
            nodes=1,
            own_argv=lambda _name, argv: settings.build.command(argv[1:]),  # not forked
            **shop_settings(mailbox),
        ) as cluster:
            return asyncio.run(MemoryBench(settings, cluster, servers, mailbox).measure())


class MemoryWatch:
    """The memory of a process and its children, in MiB."""

    def __init__(self, pid: int) -> None:
        self._pid = pid
        self.before = self.peak = self.read()

    def read(self) -> float:
        # Until a child has started its program, it shows the memory of its parent.
        own = _read_proc(self._pid, "cmdline")
        children = [pid for pid in child_pids(self._pid) if _read_proc(pid, "cmdline") != own]
        return sum(_read_mib(pid, "VmRSS") for pid in (self._pid, *children))

    @contextlib.contextmanager
    def sampling(self) -> Iterator[None]:
        """Update ``peak``. The kernel's marks add the peaks that fall between two samples."""
        known = {pid: _read_mib(pid, "VmRSS") for pid in (self._pid, *child_pids(self._pid))}
        for pid in known:
            Path(f"/proc/{pid}/clear_refs").write_text("5")  # resets the mark
        has_ended = threading.Event()

        def sample() -> None:
            while not has_ended.wait(SAMPLE_S):
                self.peak = max(self.peak, self.read())

        (thread := threading.Thread(target=sample)).start()
        try:
            yield
        finally:
            has_ended.set()
            thread.join()
        rise = max(_read_mib(pid, "VmHWM") - before for pid, before in known.items())
        self.peak = max(self.peak, self.before + rise)


def _read_proc(pid: int, name: str) -> str:
    try:
        return Path(f"/proc/{pid}/{name}").read_text()
    except OSError:  # the process has ended
        return ""


def _read_mib(pid: int, field: str) -> float:
    rest = _read_proc(pid, "status").partition(f"{field}:")[2]
    return int(rest.split()[0]) / 1024 if rest else 0


def _photo(size: int) -> bytes:
    """Return a PNG of noise, which the node does not decode."""
    head = (4000).to_bytes(4) + (3000).to_bytes(4) + bytes([8, 2, 0, 0, 0])
    parts = (b"IHDR" + head, b"IDAT" + random.randbytes(size), b"IEND")
    chunks = ((len(one) - 4).to_bytes(4) + one + zlib.crc32(one).to_bytes(4) for one in parts)
    return b"\x89PNG\r\n\x1a\n" + b"".join(chunks)


class MemoryBench:
    """The measurements on a running node."""

    def __init__(
        self, settings: Settings, cluster: ClusterProcesses, servers: MailServers, mailbox: Account
    ) -> None:
        self._settings = settings
        self._cluster = cluster
        self._servers = servers
        self._mailbox = mailbox
        self._shop = MailShop(lambda: cluster.urls)
        self._file_bytes = settings.mail_mb * MIB - 1000  # just below the limit of a file
        self._photo_bytes = settings.mail_mb * MIB * 16 // 25
        self._numbers = itertools.count()

    async def measure(self) -> dict[str, Figures]:
        await self._shop.sign_in(f"sqlite:///{self._cluster.database}")
        small = await self._fetch(*self._write_mail(self._servers.account()))
        chat = await self._fill_chat()
        rises = {
            "one_answer_mib": await self._rise_of_answers(1),
            "three_answers_mib": await self._rise_of_answers(ANSWERS),
        }
        self._restart()
        rises["transcript_mib"] = await self._rise(self._download_transcript(chat))
        name, raw = self._write_mail(self._servers.account(), is_large=True)
        self._restart()
        rises["fetched_mail_mib"] = await self._rise(self._fetch(name, raw))
        rises["posted_mail_mib"] = await self._rise_of_posted_mail()
        self._restart()
        await self._show_original(small)  # starts the parser
        rises["original_mib"] = await self._rise(self._show_original(await self._find(name)))
        return {"memory_rise": rises, **await self._measure_together(chat)}

    def _restart(self) -> None:
        self._cluster.stop("n1")
        self._cluster.start("n1")

    async def _rise(self, work: Awaitable[object]) -> float:
        watch = MemoryWatch(self._cluster.processes["n1"].pid)
        with watch.sampling():
            await work
        return watch.peak - watch.before

    async def _rise_of_answers(self, count: int) -> float:
        answers = [await self._prepare_answer() for _ in range(count)]
        self._restart()
        return await self._rise(self._send(answers))

    async def _rise_of_posted_mail(self) -> float:
        token = (await self._shop.call("/api/mailboxes/support/token", {}))["token"]
        name, raw = self._write_mail(self._servers.account(), is_large=True)
        self._restart()
        posting = self._post(
            "/api/mailboxes/support/mail", bearer("", token), raw, "message/rfc822"
        )
        rise = await self._rise(posting)
        await self._find(name)
        return rise

    async def _measure_together(self, chat: str) -> dict[str, Figures]:
        """The pause afterwards is too short for the parser to end."""
        answers = [await self._prepare_answer() for _ in range(ANSWERS)]
        mail = self._write_mail(self._servers.account(), is_large=True)
        self._restart()
        (url,), desk = self._cluster.urls, TimingDesk()
        await desk.open(await address_for(url, self._shop.agent), V1)
        customer = await connected(url, await visitor(url))

        async def receive_and_download() -> None:
            """Download again and again, so that a transcript meets every other peak."""
            others = asyncio.gather(self._send(answers), self._fetch(*mail))
            while not others.done():
                await self._download_transcript(chat)
            await others

        watch = MemoryWatch(self._cluster.processes["n1"].pid)
        with watch.sampling():
            during = await desk.time_chat(customer, receive_and_download())
        alone = await desk.time_chat(customer, asyncio.sleep(self._settings.seconds))
        await customer.close()
        await desk.close()
        together = {
            "before_mib": watch.before,
            "peak_mib": watch.peak,
            "after_mib": watch.read(),
            "after_without_parser_mib": self._cluster.processes["n1"].rss_kib() / 1024,
        }
        return {
            "memory_together": together,
            "memory_chat_during": percentiles(during),
            "memory_chat_alone": percentiles(alone),
        }

    def _pdf(self) -> bytes:
        return b"%PDF-1.7\n" + random.randbytes(self._file_bytes)

    def _write_mail(self, sender: Account, *, is_large: bool = False) -> tuple[str, bytes]:
        """Return the sender's name, and a mail with one line of HTML."""
        name = f"Customer {next(self._numbers)}"
        files = {"plan.pdf": self._pdf()} if is_large else {}
        mail = sender.compose(
            self._mailbox.address, files=files, from_=f"{name} <{sender.address}>"
        )
        mail.get_body().set_content("<p>See the <b>plan</b>.</p>", subtype="html")
        return name, bytes(mail)

    async def _fetch(self, name: str, raw: bytes) -> str:
        """Let the node read a mail by IMAP, and return its conversation."""
        await asyncio.to_thread(self._mailbox.put, raw)
        return await self._find(name)

    async def _find(self, name: str) -> str:
        async with asyncio.timeout(PATIENCE_S):
            while True:
                listing = json.loads(await self._get("/api/conversations?list=all"))
                for customer, display_name in listing["displayNames"].items():
                    if display_name == name:
                        return customer
                await asyncio.sleep(POLL_S)

    async def _post(self, path: str, person: Person, body: bytes, mime: str) -> Any:
        response = await AsyncHTTPClient().fetch(
            self._cluster.urls[0] + path,
            method="POST",
            body=body,
            headers={**person.headers, "X-XSRF-Token": person.xsrf, "Content-Type": mime},
            request_timeout=PATIENCE_S,
            raise_error=False,
        )
        return data_of(response)

    async def _prepare_answer(self) -> dict[str, str]:
        """Return an answer to a new mail, with an uploaded file."""
        customer = await self._fetch(*self._write_mail(self._servers.account()))
        path = f"/api/files/{customer}?name=plan.pdf"
        file = await self._post(path, self._shop.agent, self._pdf(), "application/pdf")
        return {"msg": "Here is the plan.", "receiver": customer, "file": file["id"]}

    async def _send(self, answers: Sequence[dict[str, str]]) -> None:
        await asyncio.gather(*(self._shop.call("/api/messages", answer) for answer in answers))
        async with asyncio.timeout(PATIENCE_S):
            for customer in (answer["receiver"] for answer in answers):
                while (states := {*(await self._shop.states(customer)).values()}) <= {"queued"}:  # noqa: ASYNC110
                    await asyncio.sleep(POLL_S)
                if states != {"sent"}:
                    raise BenchError(f"an answer has ended as {states}")

    async def _fill_chat(self) -> str:
        person = await visitor(self._cluster.urls[0])
        for _ in range(PHOTOS):
            path, photo = (
                f"/api/files/{person.user}?name=tent.png",
                _photo(self._photo_bytes // PHOTOS),
            )
            file = await self._post(path, person, photo, "image/png")
            await self._shop.call("/api/messages", {"msg": "A photo.", "file": file["id"]}, person)
        return person.user

    async def _get(self, path: str) -> bytes:
        """Unlike `MailShop.fetch`, this does not repeat a slow request."""
        url, headers = self._cluster.urls[0] + path, self._shop.agent.headers
        return (
            await AsyncHTTPClient().fetch(url, headers=headers, request_timeout=PATIENCE_S)
        ).body

    async def _download_transcript(self, customer: str) -> None:
        page = await self._get(f"/api/conversations/{customer}/transcript?format=html")
        if len(page) < self._photo_bytes:
            raise BenchError("the transcript lacks its photos")

    async def _show_original(self, customer: str) -> None:
        (mail,) = await self._shop.call(f"/api/conversations/{customer}/mails")
        page = await self._get(f"/api/conversations/{customer}/mails/{mail['id']}/html")
        if b"<b>plan</b>" not in page:
            raise BenchError("the original lacks its text")
