"""The interface between the readers and the loader."""

import abc
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, NamedTuple, Protocol

from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.errors import FileUnavailable
from zmqchat.features.importing.format.report import ImportReport
from zmqchat.features.replies.records import Section
from zmqchat.store.db.transactions import Transactions

Known = Callable[[str], bool]  # whether an earlier run stored a history with this mark
Progress = Callable[[int, int | None], None]  # done and total; raises if the import must stop


class PlacedMessage(NamedTuple):
    """A new message: the source's record, and its id and seq here."""

    record: records.Message
    id: int
    seq: int


class Placement(Protocol):
    """Where an open transaction has just stored the next messages of a history."""

    transactions: Transactions
    customer: str
    conversation_id: int
    messages: list[PlacedMessage]

    def find_seq(self, source_seq: int) -> int:
        """Translate a seq of the source. A skipped message has the seq of the one before it."""

    def find_quoted(self, source_seq: int, before_seq: int) -> int | None:
        """Translate the seq of an earlier message, unless it was skipped."""


@dataclass(kw_only=True)
class History:
    """All records of one customer. The iterables are read once, before the next history."""

    conversation: records.Conversation
    messages: Iterable[records.Message] = ()  # in the order in which they are to be shown
    entries: Iterable[records.Entry] = ()  # likewise
    topics: Iterable[records.Topic] | None = None  # None: one topic
    waits: Iterable[records.Wait] | None = None  # None: derived from the messages
    account: records.Account | None = None
    details: dict[str, Any] | None = None  # see `records.CustomerDetails`
    edits: dict[str, Any] | None = None
    address: records.ChannelAddress | None = None  # its customer here gets the history
    agents: Sequence[records.Account] = ()  # those that the catalog may lack
    # For a generated name: the kind of the customer's channel, and the site.
    channel_kind: str = ""
    site: str | None = None
    user: str = ""  # the site user whose history this is; the name may be invalid
    marks: Sequence[str] = ()  # such as "conversation 7 at 1700000000"; see `Known`
    place: str = ""  # for the report, such as "contact 7"; never a name or an address
    # Writes the rows of other tables. It may run after later histories, and again after a rollback.
    store_extras: Callable[[Placement], None] | None = None
    # The length of the texts that it writes for a message, which limits the size of a transaction.
    count_extra_chars: Callable[[records.Message], int] = lambda _: 0


@dataclass(kw_only=True)
class Catalog:
    """The records that belong to no customer."""

    agents: Iterable[records.Account] = ()
    labels: Iterable[records.Label] = ()
    replies: Iterable[records.SavedReply] = ()
    sections: Iterable[Section] = ()  # of the replies
    unsubscribed: Iterable[str] = ()  # addresses that must get no e-mail
    notice_obstacles: Iterable[tuple[str, list[str]]] = ()  # addresses, and why they get no notices


class Source(abc.ABC):
    """Reads another system. The loader calls the methods in this order; all of them block."""

    identity: str  # the scope of its ids, the same in every run; read after `scan`
    keeps_names = False  # customers keep their names; otherwise these are only outside ids
    is_archive = False  # its ids, seqs and actions may be those of a zmqchat
    shares_ids = False  # a message and an entry with the same id are the same text

    @abc.abstractmethod
    def scan(self, report: ImportReport, progress: Progress) -> int | None:
        """Validate and group the input; return the number of customers, if it is known.

        The source may keep both arguments for later use.
        """

    def catalog(self) -> Catalog:
        return Catalog()

    @abc.abstractmethod
    def histories(self, known: Known) -> Iterator[History]:
        """Yield each customer once. One whose marks are all known may be left out."""

    def has_file(self, file: records.File) -> bool:  # noqa: ARG002
        """For a dry run: return False if a file is known to be unavailable."""
        return True

    def open_file(self, file: records.File, max_bytes: int) -> Iterable[bytes]:  # noqa: ARG002
        """Yield the content of a new file of the current history, or raise `FileUnavailable`.

        The loader stops reading after ``max_bytes``. A dry run opens no files.
        """
        raise FileUnavailable(file.id)

    def finish(  # noqa: B027 - optional
        self, transactions: Transactions, find_customer: Callable[[str], str | None]
    ) -> None:
        """Store what connects several customers. A dry run does not call this."""

    def close(self) -> None:  # noqa: B027 - optional
        """Release all resources, also after an error."""
