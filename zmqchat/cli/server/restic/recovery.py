"""Brings a server back from a snapshot."""

from collections.abc import Collection, Iterator
from pathlib import Path

from zmqchat.cli.backup import restore_file
from zmqchat.cli.common import load_config, open_database
from zmqchat.cli.counts import format_count
from zmqchat.cli.progress import Progress
from zmqchat.cli.server import setup
from zmqchat.cli.server.backup_unit import set_monitored
from zmqchat.cli.server.certificate import NoCertificateError
from zmqchat.cli.server.layout import BACKUP_TIMER, ServerLayout
from zmqchat.cli.server.plan import ServerChange, apply_plan
from zmqchat.cli.server.programs import list_services, restart, run
from zmqchat.cli.server.restic import contents
from zmqchat.cli.server.restic.replaced import save_replaced
from zmqchat.cli.server.restic.repository import ResticRepository, ResticSnapshot
from zmqchat.cli.server.restic.settings import ResticSettings
from zmqchat.cli.server.restic.setup import use_key, use_target
from zmqchat.cli.terminal import echo
from zmqchat.config import sqlite_path
from zmqchat.errors import StartError, ZmqchatError

_PAUSED = (
    " E-mail, messengers, webhooks and off-site backups are paused.\n"
    "Unless this is a trial, check the chat, and then run: sudo zmqchat confirm-restore"
)
_NOT_RESTORED = "The database was not restored, and the chat is not running."
_SERVER_ADVICE = (
    ' If the database server is new, see "Replace the first machine" in'
    ' docs/operators/several-machines.md, or "Restore a backup" in three-machines.md.'
)


