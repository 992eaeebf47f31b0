"""The full export: a ZIP archive that is streamed while the database is read in short queries."""

import asyncio
import io
import re
import time
import zipfile
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import PurePath
from typing import IO, override

import msgspec

from zmqchat import __version__
from zmqchat.features.export import datasets
from zmqchat.protocol.client_events import File, iso_time
from zmqchat.settings import transfer
from zmqchat.settings.merging import MergedSettings
from zmqchat.store.db.records import StoredFile
from zmqchat.store.declarations import ComputedDataset, Dataset, FeatureData, Record, in_order
from zmqchat.store.messages.file_reader import FileReader

FORMAT_VERSION = 1
AUDIT_ACTION = "export_all"
SLICE_BYTES = 32 * 1024  # takes about 1 ms to compress, so the event loop stays responsive

_PORTABLE_EXTENSION = re.compile(r"\.[A-Za-z0-9+_-]{1,16}")
_encode_lines = msgspec.json.Encoder().encode_lines


def member_path(file_id: str, name: str) -> str:
    """Return a path that every system accepts, and that differs from all others in any case.

    Ids are lower-case hex digits, so only the extension could be invalid or too long.
    """
    extension = PurePath(name).suffix
    return f"files/{file_id}{extension if _PORTABLE_EXTENSION.fullmatch(extension) else ''}"


class _Pipe(io.BytesIO):
    """A buffer whose `tell` fails, so that `zipfile` writes sequentially and never seeks."""

    @override
    def tell(self) -> int:
        raise io.UnsupportedOperation

    def drain(self) -> bytes:
        data = self.getvalue()
        self.seek(0)
        self.truncate()
        return data


class ArchiveWriter:
    """Writes one archive. ``files`` also runs the queries; ``send`` receives the output."""

    def __init__(
        self,
        files: FileReader,
        send: Callable[[bytes], Awaitable[None]],
        now_ms: int,
    ) -> None:
        self._read = files.query
        self._send = send
        self._files = files
        self._now_ms = now_ms
        self._pipe = _Pipe()
        self._zip = zipfile.ZipFile(self._pipe, "w")

    async def write(self, data: FeatureData, settings: MergedSettings) -> dict[str, int]:
        """Send the archive, and return the number of records in each dataset.

        If this fails, the archive lacks its central directory, so ZIP readers reject it.
        """
        by_name = in_order(datasets.DATASETS, data.datasets)
        with self._zip:
            counts = {name: await self._add_dataset(dataset) for name, dataset in by_name.items()}
            await self._add("settings.yaml", transfer.to_yaml(settings).encode())
            manifest = {
                "formatVersion": FORMAT_VERSION,
                "zmqchatVersion": __version__,
                "exportTime": iso_time(self._now_ms),
                "records": counts,
                "incompleteFiles": await self._add_files(),
            }
            await self._add("manifest.json", msgspec.json.format(msgspec.json.encode(manifest)))
        await self._send(self._pipe.drain())
        return counts

    async def _read_pages(
        self, dataset: Dataset | ComputedDataset
    ) -> AsyncIterator[dict[int, Record]]:
        if isinstance(dataset, ComputedDataset):
            yield dict(enumerate(await self._read(dataset.read)))
            return
        after_id = 0
        # Determine the last row now, or the export of a growing table would never finish.
        last_id = await self._read(datasets.last_id, dataset)
        while page := await self._read(datasets.read_page, dataset, after_id, last_id):
            yield page
            after_id = max(page)

    async def _add_dataset(self, dataset: Dataset | ComputedDataset) -> int:
        count = 0
        with self._open(f"{dataset.name}.jsonl") as member:
            async for page in self._read_pages(dataset):
                await self._append(member, _encode_lines(page.values()))
                count += len(page)
        return count

    async def _add_files(self) -> list[str]:
        """Add all attachments; return the ids of those that were deleted while being read."""
        incomplete = []
        async for page in self._read_pages(datasets.FILES):
            for row_id, record in page.items():
                file = msgspec.convert(record, File)
                if await self._add_file(StoredFile(row_id, file)) != file.bytes:
                    incomplete.append(file.id)
        return incomplete

    async def _add_file(self, stored: StoredFile) -> int:
        size = 0
        with self._open(member_path(stored.file.id, stored.file.name)) as member:
            async for chunk in self._files.read_chunks(stored):
                await self._append(member, chunk)
                size += len(chunk)
        return size

    async def _add(self, path: str, data: bytes) -> None:
        with self._open(path) as member:
            await self._append(member, data)

    def _open(self, path: str) -> IO[bytes]:
        info = zipfile.ZipInfo(path, time.gmtime(self._now_ms / 1000)[:6])
        info.compress_type = zipfile.ZIP_DEFLATED
        return self._zip.open(info, "w", force_zip64=True)  # the size is not known yet

    async def _append(self, member: IO[bytes], data: bytes) -> None:
        for start in range(0, len(data), SLICE_BYTES):
            member.write(data[start : start + SLICE_BYTES])
            await self._send(self._pipe.drain())
            await asyncio.sleep(0)
