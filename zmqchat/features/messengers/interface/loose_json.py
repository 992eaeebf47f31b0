"""Reads JSON that has no reliable schema, so that one unexpected field loses no message."""

import json
from collections.abc import Iterator


class LooseJson:
    """A JSON value. A part that is missing, or has another type, reads as empty.

    >>> value = LooseJson.decode(b'{"a": [{"b": "7"}, null]}')
    >>> [item["b"].number for item in value["a"]], value["x"]["y"].text
    ([7, None], '')
    """

    __slots__ = ("_value",)

    def __init__(self, value: object = None) -> None:
        self._value = value

    @classmethod
    def decode(cls, body: bytes) -> LooseJson:
        """Accept invalid characters in strings. The result is empty if the body is not JSON."""
        try:
            return cls(json.loads(body.decode(errors="replace"), strict=False))
        except ValueError, RecursionError:
            return cls()

    def __bool__(self) -> bool:
        return bool(self._value)

    def __getitem__(self, key: str) -> LooseJson:
        return LooseJson(self._value.get(key) if isinstance(self._value, dict) else None)

    def __iter__(self) -> Iterator[LooseJson]:
        return map(LooseJson, self._value if isinstance(self._value, list) else ())

    @property
    def first(self) -> LooseJson:
        return next(iter(self), LooseJson())

    @property
    def text(self) -> str:
        """A string, or the digits of a number."""
        return str(self._value) if type(self._value) in (str, int, float) else ""

    @property
    def number(self) -> int | None:
        """An integer, which may be written as a string."""
        try:
            return int(self.text)
        except ValueError:
            return None

    def join(self, *keys: str) -> str:
        """List the texts of these fields, without the empty ones."""
        return ", ".join(text for key in keys if (text := self[key].text))
