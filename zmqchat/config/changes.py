"""Notices that nodes.yaml has been edited. A node applies its values only at the start."""

import contextlib
import logging
import time
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from zmqchat.config.loading import load
from zmqchat.config.schema import Config
from zmqchat.errors import ConfigError

if TYPE_CHECKING:
    from asyncio import Future

log = logging.getLogger("zmqchat.config")

REREAD_S = 5.0  # for the files that it names, such as the mesh keys


class FileState(NamedTuple):
    """A file as it is now. It holds no values but the nodes' names, since it is reported."""

    node_names: list[str]
    changed_sections: list[str]
    is_invalid: bool = False

    @classmethod
    def of(cls, config: Config) -> FileState:
        """Return the state of a file that has exactly this configuration."""
        return cls([node.name for node in config.nodes], [])


def describe_changes(sections: list[str], *, is_invalid: bool) -> str:
    """Complete a sentence about the file; return "" if its values are unchanged."""
    if is_invalid:
        return "is now invalid or unreadable, so a restart would fail"
    return f"has changed since the start: {', '.join(sections)}" if sections else ""


class WatchedFile:
    """The file at ``path``, from which ``config`` was loaded."""

    def __init__(self, path: Path, config: Config) -> None:
        self._path = path.absolute()
        self._config = config
        self._last: tuple[list[float], FileState] | None = None
        self._reading: Future[FileState] | None = None

    async def get_state(self, timeout_s: float) -> FileState:
        """Return the last known state if the disk is slow. A stuck read holds only one thread."""
        import asyncio  # noqa: PLC0415 - every command imports this module, and most need no loop

        if self._reading is None or self._reading.done():
            self._reading = asyncio.get_running_loop().run_in_executor(None, self.read_state)
        if (await asyncio.wait([reading := self._reading], timeout=timeout_s))[0]:
            return reading.result()
        return self._last[1] if self._last else FileState.of(self._config)

    def read_state(self) -> FileState:
        """Blocking. /ops asks every second, so a recent result serves until the file is written."""
        version = [time.monotonic() // REREAD_S]
        with contextlib.suppress(OSError):
            stat = self._path.stat()
            version += [stat.st_ino, stat.st_size, stat.st_ctime_ns]
        if self._last is None or self._last[0] != version:
            self._last = version, self._compare()
        return self._last[1]

    def log_changes(self) -> None:
        """Blocking."""
        state = self.read_state()
        if text := describe_changes(state.changed_sections, is_invalid=state.is_invalid):
            log.warning("%s %s; a node applies it only when it starts", self._path, text)

    def _compare(self) -> FileState:
        try:
            current = load(self._path)
        except ConfigError:
            return FileState.of(self._config)._replace(is_invalid=True)
        changed = [
            section
            for section in Config.__struct_fields__
            if getattr(current, section) != getattr(self._config, section)
        ]
        return FileState.of(current)._replace(changed_sections=sorted(changed))
