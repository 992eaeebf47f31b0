"""One mail account: what its owner and its provider can do."""

import email
import email.policy
import email.utils
import itertools
import math
import mimetypes
import os
import re
import shutil
import time
from collections.abc import Mapping
from email.message import EmailMessage
from pathlib import Path
from typing import TYPE_CHECKING, Any

from tests.support.mail_servers.configuration import OWNER_ID
from tests.support.processes import wait_until

if TYPE_CHECKING:
    from tests.support.mail_servers.servers import MailServers

# By default, a long id in In-Reply-To would be encoded, which no mail program does.
POLICY = email.policy.default.clone(max_line_length=998)

_numbers = itertools.count(1)


def text_of(mail: EmailMessage) -> str:
    return mail.get_body(("plain",)).get_content()


class Account:
    """All methods block. The inbox is read from its files, so also while Dovecot is down."""

    def __init__(self, servers: MailServers, address: str, password: str) -> None:
        self.address = address
        self.maildir = servers.folder / "mail" / address
        self._servers = servers
        for name in (".", "new", "cur", "tmp"):
            (self.maildir / name).mkdir()
            shutil.chown(self.maildir / name, OWNER_ID, OWNER_ID)
        self._write_password(password)

    def settings(self, **changes: object) -> dict[str, Any]:
        """Return an entry of ``mailboxes`` in nodes.yaml."""
        return self.card(**{"id": "support", "password_file": str(self.password_file), **changes})

    def card(self, **changes: object) -> dict[str, Any]:
        """Return the values that an admin enters in the browser, without the password."""
        return {
            "address": self.address,
            "imap_server": f"127.0.0.1:{self._servers.ports.imaps}",
            "imap_security": "tls",
            "smtp_server": f"127.0.0.1:{self._servers.ports.submission}",
            "smtp_security": "starttls",
            **changes,
        }

    # -- the owner ------------------------------------------------------------------------------

    def compose(
        self,
        to: str,
        text: str = "Hello",
        *,
        files: Mapping[str, bytes] | None = None,
        **headers: str | None,
    ) -> EmailMessage:
        """Build a mail. ``in_reply_to`` sets In-Reply-To, and so on; None leaves a header out."""
        mail = EmailMessage(POLICY)
        defaults = {
            "from_": self.address,
            "to": to,
            "subject": "Question",
            "date": email.utils.formatdate(),
            "message_id": email.utils.make_msgid(domain="home.example"),
        }
        for name, value in (defaults | headers).items():
            if value is not None:
                mail[name.strip("_").replace("_", "-").title()] = value
        mail.set_content(text)
        for name, content in (files or {}).items():
            kind = mimetypes.guess_type(name)[0] or "application/octet-stream"
            part = email.message.MIMEPart()  # with lines of the usual length
            part.set_content(content, *kind.split("/"), filename=name)
            if not mail.is_multipart():
                mail.make_mixed()
            mail.attach(part)
        return mail

    def compose_reply(self, mail: EmailMessage, text: str, **options: Any) -> EmailMessage:
        """Build a reply as a mail program does, with the whole mail quoted below the text."""
        quote = "".join(f"> {line}\n" for line in text_of(mail).splitlines())
        defaults = {
            "to": str(mail["Reply-To"] or mail["From"]),
            "text": f"{text}\n\nOn {mail['Date']}, {mail['From']} wrote:\n{quote}",
            "subject": f"Re: {mail.get('Subject', '').removeprefix('Re: ')}",
            "in_reply_to": mail["Message-ID"].strip(),
            "references": f"{mail.get('References', '')} {mail['Message-ID']}".strip(),
        }
        return self.compose(**defaults | options)

    def submit(self, mail: EmailMessage) -> EmailMessage:
        """Send a mail to its To and Cc; Postfix delivers it a moment later."""
        fields = [*mail.get_all("To", []), *mail.get_all("Cc", [])]
        recipients = [one.addr_spec for field in fields for one in field.addresses]
        self._servers.submit(self.address, recipients, mail.as_bytes())
        return mail

    def send(self, to: str, text: str = "Hello", **options: Any) -> EmailMessage:
        return self.submit(self.compose(to, text, **options))

    def reply(self, mail: EmailMessage, text: str, **options: Any) -> EmailMessage:
        return self.submit(self.compose_reply(mail, text, **options))

    def files(self) -> list[Path]:
        """The files of the inbox in the order of their UIDs. Their names end with the IMAP flags.

        A name starts with the time at which delivery began. If that was interrupted, later mails
        can have lower UIDs.
        """
        paths = [*(self.maildir / "new").iterdir(), *(self.maildir / "cur").iterdir()]
        paths.sort(key=lambda path: [int(n) for n in re.findall(r"\d+", path.name)[:2]])
        listing = self.maildir / "dovecot-uidlist"
        lines = (
            re.findall(r"(?m)^(\d+) [^:\n]*:([^:\n]+)", listing.read_text())
            if listing.exists()
            else []
        )
        uids = {name: int(uid) for uid, name in lines}
        return sorted(paths, key=lambda path: uids.get(path.name.partition(":")[0], math.inf))

    def mails(self) -> list[EmailMessage]:
        return [email.message_from_bytes(path.read_bytes(), policy=POLICY) for path in self.files()]

    def await_mails(self, count: int = 1) -> list[EmailMessage]:
        """Wait until the inbox has at least this many mails, and return all."""
        wait_until(
            lambda: len(self.files()) >= count,
            f"{count} mails for {self.address}",
            state=lambda: f"{len(self.files())} mails\n{self._servers.postfix.log[-2000:]}",
        )
        return self.mails()

    # -- the provider ---------------------------------------------------------------------------

    def put(self, mail: bytes | EmailMessage, *, age_s: float = 0) -> None:
        """Put a mail into the inbox unchanged, as if it had arrived ``age_s`` ago."""
        seconds, micros = divmod(time.time_ns() // 1000, 1_000_000)
        draft = self.maildir / "tmp" / f"{seconds}.M{micros}P{next(_numbers)}.test"
        draft.write_bytes(bytes(mail))
        draft.chmod(0o644)
        os.utime(draft, (seconds - age_s, seconds - age_s))
        draft.rename(self.maildir / "new" / draft.name)

    def set_password(self, password: str) -> None:
        """Change the password, which is also the only valid XOAUTH2 token. Sessions stay open."""

        def attempt() -> str:
            return self._servers.doveadm("auth", "test", self.address, password, check=False)

        self._write_password(password)
        wait_until(lambda: "succeeded" in attempt(), "the password", state=attempt, every_s=0.2)

    def kick(self) -> None:
        """End the account's IMAP sessions with BYE."""
        self._servers.doveadm("kick", self.address, check=False)

    def renumber(
        self, *, first_uid: int = 1, same_validity: bool = False, reset_dates: bool = False
    ) -> None:
        """Give the mails new UIDs, as a move to another server does. Restarts Dovecot."""
        self._servers.dovecot.kill()
        uids = self.maildir / "dovecot-uidlist"
        old = re.search(r" V(\d+)", uids.read_text()) if uids.exists() else None
        validity = (int(old[1]) if old else 1) + (not same_validity)
        files = self.files()
        for index in self.maildir.glob("dovecot*"):
            index.unlink()
        lines = [f"{uid} :{file.name}\n" for uid, file in enumerate(files, first_uid)]
        uids.write_text("".join([f"3 V{validity} N{first_uid + len(files)}\n", *lines]))
        shutil.chown(uids, OWNER_ID, OWNER_ID)
        for file in files if reset_dates else ():
            file.touch()
        self._servers.dovecot.start()

    def _write_password(self, password: str) -> None:
        self.password = password
        self.password_file = self._servers.folder / f"{self.address}.password"
        self.password_file.touch(0o600)
        self.password_file.write_text(password)
        entry = self._servers.folder / "users" / self.address
        entry.write_text(f"{self.address}:{{PLAIN}}{password}::::::\n")
        entry.chmod(0o644)
        os.utime(entry, (0, next(_numbers)))  # Dovecot compares whole seconds
