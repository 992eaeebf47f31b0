"""Moves one file. `zmqchat.store.objects.steps` has its states; it can stop at any ``await``."""

from collections.abc import AsyncIterator

from zmqchat.errors import StartError
from zmqchat.features.file_store.candidates import read_chunk
from zmqchat.store.database import Store
from zmqchat.store.objects import steps
from zmqchat.store.objects.bucket import BATCH_CHUNKS, Bucket
from zmqchat.store.objects.failures import BucketRefusedError
from zmqchat.store.objects.sealing import Pointer, seal


class FileTransfer:
    """The move of the file ``key`` to or from one object. Methods raise `OvertakenError`."""

    def __init__(self, store: Store, bucket: Bucket, key: str, pointer: Pointer) -> None:
        self._store = store
        self._bucket = bucket
        self._key = key
        self._pointer = pointer

    async def move_out(self) -> None:
        await self._store.write(steps.reserve, self._key, self._pointer)
        try:
            await self._bucket.put(self._pointer, self._seal_chunks)
        except BucketRefusedError:
            await self._store.write(steps.cancel_reservation, self._pointer)
            raise
        await self._read_back()
        await self._store.write(steps.set_pointer, self._key, self._pointer, self._bucket.address)
        await self._delete_chunks()

    async def resume_move_out(self) -> None:
        await self._read_back()  # a restored pointer may have outlived its object
        await self._delete_chunks()

    async def move_back(self) -> None:
        store, key, pointer = self._store, self._key, self._pointer
        if not await store.read(store.file_limits.has_disk_space, pointer.size):
            raise StartError("the database's disk is too full for the files of files.store")
        present = await store.read(steps.list_chunks, key)
        for number in range(pointer.chunk_count):
            if number not in present:
                (chunk,) = await self._bucket.fetch(pointer, number)
                await store.write_chunk(steps.insert_chunk, key, pointer, number, chunk)
        await store.write(steps.clear_pointer, key, pointer)

    async def _seal_chunks(self) -> AsyncIterator[bytes]:
        for number in range(self._pointer.chunk_count):
            chunk = await self._store.read(read_chunk, self._key, number)
            if len(chunk) != self._pointer.chunk_bytes(number):
                raise steps.OvertakenError
            yield seal(self._pointer, number, chunk)

    async def _read_back(self) -> None:
        """Unseal every chunk, which succeeds only for the bytes that were sealed."""
        for first in range(0, self._pointer.chunk_count, BATCH_CHUNKS):
            await self._bucket.fetch(self._pointer, first, BATCH_CHUNKS)

    async def _delete_chunks(self) -> None:
        store, key, address = self._store, self._key, self._bucket.address
        for number in sorted(await store.read(steps.list_chunks, key)):
            await store.write_chunk(steps.delete_chunk, key, self._pointer, number, address)
