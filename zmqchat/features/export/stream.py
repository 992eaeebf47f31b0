"""Produces a transcript in chunks, so that neither its length nor its files take memory."""

import base64
from collections.abc import AsyncIterator

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.export import transcripts
from zmqchat.features.export.document import HTML_END, TranscriptDocument
from zmqchat.features.export.transcripts import Transcript, TranscriptPage
from zmqchat.store.database import Store
from zmqchat.store.db.records import StoredFile

MAX_EMBEDDED_BYTES = 20_000_000  # for all files in an HTML transcript


class TranscriptStream:
    """A transcript with its messages up to ``last_seq``, in each format."""

    def __init__(self, store: Store, transcript: Transcript, last_seq: int) -> None:
        self._worker = store.exports
        self._files = store.open_files(store.exports)
        self._transcript = transcript
        self._last_seq = last_seq

    async def text(self, document: TranscriptDocument) -> AsyncIterator[bytes]:
        yield document.text_head()
        async for page in self._pages():
            yield await self._worker.compute(document.to_text, page)

    async def html(self, document: TranscriptDocument) -> AsyncIterator[bytes]:
        head = document.html_head()
        room = MAX_EMBEDDED_BYTES
        async for page in self._pages():
            files = await self._worker.read(transcripts.find_files, page.messages, room)
            room -= sum(stored.file.bytes for stored in files)
            if head:  # until the response begins, an unreadable file can be named in an error
                for stored in files:
                    await self._files.read_chunk(stored, 0)
            embedded = {stored.file.id for stored in files}
            first, *others = await self._worker.compute(document.to_html, page, embedded)
            yield head + first
            head = b""
            for stored, html in zip(files, others, strict=True):
                async for chunk in self._encode(stored):
                    yield chunk
                yield html
        yield HTML_END

    async def _encode(self, stored: StoredFile) -> AsyncIterator[bytes]:
        """Yield a file's Base64. Raise `Refused` if it is deleted meanwhile."""
        rest, size = b"", 0
        async for chunk in self._files.read_chunks(stored):
            size += len(chunk)
            data = rest + chunk
            end = len(data) - len(data) % 3
            rest = data[end:]
            yield base64.b64encode(data[:end])
        if size != stored.file.bytes:
            raise Refused(ErrorCode.NO_FILE, "a file was deleted during the download")
        yield base64.b64encode(rest)

    async def json(self) -> AsyncIterator[bytes]:
        yield b"{" + _members(self._transcript) + b',\n  "messages": ['
        async for chunk in _joined(page.messages async for page in self._pages()):
            yield chunk
        yield b'\n  ],\n  "earlierTexts": {'
        if self._transcript.internal:
            async for chunk in _joined(page.earlier_texts async for page in self._pages()):
                yield chunk
        yield b"\n  }\n}\n"

    async def _pages(self) -> AsyncIterator[TranscriptPage]:
        """Yield the pages; the last one is empty."""
        first_seq = 1
        while True:
            page = await self._worker.read(
                transcripts.read_page, self._transcript, first_seq, self._last_seq
            )
            yield page
            if not page.messages:
                return
            first_seq = page.messages[-1].seq + 1


def _members(value: object) -> bytes:
    """Return an indented array or object without its brackets."""
    return msgspec.json.format(msgspec.json.encode(value))[1:-1].rstrip()


async def _joined(parts: AsyncIterator[object]) -> AsyncIterator[bytes]:
    separator = b""
    async for part in parts:
        if part:
            yield separator + _members(part).replace(b"\n", b"\n  ")
            separator = b","
