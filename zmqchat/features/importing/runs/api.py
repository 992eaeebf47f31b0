"""REST API for imports."""

from typing import Annotated, override

import msgspec
from msgspec import Meta

from zmqchat.features.importing.runs import state
from zmqchat.features.importing.runs.launcher import ImportLauncher
from zmqchat.features.importing.runs.state import ImportRun
from zmqchat.features.importing.runs.uploads import MAX_UPLOAD_BYTES, PIECE_BYTES, ImportUpload
from zmqchat.features.importing.sources.request import MAX_NAME_CHARS, ImportRequest
from zmqchat.protocol.scopes import Scope
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import HEX_ID, bounded_int, operation
from zmqchat.web.rest.relay import RelayHandler
from zmqchat.web.rest.streamed import BodyLimit, StreamedHandler
from zmqchat.web.server.http import STREAMED


class ImportStatus(msgspec.Struct, rename="camel"):
    """The cluster's latest run, and the uploads."""

    run: ImportRun | None
    uploads: list[ImportUpload]
    max_upload_bytes: int
    piece_bytes: int


class NewImportUpload(msgspec.Struct, forbid_unknown_fields=True):
    """A file's name, and its size in bytes."""

    name: Annotated[str, Meta(min_length=1, max_length=MAX_NAME_CHARS)]
    size: Annotated[int, Meta(ge=0)]


class _LauncherHandler(RelayHandler):
    work = "import_uploads"

    @property
    def launcher(self) -> ImportLauncher:
        return self.services.component(ImportLauncher)


class ImportHandler(_LauncherHandler):
    """The latest run."""

    @override
    @operation(
        "/api/import",
        Right.ADMIN,
        "Get the progress or result of the latest import",
        response=ImportStatus,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def get(self) -> None:
        await self.relay_if_possible()
        store = self.services.store
        run = await store.read(state.read, self.services.clock.now_ms())
        uploads = list(self.launcher.uploads)
        self.respond(ImportStatus(run, uploads, MAX_UPLOAD_BYTES, PIECE_BYTES))

    @override
    @operation(
        "/api/import",
        Right.ADMIN,
        "Start an import or a dry run",
        request=ImportRequest,
        response=ImportRun,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self) -> None:
        """See [Import](../owners/import.md). To continue a run, repeat its request.

        `archive`, `tutorial` and `mbox` need `uploads`. `chatwoot` and `intercom` need
        a `token`, which is never stored. During another run, the error is `setting_conflict`.

        With `site`, a contact of `chatwoot` or `intercom` that has a user id becomes
        [that site's user](../owners/import-services.md#signed-in-users).
        """
        request = self.parse_body(ImportRequest)
        if request.uploads:
            await self.relay_if_possible()  # the files of a dead node are reported as missing
        self.respond(await self.launcher.launch(request, self.caller.user))


class ImportStopHandler(ApiHandler):
    """Stops the run, wherever it was started."""

    @override
    @operation(
        "/api/import/stop",
        Right.ADMIN,
        "Stop the running import",
        response=ImportRun | None,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self) -> None:
        self.respond(await self.services.store.write(state.request_stop))


class ImportClearHandler(_LauncherHandler):
    """Cleans up after a run."""

    @override
    @operation(
        "/api/import/clear",
        Right.ADMIN,
        "Delete the latest import report and the uploads",
        response=None,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self) -> None:
        """The imported data remains."""
        await self.relay_if_possible()
        await self.services.store.write(state.clear)
        await self.launcher.uploads.delete_all()
        self.respond(None)


class ImportUploadsHandler(_LauncherHandler):
    """Creates an upload."""

    @override
    @operation(
        "/api/import/uploads",
        Right.ADMIN,
        "Begin to upload a file for an import",
        request=NewImportUpload,
        response=ImportUpload,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self) -> None:
        """The file is deleted after its import, after a day, or when its node stops."""
        file = self.parse_body(NewImportUpload)
        await self.relay_or_take_over()
        self.respond(await self.launcher.uploads.add(file.name, file.size))


class ImportPieceHandler(StreamedHandler, _LauncherHandler):
    """Receives a file in pieces, so that no request needs a long timeout."""

    async def admit(self) -> BodyLimit:
        return BodyLimit(PIECE_BYTES, self.launcher.held_bytes)

    @override
    @operation(
        "/api/import/uploads/{id}",
        Right.ADMIN,
        "Upload the next piece of a file",
        query={"offset": bounded_int(MAX_UPLOAD_BYTES, minimum=0)},
        request=bytes,
        response=ImportUpload,
        accounts_only=True,
        scope=Scope.ADMIN,
        params={"id": HEX_ID},
        max_body=STREAMED,
    )
    async def post(self, upload_id: str) -> None:
        """The body has at most `pieceBytes` bytes. A repeated piece is ignored."""
        offset = self.int_argument("offset") or 0
        piece = self.take_body()
        await self.relay(piece)
        self.respond(await self.launcher.uploads.write(upload_id, offset, piece))
