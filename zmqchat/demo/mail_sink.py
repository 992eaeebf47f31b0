"""A mail server that accepts every e-mail and discards it."""

import asyncio
import contextlib
import email
import email.policy
import re

_CONFIRMATION_LINK = re.compile(r"/sign-in#confirm=([\w.-]+)")


async def serve_mail(
    reader: asyncio.StreamReader,
    writer: asyncio.StreamWriter,
    confirmation: asyncio.Future[str] | None = None,
) -> None:
    """Answer one SMTP connection. A line over the reader's limit, 64 KiB, closes it.

    ``confirmation`` gets the token of the first link that confirms a team member's address.
    """
    with contextlib.closing(writer), contextlib.suppress(ConnectionError, ValueError):
        writer.write(b"220 demo\r\n")
        while (command := (await reader.readline())[:4].upper()) not in (b"QUIT", b""):
            if command == b"DATA":
                writer.write(b"354 Continue\r\n")
                await _read_mail(reader, confirmation)
            writer.write(b"250 OK\r\n")
            await writer.drain()
        writer.write(b"221 Bye\r\n")


async def _read_mail(
    reader: asyncio.StreamReader, confirmation: asyncio.Future[str] | None
) -> None:
    lines = []
    while (line := await reader.readline()) not in (b".\r\n", b""):
        if confirmation and not confirmation.done():
            lines.append(line.removeprefix(b"."))
    if confirmation and not confirmation.done():
        mail = email.message_from_bytes(b"".join(lines), policy=email.policy.SMTP)
        body = mail.get_body(["plain"])
        if body and (link := _CONFIRMATION_LINK.search(body.get_content())):
            confirmation.set_result(link[1])
