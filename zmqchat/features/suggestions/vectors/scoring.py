"""Decides how well a reply fits a question. Check changes with ``scripts/suggestions quality``."""

from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

Vectors = NDArray[np.float32]
Packed = NDArray[np.int8]

SCALE = 400  # the components of a unit vector are small enough to fit a byte after this
TITLE_WEIGHT = 0.4
TEXT_WEIGHT = 10  # a reply's text counts as much as this many examples
SMALL_TALK_SHARE = 0.5  # how much of the direction that all small talk shares is removed
NO_ANSWER_WEIGHT = 0.3
THRESHOLD = 0.327
# Examples make a reply more similar to every question. Rejections offset that; until then, this.
EXAMPLE_BIAS = 0.3
SIMILAR_QUESTION = 0.8  # one example this similar is enough
SAME_QUESTION = 0.9
NO_FIT = -1.0


class ReplyVectors(NamedTuple):
    """The meaning of a reply, and of the questions that the team has typed for it."""

    text: Vectors
    questions: Packed
    changed_at: int


class Evidence(NamedTuple):
    """Learned questions, and when each was learned."""

    vectors: Packed
    times: NDArray[np.int64]


def unit(vectors: NDArray[np.floating[Any]]) -> Vectors:
    lengths = np.maximum(np.linalg.norm(vectors, axis=-1, keepdims=True), 1e-9)
    return np.asarray(vectors / lengths, np.float32)


def pack(vectors: Vectors) -> Packed:
    return np.asarray(np.clip(np.round(vectors * SCALE), -127, 127), np.int8)


class Scorer:
    """Scores each reply by itself, so that a short list of replies gives no false matches."""

    def __init__(self, small_talk: Vectors) -> None:
        self._common = unit(small_talk.mean(axis=0))
        self._small_talk = self._focus(small_talk)

    def is_small_talk(self, question: Vectors) -> bool:
        return bool((self._small_talk @ self._focus(question)).max() >= SIMILAR_QUESTION)

    def score(
        self, question: Vectors, reply: ReplyVectors, used: Evidence, rejected: Evidence
    ) -> float:
        """Return a positive number if the reply fits."""
        asked = self._focus(question)
        learned, typed = self._focus(used.vectors), self._focus(reply.questions)
        # A rejection says nothing about a text that was written later.
        unfit = (self._focus(rejected.vectors) @ asked) * (rejected.times >= reply.changed_at)
        rejected_at = rejected.times[unfit >= SAME_QUESTION].max(initial=0)
        is_typed = (typed @ asked >= SAME_QUESTION).any()
        used_at = used.times[learned @ asked >= SAME_QUESTION].max(initial=0)
        if rejected_at > used_at and not is_typed:
            return NO_FIT
        known = np.concatenate([learned, typed])
        centre = unit(TEXT_WEIGHT * self._focus(reply.text) + known.sum(axis=0))
        bias = EXAMPLE_BIAS * len(known) / (len(known) + TEXT_WEIGHT)
        no_answer = max((self._small_talk @ asked).max() + bias, unfit.max(initial=0))
        overall = centre @ asked - NO_ANSWER_WEIGHT * no_answer - THRESHOLD
        return float(max(overall, 2 * ((known @ asked).max(initial=0) - SIMILAR_QUESTION)))

    def _focus(self, vectors: Vectors | Packed) -> Vectors:
        floats = vectors.astype(np.float32)
        return unit(floats - SMALL_TALK_SHARE * (floats @ self._common)[..., None] * self._common)
