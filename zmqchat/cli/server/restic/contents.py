"""The contents of a snapshot: a backup file, and a copy of the configuration's folder."""

import contextlib
import shutil
import stat
import time
from collections.abc import Iterator
from pathlib import Path

from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.ownership import require_root_owned
from zmqchat.cli.server.restic.settings import settings_path
from zmqchat.cli.terminal import echo
from zmqchat.config import Config, sqlite_path
from zmqchat.config.secrets import list_secret_files
from zmqchat.config.text_file import read_limited
from zmqchat.file_access import describe_os_error, replace_file
from zmqchat.service_account import find_controlling_account

STAGING_FOLDER = "staging"
BACKUP_FILE = "zmqchat.backup"
CONFIG_FOLDER = "config"


@contextlib.contextmanager
def staging_folder(parent: Path) -> Iterator[Path]:
    """Yield a path that does not exist, and delete it afterwards. Needs the parent's lock."""
    folder = parent / STAGING_FOLDER
    shutil.rmtree(folder, ignore_errors=True)
    try:
        yield folder
    finally:
        shutil.rmtree(folder, ignore_errors=True)


def copy_config(layout: ServerLayout, config: Config, staging: Path) -> None:
    """Copy the configuration, without the credentials of the backups. Links become files."""
    source, database = layout.config.parent, sqlite_path(config.database)
    excluded = tuple(
        str(one) for one in (settings_path(layout), layout.ssh_folder, database) if one
    )
    for path in sorted(source.rglob("*")):
        if str(path).startswith(excluded) or (path.is_dir() and not path.is_symlink()):
            continue
        if not path.is_file():
            _warn_of_missing(path, "not a regular file")
            continue
        try:
            content, status = read_limited(path), path.stat()
        except OSError as error:
            if path in (layout.config, layout.environment):
                raise
            _warn_of_missing(path, describe_os_error(error))
            continue
        copy = staging / CONFIG_FOLDER / path.relative_to(source)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_bytes(content)
        is_for_root = status.st_uid == 0 and not status.st_mode & (stat.S_IRGRP | stat.S_IROTH)
        copy.chmod(0o600 if is_for_root else 0o640)
    for path in _list_secrets(layout, config):
        if source not in path.parents:
            _warn_of_missing(path, f"outside {source}")


def _warn_of_missing(path: Path, cause: str) -> None:
    echo(f"warning: {path} is not in the backup ({cause}); keep a copy elsewhere", err=True)


def _list_secrets(layout: ServerLayout, config: Config) -> Iterator[Path]:
    yield from (path for _, path in list_secret_files(config))
    for name, value in layout.read_variables().items():
        if name.startswith("ZMQCHAT_") and name.endswith("_FILE") and value:
            yield layout.config.parent / value


def restore_config(layout: ServerLayout, staging: Path) -> None:
    """Write the configuration back. A file that differs is retained under another name."""
    require_root_owned(layout)
    source, group = staging / CONFIG_FOLDER, layout.config.parent.stat().st_gid
    for copy in sorted(source.rglob("*")):
        path = layout.config.parent / copy.relative_to(source)
        if path.is_symlink() or find_controlling_account(path):
            set_aside(path)
        if copy.is_dir():
            path.mkdir(exist_ok=True)
            path.chmod(0o750)
        else:
            if path.exists() and path.read_bytes() != copy.read_bytes():
                set_aside(path)
            replace_file(path, copy.read_bytes(), copy.stat().st_mode & 0o640)
        shutil.chown(path, group=group)


def set_aside(path: Path) -> None:
    new = path.rename(f"{path}.replaced-{time.strftime('%Y-%m-%d-%H%M%S')}")
    echo(f"note: moved the previous {path.name} to {new}; delete it if you don't need it")
