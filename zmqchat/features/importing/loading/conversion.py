"""Converts the messages, entries and waits of one customer to rows."""

import zlib
from typing import NamedTuple

from zmqchat.features.importing.format.records import Entry, File, Message, Wait
from zmqchat.features.importing.loading.agents import Agent, Agents
from zmqchat.features.importing.loading.attachments import Attachments
from zmqchat.features.importing.loading.catalog import Labels
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.importing.loading.numbering import Numbering
from zmqchat.features.importing.loading.profiles import display_name
from zmqchat.features.importing.loading.rows import (
    Attachment,
    EntryRow,
    MessageRow,
    NewMessage,
    WaitRow,
)
from zmqchat.features.importing.loading.staging import RATINGS, StagedHistory
from zmqchat.features.importing.loading.targets import parse_message_id
from zmqchat.protocol.buttons import MAX_BUTTONS
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES
from zmqchat.protocol.mesh_frames import Audience
from zmqchat.protocol.names import clean_name, is_blank
from zmqchat.protocol.ngrams import tokenize
from zmqchat.store.cases.case_entries import ADDED_REASONS
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR, WaitEnd
from zmqchat.store.db.ids import imported_id, lowest_id
from zmqchat.store.db.rows import encode_file
from zmqchat.store.messages.edits import ImportedEdit
from zmqchat.store.models import KIND_FILE, KIND_TEXT, ConversationTable

IDS_PER_MS = 4096
_ID_TOLERANCE_MS = 1000
_WAIT_ENDS = frozenset(WaitEnd)


class Lookups(NamedTuple):
    """Provides what rows refer to."""

    agents: Agents
    labels: Labels
    attachments: Attachments


def team_id(text: str | None) -> str | None:
    return text and clean_name(text)[: ConversationTable.team.max_length]


class Converter:
    """Translates names, ids and seqs."""

    def __init__(
        self,
        context: Context,
        lookups: Lookups,
        staged: StagedHistory,
        numbering: Numbering,
        customer: Agent,
    ) -> None:
        self._context = context
        self._lookups = lookups
        self._staged = staged
        self._numbering = numbering
        self._customer = customer
        self._max_id = lowest_id(context.now_ms() + _ID_TOLERANCE_MS)
        self._offset = zlib.crc32(staged.name.encode(errors="replace")) % (IDS_PER_MS // 2)
        self._tick = 0

    def author(self, name: str, shown_as: str | None = None) -> Agent:
        is_customer = name == self._staged.name
        return self._customer if is_customer else self._lookups.agents.get(name, shown_as)

    def advance(self, time_ms: int) -> None:
        """Call this for every message, so that a continued run generates the same ids."""
        self._tick = max(self._tick + 1, time_ms * IDS_PER_MS + self._offset)

    def message(self, record: Message, seq: int, time_ms: int) -> NewMessage:
        author, customer = self.author(record.author, record.agent), self._customer.name
        by_desk, desk, numbering = author is not self._customer, self._context.desk, self._numbering
        has_buttons = 0 < record.button_count <= min(MAX_BUTTONS, record.msg.count("\n"))
        row = MessageRow(
            id=self._choose_id(record, time_ms),
            seq=seq,
            author=author.name,
            sender=desk if by_desk else customer,
            receiver=customer if by_desk else desk,
            agent=self._shown_name(author, record.agent) if by_desk else None,
            msg=record.msg,
            create_time=time_ms,
            reply_to=numbering.find_quoted(record.reply_to, seq) if record.reply_to else None,
            after_seq=record.after_seq and min(seq - 1, numbering.find_seq(record.after_seq)),
            version=record.version,
            edit_time=self._staged.to_ms(record.edit_time) if record.edit_time else None,
            is_withdrawn=record.withdrawn,
            is_formatted=record.formatted,
            button_count=record.button_count if has_buttons else 0,
            wants_person=record.wants_person,
            is_interim=record.interim,
            is_generated=record.generated,
            is_agent_notice=record.agent_notice and record.interim,
            kind=KIND_TEXT,
            audience=Audience.ALL.value,
        )
        attachment = self._attach(row, record.file) if record.file else None
        is_indexed = not (self._context.report.dry_run or record.withdrawn)
        return NewMessage(row, record, tokenize(row.msg) if is_indexed else "", attachment)

    def edit(self, record: Message, seq: int) -> ImportedEdit:
        text: str | None = record.msg
        if record.withdrawn:
            text = None
        elif record.file and is_blank(record.msg):
            text = display_name(self._context, record.file.name) or "?"
        time_ms = self._staged.to_ms(record.edit_time or record.create_time)
        return ImportedEdit(seq, text, record.formatted, record.version, time_ms)

    def entry(self, record: Entry, seq: int) -> EntryRow:
        is_rating = record.kind in RATINGS
        author = self._customer if is_rating else self.author(record.author, record.agent)
        is_added = record.reason in ADDED_REASONS
        shown_name = self._shown_name(author, record.agent) or author.name
        return EntryRow(
            kind=str(record.kind),
            author=author.name,
            agent=shown_name or SYSTEM_AUTHOR.display_name,
            create_time=self._staged.to_ms(record.create_time),
            seq=seq,
            msg=record.msg,
            given_to=self.author(record.to).name if record.to else None,
            team=team_id(record.team),
            reason=None if is_added else record.reason,
            added_reason=record.reason if is_added else None,
        )

    def wait(self, record: Wait) -> WaitRow:
        since = self._staged.to_ms(record.counted_since or record.since)
        ended_at = self._staged.to_ms(record.ended_at)
        agent = None if record.agent is None else self.author(record.agent).name
        reason = record.reason if record.reason in _WAIT_ENDS else None
        site, team = clean_name(record.site), team_id(record.team) or None
        return WaitRow(site, since, max(since, ended_at), agent, reason, team)

    def _shown_name(self, author: Agent, given: str | None) -> str | None:
        if author.is_erased or given in (None, author.display_name):
            return author.display_name
        return display_name(self._context, given) or author.display_name

    def _choose_id(self, record: Message, time_ms: int) -> int:
        """Keep an archive's id if it fits the time, since the search relies on that."""
        own = parse_message_id(record) if self._context.source.is_archive else 0
        if own and imported_id(time_ms - _ID_TOLERANCE_MS, 0) <= own < self._max_id:
            return own
        return imported_id(*divmod(self._tick, IDS_PER_MS))

    def _attach(self, row: MessageRow, record: File) -> Attachment:
        attachment = self._lookups.attachments.copy(self._customer.name, record)
        if attachment.file is not None:
            row.kind, row.file = KIND_FILE, encode_file(attachment.file)
            row.msg = attachment.file.name if is_blank(row.msg) else row.msg
            return attachment
        placeholder = f"[{display_name(self._context, record.name) or '?'}]"
        if is_blank(row.msg) or row.msg == record.name:
            row.msg = placeholder
        elif len((text := f"{row.msg}\n{placeholder}").encode()) <= MAX_MESSAGE_BYTES:
            row.msg, row.button_count = text, 0
        return attachment
