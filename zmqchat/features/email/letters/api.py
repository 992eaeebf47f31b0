"""REST API for an answer, a new e-mail or a forward."""

from typing import override

from zmqchat import timeouts
from zmqchat.chat.sessions.permissions import Identity, check_read_scope
from zmqchat.errors import InvalidField
from zmqchat.features.email.letters import holding
from zmqchat.features.email.letters.checking import LetterCheck, NewLetter
from zmqchat.features.email.letters.sender import Letters
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.scopes import Scope
from zmqchat.protocol.server_events import Receipt
from zmqchat.store.messages.scheduled import Schedule
from zmqchat.web.api import messages
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.inapplicable import require_for
from zmqchat.web.rest.operations import operation
from zmqchat.web.rest.services import Services
from zmqchat.web.server.http import MAX_LETTER_BODY_BYTES

UNDO_MS = int(timeouts.scaled(10) * 1000)


class LettersHandler(messages.SenderHandler):
    """Checks a letter, and schedules it."""

    @override
    @operation(
        "/api/letters",
        Right.AGENT,
        "Write an e-mail",
        request=NewLetter,
        response=Receipt,
        scope=Scope.SEND,
        max_body=MAX_LETTER_BODY_BYTES,
    )
    async def post(self) -> None:
        """It is a scheduled message for ten seconds, or until `deliverAt`.

        [Letters](outgoing-mail.md#letters) describes files, forwards and Undo.
        """
        services = self.services
        body = self.parse_body(NewLetter)
        identity = self.sender_identity(body.sender)
        _limit_to_own_words(identity, body)
        if self.has_api_token:  # the desk sends all fields of its draft
            _check_applicable(body)
        check = LetterCheck(self, body)
        draft = await check.make_draft(identity)
        if repeated := await services.store.read(holding.find_receipt, draft):
            self.respond(repeated)
            return
        is_immediate = identity.role is Role.BOT and not body.deliver_at
        schedule = None if is_immediate else make_schedule(services, body)
        letter = await check.make_letter(draft)
        if self.has_api_token and body.mailbox not in ("", letter.mailbox):
            raise InvalidField("mailbox", f"expected the conversation's own, {letter.mailbox!r}")
        self.respond(await services.component(Letters).send(draft, letter, schedule))
        services.chat.scheduled.recheck.run_soon()


def _check_applicable(body: NewLetter) -> None:
    is_answer = body.conversation is not None and not body.is_forward
    require_for(
        is_answer,
        "in an answer",
        replyTo=body.reply_to,
        replyRoute=body.reply_route,
        quote=body.quote,
        seq=body.seq,
    )
    require_for(not body.deliver_at, "without `deliverAt`", seq=body.seq)
    require_for(
        body.is_forward,
        "in a forward",
        forwardedText=body.forwarded_text,
        withoutFiles=bool(body.without_files),
    )
    require_for(body.forward is None, "without `forward`", forwardSeq=body.forward_seq)
    require_for(bool(body.deliver_at), "with `deliverAt`", holdIfAnswered=body.hold_if_answered)


def _limit_to_own_words(identity: Identity, body: NewLetter) -> None:
    """Keep a token that cannot read from passing a customer's text on, even in a later reply."""
    used_fields = {
        "cc": bool(body.cc),
        "bcc": bool(body.bcc),
        "quote": bool(body.quote),
        "forward": body.is_forward,
        "replyTo": body.reply_to is not None,
        "replyRoute": body.reply_route is not None,
        "seq": body.seq is not None,
    }
    check_read_scope(identity, used_fields)
    if not identity.has_scope(Scope.READ):
        body.quote = False


def make_schedule(services: Services, body: NewLetter) -> Schedule:
    now_ms = services.clock.now_ms()
    due_at = max(body.deliver_at, now_ms) if body.deliver_at else now_ms + UNDO_MS
    if due_at > now_ms + messages.MAX_DELAY_MS:
        raise InvalidField("deliverAt", "expected a time within a year", reason="time_out_of_range")
    yields = bool(body.deliver_at) and body.hold_if_answered
    return services.chat.scheduled.make_schedule(due_at, hold_if_answered=yields)
