"""Submits e-mails through Microsoft Graph, as MIME, which preserves the headers of a thread.

A request is limited to 4 MB, so a large e-mail becomes a draft that gets its files one by one.
Refusals are translated to SMTP replies, which the gateway interprets.
"""

import asyncio
import base64
import email.policy
import email.utils
import logging
from collections.abc import Awaitable, Callable, Sequence
from http import HTTPStatus
from typing import NamedTuple
from urllib.parse import quote

import msgspec

from zmqchat.outbound.http import CheckedHttpClient, HttpFailure, HttpResponse
from zmqchat.outbound.mail.oauth import MAX_ERROR_CHARS, AccessTokens, CredentialsError
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail
from zmqchat.outbound.mail.submission import BeforeCommit, Step, Submission
from zmqchat.outbound.results import SendResult
from zmqchat.protocol.names import one_line
from zmqchat.settings.mail_accounts import MailAccount

log = logging.getLogger(__name__)

MAX_MIME_BYTES = 2_000_000  # Base64 adds a third, and failures are reported from 2.2 MB on
MIN_UPLOAD_BYTES = 3_000_000  # smaller files cannot use an upload session
UPLOAD_CHUNK_BYTES = 3 * 2**20
MAX_RESPONSE_BYTES = 8 * 2**20  # Graph repeats a draft's text, and a small file's content
REQUEST_TIMEOUT_S = 120.0

_POLICY = email.policy.SMTP.clone(refold_source="none")
_TEMPORARY = (HTTPStatus.REQUEST_TIMEOUT, HTTPStatus.CONFLICT, HTTPStatus.TOO_MANY_REQUESTS)
_NO_ACCESS = (HTTPStatus.FORBIDDEN, HTTPStatus.NOT_FOUND)


class _GraphCause(msgspec.Struct, frozen=True):
    code: str = ""
    message: str = ""


class _GraphReply(msgspec.Struct, rename="camel"):
    id: str = ""
    upload_url: str = ""
    error: _GraphCause = _GraphCause()


class _GraphError(Exception):
    """A response other than the documented one."""

    def __init__(self, response: HttpResponse) -> None:
        cause = _decode(response).error
        super().__init__(f"Microsoft Graph returned {response.status} {cause.code} {cause.message}")
        self.status, self.code = response.status, cause.code
        self.retry_after_s = response.retry_after_s

    @property
    def is_refusal(self) -> bool:
        """Whether Graph has certainly not acted on the request."""
        is_busy = self.status == HTTPStatus.SERVICE_UNAVAILABLE and self.retry_after_s is not None
        return is_busy or 300 <= self.status < 500


class _DraftFile(NamedTuple):
    name: str
    type: str
    content: memoryview


