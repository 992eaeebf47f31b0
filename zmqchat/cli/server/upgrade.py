"""Switches a server to another release, and back if a service does not start."""

import functools
import os
import pwd
import shutil
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from zmqchat.cli.config_file import load_environment
from zmqchat.cli.server.backup_unit import set_monitored
from zmqchat.cli.server.backups import new_backup_path
from zmqchat.cli.server.layout import ServerLayout, read_file, write_file
from zmqchat.cli.server.machine_monitoring import plan_monitoring
from zmqchat.cli.server.ownership import is_account_writable, plan_ownership
from zmqchat.cli.server.plan import ServerChange
from zmqchat.cli.server.programs import ProgramError, restart, run, run_release
from zmqchat.cli.terminal import echo
from zmqchat.errors import StartError
from zmqchat.service_account import find_controlling_account, rights_of


class ServerUpgrade:
    """An upgrade from the linked release to the one in the folder ``new``."""

    def __init__(self, layout: ServerLayout, new: Path) -> None:
        self._layout = layout
        self.old = layout.release_link.resolve()
        self.new = new.resolve()
        self._new_units = {
            path: text
            for path, text in layout.packaged_units().items()
            if read_file(path) not in ("", text)
        }
        self._old_units = {path: read_file(path) for path in self._new_units}
        self._restarted: list[str] = []

    def check(self) -> None:
        """Raise `StartError` unless the new release can take over."""
        from zmqchat.web.monitoring.release_check import refuse_old_nodes

        link, config = self._layout.release_link, self._layout.config
        if not link.is_symlink() or not config.exists():
            raise StartError(
                f"nothing to upgrade: expected the link {link} and {config};"
                " for a new server, run zmqchat server setup DOMAIN"
            )
        if self.new == self.old or self.new.parent != link.parent.resolve():
            raise StartError(
                f"{self.old} is in use; to upgrade, unpack the new release,"
                " and run its scripts/install"
            )
        try:
            run_release(self.new, "config", "check", "--config", config)
        except ProgramError as error:
            raise StartError(
                f"{error}\nthe new release rejects {config}; nothing was changed"
            ) from error
        load_environment(self._layout.environment)  # for the database's password
        refuse_old_nodes(self._layout.load_config())

    def plan(self, services: Sequence[str], *, skip_backup: bool) -> Iterator[ServerChange]:
        if not skip_backup:
            yield ServerChange(f"back up the database into {self._layout.backups}", self._back_up)
        if self._old_units:
            names = ", ".join(path.name for path in self._old_units)
            yield ServerChange(
                f"copy the units that will be replaced ({names}) to {self.old}", self._save_units
            )
        yield ServerChange(
            f"switch from {self.old} to {self.new}", lambda: self._switch(self.new, self._new_units)
        )
        if is_account_writable(self._layout):  # not rolled back: old releases only read it too
            yield from plan_ownership(self._layout)
        for service in services:
            yield ServerChange(f"restart {service}", functools.partial(self._restart, service))
        # Records this machine, so that the cluster reports it if it goes missing.
        yield from plan_monitoring(self._layout, services)
        if services and self._layout.has_backup_timer():
            yield ServerChange(
                "tell the admins from now on if a backup is missing",
                lambda: set_monitored(self._layout, is_monitored=True),
            )

    def roll_back(self) -> str:
        """Return to the old release, and describe the state of the server afterwards."""
        if self._layout.release_link.resolve() == self.old:
            return "the upgrade did not begin; nothing was changed"
        try:
            self._switch(self.old, self._old_units)
            for service in reversed(self._restarted):  # the failed one first
                restart(service)
        except (ProgramError, OSError) as error:
            return (
                f"{error}\nthe upgrade failed, and so did the return to {self.old}: the chat may be"
                ' down. Run zmqchat doctor, and see "Roll back" in docs/operators/upgrading.md'
            )
        return f"the upgrade was undone; the chat runs on {self.old} again"

    def _back_up(self) -> None:
        """Use the old release, since the new one refuses a database that it has not migrated."""
        file = new_backup_path(self._layout.backups, "-before-upgrade")
        draft = file.with_name(f"{file.name}.part")
        try:
            if account := find_controlling_account(self._layout.data):
                self._back_up_as(account, draft)
            else:
                run_release(self.old, *self._backup_arguments(), draft)
                run_release(self.old, "verify", draft)
            draft.rename(file)
        except (ProgramError, OSError) as error:
            raise StartError(
                f"{error}\nthe backup failed; if you have a recent one, use --skip-backup"
            ) from error
        finally:
            draft.unlink(missing_ok=True)
        echo(f"made and verified {file}")

    def _backup_arguments(self) -> list[str | Path]:
        arguments: list[str | Path] = ["backup", "--config", self._layout.config]
        if self._layout.load_config().files.store:  # a release with this key has the option too
            arguments.append("--without-moved-files")
        return arguments

    def _back_up_as(self, account: pwd.struct_passwd, file: Path) -> None:
        """An old program may open the account's files without giving up root's rights."""
        variables = self._layout.read_variables()  # their file may be root-only
        run_old = functools.partial(
            run, self.old / "bin/zmqchat", account=account, environment=variables
        )
        file.touch(0o600)
        with (
            file.open("wb") as target,
            rights_of(account),
            tempfile.TemporaryDirectory(prefix="upgrade-", dir=self._layout.data) as folder,
        ):
            backup = Path(folder, "backup")
            run_old(*self._backup_arguments(), backup)
            run_old("verify", backup)
            with backup.open("rb") as source:
                shutil.copyfileobj(source, target)
            target.flush()
            os.fsync(target.fileno())

    def _save_units(self) -> None:
        for path, text in self._old_units.items():
            write_file(self.old / path.name, text, 0o600)

    def _switch(self, release: Path, units: Mapping[Path, str]) -> None:
        draft = self._layout.release_link.with_suffix(".new")
        draft.unlink(missing_ok=True)
        draft.symlink_to(release)
        draft.replace(self._layout.release_link)
        for path, text in units.items():
            write_file(path, text)
        run("systemctl", "daemon-reload")

    def _restart(self, service: str) -> None:
        self._restarted.append(service)
        restart(service)
