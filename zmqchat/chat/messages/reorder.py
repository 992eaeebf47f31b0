"""Reorder buffers: put messages in order, and find missing ones.

- A conversation is tracked from `expect` or `start` until `forget`. Between `expect` and `start`,
  its messages are buffered. After the start, each is returned at most once, ordered by sequence
  number (seq). A seq is skipped only if it is not in the store.
- A conversation's messages come from several nodes, so they may arrive out of order. A gap is
  therefore read from the store only when it is older than the reorder window.
"""

import dataclasses
from collections.abc import Iterable, Sequence
from operator import itemgetter
from typing import NamedTuple

REORDER_WINDOW_S = 0.030
MAX_BUFFERED = 256  # messages per conversation; the rest are read from the store
READ_LIMIT = 100  # maximum number of messages per gap read


class Gap(NamedTuple):
    """A range of missing seqs, from ``first`` to ``last`` inclusive."""

    conversation: str
    first: int
    last: int


@dataclasses.dataclass(slots=True)
class _Buffer[T]:
    next_seq: int = 0  # the next seq to deliver, or 0 if the start is not known yet
    buffered: dict[int, T] = dataclasses.field(default_factory=dict)
    highest: int = 0  # the highest known seq, buffered or not
    pending_read: Gap | None = None
    highest_at_read: int = 0  # the value of `highest` when the last read began


