"""The scenarios ``backups`` and ``backups-mariadb``: attachments arrive as mail between backups.

``backups`` also compares nights with few and many files in a bucket.
"""

import asyncio
import contextlib
import email.utils
import itertools
import os
import resource
import shutil
import statistics
import sys
import time
import urllib.request
from base64 import encodebytes
from pathlib import Path

from tests.support import databases
from tests.support.backups.files import add_files
from tests.support.backups.installation import FolderInstallation, temporary_installation
from tests.support.backups.targets import GARAGE, s3_bucket
from tests.support.buckets import Garage, running_garage
from tests.support.mail_servers.shop import MailShop
from tests.support.ports import free_ports
from tests.support.processes import read_thread_files
from tests.tools.bench.load import Figures
from tests.tools.bench.servers import BenchError
from tests.tools.bench.settings import Settings

MB = 1_000_000  # the size of each attachment
DAILY_SHARE = 0.02  # of the attachments; the rest is there before the first backup
GROWTH = 10  # of the moved files
MAILBOX = {"id": "support", "address": "support@shop.example"}
POLL_S = 0.1
MAX_S = 3600


def backups(settings: Settings, folder: Path) -> dict[str, Figures]:
    with temporary_installation(folder) as server:
        figures = _measure(settings, server, server.layout.database_url, server.layout.data)
    return {"backups": figures} | _compare_moved(settings, folder)


def _compare_moved(settings: Settings, folder: Path) -> dict[str, Figures]:
    count = settings.attachments_mb // GROWTH
    daily = max(1, round(count * DAILY_SHARE))
    few, many = (_measure_moved(folder, total, daily) for total in (count, count * GROWTH))
    return {
        "backups_few_moved": few,
        "backups_many_moved": many,
        "backups_moved_growth": {name: many[name] / few[name] for name in few},
    }


def _measure_moved(folder: Path, count: int, daily: int) -> Figures:
    """The later night includes its sampled checks, which read 2/28 of the moved bytes."""
    with (
        temporary_installation(folder) as server,
        running_garage(server.folder / "store") as store,
    ):
        server.set_up(files=store.files)
        _move_new_files(server, store, count)
        server.run("db", "compact", "--config", server.layout.config)
        with s3_bucket(offsite := server.folder / "garage") as (target, credentials):
            first = _back_up(server, ("offsite", target), credentials | store.variables)
            _move_new_files(server, store, daily)
            before_mb = _size_mb(offsite / "data")
            later = _back_up(server, (), store.variables)
        return {
            "moved_mb": count,
            "first_backup_cpu_s": first["cpu_s"],
            "first_backup_memory_mb": first["memory_mb"],
            "later_backup_cpu_s": later["cpu_s"],
            "later_backup_memory_mb": later["memory_mb"],
            "later_upload_mb": _size_mb(offsite / "data") - before_mb,
        }


def _move_new_files(server: FolderInstallation, store: Garage, count: int) -> None:
    add_files(server.layout.database_url, [MB] * count)
    asyncio.run(store.move(server.layout.database_url))


def backups_mariadb(settings: Settings, folder: Path) -> dict[str, Figures]:
    if not databases.is_installed():
        raise BenchError("MariaDB is missing; scripts/test --long installs it")
    with temporary_installation(folder) as server:
        (own := server.root / "mariadb").mkdir()
        with databases.MariaServer(own) as mariadb:
            url = mariadb.fresh()
            data = own / "data" / url.rpartition("/")[2]
            return {"backups_mariadb": _measure(settings, server, url, data)}


