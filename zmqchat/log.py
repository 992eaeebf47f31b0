"""Logging setup, and rate limiting for warnings that clients can trigger."""

import json
import logging
import sys
import time
from collections.abc import Callable
from typing import NamedTuple, TextIO, override

REPEAT_INTERVAL_S = 60.0
MAX_TRACKED_WARNINGS = 1000

_LINE_FORMAT = "%(asctime)s.%(msecs)03dZ %(levelname)-7s %(name)s: %(message)s"
_TIME_FORMAT = "%Y-%m-%dT%H:%M:%S"


class _MaskingFormatter(logging.Formatter):
    """Masks each line, since errors quote the input that caused them."""

    mask: Callable[[str], str] = str

    @override
    def format(self, record: logging.LogRecord) -> str:
        return self.mask(super().format(record))


class _Formatter(_MaskingFormatter):
    """Escapes control characters in untrusted input. Tracebacks keep their line breaks."""

    @override
    def formatMessage(self, record: logging.LogRecord) -> str:
        return _escape(super().formatMessage(record))

    @override
    def format(self, record: logging.LogRecord) -> str:
        # Indent continuation lines, so that exception text cannot imitate a log line.
        return "\n  ".join(map(_escape, super().format(record).split("\n")))


def _escape(text: str) -> str:
    return "".join(
        char if char.isprintable() else char.encode("unicode_escape").decode() for char in text
    )


def timestamp(at_s: float | None = None) -> str:
    """Format a log timestamp, defaulting to the current time."""
    now_ms = int((time.time() if at_s is None else at_s) * 1000)
    return f"{time.strftime(_TIME_FORMAT, time.gmtime(now_ms // 1000))}.{now_ms % 1000:03}Z"


def format_json_line(
    node: str, message: str, *, logger: str, level: str = "INFO", at_s: float | None = None
) -> str:
    """Format a log line as ASCII-only JSON, which cannot contain terminal control sequences.

    ``node`` names the process: a node, a forwarder, or "up" for the supervisor (`zmqchat up`).
    ``at_s`` defaults to the current time.
    """
    line = {
        "time": timestamp(at_s),
        "level": level,
        "logger": logger,
        "node": node,
        "message": message,
    }
    return json.dumps(line)


class _JsonFormatter(_MaskingFormatter):
    def __init__(self, node: str) -> None:
        super().__init__("%(message)s")  # the base class appends any traceback
        self._node = node

    @override
    def format(self, record: logging.LogRecord) -> str:
        return format_json_line(
            self._node,
            super().format(record),
            logger=record.name,
            level=record.levelname,
            at_s=record.created,
        )


def configure_logging(
    stream: TextIO | None = None, level: int | str = logging.INFO, *, json_node: str | None = None
) -> None:
    """Log messages at ``level`` or above to ``stream`` (default: stderr).

    If ``json_node`` is set, write JSON lines with that node name instead of plain text.
    """
    formatter = (
        _Formatter(_LINE_FORMAT, _TIME_FORMAT) if json_node is None else _JsonFormatter(json_node)
    )
    formatter.converter = time.gmtime
    handler = logging.StreamHandler(stream or sys.stderr)
    handler.setFormatter(formatter)
    logging.basicConfig(level=level, handlers=[handler], force=True)


def mask_log(mask: Callable[[str], str]) -> None:
    """Pass every line through ``mask`` from now on. Call this after `configure_logging`."""
    for handler in logging.getLogger().handlers:
        if isinstance(handler.formatter, _MaskingFormatter):
            handler.formatter.mask = mask


def filter_log(should_log: Callable[[logging.LogRecord], bool]) -> None:
    """Log only the records that pass from now on. Call this after `configure_logging`."""
    for handler in logging.getLogger().handlers:
        if isinstance(handler.formatter, _MaskingFormatter):
            handler.filters = [should_log]


class _LastWarning(NamedTuple):
    at_s: float
    suppressed: int  # number of repeats suppressed since then


class RateLimitedLog:
    """Logs each combination of warning and address at most once per `REPEAT_INTERVAL_S`.

    The next logged line reports how many repeats were suppressed. Once `MAX_TRACKED_WARNINGS`
    combinations are being tracked, any further addresses are grouped together.
    """

    def __init__(self, log: logging.Logger, now: Callable[[], float] = time.monotonic) -> None:
        self._log = log
        self._now = now
        self._last_warnings: dict[tuple[str, str], _LastWarning] = {}

    def warn(self, message: str, address: str, detail: str = "") -> bool:
        """Log a warning about a client address; return False if it was suppressed as a repeat.

        Pass client-controlled text in ``detail``. Otherwise clients could bypass the rate limit.
        """
        key = (message, address)
        if key not in self._last_warnings and len(self._last_warnings) >= MAX_TRACKED_WARNINGS:
            self._prune()
            if len(self._last_warnings) >= MAX_TRACKED_WARNINGS:
                key = (message, "further addresses")
        last = self._last_warnings.get(key)
        if last is not None and self._now() - last.at_s < REPEAT_INTERVAL_S:
            self._last_warnings[key] = last._replace(suppressed=last.suppressed + 1)
            return False
        suffix = (
            f"; {last.suppressed} similar warnings suppressed" if last and last.suppressed else ""
        )
        self._last_warnings[key] = _LastWarning(self._now(), 0)
        self._log.warning("%s: %s%s%s", key[1], message, detail and f": {detail}", suffix)
        return True

    def _prune(self) -> None:
        cutoff_s = self._now() - REPEAT_INTERVAL_S
        self._last_warnings = {
            k: last for k, last in self._last_warnings.items() if last.at_s > cutoff_s
        }
