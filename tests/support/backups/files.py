"""Sent files for backups, and the hashes of what a database and its bucket return for them."""

import hashlib
import os
import secrets
from collections.abc import Iterable

from zmqchat.store.db.transactions import open_database
from zmqchat.store.models import FileChunkTable, FileTable
from zmqchat.store.objects.bucket import Bucket
from zmqchat.store.objects.sealing import CHUNK_BYTES, Pointer, seal

_NAMES = {"conversation": "ann", "uploader": "ann", "name": "a.pdf", "type": "application/pdf"}


def add_files(url: str, sizes: Iterable[int]) -> dict[str, str]:
    """Return each new file's hash by its key."""
    hashes = {}
    with open_database(url, may_create=True) as transactions, transactions.write():
        for size in sizes:
            key, content = secrets.token_hex(16), os.urandom(size)
            file = FileTable.insert(key=key, bytes=size, created_at=0, message=1, **_NAMES)
            row = file.execute(transactions.database)
            for number, start in enumerate(range(0, size, CHUNK_BYTES)):
                data = content[start : start + CHUNK_BYTES]
                chunk = FileChunkTable.insert(file=row, number=number, data=data)
                chunk.execute(transactions.database)
            hashes[key] = hashlib.sha256(content).hexdigest()
    return hashes


def add_moved_files(url: str, bucket: Bucket, sizes: Iterable[int]) -> None:
    """Add files of one chunk each, much faster than a mover would."""
    with open_database(url, may_create=True) as transactions, transactions.write():
        for pointer in map(Pointer.generate, sizes):
            bucket.upload(pointer.name, seal(pointer, 0, os.urandom(pointer.size)))
            place = {"object": pointer.name, "secret": pointer.secret, "bytes": pointer.size}
            file = FileTable.insert(key=pointer.name, created_at=0, message=1, **place, **_NAMES)
            file.execute(transactions.database)


def read_hashes(url: str, bucket: Bucket | None = None) -> dict[str, str]:
    hashes = {}
    with open_database(url) as transactions:
        for file in list(FileTable.select().bind(transactions.database)):
            rows = FileChunkTable.select().where(FileChunkTable.file == file.id)
            rows = rows.order_by(FileChunkTable.number).bind(transactions.database)
            pointer = Pointer(file.object, file.secret, file.bytes)
            chunks = bucket.read_all(pointer) if file.object else [row.data for row in rows]
            hashes[file.key] = hashlib.sha256(b"".join(chunks)).hexdigest()
    return hashes
