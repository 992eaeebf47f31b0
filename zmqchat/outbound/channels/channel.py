"""The sending side of a channel, which a feature implements and passes to `Channels.add_kind`.

The core queues the answers, orders and retries them, and stores their delivery states. A channel
only hands them over. It passes later reports, such as bounces, to `delivery_states.apply`.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple, Protocol, runtime_checkable

from zmqchat.outbound.gate import Gate, Priority
from zmqchat.protocol.channels import Capabilities, ChannelStatus, SentAnswers
from zmqchat.protocol.client_events import Message
from zmqchat.protocol.delivery import DeliveryState, FailureReason
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.outbound.channel_answers import ChannelStep, QueuedAnswer


class BeginHandover(Protocol):
    """Claims the answers of a `Handover`."""

    async def __call__(
        self, step: ChannelStep | None = None, *, is_repeatable: bool = False
    ) -> None:
        """Await this right before the answers leave, and do not catch its errors.

        If the node crashes afterwards, their state becomes ``unknown``. If it crashes earlier, or
        the attempt is repeatable, another node sends them.
        """


class Handover(NamedTuple):
    """Answers of one conversation that leave together. They all have the same route."""

    answers: Sequence[QueuedAnswer]
    queued_at_ms: int
    begin: BeginHandover
    priority: Priority = Priority.NORMAL


class HandoverResult(NamedTuple):
    """The result of an attempt. ``queued`` asks for another one."""

    state: DeliveryState
    reason: FailureReason | None = None
    is_outage: bool = True  # False if a retry is needed only for this recipient
    wait_ms: int | None = None  # until the next attempt, if this one was no failure
    step: ChannelStep | None = None  # is committed with the result
    is_held: bool = False  # see `Verdict.HELD`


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

    def read_status(self, database: Database) -> ChannelStatus:
        """Return whether it can send. This runs in a database thread."""

    def check_address(self, text: str) -> str:
        """Normalize an address that an agent has entered; raise `Refused` if it is not valid."""

    def count_together(self, answers: Sequence[QueuedAnswer]) -> int:
        """Return how many of the first answers fit into one handover; at least one."""

    async def send(self, handover: Handover) -> HandoverResult:
        """Make one attempt."""


@runtime_checkable
class EditingChannel(Protocol):
    """A `Channel` that also follows edits and withdrawals."""

    def check_edit(self, database: Database, old: Message, new: Message, age_ms: int) -> str:
        """Return why it cannot follow a change, or "". This runs in a database thread."""

    async def send_edit(self, message: Message, check: Callable[[], None]) -> HandoverResult:
        """Make one attempt to update a sent answer. Call ``check`` right before a request."""


class ChannelKind(NamedTuple):
    """All channels of one feature."""

    name: str  # as in the names of its customers, and in delivery states
    # Returns the channels in the current settings, by id. An id has at most 32 characters.
    list_channels: Callable[[], Mapping[str, Channel]]
    read_sent: Callable[[Database, str], list[SentAnswers]]  # receives a customer's name
    title: str = ""  # "" if the pages have their own name and icon for it
    icon: str = ""
