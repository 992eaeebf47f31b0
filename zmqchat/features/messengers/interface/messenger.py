"""The class that the folder of a messenger implements."""

import abc
import contextlib
from collections.abc import Mapping
from typing import ClassVar, NamedTuple

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.messengers.interface.context import MessengerContext
from zmqchat.features.messengers.interface.errors import RejectedError, TooFastError
from zmqchat.features.messengers.interface.kinds import CheckOutcome, MessengerKind
from zmqchat.features.messengers.interface.parts import AnswerPart, Pace, PartFile
from zmqchat.features.messengers.interface.updates import HookResult, OutsideFile, Polled
from zmqchat.protocol.channels import Capabilities


class HookRequest(NamedTuple):
    """A request to the account's webhook address."""

    method: str
    query: Mapping[str, str]
    headers: Mapping[str, str]
    body: bytes


class Messenger(abc.ABC):
    """One account. Each node has an instance, and replaces it when the settings change.

    It only translates between our records and the service, and raises `MessengerError`.
    Its constructor and `capabilities` must work even if required values are empty.
    """

    kind: ClassVar[MessengerKind]
    pace: ClassVar[Pace] = Pace()
    is_repeatable: ClassVar[bool] = False  # whether the service ignores a repeated `AnswerPart.id`
    reports_deliveries: ClassVar[bool] = False  # otherwise acceptance ends an `AccountFailure`

    def __init__(self, context: MessengerContext) -> None:
        self.context = context

    @classmethod
    def identify(cls, _values: Mapping[str, str], /) -> str:
        """Return the account's permanent id at the service, if it has one."""
        return ""

    @property
    @abc.abstractmethod
    def capabilities(self) -> Capabilities:
        """What it can do with answers. Parts are made to fit."""

    def shows_buttons(self, _part: AnswerPart, /) -> bool:
        """Whether this part's buttons are within any limits besides their number."""
        return True

    @abc.abstractmethod
    async def check(self) -> CheckOutcome:
        """Test the settings without writing to a customer; raise `OutageError` with the problem."""

    async def probe(self) -> None:
        """Like `check`, but called regularly while nothing is sent."""
        with contextlib.suppress(TooFastError):
            await self.check()

    async def poll(self, position: str | None) -> Polled:
        """Fetch updates, if the kind is polled. Everything up to ``position`` is stored."""
        return Polled((), position)

    async def read_hook(self, _request: HookRequest, /) -> HookResult:
        """Verify and decode a webhook request, or raise `Refused`."""
        raise Refused(ErrorCode.NOT_FOUND)

    async def download(self, _file: OutsideFile, _max_bytes: int, /) -> OutsideFile:
        """Return the file with its content."""
        raise RejectedError("this messenger has no downloads")

    async def upload(self, _file: PartFile, /) -> str:
        """Upload a file before `send`, if the service needs that. This can be repeated."""
        return ""

    @abc.abstractmethod
    async def send(self, part: AnswerPart) -> str:
        """Send one message, and return its outside id."""

    async def edit(self, _outside_id: str, _part: AnswerPart, /) -> None:
        """Replace the text of a sent part. This can be repeated."""
        raise RejectedError("this messenger cannot edit messages")

    async def withdraw(self, _outside_id: str, _address: str, /) -> None:
        """Delete a sent part. This can be repeated."""
        raise RejectedError("this messenger cannot delete messages")
