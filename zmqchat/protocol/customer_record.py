"""A customer's record, which only the team sees: a note, and the back end's fields."""

import msgspec

from zmqchat.errors import InvalidField
from zmqchat.protocol.customer_profile import validate_field
from zmqchat.protocol.names import without_controls

MAX_NOTE_CHARS = 1000

FieldChanges = dict[str, str | None]  # None deletes a field


class CustomerNote(msgspec.Struct, frozen=True):
    """`agent` is the display name of its last editor, or `""` after that account's erasure."""

    text: str
    agent: str
    time: str


class SharedRecord(msgspec.Struct, frozen=True, rename="camel"):
    """The record of another conversation that has proved the same address.

    `conversation` can also name an account that has no conversation.
    """

    conversation: str
    channel: str  # its kind; "" for the chat
    note: CustomerNote | None
    fields: dict[str, str]


class RecordOverview(msgspec.Struct, frozen=True):
    """The team's note about a customer, and the same person's other records."""

    note: CustomerNote | None
    others: list[SharedRecord]
    editable: bool
    unverified: bool  # there is a record, but this conversation's mail may be another person's


def check_note(text: str) -> str:
    note = without_controls(text).strip()
    if len(note) > MAX_NOTE_CHARS:
        raise InvalidField(
            "text",
            f"expected at most {MAX_NOTE_CHARS} characters, got {len(note)}",
            reason="too_long",
        )
    return note


def check_field_changes(raw: object) -> FieldChanges:
    if raw == []:  # PHP's empty object
        return {}
    if not isinstance(raw, dict):
        raise InvalidField("fields", f"expected an object, got {type(raw).__name__}")
    texts: dict[str, str] = {}
    for name, value in raw.items():
        texts |= validate_field(name, "" if value is None else value)
    return {name: text or None for name, text in texts.items()}
