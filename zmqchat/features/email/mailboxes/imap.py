"""The blocking IMAP commands. Only `append` changes the mailbox."""

import contextlib
import datetime
import imaplib
import re
import socket
import time
import zlib
from collections.abc import Iterator, Sequence
from typing import Any, override

from imapclient import IMAPClient

from zmqchat import __version__
from zmqchat.features.email.accounts.accounts import MailboxCredentials
from zmqchat.features.email.mailboxes.position import DAY_MS, FolderState, ListedMail
from zmqchat.features.email.mailboxes.problems import MailboxError, MailboxProblem, classify
from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.headers import read_date_ms, read_ids, read_sender_check
from zmqchat.features.email.reading.mail import SenderCheck
from zmqchat.features.email.reading.mime import read_head
from zmqchat.outgoing_tls import load_tls_context
from zmqchat.protocol import team_mail
from zmqchat.store.messages.spooled_bytes import SpooledBytes

SILENCE_TIMEOUT_S = 60.0
PIECE_BYTES = 2**20
MAX_RESPONSE_BYTES = 2 * limits.MAX_MAIL_BYTES  # sizes can be estimates
MAX_RESPONSE_LINES = 200_000

_ATOM = re.compile(r"[\w.@+=/-]+", re.ASCII)
_CHANGE = re.compile(rb"\* (\d{1,10}) (EXISTS|EXPUNGE)", re.IGNORECASE)


class _Wire(imaplib.IMAP4):
    """imaplib on a connected socket, with limits on each response.

    It has its own buffer, since that of imaplib limits a search to about 140,000 results.
    """

    def __init__(self, connection: socket.socket, host: str) -> None:
        self._connection = connection
        self._buffer = bytearray()
        self._response_bytes = self._response_lines = 0
        super().__init__(host)

    @override
    def _create_socket(self, _: float | None) -> socket.socket:  # type: ignore[misc]
        return self._connection

    @override
    def send(self, data: Any) -> None:
        if self.sock is not self._connection:  # after STARTTLS, unencrypted input must not count
            self._connection = self.sock
            self._buffer.clear()
        self._response_bytes = self._response_lines = 0
        super().send(data)

    @override
    def append(self, mailbox: Any, flags: Any, date_time: Any, message: Any) -> Any:
        """Send a mail whose lines end in CRLF. imaplib's conversion would need four copies."""
        self.literal = message
        return self.xatom("APPEND", mailbox, flags, date_time)

    @override
    def read(self, size: int) -> bytes:
        while len(self._buffer) < size:
            self._receive()
        data = bytes(self._buffer[:size])
        del self._buffer[:size]
        return data

    @override
    def readline(self) -> bytes:
        self._response_lines += 1
        searched = 0
        while (end := self._buffer.find(b"\n", searched)) < 0:
            searched = len(self._buffer)
            self._receive()
        return self.read(end + 1)

    def _receive(self) -> None:
        if self._response_bytes > MAX_RESPONSE_BYTES or self._response_lines > MAX_RESPONSE_LINES:
            raise MailboxError(MailboxProblem.OTHER, "the server's response is too large")
        data = self.sock.recv(2**16)
        if not data:
            raise MailboxError(MailboxProblem.UNREACHABLE, "the server closed the connection")
        self._response_bytes += len(data)
        self._buffer += data


class _WireClient(IMAPClient):
    def __init__(self, wire: _Wire) -> None:
        self._wire = wire
        super().__init__(wire.host, ssl=False, timeout=SILENCE_TIMEOUT_S)
        self.normalise_times = False
        wire.debug = 0  # IMAPClient would log the text of every mail

    @override
    def _create_IMAP4(self) -> _Wire:
        return self._wire


