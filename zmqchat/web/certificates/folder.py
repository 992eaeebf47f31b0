"""The files of a domain, through which the nodes and commands of one machine cooperate."""

import contextlib
import fcntl
import os
import time
from collections.abc import Iterator
from pathlib import Path

import msgspec

from zmqchat.config import Config, sqlite_path
from zmqchat.config.sections.acme import Acme
from zmqchat.file_access import describe_os_error, replace_file
from zmqchat.service_account import rights_for
from zmqchat.web.certificates.schedule import IssuedCertificate, OrderHistory, next_order_at
from zmqchat.web.server.tls import parse_validity

_DIRECTORY_LABEL = "Directory: "  # starts the certificate's file; PEM allows such text


class CertificateStatus(msgspec.Struct, frozen=True):
    """The output of `zmqchat certificate show`. Times are milliseconds since 1970."""

    domain: str
    valid: bool
    expires_at: int | None
    renews_at: int
    error: str
    failed_at: int | None
    file: str

    @property
    def summary(self) -> str:
        if self.expires_at is None:
            return f"{self.domain}: no certificate yet"
        state = "valid until" if self.valid else "expired on"
        return f"{self.domain}: {state} {format_time(self.expires_at)}"


def format_time(at_ms: int) -> str:
    return time.strftime("%Y-%m-%d at %H:%M UTC", time.gmtime(at_ms // 1000))


def now_ms() -> int:
    return time.time_ns() // 1_000_000


class CertificateFolder:
    """A folder that is named after its domain. All methods block."""

    def __init__(self, path: Path, acme: Acme) -> None:
        self.path = path
        self.domain = path.name
        self.account_key = path / "account.key"
        # Key and chain share a file, so that no crash can leave a mismatched pair.
        self.certificate = path / "certificate.pem"
        self.challenge = path / "challenge"  # the answer that the authority is about to request
        self.renewal_request = path / "renew"
        self._history = path / "orders.json"
        self._acme = acme

    @classmethod
    def from_config(cls, config: Config) -> CertificateFolder:
        database = sqlite_path(config.database)
        default = (Path(database).parent if database else Path()) / "certificates"
        root = Path(config.acme.folder or default).absolute()
        host = config.node_host(config.nodes[0]) if config.nodes else config.public_hosts(None)[0]
        return cls(root / host, config.acme)

    def describe(self, error: OSError) -> str:
        return f"acme.folder: {self.path}: {describe_os_error(error)}"

    def create(self) -> None:
        for path in (self.path.parent, self.path):
            with contextlib.suppress(FileExistsError), rights_for(path):
                path.mkdir(mode=0o700, parents=True)
                if (
                    os.geteuid() == path.stat().st_uid == 0
                ):  # the service must be able to use it later
                    parent = path.parent.stat()
                    os.chown(path, parent.st_uid, parent.st_gid, follow_symlinks=False)

    def write_issued(self, key: bytes, chain: str) -> None:
        text = f"{_DIRECTORY_LABEL}{self._acme.directory}\n{chain.strip()}\n"
        replace_file(self.certificate, text.encode() + key)

    def read_issued(self) -> IssuedCertificate | None:
        """Return None if the file is missing, damaged or only a placeholder."""
        with contextlib.suppress(FileNotFoundError, ValueError), rights_for(self.certificate):
            label, _, pem = self.certificate.read_text(encoding="ascii").partition("\n")
            if label.startswith(_DIRECTORY_LABEL) and (validity := parse_validity(pem)):
                times = (int(moment.timestamp()) * 1000 for moment in validity)
                return IssuedCertificate(label.removeprefix(_DIRECTORY_LABEL), *times)
        return None

    def write_history(self, history: OrderHistory) -> None:
        replace_file(self._history, msgspec.json.encode(history))

    def read_history(self) -> OrderHistory:
        """Return the history; it is empty after the operator has changed the settings."""
        settings = f"{self._acme.directory} {self._acme.email} {self._acme.http}"
        with (
            contextlib.suppress(FileNotFoundError, ValueError, msgspec.DecodeError),
            rights_for(self._history),
        ):
            history = msgspec.json.decode(self._history.read_bytes(), type=OrderHistory)
            if history.settings == settings:
                return history
        return OrderHistory(settings)

    def read_status(self) -> CertificateStatus:
        history, issued, now = self.read_history(), self.read_issued(), now_ms()
        return CertificateStatus(
            domain=self.domain,
            valid=issued is not None and now <= issued.expires_at,
            expires_at=issued.expires_at if issued else None,
            renews_at=next_order_at(issued, history, self._acme.directory, now),
            error=history.error,
            failed_at=history.ended_at if history.error else None,
            file=str(self.certificate),
        )

    def has_wanted_certificate(self) -> bool:
        """Whether the certificate is valid, and from the authority that is now configured."""
        issued = self.read_issued()
        return (
            issued is not None
            and issued.directory == self._acme.directory
            and now_ms() <= issued.expires_at
        )

    def is_order_due(self) -> bool:
        return self.renewal_request.exists() or self.read_status().renews_at <= now_ms()

    def lock_for_order(self) -> contextlib.AbstractContextManager[bool]:
        """Yield whether this is the only node that places an order."""
        return _lock(self.path.parent, fcntl.LOCK_EX | fcntl.LOCK_NB)

    def mark_in_use(self) -> contextlib.AbstractContextManager[bool]:
        return _lock(self.path, fcntl.LOCK_SH)

    def is_in_use(self) -> bool:
        """Whether a node with this folder is running."""
        try:
            with _lock(self.path, fcntl.LOCK_EX | fcntl.LOCK_NB) as is_free:
                return not is_free
        except FileNotFoundError:
            return False


@contextlib.contextmanager
def _lock(directory: Path, operation: int) -> Iterator[bool]:
    with rights_for(directory):
        descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
    try:
        is_locked = False
        with contextlib.suppress(BlockingIOError):
            fcntl.flock(descriptor, operation)
            is_locked = True
        yield is_locked
    finally:
        os.close(descriptor)
