"""The delay before a retry. ``retries`` counts the earlier retries, so it starts at 0."""

from collections.abc import Sequence

_MAX_DOUBLINGS = 30  # a long outage would overflow a float


def exponential[Delay: (int, float)](retries: int, first: Delay, longest: Delay) -> Delay:
    """Double the delay with each retry, up to ``longest``."""
    return min(first * (1 << min(retries, _MAX_DOUBLINGS)), longest)


def stepped[Delay: (int, float)](retries: int, delays: Sequence[Delay]) -> Delay:
    """Follow ``delays``, then repeat the last one."""
    return delays[min(retries, len(delays) - 1)]