class ImapSession:
    """One connection; call `greet` first. After an error, it can only be closed."""

    _wire: _Wire
    _client: _WireClient

    def __init__(self, connection: socket.socket) -> None:
        self.can_idle = False
        self._cleanup = contextlib.ExitStack()
        self._connection = self._cleanup.enter_context(connection)
        self._mail_count = 0

    def close(self) -> None:
        with contextlib.suppress(OSError):
            self._cleanup.close()

    def greet(self, host: str, security: str) -> None:
        connection = self._connection
        connection.settimeout(SILENCE_TIMEOUT_S)
        # IMAPClient sends the end of a line separately.
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if security == "tls":
            connection = load_tls_context().wrap_socket(connection, server_hostname=host)
            self._cleanup.enter_context(connection)
        self._wire = _Wire(connection, host)
        self._cleanup.callback(self._wire.shutdown)
        self._client = _WireClient(self._wire)
        if security == "starttls":
            self._client.starttls(load_tls_context())

    def sign_in(self, credentials: MailboxCredentials) -> None:
        user, secret, client = credentials.user, credentials.secret, self._client
        with _refusal_means(MailboxProblem.CREDENTIALS):
            if credentials.is_oauth:
                # A second challenge describes a failure, and needs an empty response.
                responses = iter([f"user={user}\1auth=Bearer {secret}\1\1".encode()])
                self._wire.authenticate("XOAUTH2", lambda _: next(responses, b""))
            elif _ATOM.fullmatch(user) and secret.isascii() and secret.isprintable():
                self._wire.login(user, secret)
            else:
                client.plain_login(user, secret)
        if client.has_capability("ID"):  # 163 and 126 open no folder without it
            with contextlib.suppress(imaplib.IMAP4.error):
                client.id_({"name": "zmqchat", "version": __version__})
        self.can_idle = client.has_capability("IDLE")

    def list_folders(self) -> list[tuple[str, set[bytes]]]:
        """Return each folder's name, and its attributes in lower case."""
        folders = self._client.list_folders()
        return [(name, {flag.lower() for flag in flags}) for flags, _, name in folders]

    def append(self, folder: str, raw: bytes) -> str | None:
        """Add a mail that is marked as read. Return the server's refusal, if any."""
        try:
            self._client.append(folder, raw, [rb"\Seen"])
        except imaplib.IMAP4.abort:
            raise
        except imaplib.IMAP4.error as error:
            return str(error)
        return None

    def examine(self, folder: str) -> FolderState:
        """Open a folder for reading, or open it again to get its current state."""
        with _refusal_means(MailboxProblem.NO_FOLDER):
            state = self._client.select_folder(folder, readonly=True)
        self._wire.untagged_responses.clear()
        self._mail_count = state.get(b"EXISTS", 0)
        return FolderState(state.get(b"UIDVALIDITY", 0), state.get(b"UIDNEXT"), self._mail_count)

    def list_from(self, uid: int) -> list[int]:
        """Return the UIDs from ``uid`` on. If there are none, servers return their newest one."""
        return sorted(self._client.search(f"UID {max(uid, 1)}:*")) if self._mail_count else []

    def list_recent(self, since_ms: int) -> set[int]:
        """Return at least the mail since a time; the server compares days in an unknown zone."""
        day = datetime.datetime.fromtimestamp(max(since_ms - DAY_MS, 0) / 1000, datetime.UTC)
        return set(self._client.search(["SINCE", day.date()]))

    def exists(self, uid: int) -> bool:
        return uid in self._client.search(f"UID {uid}")

    def describe(self, uids: Sequence[int], with_headers: bool = False) -> list[ListedMail]:
        headers = ["BODY.PEEK[HEADER.FIELDS (RECEIVED DATE MESSAGE-ID)]"] if with_headers else []
        found = self._client.fetch(uids, ["INTERNALDATE", *headers])
        return [_parse_listed(uid, found.get(uid, {})) for uid in uids]

    def read_test_headers(self, uid: int) -> tuple[str, SenderCheck | None]:
        """Return the key of a test mail, or "" for another mail, and the check of its sender."""
        head = read_head(self._read_headers(uid))
        results = head.get("authentication-results")
        key = head.get("x-zmqchat-test") or team_mail.find_key(read_ids(head.get("references")))
        return key, read_sender_check(results, "") if results else None

    def read_thread_ids(self, uid: int) -> tuple[str, Sequence[str]]:
        """Return a mail's Message-ID, and the ids that it refers to."""
        head = read_head(self._read_headers(uid))
        references = read_ids(head.get("references") or head.get("in-reply-to"))
        return next(iter(read_ids(head.get("message-id"))), ""), references

    def _read_headers(self, uid: int) -> bytes:
        return _find_content(self._fetch(uid, "BODY.PEEK[HEADER]"))[: limits.MAX_HEADER_BYTES]

    def download(self, uid: int, mail: SpooledBytes) -> int | None:
        """Write a mail to ``mail`` and return its size, or None if it was deleted.

        Of a mail that is too large, only the start may be written.
        """
        size: int | None = self._fetch(uid, "RFC822.SIZE").get(b"RFC822.SIZE")
        if size is None or size <= PIECE_BYTES:
            mail.write(_find_content(self._fetch(uid, "BODY.PEEK[]")))
        elif size <= MAX_RESPONSE_BYTES:  # Exchange only estimates it
            self._download_pieces(uid, size, mail)
        elif headers := self._read_headers(uid):
            mail.write(headers)
            return size
        if len(mail) != size and not self.exists(uid):
            return None
        if not mail and size != 0:
            raise MailboxError(MailboxProblem.OTHER, "the server returned no content")
        return max(len(mail), size or 0) if len(mail) > limits.MAX_MAIL_BYTES else len(mail)

    def _download_pieces(self, uid: int, size: int, mail: SpooledBytes) -> None:
        # A mail that cannot be written is fetched again, and providers limit the daily download.
        while len(mail) != size and len(mail) <= limits.MAX_MAIL_BYTES and not mail.has_failed:
            piece = _find_content(self._fetch(uid, f"BODY.PEEK[]<{len(mail)}.{PIECE_BYTES}>"))
            # A longer piece: the server ignores the range. None: the size is wrong, or the server
            # has failed, and a range cannot show which.
            if not 0 < len(piece) <= PIECE_BYTES:
                mail.clear()
                mail.write(piece or _find_content(self._fetch(uid, "BODY.PEEK[]")))
                return
            mail.write(piece)
            if len(piece) < PIECE_BYTES and len(mail) > size:
                return

    def _fetch(self, uid: int, item: str) -> dict[bytes, Any]:
        return dict(self._client.fetch([uid], [item]).get(uid, {}))

    def idle(self, seconds: float) -> None:
        """Wait until the folder has changed since `examine`, at most for ``seconds``.

        IMAPClient's own IDLE misses lines that are already buffered, and a closed connection.
        """
        wire = self._wire
        counts = wire.untagged_responses.get("EXISTS", [])
        if "EXPUNGE" in wire.untagged_responses or set(counts) - {b"%d" % self._mail_count}:
            return
        wire.send(b"idle IDLE\r\n")
        has_changed = False
        while not (line := self._read_idle_line()).startswith(b"+"):
            if line.startswith(b"idle "):
                self.can_idle = False
                return
            has_changed = has_changed or self._is_change(line)
        if not has_changed:
            self._wait_for_change(time.monotonic() + seconds)
        wire.send(b"DONE\r\n")
        while not self._read_idle_line().startswith(b"idle "):
            pass

    def _wait_for_change(self, deadline: float) -> None:
        with contextlib.suppress(TimeoutError):
            while (left_s := deadline - time.monotonic()) > 0:
                self._wire.sock.settimeout(left_s)
                if self._is_change(self._read_idle_line()):
                    break
        self._wire.sock.settimeout(SILENCE_TIMEOUT_S)

    def _read_idle_line(self) -> bytes:
        line = self._wire.readline()
        if line.upper().startswith(b"* BYE"):
            raise MailboxError(MailboxProblem.UNREACHABLE, line[2:].decode(errors="replace"))
        return line

    def _is_change(self, line: bytes) -> bool:
        match = _CHANGE.match(line)
        if match is None:
            return False
        return match[2].upper() == b"EXPUNGE" or int(match[1]) != self._mail_count


@contextlib.contextmanager
def _refusal_means(problem: MailboxProblem) -> Iterator[None]:
    try:
        yield
    except imaplib.IMAP4.abort:
        raise
    except imaplib.IMAP4.error as error:
        raise classify(str(error), problem) from None


def _find_content(items: dict[bytes, Any]) -> bytes:
    """Return the fetched section; servers spell its name in different ways."""
    content = next((value for key, value in items.items() if key.startswith(b"BODY[")), None)
    return content if isinstance(content, bytes) else b""


def _parse_listed(uid: int, items: dict[bytes, Any]) -> ListedMail:
    arrived = items.get(b"INTERNALDATE")
    at_ms = int(arrived.timestamp()) * 1000 if arrived else None
    if not (headers := _find_content(items)):
        return ListedMail(uid, at_ms)
    head = read_head(headers)
    received = head.get("received").rpartition(";")[2]
    id_hash = zlib.crc32(head.get("message-id").encode(errors="replace"))
    return ListedMail(uid, at_ms, read_date_ms(received), read_date_ms(head.get("date")), id_hash)
