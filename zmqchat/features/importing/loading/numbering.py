"""Decides which messages of a history are new, and gives them their seqs."""

import bisect
import enum
from array import array
from collections.abc import Iterator
from typing import Any

from zmqchat.features.importing.loading import keys
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.importing.loading.staging import PROGRESS_RECORDS, StagedHistory
from zmqchat.features.importing.loading.targets import Target
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import MessageTable


class Fate(enum.IntEnum):
    """What happens to a message."""

    NEW = 0
    KNOWN = 1
    TOO_OLD = 2  # seqs have no gaps, so nothing can go before a stored message
    REPEATED = 3
    KNOWN_AS_NOTE = 4  # an earlier run took it to be private


class Numbering:
    """The fate, key and seq of each staged message, by its position."""

    def __init__(self, context: Context, staged: StagedHistory, target: Target) -> None:
        self._context = context
        self._source_seqs = staged.seqs
        self.known = keys.read_all(context.database, target.origin.id) if target.origin else {}
        self.start_seq = target.case.last_seq if target.case else self._count_deleted(staged)
        self.last_seq = self.start_seq
        self.fates = bytearray()
        self.keys = array("q", (context.keys.number(f"message {m.id}") for m in staged.messages))
        self._noted = {
            key
            for key, message in zip(self.keys if self.known else (), staged.messages, strict=False)
            if context.keys.number(f"entry {message.id}") in self.known
        }
        self.seqs = array("q")
        self.own_seq = self._limit_own_seq(target.own_seq)
        self.oldest_ms = self._find_newest_other(target)
        too_old = self._find_too_old(staged)
        for position in self._find_copies(staged, target):
            too_old[position] = True
        for key, seq, is_too_old in zip(self.keys, staged.seqs, too_old, strict=True):
            self._add(key, seq, is_too_old=bool(is_too_old))

    @property
    def has_new(self) -> bool:
        return self.last_seq > self.start_seq

    def find_position(self, source_seq: int) -> int:
        """Return the position of the last message up to a seq, or -1."""
        return bisect.bisect_right(self._source_seqs, source_seq) - 1

    def find_seq(self, source_seq: int) -> int:
        if (position := self.find_position(source_seq)) >= 0:
            return self.seqs[position]
        return min(source_seq, self.start_seq)

    def find_quoted(self, source_seq: int, before_seq: int) -> int | None:
        """Like `find_seq`, but never return the seq of another message."""
        position, seq = self.find_position(source_seq), self.find_seq(source_seq)
        if position < 0:  # deleted before the export
            is_same = self.seqs[0] == self._source_seqs[0]
        else:
            is_stored = self.fates[position] in (Fate.NEW, Fate.KNOWN)
            is_same = is_stored and self._source_seqs[position] == source_seq
        return seq if is_same and 0 < seq < before_seq else None

    def _count_deleted(self, staged: StagedHistory) -> int:
        if not self._context.source.is_archive:
            return 0
        return staged.seqs[0] - 1 if staged.seqs else staged.history.conversation.last_seq or 0

    def _limit_own_seq(self, own_seq: int) -> int:
        """Imported messages have the ids of their archive too, but for them the keys decide."""
        first_imported = min(filter(None, self.known.values()), default=self.start_seq + 1)
        is_own = not self._source_seqs or self._source_seqs[0] < first_imported
        return min(own_seq, first_imported - 1) if is_own else 0

    def _find_too_old(self, staged: StagedHistory) -> bytearray:
        """Flag the messages that belong before a stored one, unless their threads only overlap."""
        flags = bytearray(time_ms < self.oldest_ms for time_ms in staged.times)
        known = array("q", (index for index, key in enumerate(self.keys) if key in self.known))
        if not known:
            return flags
        first_ms = min(staged.times[position] for position in known)
        starts = {self.find_position(topic.first_seq - 1) + 1 for topic in staged.topics}
        is_followed = False  # by a stored message of its thread
        for position in range(known[-1], -1, -1):
            is_followed |= self.keys[position] in self.known
            flags[position] |= is_followed or staged.times[position] < first_ms
            is_followed &= position not in starts
        return flags

    def _find_copies(self, staged: StagedHistory, target: Target) -> Iterator[int]:
        """Yield the positions of messages that another source stored as its newest ones."""
        if self.oldest_ms not in staged.times:
            return
        rows = _select_texts(self._context.database, target.conversation_id, self.oldest_ms)
        imported = set(self.known.values())
        texts = {text for seq, text in rows if seq not in imported}
        for position, message in enumerate(staged.messages):
            if staged.times[position] != self.oldest_ms:
                continue
            # The name of a file may have been added to the stored text.
            is_extended = message.file and any(text.startswith(message.msg) for text in texts)
            if is_extended or message.msg in texts:
                yield position

    def _find_newest_other(self, target: Target) -> int:
        """Return the time of the last stored message that is not in this history, or 0."""
        if target.case is None:
            return 0
        seq = self.start_seq
        for imported in sorted(filter(None, map(self.known.get, self.keys)), reverse=True):
            if imported < seq:
                break
            seq = imported - 1
        return 0 if seq <= self.own_seq else find_time(self._context, target, seq)

    def _add(self, key: int, source_seq: int, *, is_too_old: bool) -> None:
        previous = self.seqs[-1] if self.seqs else 0
        if (seq := self.known.get(key)) is not None:
            fate, seq = (Fate.KNOWN, seq) if seq <= self.start_seq else (Fate.REPEATED, previous)
        elif source_seq <= self.own_seq:
            fate, seq = Fate.KNOWN, source_seq
        elif key in self._noted and self._context.source.shares_ids:
            fate, seq = Fate.KNOWN_AS_NOTE, previous
        elif is_too_old:
            fate, seq = Fate.TOO_OLD, previous
        else:
            fate, seq = Fate.NEW, self.last_seq + 1
            self.known[key] = self.last_seq = seq
        self.fates.append(fate)
        self.seqs.append(seq)
        if not len(self.seqs) % PROGRESS_RECORDS:
            self._context.report_progress()


def find_time(context: Context, target: Target, seq: int) -> int:
    """Return the time of a stored message, or 0."""
    return next((at for (at,) in _select_time(context.database, target.conversation_id, seq)), 0)


@PreparedQuery
def _select_time(conversation: int, seq: int) -> Any:
    table = MessageTable
    query = table.select(table.create_time)
    return query.where(table.conversation == conversation, table.seq == seq)


@PreparedQuery
def _select_texts(conversation: int, time_ms: int) -> Any:
    table = MessageTable
    query = table.select(table.seq, table.msg)
    return query.where(table.conversation == conversation, table.create_time == time_ms)
