"""Requests that their client aborts."""

import asyncio
import contextlib
import json
from urllib.parse import urlsplit


@contextlib.asynccontextmanager
async def aborted_post(url, person, body):
    """Send a request, and close its connection at the end of the block."""
    parts, data = urlsplit(url), json.dumps(body)
    headers = person.headers | {"Host": parts.netloc, "Content-Length": len(data)}
    head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    _, writer = await asyncio.open_connection(parts.hostname, parts.port)
    with contextlib.closing(writer):
        writer.write(f"POST {parts.path} HTTP/1.1\r\n{head}\r\n{data}".encode())
        yield
