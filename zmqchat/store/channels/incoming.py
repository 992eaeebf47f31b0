"""Turns what a customer wrote on a channel into drafts."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES, File
from zmqchat.store.db.records import Draft


class Incoming(NamedTuple):
    """Texts and uploaded files that arrived together. Each becomes one message."""

    kind: str  # of the channel, such as "email"
    key: str  # a hash; see `receipts`
    customer: str
    parts: Sequence[str | File]
    team: str | None = None  # for a new conversation; None applies the routing rules

    def to_drafts(self, desk: str) -> list[Draft]:
        return [
            Draft(
                conversation=self.customer,
                author=self.customer,
                by_desk=False,
                sender=self.customer,
                receiver=desk,
                agent=None,
                msg=part if isinstance(part, str) else "",
                client_id=f"{self.kind}:{self.key[:32]}:{number}",
                file=None if isinstance(part, str) else part.id,
                team=self.team,
            )
            for number, part in enumerate(self.parts)
        ]


def describe_missing_file(name: str, size: int, reason: str) -> str:
    """Return the text that replaces a file which cannot be stored."""
    return f"[{name}, {size:,} bytes: {reason}]" if size else f"[{name}: {reason}]"


def split_text(text: str, max_bytes: int = MAX_MESSAGE_BYTES) -> Iterator[str]:
    r"""Split a text into messages, at a line break or a space if there is one near the limit.

    >>> list(split_text("one two\nthree 四五六七", 10))
    ['one two', 'three', '四五六', '七']
    """
    while text := text.strip():
        piece = text[:max_bytes].encode()[:max_bytes].decode(errors="ignore")
        if len(piece) < len(text):
            breaks = (piece.rfind(separator, len(piece) // 2) for separator in "\n ")
            piece = piece[: next((end for end in breaks if end > 0), None)]
        yield piece.rstrip()
        text = text[len(piece) :]
