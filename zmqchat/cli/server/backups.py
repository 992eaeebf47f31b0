"""Names and rotates the files in a server's backup folder."""

from __future__ import annotations

import time
from pathlib import Path

RETENTION_DAYS = 14
_RETENTION_S = RETENTION_DAYS * 24 * 3600


def new_backup_path(folder: Path, suffix: str = "") -> Path:
    """Return a path with the current time in its name. Create the folder if needed."""
    folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    return folder / f"{time.strftime('%Y-%m-%d-%H%M%S')}{suffix}.backup"


def delete_expired(folder: Path) -> None:
    """Delete old backups, also interrupted ones, but no files that the operator has named."""
    dated = "????-??-??-??????*.backup"
    for file in [*folder.glob(dated), *folder.glob(f"{dated}.part")]:
        if file.stat().st_mtime < time.time() - _RETENTION_S:
            file.unlink()
