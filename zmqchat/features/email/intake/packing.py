"""Describes the chunks of an original without repeating the files that are stored beside it.

Only bytes that were compared become references, so the metadata that a stored picture has lost
stays in the original. Base64 that matches no file is stored decoded.
"""

import base64
import enum
import io
import itertools
import math
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple, Protocol

import msgspec

from zmqchat.store.messages.files import CHUNK_BYTES

LINE_BYTES, LINE_CHARS = 57, 78  # a full line of Base64: decoded, and encoded with its CRLF
# Encoding restores these exactly. The count is limited, since each repetition takes memory.
_FULL_LINES = re.compile(rb"(?:\n[A-Za-z0-9+/]{76}\r(?=\n)){1,1000}")
_DECODED_CHARS = 1000 * LINE_CHARS  # at once, since decoding holds the GIL
_BLOCK_BYTES = 512  # compared at once
_MAX_SEARCHES = 32  # per file, for where it continues after removed metadata


class _Decoded(msgspec.Struct, array_like=True, tag=0):
    data: bytes


class _FileRange(msgspec.Struct, array_like=True, tag=1):
    key: str
    start: int
    size: int
    is_base64: bool  # in the original


# A stored format: a packed chunk is a list of these in MessagePack.
_Piece = bytes | _Decoded | _FileRange
_decode = msgspec.msgpack.Decoder(list[_Piece]).decode


class FileContent(Protocol):
    """The content of a stored file, which need not be in memory."""

    def __len__(self) -> int: ...

    def __getitem__(self, place: slice, /) -> bytes: ...


class PieceKind(enum.Enum):
    """What a piece of an original is restored from."""

    TEXT = enum.auto()  # itself
    BASE64 = enum.auto()  # a file or its own bytes, by encoding them as full lines
    FILE = enum.auto()  # a file, as it is


class Piece(NamedTuple):
    """A range of an original. Unless it is text, its ``data`` is for `unpack`."""

    start: int
    end: int
    kind: PieceKind
    data: bytes


class _Match(NamedTuple):
    """The part of an original that a file can restore."""

    start: int
    end: int
    key: str
    file_start: int
    is_base64: bool


def pack(
    original: bytes, files: Iterable[tuple[str, FileContent]], received: Sequence[bytes] = ()
) -> Iterator[bytes | None]:
    """Yield each chunk packed, or None if that saves nothing. ``files`` are keys and contents.

    ``received`` are the original's attachments, which saves decoding them into a second copy.
    """
    by_key = dict(files)
    matches = sorted(_find_matches(original, by_key, received))
    for start in range(0, len(original), CHUNK_BYTES):
        end = min(start + CHUNK_BYTES, len(original))
        packed = msgspec.msgpack.encode(list(_list_pieces(original, start, end, matches)))
        restored = unpack(packed, lambda key, at, size: by_key[key][at : at + size])
        yield packed if len(packed) < end - start and restored == original[start:end] else None


def unpack(packed: bytes, read_file: Callable[[str, int, int], bytes]) -> bytes:
    """Restore a chunk. ``read_file`` gets a key, an offset and a size."""

    def restore(piece: _Piece) -> bytes:
        if isinstance(piece, _FileRange):
            data = read_file(piece.key, piece.start, piece.size)
            return _encode_lines(data) if piece.is_base64 else data
        return _encode_lines(piece.data) if isinstance(piece, _Decoded) else piece

    return b"".join(map(restore, _decode(packed)))


def list_file_ranges(packed: bytes) -> list[tuple[str, int, int]]:
    """Return the arguments with which `unpack` calls ``read_file``."""
    ranges = (piece for piece in _decode(packed) if isinstance(piece, _FileRange))
    return [(one.key, one.start, one.size) for one in ranges]


def split(packed: bytes, start: int) -> Iterator[Piece]:
    """Yield the pieces of the chunk at ``start``, so that each can be restored alone."""
    for piece in _decode(packed):
        if isinstance(piece, bytes):
            size, kind, data = len(piece), PieceKind.TEXT, piece
        else:
            size = len(piece.data) if isinstance(piece, _Decoded) else piece.size
            kind, data = PieceKind.FILE, msgspec.msgpack.encode([piece])
            if isinstance(piece, _Decoded) or piece.is_base64:
                size, kind = size // LINE_BYTES * LINE_CHARS, PieceKind.BASE64
        yield Piece(start, start + size, kind, data)
        start += size


def _encode_lines(data: bytes) -> bytes:
    return base64.encodebytes(data).replace(b"\n", b"\r\n")


def _list_pieces(text: bytes, start: int, end: int, matches: Sequence[_Match]) -> Iterator[_Piece]:
    for match in matches:
        size, chars = (LINE_BYTES, LINE_CHARS) if match.is_base64 else (1, 1)
        # Leave out the lines (or bytes) of the match that begin before ``start``.
        skipped = math.ceil(max(0, start - match.start) / chars)
        first = match.start + skipped * chars
        count = (min(match.end, end) - first) // chars
        if count > 0:
            yield from _decode_lines(text[start:first])
            offset = match.file_start + skipped * size
            yield _FileRange(match.key, offset, count * size, match.is_base64)
            start = first + count * chars
    yield from _decode_lines(text[start:end])


