"""Submits e-mails to an SMTP server, each on its own connection, or else to `graph`."""

import asyncio
import contextlib
import hashlib
import os
import socket
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from typing import NamedTuple
from urllib.parse import urlsplit

import aiosmtplib
from msgspec.structs import replace

from zmqchat.config import Mail, parse_address
from zmqchat.config.sections.mailboxes import GRAPH_HOST
from zmqchat.outbound.addresses import CheckedResolver, NotPublicError
from zmqchat.outbound.mail.graph import GraphSender
from zmqchat.outbound.mail.oauth import AccessTokens
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail
from zmqchat.outbound.mail.smtp_client import SmtpClient
from zmqchat.outbound.mail.submission import BeforeCommit, Step, Submission
from zmqchat.outbound.results import NotSent, SendResult
from zmqchat.outgoing_tls import get_tls_context
from zmqchat.protocol.customer_profile import ascii_domain, clean_email, smtp_address
from zmqchat.settings.mail_accounts import MailAccount
from zmqchat.settings.merging import MAIL, MergedSettings
from zmqchat.timeouts import scaled

CONNECT_TIMEOUT_S = scaled(10.0)
NEXT_ADDRESS_DELAY_S = 0.25  # as RFC 8305 recommends
LOGIN_TIMEOUT_S = 60.0  # for the greeting, TLS and the login together
# Reply timeouts from RFC 5321, section 4.5.3.2. Shorter timeouts could cause an e-mail to be resent
# even though it was delivered.
REPLY_TIMEOUT_S = 300.0
DATA_TIMEOUT_S = 600.0  # timeout for the message body, which the server may scan
QUIT_TIMEOUT_S = 5.0

# Google and Microsoft file every e-mail that they send in the mailbox's Sent folder.
FILING_HOSTS = {
    GRAPH_HOST,
    "smtp-mail.outlook.com",
    "smtp.gmail.com",
    "smtp.googlemail.com",
    "smtp.office365.com",
}

INCOMPLETE = SendResult.not_sent(NotSent.INCOMPLETE, "server, sender or password is missing")
_ERRORS = (aiosmtplib.SMTPException, OSError, UnicodeError)


class _NoStartTlsError(aiosmtplib.SMTPException):
    """The server does not offer STARTTLS, which the settings require."""


