"""Stores message edits, and sends them to the sessions on this node.

Edits are rare, so their text does not travel over the mesh. Each node reads edits from the
database: every few seconds, and immediately after a ``DatabaseChanged`` frame. A lost frame only
causes a delay.
"""

from collections.abc import Collection, Iterator, Sequence

import msgspec

from zmqchat.chat.cases import Cases
from zmqchat.chat.poll_position import PollPosition
from zmqchat.chat.polls import DatabasePolls
from zmqchat.chat.sessions.hub import Hub, Session
from zmqchat.chat.sessions.permissions import Identity, check_may_read
from zmqchat.protocol.client_events import Message, iso_time
from zmqchat.protocol.client_frames import edit_frame, message_frame
from zmqchat.protocol.mesh_frames import Audience
from zmqchat.settings.live import LiveSettings
from zmqchat.store.database import Store
from zmqchat.store.db.records import EDIT_LOOK_BACK_MS, LOOK_BACK_MS
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import earlier_texts, edits
from zmqchat.store.models import KIND_TEXT

MESSAGES_PER_READ = 8  # small, since a message can be up to 64 KiB


class MessageEdits:
    """Applies authors' edits, and delivers edits made on any node to local sessions."""

    def __init__(
        self,
        settings: LiveSettings,
        store: Store,
        hub: Hub,
        cases: Cases,
        polls: DatabasePolls,
    ) -> None:
        self.recheck = polls.add("check for edits", self._poll)
        self._settings = settings
        self._store = store
        self._hub = hub
        self._polls = polls
        self._cases = cases
        self._position = PollPosition(store, EDIT_LOOK_BACK_MS)
        self._versions: dict[int, int] = {}  # recently edited message -> last version handled

    async def change(
        self,
        author: Identity,
        conversation: str,
        seq: int,
        text: str | None,
        *,
        formatted: bool | None = None,
        version: int | None = None,
    ) -> Message:
        """Replace a message's text, or withdraw it if ``text`` is None. May raise `Refused`."""
        check_may_read(conversation, author)
        viewer = self._hub.get_viewer(author) if author.is_agent else UNRESTRICTED
        auto_assign = self._settings.config.routing.auto_assign
        text = text and self._store.mask(text)
        result = await self._store.write(
            edits.change,
            conversation,
            seq,
            author.user,
            text,
            viewer,
            auto_assign=auto_assign,
            formatted=formatted,
            version=version,
        )
        self._polls.run_on_all_nodes(self.recheck)
        if result.case_change is not None:
            self._cases.publish(conversation, *result.case_change)
        return result.message

    async def _poll(self) -> None:
        if not len(self._hub):  # this node has no open sessions
            self._position.skip()
            return
        window = await self._position.begin()
        await self._send_new(window.since_ms, window.now_ms)
        self._position.finish(window)

    async def _send_new(self, since_ms: int, now_ms: int) -> None:
        recent_edits = await self._store.poll(earlier_texts.edited_since, since_ms)
        versions = self._versions = {
            e.message: self._versions.get(e.message, 0) for e in recent_edits
        }
        unsent_ids = set()
        for edit in recent_edits:
            if edit.version <= versions[edit.message]:
                continue
            if self._hub.follows(edit.conversation):
                unsent_ids.add(edit.message)
            else:
                versions[edit.message] = edit.version
        for ids in split_for_reading(unsent_ids):
            for message in await self._store.read(earlier_texts.read_messages, ids, UNRESTRICTED):
                versions[int(message.id, 16)] = message.version
                self._broadcast(message, now_ms)

    def _broadcast(self, message: Message, now_ms: int) -> None:
        event, correction = edit_frame(message), message_frame(_as_correction(message))
        edit_time = message.edit_time or ""
        is_ahead = edit_time > iso_time(now_ms + EDIT_LOOK_BACK_MS)  # made before a set-back

        def push(sessions: Sequence[Session]) -> None:
            for session in sessions:
                if session.v1:
                    session.push(event)
                # A correction cannot be recognized as a repeat, and the history has older edits.
                elif not is_ahead and edit_time >= iso_time(
                    max(0, session.since_ms - LOOK_BACK_MS)
                ):
                    session.push(correction)

        self._hub.send(message.conversation, Audience.ALL, push)


def split_for_reading(message_ids: Collection[int]) -> Iterator[list[int]]:
    ids = sorted(message_ids)
    return (
        ids[start : start + MESSAGES_PER_READ] for start in range(0, len(ids), MESSAGES_PER_READ)
    )


def _as_correction(message: Message) -> Message:
    """Convert an edit to a follow-up message, for clients without ``zmqchat.v1``."""
    return msgspec.structs.replace(
        message,
        seq=0,  # not part of the history
        msg=f"* {message.msg}",
        create_time=message.edit_time,
        client_id=None,
        kind=KIND_TEXT,
        file=None,
    )
