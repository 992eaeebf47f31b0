"""Turns the rows of the tutorial's table into one history per customer."""

import hashlib
import re
import time
from collections.abc import Iterator
from datetime import UTC
from zoneinfo import ZoneInfo

from zmqchat.config.opening_hours import is_zone
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.records import from_ms
from zmqchat.features.importing.format.report import Caution, ImportReport, Skip
from zmqchat.features.importing.format.source import History, Known, Progress, Source
from zmqchat.features.importing.format.spool import open_scratch_database
from zmqchat.features.importing.sources.tutorial.table import TutorialRow, TutorialTable, open_table
from zmqchat.features.importing.sources.tutorial.times import read_time_ms
from zmqchat.protocol.names import DESK, is_blank, normalize_name

TOPIC_PAUSE_MS = 24 * 3_600_000
_PROGRESS_ROWS = 1000
_RISING_ID = re.compile(r"[0-9]{1,20}")  # a counter, or the snowflake id of MyBatis-Plus
_SCHEMA = "CREATE TABLE line (customer, position, at, is_answer, name, place, digest, msg)"


class TutorialSource(Source):
    """The customer of a row is the side that is not the desk."""

    identity = "tutorial"  # not the URL, so that a copy of the database adds no duplicates
    keeps_names = True

    def __init__(
        self,
        url: str,
        *,
        table: str = "chat_msg",
        time_zone: str = "UTC",
        password: str = "",
        desk: str = DESK,
    ) -> None:
        if not is_zone(time_zone):
            raise BadImport(f"unknown time zone {time_zone!r}; expected one such as Asia/Shanghai")
        self._table = open_table(url, table, password)
        self._zone = ZoneInfo(time_zone)
        self._desks = {DESK, desk}
        self._has_rising_ids = True
        self._report = ImportReport()
        self._scratch = open_scratch_database()

    def scan(self, report: ImportReport, progress: Progress) -> int:
        self._report, scratch = report, self._scratch
        scratch.execute(_SCHEMA)
        with self._table as table:
            lines = self._read_lines(table, progress)
            scratch.executemany("INSERT INTO line VALUES (?, ?, ?, ?, ?, ?, ?, ?)", lines)
        if not self._has_rising_ids:
            scratch.execute("UPDATE line SET position = at")
        scratch.execute("CREATE INDEX line_order ON line (customer, position)")
        return int(scratch.execute("SELECT COUNT(DISTINCT customer) FROM line").fetchone()[0])

    def _read_lines(self, table: TutorialTable, progress: Progress) -> Iterator[tuple[object, ...]]:
        zone, now_ms = UTC if table.is_utc else self._zone, time.time_ns() // 10**6
        to_key = str.lower if table.ignores_case else str
        desks = {to_key(name) for name in self._desks}
        for count, row in enumerate(table.rows):
            if count % _PROGRESS_ROWS == 0:
                progress(count, None)
            place = f"id {row.id[:40]}" if row.id else f"row {count + 1}"
            sender, receiver = normalize_name(row.sender), normalize_name(row.receiver)
            is_answer = to_key(sender) in desks
            name = receiver if is_answer else sender
            if not name or is_answer == (to_key(receiver) in desks):
                self._report.skip(Skip.NO_CUSTOMER, place)
            elif is_blank(row.msg):
                self._report.skip(Skip.EMPTY, place)
            else:
                self._has_rising_ids &= bool(_RISING_ID.fullmatch(row.id))
                at_ms = read_time_ms(row.create_time.strip(), zone, now_ms)
                position = row.id.zfill(20)
                yield to_key(name), position, at_ms, is_answer, name, place, _hash(row), row.msg

    def histories(self, known: Known) -> Iterator[History]:  # noqa: ARG002 - reading is cheap
        customers = "SELECT customer, MIN(at), COUNT(*), COUNT(DISTINCT name) FROM line GROUP BY 1"
        first = "SELECT name, place FROM line WHERE customer = ? ORDER BY position, rowid LIMIT 1"
        for key, first_ms, count, spellings in self._scratch.execute(customers):
            name, place = self._scratch.execute(first, (key,)).fetchone()
            if first_ms is None:
                cause = "its customer has no valid create_time, such as 2019-05-03 15:04:05"
                self._report.skip(Skip.INVALID, f"{place}: {cause}", count)
                continue
            self._report.warn(Caution.RENAMED, place, spellings - 1)
            yield History(
                conversation=records.Conversation(conversation=name),
                messages=self._read_messages(key, name, first_ms),
                topics=self._read_topics(key, first_ms),
                place=place,
            )

    def _read_messages(self, key: str, name: str, last_ms: int) -> Iterator[records.Message]:
        # Without an id, equal rows differ only in their number.
        query = """
            SELECT digest || ROW_NUMBER() OVER (PARTITION BY digest ORDER BY rowid),
                at, is_answer, place, msg
            FROM line WHERE customer = ? ORDER BY position, rowid"""
        for message_id, at_ms, is_answer, place, msg in self._scratch.execute(query, (key,)):
            if at_ms is None:
                self._report.warn(Caution.TIME_CHANGED, place)
            last_ms = at_ms or last_ms
            author = "" if is_answer else name
            yield records.Message(
                id=message_id, author=author, create_time=from_ms(last_ms), msg=msg
            )

    def _read_topics(self, key: str, start_ms: int) -> Iterator[records.Topic]:
        """Start a topic whenever a customer who has had an answer returns after a pause."""
        query = "SELECT at, is_answer FROM line WHERE customer = ? ORDER BY position, rowid"
        first_seq, last_ms, is_answered = 1, start_ms, False
        for seq, (at_ms, is_answer) in enumerate(self._scratch.execute(query, (key,)), 1):
            if is_answered and not is_answer and at_ms and at_ms - last_ms > TOPIC_PAUSE_MS:
                yield _make_topic(first_seq, start_ms, last_ms)
                first_seq, start_ms, is_answered = seq, at_ms, False
            is_answered |= is_answer
            last_ms = max(last_ms, at_ms or 0)
        yield _make_topic(first_seq, start_ms, last_ms)

    def close(self) -> None:
        self._scratch.close()


def _hash(row: TutorialRow) -> str:
    """Identify a row in every run, whatever the time zone. Another table may have the same ids."""
    values = f"{row.id or row.create_time}\0{row.sender}\0{row.msg}"
    return hashlib.sha256(values.encode()).hexdigest()[:24]


def _make_topic(first_seq: int, start_ms: int, end_ms: int) -> records.Topic:
    return records.Topic(
        id=start_ms, first_seq=first_seq, started_at=from_ms(start_ms), ended_at=from_ms(end_ms)
    )
