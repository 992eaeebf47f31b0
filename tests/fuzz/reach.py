"""Records which handlers a fuzzer's input gets to.

A fuzzer first plays the simplest input of each type, and asserts that it arrived. Random input
cannot prove that: despite its seed, Hypothesis draws constants from all imported modules.
"""

import collections
import functools
from collections.abc import Callable
from typing import Any

import hypothesis
from hypothesis import strategies as st


@functools.cache
def simplest(strategy: st.SearchStrategy[Any]) -> Any:
    """Return the value with which Hypothesis always starts: the first of every choice."""
    drawn = []

    @hypothesis.settings(
        max_examples=1,
        phases=[hypothesis.Phase.generate],
        suppress_health_check=list(hypothesis.HealthCheck),
    )
    @hypothesis.given(strategy)
    def draw(value: Any) -> None:
        drawn.append(value)

    draw()
    return drawn[0]


class Reach(collections.Counter[Any]):
    """The number of calls that each type's handler has completed."""

    def counting(self, kind: Any, handler: Callable[..., Any]) -> Callable[..., Any]:
        def call(*arguments: Any) -> Any:
            result = handler(*arguments)
            self[kind] += 1
            return result

        return call

    def watch_table(self, handlers: dict[type, Callable[..., Any]]) -> None:
        handlers.update({kind: self.counting(kind, one) for kind, one in handlers.items()})
