"""The record of a run: messages sent, acknowledged and shown.

Does no I/O; times are arguments, in seconds. Every message begins with a unique word,
``writer-counter``, which is also its client id. A `View` shows each seq of a conversation once and
in order, and records duplicate and late messages for the checker.
"""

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
        """Record a message; return whether it is shown."""
        if entry.seq <= self.last:
            (self.doubled if entry.seq in self._seen else self.late).append(entry)
            return False
        self.last = entry.seq
        self._seen.add(entry.seq)
        self.shown.append(entry)
        return True


class Observer:
    """A recipient that must see every message of its conversations.

    ``sees`` names its only conversation, or is None for all.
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
    """The sent and acknowledged messages of a run, and its observers.

    ``refused`` lists unexpected errors, each with its subject and code.
    """

    def __init__(self) -> None:
        self.sent: list[str] = []
        self.acks: list[Entry] = []
        self.refused: list[tuple[str, str]] = []
        self.observers: list[Observer] = []
        self.sent_at: dict[str, float] = {}  # by text
        self.acked_at: dict[str, float] = {}
        self.held_up_s: list[float] = []  # how long each frozen node blocked the others
        self.forgotten: int | None = None  # idle conversations, if the run must forget some
        self.presence_after_s: float | None = None  # until it was right, once a host had returned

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
        """Seconds from each message's acknowledgement until the last observer saw it, by text.

        The delay is 0 if all observers saw the message first.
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
