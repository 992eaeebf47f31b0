"""Message ordering: returns each message once, in sequence.

After a reconnect, live messages arrive before missed ones, and some arrive twice. Messages that
arrive early are held until the missing ones arrive. This module uses no clock and no I/O.

A *seq* is a message's number in its conversation. The *backfill* fetches missed messages.
"""

from collections.abc import Sequence

from zmqchat.protocol.client_events import Message


class MessageOrder:
    """Orders the messages of all conversations that a client follows."""

    def __init__(self) -> None:
        self._last_seqs: dict[str, int] = {}  # the highest seq returned or skipped
        self._held: dict[str, dict[int, Message]] = {}
        self._is_backfill_done = False
        # Per conversation, the seq up to which another node may send duplicates.
        self._duplicates_up_to: dict[str, int] = {}

    def last_seq(self, conversation: str) -> int | None:
        return self._last_seqs.get(conversation)

    def has_gap(self, conversation: str) -> bool:
        """Whether messages are held because earlier ones are missing."""
        return conversation in self._held

    @property
    def is_complete(self) -> bool:
        """Whether no message is known to be missing."""
        return not self._held

    def describe_anomaly(self, message: Message) -> str | None:
        """Describe an unexpected duplicate or out-of-order message. Otherwise return None."""
        last = self._last_seqs.get(message.conversation)
        if last is None or not self._is_backfill_done or message.seq == last + 1:
            return None
        if message.seq > last:
            return f"arrived out of order, after {last}"
        return (
            "arrived again"
            if message.seq > self._duplicates_up_to.get(message.conversation, 0)
            else None
        )

    def start_backfill(self) -> None:
        """Handle a new connection. Messages in unknown conversations wait for `end_backfill`."""
        self._is_backfill_done = False
        self._held.clear()  # the backfill fetches these messages again

    def end_backfill(self) -> list[Message]:
        """End the backfill, and return the held messages from conversations it did not cover."""
        self._is_backfill_done = True
        self._duplicates_up_to = self._last_seqs.copy()
        unknown = {name: held for name, held in self._held.items() if name not in self._last_seqs}
        return [
            message
            for name, held in unknown.items()
            for message in self.skip_to(name, min(held) - 1)
        ]

    def add_live(self, message: Message) -> list[Message]:
        """Add a live message; return the messages that are next in order."""
        conversation, seq = message.conversation, message.seq
        last = self._last_seqs.get(conversation)
        if last is None and self._is_backfill_done:
            last = seq - 1
        if last is not None and seq <= last:
            return []
        self._held.setdefault(conversation, {})[seq] = message
        return [] if last is None else self.skip_to(conversation, last)

    def add_history(self, messages: Sequence[Message]) -> list[Message]:
        """Add a page of history; seqs that are missing from the page are skipped."""
        return [
            ready
            for message in messages
            for ready in (
                *self.skip_to(message.conversation, message.seq - 1),
                *self.add_live(message),
            )
        ]

    def skip_to(self, conversation: str, seq: int) -> list[Message]:
        """Stop waiting for messages up to ``seq``. Return the held messages that are now ready."""
        last = self._last_seqs.get(conversation, 0)
        held = self._held.pop(conversation, {})
        ready = []
        for number in sorted(held):
            if number > max(seq, last) + 1:
                self._held[conversation] = {n: held[n] for n in held if n >= number}
                break
            if number > last:
                ready.append(held[number])
                last = number
        self._last_seqs[conversation] = max(seq, last)
        return ready

    def restart(self, conversation: str) -> None:
        """Begin a conversation again; its live messages wait for the history."""
        self._last_seqs[conversation] = 0
        self._held.pop(conversation, None)

    def forget(self, conversation: str | None = None) -> None:
        """Forget one conversation, or all conversations if ``conversation`` is None."""
        if conversation is None:
            self._last_seqs.clear()
            self._held.clear()
        else:
            self._last_seqs.pop(conversation, None)
            self._held.pop(conversation, None)
