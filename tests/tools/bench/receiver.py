"""The server that webhooks and alerts post to. It runs as a process whose CPU time is not counted.

It parses only as much HTTP as nodes send, so that it leaves the cores to them.
"""

import asyncio
import contextlib
import os
import re
import secrets
import ssl
import sys
import time
import urllib.request
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any, NamedTuple

import click
import msgspec
import uvloop

from tests.support.certificates import make_certificates
from tests.support.processes import PATIENCE_S, Process
from zmqchat.process import exit_with_parent

_LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)", re.IGNORECASE)
_RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s"


class Receipts(msgspec.Struct):
    """Everything that has arrived."""

    connections: int = 0
    alerts: int = 0
    events: int = 0
    delays_s: dict[str, float] = {}  # since the message was stored, by its first word

    def answer(self, head: bytes, body: bytes) -> bytes:
        """Record a POST request, or return the records for a GET request."""
        if head.startswith(b"GET"):
            return msgspec.json.encode(self)
        if head.startswith(b"POST /alerts"):
            self.alerts += 1
            return b""
        self.events += 1
        if message := msgspec.json.decode(body).get("message"):
            stored_at = datetime.fromisoformat(message["createTime"]).timestamp()
            self.delays_s.setdefault(message["msg"].split()[0], time.time() - stored_at)
        return b""


class RunningReceiver(NamedTuple):
    """The receiver for a cluster in ``folder``. With HTTPS, ``ca_file`` verifies it."""

    folder: Path
    url: str
    ca_file: Path | None

    def webhook(self) -> dict[str, Any]:
        """Write a secret, and return an entry for nodes.yaml with the default events."""
        secret = self._write_secret("webhook.secret", secrets.token_hex(32))
        return {"url": f"{self.url}/events", **secret}

    def group_chat(self) -> dict[str, Any]:
        """Write the secret URL, and return an entry for nodes.yaml."""
        return {"id": "shop", **self._write_secret("group_chat.secret", f"{self.url}/alerts")}

    def receipts(self) -> Receipts:
        tls = ssl.create_default_context(cafile=self.ca_file) if self.ca_file else None
        with urllib.request.urlopen(self.url, timeout=PATIENCE_S, context=tls) as response:
            receipts = msgspec.json.decode(response.read(), type=Receipts)
        receipts.connections -= 1  # this request
        return receipts

    def _write_secret(self, name: str, text: str) -> dict[str, Any]:
        file = self.folder / name
        file.touch(0o600)
        file.write_text(text)
        return {"secret_file": name, "internal": True}


@contextlib.contextmanager
def run_receiver(folder: Path, *, https: bool) -> Iterator[RunningReceiver]:
    argv = [sys.executable, "-m", __name__, "--parent", str(os.getpid())]
    if https:
        make_certificates(folder)
        argv += ["--certificates", str(folder)]
    with Process(folder / "receiver.log", argv) as process:
        url = process.expect(r"receiver ready: (\S+)")[1]
        yield RunningReceiver(folder, url, folder / "ca.pem" if https else None)


async def _serve(tls: ssl.SSLContext | None) -> None:
    receipts = Receipts()

    async def handle(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        receipts.connections += 1
        with contextlib.closing(writer), contextlib.suppress(EOFError, OSError):
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                length = int(match[1]) if (match := _LENGTH.search(head)) else 0
                answer = receipts.answer(head, await reader.readexactly(length))
                writer.write(_RESPONSE % (len(answer), answer))

    server = await asyncio.start_server(handle, "127.0.0.1", 0, ssl=tls)
    origin = "https://localhost" if tls else "http://127.0.0.1"
    print(f"receiver ready: {origin}:{server.sockets[0].getsockname()[1]}", flush=True)
    await server.serve_forever()


@click.command()
@click.option("--certificates", type=click.Path(path_type=Path), help="Folder; enables HTTPS.")
@click.option("--parent", type=int, help="Do not outlive this process.")
def main(certificates: Path | None, parent: int | None) -> None:
    """Receive events until SIGTERM."""
    exit_with_parent(parent)
    tls = None
    if certificates:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificates / "server.pem", certificates / "server.key")
    uvloop.run(_serve(tls))


if __name__ == "__main__":
    main()
