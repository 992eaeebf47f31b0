"""What an import has added and skipped, or what it would in a dry run."""

import enum
from typing import Literal

import msgspec

from zmqchat.protocol.names import one_line

MAX_EXAMPLES = 5
MAX_VARIED_EXAMPLES = 12  # further ones must name another cause, as in "place: cause"
MAX_EXAMPLE_CHARS = 200


class Skip(enum.StrEnum):
    """Why something is not imported."""

    ERASED = "erased"
    NEWER_MESSAGES = "newer_messages"
    NO_CUSTOMER = "no_customer"
    EMPTY = "empty"
    INVALID = "invalid"
    ACTIVITY = "activity"
    AUTOMATIC = "automatic"
    UNSENT = "unsent"
    UNSUPPORTED = "unsupported"
    FILE_UNAVAILABLE = "file_unavailable"
    FILE_REFUSED = "file_refused"
    LIMIT = "limit"


class Caution(enum.StrEnum):
    """What to know about the imported data."""

    RETENTION = "retention"
    FILE_RETENTION = "file_retention"
    RENAMED = "renamed"
    SHORTENED = "shortened"
    TIME_CHANGED = "time_changed"
    INCOMPLETE = "incomplete"
    AS_NOTE = "as_note"
    UNKNOWN_TEAM = "unknown_team"
    GUESSED_ADDRESS = "guessed_address"
    UNANSWERED = "unanswered"
    INVALID_USER_ID = "invalid_user_id"
    OTHER_USER = "other_user"
    NO_SITE = "no_site"


DESCRIPTIONS: dict[str, str] = {
    Skip.ERASED: "customers who were erased here",
    Skip.NEWER_MESSAGES: "messages and notes that would go before a customer's newer messages",
    Skip.NO_CUSTOMER: "messages that are not between one customer and the team",
    Skip.EMPTY: "empty or deleted messages",
    Skip.INVALID: "records that cannot be read",
    Skip.ACTIVITY: 'events such as "assigned" or "closed"',
    Skip.AUTOMATIC: "automatic e-mails and spam",
    Skip.UNSENT: "drafts and other unsent messages",
    Skip.UNSUPPORTED: "records of a kind that is not imported",
    Skip.FILE_UNAVAILABLE: "files that are no longer available",
    Skip.FILE_REFUSED: "files of a type or size that is not allowed here",
    Skip.LIMIT: "records that exceed a limit",
    Caution.RETENTION: "messages that retention will delete",
    Caution.FILE_RETENTION: "files that retention will delete",
    Caution.RENAMED: "accounts that get another name, since theirs is taken or invalid",
    Caution.SHORTENED: "texts that are shortened",
    Caution.TIME_CHANGED: "impossible times that are corrected",
    Caution.INCOMPLETE: "conversations of which the source provides only a part",
    Caution.AS_NOTE: "texts that become notes, since they may be private",
    Caution.UNKNOWN_TEAM: "conversations of a team that does not exist here",
    Caution.GUESSED_ADDRESS: "addresses that are taken to be your own",
    Caution.UNANSWERED: "unanswered threads that are closed, since they are older than 14 days",
    Caution.INVALID_USER_ID: "contacts that become visitors, since their user id is not valid here",
    Caution.OTHER_USER: "contacts whose earlier history stays with another user, or stays unlinked",
    Caution.NO_SITE: "contacts with a user id, who will never see this history without --site",
}


class ImportCounts(msgspec.Struct, rename="camel"):
    """The numbers of new records. ``customers`` counts all who get anything new.

    With a site, ``siteUsers`` counts the contacts whose history goes into their user's own
    conversation, and ``linked`` those whose history is a separate one that is linked to the user.
    """

    customers: int = 0
    site_users: int = 0
    linked: int = 0
    topics: int = 0
    open: int = 0
    messages: int = 0
    files: int = 0
    file_bytes: int = 0
    notes: int = 0
    ratings: int = 0
    agents: int = 0
    labels: int = 0
    replies: int = 0


class ImportFinding(msgspec.Struct):
    """How often something occurred, with the first few places."""

    count: int = 0
    examples: list[str] = []

    def add(self, example: str, count: int) -> None:
        self.count += count
        cause = example.partition(": ")[2]
        is_new = cause and not any(one.endswith(cause) for one in self.examples)
        if example and len(self.examples) < (MAX_VARIED_EXAMPLES if is_new else MAX_EXAMPLES):
            example = one_line(example[:MAX_EXAMPLE_CHARS])
            if example not in self.examples:
                self.examples.append(example)


class ImportReport(msgspec.Struct, rename="camel"):
    """The progress and the result of an import.

    ``done`` and ``total`` count anything while scanning, and customers afterwards.
    """

    dry_run: bool = False
    phase: Literal["scanning", "loading", "finished"] = "scanning"
    done: int = 0
    total: int | None = None
    added: ImportCounts = msgspec.field(default_factory=ImportCounts)
    known_messages: int = 0  # imported by an earlier run
    first_time: str | None = None  # of the new messages
    last_time: str | None = None
    skipped: dict[str, ImportFinding] = {}  # by `Skip`
    warnings: dict[str, ImportFinding] = {}  # by `Caution`

    def skip(self, reason: Skip, example: str = "", count: int = 1) -> None:
        """Reports are stored, so ``example`` names a record, never a person or a text."""
        if count:
            self.skipped.setdefault(reason.value, ImportFinding()).add(example, count)

    def warn(self, reason: Caution, example: str = "", count: int = 1) -> None:
        if count:
            self.warnings.setdefault(reason.value, ImportFinding()).add(example, count)