class GraphSender:
    """Makes one attempt to send one e-mail. Its methods are like those of `MailServer`."""

    def __init__(self, account: MailAccount, tokens: AccessTokens) -> None:
        self._account = account
        self._tokens = tokens
        self._origin = tokens.config.mail.graph_url
        self._uses_draft = self._may_be_sent = False
        self._before_commit: BeforeCommit | None = None

    async def probe(self, deadline: float) -> SendResult:
        """Graph cannot check the permission to send without sending."""
        try:
            async with asyncio.timeout_at(deadline):
                await self._tokens.get(self._account, for_graph=True)
                async with self._open_client(self._origin) as client:
                    return await client.probe(self._origin)
        except (CredentialsError, TimeoutError) as error:
            return self._describe_failure(error).result

    async def submit(
        self,
        to: str,
        build: Callable[[], Awaitable[OutgoingMail]],
        deadline: float | None,
        copies: Sequence[str],
        before_commit: BeforeCommit | None = None,
    ) -> Submission:
        self._before_commit = before_commit
        try:
            async with asyncio.timeout_at(deadline):
                await self._tokens.get(self._account, for_graph=True)
                mime, files = await asyncio.to_thread(_prepare, await build(), [to, *copies])
                await (self._send_draft(mime, files) if files else self._send_mime(mime))
        except _GraphError as error:
            step, status, prefix = self._to_smtp(error, has_copies=bool(copies))
            words = prefix + one_line(str(error).replace(to, "the recipient"))[:MAX_ERROR_CHARS]
            reply = SendResult(False, status, words, retry_after_s=error.retry_after_s)
            return Submission(step, reply, is_cut_off=self._may_be_sent)
        except (OSError, HttpFailure) as error:
            return self._describe_failure(error)
        return Submission(Step.DATA, SendResult(True, 250, "accepted by Microsoft Graph"))

    async def _send_mime(self, mime: bytes) -> None:
        mailbox = self._account.config
        owner = "me" if mailbox.is_personal else f"users/{quote(mailbox.login, safe='@')}"
        await self._send(f"{owner}/sendMail", mime)

    async def _send_draft(self, mime: bytes, files: Sequence[_DraftFile]) -> None:
        """Use the mailbox of the user who signed in: Graph refuses uploads to a shared one."""
        self._uses_draft = True
        response = await self._call("me/messages", mime)
        if not (draft_id := _decode(response).id):
            raise _GraphError(response)
        draft = f"me/messages/{quote(draft_id, safe='')}"
        try:
            for file in files:
                await self._attach(draft, file)
            await self._send(f"{draft}/send", b"")
        except Exception:
            if not self._may_be_sent:
                await self._discard(draft)
            raise

    async def _discard(self, draft: str) -> None:
        try:
            await self._call(draft, b"", "DELETE")
        except (_GraphError, OSError, HttpFailure) as error:
            name, cause = self._account.config.id, one_line(str(error))[:MAX_ERROR_CHARS]
            log.warning("mailbox %s: cannot delete an unsent draft, leaving it: %s", name, cause)

    async def _attach(self, draft: str, file: _DraftFile) -> None:
        fields = {"name": file.name, "contentType": file.type}
        if (size := len(file.content)) >= MIN_UPLOAD_BYTES:
            item = {"AttachmentItem": {**fields, "attachmentType": "file", "size": size}}
            try:
                session = await self._call(f"{draft}/attachments/createUploadSession", item)
            except _GraphError as error:  # the documented "3 MB" may mean MiB
                if error.code != "ErrorAttachmentSizeShouldNotBeLessThanMinimumSize":
                    raise
            else:
                await self._upload(session, file.content)
                return
        content = {"@odata.type": "#microsoft.graph.fileAttachment", "contentBytes": file.content}
        await self._call(f"{draft}/attachments", {**content, **fields})

    async def _upload(self, session: HttpResponse, content: memoryview) -> None:
        """The session's URL is on another host, and contains its own token."""
        url, response = _decode(session).upload_url, session
        if not url.startswith(("https://", f"{self._origin}/")):
            raise _GraphError(session)
        for start in range(0, len(content), UPLOAD_CHUNK_BYTES):
            chunk = bytes(content[start : start + UPLOAD_CHUNK_BYTES])
            span = f"bytes {start}-{start + len(chunk) - 1}/{len(content)}"
            headers = {"Content-Type": "application/octet-stream", "Content-Range": span}
            response = await self._request("PUT", url, chunk, headers)
        if response.status != HTTPStatus.CREATED:  # the file is incomplete
            raise _GraphError(response)

    async def _send(self, path: str, body: bytes) -> None:
        """Make the only request after which the e-mail may arrive."""
        if self._before_commit is not None:
            await self._before_commit()
        self._may_be_sent = True
        try:
            response = await self._call(path, body)
        except _GraphError as error:
            self._may_be_sent = not error.is_refusal
            raise
        except (HttpFailure, CredentialsError) as error:
            self._may_be_sent = isinstance(error, HttpFailure) and error.has_left
            raise
        if response.status != HTTPStatus.ACCEPTED:
            raise _GraphError(response)

    async def _call(self, path: str, content: object, method: str = "POST") -> HttpResponse:
        """Send bytes as MIME, and anything else as JSON."""
        body = content if isinstance(content, bytes) else msgspec.json.encode(content)
        headers = {
            "Authorization": f"Bearer {await self._tokens.get(self._account, for_graph=True)}",
            "Content-Type": "text/plain" if body and body is content else "application/json",
        }
        return await self._request(method, f"{self._origin}/v1.0/{path}", body, headers)

    async def _request(
        self, method: str, url: str, body: bytes, headers: dict[str, str]
    ) -> HttpResponse:
        async with self._open_client(url) as client:
            response = await client.fetch(
                url,
                method=method,
                body=body,
                headers=headers,
                max_bytes=MAX_RESPONSE_BYTES,
                timeout_s=REQUEST_TIMEOUT_S,
            )
        if response.status == HTTPStatus.UNAUTHORIZED:
            self._tokens.forget(self._account.config.id)
        if response.status >= HTTPStatus.MULTIPLE_CHOICES:
            raise _GraphError(response)
        return response

    def _open_client(self, url: str) -> CheckedHttpClient:
        internal = f"{url}/".startswith(f"{self._origin}/")  # only nodes.yaml can set that host
        proxy = self._tokens.config.outgoing_proxy
        return CheckedHttpClient(internal=internal, proxy=proxy)

    def _to_smtp(self, error: _GraphError, *, has_copies: bool) -> tuple[Step, int, str]:
        """Return the step, the reply code and the status code (RFC 3463) of a similar refusal."""
        if error.status in _TEMPORARY or not 400 <= error.status < 500:
            return Step.DATA, 421, ""
        if error.status == HTTPStatus.REQUEST_ENTITY_TOO_LARGE or "SizeExceeded" in error.code:
            return Step.DATA, 552, "5.3.4 "
        if error.code == "ErrorInvalidRecipients" and not has_copies:
            return Step.RECIPIENT, 553, "5.1.3 "
        # A refused draft or alias must not hold up the other e-mails.
        is_general = not self._uses_draft and error.code != "ErrorSendAsDenied"
        if error.status == HTTPStatus.UNAUTHORIZED or (error.status in _NO_ACCESS and is_general):
            return Step.LOGIN, 535, ""
        is_draft_denied = self._uses_draft and error.status in _NO_ACCESS
        return Step.DATA, 554, "5.6.1 " if is_draft_denied else ""  # it cannot take large files

    def _describe_failure(self, error: Exception) -> Submission:
        words = str(error) or "timeout while waiting for Microsoft Graph"
        result = SendResult(False, None, words, unreachable=not self._may_be_sent)
        step = Step.DATA if self._may_be_sent else Step.LOGIN
        return Submission(step, result, is_unconfirmed=self._may_be_sent)


