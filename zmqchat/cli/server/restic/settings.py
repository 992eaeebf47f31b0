"""The recovery key and the off-site target, in a file that only root can read."""

import re
import secrets
from pathlib import Path

import msgspec

from zmqchat.cli.server.layout import ServerLayout, read_file, write_file
from zmqchat.cli.server.ownership import require_root_owned
from zmqchat.cli.server.restic.targets import BackupTarget
from zmqchat.errors import ConfigError, StartError

_KEY_DIGITS = 40


class ResticSettings(msgspec.Struct, frozen=True):
    """A server uses restic if it has these settings."""

    recovery_key: str  # the password of both repositories
    offsite: BackupTarget | None = None

    @classmethod
    def read(cls, layout: ServerLayout) -> ResticSettings | None:
        if not (path := settings_path(layout)).exists():
            return None
        require_root_owned(layout)
        try:
            return msgspec.json.decode(read_file(path), type=cls)
        except msgspec.DecodeError as error:
            raise ConfigError(f"{path}: {error}") from error

    @classmethod
    def require(cls, layout: ServerLayout) -> ResticSettings:
        if (settings := cls.read(layout)) is None:
            raise StartError(
                f"this server's backups are files in {layout.backups};"
                " to use restic, run: zmqchat server backup switch"
            )
        return settings

    def write(self, layout: ServerLayout) -> None:
        require_root_owned(layout)
        write_file(settings_path(layout), f"{msgspec.json.encode(self).decode()}\n", 0o600)


def settings_path(layout: ServerLayout) -> Path:
    return layout.config.with_name("backup.json")


def new_recovery_key() -> str:
    return parse_recovery_key(secrets.token_hex(_KEY_DIGITS // 2))


def parse_recovery_key(text: str) -> str:
    """Accept a key that was typed from paper, in either case and with any grouping."""
    digits = re.sub(r"[\s-]", "", text.lower())
    if not re.fullmatch(rf"[0-9a-f]{{{_KEY_DIGITS}}}", digits):
        raise StartError("expected a recovery key of 8 groups of 5 characters, 0 to 9 and a to f")
    return "-".join(re.findall(".{5}", digits))