def _find_base64(text: bytes) -> Iterator[range]:
    """Yield the place of each run of full lines that is worth decoding."""
    start = end = 0
    for first, last in itertools.chain(map(re.Match.span, _FULL_LINES.finditer(text)), [(-1, -1)]):
        if first != end:
            if end - start >= _BLOCK_BYTES:
                yield range(start + 1, end + 1)  # a match begins with the previous line's LF
            start = first
        end = last


def _decode_steps(text: bytes, run: range) -> Iterator[bytes]:
    for start in run[::_DECODED_CHARS]:
        yield base64.b64decode(text[start : min(start + _DECODED_CHARS, run.stop)])


def _decode_run(text: bytes, run: range) -> bytes:
    decoded = io.BytesIO()
    decoded.writelines(_decode_steps(text, run))
    return decoded.getvalue()


def _decode_lines(text: bytes) -> Iterator[_Piece]:
    start = 0
    for run in _find_base64(text):
        yield text[start : run.start]
        yield _Decoded(_decode_run(text, run))
        start = run.stop
    yield text[start:]


def _find_matches(
    original: bytes, files: Mapping[str, FileContent], received: Sequence[bytes]
) -> Iterator[_Match]:
    unmatched = {key: file for key, file in files.items() if len(file) >= 2 * _BLOCK_BYTES}
    for run in sorted(_find_base64(original), key=len):
        if matches := _match_run(original, run, unmatched, received):
            del unmatched[matches[0].key]
            yield from matches
    for key, file in unmatched.items():
        if (at := _locate(file, original)) is not None:  # an attached mail is not encoded
            for start, end, offset in _align(file, original[at : at + len(file)]):
                yield _Match(at + start, at + end, key, offset, is_base64=False)


def _match_run(
    original: bytes, run: range, files: Mapping[str, FileContent], received: Sequence[bytes]
) -> list[_Match]:
    """Return what a run of Base64 has in common with the file that fits it best."""
    size = len(run) // LINE_CHARS * LINE_BYTES
    fitting = [key for key, file in files.items() if len(file) <= size + _BLOCK_BYTES]
    # Revisions of a document share samples, so prefer an unchanged file, then the nearest size.
    fitting.sort(key=lambda key: abs(len(files[key]) - size))
    if key := next((key for key in fitting if _starts_with_run(files[key], original, run)), None):
        return [_Match(run.start, run.stop, key, 0, is_base64=True)]
    if not fitting:
        return []
    similar = (one for one in received if 0 <= len(one) - size < LINE_BYTES)
    part = next((one for one in similar if _starts_with_run(one, original, run)), None)
    part = part or _decode_run(original, run)
    key = next((key for key in fitting if _locate(files[key], part) is not None), None)
    if key is None:
        return []
    matches = []
    for start, end, offset in _align(files[key], part):
        first, last = math.ceil(start / LINE_BYTES), end // LINE_BYTES
        place = (run.start + first * LINE_CHARS, run.start + last * LINE_CHARS)
        matches.append(_Match(*place, key, offset + first * LINE_BYTES - start, is_base64=True))
    return matches


def _starts_with_run(file: FileContent, original: bytes, run: range) -> bool:
    """Compare in steps, which saves a copy of the file."""
    offset = 0
    for decoded in _decode_steps(original, run):
        if file[offset : offset + len(decoded)] != decoded:
            return False
        offset += len(decoded)
    return True


def _locate(file: FileContent, source: bytes) -> int | None:
    """Guess where a file starts, from two samples."""
    for offset in (len(file) // 2, len(file) // 5):
        sample = file[offset : offset + _BLOCK_BYTES // 2]
        if any(sample) and (found := source.find(sample)) >= 0:  # some filters write zeros
            return max(0, found - offset)
    return None


def _align(file: FileContent, source: bytes) -> list[tuple[int, int, int]]:
    """Return the start and end in the source, and the start in the file, of each common range."""
    ranges: list[tuple[int, int, int]] = []
    shift, searches, range_start = 0, 0, None
    for offset in range(0, len(file), _BLOCK_BYTES):
        block = file[offset : offset + _BLOCK_BYTES]
        if not source.startswith(block, offset + shift):
            range_start = None
            if not any(block) or (searches := searches + 1) > _MAX_SEARCHES:
                continue
            if (found := source.find(block, max(0, offset - _BLOCK_BYTES))) < 0:
                continue
            shift = found - offset
        if range_start is None:
            range_start = offset
        else:
            ranges.pop()
        ranges.append((range_start + shift, offset + shift + len(block), range_start))
    return ranges
