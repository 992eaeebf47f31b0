"""REST API for the desk: cases, notes and colleagues. For agents only."""

import contextlib
import datetime
from typing import Annotated, NamedTuple, override

import msgspec

from zmqchat.errors import ErrorCode, NotApplicable, Refused
from zmqchat.protocol.cases import Case, CaseAction, Entry
from zmqchat.protocol.client_events import Number, Role, Send
from zmqchat.protocol.event_decoder import validate_send
from zmqchat.protocol.mentions import MentionReport
from zmqchat.protocol.names import check_name, is_blank
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.cases import case_entries, cases, repeats
from zmqchat.store.cases import case_events as events
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.read_order import Urgency
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import conversations, scheduled_lists
from zmqchat.store.notifications import looking
from zmqchat.store.queue.deadlines import add_deadlines
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.conversation import ConversationHandler
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.inapplicable import require_for
from zmqchat.web.rest.operations import operation
from zmqchat.web.server.http import MAX_MESSAGE_BODY_BYTES

ZonedTime = Annotated[datetime.datetime, msgspec.Meta(tz=True)]


def to_ms(time: datetime.datetime | None) -> int | None:
    return None if time is None else round(time.timestamp() * 1000)


class RepeatableRequest(msgspec.Struct, rename="camel", kw_only=True):
    """The fields that make a case action safe to repeat."""

    client_id: str | None = None
    version: Number | None = None  # of the case that the agent saw

    def make_repeatable[Action: events.Action](self, action: Action) -> Action:
        if self.client_id is not None:
            check_name(self.client_id, "clientId")
        return msgspec.structs.replace(action, request_id=self.client_id, seen_version=self.version)


class CaseActionRequest(RepeatableRequest, rename="camel"):
    """An agent's action on a case."""

    act: CaseAction
    to: str | None = None  # the new assignee
    seen: str | None = None  # the assignee that the agent last saw, to detect conflicts
    seq: Number | None = None  # the newest message that the agent's page shows
    team: str | None = None  # the new team's id; "" removes the case from its team
    msg: str = ""  # a note for the new assignee or the team, or the reminder of a snooze
    notice: str = ""  # for a bot's `wait`: a message to the customer
    until: ZonedTime | None = None
    seen_time: ZonedTime | None = None  # the time of the newest message or edit that the page shows
    thanks: bool = False  # for `done`: the message that reopened the case was only a thank-you
    no_answer_needed: bool = False  # for `done`
    spam: bool = False  # for `block` and `unblock`

    def check_options(self, *, by_bot: bool) -> None:
        act = self.act
        is_handover = by_bot and act is CaseAction.WAIT
        is_give, is_snooze = act is CaseAction.ASSIGN, act is CaseAction.SNOOZE
        require_for(is_give, "with `give`", to=self.to, team=self.team)
        has_note = is_give or is_snooze or is_handover
        require_for(has_note, "with `give`, `snooze` or a bot's `wait`", msg=bool(self.msg))
        require_for(is_handover, "with a bot's `wait`", notice=bool(self.notice))
        require_for(is_snooze, "with `snooze`", until=self.until)
        is_done = act is CaseAction.DONE
        require_for(
            is_done, "with `done`", thanks=self.thanks, noAnswerNeeded=self.no_answer_needed
        )
        is_blocking = act in (CaseAction.BLOCK, CaseAction.UNBLOCK)
        require_for(is_blocking, "with `block` or `unblock`", spam=self.spam)

    def check_guards(self, *, by_bot: bool) -> None:
        """Only for programs: the desk sends everything that it shows with each action."""
        act = self.act
        assigns = act in (CaseAction.TAKE, CaseAction.ASSIGN, CaseAction.UNASSIGN)
        require_for(assigns, "with `take`, `give` or `give_back`", seen=self.seen)
        is_spam = self.spam and act is CaseAction.BLOCK
        ends_wait = is_spam or act in (CaseAction.DONE, CaseAction.SNOOZE)
        condition = "with `done`, `snooze`, or `block` and `spam`"
        require_for(ends_wait, condition, seenTime=self.seen_time)
        require_for(ends_wait or (by_bot and act is CaseAction.WAIT), condition, seq=self.seq)

    def to_event(self, by: Author, mentioned: events.Mentioned) -> events.Action:
        """Return the action, with the fields that apply to it."""
        msg = self.msg.rstrip()
        seq, until_ms, seen_ms = self.seq or 0, to_ms(self.until), to_ms(self.seen_time)
        block = events.BlockSpam(by, seq, seen_ms) if self.spam else events.Block(by)
        return {
            CaseAction.TAKE: events.Take(by, self.seen),
            CaseAction.ASSIGN: events.Give(by, self.to, self.team, self.seen, msg, mentioned),
            CaseAction.UNASSIGN: events.GiveBack(by, self.seen),
            CaseAction.DONE: events.Close(by, seq, self.thanks, seen_ms, self.no_answer_needed),
            CaseAction.REOPEN: events.Reopen(by),
            CaseAction.WAIT: events.MarkUnanswered(by, msg, mentioned, self.seq is not None),
            CaseAction.BLOCK: block,
            CaseAction.UNBLOCK: events.UndoSpam(by) if self.spam else events.Unblock(by),
            CaseAction.URGENT: events.MarkUrgent(by),
            CaseAction.NOT_URGENT: events.MarkNotUrgent(by),
            CaseAction.SNOOZE: events.Snooze(by, until_ms, msg, seq, seen_ms),
            CaseAction.UNSNOOZE: events.Unsnooze(by),
        }[self.act]


