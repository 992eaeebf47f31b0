"""Explains permission errors, replaces files, and fixes the ownership of those created by root."""

from __future__ import annotations

import contextlib
import errno
import os
import pwd
import stat
import tempfile
from pathlib import Path


def describe_os_error(error: OSError) -> str:
    """Describe a file error. For a permission error, name the owner and the current user."""
    text = error.strerror or str(error)
    if error.errno != errno.EACCES or not isinstance(error.filename, str | bytes | os.PathLike):
        return text
    path = Path(os.fsdecode(error.filename)).absolute()
    parents = reversed(path.parents)
    inaccessible_parents = (
        parent for parent in parents if not os.access(parent, os.X_OK, effective_ids=True)
    )
    denied_path = next(inaccessible_parents, None) or (path if path.exists() else path.parent)
    owner, user = _user_name(denied_path.stat().st_uid), _user_name(os.geteuid())
    return f"{text}; {denied_path} belongs to {owner}, and this process runs as {user}"


def write_problem(path: Path) -> str:
    """Return why this process cannot read and write a file or directory, or "" if it can.

    The file is not opened: closing it would release the locks that SQLite holds on it.
    """
    if os.access(path, os.R_OK | os.W_OK, effective_ids=True):
        return ""
    try:
        is_read_only = os.statvfs(path).f_flag & os.ST_RDONLY
    except FileNotFoundError:  # other processes delete and recreate SQLite's WAL at any time
        return ""
    except OSError as error:
        return describe_os_error(error)
    if os.access(path, os.R_OK | os.W_OK, effective_ids=True):  # it has just been recreated
        return ""
    error_number = errno.EROFS if is_read_only else errno.EACCES
    write_error = OSError(error_number, os.strerror(error_number), str(path))
    return f"cannot be written: {describe_os_error(write_error)}"


def _user_name(uid: int) -> str:
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return str(uid)


def match_directory_owner(*paths: Path) -> None:
    """When running as root, change the owner of root-owned files to their directory's owner.

    Otherwise a service running as that user could not open a key or database that root created.
    """
    if os.geteuid() != 0:
        return
    for path in paths:
        with contextlib.suppress(OSError):
            directory, file = path.parent.stat(), path.lstat()
            # Skip symbolic and hard links, which could point to any file on the system.
            is_root_file = file.st_uid == 0 and file.st_nlink == 1 and stat.S_ISREG(file.st_mode)
            if is_root_file and directory.st_uid != 0:
                os.chown(path, directory.st_uid, directory.st_gid, follow_symlinks=False)


def replace_file(path: Path, content: bytes, mode: int = 0o600) -> None:
    """Replace a file atomically and durably. It belongs to the owner of its directory."""
    descriptor, name = tempfile.mkstemp(dir=path.parent)
    draft = Path(name)
    try:
        with os.fdopen(descriptor, "wb") as stream:
            stream.write(content)
            stream.flush()
            os.fchmod(descriptor, mode)
            match_directory_owner(draft)
            os.fsync(descriptor)
        draft.replace(path)
    finally:
        draft.unlink(missing_ok=True)
    _sync_directory(path.parent)


def _sync_directory(path: Path) -> None:
    with contextlib.suppress(OSError):  # not every file system can
        descriptor = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
        try:
            os.fsync(descriptor)
        finally:
            os.close(descriptor)
