"""An example bridge for the API channel. Its messenger is the terminal.

    python docs/bridge.py http://127.0.0.1:8001 app app.secrets 9000

Type "ann: Hello" to write as the customer ann, or "ann: @photo.png" to send a file.
For a real messenger, replace `read_messages` and `show`.
"""

import asyncio
import contextlib
import os
import sqlite3
import sys
import uuid
from collections.abc import AsyncIterator
from pathlib import Path

import yaml
from aiohttp import web

from zmqchat.client import (
    Bridge,
    BridgeEvent,
    BridgeFile,
    BridgeUser,
    Refused,
    Unreachable,
    read_bridge_event,
)

MAX_BODY_BYTES = 15 * 1024 * 1024  # a file of 10 MiB in Base64, and a text


async def read_messages() -> AsyncIterator[tuple[BridgeUser, str, str, list[BridgeFile]]]:
    """Yield the sender, id, text and files of each message."""
    while line := await asyncio.to_thread(sys.stdin.readline):
        name, _, text = (part.strip() for part in line.partition(":"))
        user, path = BridgeUser(name, name=name.title()), Path(text[1:])
        message_id = uuid.uuid4().hex  # use the messenger's own id: it is the same in each retry
        if not text.startswith("@"):
            yield user, message_id, text, []
            continue
        try:
            content = await asyncio.to_thread(path.read_bytes)
        except OSError as error:
            print(error, file=sys.stderr)
        else:
            yield user, message_id, "", [BridgeFile(path.name, content)]


async def show(event: BridgeEvent) -> None:
    """Pass an answer, or a change of one, to its customer."""
    words = [f"{event.kind} for {event.user_id}:", event.text]
    if event.file:
        path = Path(event.answer_id + Path(event.file.name).suffix)
        await asyncio.to_thread(path.write_bytes, event.file.content)
        words.append(f"@{path}")
    print(*filter(None, words), *(f"[{label}]" for label in event.buttons), flush=True)


def webhook(bridge: Bridge, secret: str, database: sqlite3.Connection) -> web.Application:
    database.execute("CREATE TABLE IF NOT EXISTS shown (id TEXT PRIMARY KEY)")
    busy: set[str] = set()  # the customers for whom `show` is running

    async def show_once(event: BridgeEvent) -> None:
        if event.user_id in busy:  # the node has timed out, and is retrying
            raise web.HTTPTooManyRequests(headers={"Retry-After": "1"})
        if database.execute("SELECT 1 FROM shown WHERE id = ?", [event.id]).fetchone():
            return
        busy.add(event.user_id)
        try:
            await show(event)
            database.execute("INSERT INTO shown VALUES (?)", [event.id])
        finally:
            busy.remove(event.user_id)

    async def receive(request: web.Request) -> web.Response:
        try:
            event = read_bridge_event(secret, request.headers, await request.read())
        except Refused:
            return web.Response(status=401)
        if event.kind in ("answer", "edited", "withdrawn"):
            await show_once(event)
        if event.kind == "answer":
            await bridge.report(event.answer_id, "delivered")
        return web.Response(status=204)

    app = web.Application(client_max_size=MAX_BODY_BYTES)
    app.router.add_post("/", receive)
    return app


async def main(node: str, channel: str, secrets: dict[str, str], port: int) -> None:
    async with contextlib.AsyncExitStack() as stack:
        bridge = await stack.enter_async_context(Bridge.connect(node, channel, secrets["token"]))
        database = sqlite3.connect("bridge.db", isolation_level=None)
        stack.callback(database.close)
        runner = web.AppRunner(webhook(bridge, secrets["secret"], database))
        await runner.setup()
        stack.push_async_callback(runner.cleanup)
        await web.TCPSite(runner, "127.0.0.1", port).start()
        print('Type "ann: Hello", or Ctrl+D to stop', flush=True)
        async for user, message_id, text, files in read_messages():
            try:  # confirm a message to the messenger only after this call
                await bridge.send(user, message_id, text, files=files)
            except (Refused, Unreachable) as error:
                print(f"cannot send: {error}", file=sys.stderr)


def read_secrets(file: Path) -> dict[str, str]:
    with contextlib.suppress(yaml.YAMLError):  # its text would quote a secret
        match yaml.safe_load(file.read_bytes()):
            case {"token": str(token), "secret": str(secret)} if token and secret:
                return {"token": token, "secret": secret}
    sys.exit(f"{file}: expected YAML with the keys token and secret")


if __name__ == "__main__":
    if len(sys.argv) != 5 or "://" not in sys.argv[1]:
        sys.exit(__doc__)
    url, channel_id, secrets_file, port_text = sys.argv[1:]
    if not (port_text.isdecimal() and 0 < int(port_text) < 2**16):
        sys.exit(f"expected a port from 1 to 65535, not {port_text!r}")
    os.umask(0o077)  # other users of this machine must not read the customers' files
    try:
        asyncio.run(main(url, channel_id, read_secrets(Path(secrets_file)), int(port_text)))
    except OSError as failure:
        sys.exit(str(failure))
