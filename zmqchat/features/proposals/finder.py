"""Computes the lists on demand. Nothing is cached, so no text outlives its message."""

import asyncio
from collections import defaultdict

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.proposals import answers, history, messages, unanswered
from zmqchat.features.proposals.messages import FrequentText, Kind
from zmqchat.features.replies.library import Library
from zmqchat.store.db.visibility import Viewer
from zmqchat.web.rest.services import Services

MAX_REQUESTS = 8  # running or queued, per node


class ProposalFinder:
    """Runs one computation of each kind at a time."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._requests = asyncio.Semaphore(MAX_REQUESTS)
        self._locks: dict[Kind, asyncio.Lock] = defaultdict(asyncio.Lock)

    async def find(self, kind: Kind, viewer: Viewer) -> list[FrequentText]:
        if self._requests.locked():
            raise Refused(ErrorCode.RATE_LIMITED, "too many proposals are being computed")
        async with self._requests, self._locks[kind]:
            found = await self._compute(kind, viewer)
        # A message may have been edited, erased or moved to another team in the meantime.
        ids = [one.source.id for one in found]
        current = await self._services.store.read(messages.read_by_id, kind, viewer, ids)
        return [one for one in found if one.source in current]

    async def _compute(self, kind: Kind, viewer: Viewer) -> list[FrequentText]:
        now_ms = self._services.clock.now_ms()
        recent = await self._services.store.read(history.read, kind, viewer, now_ms)
        replies = await self._services.component(Library).read()
        if kind == "answer":
            return await asyncio.to_thread(answers.find, recent, replies)
        return await unanswered.find(self._services, recent, replies, viewer)
