"""What the nightly backup needs besides its unit: access to its target, and being monitored."""

import socket
from pathlib import Path

from zmqchat.cli.common import open_database
from zmqchat.cli.config_file import load_environment
from zmqchat.cli.server.backups import find_database_id
from zmqchat.cli.server.layout import ServerLayout, write_file
from zmqchat.cli.server.programs import run
from zmqchat.cli.terminal import echo
from zmqchat.errors import StartError, ZmqchatError

_HOME_FOLDERS = ("/home", "/root", "/run/user")  # what ProtectHome hides
# PrivateTmp hides these from the unit.
_TEMPORARY_FOLDERS = ("/tmp", "/var/tmp")  # noqa: S108


def allow_folder(layout: ServerLayout, folder: Path | None) -> None:
    """Let the unit's sandbox write to ``folder``, instead of any earlier one."""
    file = layout.units / "zmqchat-backup.service.d/offsite.conf"
    if folder is None:
        file.unlink(missing_ok=True)
    else:
        file.parent.mkdir(parents=True, exist_ok=True)
        write_file(file, _format_drop_in(folder.resolve()))
    if layout.units == ServerLayout().units:  # systemd reads no other folder
        run("systemctl", "daemon-reload")


def _format_drop_in(folder: Path) -> str:
    if not str(folder).isprintable() or {'"', "\\"} & set(str(folder)):
        raise StartError("expected a folder without quotes, backslashes and control characters")
    # With the minus sign, the local backup is still made while the folder is missing.
    text = f'[Service]\nReadWritePaths="-{str(folder).replace("%", "%%")}"\n'
    if any(map(folder.is_relative_to, _HOME_FOLDERS)):
        text += "ProtectHome=read-only\n"
    if any(map(folder.is_relative_to, _TEMPORARY_FOLDERS)):
        text += "PrivateTmp=no\nReadWritePaths=/tmp /var/tmp\n"
    return text


def set_monitored(layout: ServerLayout, *, is_monitored: bool) -> None:
    """Tell the nodes whether a missing backup is a problem. A failure only prints a note."""
    from zmqchat.store.db import backup_health, backup_identity, machines

    try:
        load_environment(layout.environment)  # for the database's password
        with open_database(layout.load_config()) as transactions:
            if is_monitored:
                backup_health.expect(transactions, backup_health.LOCAL)
                # The database may vanish before the next backup, and old backups have no id.
                current = backup_identity.read(transactions)
                if current.may_follow(find_database_id(layout.backups)):
                    backup_identity.write_id_file(layout.backups, current.id)
                    backup_identity.write_id_file(layout.data, current.id)
            elif machines.list_expected(transactions.database):  # they still need backups
                for backup in (backup_health.LOCAL, backup_health.OFFSITE):
                    backup_health.record_for_host(transactions, backup, socket.gethostname(), None)
            else:
                backup_health.forget(transactions)
    except (ZmqchatError, OSError) as error:
        echo(f"note: the monitoring of backups is unchanged: {error}", err=True)
