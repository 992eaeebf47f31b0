"""Turns the parts of an Intercom conversation into messages, notes and a rating."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import datetime
from urllib.parse import unquote_plus

from msgspec import UNSET, UnsetType
from msgspec.structs import asdict, astuple

from zmqchat.features.email.text.html import html_to_text
from zmqchat.features.email.text.tokenizer import find_elements
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.report import Caution, ImportReport, Skip
from zmqchat.features.importing.sources.intercom import wire
from zmqchat.features.importing.sources.remote import conversion
from zmqchat.features.importing.sources.remote.conversion import AgentRoster, join_texts, to_time
from zmqchat.features.importing.sources.threads import ThreadItem, attach_files

MAX_PARTS = 500  # Intercom returns only the newest
_ANSWER_PARTS = ("comment", "quick_reply", "close")  # which Intercom documents as public
# The text of these can be an answer or internal.
_ACTION_PART = re.compile("(?!.*note).*(?:assign|open|snooze)")
_CUSTOMER_PARTS = (*_ANSWER_PARTS, "open")
_TEAM_TYPES = ("admin", "bot", "team")


@dataclass
class IntercomConverter:
    """Converts one conversation."""

    conversation: wire.IntercomConversation
    customer: records.Account
    roster: AgentRoster
    report: ImportReport
    is_own_file: Callable[[str], bool]
    is_internal: bool

    def convert(self) -> Iterator[ThreadItem]:
        conversation, parts = self.conversation, self.conversation.conversation_parts
        count, place = len(parts.conversation_parts), f"conversation {conversation.id}"
        if count >= MAX_PARTS or (parts.total_count or 0) > count:
            self.report.warn(Caution.INCOMPLETE, place)
        if conversation.title or conversation.custom_attributes or conversation.ticket:
            self.report.skip(Skip.UNSUPPORTED, f"{place}: title and attributes")
        if conversation.source:
            if conversation.source.type == "phone_call":
                self.report.skip(Skip.UNSUPPORTED, f"{place}: details of a call")
            content, time = asdict(conversation.source), conversation.created_at
            first = wire.IntercomPart(id="source", part_type="comment", created_at=time, **content)
            yield from self._convert_part(first)
        for part in parts.conversation_parts:
            yield from self._convert_part(part)
        if (rating := conversation.conversation_rating) and rating.rating:
            yield records.Entry(
                id=f"{conversation.id}/rating",
                kind=conversion.to_rating_kind(rating.rating),
                author=self.customer.name,
                to=self.roster.find(str(rating.teammate.id)) if rating.teammate else None,
                create_time=to_time(rating.created_at or conversation.updated_at),
                msg=rating.remark or "",
            )

    def read_wait(self) -> datetime | UnsetType | None:
        """Use Intercom's wait, but let only a teammate's text end one, not a bot or a snooze."""
        if (since := self.conversation.waiting_since) is UNSET or self.is_internal:
            return UNSET
        if since:
            return to_time(since)
        for part in reversed(self.conversation.conversation_parts.conversation_parts):
            if part.author and self._is_customer(part.author) and (part.body or part.attachments):
                break
            if _may_be_answer(part):
                return None
        return UNSET

    def _convert_part(self, part: wire.IntercomPart) -> Iterator[ThreadItem]:
        place = f"conversation {self.conversation.id}, part {part.id}"
        text = join_texts(html_to_text(part.subject or ""), html_to_text(part.body or ""))
        choices = part.metadata.quick_reply_options if part.metadata else None
        text = join_texts(text, *(choice.text for choice in choices or ()))
        videos = len(re.findall(r"<(?:iframe|video|audio)\b", part.body or ""))
        self.report.skip(Skip.UNSUPPORTED, f"{place}: embedded media", videos)
        files = [*_read_attachments(part), *self._read_pictures(part, place)]
        if part.redacted or not (text or files):
            is_text = part.redacted or part.part_type in ("comment", "note")
            self.report.skip(Skip.EMPTY if is_text else Skip.ACTIVITY, place)
            return
        author = part.author or wire.IntercomPerson()
        message = self._build_message(part, author, text)
        if self._is_public(part, author):
            if self._is_customer(author):
                message.author, message.agent = self.customer.name, None
            yield from attach_files(message, files)
        else:
            if "note" not in (part.part_type or ""):
                self.report.warn(Caution.AS_NOTE, place)
            yield conversion.to_note(message, files, self.report, place)

    def _build_message(
        self, part: wire.IntercomPart, author: wire.IntercomPerson, text: str
    ) -> records.Message:
        name, is_bot = "", author.is_bot
        if author.id and (is_bot or author.type == "admin"):
            name = self.roster.add(str(author.id), author.name, author.email, is_bot=is_bot)
        return records.Message(
            id=f"{self.conversation.id}/{part.id}",
            author=name,
            agent=author.name,
            create_time=to_time(part.created_at),
            msg=text,
            interim=is_bot and not author.from_ai_agent,
        )

    def _is_public(self, part: wire.IntercomPart, author: wire.IntercomPerson) -> bool:
        """Whether the customer is known to have written or received it."""
        if self.is_internal:  # the team can open a ticket in a contact's name
            return False
        if self._is_customer(author):
            return part.part_type in _CUSTOMER_PARTS
        if part.recipients and (self.customer.email or "").lower() not in part.recipients:
            return False
        if part.part_type in _ANSWER_PARTS:
            return author.type in _TEAM_TYPES
        return _may_be_answer(part) and self._is_counted_as_answer(part)

    def _is_counted_as_answer(self, part: wire.IntercomPart) -> bool:
        """Whether the statistics have an answer in its second, and no other part can be that."""
        statistics = self.conversation.statistics or wire.IntercomStatistics()
        return part.created_at in astuple(statistics) and not any(
            other is not part and other.created_at == part.created_at
            for other in self.conversation.conversation_parts.conversation_parts
            if other.part_type == "comment" or other.body or other.attachments
        )

    def _is_customer(self, author: wire.IntercomPerson) -> bool:
        if author.type not in wire.CONTACT_TYPES:
            return False
        if str(author.id) == self.conversation.contact_id:
            return True
        # A lead that was merged into the contact can still have its former id.
        if author.email:
            return author.email.lower() == (self.customer.email or "").lower()
        return len(self.conversation.contact_ids) == 1

    def _read_pictures(self, part: wire.IntercomPart, place: str) -> Iterator[records.File]:
        urls = (picture.get("src", "") for picture in find_elements(part.body or "", "img"))
        attached = {attachment.url for attachment in part.attachments or ()}
        for url in conversion.choose_pictures(urls, self.is_own_file, self.report, place):
            if url not in attached:
                name = unquote_plus(url.partition("?")[0].rpartition("/")[2])
                yield records.File(id=url, name=name or "picture")


def _may_be_answer(part: wire.IntercomPart) -> bool:
    is_teammate = part.author and part.author.type == "admin" and not part.author.is_bot
    has_content = part.body or part.attachments
    return bool(is_teammate and has_content and _ACTION_PART.match(part.part_type or ""))


def _read_attachments(part: wire.IntercomPart) -> Iterator[records.File]:
    for one in part.attachments or ():
        name, content_type = one.name or "file", one.content_type or ""
        yield records.File(id=one.url or "", name=name, type=content_type, bytes=one.filesize)