class MailServer(NamedTuple):
    """A server's settings and password, read together so the password can't go to another host."""

    settings: Mail
    password: str | None
    internal: bool  # allows addresses that are not public
    account: MailAccount | None = None  # the mailbox that it belongs to
    tokens: AccessTokens | None = None  # replaces the password if that mailbox uses OAuth

    @classmethod
    def from_settings(
        cls, merged: MergedSettings, tokens: AccessTokens, mailbox_id: str = ""
    ) -> MailServer:
        """Return the server that sends a mailbox's mail, or else all other mail."""
        if not mailbox_id:
            return cls._main(merged, tokens)
        account = merged.mail_accounts.get(mailbox_id)
        if account is None or account.problem:
            return cls(Mail(), None, internal=False)
        if account.config.smtp_server:
            return cls._of_account(account, merged.config.mail, tokens)
        main = cls._main(merged, tokens)
        return main._replace(settings=replace(main.settings, sender=account.config.address))

    @classmethod
    def _of_account(cls, account: MailAccount, mail: Mail, tokens: AccessTokens) -> MailServer:
        server = cls(account.as_mail_server(mail), account.secret, account.internal, account)
        return (
            server._replace(password=None, tokens=tokens) if account.config.uses_oauth else server
        )

    @classmethod
    def _main(cls, merged: MergedSettings, tokens: AccessTokens) -> MailServer:
        """A server entered in the browser must be public, unless ``mail.internal`` is set."""
        mail = merged.config.mail
        if merged.default_mail_account is not None:
            return cls._of_account(merged.default_mail_account, mail, tokens)
        internal = mail.internal or "server" in merged.cards[MAIL].locked
        return cls(mail, merged.mail_password, internal)

    @property
    def is_complete(self) -> bool:
        settings = self.settings
        secret = self.account.secret if self.account else self.password
        return bool(settings.server and settings.sender and (secret or not settings.user))

    @property
    def provider(self) -> str:
        """Identifies the account that has the sending limit. Several mailboxes may share one."""
        account = f"{self.settings.server} {self.settings.user}".lower()
        return hashlib.sha256(account.encode(errors="replace")).hexdigest()[:16]

    @property
    def files_copies(self) -> bool:
        """Whether each e-mail stays in a mailbox that the team may share."""
        host = (self.settings.server or "").rpartition(":")[0].lower()
        return self.account is not None and host in FILING_HOSTS

    @property
    def sender(self) -> str:
        return smtp_address(clean_email(self.settings.sender)) if self.settings.sender else ""

    async def submit(
        self,
        to: str,
        build: Callable[[], Awaitable[OutgoingMail]],
        deadline: float | None = None,
        copies: Sequence[str] = (),
        before_commit: BeforeCommit | None = None,
    ) -> Submission:
        """Send an e-mail; ``build`` is called once the recipient is accepted. Errors are returned.

        ``deadline`` is a time of the event loop.
        """
        if not self.is_complete:
            return Submission(Step.LOGIN, INCOMPLETE)
        if graph := self._make_graph_sender():
            return await graph.submit(to, build, deadline, copies, before_commit)
        step, reply, client = Step.LOGIN, None, None
        try:
            async with asyncio.timeout_at(deadline), self._session() as client:
                step = Step.SENDER
                await client.mail(self.sender)
                step = Step.RECIPIENT
                await client.rcpt(to)
                refused = await _add_copies(client, copies)
                step = Step.DATA
                mail = await build()
                reply = await client.send_data(mail.pieces(), DATA_TIMEOUT_S, before_commit)
        except _ERRORS as error:
            if reply is None:
                result = _describe_error(error, step)
                result = replace(result, response=result.response.replace(to, "the recipient"))
                may_be_sent = client is not None and client.may_have_sent
                return Submission(
                    step,
                    result,
                    is_unconfirmed=may_be_sent and isinstance(error, TimeoutError),
                    is_cut_off=may_be_sent and result.status is None,
                )
        accepted = SendResult(ok=True, status=reply.code, response=reply.message)
        return Submission(step, accepted, refused_copies=refused)

    async def probe(self, deadline: float) -> SendResult:
        """Connect, log in and name the sender, without sending an e-mail."""
        if not self.is_complete:
            return INCOMPLETE
        if graph := self._make_graph_sender():
            return await graph.probe(deadline)
        try:
            async with asyncio.timeout_at(deadline), self._session() as client:
                await client.mail(self.sender)
                await client.rset()
                return SendResult(ok=True, status=None, response="connected")
        except _ERRORS as error:
            return _describe_error(error, Step.LOGIN)

    def _make_graph_sender(self) -> GraphSender | None:
        if self.account and self.tokens and self.account.config.uses_graph:
            return GraphSender(self.account, self.tokens)
        return None

    @contextlib.asynccontextmanager
    async def _session(self) -> AsyncIterator[SmtpClient]:
        settings = self.settings
        address = parse_address(settings.server or "")
        if address is None:
            raise OSError("no mail server is set")
        tls = await get_tls_context()
        connection = await connect_socket(*address, internal=self.internal)
        client = SmtpClient(
            sock=connection,
            hostname=address.host,  # used to verify the certificate
            local_hostname=ehlo_name(settings),
            use_tls=settings.security == "tls",
            start_tls=False,  # see `_start_tls`
            tls_context=tls,
            timeout=REPLY_TIMEOUT_S,
        )
        try:
            async with asyncio.timeout(LOGIN_TIMEOUT_S):
                await client.connect()
                if settings.security == "starttls":
                    await _start_tls(client)
                if client.is_ehlo_or_helo_needed:  # otherwise a probe would not try it
                    await _greet(client)
                if settings.user is not None:
                    await self._log_in(client, settings.user)
            yield client
            with contextlib.suppress(aiosmtplib.SMTPException):
                await client.quit(timeout=QUIT_TIMEOUT_S)
        except aiosmtplib.SMTPConnectError as error:
            # aiosmtplib does not know the port of a socket that it was given.
            error.message = error.message.replace("port None", f"port {address.port}")
            raise
        finally:
            client.close()
            with contextlib.suppress(OSError):  # it may be closed already
                connection.shutdown(socket.SHUT_RD)  # or TLS would wait for the server to close

    async def _log_in(self, client: aiosmtplib.SMTP, user: str) -> None:
        if self.account and self.tokens:
            try:
                await client.auth_xoauth2(user, await self.tokens.get(self.account))
            except aiosmtplib.SMTPAuthenticationError:
                self.tokens.forget(self.account.config.id)
                raise
        # A mailbox's password may be only for IMAP, beside a relay that needs none.
        elif self.account is None or client.supports_extension("auth"):
            await client.login(user, self.password or "")


