"""Describes a kind of messenger as data, from which the pages build its form and its guide."""

from typing import Literal, NamedTuple

import msgspec


class SetupField(msgspec.Struct, frozen=True, rename="camel"):
    """An option or a secret of an account. Its label is the text ``KIND.NAME``."""

    name: str
    type: Literal["text", "prose", "url", "number", "switch"] = "text"
    pattern: str = ""  # a regular expression
    maximum: int = 1_000_000_000  # of a number
    default: str | None = None  # None if the field is required
    is_secret: bool = False
    # If this is set, the node generates the secret: ``prefix``, and so many letters and digits.
    random_chars: int = 0
    prefix: str = ""
    is_advanced: bool = False
    group: str = ""  # the optional fields of a group are all set, or all empty


class MessengerKind(msgspec.Struct, frozen=True, rename="camel", kw_only=True):
    """A messenger service."""

    name: str  # lower-case letters; a part of its customers' names
    title: str
    icon: str  # an SVG path of 24 by 24, drawn as an outline
    fields: tuple[SetupField, ...]
    api_url: str = ""
    is_polled: bool = False
    has_hook: bool = False  # then it needs a public address
    keeps_messages_s: int = 0  # how long the service retains what it cannot deliver to us
    sends_automatic: bool = True  # the default of the account's setting
    is_untried: bool = False  # with a real account


class CheckOutcome(NamedTuple):
    """The result of a successful test."""

    name: str = ""  # of the account at the service
    link: str = ""  # with which a customer starts a conversation
