"""Stores the content of attachments ahead of their messages, with the checks of an upload."""

import re
from collections.abc import Generator, Iterator

from zmqchat.config.sections.limits import get_mail_file_limit
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.errors import BadImport, FileUnavailable
from zmqchat.features.importing.format.report import Skip
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.importing.loading.rows import Attachment, Conflict
from zmqchat.protocol.client_events import MAX_NUMBER, File
from zmqchat.protocol.file_types import FILE_TYPES, OTHER_TYPE, safe_file_name, without_generic_type
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.records import Upload
from zmqchat.store.messages import files
from zmqchat.store.models import FileTable, fetch_rows
from zmqchat.web.uploads.incoming_file import IncomingFile

_UPLOADER = ""  # until the message is stored; no account has this name
_FILE_ID = re.compile("[0-9a-f]{32}")


class Attachments:
    """Copies files from the source. They are invisible until their message is stored."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._max_bytes = get_mail_file_limit(context.config.limits)
        free_bytes = dialect_from_url(context.config.database).free_bytes
        reserved_bytes = context.config.limits.free_disk_bytes
        # The quota of a conversation guards against its customer, not against the operator.
        self._limits = files.FileLimits(MAX_NUMBER, reserved_bytes, free_bytes)
        self._unsent_ids: set[str] = set()

    def check_disk_space(self) -> None:
        if not self._limits.has_disk_space(self._context.database, files.CHUNK_BYTES):
            raise BadImport("the disk is nearly full; free some space, and import again")

    def delete_unsent(self) -> None:
        """Delete what an interrupted run or a failed transaction has left."""
        table = FileTable
        query = table.select(table.id, table.key).where(table.uploader == _UPLOADER)
        for row in fetch_rows(self._context.database, query.where(table.bytes.is_null())):
            files.abort_upload(self._context.transactions, Upload(*row))
        self.forget_unsent()

    def forget_unsent(self) -> None:
        self._unsent_ids.clear()

    def copy(self, customer: str, record: records.File) -> Attachment:
        context = self._context
        if (record.bytes or 0) > self._max_bytes:
            return Attachment(None, skip=Skip.FILE_REFUSED)
        if context.report.dry_run:
            return self._predict(record)
        upload = None
        try:
            with context.turn():
                upload = files.begin_upload(context.transactions, customer, _UPLOADER)
            return Attachment(self._copy_content(record, upload), upload)
        except FileUnavailable:
            result = Attachment(self._as_deleted(record), skip=Skip.FILE_UNAVAILABLE)
        except Refused as refused:
            if refused.code in (ErrorCode.ERASED, ErrorCode.NO_FILE, ErrorCode.DISK_FULL):
                self.check_disk_space()
                raise Conflict from refused
            result = Attachment(None, skip=Skip.FILE_REFUSED)
        if upload is not None:
            files.abort_upload(context.transactions, upload)
        return result

    def _predict(self, record: records.File) -> Attachment:
        if not self._context.source.has_file(record):
            return Attachment(None, skip=Skip.FILE_UNAVAILABLE)
        if record.type in FILE_TYPES and record.type not in self._context.config.files.types:
            return Attachment(None, skip=Skip.FILE_REFUSED)
        return Attachment(File("", "", "", max(0, record.bytes or 0)))

    def _copy_content(self, record: records.File, upload: Upload) -> File:
        context, allowed = self._context, self._context.config.files.with_other_types()
        mime = without_generic_type(record.type)
        incoming = IncomingFile(mime, record.name, allowed, self._max_bytes)
        for number, chunk in enumerate(self._read(record, incoming)):
            with context.turn():
                files.add_chunk(context.transactions, upload, number, chunk, self._limits)
        if (file_type := incoming.file_type) is None or not incoming.output_bytes:
            raise Refused(ErrorCode.FILE_TYPE)
        name = safe_file_name(context.transactions.mask(record.name), file_type)
        file_id = record.id if self._may_keep_id(record) else upload.id
        self._unsent_ids.add(file_id)
        return File(file_id, name, file_type.mime, incoming.output_bytes)

    def _read(self, record: records.File, incoming: IncomingFile) -> Iterator[bytes]:
        content = self._context.source.open_file(record, self._max_bytes)
        try:
            for data in content:
                yield from incoming.feed(data)
        finally:
            if isinstance(content, Generator):
                content.close()
        yield from incoming.finish()

    def _may_keep_id(self, record: records.File) -> bool:
        if not (self._context.source.is_archive and _FILE_ID.fullmatch(record.id)):
            return False
        stored = FileTable.select().where(FileTable.key == record.id)
        return record.id not in self._unsent_ids and not stored.exists(self._context.database)

    def _as_deleted(self, record: records.File) -> File | None:
        """Keep a message as retention left it: it names a file that no longer exists."""
        file_type = FILE_TYPES.get(record.type, OTHER_TYPE)
        if file_type.mime != record.type or not self._may_keep_id(record):
            return None
        name = safe_file_name(self._context.transactions.mask(record.name), file_type)
        return File(record.id, name, record.type, max(0, record.bytes or 0))
