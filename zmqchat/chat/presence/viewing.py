"""Recognises the events which only repeat that an agent is viewing a conversation.

Every open desk sends one every 4 s, and every node with a restricted agent must check who may get
it. Repeats can share these checks, because receivers keep a status for 6 s.
"""

import msgspec

# A later repeat cannot wait for `event_filter.REPEAT_DELAY_S`: the status would be about to expire.
PUNCTUAL_S = 4.25


class _Status(msgspec.Struct):
    conversation: str
    user: str
    typing: bool
    viewing: bool


class _TypingEvent(msgspec.Struct):
    data: _Status


_decode = msgspec.json.Decoder(_TypingEvent).decode


class ViewingRepeats:
    """Holds the last event of each agent who is viewing, on any node."""

    def __init__(self) -> None:
        self._viewed: dict[str, tuple[str, float]] = {}  # agent -> (conversation, time)

    def record(self, body: bytes, now: float) -> bool:
        """Record an event; return whether it is a punctual repeat."""
        try:
            status = _decode(body).data
        except msgspec.DecodeError:  # an event for the customer, or about their details
            return False
        previous, seen_at = self._viewed.pop(status.user, (None, now))
        if status.typing or not status.viewing:
            return False
        self._viewed[status.user] = status.conversation, now
        return previous == status.conversation and now - seen_at <= PUNCTUAL_S
