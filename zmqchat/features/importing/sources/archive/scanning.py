"""Validates and indexes a whole archive, before anything is stored."""

import sqlite3
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import PurePath
from typing import Any

from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.report import ImportReport, Skip
from zmqchat.features.importing.format.source import Progress
from zmqchat.features.importing.sources.archive import datasets
from zmqchat.features.importing.sources.archive.datasets import MESSAGES, TOPICS, Dataset
from zmqchat.features.importing.sources.archive.decoding import (
    Manifest,
    decode,
    line_error,
    read_lines,
)
from zmqchat.features.importing.sources.archive.index import RecordIndex, Row
from zmqchat.features.importing.sources.archive.members import (
    MANIFEST,
    Members,
    leads_outside,
    list_spellings,
)
from zmqchat.protocol.client_events import Role

_PROGRESS_LINES = 500


@dataclass(frozen=True)
class Archive:
    """An open archive."""

    members: Members
    manifest: Manifest
    index: RecordIndex

    @property
    def is_export(self) -> bool:
        """Whether zmqchat wrote it, so that nothing has to be derived."""
        return bool(self.manifest.zmqchat_version)

    def find_file(self, file: records.File) -> str | None:
        """Return the path of an attachment, if the archive has all of it."""
        if file.id not in self.manifest.incomplete_files:
            names = (file.id + PurePath(file.name).suffix, file.id)
            for path in (f"files/{one}" for name in names for one in list_spellings(name)):
                if not leads_outside(path) and self.members.size(path) is not None:
                    return path
        return None


class Scan:
    """One pass over all datasets and attachments."""

    def __init__(self, archive: Archive, report: ImportReport, progress: Progress) -> None:
        self._archive = archive
        self._report = report
        self._progress = progress
        self._total = max(0, sum(archive.manifest.records.values())) or None
        self._done = 0
        self._file_bytes = 0
        self._has_seqs: bool | None = None

    def run(self) -> None:
        names = self._archive.members.list_datasets()
        for name in sorted(self._archive.manifest.records.keys() - names):
            self._check_count(name, 0)
        if not datasets.BY_NAME.keys() & names:
            raise BadImport(f"expected {MESSAGES.path} in the same folder", file=MANIFEST)
        try:
            for name in names:
                self._scan_dataset(name)
        except sqlite3.OperationalError as error:
            cause = f"cannot write a temporary file: {error}; set TMPDIR to a folder with space"
            raise BadImport(cause) from None
        if not self._archive.is_export:
            self._check_customers()

    def _scan_dataset(self, name: str) -> None:
        if dataset := datasets.BY_NAME.get(name):
            self._archive.index.add(dataset, self._read_rows(dataset))
            self._check_unique(dataset)
            return
        count = sum(1 for _ in self._read_lines(name))
        if name != datasets.REDUNDANT:
            self._report.skip(Skip.UNSUPPORTED, f"{name}.jsonl", count)

    def _read_lines(self, name: str) -> Iterator[tuple[int, bytes]]:
        before = self._done
        for number, line in read_lines(self._archive.members, f"{name}.jsonl"):
            if number % _PROGRESS_LINES == 1:
                self._progress(self._done, self._total)
            if line.strip():
                self._done += 1
                yield number, line
        self._check_count(name, self._done - before)

    def _read_rows(self, dataset: Dataset[Any]) -> Iterator[Row]:
        path = dataset.path
        for number, line in self._read_lines(dataset.name):
            record = decode(line, dataset.record_type, path, number)
            if (position := dataset.position(record)) is None:
                self._report.skip(Skip.UNSUPPORTED, path)
                continue
            group = getattr(record, dataset.group) if dataset.group else ""
            if dataset.group and group in ("", None):
                raise line_error(f"{dataset.group} is missing", path, number)
            if dataset is MESSAGES:
                self._check_message(record, number)
            elif dataset is datasets.SCHEDULED:
                self._report.skip(Skip.UNSENT, f"{path}, line {number}")
            value = getattr(record, dataset.unique) if dataset.unique else None
            yield number, str(group), position, None if value is None else str(value), line

    def _check_message(self, message: records.Message, line: int) -> None:
        has_seq = message.seq is not None
        if self._has_seqs is None:
            self._has_seqs = has_seq
        if has_seq != self._has_seqs:
            raise line_error("seq: expected it in all messages, or in none", MESSAGES.path, line)
        if message.seq == 0:
            raise line_error("seq: expected a number from 1", MESSAGES.path, line)
        if message.file:
            self._check_file(message.file)

    def _check_file(self, file: records.File) -> None:
        members = self._archive.members
        if path := self._archive.find_file(file):
            self._file_bytes += members.size(path) or 0
            members.check_expansion(self._file_bytes)  # many messages can name the same file
            for _ in members.read_chunks(path):  # verifies the checksum
                self._progress(self._done, self._total)

    def _check_customers(self) -> None:
        """Refuse conversations named after tickets, whose customers would become agents."""
        index, total, suspects, example = self._archive.index, 0, 0, ""
        for total, name in enumerate(index.groups(MESSAGES), 1):
            if total % _PROGRESS_LINES == 0:
                self._progress(self._done, self._total)
            if self._lacks_customer(name):
                suspects, example = suspects + 1, example or name
        if suspects > total / 2:  # a few are normal, since the team may write first
            raise BadImport(
                f"in {suspects} of {total} conversations, no `author` equals `conversation`, so"
                " customers would become agents; set `conversation` to the customer's name instead"
                f" of a ticket number, or list these authors as agents in {datasets.ACCOUNTS.path}",
                file=index.locate(MESSAGES, example),
            )

    def _lacks_customer(self, name: str) -> bool:
        """Whether the customer never writes, but an author who is not listed as an agent does."""
        index = self._archive.index
        if any(message.author == name for message in index.read(MESSAGES, name)):
            return False
        authors = (message.author for message in index.read(MESSAGES, name))
        accounts = (index.first(datasets.ACCOUNTS, author) for author in authors)
        return any(account is None or account.role == Role.CUSTOMER for account in accounts)

    def _check_count(self, name: str, count: int) -> None:
        if count != (expected := self._archive.manifest.records.get(name, count)):
            cause = f"{MANIFEST} states {expected} records, but there are {count}"
            advice = 'if you have edited the archive, remove "records" from the manifest'
            raise BadImport(f"{cause}; {advice}", file=f"{name}.jsonl")

    def _check_unique(self, dataset: Dataset[Any]) -> None:
        index, field = self._archive.index, dataset.unique
        lines = index.find_duplicate(dataset, "value") if field else None
        if not lines and (dataset is TOPICS or (dataset is MESSAGES and self._has_seqs)):
            field = "firstSeq" if dataset is TOPICS else "seq"
            lines = index.find_duplicate(dataset, "position")
        if lines:
            raise line_error(f"has the same {field} as line {lines[0]}", dataset.path, lines[1])
