"""REST API for closing duplicates, and for case entries that point to another conversation."""

from typing import override

import msgspec

from zmqchat.errors import NotApplicable
from zmqchat.features.persons import graph
from zmqchat.protocol.cases import ReferenceReason
from zmqchat.protocol.client_events import Message, Number
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.cases import cases, duplicates, references, repeats
from zmqchat.store.cases.case_events import Close
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels import addresses
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import conversations
from zmqchat.web.api.desk import CaseResult, RepeatableRequest, ZonedTime, to_ms
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation

MAX_MESSAGES = 20  # of one duplicate
MAX_TOTAL_CHARS = 1_000_000  # beyond this, older duplicates are listed without their messages


class DuplicateRequest(RepeatableRequest, rename="camel"):
    """Closes a conversation as a duplicate."""

    of: str  # the conversation that stays open
    seq: Number | None = None
    seen_time: ZonedTime | None = None


class CaseReference(msgspec.Struct, rename="camel", omit_defaults=True):
    """The conversation that a case entry points to."""

    entry: int
    reason: str
    conversation: str
    display_name: str
    subject: str
    messages: list[Message]  # the unanswered ones of a duplicate
    forwarded_seq: int = 0  # with `forwarded`: a message of that e-mail


class DuplicateHandler(ApiHandler):
    """Duplicates."""

    @override
    @operation(
        "/api/conversations/{user}/duplicate",
        Right.AGENT,
        "Close a conversation as a duplicate of another one",
        request=DuplicateRequest,
        response=CaseResult,
        scope=Scope.ORGANISE,
    )
    async def post(self, user: str) -> None:
        """Both must be open, and belong to one contact or to linked conversations.

        If the duplicate is unanswered, the other conversation waits from the earlier of both times.
        The other fields work as for `done`. The action `reopen` undoes it.
        """
        name, body = await self.checked_conversation(user), self.parse_body(DuplicateRequest)
        target = await self.checked_conversation(body.of)
        store, chat = self.services.store, self.services.chat
        if not await store.read(graph.is_same_person, name, target):
            raise NotApplicable(
                "other_person", "of: expected a conversation of the same person", field="of"
            )
        by = Author(self.caller.user, self.caller.display_name)
        restricted = self.services.teams.restricted
        action = body.make_repeatable(Close(by, body.seq or 0, seen_at=to_ms(body.seen_time)))
        try:
            updates = await store.write(
                duplicates.close, name, target, action, self.viewer, has_restricted_teams=restricted
            )
        except repeats.AlreadyApplied as repeat:
            self.respond(CaseResult(repeat.case, repeat.entry))
            return
        chat.cases.publish_all(updates)
        self.respond(CaseResult(*cases.with_entry(updates[0][1])))


class CaseReferencesHandler(ApiHandler):
    """Case entries that point to another conversation."""

    @override
    @operation(
        "/api/conversations/{user}/references",
        Right.AGENT,
        "List the conversations that the entries of a case point to",
        response=list[CaseReference],
        scope=Scope.READ,
    )
    async def get(self, user: str) -> None:
        """The newest 50, without those that the caller may not see, or that were erased.

        A duplicate has up to 20 unanswered `messages`. Its own duplicates have the same `entry`.
        """
        name = await self.checked_conversation(user)
        found = await self.services.store.read(list_references, name, self.viewer)
        for other in sorted({one.conversation for one in found if one.messages}):
            await self.log_read(ReadKind.OPENED, other)
        await self.respond_large(found)


def list_references(database: Database, customer: str, viewer: Viewer) -> list[CaseReference]:
    pointers = references.list_visible(database, customer, viewer)
    names = accounts.display_names(database, {one.other for one in pointers})
    found, room = [], MAX_TOTAL_CHARS
    for entry, reason, other, first_seq, last_seq in reversed(pointers):
        messages = []
        if reason == ReferenceReason.HAS_DUPLICATE and first_seq and room > 0:
            page = conversations.read_page(database, other, after=first_seq - 1, limit=MAX_MESSAGES)
            messages = [one for one in page.messages if one.seq <= last_seq and one.sender == other]
            room -= sum(len(one.msg) for one in messages)
        address = addresses.find_by_customer(database, other)
        subject = address.subject if address else ""
        seq = first_seq if reason == ReferenceReason.FORWARDED else 0
        found.append(
            CaseReference(entry, reason, other, names.get(other, other), subject, messages, seq)
        )
    return found[::-1]
