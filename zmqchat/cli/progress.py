"""Progress output on stderr for long-running CLI commands."""

import sys
import time
from typing import Self

from zmqchat.cli.terminal import echo

TERMINAL_INTERVAL_S = 0.5
LOG_INTERVAL_S = 30.0
_CLEAR = "\r\x1b[K"


class Progress:
    """Updates one line on a terminal; otherwise prints a new line at intervals.

    with Progress() as progress:
        progress("read 1,000 messages")
    """

    def __init__(self) -> None:
        self._is_terminal = sys.stderr.isatty()
        self._interval_s = TERMINAL_INTERVAL_S if self._is_terminal else LOG_INTERVAL_S
        self._next_at = time.monotonic() + self._interval_s

    def __enter__(self) -> Self:
        return self

    def __call__(self, text: str) -> None:
        if time.monotonic() < self._next_at:
            return
        self._next_at = time.monotonic() + self._interval_s
        if self._is_terminal:
            echo(text, label=_CLEAR, err=True, nl=False)
        else:
            echo(text, err=True)

    def __exit__(self, *_: object) -> None:
        if self._is_terminal:
            echo(label=_CLEAR, err=True, nl=False)
