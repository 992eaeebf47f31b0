"""The outcome of submitting an e-mail, in the terms of SMTP."""

import enum
from collections.abc import Awaitable, Callable, Mapping
from typing import NamedTuple

from zmqchat.outbound.results import SendResult

# Is awaited right before the bytes that let an e-mail arrive. If it raises, the e-mail does not.
BeforeCommit = Callable[[], Awaitable[None]]


class Step(enum.Enum):
    """A part of a submission."""

    LOGIN = enum.auto()  # from the name lookup on
    SENDER = enum.auto()
    RECIPIENT = enum.auto()
    DATA = enum.auto()


class Submission(NamedTuple):
    """The last step of a submission, and the server's reply to it."""

    step: Step
    result: SendResult
    is_unconfirmed: bool = False  # the reply to the final dot timed out, so it may have been sent
    is_cut_off: bool = False  # the connection ended without that reply; likewise
    refused_copies: Mapping[str, SendResult] = {}  # by address
