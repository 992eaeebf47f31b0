"""Runs the transactions of letters, and notifies the cluster."""

import asyncio
import contextlib
import functools

from zmqchat.chat.cases import Cases
from zmqchat.chat.messages.delivery import Delivery
from zmqchat.chat.presence.hints import HintRelay
from zmqchat.errors import ErrorCode, Refused, StoreUnavailable
from zmqchat.features.email.letters import holding, releasing, rows
from zmqchat.features.email.letters.records import HeldLetter
from zmqchat.protocol.server_events import Receipt
from zmqchat.settings.teams import TeamDirectory
from zmqchat.store.database import Store
from zmqchat.store.db.records import Draft, Stored
from zmqchat.store.messages.scheduled import DueMessage, Schedule
from zmqchat.store.messages.scheduled_review import LetterNoter


class Letters:
    """The scheduler's `LetterSender`."""

    def __init__(
        self,
        store: Store,
        delivery: Delivery,
        cases: Cases,
        hints: HintRelay,
        teams: TeamDirectory,
    ) -> None:
        self.to_note: LetterNoter = functools.partial(releasing.to_note, store=store)
        self._store = store
        self._delivery = delivery
        self._cases = cases
        self._hints = hints
        self._teams = teams
        self._stranded: set[rows.ColleagueDraft] = set()
        self._announcing = asyncio.Lock()  # an older list must not follow a newer one
        self._lock = asyncio.Lock()  # letters that are due together keep their order

    async def send(self, draft: Draft, letter: HeldLetter, schedule: Schedule | None) -> Receipt:
        """Hold a letter or, without a schedule, store it at once."""
        store = self._store
        if schedule is None:
            first = self._publish(await store.write(releasing.send_now, store, draft, letter))
            return Receipt(str(draft.client_id), first.message, duplicate=first.duplicate)
        receipt, updates = await store.write(holding.hold, draft, letter, schedule)
        self._cases.publish_all(updates)
        await self._announce_letter(draft.author, str(draft.client_id))
        return receipt

    async def deliver(self, due: DueMessage) -> Stored:
        store, author, client_id = self._store, due.draft.author, str(due.draft.client_id)
        try:
            async with self._lock:
                released = await store.write(releasing.release, store, due)
        except Refused as refused:
            if not refused.code.retryable:
                self._cases.publish_all(await store.write(releasing.fail, author, client_id, store))
                await self._announce_letter(author, client_id)
            raise
        return self._publish(released)

    async def cancel(self, author: str, client_id: str) -> None:
        self._cases.publish_all(await self._store.write(holding.undo, author, client_id))
        await self._announce_letter(author, client_id)

    async def announce(self, conversation: str) -> None:
        """Tell the desks who has a draft. The change is committed, so this must not fail it."""
        with contextlib.suppress(StoreUnavailable):
            async with self._announcing:
                authors = await self._store.read(rows.list_authors, self._teams, conversation)
                self._hints.publish_drafts(conversation, authors)

    async def check_authors(self) -> None:
        """Announce the drafts whose authors have lost or regained access, whatever the cause."""
        stranded = await self._store.poll(rows.find_stranded, self._teams)
        for conversation in {draft.conversation for draft in stranded ^ self._stranded}:
            await self.announce(conversation)
        self._stranded = stranded

    async def _announce_letter(self, author: str, client_id: str) -> None:
        with contextlib.suppress(StoreUnavailable):
            if conversation := await self._store.read(rows.find_answered, author, client_id):
                await self.announce(conversation)

    def _publish(self, released: releasing.Released) -> Stored:
        stored, updates = released
        if not stored:
            raise Refused(ErrorCode.NOT_FOUND, "the letter has failed, or was undone or erased")
        self._delivery.publish(stored)
        self._cases.publish_all(updates)
        return stored[0]