class ReorderBuffers[T]:
    """One reorder buffer per conversation."""

    def __init__(
        self, window_s: float = REORDER_WINDOW_S, max_buffered: int = MAX_BUFFERED
    ) -> None:
        self._window_s = window_s
        self._max_buffered = max_buffered
        self._buffers: dict[str, _Buffer[T]] = {}
        self._read_due_at: dict[str, float] = {}  # when a conversation's gap must be read

    def __contains__(self, conversation: str) -> bool:
        return conversation in self._buffers

    def has_started(self, conversation: str) -> bool:
        return self.next_seq(conversation) > 0

    def next_seq(self, conversation: str) -> int:
        """Return the seq to be delivered next, or 0 if it is unknown."""
        buffer = self._buffers.get(conversation)
        return 0 if buffer is None else buffer.next_seq

    def conversations(self) -> list[str]:
        return list(self._buffers)

    def expect(self, conversation: str) -> None:
        """Track a conversation whose start is still being looked up."""
        self._buffers.setdefault(conversation, _Buffer())

    def start(self, conversation: str, after_seq: int, now: float) -> Sequence[T]:
        """Start delivery after ``after_seq``; return the buffered messages that are now ready.

        Has no effect on a conversation that has already started.
        """
        buffer = self._buffers.setdefault(conversation, _Buffer())
        if buffer.next_seq:
            return ()
        buffer.next_seq = after_seq + 1
        for seq in [seq for seq in buffer.buffered if seq <= after_seq]:
            del buffer.buffered[seq]
        return self._pop_ready(conversation, buffer, now)

    def forget(self, conversation: str) -> None:
        self._buffers.pop(conversation, None)
        self._read_due_at.pop(conversation, None)

    def offer(self, conversation: str, seq: int, message: T, now: float) -> Sequence[T]:
        """Add a message to a tracked conversation; return the messages that can be delivered."""
        buffer = self._buffers[conversation]
        if seq == buffer.next_seq:
            buffer.next_seq += 1
            if not buffer.buffered and not buffer.highest > seq:
                return (message,)
            buffer.buffered.pop(seq, None)
            return (message, *self._pop_ready(conversation, buffer, now))
        if seq < buffer.next_seq:
            return ()
        buffer.highest = max(buffer.highest, seq)
        if len(buffer.buffered) < self._max_buffered:
            buffer.buffered.setdefault(seq, message)
        if buffer.next_seq:
            self._read_due_at.setdefault(conversation, now + self._window_s)
        return ()

    def on_head(self, conversation: str, seq: int, now: float) -> None:
        """Record a conversation's latest stored seq, whose message may not have arrived."""
        buffer = self._buffers[conversation]
        buffer.highest = max(buffer.highest, seq)
        if buffer.next_seq and buffer.highest >= buffer.next_seq:
            self._read_due_at.setdefault(conversation, now + self._window_s)

    def is_settled(self, conversation: str, last_seq: int) -> bool:
        """Whether delivery has ended exactly at ``last_seq``, without a gap or a pending read."""
        return self.next_seq(conversation) == last_seq + 1 and conversation not in self._read_due_at

    def has_gaps(self) -> bool:
        return bool(self._read_due_at)

    def next_due(self) -> float | None:
        """When to call `gaps`; None if nothing is missing."""
        return min(
            (
                due
                for name, due in self._read_due_at.items()
                if not self._buffers[name].pending_read
            ),
            default=None,
        )

    def gaps(self, now: float) -> list[Gap]:
        """Return gaps older than the reorder window, except those awaiting `fill` or `retry`."""
        due_gaps = []
        for conversation, due in self._read_due_at.items():
            buffer = self._buffers[conversation]
            if due <= now and not buffer.pending_read:
                last = min(self._end_of_gap(buffer), buffer.next_seq + READ_LIMIT - 1)
                buffer.pending_read = Gap(conversation, buffer.next_seq, last)
                buffer.highest_at_read = buffer.highest
                due_gaps.append(buffer.pending_read)
        return due_gaps

    def fill(
        self,
        gap: Gap,
        stored_messages: Iterable[tuple[int, T]],
        now: float,
        *,
        head: int | None = None,
        last: int | None = None,
    ) -> Sequence[T]:
        """Fill a gap with messages from the store; return the messages that can be delivered.

        ``head`` is the conversation's highest stored seq, if it was read. It overrides any higher
        seq that was reported before the read. If ``last`` is set, the gap is filled only up to that
        seq, and the remainder is scheduled again.
        """
        buffer = self._buffers.get(gap.conversation)
        if buffer is None or buffer.pending_read != gap:
            return ()
        buffer.pending_read = None
        self._read_due_at.pop(gap.conversation, None)
        if head is not None:
            if buffer.highest <= buffer.highest_at_read:
                buffer.highest = min(buffer.highest, head)
            for seq in [seq for seq in buffer.buffered if head < seq <= buffer.highest_at_read]:
                del buffer.buffered[seq]
        last = min(seq for seq in (gap.last, head, last) if seq is not None)
        ready = [
            message
            for seq, message in sorted(stored_messages, key=itemgetter(0))
            if seq >= buffer.next_seq
        ]
        buffer.next_seq = max(buffer.next_seq, last + 1)
        for seq in [seq for seq in buffer.buffered if seq < buffer.next_seq]:
            del buffer.buffered[seq]
        ready.extend(self._pop_ready(gap.conversation, buffer, now))
        return ready

    def retry(self, gap: Gap, retry_at: float) -> None:
        """Schedule another read of a gap, since the store was unavailable."""
        buffer = self._buffers.get(gap.conversation)
        if buffer is None or buffer.pending_read != gap:
            return
        buffer.pending_read = None
        if buffer.highest >= buffer.next_seq:
            self._read_due_at[gap.conversation] = retry_at
        else:  # the missing messages have arrived
            del self._read_due_at[gap.conversation]

    def _end_of_gap(self, buffer: _Buffer[T]) -> int:
        return min(buffer.buffered, default=buffer.highest + 1) - 1

    def _pop_ready(self, conversation: str, buffer: _Buffer[T], now: float) -> list[T]:
        """Pop the next messages, and set or clear the time of the next read."""
        ready = []
        while buffer.next_seq in buffer.buffered:
            ready.append(buffer.buffered.pop(buffer.next_seq))
            buffer.next_seq += 1
        if buffer.pending_read:
            return ready  # `fill` or `retry` handles the rest
        if buffer.highest >= buffer.next_seq:
            # A new gap gets a new window, since its messages may still arrive.
            self._read_due_at[conversation] = now + self._window_s
        else:
            self._read_due_at.pop(conversation, None)
        return ready
