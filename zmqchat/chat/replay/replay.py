"""Answers a desk's RESUME with the events that it missed.

The desk sends its last checkpoint, and the versions of the rows that it holds. It gets:

1. the edits and delivery reports since then, from the database;
2. each row that has changed since then or differs from its own, and HIDDEN for those it has lost;
3. the hints since then, from this node's log;
4. the response.

The events pass the same access check as live ones. Desks that ask together share all reads. If the
node cannot vouch for the gap, the response says so, and the desk reloads.
"""

import collections
import dataclasses
import functools
import logging
from collections.abc import Callable, Collection, Sequence

from zmqchat.chat.lists.rows import RowSender
from zmqchat.chat.presence.hint_log import KEPT_MS, Hint, HintLog
from zmqchat.chat.queue import WaitingQueue
from zmqchat.chat.replay.changes import Changes, read_changes
from zmqchat.chat.replay.checkpoints import Checkpoints
from zmqchat.chat.sessions.event_filter import EventFilter
from zmqchat.chat.sessions.hub import MAX_OUTBOX_BYTES, MAX_OUTBOX_EVENTS, Hub, Session
from zmqchat.chat.sessions.permissions import check_is_agent
from zmqchat.errors import NodeStopping, StoreUnavailable
from zmqchat.protocol import client_frames as frames
from zmqchat.protocol.client_events import Key, ResumeDesk, iso_time
from zmqchat.protocol.server_events import Replayed
from zmqchat.store.database import Store
from zmqchat.store.db.records import LOOK_BACK_MS, ConversationHead
from zmqchat.store.db.visibility import may_see
from zmqchat.store.queue.rows import read_rows
from zmqchat.tasks import Batcher, PeriodicTask, Tasks

log = logging.getLogger(__name__)

GATHER_S = 0.2
MAX_GAP_MS = KEPT_MS
LONG_GAP_MS = 60_000  # such desks have their own batches, which may exceed the limits of a read
# Per desk. The other half of its outbox is for live events.
MAX_CONVERSATIONS = MAX_OUTBOX_EVENTS // 2
MAX_BYTES = MAX_OUTBOX_BYTES // 2


@dataclasses.dataclass(eq=False)
class _Desk:
    """One request, and the progress of its answer."""

    session: Session
    request: ResumeDesk
    lacks_hints: bool = False
    visible: set[str] = dataclasses.field(default_factory=set)
    outdated: set[str] = dataclasses.field(default_factory=set)
    response: Replayed | None = None

    @property
    def since_ms(self) -> int:
        return self.request.since - LOOK_BACK_MS

    @property
    def hints_since_ms(self) -> int:
        return max(self.request.hint_time, self.request.since)

    def compare(self, changes: Changes) -> bool:
        """Find the rows to send or hide; return False if the desk must reload."""
        viewer, holds = self.session.viewer, self.request.holds
        for name, row in changes.rows.items():
            if may_see(viewer, row.team, row.assignee):
                self.visible.add(name)
                held = holds.get(name)
                if row.is_newer_than(*held) if held else row.updated_at_ms >= self.since_ms:
                    self.outdated.add(name)
        since = iso_time(self.since_ms)
        amended = {one.conversation for one in changes.amendments if one.time >= since}
        # To a restricted agent, a row that retention has deleted must look like a hidden one.
        lost = holds.keys() - self.visible
        self.outdated |= (amended & self.visible) | lost
        return (
            changes.reload_ms < self.since_ms
            and (viewer.restricted or not lost)
            and len(self.outdated) <= MAX_CONVERSATIONS
        )


