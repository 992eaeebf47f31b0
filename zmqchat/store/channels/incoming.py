"""Turns what a customer wrote on a channel into drafts."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES, File
from zmqchat.store.channels.splitting import split_text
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


def split_into_messages(text: str) -> Iterator[str]:
    return iter(split_text(text, MAX_MESSAGE_BYTES, "utf8"))
