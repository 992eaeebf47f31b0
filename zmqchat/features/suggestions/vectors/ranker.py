"""Ranks replies with the model. Every method may raise `ModelUnavailable`."""

import asyncio
import re
import time
from collections.abc import Sequence

import numpy as np

from zmqchat.features.replies.records import Reply
from zmqchat.features.suggestions import examples
from zmqchat.features.suggestions.model.embedder import Embedder
from zmqchat.features.suggestions.question_text import asking_clause, essence, passages
from zmqchat.features.suggestions.questions import NO_REPLY, AskedQuestion
from zmqchat.features.suggestions.reply_text import fixed_text
from zmqchat.features.suggestions.vectors.index import Candidate, ExampleIndex
from zmqchat.features.suggestions.vectors.phrases import COURTESIES, SMALL_TALK
from zmqchat.features.suggestions.vectors.scoring import (
    NO_FIT,
    TITLE_WEIGHT,
    ReplyVectors,
    Scorer,
    Vectors,
    pack,
    unit,
)
from zmqchat.protocol.client_events import parse_iso_time
from zmqchat.store.database import Store
from zmqchat.store.db.visibility import Viewer

MAX_LANGUAGES = 3  # per reply; translations have nearly the same vector
MAX_PREPARE_S = 3.0  # per call, for the vectors of new replies
COURTESY = 0.6
NEAR_MATCH = -0.08  # the lowest score of a reply that nearly fits
FIRST_READING_BONUS = 0.1  # the customer may have changed the subject
OTHER_READING_WEIGHT = 0.25
OTHER_READING_PENALTY = 0.03  # each one is another chance for a false match


