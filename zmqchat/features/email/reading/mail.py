"""The record of an incoming e-mail. Importing it does not load the parser.

No field contains a sign-in link or token, a lone surrogate or NUL. Addresses are in lower case.
Message ids have no angle brackets.
"""

import enum
from collections.abc import Sequence

import msgspec

from zmqchat.features.email.layout.records import Markup, Presentation
from zmqchat.features.email.reading.quoted_links import QuotedLink

# All attempts to send a letter have the same Message-ID, so this header numbers them.
ATTEMPT_HEADER = "X-Zmqchat-Attempt"


class MailKind(enum.StrEnum):
    """What a mail is. The first three kinds may need an answer, even if a program sent them."""

    MESSAGE = "message"
    REPLY = "reply"
    FORWARD = "forward"
    AUTO_REPLY = "auto-reply"  # absence notes and receipts
    BOUNCE = "bounce"
    DELAYED = "delayed"  # the server is still trying; not a failure
    COMPLAINT = "complaint"  # a recipient reported a mail as spam
    LIST = "list"  # mailing lists and newsletters

    @property
    def is_automatic(self) -> bool:
        return self not in (MailKind.MESSAGE, MailKind.REPLY, MailKind.FORWARD)


class MailProblem(enum.StrEnum):
    """Why a mail was not read."""

    TOO_LARGE = "too_large"
    TOO_MANY_PARTS = "too_many_parts"
    TOO_DEEP = "too_deep"
    HEADERS_TOO_LONG = "headers_too_long"
    TOO_COMPLEX = "too_complex"  # exceeded the time or memory limit
    UNREADABLE = "unreadable"


class MailAddress(msgspec.Struct, frozen=True):
    """An address with its display name."""

    address: str
    name: str = ""


class OwnGroups(msgspec.Struct, frozen=True):
    """Where a group or list is the shop's own: at these addresses, and within these domains."""

    addresses: frozenset[str] = frozenset()
    domains: frozenset[str] = frozenset()
    # Whether a Google group in the domain of Delivered-To counts too. A sender can add that header.
    by_delivery: bool = False

    def __contains__(self, address: str) -> bool:
        domain = f".{address.rpartition('@')[2]}"
        return address in self.addresses or any(domain.endswith(f".{one}") for one in self.domains)


NO_GROUPS = OwnGroups(by_delivery=True)


class MailFile(msgspec.Struct, frozen=True):
    """A part that is not the body. It has not passed the checks of uploads yet."""

    name: str  # never empty
    mime: str  # as declared by the sender
    content: bytes
    is_inline: bool = False  # shown within the text, such as a logo or a pasted screenshot


class SenderCheck(msgspec.Struct, frozen=True):
    """The top Authentication-Results header. It counts only if ``server`` is trusted."""

    server: str  # in lower case; empty in Microsoft's earlier form, which names none
    dmarc: str  # the result for the From domain, such as "pass"; empty if there is none


class FailedRecipient(msgspec.Struct, frozen=True):
    """An address that a mail did not reach."""

    address: str
    status: str = ""  # such as "5.1.1"; empty if the report has none
    diagnostic: str = ""  # the remote server's reply


class MailReport(msgspec.Struct, frozen=True):
    """What a bounce, delay notice or complaint says about the mail that caused it."""

    recipients: tuple[FailedRecipient, ...] = ()  # empty if the report names none
    status: str = ""  # the first status in the report
    message_id: str = ""  # this and the following are headers of the returned mail
    references: tuple[str, ...] = ()  # including In-Reply-To
    reply_to: tuple[str, ...] = ()  # including Return-Path
    sender: str = ""
    delivered_to: tuple[str, ...] = ()  # the addresses that have forwarded it
    attempt: int | None = None  # from `ATTEMPT_HEADER`
    is_harmless: bool = False  # a feedback report in which no recipient objects to the mail


class ReplyContext(msgspec.Struct, frozen=True):
    """The texts that a reply may quote or repeat."""

    sent: Sequence[str] = ()  # the answers in the mail that it replies to
    sent_body: str = ""  # the complete text of that mail
    earlier: Sequence[str] = ()  # the conversation's other messages
    bodies: Sequence[str] = ()  # of the writer's latest mails
    names: str = ""  # of the writer
    other_names: str = ""  # of the agents and the customer
    is_reply: bool = True  # false for a mail that replies to nothing


class Mail(msgspec.Struct, frozen=True, kw_only=True):
    """An incoming e-mail. With a ``problem``, it has at most the fields from its headers."""

    identity: str  # SHA-256 in hex; equal for copies of one mail that arrived by different routes
    kind: MailKind = MailKind.MESSAGE
    problem: MailProblem | None = None

    sender: MailAddress | None = None  # the author; None if From has no valid address
    reply_to: tuple[MailAddress, ...] = ()
    to: tuple[MailAddress, ...] = ()
    cc: tuple[MailAddress, ...] = ()
    delivered_to: tuple[str, ...] = ()  # including X-Original-To and Envelope-To; top first
    subject: str = ""
    former_subject: str = ""  # as `decode_key` reads it, if that differs
    date_ms: int | None = None  # the sender's time
    message_id: str = ""
    in_reply_to: tuple[str, ...] = ()
    references: tuple[str, ...] = ()  # oldest first
    thread_index: str = ""  # base64, by which Outlook threads
    sender_check: SenderCheck | None = None
    report: MailReport | None = None  # for the kinds bounce, delayed and complaint
    is_team_mail: bool = False  # one of our mails to the team, or a report that returns one
    is_form: bool = False  # from a contact form: the customer is ``reply_to[0]``, unproven
    has_form_fields: bool = False  # it reads like a form, regardless of its sender
    is_verbatim: bool = False  # it may be a form, so nothing in it is folded as a quote
    is_generated: bool = False  # its headers or its no-reply sender say that a program wrote it
    is_automated: bool = False  # any sign of a program or a list: it gets no automatic reply
    stops_bots: bool = False  # a clear sign of one, and no form: an answer would reach a program
    is_campaign: bool = False  # it has the header of a newsletter service
    is_spam: bool = False  # marked by a filter
    list_addresses: tuple[str, ...] = ()  # of the lists and groups that it has passed

    body: str = ""  # the complete text, for folding it again with the texts that we sent
    text: str = ""  # what agents see unfolded; it can exceed the size of one message
    folded: str = ""
    words: str = ""  # after `fold_again`: all that is new, if it is short enough for a thank-you
    attachments: tuple[MailFile, ...] = ()
    markup: Markup | None = None
    presentation: Presentation | None = None  # only in the response to `make_presentation`
    original: bytes = b""  # rebuilt from the cleaned parts
    had_token: bool = False  # a sign-in link or token was removed
    links: tuple[QuotedLink, ...] = ()  # those that were readable

    @property
    def subject_readings(self) -> tuple[str, ...]:
        """For comparisons with stored subjects, which earlier releases may have misread."""
        return (self.subject, self.former_subject) if self.former_subject else (self.subject,)
