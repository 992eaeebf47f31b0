"""The results of a search."""

from typing import Literal

import msgspec

from zmqchat.protocol.client_events import Message


class Hit(msgspec.Struct, frozen=True):
    """A message found by a search."""

    message: Message
    conversation: str
    cursor: str  # get older messages with before=cursor


class FoundCustomer(msgspec.Struct, frozen=True):
    """A customer found by a search."""

    user: str
    email: str  # "" if none is known


class FoundNote(msgspec.Struct, frozen=True, rename="camel"):
    """An internal note found by a search."""

    id: int  # the id of the case entry
    conversation: str
    agent: str  # the author's display name
    msg: str
    create_time: str  # ISO 8601


class FoundField(msgspec.Struct, frozen=True):
    """A customer's field whose value is the query. It is `unverified` if only a page sent it."""

    name: str
    value: str
    unverified: bool


class ConversationMatch(msgspec.Struct, frozen=True, rename="camel"):
    """A found conversation, with its newest matching message or note, if it has one."""

    conversation: str
    time: str  # ISO 8601
    version: int  # of the case
    unverified: bool  # it was found by an address that its customer has not proved
    kind: Literal["conversation", "message", "note"] = "conversation"
    excerpt: str = ""
    message_id: str | None = None
    seq: int | None = None
    note_id: int | None = None
    author: str | None = None  # the display name of the agent who wrote the message
    is_file: bool = False
    by_name: bool = False  # it comes first, because the query names its customer
    email: str = ""  # of a customer who is found by name
    field: FoundField | None = None


class MatchPage(msgspec.Struct, frozen=True, rename="camel"):
    """A page of found conversations. `address` and `words` are the parts of the search text."""

    matches: list[ConversationMatch]
    next: str | None
    complete: bool
    address: str
    words: str


class SearchPage(msgspec.Struct, frozen=True):
    """A page of search results, newest first."""

    hits: list[Hit]
    next: str | None  # the cursor of the next page, None at the end
    complete: bool  # False if the indexing backlog was too large to search every message
