"""The names of forgotten conversations, so that ERASED can tell programs which one to delete.

The database cannot supply such a name: after an erasure, it has only the hash.
"""

import re
from collections.abc import Iterator

MAX_BYTES = 2_000_000  # about 100,000 visitors; a set would take six times as much
_SEPARATOR = b"\xff"  # never occurs in UTF-8
_NAME = re.compile(b"[^%b]+" % _SEPARATOR)


class ForgottenNames:
    """The newest names that fit into `MAX_BYTES`. A name can occur several times."""

    def __init__(self) -> None:
        self._packed = bytearray(_SEPARATOR)

    def __iter__(self) -> Iterator[str]:
        """Iterate over a snapshot."""
        return (match[0].decode() for match in _NAME.finditer(bytes(self._packed)))

    def add(self, name: str) -> None:
        self._packed += name.encode() + _SEPARATOR
        if len(self._packed) > MAX_BYTES:
            del self._packed[: self._packed.index(_SEPARATOR, -MAX_BYTES)]

    def discard(self, name: str) -> None:
        entry = _SEPARATOR + name.encode() + _SEPARATOR
        while entry in self._packed:  # adjacent entries share a separator
            self._packed = self._packed.replace(entry, _SEPARATOR)

    def clear(self) -> None:
        del self._packed[1:]
