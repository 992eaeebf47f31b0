"""Traces recent messages on this node, to help diagnose late or lost deliveries.

Each delivery step is one plain tuple in a ring buffer, regardless of the number of recipients.
The caller builds the tuple, since an extra function call would double the cost.
"""

import collections
import enum
from collections.abc import Callable, Sequence
from typing import NamedTuple

MAX_STEPS = 20_000  # about 5 MB


class Step(enum.StrEnum):
    """A step in the delivery of a message. The values are part of the REST API."""

    RECEIVED_FROM_SENDER = "taken"
    STORED = "stored"  # committed, acknowledged, and sent to other nodes
    REPEATED = "repeated"  # a duplicate, sent to other nodes again
    RECEIVED_FROM_NODE = "heard"
    RECOVERED = "read"  # read from the database, since it was missing
    DELIVERED = "delivered"  # pushed to local sessions
    RESUMED = "resumed"  # sent to a session that had missed it


# Cached, because an enum lookup per message would double the cost of a trace entry.
STORED, REPEATED, DELIVERED = Step.STORED, Step.REPEATED, Step.DELIVERED
RECEIVED_FROM_NODE = Step.RECEIVED_FROM_NODE

SessionGroups = tuple[Sequence[int], ...]  # as returned by `Hub.session_numbers`

# Fields: event-loop time, step, conversation, first seq, last seq, detail. A seq is a message's
# sequence number in its conversation. The detail is:
# - for STORED and REPEATED, the time at which the message was received;
# - for RECEIVED_FROM_NODE, the number of the node that sent the frame;
# - for DELIVERED and RESUMED, the numbers of the receiving sessions.
TraceEntry = tuple[float, Step, str, int, int, float | int | SessionGroups]


class StepRecord(NamedTuple):
    """One recorded step in a message's delivery."""

    at_s: float
    step: Step
    node: int = 0  # number of the node that sent the frame
    sessions: Sequence[int] = ()  # numbers of the sessions that got the message


class Trace:
    """A ring buffer; ``record`` adds a `TraceEntry`."""

    def __init__(self) -> None:
        self._ring: collections.deque[TraceEntry] = collections.deque(maxlen=MAX_STEPS)
        self.record: Callable[[TraceEntry], None] = self._ring.append

    def get_steps(self, conversation: str, seq: int) -> list[StepRecord]:
        """Return the recorded delivery steps for a message."""
        steps = []
        for at_s, step, name, first_seq, last_seq, detail in self._ring:
            if name != conversation or not first_seq <= seq <= last_seq:
                continue
            if isinstance(detail, tuple):
                steps.append(
                    StepRecord(
                        at_s, step, sessions=[number for group in detail for number in group]
                    )
                )
            elif step is RECEIVED_FROM_NODE:
                steps.append(StepRecord(at_s, step, node=int(detail)))
            else:
                steps += [StepRecord(detail, Step.RECEIVED_FROM_SENDER), StepRecord(at_s, step)]
        return steps

    @property
    def since(self) -> float | None:
        """The time of the oldest recorded step, or None if the buffer is not full yet."""
        return self._ring[0][0] if len(self._ring) == MAX_STEPS else None
