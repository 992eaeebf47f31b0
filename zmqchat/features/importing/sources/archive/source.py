"""An archive as the source of an import."""

import contextlib
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path

from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.errors import FileUnavailable
from zmqchat.features.importing.format.report import ImportReport, Skip
from zmqchat.features.importing.format.source import Catalog, History, Known, Progress, Source
from zmqchat.features.importing.sources.archive import datasets, histories, shared_records
from zmqchat.features.importing.sources.archive.decoding import read_manifest
from zmqchat.features.importing.sources.archive.index import RecordIndex
from zmqchat.features.importing.sources.archive.members import open_members
from zmqchat.features.importing.sources.archive.scanning import Archive, Scan
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import DESK
from zmqchat.store.db.transactions import Transactions


class ArchiveSource(Source):
    """Reads a ZIP file, or a folder with its content."""

    keeps_names = True

    def __init__(self, path: Path) -> None:
        self._path = path
        self._resources = contextlib.ExitStack()

    def scan(self, report: ImportReport, progress: Progress) -> int:
        members = open_members(self._path, self._resources)
        index = self._resources.enter_context(contextlib.closing(RecordIndex()))
        self._archive = archive = Archive(members, read_manifest(members), index)
        self._report, self._progress = report, progress
        Scan(archive, report, progress).run()
        self.identity = f"archive {_identify(archive)}"
        self.is_archive = archive.is_export
        unused = set(index.groups(datasets.PICTURES)) - shared_records.list_used_pictures(index)
        report.skip(Skip.UNSUPPORTED, datasets.PICTURES.path, len(unused))
        names = histories.list_customers(index)
        return sum(not histories.was_deleted(archive, name) for name in names)

    def catalog(self) -> Catalog:
        index = self._archive.index
        return Catalog(
            agents=(one for one in index.read_all(datasets.ACCOUNTS) if one.role != Role.CUSTOMER),
            labels=index.read_all(datasets.LABELS),
            replies=index.read_all(datasets.REPLIES),
            sections=index.read_all(datasets.SECTIONS),
            unsubscribed=(
                address for one in index.read_all(datasets.DETAILS) for address in one.unsubscribed
            ),
            notice_obstacles=self._read_notice_obstacles(),
        )

    def _read_notice_obstacles(self) -> Iterator[tuple[str, list[str]]]:
        index = self._archive.index
        for details in index.read_all(datasets.DETAILS):
            yield from details.notice_obstacles.items()
        for one in index.read_all(datasets.ADDRESSES):
            yield one.address, one.notice_obstacles

    def histories(self, known: Known) -> Iterator[History]:  # noqa: ARG002 - reading is cheap
        index, messages = self._archive.index, datasets.MESSAGES
        users = dict(filter(None, map(shared_records.find_proof, index.read_all(datasets.LINKS))))
        for name in histories.list_customers(index):
            if histories.was_deleted(self._archive, name):
                place = index.locate(messages, name)
                self._report.skip(Skip.EMPTY, place, index.count(messages, name))
            else:
                history = histories.read(self._archive, name)
                history.user = users.get(name, "")
                yield history

    def has_file(self, file: records.File) -> bool:
        return self._archive.find_file(file) is not None

    def open_file(self, file: records.File, max_bytes: int) -> Iterable[bytes]:  # noqa: ARG002
        if (path := self._archive.find_file(file)) is None:
            raise FileUnavailable(file.id)
        return self._archive.members.read_chunks(path)

    def finish(
        self, transactions: Transactions, find_customer: Callable[[str], str | None]
    ) -> None:
        index, report = self._archive.index, self._report
        shared_records.store_pictures(transactions, index, report)
        for link in index.read_all(datasets.LINKS):
            self._progress(report.done, report.total)
            shared_records.store_link(transactions, link, find_customer, report)
        for record in index.read_all(datasets.CUSTOMER_RECORDS):
            self._progress(report.done, report.total)
            shared_records.store_customer_record(transactions, record, find_customer, report)

    def close(self) -> None:
        self._resources.close()


def _identify(archive: Archive) -> str:
    """Distinguish installations, since their customers may have the same names.

    The desk account's creation time is in every release's archive, and survives a restore.
    """
    desk = archive.index.first(datasets.ACCOUNTS, DESK) if archive.is_export else None
    if archive.manifest.source or desk is None or desk.create_time is None:
        return archive.manifest.source
    return str(records.to_ms(desk.create_time))
