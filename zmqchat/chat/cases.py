"""Stores case changes and sends them to the agents who may see them, on all nodes.

If a mesh frame is lost, `recovery` finds the newer version in the database and sends the case
again.

Customers never receive the case. They only learn whether they can rate their conversation, which is
possible once the case is done, and whose turn it is, if a bot can answer.
"""

import contextlib
from collections.abc import Callable, Iterable, Mapping, Sequence

import msgspec

from zmqchat.chat.case_deadlines import CaseDeadlines
from zmqchat.chat.sessions.heads import HeadReader
from zmqchat.chat.sessions.hub import Hub, Session
from zmqchat.chat.sessions.permissions import Identity
from zmqchat.errors import ErrorCode, Refused, StoreUnavailable
from zmqchat.mesh.bus import Bus
from zmqchat.protocol.cases import (
    NOTE,
    UNRATED_REASONS,
    ArticleReason,
    Case,
    ClosingReason,
    Entry,
    Rating,
    Status,
    Turn,
)
from zmqchat.protocol.client_events import Rate, Role, parse_iso_time
from zmqchat.protocol.client_frames import (
    encode_case,
    error_frame,
    rate_frame,
    text_frame,
    turn_frame,
)
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, ChatKind
from zmqchat.protocol.names import MAX_NAME_CHARS, mark_hidden_text
from zmqchat.store.cases import (
    bot_work,
    cases,
    duplicates,
    forwards,
    references,
    snooze,
    spam,
    turn_rules,
)
from zmqchat.store.cases.case_events import (
    Action,
    Block,
    BlockSpam,
    Give,
    GiveBack,
    MarkUnanswered,
    Mentioned,
    Reopen,
    Snooze,
    SnoozeDue,
    Take,
    Unblock,
    UndoSpam,
)
from zmqchat.store.cases.case_state import Author
from zmqchat.store.cases.repeats import AlreadyApplied
from zmqchat.store.channels import blocking
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import ConversationState
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.jobs.timed_worker import TimedJob
from zmqchat.tasks import Tasks


def _name_with_token(agent: Identity) -> str:
    """Return an author's name that shows the program in the thread, the bell and transcripts."""
    suffix = f" (API: {agent.token_name[: MAX_NAME_CHARS // 2]})"
    return agent.display_name[: MAX_NAME_CHARS - len(suffix)] + suffix


class _CaseData(msgspec.Struct):
    """The fields of a CASE event that are relevant to the customer."""

    case: Case
    entry: Entry | None


class _CaseEvent(msgspec.Struct):
    data: _CaseData


_decode = msgspec.json.Decoder(_CaseEvent).decode


