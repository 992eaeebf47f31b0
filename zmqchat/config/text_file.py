"""Decodes text files in UTF-8, or in UTF-16 with a byte-order mark (BOM).

Windows editors produce both encodings. Legacy code pages are rejected, not guessed.
"""

import codecs
import errno
from pathlib import Path

from zmqchat.file_access import open_for_reading

MAX_FILE_BYTES = 10 * 1024 * 1024  # for configuration and secret files
_UTF_16_BOMS = (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)


def read_limited(path: Path, max_bytes: int = MAX_FILE_BYTES) -> bytes:
    """Read a file or a pipe; raise `OSError` if it is unreadable or too large."""
    with open_for_reading(path) as file:
        data = file.read(max_bytes + 1)
    if len(data) > max_bytes:
        raise OSError(errno.EFBIG, f"larger than {max_bytes // 2**20} MiB")
    return data


def decode(data: bytes, errors: str = "strict") -> str:
    """Raises `ValueError` with the line number if decoding fails."""
    encoding = "UTF-16" if data.startswith(_UTF_16_BOMS) else "UTF-8"
    try:
        return data.decode(encoding, errors).removeprefix("\ufeff")
    except UnicodeDecodeError as error:
        line = data.count(b"\n", 0, error.start) + 1
        raise ValueError(f"line {line} is not {encoding}; save the file as UTF-8") from None


def has_bom(data: bytes) -> bool:
    return data.startswith((codecs.BOM_UTF8, *_UTF_16_BOMS))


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
