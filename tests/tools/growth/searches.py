"""Times searches in a filled database, and checks their results against the generated texts."""

import statistics
import time
from collections.abc import Iterator
from typing import NamedTuple

import peewee

from tests.tools.bench import filled
from tests.tools.bench.texts import chinese, english, texts
from zmqchat.features.search.messages import MessageSearch
from zmqchat.features.search.records import SearchPage
from zmqchat.features.search.scope import Scope
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer, may_see
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows

PAGE = 30  # as at the desk
TEAM = Viewer("anna", frozenset({"team1"}))
SMALL_TEAM = Viewer("anna", frozenset({filled.SMALL_TEAM}))


class Case(NamedTuple):
    """A search to time."""

    name: str
    q: str
    viewer: Viewer = UNRESTRICTED
    page: int = 1


def cases(pool: list[str]) -> list[Case]:
    words = english()
    numbered = next(text.split() for text in pool if text[-1].isdigit() and "the " in text)
    return [
        Case("most common word", "the"),
        Case("common word", "order"),
        Case("common word, page 2", "order", page=2),
        Case("two letters", "or"),
        Case("100th word", words[99]),
        Case("1,000th word", words[999]),
        Case("1,000th word, page 2", words[999], page=2),
        Case("5,000th word", words[4999]),
        Case("40,000th word", words[39_999]),
        Case("order number", numbered[-1]),
        Case("common + common", "order please"),
        Case("50th + 60th word", f"{words[49]} {words[59]}"),
        Case("200th + 300th word", f"{words[199]} {words[299]}"),
        Case("common + rare", f"the {numbered[-1]}"),
        Case("no hit", "reordering"),
        Case("common + common, no hit", "order 订单"),
        Case("Chinese, common", "订单"),
        Case("Chinese, one character", "货"),
        Case("Chinese, rare", chinese()[-1]),
        Case("Chinese, phrase", "订单发货"),
        Case("team, common word", "order", TEAM),
        Case("team, 1,000th word", words[999], TEAM),
        Case("team, no hit", "reordering", TEAM),
        Case("small team, common word", "order", SMALL_TEAM),
        Case("small team, 100th word", words[99], SMALL_TEAM),
    ]


class Result(NamedTuple):
    """The times and the outcome of a case."""

    case: Case
    first_ms: float
    median_ms: float
    hits: int
    remark: str  # "" if the page is full or the last one, and correct

    @property
    def failed(self) -> bool:
        return self.remark not in ("", _CONTINUES)


_CONTINUES = "short page with a cursor"


def measure(url: str, runs: int) -> Iterator[Result]:
    dialect = dialect_from_url(url)
    database = dialect.database(for_writing=False)
    unlimited = dialect.database(for_writing=False, no_timeout=True)
    with database.connection_context(), unlimited.connection_context():
        expected = _Expected(unlimited)
        for case in cases(expected.pool):
            search = MessageSearch(database, dialect.search, Scope.visible_to(case.viewer))
            started = time.perf_counter()
            try:
                yield _measure(search, case, runs, expected)
            except peewee.OperationalError as error:
                took_ms = 1000 * (time.perf_counter() - started)
                yield Result(case, took_ms, took_ms, 0, dialect.explain(error))


def _measure(search: MessageSearch, case: Case, runs: int, expected: _Expected) -> Result:
    before = None
    for _ in range(case.page - 1):
        before = search.page(case.q, before, PAGE).next
    took_ms = []
    for _ in range(runs):
        started = time.perf_counter()
        page = search.page(case.q, before, PAGE)
        took_ms.append(1000 * (time.perf_counter() - started))
    remark = _CONTINUES if page.next and len(page.hits) < PAGE else ""
    if not expected.agrees(case, before, page):
        remark = "WRONG RESULT"
    return Result(case, took_ms[0], statistics.median(took_ms), len(page.hits), remark)


class _Expected:
    """Derives the matches from how the database was filled, without any code of the search."""

    def __init__(self, database: Database) -> None:
        self._database = database
        ids = MessageTable.select(MessageTable.id).bind(database)
        self._first = ids.order_by(MessageTable.id).scalar()
        last = ids.order_by(MessageTable.id.desc()).scalar()
        self._step = filled.APART_MS << 22
        self._count = (last - self._first) // self._step + 1
        self.pool = texts(min(self._count, filled.MAX_TEXTS))

    def agrees(self, case: Case, before: str | None, page: SearchPage) -> bool:
        """Whether a page has exactly the visible matches between its two cursors, newest first."""
        ids = range(self._first, self._first + self._count * self._step, self._step)
        low, high = int(page.next or "0", 16), int(before or "f" * 16, 16)
        matching: list[int] = list(range(len(self.pool)))
        for word in case.q.split():
            matching = [n for n in matching if word in self.pool[n]]
        found = (
            ids[start + n]
            for start in range(0, self._count, len(self.pool))
            if ids[min(start + len(self.pool), self._count) - 1] >= low
            for n in matching
            if start + n < self._count
        )
        between = [one for one in found if low <= one < high]
        visible = self._visible(case.viewer, between) if case.viewer.restricted else between
        return page.complete and [int(hit.cursor, 16) for hit in page.hits] == visible[::-1]

    def _visible(self, viewer: Viewer, ids: list[int]) -> list[int]:
        if not ids:
            return []
        teams = ConversationTable.select(ConversationTable.id, ConversationTable.team)
        rows = fetch_rows(self._database, teams)
        own = {number for number, team in rows if may_see(viewer, team, None)}
        each = self._count // len(rows)
        numbers = ((one, (one - self._first) // self._step) for one in ids)
        return [one for one, i in numbers if filled.conversation_of(i, each, len(rows)) in own]
