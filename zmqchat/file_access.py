"""File ownership: explains denied access, and hands files created by root to services."""

from __future__ import annotations

import contextlib
import errno
import os
import pwd
import stat
from pathlib import Path


def reason(error: OSError) -> str:
    """Return the cause of a file error; for denied access, with the owner and this account."""
    text = error.strerror or str(error)
    if error.errno != errno.EACCES or not isinstance(error.filename, str | bytes | os.PathLike):
        return text
    path = Path(os.fsdecode(error.filename)).absolute()
    folders = reversed(path.parents)
    inaccessible = (one for one in folders if not os.access(one, os.X_OK, effective_ids=True))
    denied = next(inaccessible, None) or (path if path.exists() else path.parent)
    owner, own = _user_name(denied.stat().st_uid), _user_name(os.geteuid())
    return f"{text}; {denied} belongs to {owner}, and this process runs as {own}"


def write_problem(path: Path) -> str:
    """Return why this process cannot read and write a file or folder, "" if it can.

    The file is not opened: closing it would release the locks that SQLite holds on it.
    """
    if os.access(path, os.R_OK | os.W_OK, effective_ids=True):
        return ""
    try:
        is_read_only = os.statvfs(path).f_flag & os.ST_RDONLY
    except OSError as error:
        return reason(error)
    number = errno.EROFS if is_read_only else errno.EACCES
    return f"cannot be written: {reason(OSError(number, os.strerror(number), str(path)))}"


def _user_name(number: int) -> str:
    try:
        return pwd.getpwuid(number).pw_name
    except KeyError:
        return str(number)


def match_folder_owner(*paths: Path) -> None:
    """As root, change the owner of files created by root to the owner of their folder.

    Otherwise a service that runs as that owner could not use them, such as a key or a database.
    """
    if os.geteuid() != 0:
        return
    for path in paths:
        with contextlib.suppress(OSError):
            folder, found = path.parent.stat(), path.lstat()
            # Never a link, which would change the owner of another file.
            ours = found.st_uid == 0 and found.st_nlink == 1 and stat.S_ISREG(found.st_mode)
            if ours and folder.st_uid != 0:
                os.chown(path, folder.st_uid, folder.st_gid, follow_symlinks=False)
