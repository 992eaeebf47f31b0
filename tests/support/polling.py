"""The pauses of a loop that waits for a condition."""

from collections.abc import Iterator

from tests import IS_PYTEST

GROWTH = 1.2 if IS_PYTEST else 1  # a test waits about a fifth longer than it must
MAX_PAUSE_S = 0.1


def pauses(first_s: float) -> Iterator[float]:
    """Yield growing pauses: on a busy machine, frequent checks slow down what they wait for."""
    pause_s = first_s
    while True:
        yield pause_s
        pause_s = max(first_s, min(pause_s * GROWTH, MAX_PAUSE_S))
