"""Finds damage in a write-ahead log, at which SQLite stops reading without an error.

See https://sqlite.org/fileformat.html#the_write_ahead_log.
"""

import struct
from pathlib import Path

from zmqchat.file_access import open_for_reading

_HEADER_BYTES, _FRAME_HEADER_BYTES = 32, 24
_BYTE_ORDERS = {b"\x37\x7f\x06\x82": "<", b"\x37\x7f\x06\x83": ">"}  # by magic number

_Checksum = tuple[int, ...]


def is_damaged(wal: Path) -> bool:
    """Whether a commit is unreadable. Unfinished transactions and earlier rounds don't count."""
    with open_for_reading(wal) as content:
        header = content.read(_HEADER_BYTES)
        order = _BYTE_ORDERS.get(header[:4])
        if order is None or len(header) < _HEADER_BYTES:
            return True
        checksum = _add((0, 0), header[:24], order)
        if checksum != struct.unpack(">2I", header[24:]):
            return True
        size = _FRAME_HEADER_BYTES + int.from_bytes(header[8:12])
        is_readable = True
        while len(frame := content.read(size)) == size:
            has_salt = frame[8:16] == header[16:24]
            if is_readable:
                checksum = _add(checksum, frame[:8] + frame[_FRAME_HEADER_BYTES:], order)
                is_readable = has_salt and checksum == struct.unpack(">2I", frame[16:24])
            if has_salt and not is_readable and any(frame[4:8]):  # only a commit has a page count
                return True
    return False


def _add(checksum: _Checksum, data: bytes, order: str) -> _Checksum:
    first, second = checksum
    for even, odd in struct.iter_unpack(f"{order}2I", data):
        first = (first + even + second) & 0xFFFFFFFF
        second = (second + odd + first) & 0xFFFFFFFF
    return first, second
