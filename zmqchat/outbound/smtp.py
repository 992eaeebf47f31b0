"""Submits e-mails to an SMTP server, each on its own connection."""

from __future__ import annotations

import asyncio
import contextlib
import socket
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import aiosmtplib

from zmqchat.config import Mail, parse_address
from zmqchat.outbound.addresses import CheckedResolver
from zmqchat.protocol.customer_profile import ascii_domain, clean_email, smtp_address

CONNECT_TIMEOUT_S = 10.0  # applies to each of the server's addresses
# Reply timeouts from RFC 5321, section 4.5.3.2. Shorter timeouts could cause an e-mail to be resent
# even though it was delivered.
REPLY_TIMEOUT_S = 300.0
DATA_TIMEOUT_S = 600.0  # timeout for the message body, which the server may scan
QUIT_TIMEOUT_S = 5.0


class OutgoingMail(NamedTuple):
    """An e-mail that is ready to send."""

    to: str
    text: bytes


class MailServer(NamedTuple):
    """A server's settings and password, read together so the password can't go to another host."""

    settings: Mail
    password: str | None
    internal: bool  # allows addresses that are not public

    @property
    def is_complete(self) -> bool:
        settings = self.settings
        return bool(settings.server and settings.sender and (self.password or not settings.user))

    @property
    def sender(self) -> str:
        return smtp_address(clean_email(self.settings.sender)) if self.settings.sender else ""

    async def submit(self, mail: OutgoingMail) -> str:
        """Send an e-mail and return the server's reply.

        Raises `SMTPException` or `OSError` on failure.
        """
        settings = self.settings
        address = parse_address(settings.server or "")
        if address is None:
            raise OSError("no mail server is set")
        client = aiosmtplib.SMTP(
            sock=await self._connect(address.host, address.port),
            hostname=address.host,  # used to verify the certificate
            local_hostname=ehlo_name(settings),
            username=settings.user,
            password=self.password,
            use_tls=settings.security == "tls",
            start_tls=settings.security == "starttls",
            timeout=REPLY_TIMEOUT_S,
        )
        try:
            await client.connect()
            _, reply = await client.sendmail(
                self.sender, [mail.to], mail.text, timeout=DATA_TIMEOUT_S
            )
            with contextlib.suppress(aiosmtplib.SMTPException):  # the mail was already accepted
                await client.quit(timeout=QUIT_TIMEOUT_S)
        except aiosmtplib.SMTPConnectError as error:
            # aiosmtplib does not know the port of a socket that it was given.
            error.message = error.message.replace("port None", f"port {address.port}")
            raise
        finally:
            client.close()
        return reply

    async def _connect(self, host: str, port: int) -> socket.socket:
        """Try the host's allowed addresses in order, and return the first connection made."""
        with contextlib.closing(CheckedResolver(internal=self.internal)) as resolver:
            addresses = await resolver.resolve(host, port)
        reason = ""
        for family, address in addresses:
            try:
                return await _open_socket(family, address)
            except OSError as error:
                reason = error.strerror or "timeout"
        raise OSError(f"cannot connect to {host} on port {port}: {reason}")


async def _open_socket(family: int, address: Any) -> socket.socket:
    with contextlib.ExitStack() as on_failure:
        connection = on_failure.enter_context(socket.socket(family, socket.SOCK_STREAM))
        connection.settimeout(0)
        async with asyncio.timeout(CONNECT_TIMEOUT_S):
            await asyncio.get_running_loop().sock_connect(connection, address)
        on_failure.pop_all()
    return connection


def describe_error(error: Exception) -> tuple[int | None, str]:
    """Return the SMTP reply code (None if there was no reply) and the error message."""
    if isinstance(error, aiosmtplib.SMTPRecipientsRefused):
        (error,) = error.recipients
    if isinstance(error, aiosmtplib.SMTPResponseException) and error.code > 0:
        return error.code, error.message
    text = error.message if isinstance(error, aiosmtplib.SMTPException) else str(error)
    return None, text or "timeout while waiting for the server"


def ehlo_name(settings: Mail) -> str:
    """Return a public host name for EHLO; many servers would reject the machine's local name."""
    try:
        return ascii_domain(urlsplit(settings.url or "").hostname or "")
    except ValueError:
        return (settings.sender or "").rpartition("@")[2]
