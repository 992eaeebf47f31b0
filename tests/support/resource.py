"""Context managers as classes, with setup and teardown in one generator."""

import abc
import contextlib
from collections.abc import Iterator
from types import TracebackType
from typing import Self


class Resource(abc.ABC):
    """Runs `held` to its ``yield`` when a ``with`` block begins, and the rest when it ends."""

    @abc.abstractmethod
    def held(self) -> Iterator[None]:
        """Set up, yield once, and tear down; an exception in the block is raised at the yield."""

    def __enter__(self) -> Self:
        self._block = contextlib.contextmanager(self.held)()
        self._block.__enter__()
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> bool | None:
        return self._block.__exit__(kind, error, trace)
