"""Finds the replies that fit a question: with the model if it is ready, else by words."""

import asyncio
import contextlib
from collections.abc import Sequence
from typing import TYPE_CHECKING

from zmqchat.features.replies import words
from zmqchat.features.replies.library import Library
from zmqchat.features.replies.records import Reply
from zmqchat.features.suggestions import examples, questions
from zmqchat.features.suggestions.model.embedder import Embedder, ModelUnavailable
from zmqchat.features.suggestions.question_text import essence, keywords, passages
from zmqchat.features.suggestions.questions import NO_REPLY, AskedQuestion
from zmqchat.store.database import Store
from zmqchat.store.db.read_order import Urgency, reading_as
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer

if TYPE_CHECKING:
    from zmqchat.features.suggestions.vectors.ranker import VectorRanker

MAX_SUGGESTIONS = 3
MIN_WORD_SCORE = 0.4
MAX_GAP = 0.25  # a reply that scores this far below the best one is not shown
REFRESH_INTERVAL_S = 2.0


class Suggester:
    """Ranks replies, and records agents' feedback."""

    def __init__(self, store: Store, library: Library, embedder: Embedder) -> None:
        self._store = store
        self._library = library
        self._embedder = embedder
        self._ranker: VectorRanker | None = None
        self._starting = asyncio.Lock()
        self._one_thread = asyncio.Lock()  # sign-ins use the same thread pool

    async def rank(
        self,
        texts: Sequence[str],
        among: Sequence[Reply],
        viewer: Viewer | None = None,
        *,
        background: bool = False,
        near_matches: bool = False,
        limit: int = MAX_SUGGESTIONS,
    ) -> list[Reply]:
        """Return the replies that fit a customer's last messages, which are given oldest first."""
        scored = await self._score(texts, among, viewer or UNRESTRICTED, background=background)
        return [reply for reply, score in scored[:limit] if near_matches or score > 0]

    async def for_desk(
        self, texts: Sequence[str], among: Sequence[Reply], viewer: Viewer
    ) -> list[tuple[Reply, float]]:
        """Return replies with their scores. Near matches appear only after a reply that fits."""
        scored = await self._score(texts, among, viewer, background=False)
        return scored[:MAX_SUGGESTIONS] if any(score > 0 for _, score in scored) else []

    async def _score(
        self, texts: Sequence[str], among: Sequence[Reply], viewer: Viewer, *, background: bool
    ) -> list[tuple[Reply, float]]:
        texts = [text for text in texts[-questions.MAX_QUESTIONS :] if essence(text)]
        if not texts or not among:
            return []
        try:
            scored = await (await self.ranker()).rank(texts, among, viewer, background=background)
        except ModelUnavailable:
            async with self._one_thread:
                scored = await asyncio.to_thread(_rank_by_words, texts, among)
        best = sorted(scored, key=lambda one: -one[1])
        return [(reply, score) for reply, score in best if score >= best[0][1] - MAX_GAP]

    async def learn(
        self, asked: Sequence[AskedQuestion], reply: Reply | None, viewer: Viewer
    ) -> None:
        """Record the reply that an agent has used, or that no suggestion fitted."""
        question, vector = asked[-1], b""
        with contextlib.suppress(ModelUnavailable):
            question, vector = await (await self.ranker()).make_example(asked, reply)
        if vector or reply is None:
            key = reply.key if reply else NO_REPLY
            await self._store.write(examples.save, question, key, vector, viewer)
            with contextlib.suppress(ModelUnavailable):
                await (await self.ranker()).load_examples()

    @property
    def holds_vectors(self) -> bool:
        return self._ranker is not None

    async def refresh(self) -> None:
        with contextlib.suppress(ModelUnavailable):
            ranker = await self.ranker()
            await ranker.load_examples()
            await ranker.recheck_junk()
            await ranker.load_replies(await self._library.read())

    async def ranker(self) -> VectorRanker:
        """Raise `ModelUnavailable`, and release all vectors, unless the model is ready."""
        async with self._starting:
            if not self._embedder.is_ready:
                self._ranker = None
                raise ModelUnavailable("the model is not loaded")
            if self._ranker is None:
                from zmqchat.features.suggestions.vectors import ranker  # noqa: PLC0415 - an extra

                created = await ranker.VectorRanker.create(self._store, self._embedder)
                with reading_as(Urgency.ACTION):  # for all who wait for the lock
                    await created.load_examples()
                self._ranker = created
            return self._ranker


def _rank_by_words(texts: Sequence[str], among: Sequence[Reply]) -> list[tuple[Reply, float]]:
    for passage in (passage for text in reversed(texts) for passage in passages(text)):
        if found := [
            one for one in words.rank(among, keywords(passage)) if one[1] >= MIN_WORD_SCORE
        ]:
            return found
    return []