class ServerRecovery:
    """Every step can be repeated. Nothing is replaced before the download has been verified."""

    def __init__(
        self, layout: ServerLayout, source: ResticRepository, staging: Path, accept: Collection[str]
    ) -> None:
        self._layout = layout
        self._source = source
        self._staging = staging
        self._file = staging / contents.BACKUP_FILE
        self._accept = accept
        self._services = list_services()
        self._errors: list[str] = []

    def plan(
        self, snapshot: ResticSnapshot, *, keep_config: bool, may_be_empty: bool
    ) -> Iterator[ServerChange]:
        """A snapshot without tags is downloaded at once, to count its messages."""
        count = snapshot.message_count
        if count is None:
            echo(f"reading and checking the backup {snapshot}")
            count = self._fetch(snapshot)
            # That release also backed up the successor of a vanished database.
            if count == 0 and not may_be_empty:
                raise StartError(
                    "this backup has no messages, so the database may have vanished before it\n"
                    "nothing was changed; see --list, and choose a backup with --snapshot ID"
                )
        else:
            yield ServerChange(
                f"read and check the backup {snapshot}", lambda: self._fetch(snapshot)
            )
        if self._services:
            yield ServerChange("stop the chat", lambda: run("systemctl", "stop", *self._services))
        if not keep_config:
            yield ServerChange(
                f"restore the configuration and the secret into {self._layout.config.parent}",
                lambda: contents.restore_config(self._layout, self._staging),
            )
        yield ServerChange(
            "replace the database that the configuration names"
            f" with the backup's {format_count(count, 'message')};"
            " all changes since the backup are lost, except in a copy that is saved first if it"
            " is readable and fits",
            self._restore_database,
        )
        yield ServerChange(f"continue the daily backups to {self._source}", self._continue_backups)
        last_step = "start the chat"
        if self._has_offsite():
            last_step += "; if files.store is set, copy the files that it lacks from off-site"
        yield ServerChange(last_step, self._start_before_refill)

    def recover_config(self, snapshot: ResticSnapshot) -> None:
        """Restore only the configuration, which has the password for a new database server."""
        if not self._file.exists():  # choosing it may have staged it
            self._source.download_config(snapshot, self._staging)
        contents.restore_config(self._layout, self._staging)

    def _fetch(self, snapshot: ResticSnapshot) -> int:
        """Return its number of messages."""
        from zmqchat.features.backup.verification import inspect_backup

        if not self._file.exists():  # choosing it may have staged it
            self._source.download(snapshot, self._staging)
        with Progress() as progress:
            manifest, problems, _ = inspect_backup(self._file, progress)
        for problem in problems:
            if problem.kind not in self._accept:
                advice = f"add --accept {problem.kind}, or " if problem.kind else ""
                raise StartError(
                    f"{problem.text}\nnothing was changed; {advice}choose another --snapshot"
                )
        return manifest.message_count

    def _restore_database(self) -> None:
        from zmqchat.features.backup.damage import DamagedDatabaseError

        advice = (
            f"{_NOT_RESTORED} Correct this, and run the command again;"
            " if you edit the configuration, add --keep-config."
        )
        try:
            config = load_config(self._layout.config)
            advice += "" if sqlite_path(config.database) else _SERVER_ADVICE
            if config.database != self._layout.load_config().database:
                raise StartError("a ZMQCHAT_ variable of this shell names another database")
            save_replaced(config, self._layout.backups, self._file)
            # TMPDIR may be in memory, as on Debian 13.
            restore_file(
                config,
                self._file,
                yes=True,
                accept=self._accept,
                temp_folder=self._staging,
                will_fill_bucket=self._has_offsite(),
            )
        except DamagedDatabaseError as error:
            raise StartError(f"{error}\n{_NOT_RESTORED}") from error
        except ZmqchatError as error:
            raise StartError(f"{error}\n{advice}") from error
        self._file.unlink()

    def _continue_backups(self) -> None:
        use_key(self._layout, self._source.key)
        offsite = self._find_offsite()
        use_target(self._layout, offsite.target if offsite else None)

    def _find_offsite(self) -> ResticRepository | None:
        folder = self._source.target.folder
        if folder is None or not folder.is_relative_to(self._layout.backups):
            return self._source
        target = ResticSettings.require(self._layout).offsite
        return ResticRepository(self._layout, self._source.key, target) if target else None

    def _has_offsite(self) -> bool:
        try:
            return self._find_offsite() is not None
        except ZmqchatError:  # the backup settings may not be restored yet
            return False

    def _start_before_refill(self) -> None:
        """Start the chat first, since filling a bucket can take hours. Either may fail alone."""
        from zmqchat.cli.server import refill_lock

        config = self._layout.load_config()
        if not (config.files.store and self._has_offsite()):
            self._start()
            return
        try:
            refill_lock.announce(config)  # so that no node takes a file for lost
        except ZmqchatError as error:
            echo(f"warning: cannot record that a refill follows: {error}", err=True)
        try:
            self._start()
        except StartError as error:
            self._errors.append(str(error))
            echo("warning: the chat has not started; copying its files anyway", err=True)

    def finish(self) -> None:
        """Call this after the plan, without the backups' lock."""
        from zmqchat.store.jobs import restore_hold

        try:
            self._restore_files()
        except StartError as error:
            self._errors.append(str(error))
        if self._errors:
            raise StartError("\n".join(self._errors))
        with open_database(self._layout.load_config()) as transactions:
            is_held = restore_hold.is_held(transactions.database)  # unless confirmed meanwhile
        echo(f"\nThe backup is restored.{_PAUSED if is_held else ''}")

    def _restore_files(self) -> None:
        from zmqchat.cli.server.restic.refill import restore_files

        config, offsite = self._layout.load_config(), self._find_offsite()
        if not config.files.store or offsite is None:
            return
        try:
            restore_files(config, self._layout.backups, offsite)
        except (ZmqchatError, OSError) as error:
            raise StartError(
                f"{error}\nThe database is restored, but moved files are missing. Correct this, or"
                " set files.store to a new bucket and restart the nodes. Then run: zmqchat server"
                " backup restore-files, and zmqchat confirm-restore"
            ) from error

    def _start(self) -> None:
        config = self._layout.load_config()
        apply_plan(list(setup.plan_units(self._layout)))
        if not config.acme.enabled:  # a manual installation, whose nodes may be on other machines
            run("systemctl", "enable", "--now", BACKUP_TIMER)
            set_monitored(self._layout, is_monitored=True)
            for service in reversed(self._services):
                restart(service)
            if config.join.enabled:
                echo("to start the nodes, run on each one's machine: zmqchat server join")
            elif not self._services:
                echo("start this machine's nodes: systemctl enable --now zmqchat@NAME")
            return
        try:
            apply_plan(list(setup.plan_start(self._layout, config.url)))
        except StartError as error:
            cause = error.cause if isinstance(error, NoCertificateError) else str(error)
            raise StartError(
                f"{cause}\nAll data is restored. To finish, run: zmqchat server setup {config.url}"
            ) from error
        for service in set(self._services) - set(list_services()):
            restart(service)
