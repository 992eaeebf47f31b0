"""What became of an answer that leaves the chat, for example by e-mail."""

import enum

import msgspec

EMAIL_CHANNEL = "email"

TEMPLATE_PREFIX = "template:"  # starts the client id of a messenger's approved template


class DeliveryState(enum.StrEnum):
    """How far an answer has come. A channel uses only the states that it can observe."""

    QUEUED = "queued"  # an attempt will follow
    SENT = "sent"  # the outside service accepted it
    DELIVERED = "delivered"  # it reached the customer's device
    READ = "read"
    UNKNOWN = "unknown"  # it was handed over, but the service did not confirm it
    FAILED = "failed"  # no further attempt will follow


class FailureReason(enum.StrEnum):
    """Why an attempt failed."""

    NO_SUCH_ADDRESS = "no_such_address"
    NO_RECIPIENT = "no_recipient"  # the mail that it answers has no usable address
    WRONG_RECIPIENT = "wrong_recipient"  # its recipient has chosen "This isn't my conversation"
    MAILBOX_FULL = "mailbox_full"
    REFUSED = "refused"  # the recipient or the content, for another reason
    UNAVAILABLE = "unavailable"  # the service does not work
    CHANNEL_OFF = "channel_off"  # the channel was removed or disabled, or cannot send
    TOO_MANY = "too_many"  # the limit for this recipient is reached
    TOO_LARGE = "too_large"
    FILE_TYPE = "file_type"  # the channel does not take such files
    FILE_UNAVAILABLE = "file_unavailable"  # the file store does not work
    FILE_LOST = "file_lost"  # its file is missing or damaged in the file store
    WINDOW_CLOSED = "window_closed"  # the customer's last message is too old
    QUOTA_USED = "quota_used"  # the customer must write again first
    BLOCKED = "blocked"  # the customer has blocked the shop
    UNSUBSCRIBED = "unsubscribed"  # from notices, or by a spam complaint, while this one waited
    AUTOMATIC_OFF = "automatic_off"  # the channel sends no automatic messages
    WITHDRAWN = "withdrawn"  # by its author, before it was sent


class DeliveryReport(msgspec.Struct, frozen=True, rename="camel"):
    """The state of one answer on one channel."""

    conversation: str
    seq: int
    channel: str
    state: DeliveryState
    reason: str | None  # a `FailureReason`; with ``queued``, that of the last attempt
    attempts: int
    time: str  # when the state or the reason last changed (ISO 8601)


class MailStatus(enum.StrEnum):
    """Whether a customer's unread answers are e-mailed, or why not."""

    READY = "ready"
    NO_ADDRESS = "no_address"
    BAD_ADDRESS = "bad_address"  # the mail server refused it as unknown; answers are still tried
    UNSUBSCRIBED = "unsubscribed"
    OFF = "off"  # no mail server is set up
    FAILING = "failing"  # answers stay queued


class MailOutlook(msgspec.Struct, frozen=True, rename="camel"):
    """How unread answers reach a customer."""

    status: MailStatus
    address: str  # "" if there is none
    after_s: float  # how long an answer stays unread before it is e-mailed
    queued: list[int]  # the seqs of the answers that await the next e-mail
    due_time: str | None  # the earliest time of that e-mail (ISO 8601)
    imported: bool = False  # the customer has not written since an import, so may never visit
    earlier_address: list[int] = []  # the seqs of unread answers that last went to another address
