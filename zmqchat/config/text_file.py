"""Decodes text files in UTF-8, or in UTF-16 with a byte-order mark (BOM).

Windows editors produce both encodings. Legacy code pages are rejected, not guessed.
"""

from __future__ import annotations

import codecs
import errno
from pathlib import Path

from zmqchat.file_access import open_for_reading

MAX_FILE_BYTES = 10 * 1024 * 1024  # for configuration and secret files

_BOMS = (
    (codecs.BOM_UTF8, "utf-8"),
    (codecs.BOM_UTF16_LE, "utf-16-le"),
    (codecs.BOM_UTF16_BE, "utf-16-be"),
)


def read_limited(path: Path, max_bytes: int = MAX_FILE_BYTES) -> bytes:
    """Read a file or a pipe; raise `OSError` if it is unreadable or too large."""
    with open_for_reading(path) as file:
        data = file.read(max_bytes + 1)
    if len(data) > max_bytes:
        raise OSError(errno.EFBIG, f"larger than {max_bytes // 2**20} MiB")
    return data


def decode(data: bytes, errors: str = "strict") -> str:
    """Decode UTF-8, or UTF-16 with a byte-order mark.

    Raises `ValueError` with the line number if decoding fails.
    """
    bom, encoding = next(((m, e) for m, e in _BOMS if data.startswith(m)), (b"", "utf-8"))
    try:
        return data.removeprefix(bom).decode(encoding, errors)
    except UnicodeDecodeError as error:
        line = data.count(b"\n", 0, error.start + len(bom)) + 1
        raise ValueError(f"line {line} is not {encoding.upper()}; save the file as UTF-8") from None


def has_bom(data: bytes) -> bool:
    return data.startswith(tuple(bom for bom, _ in _BOMS))


def strip_secret(data: bytes) -> bytes:
    """Return a secret without the white space and byte-order mark that editors add.

    A secret may also be random bytes that happen to start with a BOM. It is therefore treated as
    text only if the rest decodes to printable Latin characters.
    """
    if has_bom(data):
        try:
            text = decode(data).strip()
        except ValueError:
            return data.strip()
        if text.isprintable() and max(text, default="") < "\u0250":
            return text.encode()
    return data.strip()
