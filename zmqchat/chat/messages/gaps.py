"""Reads a conversation's missing messages from the store, with throttling.

A *gap* is a range of sequence numbers (seqs) whose messages have not arrived over the mesh.
"""

import asyncio
import random
from typing import NamedTuple

from zmqchat.chat.messages.reorder import Gap
from zmqchat.chat.sessions.hub import encode_page
from zmqchat.cluster.cluster import Cluster
from zmqchat.store.database import Store
from zmqchat.store.messages import conversations

MAX_CONCURRENT_READS = 8  # a lost link can leave gaps in every conversation at once
READ_JITTER_PER_NODE_S = 0.002  # spreads out the reads when many nodes are affected
MAX_READ_JITTER_S = 0.5


class GapPage(NamedTuple):
    """The first messages of a gap, up to the maximum that can be queued for a client."""

    events: dict[int, bytes]  # encoded messages by seq
    head: int | None  # the latest stored seq, if it is below the end of the gap
    last: int | None  # the last seq of the page, if more messages remain


class GapReader:
    """Reads gaps after a random delay; ``read_slots`` limits the number of concurrent queries."""

    def __init__(
        self, store: Store, read_slots: asyncio.Semaphore, cluster: Cluster, rng: random.Random
    ) -> None:
        self.count = 0  # number of reads started
        self._store = store
        self._read_slots = read_slots
        self._cluster = cluster
        self._rng = rng

    async def read(self, gap: Gap) -> GapPage:
        """Return the first page of a gap. May raise `StoreUnavailable`."""
        jitter_s = min(MAX_READ_JITTER_S, READ_JITTER_PER_NODE_S * self._cluster.active_peer_count)
        await asyncio.sleep(self._rng.uniform(0, jitter_s))
        self.count += 1
        async with self._read_slots:
            # Read the latest seq first: messages committed between the two reads have higher seqs,
            # and will be read later. If the reads were swapped, those messages would be skipped.
            stored_last_seq = await self._store.read(conversations.last_seq, gap.conversation)
            messages = await self._store.read(
                conversations.read_range,
                gap.conversation,
                gap.first,
                min(gap.last, stored_last_seq),
            )
        page = encode_page(messages)
        seqs = [message.seq for message in messages[: len(page)]]
        return GapPage(
            events=dict(zip(seqs, page, strict=True)),
            head=stored_last_seq if stored_last_seq < gap.last else None,
            last=seqs[-1] if len(page) < len(messages) else None,
        )