class VectorRanker:
    """Holds the vectors of replies and examples. Those of open questions are never retained."""

    def __init__(self, store: Store, embedder: Embedder, phrases: Vectors) -> None:
        self.index = ExampleIndex()
        self._store = store
        self._embedder = embedder
        self._scorer = Scorer(phrases[: len(SMALL_TALK)])
        self._courtesies = phrases[len(SMALL_TALK) :]
        self._replies: dict[str, tuple[Reply, ReplyVectors]] = {}
        self._state = (0, 0)
        self._junk = frozenset[int]()  # revisions that must not take the place of real examples
        self._loading = asyncio.Lock()
        self._preparing = asyncio.Lock()

    @classmethod
    async def create(cls, store: Store, embedder: Embedder) -> VectorRanker:
        return cls(store, embedder, await embedder.embed([*SMALL_TALK, *COURTESIES]))

    async def load_examples(self) -> None:
        """Read the pages that have changed."""
        async with self._loading:
            if (state := await self._store.read(examples.read_state)) == self._state:
                return
            states = await self._store.read(examples.read_page_states)
            await self._embedder.run(self.index.retain, set(states))
            for start, current in states.items():
                if start not in self.index.pages or self.index.pages[start].state != current:
                    rows = await self._store.read(examples.read_page, start)
                    await self._embedder.run(self.index.put, start, current, rows)
            self._state = state

    async def recheck_junk(self) -> None:
        """Use those examples again that are no longer junk."""
        if known := self._junk:
            restored = known - await self._store.read(examples.find_junk, known)
            self._junk -= restored

    async def load_replies(self, replies: Sequence[Reply]) -> None:
        for key in self._replies.keys() - {reply.key for reply in replies}:
            del self._replies[key]
        await self._prepare(replies)

    async def make_example(
        self, asked: Sequence[AskedQuestion], reply: Reply | None
    ) -> tuple[AskedQuestion, bytes]:
        """Return the question that is closest to the reply, and its vector.

        The vector is empty for small talk, or if the reply is a courtesy.
        """
        meaning = None if reply is None else (await self._vectors_of(reply)).text
        if meaning is not None and (self._courtesies @ meaning).max() >= COURTESY:
            return asked[-1], b""
        choices = [
            (question, vector)
            for question in (asked if reply else asked[-1:])
            for vector in await self._embed(passages(question.text), background=True)
        ]
        if meaning is not None:
            choices.sort(key=lambda choice: -float(choice[1] @ meaning))
        return (choices[0][0], pack(choices[0][1]).tobytes()) if choices else (asked[-1], b"")

    async def rank(
        self, texts: Sequence[str], among: Sequence[Reply], viewer: Viewer, *, background: bool
    ) -> list[tuple[Reply, float]]:
        """Return the replies that fit, with a positive score, and near matches, in any order."""
        asked, clauses = await self._embed_question(texts, background=background)
        if not asked:
            return []
        replies, run = await self._prepare(among), self._embedder.run
        found, confirmed = await self._search(np.stack(asked), clauses, replies, viewer)
        rejected = found.pop(NO_REPLY).only(confirmed)

        def score(key: str) -> float:
            used = found[key].only(confirmed)
            first, *others = (
                self._scorer.score(one, replies[key], used, rejected) for one in asked
            )
            other = max(others, default=0) - OTHER_READING_PENALTY * len(others)
            if first == NO_FIT:
                return NO_FIT
            for clause in clauses:
                first = max(first, self._scorer.score(clause, replies[key], used, rejected))
            if first <= 0 and other <= 0:
                return first
            main = first + FIRST_READING_BONUS if first > 0 else 0
            return main + OTHER_READING_WEIGHT * max(other, 0)

        scored = await run(lambda: [(one, score(one.key)) for one in among if one.key in found])
        return [(reply, value) for reply, value in scored if value > NEAR_MATCH]

    async def _search(
        self,
        asked: Vectors,
        clauses: Sequence[Vectors],
        replies: dict[str, ReplyVectors],
        viewer: Viewer,
    ) -> tuple[dict[str, Candidate], set[int]]:
        """Return the candidates and their confirmed examples. New junk repeats the search."""
        teams, read = viewer.visible_teams, self._store.read
        while True:
            known = self._junk
            found = await self._embedder.run(
                self.index.search, asked, clauses, replies, teams, known
            )
            revisions = [revision for one in found.values() for revision in one.revisions]
            confirmed = await read(examples.confirm, revisions, viewer)
            refused = set(revisions) - confirmed
            junk = await read(examples.find_junk_beside, refused) if refused else set()
            if junk <= known:
                return found, confirmed
            self._junk |= junk

    async def _embed_question(
        self, texts: Sequence[str], *, background: bool
    ) -> tuple[list[Vectors], list[Vectors]]:
        """Return the readings of a question: its passages, or with and without its context.

        Also return the asking clause of a short message, which a product name would outweigh.
        """
        *earlier, last = texts
        parts = passages(last)
        asked = await self._embed(parts, background=background)
        if earlier and not asked:
            return await self._embed_question(earlier, background=background)
        if earlier and len(asked) == 1:
            both = f"{essence(earlier[-1])}. {essence(last)}"
            asked += await self._embed([both], background=background)
        clause = asking_clause(parts[0]) if asked and len(parts) == 1 else ""
        return asked, await self._embed(passages(clause), background=background)

    async def _embed(self, texts: Sequence[str], *, background: bool) -> list[Vectors]:
        vectors = await self._embedder.embed(texts, background=background)
        return [one for one in vectors if not self._scorer.is_small_talk(one)]

    async def _prepare(self, replies: Sequence[Reply]) -> dict[str, ReplyVectors]:
        deadline = time.monotonic() + MAX_PREPARE_S
        return {
            reply.key: known or await self._vectors_of(reply)
            for reply in replies
            if (known := self._find(reply)) or time.monotonic() < deadline
        }

    def _find(self, reply: Reply) -> ReplyVectors | None:
        if reply.key not in self._replies:
            return None
        old, vectors = self._replies[reply.key]
        return vectors if old is reply or _content(old) == _content(reply) else None

    async def _vectors_of(self, reply: Reply) -> ReplyVectors:
        async with self._preparing:
            vectors = self._find(reply) or await embed_reply(self._embedder, reply)
            self._replies[reply.key] = (reply, vectors)
            return vectors


def _content(reply: Reply) -> object:
    return reply.name, reply.titles, reply.texts, reply.questions


async def embed_reply(embedder: Embedder, reply: Reply) -> ReplyVectors:
    tags = sorted(reply.texts, key=lambda tag: tag != "en")[:MAX_LANGUAGES]
    name = re.sub("[-_]", " ", reply.name).capitalize()
    titles = {tag: reply.titles.get(tag, name) for tag in tags}
    texts = await embedder.embed([f"{titles[tag]}. {fixed_text(reply.texts[tag])}" for tag in tags])
    texts += TITLE_WEIGHT * await embedder.embed(list(titles.values()))
    questions = await embedder.embed([essence(one) or one for one in reply.questions])
    times = map(parse_iso_time, reply.updated.values())
    return ReplyVectors(unit(texts.sum(axis=0)), pack(questions), max(times, default=0))
