"""Gives root a configuration that the service account owns."""

import os
import pwd
from collections.abc import Iterator
from pathlib import Path

from zmqchat import config, service_account
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.plan import ServerChange
from zmqchat.config.text_file import read_limited
from zmqchat.errors import StartError
from zmqchat.file_access import replace_file
from zmqchat.service_account import find_controlling_account


def require_root_owned(layout: ServerLayout) -> None:
    """Raise `StartError` if the service account could have written the settings of the backups."""
    folder = layout.config.parent
    for path in (folder, *folder.glob("backup*")):
        if account := find_controlling_account(path):
            raise StartError(
                f"the account {account.pw_name} can change {path}, so root does not use it;"
                ' see "Who owns what" in docs/operators/deploy.md'
            )


def plan_ownership(layout: ServerLayout) -> Iterator[ServerChange]:
    if not _is_shared_safely(layout) and not _holds_data(layout):
        yield ServerChange(
            f"let only root change {layout.config.parent}, and {service_account.ACCOUNT} read it",
            lambda: _take_over(layout),
        )


def is_account_writable(layout: ServerLayout) -> bool:
    return any(map(find_controlling_account, (layout.config, layout.environment)))


def _is_shared_safely(layout: ServerLayout) -> bool:
    try:
        group = pwd.getpwnam(service_account.ACCOUNT).pw_gid
        return layout.config.parent.stat().st_gid == group and not is_account_writable(layout)
    except KeyError, FileNotFoundError:
        return False


def _holds_data(layout: ServerLayout) -> bool:
    """Whether the nodes must write to the folder, as they may in a manual installation."""
    database = layout.config.exists() and config.sqlite_path(layout.load_config().database)
    return bool(database and Path(database).parent.resolve() == layout.config.parent.resolve())


def _take_over(layout: ServerLayout) -> None:
    """Leave other files as they are: one that the account has planted must stay recognizable."""
    folder = layout.config.parent
    folder.mkdir(parents=True, exist_ok=True)
    os.chown(folder, 0, pwd.getpwnam(service_account.ACCOUNT).pw_gid)
    folder.chmod(0o750)
    for file in (layout.config, layout.environment):
        if find_controlling_account(file):
            # A copy, since the account may still have the file open, or another link to it.
            replace_file(file, read_limited(file), 0o640)
