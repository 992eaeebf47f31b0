"""What a messenger reports. Any update can arrive twice, late, or at another node.

An outside id must be unique for its address.
"""

from collections.abc import Sequence
from typing import NamedTuple

import msgspec

from zmqchat.protocol.delivery import DeliveryState, FailureReason


class OutsideUser(msgspec.Struct, frozen=True, omit_defaults=True):
    """A customer, as the messenger describes them."""

    address: str  # permanent; answers are sent to it
    name: str = ""
    handle: str = ""  # for agents: a phone number or a user name
    language: str = ""
    email: str = ""  # not verified
    former_address: str = ""  # if only this one is known, its customer gets the new address


class OutsideFile(msgspec.Struct, frozen=True, omit_defaults=True):
    """A file that `Messenger.download` can fetch, unless it has ``content``."""

    reference: str = ""
    name: str = ""
    content_type: str = ""
    size: int = 0  # 0 if it is unknown
    content: bytes | None = None


class Unshown(msgspec.Struct, frozen=True, omit_defaults=True):
    """Content that becomes a readable line, such as "[Location] 52.5, 13.4"."""

    kind: str  # sticker, location, contact, poll, reaction, link, order or other
    detail: str = ""


class NewMessage(msgspec.Struct, frozen=True, omit_defaults=True, tag=True):
    """A customer's message. A pressed button is a message with its label."""

    user: OutsideUser
    outside_id: str
    text: str = ""
    files: tuple[OutsideFile, ...] = ()
    unshown: Unshown | None = None
    sent_at_ms: int | None = None  # the reply window starts then
    quoted_id: str = ""  # the outside id of a message of either side
    is_start: bool = False  # the customer has only opened the conversation


class ChangedMessage(msgspec.Struct, frozen=True, tag=True):
    """A customer's edit. Without a text, they have deleted the message."""

    user: OutsideUser
    outside_id: str
    text: str | None
    changed_at_ms: int


class AccountFailure(msgspec.Struct, frozen=True, tag=True):
    """The account cannot send. Its health fails until an answer is delivered."""

    text: str  # for an operator; without secrets or customer data
    problem: str  # as in `OutageError`


class StatusUpdate(msgspec.Struct, frozen=True, tag=True):
    """What became of a part of an answer, which either of its ids identifies."""

    state: DeliveryState
    reason: FailureReason | None = None
    part_id: str = ""
    outside_id: str = ""
    address: str = ""  # needed only if outside ids repeat between customers
    account_failure: AccountFailure | None = None  # if that is why the part has failed


class BlockUpdate(msgspec.Struct, frozen=True, tag=True):
    """A customer has blocked or unblocked the shop."""

    address: str
    is_blocked: bool
    changed_at_ms: int


class AddressChange(msgspec.Struct, frozen=True, tag=True):
    """A known customer has a new address or handle; see ``former_address``."""

    user: OutsideUser


Update = NewMessage | ChangedMessage | StatusUpdate | BlockUpdate | AddressChange | AccountFailure


class Polled(NamedTuple):
    """Updates, and the read position after them."""

    updates: Sequence[Update]
    position: str | None
    wait_s: float = 0  # until the next poll, unless a `HookResult` asks for one


class HookResult(NamedTuple):
    """The content of a verified webhook request. It is stored before the response is sent."""

    updates: Sequence[Update] = ()
    response: str = ""
    should_poll: bool = False
    # The other accounts that the request has updates for; see `Messenger.identify`.
    other_identities: frozenset[str] = frozenset()
