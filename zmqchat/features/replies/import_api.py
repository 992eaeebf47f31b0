"""REST API for importing replies from a CSV file."""

from typing import Literal, override

from tornado.web import stream_request_body

from zmqchat.features.replies.api import get_author
from zmqchat.features.replies.csv_file import MAX_CSV_BYTES, too_large_error
from zmqchat.features.replies.csv_import import CsvOptions, CsvReport, import_csv
from zmqchat.protocol.scopes import Scope
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation
from zmqchat.web.server.http import STREAMED, content_length, limit_body


@stream_request_body
class ReplyImportHandler(ApiHandler):
    """Checks the caller before it accepts the file."""

    @override
    async def prepare(self) -> None:
        self._data = bytearray()
        if self.request.method == "POST":
            limit_body(self, 2 * MAX_CSV_BYTES)  # a rejected body is read up to here
        await super().prepare()
        if content_length(self.request.headers) > 2 * MAX_CSV_BYTES:
            raise too_large_error()

    @override
    def data_received(self, chunk: bytes) -> None:
        self._data += chunk

    @override
    @operation(
        "/api/replies/import",
        Right.LEAD,
        "Import replies and articles from a CSV file",
        request=bytes,
        query={"dryRun": Literal[0, 1], "publish": Literal[0, 1], "language": str, "encoding": str},
        response=CsvReport,
        scope=Scope.ADMIN,
        max_body=STREAMED,
    )
    async def post(self) -> None:
        """The body is the file, of at most 4 MiB. Replies with the same name are updated.

        Nothing is stored with `dryRun=1`, or if the response lists `problems`. `language` applies
        to texts for which the file names none; the default is `en`. `publish=1` publishes all
        rows with a text, unless the file uses the column `public`.
        """
        options = CsvOptions(
            sites=[site.name for site in self.services.config.auth.sites],
            language=self.get_query_argument("language", "") or "en",
            encoding=self.get_query_argument("encoding", None),
            dry_run=bool(self.int_argument("dryRun")),
            publish=bool(self.int_argument("publish")),
        )
        data, author = bytes(self._data), get_author(self)
        self.respond(await self.services.store.write(import_csv, data, options, author))
