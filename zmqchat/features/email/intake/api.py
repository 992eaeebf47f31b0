"""REST API for the mails of a conversation."""

import asyncio
import contextlib
from typing import Any, override

from zmqchat.chat.sessions.permissions import check_scope
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.intake import originals, queries
from zmqchat.features.email.intake.excerpt import Excerpt, Picture
from zmqchat.features.email.intake.intake import Intake
from zmqchat.features.email.intake.records import MailText, ReceivedMail
from zmqchat.protocol.client_events import MAX_NUMBER
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.read_order import Urgency
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages.file_reader import FileReader
from zmqchat.store.messages.files import CHUNK_BYTES, MovedChunk
from zmqchat.web.api.attachment import AttachmentHandler
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.conversation import ConversationHandler
from zmqchat.web.rest.operations import ROW_ID, bounded_int, operation

# The document keeps its origin, so that the desk can measure and print it. Never allow scripts.
DOCUMENT_CSP = (
    "default-src 'none'; img-src data:; style-src 'unsafe-inline'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'self'; "
    "sandbox allow-same-origin allow-modals allow-popups allow-popups-to-escape-sandbox"
)


class DocumentLock(asyncio.Lock):
    """A node cleans one original at a time, which limits its memory and the delay of new mail."""

    def __init__(self) -> None:
        super().__init__()
        self.waiting = asyncio.Lock()  # held instead while a text waits for the bucket or memory


class StoredMailHandler(AttachmentHandler):
    """Reads a mail, and sends its original."""

    async def read_mail(self, mail_id: str, where: Any) -> queries.StoredMail:
        return await self.services.store.read(queries.get, int(mail_id), where)

    async def send_original(self, mail: queries.StoredMail, conversation: str | None) -> None:
        if not mail.has_original:
            raise Refused(ErrorCode.NOT_FOUND, "the original is not stored")
        if mail.envelope.problem is not None:  # it may still have valid sign-in links
            if not self.caller.is_admin:
                text = "only admins can download a mail that was not read"
                raise Refused(ErrorCode.FORBIDDEN, text)
            check_scope(self.caller, Scope.ADMIN)
        name, size = f"mail-{mail.row.id}.eml", mail.envelope.original_bytes
        async for _ in originals.read(self.services.store.open_files(), mail.row, size):
            pass  # if one of its files is lost, refuse before the response has begun
        await self.log_read(ReadKind.EXPORTED, conversation, name)
        self.set_attachment(name, "message/rfc822")
        with self.streaming():
            async for chunk in originals.read(self.services.store.open_files(), mail.row, size):
                await self.send(chunk)


class ReceivedMailsHandler(ConversationHandler[list[ReceivedMail]]):
    """The headers of a conversation's mails."""

    @override
    def read_data(self, database: Database, name: str, _viewer: Viewer) -> list[ReceivedMail]:
        return queries.list_page(database, name, self.int_argument("before"))

    @override
    @operation(
        "/api/conversations/{user}/mails",
        Right.AGENT,
        "List the e-mails that a conversation has received",
        query={"before": bounded_int(MAX_NUMBER)},
        response=list[ReceivedMail],
        accounts_only=True,
        scope=Scope.READ,
        urgency=Urgency.ACTION,
    )
    async def get(self, user: str) -> None:
        """Returns the newest 100 that start before the seq `before`, oldest first.

        `to` and `cc` leave out your own addresses.
        """
        mails = await self.read_conversation(user)
        await self.log_read(ReadKind.OPENED, user)
        await self.respond_large(mails)


class MailTextHandler(StoredMailHandler):
    """The text of one mail."""

    @override
    @operation(
        "/api/conversations/{user}/mails/{mail}",
        Right.AGENT,
        "Get the complete text of an e-mail",
        response=MailText,
        accounts_only=True,
        scope=Scope.READ,
        params={"mail": ROW_ID},
        urgency=Urgency.ACTION,
    )
    async def get(self, user: str, mail_id: str) -> None:
        name = await self.checked_conversation(user)
        mail = await self.read_mail(mail_id, queries.in_conversation(name))
        await self.log_read(ReadKind.OPENED, name)
        await self.respond_large(mail.text)


