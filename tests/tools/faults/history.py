"""What happened in a run: messages sent, acknowledged, and shown to whom.

Does no I/O; times are arguments, in seconds. Every message begins with a unique word,
``writer-counter``, which is also its client id.

A `View` is one conversation as it is shown to somebody: each seq once and in order. What comes
otherwise is kept for the checker.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple, Self


class Entry(NamedTuple):
    """A message as the database, an acknowledgement or an observer has it."""

    conversation: str
    seq: int
    id: str
    text: str  # its first word

    @classmethod
    def of(cls, conversation: str, seq: int, id_: str, text: str) -> Self:
        return cls(conversation, seq, id_, text.partition(" ")[0])


class View:
    """One conversation on one page; ``last`` is the highest seq shown."""

    def __init__(self) -> None:
        self.last = 0
        self.shown: list[Entry] = []
        self.doubled: list[Entry] = []
        self.late: list[Entry] = []  # came after a higher one, and so is not shown
        self._seen: set[int] = set()

    def take(self, entry: Entry) -> bool:
        """Take a message; return whether it is shown."""
        if entry.seq <= self.last:
            (self.doubled if entry.seq in self._seen else self.late).append(entry)
            return False
        self.last = entry.seq
        self._seen.add(entry.seq)
        self.shown.append(entry)
        return True


class Observer:
    """Somebody who is to be shown every message of some conversations.

    ``sees`` names the one conversation it follows, None if it is all of them.
    """

    def __init__(self, name: str, sees: str | None) -> None:
        self.name = name
        self.sees = sees
        self.views: dict[str, View] = {}
        self.shown_at: dict[str, float] = {}  # by text

    def view(self, conversation: str) -> View:
        """The view of a conversation, which may be new."""
        return self.views.setdefault(conversation, View())

    def follows(self, conversation: str) -> bool:
        """Whether the messages of a conversation are for this observer."""
        return self.sees is None or self.sees == conversation


class History:
    """All that was sent and acknowledged in a run, and its observers.

    ``refused`` has errors that no page should get: who or what it was about, and the code.
    """

    def __init__(self) -> None:
        self.sent: list[str] = []
        self.acks: list[Entry] = []
        self.refused: list[tuple[str, str]] = []
        self.observers: list[Observer] = []
        self.sent_at: dict[str, float] = {}  # by text
        self.acked_at: dict[str, float] = {}

    def observer(self, name: str, sees: str | None = None) -> Observer:
        observer = Observer(name, sees)
        self.observers.append(observer)
        return observer

    def send(self, text: str, now: float) -> None:
        self.sent.append(text)
        self.sent_at[text] = now

    def acknowledge(self, ack: Entry, now: float) -> None:
        self.acks.append(ack)
        self.acked_at.setdefault(ack.text, now)

    def delays(self) -> dict[str, float]:
        """How long after its acknowledgement each message was shown to the last observer.

        By text, in seconds; 0 if everybody had it before.
        """
        found: dict[str, float] = {}
        for observer in self.observers:
            for text, shown_at in observer.shown_at.items():
                delay = shown_at - self.acked_at.get(text, shown_at)
                found[text] = max(found.get(text, 0.0), delay)
        return found


def by_conversation(entries: Iterable[Entry]) -> dict[str, list[Entry]]:
    """Sort entries into conversations; each keeps its order."""
    found: dict[str, list[Entry]] = {}
    for entry in entries:
        found.setdefault(entry.conversation, []).append(entry)
    return found
