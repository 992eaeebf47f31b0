"""Adds DATA in pieces to aiosmtplib, whose own command needs four copies of an e-mail."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterable, Iterator
from typing import cast

import aiosmtplib
from aiosmtplib import SMTPDataError, SMTPResponse, SMTPServerDisconnected, SMTPStatus

from zmqchat.tasks import retrieve_exception


class SmtpClient(aiosmtplib.SMTP):
    """One connection to a mail server."""

    _writer: asyncio.StreamWriter  # closes the connection when it is dropped

    async def send_data(self, pieces: Iterable[bytes], timeout_s: float) -> SMTPResponse:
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
            is_complete = await self._write(escape(pieces), answer, timeout_s)
            async with asyncio.timeout(timeout_s):
                reply = await answer
            if reply.code != SMTPStatus.completed:
                raise SMTPDataError(reply.code, reply.message)  # noqa: TRY301 - aborts too
            if not is_complete:
                raise SMTPServerDisconnected("the server replied before the end of the e-mail")  # noqa: TRY301
        except BaseException:
            answer.cancel()
            transport.abort()
            raise
        return reply

    async def _write(
        self, pieces: Iterable[bytes], answer: asyncio.Future[SMTPResponse], timeout_s: float
    ) -> bool:
        """Return False if the server has replied or disconnected before the last piece."""
        for piece in pieces:
            await asyncio.sleep(0)  # a fast server must not keep the event loop from the chats
            if answer.done() or not self.is_connected:
                return False
            self._writer.write(piece)
            async with asyncio.timeout(timeout_s):
                with contextlib.suppress(OSError):  # ``answer`` has the cause
                    await self._writer.drain()
        return True


def escape(pieces: Iterable[bytes]) -> Iterator[bytes]:
    r"""End each line with CRLF, double its leading dot, and add the final dot (RFC 5321, 4.5.2).

    >>> b"".join(escape([b"a\r", b"\n", b".b\nc"]))
    b'a\r\n..b\r\nc\r\n.\r\n'
    """
    last = b"\n"  # the previous byte
    for piece in filter(None, pieces):
        text = piece.removeprefix(b"\n") if last == b"\r" else piece
        text = text.replace(b"\r\n", b"\n").replace(b"\r", b"\n")
        if last in b"\r\n" and text.startswith(b"."):
            text = b"." + text
        yield text.replace(b"\n.", b"\n..").replace(b"\n", b"\r\n")
        last = piece[-1:]
    yield b".\r\n" if last in b"\r\n" else b"\r\n.\r\n"