class Replay:
    """``delivery_poll`` sends the live delivery reports."""

    def __init__(
        self,
        store: Store,
        hub: Hub,
        event_filter: EventFilter,
        checkpoints: Checkpoints,
        *,
        hints: HintLog,
        rows: RowSender,
        queue: WaitingQueue,
        delivery_poll: PeriodicTask,
        response_counts: collections.Counter[str],
    ) -> None:
        self._store = store
        self._hub = hub
        self._filter = event_filter
        self._checkpoints = checkpoints
        self._hints = hints
        self._rows = rows
        self._queue = queue
        self._delivery_poll = delivery_poll
        self._response_counts = response_counts
        self._waiting: set[Session] = set()
        self._short_gaps = Batcher(self._replay, lambda: GATHER_S)
        self._long_gaps = Batcher(self._replay, lambda: GATHER_S)
        self._tasks = Tasks()

    def request(self, session: Session, request: ResumeDesk) -> None:
        check_is_agent(session.identity)
        desk = _Desk(session, request)
        gap_ms = self._checkpoints.now_ms() - request.since
        is_recent = -LOOK_BACK_MS < gap_ms < MAX_GAP_MS
        if is_recent and session not in self._waiting and self._has_settings(desk):
            self._waiting.add(session)
            batcher = self._long_gaps if gap_ms > LONG_GAP_MS else self._short_gaps
            self._tasks.spawn(self._answer(desk, batcher))
        else:
            self._respond(desk)

    async def stop(self) -> None:
        await self._tasks.cancel()
        await self._short_gaps.stop()
        await self._long_gaps.stop()

    def _has_settings(self, desk: _Desk) -> bool:
        return desk.request.settings == self._checkpoints.hash_settings(desk.session)

    async def _answer(self, desk: _Desk, batcher: Batcher[_Desk, None]) -> None:
        try:
            await batcher.submit(desk)
        except (StoreUnavailable, NodeStopping) as error:
            log.warning("cannot replay events for %s, will reload: %s", desk.session.user, error)
        finally:
            self._waiting.remove(desk.session)
            self._respond(desk)

    def _respond(self, desk: _Desk) -> None:
        self._response_counts["complete" if desk.response else "incomplete"] += 1
        desk.session.push(frames.replayed_frame(desk.response or Replayed(complete=False)))

    async def _replay(self, batch: set[_Desk]) -> None:
        erasure_count, earlier_hints = self._rows.erasure_count, set(self._list_renames())

        def is_valid() -> bool:  # nothing of a conversation may follow its ERASED event
            return erasure_count == self._rows.erasure_count

        # Reports have no version, so a newer one must not overtake those that are read here.
        async with self._delivery_poll.paused():
            if (changes := await self._read(batch)) is None:
                return
            desks = [desk for desk in batch if desk.compare(changes)]
            rows = await self._encode_rows({name for desk in desks for name in desk.outdated})
            desks = self._send(desks, changes, rows, is_valid)
        self._filter.release()
        await self._filter.wait_for_queued()
        for hint in set(self._list_renames()) - earlier_hints:  # the desks have a newer name
            changes.display_names.pop(hint.conversation, None)
        here, left_ago_ms = self._queue.here(), self._queue.left_ago_ms()
        for desk in desks:
            if is_valid() and self._has_settings(desk):
                desk.response = _build_response(desk, changes, here, left_ago_ms)

    def _list_hints(self, desks: Collection[_Desk]) -> list[Hint]:
        return self._hints.list_since(min((desk.hints_since_ms for desk in desks), default=0))

    def _list_renames(self) -> list[Hint]:
        return [hint for hint in self._hints.list_since(0) if hint.key == Key.CUSTOMER]

    async def _read(self, desks: set[_Desk]) -> Changes | None:
        for desk in desks:
            desk.lacks_hints = not self._checkpoints.holds_hints(desk.request.hint_time)
        hints = self._list_hints(desks)
        return await self._store.read(
            read_changes,
            min(desk.since_ms for desk in desks),
            {hint.conversation for hint in hints}.union(*(desk.request.holds for desk in desks)),
        )

    async def _encode_rows(self, names: set[str]) -> dict[str, bytes]:
        if not names:
            return {}
        rows, display_names = await read_rows(self._store, list(names))
        return {row.conversation: _encode_row(row, display_names) for row in rows}

    def _send(
        self,
        desks: list[_Desk],
        changes: Changes,
        rows: dict[str, bytes],
        is_valid: Callable[[], bool],
    ) -> list[_Desk]:
        """Queue the events; return the desks for which they were not too many."""
        by_conversation = collections.defaultdict[str, dict[_Desk, bytes]](dict)
        served, hints = [], self._list_hints(desks)
        for desk in desks:
            events = _collect(desk, changes, rows, hints)
            if len(events) <= MAX_CONVERSATIONS and sum(map(len, events.values())) <= MAX_BYTES:
                served.append(desk)
                for name, event in events.items():
                    by_conversation[name][desk] = event

        def push(name: str, is_filtered: bool, sessions: Sequence[Session]) -> None:
            allowed = set(sessions)
            for desk, event in by_conversation[name].items() if is_valid() else ():
                session = desk.session
                if session.viewer.restricted != is_filtered:
                    continue
                if event and session in allowed:
                    session.push(event)
                elif name in desk.request.holds:
                    session.push(frames.hidden_frame(name))

        for name, receivers in by_conversation.items():
            push(name, False, self._hub.unrestricted)
            if any(desk.session.viewer.restricted for desk in receivers):
                self._hub.push_filtered(name, functools.partial(push, name, True))
        return served


def _collect(
    desk: _Desk, changes: Changes, rows: dict[str, bytes], hints: list[Hint]
) -> dict[str, bytes]:
    """Return the events of each conversation. A held row without any gets HIDDEN."""
    events, since = collections.defaultdict[str, bytes](bytes), iso_time(desk.since_ms)
    for one in changes.amendments:
        if one.time >= since and one.conversation in desk.outdated:
            events[one.conversation] += one.event
    for name in desk.outdated:
        events[name] += rows.get(name, b"")
    for hint in hints:
        is_visible = hint.conversation in desk.visible or not desk.session.viewer.restricted
        if is_visible and hint.may_be_missed(desk.hints_since_ms):
            events[hint.conversation] += hint.event
    return events


def _encode_row(row: ConversationHead, display_names: dict[str, str]) -> bytes:
    """Encode a row, with two events that update the rest of the desk.

    CASE makes the desk load the entries that it lacks. READ removes the warning about a failed
    delivery, if the customer has read that answer in the chat since.
    """
    name = row.conversation
    return (
        frames.lists_frame(row=row, displayName=display_names.get(name))
        + frames.text_frame(frames.encode_case(name, row.case, None))
        + frames.text_frame(frames.encode_read(name, row.customer_read_seq, name))
    )


def _build_response(
    desk: _Desk, changes: Changes, here: frozenset[str], left_ago_ms: dict[str, int]
) -> Replayed:
    listed = desk.visible & (desk.outdated | desk.request.holds.keys())
    names = changes.display_names
    return Replayed(
        complete=True,
        missed=desk.lacks_hints,
        display_names={name: names[name] for name in listed if name in names},
        here=sorted(listed & here),
        left_ago_ms={name: left_ago_ms[name] for name in listed & left_ago_ms.keys()},
        scheduled=sorted(listed.intersection(name for name, _ in changes.scheduled)),
        has_own_scheduled=any(author == desk.session.user for _, author in changes.scheduled),
    )
