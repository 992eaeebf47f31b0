"""REST API for exports: one conversation, or all data."""

from collections.abc import Collection
from typing import Literal, override
from zoneinfo import ZoneInfo

from zmqchat.config.opening_hours import is_zone
from zmqchat.errors import InvalidField
from zmqchat.features.export import transcripts
from zmqchat.features.export.archive import AUDIT_ACTION, ArchiveWriter
from zmqchat.features.export.document import TranscriptDocument
from zmqchat.features.export.stream import TranscriptStream
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.db import audit_log
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.declarations import FeatureData
from zmqchat.web.api.attachment import AttachmentHandler
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.cancelling import CancellingHandler
from zmqchat.web.rest.operations import operation

_MEDIA_TYPES = {"txt": "text/plain", "html": "text/html", "json": "application/json"}


class TranscriptHandler(AttachmentHandler, CancellingHandler):
    """A conversation as a file."""

    @override
    @operation(
        "/api/conversations/{user}/transcript",
        Right.AGENT,
        "Download a conversation as a file",
        query={
            "format": Literal["txt", "html", "json"],
            "internal": Literal["false", "true"],
            "zone": str,
            "language": str,
        },
        response=bytes,
        scope=Scope.READ,
    )
    async def get(self, user: str) -> None:
        """See [the parameters and formats](../owners/export.md#one-conversation)."""
        conversation, services = await self.checked_conversation(user), self.services
        extension, zone = self._choice_argument("format", _MEDIA_TYPES), self._zone_argument()
        internal = self._choice_argument("internal", ("false", "true")) == "true"
        reading = services.store.exports.read(
            transcripts.read, conversation, services.clock.now_ms(), internal=internal
        )
        transcript, last_seq = await self.while_connected(reading)
        language, config = self.get_query_argument("language", ""), services.config
        teams = services.settings.team_names
        document = TranscriptDocument(transcript, language, zone, teams, config.phrases)
        stream = TranscriptStream(services.store, transcript, last_seq)
        name = f"conversation{'-internal' if internal else ''}.{extension}"
        await self.log_read(ReadKind.EXPORTED, conversation, name)
        self.set_attachment(name, f"{_MEDIA_TYPES[extension]}; charset=utf-8")
        if self.request.method == "HEAD":
            return
        render = stream.text if extension == "txt" else stream.html
        with self.streaming():
            async for chunk in stream.json() if extension == "json" else render(document):
                await self.send(chunk)

    def _choice_argument(self, name: str, choices: Collection[str]) -> str:
        """Return a query argument; the first choice is the default."""
        value = self.get_query_argument(name, next(iter(choices)))
        if value not in choices:
            raise InvalidField(name, f"expected {' or '.join(choices)}, got {value[:20]!r}")
        return value

    def _zone_argument(self) -> ZoneInfo:
        name = self.get_query_argument("zone", "UTC")
        if not is_zone(name):
            text = f"expected a time zone such as Europe/Zurich, got {name[:64]!r}"
            raise InvalidField("zone", text)
        return ZoneInfo(name)


class ExportHandler(AttachmentHandler):
    """All data as an archive."""

    @override
    @operation(
        "/api/export",
        Right.ADMIN,
        "Download all data as a ZIP archive",
        response=bytes,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def get(self) -> None:
        """See [the format](../owners/export.md#all-data). The audit log records the export."""
        store, now_ms = self.services.store, self.services.clock.now_ms()
        name = f"zmqchat-export-{iso_time(now_ms)[:10]}.zip"
        self.set_attachment(name, "application/zip")
        if self.request.method == "HEAD":
            return
        await store.write(audit_log.record, AuditEntry(AUDIT_ACTION, self.caller.user))
        await self.log_read(ReadKind.EXPORTED, detail=name)
        writer = ArchiveWriter(store.open_files(store.exports), self.send, now_ms)
        with self.streaming():
            await writer.write(self.services.component(FeatureData), self.services.settings.merged)
