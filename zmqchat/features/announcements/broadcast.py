"""Sends announcements from admins and operators to all connected users."""

from zmqchat.chat.polls import DatabasePolls
from zmqchat.chat.sessions.hub import Hub, Session
from zmqchat.features.announcements import queries
from zmqchat.protocol.client_events import Announcement, Message, Recipients
from zmqchat.protocol.client_frames import announcement_frame, message_frame
from zmqchat.store.database import Store
from zmqchat.store.models import KIND_TEXT
from zmqchat.tasks import run_in_batches


class Announcements:
    """Sends announcements to local sessions.

    Legacy clients get an ordinary message from ``desk_account``, the agents' shared account.
    """

    def __init__(self, store: Store, hub: Hub, polls: DatabasePolls, desk_account: str) -> None:
        self.recheck = polls.add("check for announcements", self._send_new)
        self._store = store
        self._hub = hub
        self._polls = polls
        self._desk_account = desk_account
        self._seen_ids: list[int] = []  # recent ids that were already sent or predate this process

    async def start(self) -> None:
        """Mark existing announcements as seen, so that they are not sent again."""
        self._seen_ids = await self._store.read(queries.recent_ids)

    async def send(self, text: str, audience: Recipients, by: str) -> Announcement:
        """Send an announcement on all nodes; raise `Refused` if it is empty or too long."""
        announcement = await self._store.write(queries.add, text, audience, by=by)
        self._polls.run_on_all_nodes(self.recheck)
        return announcement

    async def _send_new(self) -> None:
        unseen = await self._store.poll(queries.list_unseen, self._seen_ids)
        for announcement, audience in unseen:
            seen_ids = [announcement.id, *self._seen_ids]
            self._seen_ids = sorted(seen_ids, reverse=True)[: queries.TRACKED_IDS]
            await self._broadcast(announcement, audience)

    async def _broadcast(self, announcement: Announcement, audience: Recipients) -> None:
        event = announcement_frame(announcement)

        def push(user: str) -> None:
            for session in self._hub.sessions_by_user(user):
                if audience is Recipients.ALL or session.is_agent == (
                    audience is Recipients.AGENTS
                ):
                    session.push(event if session.v1 else self._as_message(announcement, session))

        await run_in_batches(self._hub.users, push)

    def _as_message(self, announcement: Announcement, session: Session) -> bytes:
        """Encode an announcement as a chat message, for clients without ``zmqchat.v1``."""
        user = session.user
        return message_frame(
            Message(
                id=f"{announcement.id:016x}",
                seq=0,  # not part of any conversation
                conversation=user,
                sender=self._desk_account,
                receiver=user,
                agent=None,
                msg=announcement.msg,
                create_time=announcement.create_time,
                client_id=None,
                kind=KIND_TEXT,
            )
        )
