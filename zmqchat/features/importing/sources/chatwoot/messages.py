"""Turns the messages of a Chatwoot conversation into messages, notes and ratings."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from urllib.parse import unquote

from zmqchat.features.email.text.html import html_to_text
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.report import Caution, ImportReport, Skip
from zmqchat.features.importing.sources.chatwoot import wire
from zmqchat.features.importing.sources.chatwoot.wire import ChatwootMessage, dig
from zmqchat.features.importing.sources.remote import conversion
from zmqchat.features.importing.sources.remote.conversion import AgentRoster, join_texts, to_time
from zmqchat.features.importing.sources.threads import ThreadItem, attach_files

_MENTION = re.compile(r"\[(@[^\[\]]{1,200})\]\(mention://[^()\s]{1,1000}\)")
_STORED_FILE = re.compile(r"(?:https?://[^/]+)?(/rails/active_storage/.+)")
_NOT_FILES = ("location", "contact", "fallback", "embed")


def add_agent(roster: AgentRoster, person: wire.ChatwootPerson) -> str:
    kind = person.type or "user"
    name = person.available_name or person.name
    return roster.add(f"{kind}-{person.id}", name, person.email, is_bot=kind != "user")


def clean_markdown(text: str) -> str:
    """Remove the editor's markup for mentions and line breaks."""
    return _MENTION.sub(r"\1", text).replace("\\\n", "\n")


@dataclass
class ChatwootConverter:
    """Converts one conversation."""

    conversation: wire.ChatwootConversation
    customer: records.Account
    roster: AgentRoster
    report: ImportReport
    origin: str

    def __post_init__(self) -> None:
        self._subject = dig(self.conversation.additional_attributes, str, "mail_subject")
        self._last_agent: str | None = None

    def convert(self, messages: Iterable[ChatwootMessage]) -> Iterator[ThreadItem]:
        for raw in messages:
            place = f"conversation {self.conversation.id}, message {raw.id}"
            if dig(raw.content_attributes, bool, "deleted"):
                self.report.skip(Skip.EMPTY, place)
            elif rating := self._read_rating(raw):
                yield rating
            elif raw.message_type == wire.ACTIVITY or raw.content_type == "input_csat":
                self.report.skip(Skip.ACTIVITY, place)
            else:
                yield from self._convert_text(raw, place)

    def _convert_text(self, raw: ChatwootMessage, place: str) -> Iterator[ThreadItem]:
        message, files = self._build_message(raw), list(self._read_files(raw))
        is_public = self._is_public(raw)
        if is_public:
            message.msg, self._subject = join_texts(self._subject, message.msg), ""
        if not (message.msg or files):
            self.report.skip(Skip.EMPTY, place)
        elif is_public:
            if raw.message_type == wire.OUTGOING and message.author:
                self._last_agent = message.author
            yield from attach_files(message, files)
            yield from self._read_input(raw)
        else:
            if not raw.private:
                self.report.warn(Caution.AS_NOTE, place)
            if raw.message_type == wire.INCOMING:
                message.author, message.agent = "", raw.sender.name if raw.sender else None
            yield conversion.to_note(message, files, self.report, place)

    def _is_public(self, raw: ChatwootMessage) -> bool:
        """Whether the customer is known to have written or received it."""
        if raw.private is not False:
            return False
        if raw.message_type == wire.INCOMING:
            # An e-mail from a third party is stored with the conversation's contact as its sender.
            senders = dig(raw.content_attributes, list, "email", "from")
            is_contact = raw.sender is None or raw.sender.id == self.conversation.contact_id
            return is_contact and (not senders or self._includes_customer(senders))
        to = dig(raw.content_attributes, list, "to_emails")
        copies = dig(raw.content_attributes, list, "cc_emails")
        is_sent = raw.message_type in (wire.OUTGOING, wire.TEMPLATE) and raw.status != "failed"
        return is_sent and (not to or self._includes_customer(to + copies))

    def _includes_customer(self, addresses: list[object]) -> bool:
        return (self.customer.email or "").lower() in (str(a).strip().lower() for a in addresses)

    def _build_message(self, raw: ChatwootMessage) -> records.Message:
        attributes = raw.content_attributes
        text = raw.content or html_to_text(dig(attributes, str, "email", "html_content", "full"))
        message = records.Message(
            id=raw.id,
            author=self.customer.name,
            create_time=to_time(raw.created_at),
            msg=join_texts(text, *_describe_attachments(raw)),
        )
        if raw.message_type != wire.INCOMING:
            message.author, message.msg, message.formatted = "", clean_markdown(message.msg), True
            is_automatic = bool(dig(attributes, int, "automation_rule_id"))
            message.interim = is_automatic or raw.message_type == wire.TEMPLATE
            if raw.sender and raw.sender.type != "contact":
                message.author = add_agent(self.roster, raw.sender)
                message.agent = raw.sender.available_name or raw.sender.name
        return message

    def _read_files(self, raw: ChatwootMessage) -> Iterator[records.File]:
        for attachment in filter(None, raw.attachments or ()):
            if attachment.file_type not in _NOT_FILES:
                url = attachment.data_url or ""
                if stored := _STORED_FILE.fullmatch(url):
                    url = self.origin + stored[1]  # its FRONTEND_URL may be unreachable from here
                name = unquote(url.partition("?")[0].rpartition("/")[2])
                yield records.File(id=url, name=name or "file", bytes=attachment.file_size)

    def _read_rating(self, raw: ChatwootMessage) -> records.Entry | None:
        survey = dig(raw.content_attributes, dict, "submitted_values", "csat_survey_response")
        if (score := str(survey.get("rating"))) not in set("12345"):
            return None
        return records.Entry(
            id=f"{raw.id}/rating",
            kind=conversion.to_rating_kind(int(score)),
            author=self.customer.name,
            to=self._last_agent,
            create_time=to_time(raw.created_at),
            msg=dig(survey, str, "feedback_message"),
        )

    def _read_input(self, raw: ChatwootMessage) -> Iterator[records.Message]:
        """Yield what the customer chose or entered in a bot's form."""
        values = dig(raw.content_attributes, list, "submitted_values")
        if text := join_texts(*(dig(v, str, "title") or dig(v, str, "value") for v in values)):
            author, time = self.customer.name, to_time(raw.created_at)
            yield records.Message(id=f"{raw.id}/input", author=author, create_time=time, msg=text)


def _describe_attachments(raw: ChatwootMessage) -> Iterator[str | None]:
    for one in filter(None, raw.attachments or ()):
        if one.file_type in _NOT_FILES:
            yield from (one.fallback_title, one.data_url)
        if one.file_type == "location":
            yield f"{one.coordinates_lat}, {one.coordinates_long}"
