"""Turns the messages of a Chatwoot conversation into messages, notes and ratings."""

from collections import deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from msgspec.structs import replace

from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.report import Caution, ImportReport, Skip
from zmqchat.features.importing.sources.chatwoot import content, wire
from zmqchat.features.importing.sources.chatwoot.wire import ChatwootMessage, dig
from zmqchat.features.importing.sources.remote import conversion
from zmqchat.features.importing.sources.remote.conversion import AgentRoster, join_texts, to_time
from zmqchat.features.importing.sources.threads import ThreadItem, attach_files

_QUOTED_MESSAGES = 20  # a quote of an older one stays


def add_agent(roster: AgentRoster, person: wire.ChatwootPerson) -> str:
    kind = person.type or "user"
    name = person.available_name or person.name
    return roster.add(f"{kind}-{person.id}", name, person.email, is_bot=kind != "user")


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
        self._earlier: deque[str] = deque(maxlen=_QUOTED_MESSAGES)
        self._shown_files: set[str] = set()

    def convert(self, messages: Iterable[ChatwootMessage]) -> Iterator[ThreadItem]:
        if self.conversation.custom_attributes:
            self.report.skip(Skip.UNSUPPORTED, f"conversation {self.conversation.id}: attributes")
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
        message, files = self._build_message(raw), content.read_files(raw, self.origin)
        pictures = self._read_pictures(raw, place)
        self._report_omissions(raw, len(files + pictures), place)
        if not (message.msg or files):
            files, pictures = pictures[:1], pictures[1:]
        is_public = self._is_public(raw)
        if is_public:
            message.msg = self._remove_quotes(raw, message.msg, place)
            message.msg, self._subject = join_texts(self._subject, message.msg), ""
        if not (message.msg or files):
            self.report.skip(Skip.EMPTY, place)
        elif is_public:
            if raw.message_type == wire.OUTGOING and message.author:
                self._last_agent = message.author
            yield from attach_files(message, files)
            self._shown_files.update(file.id for file in files)
            yield from self._attach_pictures(message, pictures)
            yield from self._read_input(raw)
        else:
            if not raw.private:
                self.report.warn(Caution.AS_NOTE, place)
            if raw.message_type == wire.INCOMING:
                message.author, message.agent = "", raw.sender.name if raw.sender else None
            yield conversion.to_note(message, files + pictures, self.report, place)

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
        message = records.Message(
            id=raw.id,
            author=self.customer.name,
            create_time=to_time(raw.created_at),
            msg=content.read_text(raw),
        )
        if raw.message_type != wire.INCOMING:
            message.author, message.formatted = "", True
            message.msg = content.clean_markdown(message.msg)
            is_automatic = bool(dig(attributes, int, "automation_rule_id"))
            message.interim = is_automatic or raw.message_type == wire.TEMPLATE
            if raw.sender and raw.sender.type != "contact":
                message.author = add_agent(self.roster, raw.sender)
                message.agent = raw.sender.available_name or raw.sender.name
        return message

    def _read_pictures(self, raw: ChatwootMessage, place: str) -> list[records.File]:
        urls = (url.partition("?")[0] for url in content.list_pictures(raw))
        own = conversion.choose_pictures(urls, content.is_stored, self.report, place)
        return [content.to_file(url, self.origin) for url in own]

    def _attach_pictures(
        self, message: records.Message, pictures: list[records.File]
    ) -> Iterator[records.Message]:
        """They have ids of their own, so that a repeated run adds those that are missing."""
        for number, file in enumerate(pictures):
            if file.id not in self._shown_files:  # quotes and signatures repeat them
                self._shown_files.add(file.id)
                key = f"{message.id}/picture {number}"
                yield replace(message, id=key, msg="", formatted=None, file=file)

    def _remove_quotes(self, raw: ChatwootMessage, text: str, place: str) -> str:
        is_mail = raw.content_type == "incoming_email"
        new = content.remove_repetitions(text, self._earlier) if is_mail else text
        self._earlier.append(text)
        self.report.warn(Caution.SHORTENED, f"{place}: repeated quote", int(new != text))
        return new

    def _report_omissions(self, raw: ChatwootMessage, file_count: int, place: str) -> None:
        attributes, skip = raw.content_attributes, self.report.skip
        missing = dig(attributes, int, "email", "number_of_attachments") - file_count
        skip(Skip.FILE_UNAVAILABLE, place, max(0, missing))
        if raw.content_type in ("voice_call", "integrations"):
            skip(Skip.UNSUPPORTED, f"{place}: details of a call")
        if dig(attributes, list, "email", "cc") or dig(attributes, list, "cc_emails"):
            skip(Skip.UNSUPPORTED, f"{place}: recipients in copy")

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
