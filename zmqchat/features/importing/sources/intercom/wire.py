"""The fields that we read from Intercom's responses. Ids arrive as strings or as numbers."""

import re
from typing import Annotated, Any

from msgspec import UNSET, Meta, Struct, UnsetType

from zmqchat.features.importing.sources.remote.conversion import UnixTime

PathId = Annotated[str, Meta(pattern=r"^[\w-]{1,100}\Z")] | int
CONTACT_TYPES = ("user", "lead", "contact", "visitor")


class IntercomApp(Struct):
    """A workspace."""

    id_code: str


class IntercomProfile(Struct):
    """The owner of the token."""

    app: IntercomApp


class IntercomCount(Struct):
    """A list that is not imported."""

    total_count: int | None = None


class IntercomPerson(Struct):
    """A contact, a teammate, a team or a bot."""

    id: str | int | None = None
    type: str | None = None
    name: str | None = None
    email: str | None = None
    phone: str | None = None
    from_ai_agent: bool | None = None
    external_id: str | int | None = None
    custom_attributes: dict[str, Any] | None = None
    notes: IntercomCount | None = None
    tags: IntercomCount | None = None
    companies: IntercomCount | None = None

    @property
    def is_bot(self) -> bool:
        """Intercom's own bot can have the type ``admin``."""
        is_operator = re.fullmatch(r"operator\+.*@intercom\.io", self.email or "")
        return self.type == "bot" or (self.type not in CONTACT_TYPES and bool(is_operator))


class IntercomContact(IntercomPerson):
    """A ``user``, who has signed in, or a ``lead``."""

    role: str | None = None


class IntercomAdmins(Struct):
    """All teammates."""

    admins: list[IntercomPerson | None]


class IntercomCursor(Struct):
    """The start of the next page."""

    starting_after: str | None = None


class IntercomPaging(Struct):
    """The position in a list."""

    next: IntercomCursor | None = None


class IntercomPage(Struct, kw_only=True):
    """The base of paged lists."""

    pages: IntercomPaging | None = None
    total_count: int | None = None


class IntercomConversations(IntercomPage):
    """A page of conversations."""

    conversations: list[dict[str, Any]]


class IntercomMacro(Struct):
    """A saved reply. One that only has actions has no text."""

    name: str
    body_text: str | None = None


class IntercomMacros(IntercomPage):
    """A page of saved replies."""

    data: list[IntercomMacro | None]


class IntercomReference(Struct):
    """Refers to a contact."""

    id: PathId


class IntercomContacts(Struct):
    """The contacts of a conversation."""

    contacts: list[IntercomReference] = []


class IntercomTag(Struct):
    """A label."""

    name: str


class IntercomTags(Struct):
    """The labels of a conversation."""

    tags: list[IntercomTag] = []


class IntercomRating(Struct):
    """A request for a rating, and the response."""

    rating: int | None = None
    remark: str | None = None
    created_at: UnixTime | None = None
    teammate: IntercomPerson | None = None


class IntercomAttachment(Struct):
    """A file."""

    url: str | None = None
    name: str | None = None
    content_type: str | None = None
    filesize: int | None = None


class IntercomAuthored(Struct):
    """The first message without its content, whose signed links change in each response."""

    author: IntercomPerson | None = None


class IntercomContent(IntercomAuthored):
    """The first message."""

    type: str | None = None
    subject: str | None = None
    body: str | None = None
    attachments: list[IntercomAttachment] | None = None
    redacted: bool | None = None


class IntercomAddress(Struct):
    """An address in the header of an e-mail."""

    type: str | None = None
    email_address: str | None = None


class IntercomMail(Struct):
    """The header of a part that is an e-mail."""

    email_address_headers: list[IntercomAddress] | None = None


class IntercomChoice(Struct):
    """A button."""

    text: str | None = None


class IntercomChoices(Struct):
    """The buttons of a part."""

    quick_reply_options: list[IntercomChoice] | None = None


class IntercomPart(IntercomContent, kw_only=True):
    """A later message, a note or an event."""

    id: str | int
    created_at: UnixTime
    part_type: str | None = None
    email_message_metadata: IntercomMail | None = None
    metadata: IntercomChoices | None = None

    @property
    def recipients(self) -> list[str]:
        mail = self.email_message_metadata or IntercomMail()
        found = (one for one in mail.email_address_headers or () if one.type in ("to", "cc", "bcc"))
        return [one.email_address.lower() for one in found if one.email_address]


class IntercomParts(Struct):
    """The newest parts."""

    conversation_parts: list[IntercomPart]
    total_count: int | None = None


class IntercomTicket(Struct):
    """Only the category ``Customer`` is a conversation with the customer."""

    id: PathId | None = None
    category: str | None = None
    is_shared: bool | None = None


class IntercomSummary(Struct):
    """A conversation in the list."""

    id: PathId
    created_at: UnixTime
    updated_at: UnixTime
    state: str
    source: IntercomAuthored | None = None
    contacts: IntercomContacts | None = None
    priority: str | None = None
    admin_assignee_id: str | int | None = None
    tags: IntercomTags | None = None
    conversation_rating: IntercomRating | None = None
    ticket: IntercomTicket | None = None  # its shape here is undocumented

    @property
    def contact_ids(self) -> list[str]:
        return [str(contact.id) for contact in self.contacts.contacts] if self.contacts else []

    @property
    def starter(self) -> IntercomPerson | None:
        """The contact who wrote the first message."""
        author = self.source.author if self.source else None
        return author if author and str(author.id) in self.contact_ids else None

    @property
    def contact_id(self) -> str | None:
        return str(self.starter.id) if self.starter else next(iter(self.contact_ids), None)


class IntercomStatistics(Struct):
    """The times of answers. ``last_admin_reply_at`` is documented as that of any part."""

    first_admin_reply_at: float | None = None
    last_assignment_admin_reply_at: float | None = None


class IntercomConversation(IntercomSummary, kw_only=True):
    """A conversation with its content."""

    conversation_parts: IntercomParts
    source: IntercomContent | None = None
    title: str | None = None
    custom_attributes: Any = None
    waiting_since: UnixTime | UnsetType | None = UNSET
    statistics: IntercomStatistics | None = None
