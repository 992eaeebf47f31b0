"""Runs an IMAP session in its own thread, on a connection to a checked address."""

import asyncio
import contextlib
import importlib
import socket
from collections.abc import AsyncIterator, Callable
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING

from zmqchat.config import MailboxConfig, parse_address
from zmqchat.features.email.accounts.accounts import (
    CredentialsError,
    MailAccounts,
    MailboxCredentials,
)
from zmqchat.features.email.mailboxes.problems import MailboxError, MailboxProblem, classify
from zmqchat.outbound.addresses import describe
from zmqchat.outbound.mail.smtp import connect_socket

if TYPE_CHECKING:
    from zmqchat.features.email.mailboxes.imap import ImapSession

CALL_TIMEOUT_S = 600.0  # ends a response that trickles in; silence has a shorter limit


class ImapConnection:
    """A session and its thread."""

    def __init__(self, session: ImapSession, connection: socket.socket) -> None:
        self.session = session
        self._socket = connection.dup()  # TLS takes over the original
        self._thread = ThreadPoolExecutor(1, "imap")

    async def call[*Arguments, Result](
        self, method: Callable[[*Arguments], Result], *arguments: *Arguments
    ) -> Result:
        """Run a method of `session`; raise `MailboxError` if it fails."""
        loop = asyncio.get_running_loop()
        try:
            async with asyncio.timeout(CALL_TIMEOUT_S):
                return await loop.run_in_executor(self._thread, method, *arguments)
        except MailboxError:
            raise
        except TimeoutError:
            raise classify("timeout while waiting for the server") from None
        except OSError as error:
            raise classify(describe(error), MailboxProblem.UNREACHABLE) from None
        except Exception as error:  # IMAPClient raises many kinds for an unexpected response
            # The response that the text quotes may be part of a mail.
            raise classify(describe(error).partition("b'")[0] or "invalid response") from error

    def close(self) -> None:
        """Interrupt a running call, and end the thread."""
        with contextlib.suppress(OSError), self._socket:
            self._socket.shutdown(socket.SHUT_RDWR)
        self._thread.submit(self.session.close)
        self._thread.shutdown(wait=False)


async def get_credentials(accounts: MailAccounts, mailbox: MailboxConfig) -> MailboxCredentials:
    """Return the credentials for the servers of ``mailbox``, or raise `MailboxError`."""
    if accounts.find(mailbox.id) != mailbox:  # they may belong to another server
        raise MailboxError(MailboxProblem.OTHER, "the settings of the mailbox have changed")
    try:
        return await accounts.credentials(mailbox.id)
    except CredentialsError as error:
        problem = MailboxProblem.OAUTH if mailbox.uses_oauth else MailboxProblem.INCOMPLETE
        problem = MailboxProblem.UNREACHABLE if error.is_temporary else problem
        raise MailboxError(problem, str(error)) from None


@contextlib.asynccontextmanager
async def sign_in(
    accounts: MailAccounts, mailbox: MailboxConfig, credentials: MailboxCredentials
) -> AsyncIterator[ImapConnection]:
    """Connect for the duration of the block, or raise `MailboxError`."""
    address = parse_address(mailbox.imap_server or "")
    if address is None:
        raise MailboxError(MailboxProblem.INCOMPLETE, "no IMAP server is set")
    # A node without a mailbox never loads IMAPClient.
    module = await asyncio.to_thread(importlib.import_module, f"{__package__}.imap")
    try:
        connection = await connect_socket(*address, internal=accounts.is_internal(mailbox.id))
    except OSError as error:
        raise classify(str(error), MailboxProblem.UNREACHABLE) from None
    with contextlib.closing(ImapConnection(module.ImapSession(connection), connection)) as imap:
        await imap.call(imap.session.greet, address.host, mailbox.imap_security)
        try:
            await imap.call(imap.session.sign_in, credentials)
        except MailboxError as error:
            if error.problem is MailboxProblem.CREDENTIALS:
                accounts.forget_token(mailbox.id)
            text = str(error).replace(credentials.secret, "[password]")
            raise MailboxError(error.problem, text) from None
        yield imap