class CaseResult(msgspec.Struct, omit_defaults=True):
    """A changed case, with the entry for the change."""

    case: Case
    entry: Entry
    mentions: MentionReport | None = None  # if the entry is a note with mentions


class Note(msgspec.Struct, rename="camel"):
    """An internal note for colleagues."""

    msg: str
    client_id: str | None = None


MAX_REMINDER_CHARS = 2000  # a reminder is part of its conversation's row in the lists


def _check_length(length: int, limit: int, unit: str) -> None:
    if length > limit:
        raise Refused(ErrorCode.MESSAGE_TOO_LARGE, f"{length} {unit}; the limit is {limit}")


class CaseActsHandler(ConversationHandler[None]):
    """Case actions."""

    @override
    @operation(
        "/api/conversations/{user}/case",
        Right.AGENT,
        "Take, assign, snooze, close or reopen a case",
        request=CaseActionRequest,
        response=CaseResult,
        scope=Scope.ORGANISE,
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self, user: str) -> None:
        """`act` is an action of [CASE](protocol.md#14-case), and `to` the new assignee.

        For `take`, `give` and `give_back`, `seen` is the assignee that the caller last saw. If a
        colleague has since taken the case, the request fails with `taken`.

        For `done`, `seq` is the newest message that the caller has seen, by default
        none; if a newer message is awaiting a reply, the request fails with `unread`. So it does
        if the customer edited a message after `seenTime`, the newest `createTime` or `editTime`
        that the caller has seen. `thanks` marks the message that reopened the case as
        [only thanks](../owners/closing.md#thanks). With `noAnswerNeeded`, the statistics do not
        count the wait as unanswered.

        `give` also accepts a `team`, or `""` for none. Without `to`, the case becomes unassigned.
        Its `msg` is a note for colleagues.

        A bot's `take` says that it is working on an answer, and its `wait` is a handover; see
        [Bots](protocol.md#bots). That accepts `msg`, a note for the team, and `notice`, a message
        to the customer, which needs the scope `send`. With `seq`, it fails with `forbidden` if the
        topic is already a person's, or done.

        `snooze` takes the case out of the queue until the customer writes, or until the time in
        `until`, at most a year ahead. Its `msg` is the reminder, and `seq` works as for `done`.
        Without `until`, an unanswered customer is snoozed for 24 hours.

        With `spam`, `block` marks a chat as spam: `seq` and `seenTime` work as for `done`, and no
        rating is asked for. With `spam`, `unblock` undoes that: it reopens the case, and lifts no
        block but the one that `spam` made.

        A repeat with the same `clientId` changes nothing, and returns the current case with the
        first entry. If the caller has lost access, it fails with the reason `already_applied`.
        With `version`, the request fails with the reason `case_changed` if the case was closed or
        acted on after that version. Messages, notes and labels do not count.
        """
        conversation = await self._check_access(user)
        body = self.parse_body(CaseActionRequest)
        by_bot = self.caller.role is Role.BOT
        body.check_options(by_bot=by_bot)
        if self.has_api_token:
            body.check_guards(by_bot=by_bot)
        notice = self._make_notice(conversation, body.notice) if body.notice else None
        if body.team and body.team not in self.services.teams.by_id:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"team: unknown team {body.team[:40]!r}")
        if body.act is CaseAction.SNOOZE:
            _check_length(len(body.msg), MAX_REMINDER_CHARS, "characters")
        else:
            limit = self.services.limiter.limits.message_bytes
            _check_length(len(body.msg.encode()), limit, "bytes")
        bell, note = self.services.chat.bell, "" if body.act is CaseAction.SNOOZE else body.msg
        mentions = await bell.find_mentions(self.caller.user, note)
        by = Author(self.caller.user, self.caller.display_name)
        action = body.make_repeatable(body.to_event(by, mentions.recipients))
        try:
            case, entry = await self.services.chat.cases.act(self.caller, conversation, action)
        except repeats.AlreadyApplied as repeat:
            case = repeat.case
            entry = repeat.entry
        if notice is not None:  # after the handover, so that it promises nothing false
            await self._send_notice(
                msgspec.structs.replace(notice, client_id=f"handover-{entry.id}")
            )
        if body.act is CaseAction.BLOCK:
            self.services.chat.revocation.recheck.run_soon()  # other nodes poll for the block
        case = await self.services.chat.queue.with_deadline(conversation, case)
        self.respond(CaseResult(case, entry, bell.build_mention_report(mentions, case)))

    def _make_notice(self, conversation: str, text: str) -> Send:
        if not self.caller.has_scope(Scope.SEND):
            raise Refused(ErrorCode.FORBIDDEN, "notice: the token lacks the scope `send`")
        self.services.limiter.events.check(self.caller.user, len(text), agent=True)
        send = Send(text, self.caller.user, conversation, interim=True)
        return validate_send(send, self.services.limiter.limits.message_bytes)

    async def _send_notice(self, notice: Send) -> None:
        """A channel that takes no message from a bot must not make the handover look failed."""
        try:
            await self.services.chat.scheduled.send(notice, self.caller)
        except Refused as refused:
            if refused.code is not ErrorCode.FORBIDDEN:
                raise

    async def _check_access(self, user: str) -> str:
        """A handover can end the caller's access, but its repeat must still learn the result."""
        try:
            return await self.checked_conversation(user)
        except Refused as refused:
            if refused.code is ErrorCode.NOT_FOUND and await self._is_repeat(user):
                detail = "clientId: the action was applied, and you no longer have access"
                raise NotApplicable("already_applied", detail, field="clientId") from None
            raise

    async def _is_repeat(self, user: str) -> bool:
        client_id = self.parse_body(RepeatableRequest).client_id
        if client_id is None:
            return False
        store = self.services.store
        return await store.read(repeats.find_entry, user, self.caller.user, client_id) is not None