def _decode(response: HttpResponse) -> _GraphReply:
    try:
        return msgspec.json.decode(response.body, type=_GraphReply)
    except msgspec.DecodeError, ValueError, RecursionError:
        return _GraphReply()


def _prepare(mail: OutgoingMail, recipients: Sequence[str]) -> tuple[bytes, list[_DraftFile]]:
    """Return an e-mail in Base64, and the files that were taken out of it.

    Graph has no envelope, so recipients that no header names are added as Bcc.
    """
    head = email.message_from_bytes(mail.text[: mail.text.find(b"\r\n\r\n")])
    fields = [one_line(str(one)) for name in ("To", "Cc") for one in head.get_all(name, [])]
    named = {address for _, address in email.utils.getaddresses(fields)}
    files = []
    if mail.files and mail.size > MAX_MIME_BYTES:
        draft = email.message_from_bytes(mail.text, policy=_POLICY)
        body, *attachments = draft.iter_parts()
        for part, content in zip(attachments, mail.files, strict=True):
            files.append(_DraftFile(part.get_filename("file"), part.get_content_type(), content))
        draft.set_payload([body])
        raw = draft.as_bytes()
    else:
        raw = b"".join(mail.pieces())
    if blind := ",\r\n ".join(one for one in recipients if one not in named):
        raw = f"Bcc: {blind}\r\n".encode() + raw
    return base64.b64encode(raw), files
