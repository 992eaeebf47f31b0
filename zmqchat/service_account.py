"""Lets root use the service account's files with only that account's rights.

A compromised node can replace anything in its folders with a link. Root would follow it to any file
of the system. A command cannot simply become the account, since it also uses the operator's files,
as in ``zmqchat backup /root/x``. So it changes its file system ids for each access; see
setfsuid(2). These ids belong to one thread, and a started program does not inherit them.
"""

import contextlib
import functools
import os
import pwd
import stat
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

from zmqchat.errors import StartError

if TYPE_CHECKING:
    import ctypes

ACCOUNT = "zmqchat"
_MAX_LINKS = 40  # as in Linux
_QUERY = -1  # an invalid id, which changes nothing


def find_account() -> pwd.struct_passwd | None:
    """Return the service account, if it exists and this process is root."""
    if os.geteuid() == 0 and sys.platform == "linux":
        with contextlib.suppress(KeyError):
            return pwd.getpwnam(ACCOUNT)
    return None


def find_controlling_account(path: Path) -> pwd.struct_passwd | None:
    """Return the service account if this process is root, and the account can change ``path``."""
    if (account := find_account()) is None:
        return None
    closed: set[Path] = set()  # such as /root, which may hold a copy of the account's files
    for location, part in _walk(path):
        if closed.intersection(location.parents):
            continue
        is_shared = part.st_gid == account.pw_gid != 0 and part.st_mode & stat.S_IWGRP
        if part.st_uid == account.pw_uid or (is_shared and not stat.S_ISLNK(part.st_mode)):
            return account
        if not part.st_mode & (stat.S_IXGRP | stat.S_IXOTH):
            closed.add(location)
    return None


def _walk(path: Path) -> Iterator[tuple[Path, os.stat_result]]:
    """Yield every folder, link and file on the way to ``path``, as far as they exist."""
    folder, names, links = Path(), list(path.absolute().parts), 0
    with contextlib.suppress(OSError):
        while names and links <= _MAX_LINKS:
            current = Path(os.path.normpath(folder / names.pop(0)))
            yield current, (status := current.lstat())
            if stat.S_ISLNK(status.st_mode):
                names[:0] = current.readlink().parts
                links += 1
            else:
                folder = current


def rights_for(path: Path) -> contextlib.AbstractContextManager[None]:
    """Limit root to the service account's file rights, if that account can change ``path``."""
    account = find_controlling_account(path)
    return contextlib.nullcontext() if account is None else rights_of(account)


@contextlib.contextmanager
def rights_of(account: pwd.struct_passwd) -> Iterator[None]:
    libc = _prepare(account)
    group, user = libc.setfsgid(account.pw_gid), libc.setfsuid(account.pw_uid)
    try:
        if (libc.setfsuid(_QUERY), libc.setfsgid(_QUERY)) != (account.pw_uid, account.pw_gid):
            raise _cannot_switch()
        yield
    finally:
        libc.setfsuid(user)
        libc.setfsgid(group)


@functools.cache
def _prepare(account: pwd.struct_passwd) -> ctypes.CDLL:
    """Take the account's supplementary groups. They can stay, since root needs none."""
    import ctypes  # noqa: PLC0415 - nodes don't need it

    try:
        os.initgroups(account.pw_name, account.pw_gid)
    except PermissionError:
        raise _cannot_switch() from None
    return ctypes.CDLL(None)


def _cannot_switch() -> StartError:
    return StartError(
        f"root needs CAP_SETUID and CAP_SETGID to open the files of the account {ACCOUNT};"
        " allow them, or run this command as that account"
    )