class _OpenedCase(NamedTuple):
    """What the desk shows between and below the messages."""

    case: Case | None
    entries: list[Entry]
    needs_answer: bool
    scheduled: list[scheduled_lists.ScheduledAnswer]


class CaseEntriesHandler(ConversationHandler[_OpenedCase]):
    """Case history."""

    @override
    def read_data(self, database: Database, name: str, _viewer: Viewer) -> _OpenedCase:
        found = {one.conversation: one.case for one in conversations.get_states(database, [name])}
        return _OpenedCase(
            add_deadlines(database, self.services.store, found).get(name),
            case_entries.list_entries(database, name, self.int_argument("after") or 0),
            cases.needs_answer(database, name),
            scheduled_lists.list_answers(database, name),
        )

    @override
    @operation(
        "/api/conversations/{user}/entries",
        Right.AGENT,
        "List the actions and notes of a case",
        query={"after": Number},
        response=list[Entry],
        extra={
            "case": Case | None,
            "needsAnswer": bool,
            "readLogEnabled": bool,
            "scheduled": list[scheduled_lists.ScheduledAnswer],
        },
        scope=Scope.READ,
        urgency=Urgency.ACTION,
    )
    async def get(self, user: str) -> None:
        """`needsAnswer` is true while a question (not a mere thank-you) is open, even snoozed.

        `scheduled` is the response of `/api/conversations/{user}/scheduled`.
        """
        opened = await self.read_conversation(user)
        await self.log_read(ReadKind.OPENED, user)
        await self.respond_large(
            opened.entries,
            case=opened.case,
            needsAnswer=opened.needs_answer,
            readLogEnabled=self.services.config.read_log.enabled,
            scheduled=opened.scheduled,
        )

    @override
    @operation(
        "/api/conversations/{user}/entries",
        Right.AGENT,
        "Add an internal note",
        request=Note,
        response=CaseResult,
        scope=Scope.DRAFT,
        max_body=MAX_MESSAGE_BODY_BYTES,
    )
    async def post(self, user: str) -> None:
        """A repeat with the same `clientId` returns the stored note.

        If its author has lost access to the conversation since, the error has `data.stored: true`.
        """
        try:
            await self._add_note(user)
        except Refused as refused:
            if refused.code is ErrorCode.NOT_FOUND and await self._is_stored(user):
                refused.data = {"stored": True}
            raise

    async def _is_stored(self, user: str) -> bool:
        note = None
        with contextlib.suppress(Refused):  # a bad body must not replace the first error
            client_id = self.parse_body(Note).client_id
            store = self.services.store
            note = await store.read(cases.find_note, user, self.caller.user, client_id)
        return note is not None

    async def _add_note(self, user: str) -> None:
        conversation = await self.checked_conversation(user)
        note = self.parse_body(Note)
        if is_blank(note.msg):
            raise Refused(ErrorCode.EMPTY_MESSAGE)
        _check_length(len(note.msg.encode()), self.services.limiter.limits.message_bytes, "bytes")
        if note.client_id is not None:
            check_name(note.client_id, "clientId")
        chat = self.services.chat
        mentions = await chat.bell.find_mentions(self.caller.user, note.msg)
        case, entry = await chat.cases.note(
            self.caller, conversation, note.msg, note.client_id, mentions.recipients
        )
        case = await chat.queue.with_deadline(conversation, case)
        self.respond(CaseResult(case, entry, chat.bell.build_mention_report(mentions, case)))


