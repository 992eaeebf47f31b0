"""The records of an update on its way into the database."""

from typing import NamedTuple

import msgspec

from zmqchat.features.messengers.interface.updates import (
    AccountFailure,
    AddressChange,
    BlockUpdate,
    OutsideFile,
    OutsideUser,
    StatusUpdate,
)
from zmqchat.protocol.client_events import File


class SourceAccount(msgspec.Struct, frozen=True):
    """The account that has received an update."""

    id: str
    kind: str
    channel: str
    site: str | None
    team: str | None


class Written(msgspec.Struct, frozen=True, omit_defaults=True):
    """A customer's message, edit or deletion, cleaned and masked. The backlog stores it as JSON."""

    source: SourceAccount
    user: OutsideUser
    outside_id: str
    key: str  # of this update
    message_key: str  # of the message that it creates or changes
    text: str | None  # None for a deletion
    sent_at_ms: int | None
    quoted_id: str = ""
    wants_person: bool = False
    downloads: tuple[OutsideFile, ...] = ()  # these are still to become ``files``
    files: tuple[File | str, ...] = ()  # uploads, and placeholders
    is_start: bool = False

    @property
    def is_change(self) -> bool:
        return self.key != self.message_key


# None is unusable.
CleanUpdate = Written | StatusUpdate | BlockUpdate | AddressChange | AccountFailure | None


class ReceivedUpdate(NamedTuple):
    """What became of an update. A duplicate has the customer and the seqs of the original."""

    customer: str = ""
    seqs: tuple[int, ...] = ()  # empty while files are being downloaded
    is_duplicate: bool = False
    is_ignored: bool = False  # its customer is blocked, or its subject is unknown


IGNORED = ReceivedUpdate(is_ignored=True)
