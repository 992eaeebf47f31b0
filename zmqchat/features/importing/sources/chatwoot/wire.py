"""The fields that we read from Chatwoot's responses."""

from typing import Any

from msgspec import Struct

from zmqchat.features.importing.sources.remote.conversion import UnixTime

INCOMING, OUTGOING, ACTIVITY, TEMPLATE = range(4)


class ChatwootList[T](Struct):
    """The envelope of most lists."""

    payload: list[T]
    meta: Any = None


class ChatwootPage(Struct):
    """A page of conversations."""

    data: ChatwootList[dict[str, Any]]


class ChatwootAccount(Struct):
    """An account; in the profile, it has the user's role."""

    id: int
    role: str | None = None
    locale: str | None = None


class ChatwootProfile(Struct):
    """The owner of the token."""

    accounts: list[ChatwootAccount]


class ChatwootPerson(Struct):
    """A contact, an agent or a bot. Each type has its own ids."""

    id: int
    type: str | None = None
    name: str | None = None
    available_name: str | None = None  # the name that customers see
    email: str | None = None
    phone_number: str | None = None
    blocked: bool | None = None
    identifier: Any = None  # in the shop's own system
    custom_attributes: Any = None
    additional_attributes: Any = None


class ChatwootLabel(Struct):
    """A label."""

    title: str


class CannedResponse(Struct):
    """A saved reply."""

    short_code: str
    content: str | None = None


class ChatwootParties(Struct):
    """The people of a conversation."""

    sender: ChatwootPerson | None = None
    assignee: ChatwootPerson | None = None
    assignee_type: str | None = None


class SurveyAttributes(Struct):
    """The customer's input, which is stored in the message that asked for it."""

    submitted_values: Any = None


class LatestMessage(Struct):
    """Reveals a new message or rating in the list of conversations."""

    id: int
    content_attributes: SurveyAttributes | str | None = None


class ChatwootConversation(Struct):
    """A conversation in the list."""

    id: int
    status: str
    meta: ChatwootParties
    labels: list[str] | None = None
    priority: str | None = None
    additional_attributes: Any = None
    custom_attributes: Any = None
    timestamp: UnixTime | None = None  # of the last activity
    updated_at: float | str | None = None
    messages: list[LatestMessage | None] = []
    last_non_activity_message: LatestMessage | None = None

    @property
    def contact_id(self) -> int | None:
        return self.meta.sender.id if self.meta.sender else None


class ChatwootAttachment(Struct):
    """A file, a location, a contact card or a link."""

    file_type: str | None = None
    data_url: str | None = None
    file_size: int | None = None
    fallback_title: str | None = None
    transcribed_text: str | None = None
    meta: Any = None
    coordinates_lat: float | None = None
    coordinates_long: float | None = None


class ChatwootMessage(Struct):
    """A message, a note or a status line."""

    id: int
    message_type: int
    created_at: UnixTime
    private: bool | None = None
    content: str | None = None
    content_type: str | None = None
    content_attributes: Any = None
    status: str | None = None
    sender: ChatwootPerson | None = None
    attachments: list[ChatwootAttachment | None] | None = None


def dig[T](value: Any, expected: type[T], *keys: str) -> T:
    """Read from free-form attributes; return an empty value if they have another shape."""
    for key in keys:
        value = value.get(key) if isinstance(value, dict) else None
    return value if isinstance(value, expected) else expected()
