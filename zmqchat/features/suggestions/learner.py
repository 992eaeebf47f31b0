"""Learns from stored answers that have the text of a reply.

New messages are read at once. A second pass, whose position is stored, follows ten seconds behind
and finds those that were committed out of order. It starts in the past whenever a text changes,
after an import, and if its position is in the future. Ids from the future wait for their time.
"""

import asyncio
import contextlib
import secrets
import time
from typing import Any, NamedTuple

from peewee import Case, fn

from zmqchat.errors import Refused
from zmqchat.features.replies.library import Library
from zmqchat.features.replies.records import Reply, digest
from zmqchat.features.suggestions import examples, questions
from zmqchat.features.suggestions.data import POSITION
from zmqchat.features.suggestions.model.embedder import Embedder, ModelUnavailable
from zmqchat.features.suggestions.questions import AskedQuestion
from zmqchat.features.suggestions.reply_text import MAX_COMPARED_CHARS, ReplyMatcher
from zmqchat.features.suggestions.suggester import Suggester
from zmqchat.store.cases import imported
from zmqchat.store.db import key_values
from zmqchat.store.db.clock import first_future_id
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.ids import lowest_id
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import LOOK_BACK_MS
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.jobs.leases import Lease
from zmqchat.store.models import ConversationTable, MessageTable
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

HISTORY_MESSAGES = 200_000
BATCH_MESSAGES = 500
BATCH_EXAMPLES = 30
BUSY_MESSAGES_PER_S = 200  # learning waits while the cluster stores more
IDLE_MS = 2000  # the cluster is idle after this long without a message
ACTIVE_PAUSE_FACTOR = 4  # otherwise, a pause lasts this many times as long as the batch before it
MAX_PAUSE_S = 5.0
POLL_INTERVAL_S = 1.0
CLEAN_INTERVAL_S = 60.0


class _AnswerBatch(NamedTuple):
    last_id: int
    pairs: list[tuple[list[AskedQuestion], Reply]]


class Learner:
    """Runs on one of the nodes that have the model. As a timed job, it would delay alerts."""

    def __init__(self, services: Services) -> None:
        self.tasks = (
            PeriodicTask(
                "learn from answers",
                self.step,
                lambda: self._pause_s,
                is_needed=lambda: services.config.suggestions.enabled,
            ),
            PeriodicTask("delete obsolete examples", self.clean, lambda: CLEAN_INTERVAL_S),
        )
        self._services = services
        self._store = services.store
        self._lease = Lease(services.store, "examples_lease", secrets.token_hex(8))
        self._matcher = ReplyMatcher([])
        self._texts_hash = ""
        self._stepping = asyncio.Lock()
        self._newest_id = 0
        self._cleaned_at = 0
        self._pause_s = POLL_INTERVAL_S

    async def step(self) -> None:
        async with self._stepping:
            await self._step()

    async def _step(self) -> None:
        self._pause_s, now_ms = POLL_INTERVAL_S, self._services.clock.now_ms()
        if not self._services.component(Embedder).is_ready or not await self._load_replies():
            return
        if await self._has_stored_more(BUSY_MESSAGES_PER_S, 1000):
            return
        settled_id, until_id = lowest_id(now_ms - LOOK_BACK_MS), first_future_id(now_ms)
        with contextlib.suppress(ModelUnavailable):
            after_id = self._newest_id if settled_id < self._newest_id <= until_id else settled_id
            self._newest_id = await self._learn(after_id, until_id)
            pass_id, position = await self._store.read(_read_position, self._texts_hash, now_ms)
            if (reached := await self._learn(position, settled_id)) != position:
                await self._store.write(_save_position, pass_id, reached)

    async def clean(self) -> None:
        now_ms = self._services.clock.now_ms()
        if await self._store.read(key_values.get, examples.REVISION) is None:
            return
        keys = [reply.key for reply in await self._services.component(Library).read()]
        while obsolete := await self._store.read(examples.find_obsolete, keys, self._cleaned_at):
            await self._store.write_chunk(examples.delete, obsolete)
        self._cleaned_at = now_ms - LOOK_BACK_MS

    async def _has_stored_more(self, messages: int, within_ms: int) -> bool:
        now_ms = self._services.clock.now_ms()
        nth_id = await self._store.read(_nth_newest_id, messages, now_ms)
        return nth_id > lowest_id(now_ms - within_ms)

    async def _load_replies(self) -> bool:
        replies = await self._services.component(Library).read()
        if replies is not self._matcher.replies:
            self._matcher = await asyncio.to_thread(ReplyMatcher, replies, self._matcher)
            self._newest_id = 0
            texts = sorted((reply.key, *sorted(reply.texts.values())) for reply in replies)
            self._texts_hash = await asyncio.to_thread(lambda: digest(repr(texts)))
        return bool(replies)

    async def _learn(self, after_id: int, until_id: int) -> int:
        """Learn from one batch of messages; return the id of the last one."""
        started = time.monotonic()
        rows = await self._store.read(_select_messages, after_id, until_id)
        if not rows or not await self._lease.acquire_or_renew():
            return after_id
        batch = await self._store.read(_find_pairs, rows, self._matcher)
        ranker = await self._services.component(Suggester).ranker()
        for asked, reply in batch.pairs:
            question, vector = await ranker.make_example(asked, reply)
            if vector:
                with contextlib.suppress(Refused):  # the customer has been erased
                    await self._store.write(
                        examples.save, question, reply.key, vector, UNRESTRICTED, is_inferred=True
                    )
        if batch.pairs:
            await ranker.load_examples()
        if len(rows) == BATCH_MESSAGES or len(batch.pairs) == BATCH_EXAMPLES:
            factor = ACTIVE_PAUSE_FACTOR if await self._has_stored_more(0, IDLE_MS) else 1
            self._pause_s = min(factor * (time.monotonic() - started), MAX_PAUSE_S)
        return batch.last_id


