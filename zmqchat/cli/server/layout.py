"""Where an installation's files are. The units and `scripts/install` name the same paths."""

from pathlib import Path
from typing import Protocol

from zmqchat import config, service_account
from zmqchat.cli.config_file import SERVICE_FILE, check_named_paths
from zmqchat.cli.environment_file import parse_variables
from zmqchat.config.text_file import decode, read_limited
from zmqchat.errors import ConfigError
from zmqchat.file_access import replace_file

ACCOUNT = service_account.ACCOUNT
BACKUP_TIMER = "zmqchat-backup.timer"


class BackupLayout(Protocol):
    """The paths and settings that restic needs, on a server or in a container."""

    backups: Path
    ssh_folder: Path  # has the key for SFTP
    own_folders: tuple[Path, ...]  # cannot hold an off-site target

    def read_variables(self) -> dict[str, str]: ...

    def load_config(self) -> config.Config: ...


class ServerLayout:
    """The paths of an installation, below ``root``."""

    def __init__(self, root: Path = Path("/")) -> None:
        self.release_link = root / "opt/zmqchat"
        self.config = root / SERVICE_FILE.relative_to("/")
        self.environment = self.config.with_name("environment")
        self.data = root / "var/lib/zmqchat"
        self.database_url = f"sqlite:///{self.data}/zmqchat.db"
        self.backups = root / "var/backups/zmqchat"
        self.ssh_folder = self.config.with_name("backup-ssh")
        self.own_folders: tuple[Path, ...] = (self.backups, self.data, self.config.parent)
        self.units = root / "etc/systemd/system"

    def packaged_units(self) -> dict[Path, str]:
        """Return the texts of this release's units, by the path to install them at."""
        files = sorted(Path(__file__).with_name("units").glob("zmqchat*"))
        return {self.units / file.name: read_file(file) for file in files}

    def has_backup_timer(self) -> bool:
        return (self.units / "timers.target.wants" / BACKUP_TIMER).is_symlink()

    def read_variables(self) -> dict[str, str]:
        return parse_variables(self.environment, read_file(self.environment))

    def load_config(self) -> config.Config:
        """Load the configuration as the services see it, without this shell's variables."""
        try:
            variables = self.read_variables()
            loaded = config.load(self.config, variables)
            check_named_paths(self.config, loaded, variables)
        except ConfigError as error:
            raise ConfigError(f"{error}\ncorrect {self.config}, and try again") from error
        return loaded


def read_file(path: Path) -> str:
    """Return a file's text, or "" if it does not exist."""
    try:
        return decode(read_limited(path)) if path.exists() else ""
    except ValueError as error:
        raise ConfigError(f"{path}: {error}") from error


def write_file(path: Path, text: str, mode: int = 0o644) -> None:
    replace_file(path, text.encode(), mode)
