"""The order of the queue. The desk has a copy of it, which is tested with the same examples."""

import enum
from typing import NamedTuple

RECENT_CHAT_MS = 15 * 60_000

QueueKey = tuple[int, int, int, str]  # rank, time within the rank, start of the wait, conversation


class QueueRank(enum.IntEnum):
    """The sections of the queue, from first to last."""

    HERE_URGENT = 0
    HERE = 1
    URGENT = 2
    EXPIRING = 3  # recent chats and closing reply windows, which overdue mail must not bury
    OTHER = 4


class QueueEntry(NamedTuple):
    """A waiting conversation at the time ``now_ms``."""

    now_ms: int
    conversation: str
    channel: str  # its kind; "" for the chat
    since: int
    deadline: int
    is_here: bool = False  # the customer is in the chat
    is_urgent: bool = False  # marked as urgent, or woken from a snooze
    written_at: int | None = None  # the time of the newest message; may be None unless recent
    window_ends_at: int | None = None
    closing_at: int | None = None  # from when the reply window counts as closing
    team: str | None = None
    assignee: str | None = None
    is_dormant: bool = False  # imported, and without a new message
    queued_deadline: int = 0  # counted from ``since``; set only if ``deadline`` may differ

    @property
    def rank(self) -> QueueRank:
        if self.is_here:
            return QueueRank.HERE_URGENT if self.is_urgent else QueueRank.HERE
        if self.is_urgent:
            return QueueRank.URGENT
        if self.channel:
            is_expiring = (self.closing_at or 0) <= self.now_ms < (self.window_ends_at or 0)
        else:
            written_at = self.written_at
            is_expiring = written_at is not None and self.now_ms - written_at < RECENT_CHAT_MS
        return QueueRank.EXPIRING if is_expiring else QueueRank.OTHER

    @property
    def key(self) -> QueueKey:
        """The lowest key is served first."""
        time = self.since if self.is_here else self.deadline
        return self.rank, time, self.since, self.conversation
