"""A node's cache of all replies and sections."""

import asyncio
from collections.abc import Sequence

import msgspec

from zmqchat.features.replies import queries, rows
from zmqchat.features.replies.records import Reply, Section
from zmqchat.i18n.catalogues import closest_tags
from zmqchat.store.database import Store
from zmqchat.store.db import key_values
from zmqchat.store.db.read_order import Urgency, reading_as


class Library:
    """Checks the revision on every call, so no node shows an article after it was unpublished.

    Results are the same objects until something changes. A new count of uses is not a change.
    """

    def __init__(self, store: Store) -> None:
        self._store = store
        self._lock = asyncio.Lock()
        self._revision: str | None = None
        self._is_loaded = False
        self._replies: Sequence[Reply] = []
        self._sections: Sequence[Section] = []
        self._articles: dict[str, Sequence[Reply]] = {"": []}

    async def read(self) -> Sequence[Reply]:
        await self._refresh()
        return self._replies

    async def articles(self, site: str | None) -> Sequence[Reply]:
        """Return the replies that the customers of a site may read."""
        await self._refresh()
        return self._articles.get(site or "", self._articles[""])

    async def sections(self) -> Sequence[Section]:
        await self._refresh()
        return self._sections

    async def _refresh(self) -> None:
        revision = await self._store.read(key_values.get, rows.REVISION)
        async with self._lock:
            if self._is_loaded and revision == self._revision:
                return
            with reading_as(Urgency.ACTION):  # customers wait for this lock too
                replies = await self._store.read(queries.read, self._replies)
                sections = await self._store.read(queries.read_sections)
            if sections != self._sections:
                self._sections = sections
            if _without_uses(replies) != _without_uses(self._replies):
                self._replies, self._articles = replies, _articles_by_site(replies)
            self._revision = revision
            self._is_loaded = True


def _without_uses(replies: Sequence[Reply]) -> list[Reply]:
    return [msgspec.structs.replace(reply, uses=0) for reply in replies]


def _articles_by_site(replies: Sequence[Reply]) -> dict[str, Sequence[Reply]]:
    articles = [reply for reply in replies if reply.public]
    sites = {"", *(site for article in articles for site in article.sites)}
    return {site: [one for one in articles if not one.sites or site in one.sites] for site in sites}


def pick_language(reply: Reply, *wanted: str | None) -> str:
    """Return the reply's best language: one of ``wanted``, else English, else its first."""
    matches = (match for tag in (*wanted, "en") if tag for match in closest_tags(reply.texts, tag))
    return next(matches, next(iter(reply.texts), "en"))
