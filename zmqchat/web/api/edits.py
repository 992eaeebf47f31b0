"""REST API for editing and withdrawing messages."""

from typing import Literal, override

import msgspec

from zmqchat.chat.sessions.permissions import field_denied_error
from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.protocol.client_events import MAX_NUMBER, EarlierText, Message
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.messages import earlier_texts
from zmqchat.web.api.messages import SenderHandler
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import MAX_DIGITS, ApiHandler
from zmqchat.web.rest.inapplicable import require_for
from zmqchat.web.rest.operations import DIGITS, Only, operation
from zmqchat.web.server.http import MAX_MESSAGE_BODY_BYTES


class MessageChange(msgspec.Struct):
    """The body of a request to edit or withdraw a message."""

    act: Literal["edit", "withdraw"]
    msg: str | None = None  # the new text
    formatted: bool | None = None  # unchanged by default
    sender: str | None = None  # only for open mode
    if_version: int | None = msgspec.field(default=None, name="ifVersion")  # only for an edit


class MessageChangeHandler(SenderHandler):
    """Changes to a sent message."""

    returned_type = Message

    @override
    @operation(
        "/api/conversations/{user}/messages/{seq}",
        Right.SIGNED_IN,
        "Edit or withdraw the caller's own message",
        only=Only.OWNER_OR_AGENT,
        request=MessageChange,
        response=Message,
        for_sites=True,
        scope=Scope.SEND,
        params={"seq": DIGITS},
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self, user: str, seq: str) -> None:
        """The time limit is 15 minutes; see [the protocol](protocol.md#edit-or-withdraw).

        An edit is refused with the reason `edited` if `ifVersion` is not the message's `version`
        (0 if it has none), unless the message already has that text.
        """
        conversation = await self.checked_conversation(user)
        body = self.parse_body(MessageChange)
        author = self.sender_identity(body.sender)
        is_edit = body.act == "edit"
        require_for(is_edit, "with `edit`", msg=body.msg, formatted=body.formatted)
        if self.has_api_token:  # pages send it with every change
            require_for(is_edit, "with `edit`", ifVersion=body.if_version)
        text = self._checked_text(body.msg) if is_edit else None
        if body.formatted and not author.is_agent:
            raise field_denied_error("formatted")
        edits = self.services.chat.edits
        self.respond(
            await edits.change(
                author,
                conversation,
                _parse_seq(seq),
                text,
                formatted=body.formatted,
                version=body.if_version,
            )
        )

    def _checked_text(self, text: str | None) -> str:
        if text is None:
            raise Refused(ErrorCode.BAD_EVENT, "an edit requires `msg`")
        limiter = self.services.limiter
        size, limit = len(text.encode()), limiter.limits.message_bytes
        if size > limit:
            limiter.rejection_counts["message_bytes"] += 1
            raise Refused(ErrorCode.MESSAGE_TOO_LARGE, f"{size} bytes; the limit is {limit}")
        return text


class EarlierTextsHandler(ApiHandler):
    """The edit history of a message."""

    @override
    @operation(
        "/api/conversations/{user}/messages/{seq}/versions",
        Right.AGENT,
        "List the earlier texts of a message, oldest first",
        response=list[EarlierText],
        scope=Scope.READ,
        params={"seq": DIGITS},
    )
    async def get(self, user: str, seq: str) -> None:
        conversation, store = await self.checked_conversation(user), self.services.store
        texts = await store.read(earlier_texts.read_by_seq, conversation, _parse_seq(seq))
        await self.log_read(ReadKind.OPENED, conversation)
        await self.respond_large(texts)


def _parse_seq(digits: str) -> int:
    if len(digits) > MAX_DIGITS or int(digits) > MAX_NUMBER:
        raise InvalidField("seq", f"expected at most {MAX_NUMBER}")
    return int(digits)
