"""Sends files with random contents, and looks where they are."""

import contextlib
import os

from tests.store.messages.uploading import with_file
from tests.store.stores import draft, opened, store_draft
from zmqchat.features.file_store.mover import Mover
from zmqchat.protocol.client_events import File
from zmqchat.store.db import nodes
from zmqchat.store.messages import files
from zmqchat.store.objects import pointers
from zmqchat.store.objects.pointers import Direction
from zmqchat.store.objects.sealing import CHUNK_BYTES, Pointer


@contextlib.asynccontextmanager
async def opened_with(db, bucket, **options):
    """Open a store that can send messages, but does not count as a running node."""
    async with opened(db, "sender", bucket=bucket, **options) as store:
        (own,) = (one for one in await store.read(nodes.list_registered) if one.name == "sender")
        await store.write(nodes.mark_stopped, own.number, own.incarnation)
        yield store


async def send_file(store, customer, size=CHUNK_BYTES + 5):
    content = os.urandom(size)
    upload = await store.write(files.begin_upload, customer, customer)
    for number, start in enumerate(range(0, size, CHUNK_BYTES)):
        await store.add_chunk(upload, number, content[start : start + CHUNK_BYTES])
    file = File(upload.id, "order.pdf", "application/pdf", size)
    await store.write(files.finish_upload, upload, file)
    await store_draft(store, with_file(draft(customer, "look"), file))
    return file, content


async def move(store, direction=Direction.BUCKET, *, bucket=None, after_days=0):
    await store.write(pointers.set_direction, direction)
    await Mover(store, bucket or store.bucket, after_days).run()


def find_pointer(db, file):
    (row,) = db.run(f"SELECT object, secret, bytes FROM file WHERE `key` = '{file.id}'")
    return Pointer(*row) if row[0] else None


def read_places(db, bucket, file):
    """Return a file's bytes in the database, and those in the bucket."""
    chunks = db.run(
        "SELECT data FROM file_chunk JOIN file ON file.id = file_id"
        f" WHERE `key` = '{file.id}' ORDER BY number"
    )
    pointer = find_pointer(db, file)
    moved = bucket.read_all(pointer) if pointer else ()
    return b"".join(data for (data,) in chunks), b"".join(moved)


def only_in(direction, content):
    return (b"", content) if direction is Direction.BUCKET else (content, b"")