class Cases:
    """Handles agent actions, notes and ratings, and notifies agents of changed cases."""

    def __init__(
        self,
        store: Store,
        bus: Bus,
        hub: Hub,
        heads: HeadReader,
        on_entry: Callable[[Entry], None],
        on_sent: Callable[[str], None],
    ) -> None:
        self._store = store
        self._bus = bus
        self._hub = hub
        self._heads = heads
        self._on_entry = on_entry
        self._on_sent = on_sent
        self._tasks = Tasks()
        self.has_built_in_bot: Callable[[], bool] = lambda: False
        self.deadlines = CaseDeadlines(store, self._tasks, self._push_to_agents)
        # The customers whose ratings are being stored, each with the next rating to store, if any.
        self._pending_ratings: dict[str, tuple[Session, Rate] | None] = {}
        # The last version sent to agents, until `recovery` forgets it with the conversation's feed.
        self._sent_versions: dict[str, int] = {}

    async def act(self, agent: Identity, conversation: str, action: Action) -> tuple[Case, Entry]:
        """Apply an agent's action; raise `Refused` if another agent changed the case first.

        Raises `AlreadyApplied` for a repeat that leaves nothing to do.
        """
        viewer = self._hub.get_viewer(agent)
        if isinstance(action, Block | Unblock):
            changes = await self._store.write(blocking.act, conversation, action, viewer)
            self.publish_all(changes.items())
            return changes[conversation]
        if isinstance(action, Give) and action.note:
            by, text, by_program = self._prepare_note(agent, action.note)
            action = msgspec.structs.replace(action, by=by, note=text, by_program=by_program)
        elif isinstance(action, MarkUnanswered) and action.note:
            action = msgspec.structs.replace(action, note=self._store.mask(action.note))
        elif isinstance(action, Snooze) and action.reminder:
            by, text, by_program = self._prepare_note(agent, action.reminder)
            action = msgspec.structs.replace(action, by=by, reminder=text, by_program=by_program)
        try:
            if isinstance(action, BlockSpam | UndoSpam):
                *earlier, change = await self._store.write(spam.act, conversation, action, viewer)
                self.publish_all((conversation, one) for one in earlier)
            else:
                change = await self._store.write(cases.act, conversation, action, viewer)
        except AlreadyApplied as repeat:
            if not repeat.is_newest:
                raise
            change = repeat.case, repeat.entry  # its node may have died before the steps below
        if change[1].id == cases.UNSTORED:
            self.publish(conversation, change[0])
            return change
        self.publish(conversation, *change)
        if isinstance(action, Reopen | UndoSpam):
            self.publish_all(await self._store.write(duplicates.undo, conversation, action.by))
        elif isinstance(action, Give | GiveBack | Take):
            await self.hand_over_related(conversation, action, viewer)
        return change

    async def hand_over_related(self, conversation: str, action: Action, viewer: Viewer) -> None:
        """Give a conversation's duplicates and forwards its team and assignee."""
        store = self._store
        if not await store.read(references.has_any, conversation):
            return
        pending = await store.read(duplicates.list_pending, conversation, viewer)
        if pending:
            self.publish_all(await store.write(duplicates.follow, conversation, pending))
        names = await store.read(forwards.list_following, [conversation, *pending], action, viewer)
        if names:
            self.publish_all(await store.write(forwards.follow, conversation, names, action))

    async def note(
        self,
        agent: Identity,
        conversation: str,
        msg: str,
        client_id: str | None,
        mentioned: Mentioned | None = None,
    ) -> tuple[Case, Entry]:
        """Store a note for colleagues; raise `Refused` if the conversation does not exist."""
        author, msg, by_program = self._prepare_note(agent, msg)
        viewer = self._hub.get_viewer(agent)
        change = await self._store.write(
            cases.add_note,
            conversation,
            author,
            msg,
            client_id,
            viewer,
            mentioned=mentioned,
            by_program=by_program,
        )
        self.publish(conversation, *change)
        return change

    def _prepare_note(self, agent: Identity, msg: str) -> tuple[Author, str, bool]:
        """Return the author and the text to store, and whether a personal token wrote it."""
        by_program = agent.scopes is not None and agent.role is not Role.BOT
        name = _name_with_token(agent) if by_program else agent.display_name
        msg = self._store.mask(mark_hidden_text(msg) if by_program else msg)
        return Author(agent.user, name), msg, by_program

    def publish(self, conversation: str, case: Case, entry: Entry | None = None) -> None:
        """Notify agents of a committed change."""
        body = encode_case(conversation, case, entry)
        frame = ChatFrame(ChatKind.CASE, Audience.DESK, conversation, case.version, body)
        self._bus.publish_chat(frame)
        self.on_chat(frame)
        if entry is not None:
            self._on_entry(entry)

    def publish_all(self, updates: Iterable[tuple[str, cases.CaseUpdate]]) -> None:
        for conversation, update in updates:
            self.publish(conversation, *update)

    def on_chat(self, frame: ChatFrame) -> None:
        self._notify_agents(frame.conversation, frame.seq, frame.body)
        if any(not session.is_agent for session in self._hub.sessions_by_user(frame.conversation)):
            self._notify_customer(frame)

    @property
    def sent_versions(self) -> Mapping[str, int]:
        return self._sent_versions

    def forget(self, conversation: str) -> None:
        self._sent_versions.pop(conversation, None)

    def is_behind(self, conversation: str, version: int) -> bool:
        """Whether local agents have yet to receive this version of a case."""
        return bool(self._hub.agents) and version > self._sent_versions.get(conversation, 0)

    def reconcile(self, states: Iterable[ConversationState]) -> None:
        """Send cases to local agents if the database has a newer version."""
        for state in states:
            name, case = state.conversation, state.case
            if self.is_behind(name, case.version):
                self._notify_agents(name, case.version, encode_case(name, case, None))

    def _notify_agents(self, conversation: str, version: int, body: bytes) -> None:
        if not self.is_behind(conversation, version):
            return
        self._sent_versions[conversation] = version
        self.deadlines.add(conversation, body)

    def _push_to_agents(self, conversation: str, body: bytes) -> None:
        event = text_frame(body)

        def push(agents: Sequence[Session]) -> None:
            for agent in agents:
                if agent.v1:
                    agent.push_about(conversation, event)

        self._hub.send(conversation, Audience.DESK, push)
        self._on_sent(conversation)

    # Bots.

    def send_turn(self, session: Session, case: Case) -> None:
        """Send a customer whose turn it is, if that has changed."""
        version, *known = session.turn
        if case.version < version or not (version or case.bot_until or self._has_bot()):
            return
        turn, until = self._describe_turn(case), case.bot_until or ""
        session.turn = (case.version, turn.topic, until)
        if known != [turn.topic, until]:
            session.push(turn_frame(turn))

    async def read_turn(self, customer: str) -> Turn | None:
        """Return whose turn it is, or None without a bot or a conversation."""
        state = (await self._heads.read(customer))[0] if self._has_bot() else None
        return None if state is None else self._describe_turn(state.case)

    def _has_bot(self) -> bool:
        now_ms = self._store.time.now_ms()
        return now_ms < self._store.rules.bots_answer_until_ms or self.has_built_in_bot()

    def _describe_turn(self, case: Case) -> Turn:
        now_ms, until = self._store.time.now_ms(), case.bot_until
        until_ms = parse_iso_time(until) if until else 0
        bot_ms = until_ms - now_ms if turn_rules.is_working(until_ms, now_ms) else 0
        if case.status is Status.DONE:
            return Turn("done", bot_ms)
        return Turn("person" if case.for_person else "bot", bot_ms)

    def close_confirmed(self, customer: str) -> None:
        self._tasks.spawn(self._close_confirmed(customer))

    async def _close_confirmed(self, customer: str) -> None:
        with contextlib.suppress(StoreUnavailable):  # the topic stays open, with its answer
            if update := await self._store.write(bot_work.close_confirmed, customer):
                self.publish(customer, *update)

    # Ratings.

    def offer_rating(self, session: Session) -> None:
        """If the case is done, send the customer the rating prompt or their existing rating."""
        self._tasks.spawn(self._offer_rating(session))

    async def _offer_rating(self, session: Session) -> None:
        try:
            state, _ = await self._heads.read(session.user)
            if state is None or state.case.status is not Status.DONE:
                return
            if state.updated_at_ms < self._store.time.now_ms() - cases.WEEK_MS:
                return  # the case is too old to ask for a rating
            entry = await self._store.read(cases.find_rating_or_closing, session.user)
            if entry is None and not await self._store.read(cases.was_closed, session.user):
                return
        except StoreUnavailable:
            return  # asking for a rating is optional
        if entry and entry.reason in UNRATED_REASONS:
            return  # there is no answer to rate
        rating, msg = (
            (entry.kind, entry.msg) if entry and entry.kind in list(Rating) else (None, "")
        )
        session.push(rate_frame(may_rate=True, rating=rating, msg=msg))

    def rate(self, session: Session, event: Rate) -> None:
        """Store a customer's rating of their conversation, or raise `Refused`."""
        if session.is_agent:
            raise Refused(ErrorCode.FORBIDDEN, "only customers can rate a conversation")
        is_storing = session.user in self._pending_ratings
        self._pending_ratings[session.user] = session, event
        if not is_storing:
            self._tasks.spawn(self._store_ratings(session.user))

    async def _store_ratings(self, user: str) -> None:
        try:
            while (pending := self._pending_ratings[user]) is not None:
                self._pending_ratings[user] = None
                await self._store_rating(*pending)
        finally:
            del self._pending_ratings[user]

    async def _store_rating(self, session: Session, event: Rate) -> None:
        user, msg = session.user, self._store.mask(event.msg)
        try:
            change = await self._store.write(cases.rate, user, event.rating, msg)
        except Refused:  # the case was reopened
            session.push(rate_frame(may_rate=False, rating=None, msg=""))
        except StoreUnavailable:
            session.push(error_frame(Refused(ErrorCode.UNAVAILABLE)))
        else:
            self.publish(user, *change)

    def _notify_customer(self, frame: ChatFrame) -> None:
        connected = self._hub.sessions_by_user(frame.conversation)
        sessions = [session for session in connected if session.v1 and not session.is_agent]
        try:
            data = _decode(frame.body).data
            for session in sessions:
                self.send_turn(session, data.case)
        except msgspec.DecodeError, ValueError:  # an unknown format, such as a newer release's
            return
        entry = data.entry
        if data.case.status is Status.DONE and (not entry or entry.reason == ClosingReason.THANKS):
            # The page hid the rating form when the customer said thanks, so offer it again.
            for session in sessions:
                self.offer_rating(session)
            return
        if entry is None or (entry.kind == NOTE and entry.reason != ArticleReason.HELPED):
            return
        is_rating = entry.kind in list(Rating)
        event = rate_frame(
            may_rate=data.case.status is Status.DONE and entry.reason not in UNRATED_REASONS,
            rating=entry.kind if is_rating else None,
            msg=entry.msg if is_rating else "",
        )
        self._hub.broadcast_ephemeral(frame.conversation, event, Audience.CUSTOMER)

    async def stop(self) -> None:
        await self._tasks.finish()


def snooze_job(
    store: Store, now_ms: Callable[[], int], publish: Callable[[str, Case, Entry | None], None]
) -> TimedJob:
    def list_due(database: Database) -> list[str]:
        return snooze.list_due(database, now_ms())

    async def is_due() -> bool:
        return bool(await store.read(list_due))

    async def step() -> None:
        for conversation in await store.read(list_due):
            if update := await store.write(cases.handle, conversation, SnoozeDue()):
                publish(conversation, *update)

    return TimedJob("snoozed cases", is_due, step, may_be_due=list_due)