class ScheduledAnswersHandler(ConversationHandler[list[scheduled_lists.ScheduledAnswer]]):
    """Scheduled answers in a conversation."""

    @override
    def read_data(
        self, database: Database, name: str, _viewer: Viewer
    ) -> list[scheduled_lists.ScheduledAnswer]:
        return scheduled_lists.list_answers(database, name)

    @override
    @operation(
        "/api/conversations/{user}/scheduled",
        Right.AGENT,
        "List the next answers that agents have scheduled for a customer",
        response=list[scheduled_lists.ScheduledAnswer],
        scope=Scope.READ,
    )
    async def get(self, user: str) -> None:
        await self.respond_large(await self.read_conversation(user))


class Away(msgspec.Struct):
    """Whether an agent is away."""

    away: bool


class AwayRequest(Away):
    """A new away status; `idle` is true if the page set it after user inactivity."""

    idle: bool = False


class Colleague(msgspec.Struct, rename="camel"):
    """An agent or a bot, as shown to agents."""

    user: str
    display_name: str
    role: Role
    here: bool  # available: online and not away
    picture: str | None  # the picture's URL


class TeamHandler(ApiHandler):
    """Team availability."""

    @override
    @operation(
        "/api/team",
        Right.AGENT,
        "List all agents and bots",
        response=list[Colleague],
        scope=(Scope.READ, Scope.ORGANISE, Scope.ADMIN),
    )
    async def get(self) -> None:
        agents = await self.services.chat.availability.list_agents()
        get_presence = self.services.chat.availability.get_presence
        self.respond(
            [
                Colleague(
                    agent.name,
                    agent.display_name,
                    agent.role,
                    get_presence(agent.name) == "here",
                    agent.picture_url,
                )
                for agent in agents
            ]
        )

    @override
    @operation("/api/team", Right.AGENT, "Start or end a break", request=AwayRequest, response=Away)
    async def post(self) -> None:
        """An `idle` request is declined while you view another desk tab. Bots cannot be away."""
        body, services, user = self.parse_body(AwayRequest), self.services, self.caller.user
        if self.caller.role is Role.BOT:
            raise Refused(ErrorCode.FORBIDDEN, "a bot cannot be away")
        now_ms = services.clock.now_ms()
        if body.idle and user in await services.store.read(looking.list_agents, now_ms):
            self.respond(Away(away=False))
            return
        await services.chat.availability.set_away(user, away=body.away)
        self.respond(Away(body.away))
