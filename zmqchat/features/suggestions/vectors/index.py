"""A node's copy of the examples. It only selects candidates, which the database then confirms."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from zmqchat.features.suggestions.model.files import DIMENSIONS
from zmqchat.features.suggestions.questions import NO_REPLY
from zmqchat.features.suggestions.vectors.scoring import (
    SCALE,
    Evidence,
    Packed,
    ReplyVectors,
    Vectors,
)

CANDIDATES = 5  # replies by their text, and as many by their nearest example
NEWEST = 30  # examples per candidate; only the nearest ones would make any question look familiar
NEAREST = 3


class ExamplePage(NamedTuple):
    """The examples within a range of revisions."""

    state: tuple[int, int]
    columns: NDArray[np.int64]  # revisions, times, and the numbers of replies and teams
    vectors: Packed


class Candidate(NamedTuple):
    """The examples that matter for one reply and one question."""

    revisions: list[int]
    evidence: Evidence

    def only(self, confirmed: set[int]) -> Evidence:
        rows = [row for row, revision in enumerate(self.revisions) if revision in confirmed]
        return Evidence(self.evidence.vectors[rows], self.evidence.times[rows])


class ExampleIndex:
    """Its methods must run in the model's thread."""

    def __init__(self) -> None:
        self.pages: Mapping[int, ExamplePage] = {}  # replaced on each change
        self._numbers: dict[str, int] = {}

    def put(self, start: int, state: tuple[int, int], rows: Sequence[tuple[Any, ...]]) -> None:
        columns = np.array([(*row[:2], *self._number(row[2:4])) for row in rows], np.int64)
        vectors = np.frombuffer(b"".join(row[4] for row in rows), np.int8).reshape(-1, DIMENSIONS)
        page = ExamplePage(state, columns.reshape(-1, 4).T.copy(), vectors)
        self.pages = {**self.pages, start: page}

    def retain(self, starts: set[int]) -> None:
        self.pages = {start: page for start, page in self.pages.items() if start in starts}

    def search(
        self,
        asked: Vectors,
        clauses: Sequence[Vectors],
        replies: Mapping[str, ReplyVectors],
        teams: frozenset[str] | None,
        junk: frozenset[int],
    ) -> dict[str, Candidate]:
        """Return the likeliest replies by key, and the rejected questions under `NO_REPLY`.

        To save a pass over all examples, ``clauses`` are compared only with the replies.
        """
        pages = [self.pages[start] for start in sorted(self.pages)] or [_EMPTY]
        revisions, times, owners, their_teams = np.hstack([page.columns for page in pages])
        similarity = np.concatenate([_compare(page.vectors, asked) for page in pages])
        if teams is not None:
            owners[~np.isin(their_teams, self._number(["", *teams]))] = 0
        if junk:
            owners[np.isin(revisions, list(junk))] = 0
        numbers = dict(zip([NO_REPLY, *replies], self._number([NO_REPLY, *replies]), strict=True))
        nearest = np.zeros(len(self._numbers) + 1, np.float32)
        np.maximum.at(nearest, owners, similarity)
        found, readings = {}, np.vstack([asked, *clauses])
        scores = {key: float(nearest[numbers[key]]) for key in replies}
        for key in _shortlist(readings, replies, scores):
            rows = np.flatnonzero(owners == numbers[key])
            closest = rows[np.argsort(similarity[rows], kind="stable")[-NEAREST:]]
            rows = np.union1d(closest, rows[-NEWEST:])
            evidence = Evidence(_gather(pages, rows), times[rows])
            found[key] = Candidate(revisions[rows].tolist(), evidence)
        return found

    def _number(self, names: Iterable[str]) -> list[int]:
        return [self._numbers.setdefault(name, len(self._numbers) + 1) for name in names]


_EMPTY = ExamplePage((0, 0), np.empty((4, 0), np.int64), np.empty((0, DIMENSIONS), np.int8))


def _compare(vectors: Packed, asked: Vectors) -> Vectors:
    floats = vectors.astype(np.float32)
    return np.asarray(np.maximum.reduce([floats @ one for one in asked]) / SCALE)


def _shortlist(
    asked: Vectors, replies: Mapping[str, ReplyVectors], nearest: dict[str, float]
) -> set[str]:
    by_text = {key: (asked @ reply.text).max() for key, reply in replies.items()}
    for key, reply in replies.items():
        if len(reply.questions):
            nearest[key] = max(nearest[key], float(_compare(reply.questions, asked).max()))
    best = (sorted(scores, key=scores.__getitem__)[-CANDIDATES:] for scores in (by_text, nearest))
    return {NO_REPLY}.union(*best)


def _gather(pages: Sequence[ExamplePage], rows: NDArray[np.intp]) -> Packed:
    ends = np.cumsum([len(page.vectors) for page in pages])
    places = zip(np.searchsorted(ends, rows, side="right"), rows, strict=True)
    vectors = [pages[page].vectors[row - ends[page]] for page, row in places]
    return np.array(vectors, np.int8).reshape(-1, DIMENSIONS)
