"""Renders a transcript for people to read, as plain text or as a self-contained HTML page."""

import collections
import datetime
import re
from collections.abc import Container, Iterable, Iterator, Mapping
from pathlib import Path
from typing import NamedTuple
from zoneinfo import ZoneInfo

from tornado.template import Loader

from zmqchat.features.export.transcripts import Transcript, TranscriptPage
from zmqchat.i18n.catalogues import CustomPhrases
from zmqchat.i18n.translator import StaffTranslator, Translator
from zmqchat.outbound.bot_marks import make_marks
from zmqchat.protocol.cases import AssignmentReason, Entry
from zmqchat.protocol.client_events import EarlierText, File, Message
from zmqchat.protocol.formatted_text import plain_text
from zmqchat.protocol.text_direction import directed_html

# Control characters and direction overrides, which could disguise who wrote a line.
_CONTROL_CHARS = re.compile(r"[\x00-\x08\x0a-\x1f\x7f-\x9f\u2028-\u202e]")
HTML_END = b"</main>\n</body>\n</html>\n"
_CONTENT_MARKER = b"<content>"  # no text can contain it, since all text is escaped
_templates = Loader(str(Path(__file__).parent))


class _DeskTranslator(Translator):
    _catalogue = "desk"


class Passage(NamedTuple):
    """A paragraph with a generated ``remark`` (such as "edited"), a user's ``text``, or both."""

    remark: str = ""
    text: str = ""


class DocumentItem(NamedTuple):
    """A message, or an entry about an action such as assigning or closing."""

    kind: str  # "customer", "desk" or "entry"
    time: str
    title: str
    passages: list[Passage]
    file: File | None = None


