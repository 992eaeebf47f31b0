"""A mail server that accepts every e-mail and discards it."""

import asyncio
import contextlib


async def serve_mail(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Answer one SMTP connection. A line over the reader's limit, 64 KiB, closes it."""
    with contextlib.closing(writer), contextlib.suppress(ConnectionError, ValueError):
        writer.write(b"220 demo\r\n")
        while (command := (await reader.readline())[:4].upper()) not in (b"QUIT", b""):
            if command == b"DATA":
                writer.write(b"354 Continue\r\n")
                while await reader.readline() not in (b".\r\n", b""):
                    pass
            writer.write(b"250 OK\r\n")
            await writer.drain()
        writer.write(b"221 Bye\r\n")
