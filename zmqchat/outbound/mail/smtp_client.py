"""Adds DATA in pieces to aiosmtplib, whose own command needs four copies of an e-mail."""

import asyncio
import contextlib
from collections.abc import Iterable, Iterator
from typing import cast

import aiosmtplib
from aiosmtplib import SMTPDataError, SMTPResponse, SMTPServerDisconnected, SMTPStatus

from zmqchat.outbound.mail.submission import BeforeCommit
from zmqchat.tasks import retrieve_exception


class SmtpClient(aiosmtplib.SMTP):
    """One connection to a mail server."""

    may_have_sent = False  # whether the server may have taken the e-mail, unless it refuses it
    _writer: asyncio.StreamWriter  # closes the connection when it is dropped

    async def send_data(
        self, pieces: Iterable[bytes], timeout_s: float, before_commit: BeforeCommit | None = None
    ) -> SMTPResponse:
        """Send an e-mail's text; ``timeout_s`` applies to each piece and each reply.

        Any failure aborts the connection. A server discards a text that lacks its final dot.
        """
        reply = await self.execute_command(b"DATA", timeout=timeout_s)
        if reply.code != SMTPStatus.start_input:
            raise SMTPDataError(reply.code, reply.message)
        if self.protocol is None or self.transport is None:
            raise SMTPServerDisconnected("Connection lost")
        transport, loop = cast("asyncio.Transport", self.transport), asyncio.get_running_loop()
        self._writer = asyncio.StreamWriter(transport, self.protocol, None, loop)
        answer = loop.create_task(self.protocol.read_response())  # it may refuse before the end
        answer.add_done_callback(retrieve_exception)
        try:
            await self._write(escape(pieces), answer, timeout_s)
            if before_commit is not None and self._is_open(answer):
                await before_commit()
            if is_complete := self._is_open(answer):
                self.may_have_sent = True
                self._writer.write(b".\r\n")
            async with asyncio.timeout(timeout_s):
                reply = await answer
            if reply.code != SMTPStatus.completed:
                raise SMTPDataError(reply.code, reply.message)  # noqa: TRY301 - aborts too
            if not is_complete:
                self.may_have_sent = True  # it says so, and a retry could repeat the part
                raise SMTPServerDisconnected("the server replied before the end of the e-mail")  # noqa: TRY301
        except BaseException:
            answer.cancel()
            transport.abort()
            raise
        return reply

    def _is_open(self, answer: asyncio.Future[SMTPResponse]) -> bool:
        """Whether the server has neither replied nor disconnected."""
        return self.is_connected and not answer.done()

    async def _write(
        self, pieces: Iterable[bytes], answer: asyncio.Future[SMTPResponse], timeout_s: float
    ) -> None:
        for piece in pieces:
            await asyncio.sleep(0)  # a fast server must not keep the event loop from the chats
            if not self._is_open(answer):
                return
            self._writer.write(piece)
            async with asyncio.timeout(timeout_s):
                with contextlib.suppress(OSError):  # ``answer`` has the cause
                    await self._writer.drain()


def escape(pieces: Iterable[bytes]) -> Iterator[bytes]:
    r"""End each line with CRLF, and double its leading dot (RFC 5321, 4.5.2).

    >>> b"".join(escape([b"a\r", b"\n", b".b\nc"]))
    b'a\r\n..b\r\nc\r\n'
    """
    last = b"\n"  # the previous byte
    for piece in filter(None, pieces):
        text = piece.removeprefix(b"\n") if last == b"\r" else piece
        text = text.replace(b"\r\n", b"\n").replace(b"\r", b"\n")
        if last in b"\r\n" and text.startswith(b"."):
            text = b"." + text
        yield text.replace(b"\n.", b"\n..").replace(b"\n", b"\r\n")
        last = piece[-1:]
    if last not in b"\r\n":
        yield b"\r\n"