class TranscriptDocument:
    """A transcript in a given language and time zone; ``teams`` maps team ids to names.

    Render its head, then each page in order, and finally an empty page.
    """

    def __init__(
        self,
        transcript: Transcript,
        language: str,
        zone: ZoneInfo,
        teams: Mapping[str, str],
        custom: CustomPhrases,
    ) -> None:
        self._transcript = transcript
        self._remaining_entries = collections.deque(transcript.entries)
        self._zone = zone
        self._teams = teams
        self._t = StaffTranslator(language, custom=custom)
        self._desk_t = _DeskTranslator(self._t.language, custom=custom)
        self._title = self._t("transcript.title", name=self._display_name(transcript.conversation))

    def text_head(self) -> bytes:
        return _text_lines([self._title, *self._summary_lines()])

    def to_text(self, page: TranscriptPage) -> bytes:
        """Render plain text. User text is quoted with ">", so it cannot imitate a message."""
        return b"".join(_text_lines(_item_lines(item)) for item in self._items(page))

    def html_head(self) -> bytes:
        return _templates.load("document.html").generate(
            t=self._t, title=self._title, summary_lines=self._summary_lines()
        )

    def to_html(self, page: TranscriptPage, embedded: Container[str]) -> list[bytes]:
        """Render HTML, split where the Base64 of each file with an ``embedded`` id belongs."""
        html: bytes = _templates.load("document-items.html").generate(
            t=self._t,
            items=self._items(page),
            directed_html=directed_html,
            embedded=embedded,
            content_marker=_CONTENT_MARKER,
        )
        return html.split(_CONTENT_MARKER)

    def _summary_lines(self) -> Iterator[str]:
        t, transcript = self._t, self._transcript
        yield t("transcript.account", account=transcript.conversation)
        if transcript.email:
            yield t("transcript.email", email=transcript.email)
        yield t(
            "transcript.exported",
            time=self._format_time(transcript.export_time),
            zone=self._zone.key,
        )
        if transcript.internal:
            yield t("transcript.internal")
        if transcript.deleted_messages:
            yield t("transcript.deleted", number=transcript.deleted_messages)

    def _items(self, page: TranscriptPage) -> Iterator[DocumentItem]:
        """Yield each message after the entries before it; an empty page yields the rest."""
        entries = self._remaining_entries
        for message in page.messages:
            while entries and _precedes(entries[0], message):
                yield self._entry_item(entries.popleft())
            yield self._message_item(message, page.earlier_texts.get(message.id, []))
        while entries and not page.messages:
            yield self._entry_item(entries.popleft())

    def _message_item(self, message: Message, earlier: list[EarlierText]) -> DocumentItem:
        t, seq = self._t, message.seq
        if message.sender == message.conversation:
            kind, title = (
                "customer",
                t("transcript.customer", seq=seq, name=self._display_name(message.sender)),
            )
        elif message.agent:
            kind, title = "desk", t("transcript.agent", seq=seq, name=message.agent)
        else:
            kind, title = "desk", t("transcript.desk", seq=seq)
        if message.automatic:
            title += f" {make_marks(t).mark}"
        passages = [*self._content_passages(message), *self._edit_passages(message, earlier)]
        return DocumentItem(
            kind, self._format_time(message.create_time), title, passages, message.file
        )

    def _content_passages(self, message: Message) -> Iterator[Passage]:
        t, file = self._t, message.file
        if message.reply_to is not None:
            yield Passage(t("transcript.reply", seq=message.reply_to))
        if not message.withdrawn and (file is None or file.name != message.msg):
            yield Passage(text=plain_text(message))
        if file is not None:
            yield Passage(t("transcript.file", name=file.name))

    def _edit_passages(self, message: Message, texts: list[EarlierText]) -> Iterator[Passage]:
        t = self._t
        if message.edit_time is not None:
            key = "transcript.withdrawn" if message.withdrawn else "transcript.edited"
            yield Passage(t(key, time=self._format_time(message.edit_time)))
        for earlier in texts:
            remark = t("transcript.earlier", time=self._format_time(earlier.replace_time))
            yield Passage(remark, earlier.msg)
            if earlier.file_name and message.file is None:
                yield Passage(t("transcript.file", name=earlier.file_name))

    def _entry_item(self, entry: Entry) -> DocumentItem:
        title = self._desk_t(
            f"entry.{entry_key_suffix(entry)}",
            agent=entry.agent,
            name=self._display_name(entry.to or ""),
            team=self._teams.get(entry.team or "", entry.team),
        )
        return DocumentItem(
            "entry", self._format_time(entry.create_time), title, [Passage(text=entry.msg)]
        )

    def _display_name(self, account: str) -> str:
        return self._transcript.display_names.get(account, account)

    def _format_time(self, iso_time: str) -> str:
        """Format a time so that it is unambiguous in any locale, even around DST changes."""
        local = datetime.datetime.fromisoformat(iso_time).astimezone(self._zone)
        return local.isoformat(" ", "seconds")


def _item_lines(item: DocumentItem) -> Iterator[str]:
    yield from ("", f"{item.time}  {item.title}")
    for remark, text in item.passages:
        yield from [remark] if remark else []
        yield from (f"> {line}" for line in text.splitlines())


def _text_lines(lines: Iterable[str]) -> bytes:
    return "".join(_CONTROL_CHARS.sub("\ufffd", line) + "\n" for line in lines).encode()


def entry_key_suffix(entry: Entry) -> str:
    """Return the suffix of an entry's translation key, as ``entryText`` in entries.js does."""
    if entry.reason in tuple(AssignmentReason):
        if not entry.to:
            return "auto_released"
        return "auto" if entry.reason == AssignmentReason.AVAILABLE else f"auto_{entry.reason}"
    if entry.reason:
        return entry.reason
    if entry.team:
        return "give_both" if entry.to else "give_team"
    return "no_team" if entry.team == "" and not entry.to else entry.kind


def _precedes(entry: Entry, message: Message) -> bool:
    if entry.after_seq is None:
        return entry.create_time < message.create_time
    return entry.after_seq < message.seq
