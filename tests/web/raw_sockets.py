"""WebSocket frames and connections, built by hand."""

import asyncio
import base64
import os
from urllib.parse import urlsplit


def unmask(mask: bytes, data: bytes) -> bytes:
    """XOR with the mask, byte by byte."""
    return bytes(byte ^ mask[index % 4] for index, byte in enumerate(data))


def frame(payload: bytes, opcode: int = 1, *, fin: bool = True, mask: bytes = b"abcd") -> bytes:
    """A client's frame."""
    first = (0x80 if fin else 0) | opcode
    size = len(payload)
    if size < 126:
        head = bytes([first, 0x80 | size])
    elif size < 65536:
        head = bytes([first, 0x80 | 126]) + size.to_bytes(2, "big")
    else:
        head = bytes([first, 0x80 | 127]) + size.to_bytes(8, "big")
    return head + mask + unmask(mask, payload)


async def raw_connection(url: str, user: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """Open a WebSocket manually, to send frames that no library would."""
    parts = urlsplit(url)
    reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
    key = base64.b64encode(os.urandom(16)).decode()
    writer.write(
        f"GET /websocket/chat/{user} HTTP/1.1\r\nHost: {parts.netloc}\r\nUpgrade: websocket\r\n"
        f"Connection: Upgrade\r\nSec-WebSocket-Key: {key}\r\n"
        "Sec-WebSocket-Version: 13\r\n\r\n".encode()
    )
    return reader, writer