def _measure(settings: Settings, server: FolderInstallation, url: str, data: Path) -> Figures:
    if not (GARAGE and shutil.which("restic")):
        raise BenchError("restic or Garage is missing; scripts/test --long installs them")
    unused = {"server": f"127.0.0.1:{free_ports(1)[0]}", "security": "none", "internal": True}
    server.set_up(database=url, mailboxes=[MAILBOX], mail={**unused, "sender": "chat@shop.example"})
    daily = round(settings.attachments_mb * DAILY_SHARE)
    arrivals = [daily] * (settings.nights - 1)
    nights, bucket = [], server.folder / "garage"
    with s3_bucket(bucket) as (target, credentials), server.node():
        token = asyncio.run(_create_token(server, url))
        for count in (settings.attachments_mb - sum(arrivals), *arrivals):
            for _ in range(count):
                _post_mail(server, token)
            before_mb = _size_mb(bucket / "data")
            night = _back_up(server, () if nights else ("offsite", target), credentials)
            nights.append(night | {"upload_mb": _size_mb(bucket / "data") - before_mb})
            figures = ", ".join(f"{name} {value:.0f}" for name, value in nights[-1].items())
            print(f"night {len(nights)}: {figures}", file=sys.stderr)
        return {
            "attachments_mb": settings.attachments_mb,
            "database_mb": _size_mb(data),
            "local_backups_mb": _size_mb(server.layout.backups),
            "offsite_backups_mb": _size_mb(bucket / "data"),
            "peak_disk_mb": max(night["disk_mb"] for night in nights),
            "peak_memory_mb": max(night["memory_mb"] for night in nights),
            "nightly_attachments_mb": daily,
            "nightly_upload_mb": statistics.mean(night["upload_mb"] for night in nights[1:]),
            "last_backup_cpu_s": nights[-1]["cpu_s"],
            "last_backup_memory_mb": nights[-1]["memory_mb"],
        }


async def _create_token(server: FolderInstallation, url: str) -> str:
    shop = MailShop(lambda: [server.url])
    await shop.sign_in(url)
    return (await shop.call("/api/mailboxes/support/token", {}))["token"]


def _post_mail(server: FolderInstallation, token: str) -> None:
    """Post a mail from a new sender, with a file that cannot be compressed."""
    name = os.urandom(8).hex()
    content = encodebytes(b"%PDF-1.4\n" + os.urandom(MB - 16) + b"\n%%EOF\n").decode()
    raw = (
        f"From: ann@{name}.example\nTo: {MAILBOX['address']}\nSubject: Invoice\n"
        f"Date: {email.utils.formatdate()}\nMessage-ID: <{name}@home.example>\nMIME-Version: 1.0\n"
        "Content-Type: multipart/mixed; boundary=part\n\n--part\n\nThe invoice is attached.\n"
        "--part\nContent-Type: application/pdf\nContent-Transfer-Encoding: base64\n"
        f"Content-Disposition: attachment; filename=invoice.pdf\n\n{content}--part--\n"
    )
    request = urllib.request.Request(
        f"{server.url}/api/mailboxes/support/mail",
        raw.replace("\n", "\r\n").encode(),
        {"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"},
    )
    with urllib.request.urlopen(request, timeout=MAX_S) as response:
        if b'"stored"' not in (body := response.read()):
            raise BenchError(f"a mail was not stored: {body!r}")


def _back_up(
    server: FolderInstallation, arguments: tuple[str, ...], credentials: dict[str, str]
) -> Figures:
    (temporary := server.root / "tmp").mkdir(exist_ok=True)
    disk_mb = memory_mb = 0.0
    deadline, before = time.monotonic() + MAX_S, resource.getrusage(resource.RUSAGE_CHILDREN)
    with server.start("server", "backup", *arguments, TMPDIR=str(temporary), **credentials) as run:
        for sample in itertools.count():
            if run.returncode is not None or time.monotonic() > deadline:
                break
            if sample % 10 == 0:
                disk_mb = max(disk_mb, _size_mb(server.root))
            memory_mb = max(memory_mb, _memory_mb(run.pid))
            time.sleep(POLL_S)
    if run.returncode:
        raise BenchError(f"the backup ended with {run.returncode}: {run.output_tail}")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return {"disk_mb": disk_mb, "memory_mb": memory_mb, "cpu_s": sum(after[:2]) - sum(before[:2])}


def _memory_mb(pid: int | str) -> float:
    """Return the sum of the peak sizes of a process and of its running descendants."""
    try:
        kib = int(Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0])
        children = " ".join(read_thread_files(pid, "children")).split()
    except OSError, IndexError:  # it has just ended
        return 0.0
    return kib * 1024 / MB + sum(map(_memory_mb, children))


def _size_mb(folder: Path) -> float:
    size = 0
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                size += Path(parent, name).stat().st_size
    return size / MB
