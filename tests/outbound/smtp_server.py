"""A real SMTP server that requires TLS and a login, and records the mails that it receives."""

import asyncio
import ssl
import threading
from collections.abc import Iterator
from email import message_from_bytes, policy
from email.message import EmailMessage
from pathlib import Path
from typing import Any

from aiosmtpd.smtp import SMTP, AuthResult, Envelope, LoginPassword, Session

from tests.support.certificates import make_authority
from tests.support.loop_thread import LoopThread
from tests.support.processes import PATIENCE_S
from tests.support.resource import Resource

USER, PASSWORD = "chat", "correct horse"


class SmtpServer(Resource):
    """Runs in a separate thread; clients must trust ``certificate``.

    If set, ``refusal`` is the reply to DATA, and ``refusal_of_recipient`` the reply to RCPT.
    The reply to RCPT waits for ``resume``.
    """

    def __init__(self, folder: Path) -> None:
        make_authority(folder, "post", "DNS:localhost,DNS:smtp.shop.example,IP:127.0.0.1")
        self.certificate = folder / "post.pem"
        self._tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        self._tls.load_cert_chain(self.certificate, folder / "post.key")
        self.address = ""  # host:port
        self.mails: list[EmailMessage] = []
        self.refusal = ""
        self.refusal_of_recipient = ""
        self.greetings: list[str] = []  # EHLO names
        self.refused = 0
        self.logins = 0  # including failed ones
        self.resume = threading.Event()
        self.resume.set()

    def held(self) -> Iterator[None]:
        """Listen during the block."""
        with LoopThread("post office", PATIENCE_S) as thread:
            server = thread.wait(self._listen())
            host, port = server.sockets[0].getsockname()
            self.address = f"{host}:{port}"
            try:
                yield
            finally:
                self.resume.set()
                thread.wait(_close(server))

    async def _listen(self) -> asyncio.Server:
        loop = asyncio.get_running_loop()
        rules: dict[str, Any] = {
            "tls_context": self._tls,
            "require_starttls": True,
            "authenticator": self._log_in,
            "auth_required": True,
        }
        return await loop.create_server(lambda: SMTP(self, loop=loop, **rules), "127.0.0.1", 0)

    def _log_in(self, *asked: object) -> AuthResult:
        self.logins += 1
        return _knows(*asked)

    async def handle_RCPT(  # noqa: N802 - aiosmtpd calls it so
        self, _server: SMTP, session: Session, envelope: Envelope, address: str, _options: list[str]
    ) -> str:
        """Accept or reject a recipient."""
        self.greetings.append(session.host_name or "")
        if not self.resume.is_set():
            await asyncio.to_thread(self.resume.wait, PATIENCE_S)
        if self.refusal_of_recipient:
            return self.refusal_of_recipient
        envelope.rcpt_tos.append(address)
        return "250 taken"

    async def handle_DATA(self, _server: SMTP, _session: Session, envelope: Envelope) -> str:  # noqa: N802 - aiosmtpd calls it so
        """Accept or reject a mail."""
        if self.refusal:
            self.refused += 1
            return self.refusal
        assert isinstance(envelope.content, bytes)
        mail = message_from_bytes(envelope.content, policy=policy.default)
        assert isinstance(mail, EmailMessage)
        assert envelope.rcpt_tos == [one.addr_spec for one in mail["To"].addresses]
        self.mails.append(mail)
        return "250 taken"


def _knows(*asked: object) -> AuthResult:
    """Check the user name and password."""
    return AuthResult(
        success=asked[-1] == LoginPassword(USER.encode(), PASSWORD.encode()), handled=False
    )


async def _close(server: asyncio.Server) -> None:
    server.close()
    await server.wait_closed()


def text_of(mail: EmailMessage, kind: str = "plain") -> str:
    """Return the text or HTML body of a mail."""
    part = mail.get_body((kind,))
    assert part is not None
    text: str = part.get_content()
    return text.replace("\r\n", "\n")
