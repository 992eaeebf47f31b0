"""Explains permission errors, replaces files, and fixes the ownership of those created by root."""

import contextlib
import errno
import os
import pwd
import stat
import tempfile
from pathlib import Path
from typing import BinaryIO

from zmqchat.service_account import find_account, find_controlling_account, rights_for


def describe_os_error(error: OSError) -> str:
    """Describe a file error. For a permission error, name the owner and the current user."""
    text = error.strerror or str(error)
    if error.errno != errno.EACCES or not isinstance(error.filename, str | bytes | os.PathLike):
        return text
    path = Path(os.fsdecode(error.filename)).absolute()
    if account := find_controlling_account(path):
        return f"{text}; root uses {path} with the rights of the account {account.pw_name}"
    parents = reversed(path.parents)
    inaccessible_parents = (
        parent for parent in parents if not os.access(parent, os.X_OK, effective_ids=True)
    )
    denied_path = next(inaccessible_parents, None) or (path if path.exists() else path.parent)
    owner, user = _user_name(denied_path.stat().st_uid), _user_name(os.geteuid())
    if not user.isdigit():  # a container's host knows only the number
        user += f" (uid {os.geteuid()})"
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


def open_for_reading(path: Path) -> BinaryIO:
    """Open a file. Root follows the service account's links only as far as that account can."""
    try:
        with rights_for(path):
            return path.open("rb")
    except PermissionError:
        # Root may have put a private file directly into one of the account's folders.
        if not find_controlling_account(path.absolute().parent.parent):
            with contextlib.suppress(OSError):
                descriptor = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
                if _is_root_file(os.fstat(descriptor)):
                    return os.fdopen(descriptor, "rb")
                os.close(descriptor)
        raise


def _is_root_file(file: os.stat_result) -> bool:
    """Exclude symbolic and hard links, which could point to any file on the system."""
    return file.st_uid == 0 and file.st_nlink == 1 and stat.S_ISREG(file.st_mode)


def match_directory_owner(*paths: Path) -> None:
    """When running as root, change the owner of root-owned files to their directory's owner.

    Otherwise a service running as that user could not open a key or database that root created.
    If root shares the directory with the service account's group, that group may read the files.
    """
    if os.geteuid() != 0:
        return
    for path in paths:
        with contextlib.suppress(OSError):
            folder = os.open(path.parent, os.O_RDONLY | os.O_DIRECTORY)  # it cannot be swapped
            try:
                _match_owner(folder, path)
            finally:
                os.close(folder)


def _match_owner(folder: int, path: Path) -> None:
    directory, file = os.fstat(folder), os.lstat(path.name, dir_fd=folder)
    if not _is_root_file(file):
        return
    if directory.st_uid == 0:
        account = find_account()
        if not account or account.pw_gid != directory.st_gid or find_controlling_account(path):
            return
        os.chmod(path.name, stat.S_IMODE(file.st_mode) | stat.S_IRGRP, dir_fd=folder)
    os.chown(path.name, directory.st_uid, directory.st_gid, dir_fd=folder, follow_symlinks=False)


def replace_file(path: Path, content: bytes, mode: int = 0o600) -> None:
    """Replace a file atomically and durably. It belongs to the owner of its directory."""
    with rights_for(path.parent):
        descriptor, name = tempfile.mkstemp(dir=path.parent)
        draft = Path(name)
        try:
            with os.fdopen(descriptor, "wb") as stream:
                stream.write(content)
                stream.flush()
                os.fchmod(descriptor, mode)
                if mode & stat.S_IRGRP or path.parent.stat().st_uid != 0:  # else root's secret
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