def _find_pairs(
    database: Database, rows: list[tuple[Any, ...]], matcher: ReplyMatcher
) -> _AnswerBatch:
    pairs = []
    for message_id, customer, seq, at, answer in rows:
        if not answer or (reply := matcher.find(answer)) is None:
            continue
        asked = questions.read_last(database, customer, seq)
        # An answer replaces only an earlier rejection.
        if asked and all(not one.reply and (one.learned_at or 0) <= at for one in asked):
            pairs.append((asked, reply))
        if len(pairs) == BATCH_EXAMPLES:
            return _AnswerBatch(message_id, pairs)
    return _AnswerBatch(rows[-1][0], pairs)


@PreparedQuery
def _select_messages(after_id: int, until_id: int) -> Any:
    message, customer = MessageTable, ConversationTable.customer
    is_answer = (message.author != customer) & ~message.is_withdrawn & ~message.is_interim
    answer = Case(None, [(is_answer, fn.SUBSTR(message.msg, 1, MAX_COMPARED_CHARS))])
    seen_seq = fn.COALESCE(message.after_seq, message.seq)  # a scheduled answer was written earlier
    return (
        message.select(message.id, customer, seen_seq, message.create_time, answer)
        .left_outer_join(ConversationTable)
        .where(message.id > after_id, message.id <= until_id)
        .order_by(message.id)
        .limit(BATCH_MESSAGES)
    )


def _nth_newest_id(database: Database, offset: int, now_ms: int) -> int:
    rows = _select_nth_newest(database, offset, first_future_id(now_ms))
    return next((message_id for (message_id,) in rows), 0)


@PreparedQuery
def _select_nth_newest(offset: int, until_id: int) -> Any:
    query = MessageTable.select(MessageTable.id).where(MessageTable.id <= until_id)
    return query.order_by(MessageTable.id.desc()).limit(1).offset(offset)


def _read_position(database: Database, texts_hash: str, now_ms: int) -> tuple[str, int]:
    """Return what identifies the current pass, and the last id that it has read."""
    pass_id = f"{texts_hash}{imported.last_import_ms(database) or ''}"
    stored_id, _, position = (key_values.get(database, POSITION.key) or "").partition(" ")
    if stored_id == pass_id:
        return pass_id, int(position)
    return pass_id, _nth_newest_id(database, HISTORY_MESSAGES, now_ms)


def _save_position(transactions: Transactions, pass_id: str, position: int) -> None:
    with transactions.write():
        key_values.put(transactions.database, POSITION.key, f"{pass_id} {position}")