class MailDocumentHandler(StoredMailHandler):
    """The HTML of one mail."""

    @override
    @operation(
        "/api/conversations/{user}/mails/{mail}/html",
        Right.AGENT,
        "Get the cleaned HTML of an e-mail",
        response=bytes,
        accounts_only=True,
        scope=Scope.READ,
        params={"mail": ROW_ID},
        urgency=Urgency.ACTION,
    )
    async def get(self, user: str, mail_id: str) -> None:
        """A page without scripts, forms or remote content.

        It is empty if the mail has no HTML or no stored original, or exceeds a limit.
        """
        name = await self.checked_conversation(user)
        mail = await self.read_mail(mail_id, queries.in_conversation(name))
        await self.log_read(ReadKind.OPENED, name)
        is_readable = mail.has_original and mail.envelope.problem is None
        excerpt = Excerpt(mail.row, mail.envelope.original_bytes)
        reader = self.services.store.open_files()
        document = await self._make_document(excerpt, mail.mailbox) if is_readable else b""
        pieces = await asyncio.to_thread(excerpt.place_pictures, document)
        del document
        for picture in (piece for piece in pieces if isinstance(piece, Picture)):
            async for _ in excerpt.read_picture(reader, picture):
                pass  # if it is lost, refuse before the response has begun
        self.set_header("Content-Type", "text/html; charset=utf-8")
        self.set_header("Content-Security-Policy", DOCUMENT_CSP)
        self.set_header("Cache-Control", "no-store, no-transform")
        self.set_header("X-DNS-Prefetch-Control", "off")
        with self.streaming():
            for piece in pieces:
                if isinstance(piece, Picture):
                    async for data in excerpt.read_picture(reader, piece):
                        await self.send(data)
                else:
                    for start in range(0, len(piece), CHUNK_BYTES):
                        await self.send(piece[start : start + CHUNK_BYTES])

    async def _make_document(self, excerpt: Excerpt, mailbox_id: str) -> bytes:
        store, lock = self.services.store, self.services.component(DocumentLock)
        budget = store.file_budget
        with contextlib.suppress(_NeedsBucketError):
            async with lock:
                raw = await excerpt.read(FileReader(store.read, _refuse))
                if budget.has_room(len(raw)):
                    async with budget.reserve(len(raw)):
                        return await self._clean(raw, mailbox_id)
                del raw
        async with lock.waiting:
            raw = await excerpt.read(store.open_files())
            async with budget.reserve(len(raw)), lock:
                return await self._clean(raw, mailbox_id)

    async def _clean(self, raw: bytes, mailbox_id: str) -> bytes:
        if not raw:
            return b""
        intake = self.services.component(Intake)
        parser, language = intake.parser, intake.get_language(mailbox_id)
        mask_cards = self.services.store.transactions.masks_card_numbers
        try:
            return await parser.make_document(raw, mask_cards=mask_cards, language=language) or b""
        except OSError as error:
            raise Refused(ErrorCode.UNAVAILABLE) from error


class _NeedsBucketError(Exception):
    """The text of an original refers to a moved file."""


async def _refuse(_: MovedChunk) -> bytes:
    raise _NeedsBucketError


class MailOriginalHandler(StoredMailHandler):
    """The original of one mail."""

    @override
    @operation(
        "/api/conversations/{user}/mails/{mail}/original",
        Right.AGENT,
        "Download the original of an e-mail",
        response=bytes,
        accounts_only=True,
        scope=Scope.READ,
        params={"mail": ROW_ID},
    )
    async def get(self, user: str, mail_id: str) -> None:
        """It is rebuilt without sign-in links. A mail with a `problem` is only for admins."""
        name = await self.checked_conversation(user)
        await self.send_original(await self.read_mail(mail_id, queries.in_conversation(name)), name)
