"""The sending side of a channel, which a feature implements and passes to `Channels.add_kind`.

The core queues the answers, orders and retries them, and stores their delivery states. A channel
only hands them over. It passes later reports, such as bounces, to `delivery_states.apply`.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import NamedTuple, Protocol

from zmqchat.outbound.gate import Gate
from zmqchat.protocol.channels import Capabilities, ChannelStatus, SentAnswers
from zmqchat.protocol.delivery import DeliveryState, FailureReason
from zmqchat.store.outbound.channel_answers import QueuedAnswer


class Handover(NamedTuple):
    """Answers of one conversation that leave together. They all have the same route."""

    answers: Sequence[QueuedAnswer]
    queued_at_ms: int
    # Await this right before the answers leave, and do not catch its errors. If the node crashes
    # afterwards, their state becomes ``unknown``; if it crashes earlier, another node sends them.
    begin: Callable[[], Awaitable[None]]


class HandoverResult(NamedTuple):
    """The result of an attempt. ``queued`` means that nothing has left, and asks for a retry."""

    state: DeliveryState
    reason: FailureReason | None = None
    is_outage: bool = True  # False if a retry is needed only for this recipient


class Channel(Protocol):
    """One mailbox, or one account at a messenger."""

    @property
    def name(self) -> str:
        """Its name for agents, such as an address."""

    @property
    def capabilities(self) -> Capabilities:
        """What it can do with answers."""

    @property
    def gather_ms(self) -> int:
        """How long an answer waits for further ones that can leave with it."""

    @property
    def gate(self) -> Gate:
        """The gate that its attempts pass."""

    async def read_status(self) -> ChannelStatus:
        """Return whether it can send."""

    def check_address(self, text: str) -> str:
        """Normalize an address that an agent has entered; raise `Refused` if it is not valid."""

    def count_together(self, answers: Sequence[QueuedAnswer]) -> int:
        """Return how many of the first answers fit into one handover; at least one."""

    async def send(self, handover: Handover) -> HandoverResult:
        """Make one attempt."""


class ChannelKind(NamedTuple):
    """All channels of one feature."""

    name: str  # as in the names of its customers, and in delivery states
    # Returns the channels in the current settings, by id. An id has at most 32 characters.
    list_channels: Callable[[], Mapping[str, Channel]]
    read_sent: Callable[[str], Awaitable[list[SentAnswers]]]  # receives a customer's name
