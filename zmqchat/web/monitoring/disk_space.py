"""Judges the room that is left for an SQLite database, or on a node's machine."""

import contextlib
import os
import shutil
from pathlib import Path
from typing import NamedTuple

from zmqchat.config import Config, sqlite_path
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages.files import get_visitor_margin

# The warning starts this many reserves above the reserve.
WARNING_MARGIN = 3
MAX_MARGIN_BYTES = 5 * 1024**3


class DiskSpace(NamedTuple):
    """The same measure that decides whether a file is accepted."""

    free_bytes: int
    reserved_bytes: int
    full_warning: str = ""  # unused pages count as free, but the write-ahead log cannot use them
    folder: Path | None = None

    @property
    def warning_bytes(self) -> int:
        return self.reserved_bytes + min(WARNING_MARGIN * self.reserved_bytes, MAX_MARGIN_BYTES)

    @property
    def is_exhausted(self) -> bool:
        return bool(self.full_warning) or self.free_bytes < self.reserved_bytes

    @property
    def problem(self) -> str:
        """Describe a lack of space, or return ""."""
        place = f" in {self.folder}" if self.folder else ""
        goal = f"{place} (the warning ends at {self.warning_bytes / 1e6:,.0f} MB)"
        if self.full_warning:
            return self.full_warning + goal
        free = f"only {self.free_bytes / 1e6:,.0f} MB free{goal}"
        if self.is_exhausted:
            return f"{free}; uploads are rejected, and incoming files wait"
        if self.free_bytes < self.reserved_bytes + get_visitor_margin(self.reserved_bytes):
            free += ", so new visitors cannot send files"
        if self.free_bytes < self.warning_bytes:
            return f"{free}; below {self.reserved_bytes / 1e6:,.0f} MB, no files are accepted"
        return ""


def measure(database: Database, config: Config) -> DiskSpace | None:
    """Return None for a database server; see `check_machine`."""
    dialect = dialect_from_url(config.database)
    try:
        free_bytes = dialect.free_bytes(database)
    except OSError:  # its folder is gone, which the database check reports
        return None
    if free_bytes is None:
        return None
    folder = Path(sqlite_path(config.database) or "").resolve().parent
    return DiskSpace(free_bytes, config.limits.free_disk_bytes, dialect.full_disk_warning(), folder)


def check_machine(database: Database, config: Config) -> str:
    """Describe a lack of space on the machine of a node with a database server, or return ""."""
    # The server may be another member, but equal machines use the same folder.
    (data_folder,) = database.execute_sql("SELECT @@datadir").fetchone()
    folders = [Path(data_folder)] if data_folder else []
    if os.access(".", os.W_OK):  # a read-only image has no free space, and needs none
        folders.append(Path())
    for folder in folders:
        with contextlib.suppress(OSError):  # this machine has no such folder
            usage = shutil.disk_usage(folder)
            disk = DiskSpace(usage.free, config.limits.free_disk_bytes)
            # A small volume is not filling while most of it is free.
            if usage.free < min(disk.warning_bytes, usage.used):
                return f"only {usage.free / 1e6:,.0f} MB free on the disk of {folder.absolute()}"
    return ""