async def connect_socket(host: str, port: int, *, internal: bool) -> socket.socket:
    """Return the first connection to any of the host's allowed addresses."""
    import aiohappyeyeballs  # noqa: PLC0415 - a node without e-mail does not load it

    with contextlib.closing(CheckedResolver(internal=internal)) as resolver:
        allowed = await resolver.resolve(host, port)
    addresses = [(family, socket.SOCK_STREAM, socket.IPPROTO_TCP, "", at) for family, at in allowed]
    try:
        async with asyncio.timeout(CONNECT_TIMEOUT_S):
            return await aiohappyeyeballs.start_connection(
                addresses, happy_eyeballs_delay=NEXT_ADDRESS_DELAY_S
            )
    except OSError as error:
        reason = os.strerror(error.errno) if error.errno else str(error) or "timeout"
        raise OSError(f"cannot connect to {host} on port {port}: {reason}") from None


async def _add_copies(client: aiosmtplib.SMTP, copies: Sequence[str]) -> dict[str, SendResult]:
    """Name further recipients, and return the refusals."""
    refused = {}
    for address in copies:
        try:
            await client.rcpt(address)
        except (aiosmtplib.SMTPRecipientRefused, ValueError) as error:
            refused[address] = _describe_error(error, Step.RECIPIENT)
    return refused


async def _greet(client: aiosmtplib.SMTP) -> None:
    try:
        await client.ehlo()
    except aiosmtplib.SMTPHeloError:
        await client.helo()


async def _start_tls(client: aiosmtplib.SMTP) -> None:
    """Start TLS. If it is not offered, aiosmtplib would raise only its base exception."""
    await _greet(client)
    if not client.supports_extension("starttls"):
        raise _NoStartTlsError("SMTP STARTTLS extension not supported by server.")
    await client.starttls()


def _describe_error(error: Exception, step: Step) -> SendResult:
    if isinstance(error, NotPublicError):
        return SendResult.not_sent(NotSent.NOT_PUBLIC, str(error))
    status, text = None, str(error)
    if isinstance(error, UnicodeError):  # its text would quote the password
        text = "the user name or password has characters that cannot be sent"
    elif isinstance(error, aiosmtplib.SMTPException):
        text = error.message
        if isinstance(error, aiosmtplib.SMTPResponseException) and error.code > 0:
            status = error.code
    if status is None and not text:
        text = "timeout while waiting for the server"
    return SendResult(
        ok=False,
        status=status,
        response=text,
        unreachable=step is Step.LOGIN,
        cause_code="no_starttls" if isinstance(error, _NoStartTlsError) else None,
    )


def ehlo_name(settings: Mail) -> str:
    """Return a public host name for EHLO; many servers would reject the machine's local name."""
    try:
        return ascii_domain(urlsplit(settings.url or "").hostname or "")
    except ValueError:
        return (settings.sender or "").rpartition("@")[2]
