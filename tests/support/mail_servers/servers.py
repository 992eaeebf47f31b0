"""Sets up both servers in a temporary folder."""

import itertools
import os
import shutil
import smtplib
import stat
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.support.certificates import make_authority
from tests.support.mail_servers import configuration
from tests.support.mail_servers.accounts import Account
from tests.support.mail_servers.daemon import Daemon
from tests.support.ports import free_ports
from tests.support.processes import PATIENCE_S, wait_until
from tests.support.resource import Resource

DOVECOT = "/usr/sbin/dovecot"
POSTFIX = "/usr/lib/postfix/sbin/master"
MISSING = "Dovecot 2.3 and Postfix (as root) are missing"
QUEUES = ("incoming", "active", "deferred")


def is_installed() -> bool:
    """Whether both servers can run here. Dovecot 2.4 has another configuration syntax."""
    programs = (DOVECOT, POSTFIX, "/usr/lib/dovecot/imap", "/usr/lib/dovecot/lmtp", "setpriv")
    if os.geteuid() != 0 or not all(map(shutil.which, programs)):
        return False
    return subprocess.check_output([DOVECOT, "--version"]).startswith(b"2.3.")


class Ports(NamedTuple):
    """The ports on 127.0.0.1."""

    imap: int  # with or without STARTTLS
    imaps: int
    submission: int  # with or without STARTTLS; needs a sign-in
    smtps: int  # needs a sign-in
    smtp: int  # where mail from other servers arrives, without a sign-in


class MailServers(Resource):
    """Dovecot and Postfix. While they run, this process and new children trust their certificate.

    ``dovecot_settings`` are further lines of dovecot.conf, such as ``imap_capability = IMAP4rev1``.
    """

    def __init__(self, dovecot_settings: str = "") -> None:
        self.ports = Ports(*free_ports(len(Ports._fields)))
        self._dovecot_settings = dovecot_settings
        self._numbers = itertools.count(1)

    def held(self) -> Iterator[None]:
        with ExitStack() as stack:
            folder = tempfile.TemporaryDirectory(prefix="zmqchat-mail.", dir=_public_folder())
            self.folder = root = Path(stack.enter_context(folder))
            self.certificate = root / "ca.pem"  # for localhost and 127.0.0.1
            self._create_folders()
            self._configure()
            patch = stack.enter_context(pytest.MonkeyPatch.context())
            patch.setenv("SSL_CERT_FILE", str(self.certificate))
            self.dovecot = Daemon(
                [DOVECOT, "-F", "-c", str(root / "dovecot.conf")],
                self.ports.imap,
                root / "dovecot.log",
                root / "run/master.pid",
            )
            self.postfix = Daemon(
                [POSTFIX, "-d", "-c", str(root)],
                self.ports.smtp,
                root / "postfix.log",
                root / "queue/pid/master.pid",
            )
            stack.callback(self.dovecot.kill)
            stack.callback(self.postfix.kill)
            self.repair()
            yield

    @property
    def pids(self) -> set[int]:
        return {one.process.pid for one in (self.dovecot, self.postfix) if one.process}

    def repair(self) -> None:
        """Thaw or start the servers that are frozen or killed."""
        for daemon in (self.dovecot, self.postfix):
            daemon.thaw()
            daemon.start()

    def account(self, name: str = "ann", password: str = "mail-secret") -> Account:
        """Create an account. A name without ``@`` gets a domain that no other account has."""
        address = name if "@" in name else f"{name}@d{next(self._numbers)}.example"
        return Account(self, address, password)

    def submit(self, sender: str, recipients: list[str], raw: bytes) -> None:
        """Hand a mail to Postfix, as another mail server does."""
        with closing(smtplib.SMTP("127.0.0.1", self.ports.smtp, "localhost", PATIENCE_S)) as smtp:
            smtp.sendmail(sender, recipients, raw.replace(b"\r\n", b"\n").replace(b"\n", b"\r\n"))

    def queued(self) -> list[Path]:
        """The mails that Postfix has accepted, but not yet delivered or bounced."""
        found = (path for name in QUEUES for path in (self.folder / "queue" / name).rglob("*"))
        # Postfix marks a complete file as executable.
        return [path for path in found if path.is_file() and os.access(path, os.X_OK)]

    def await_delivered(self) -> None:
        # Look twice, since a mail may move to a queue that was already listed.
        wait_until(lambda: not (self.queued() or self.queued()), "delivery", state=self.queued)

    def doveadm(self, *words: str, check: bool = True) -> str:
        argv = ["doveadm", "-c", str(self.folder / "dovecot.conf"), *words]
        done = subprocess.run(argv, check=False, capture_output=True, text=True, timeout=PATIENCE_S)
        assert not (check and done.returncode), done.stderr
        return done.stdout

    def _create_folders(self) -> None:
        queues = (*QUEUES, "bounce", "defer", "trace", "corrupt", "hold", "private", "public")
        owners = {
            **dict.fromkeys((".", "users", "mail", "queue", "queue/pid"), "root"),
            **dict.fromkeys(("data", *(f"queue/{name}" for name in queues)), "postfix"),
        }
        for name, owner in owners.items():
            (self.folder / name).mkdir(exist_ok=True)
            (self.folder / name).chmod(0o755)
            shutil.chown(self.folder / name, owner)

    def _configure(self) -> None:
        make_authority(self.folder, "ca")
        for name, template in {
            "dovecot.conf": configuration.DOVECOT,
            "main.cf": configuration.POSTFIX_MAIN,
            "master.cf": configuration.POSTFIX_MASTER,
        }.items():
            text = template.format(
                root=self.folder,
                ports=self.ports,
                owner=configuration.OWNER_ID,
                extra=self._dovecot_settings,
            )
            (self.folder / name).write_text(text)
            os.utime(self.folder / name, (0, 0))  # Postfix waits for a new file to settle


def _public_folder() -> Path:
    """A folder for temporary files that the servers' users can enter, unlike a private TMPDIR."""
    folder = Path(tempfile.gettempdir())
    for candidate in (folder, *folder.parents):
        is_open = all(one.stat().st_mode & stat.S_IXOTH for one in (candidate, *candidate.parents))
        if is_open and candidate.stat().st_mode & stat.S_ISVTX:
            return candidate
    return Path("/tmp")
