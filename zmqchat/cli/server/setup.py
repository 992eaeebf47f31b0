"""Plans the setup of a server. Parts that exist are left out, so a setup can be repeated."""

import os
import pwd
import time
from collections.abc import Iterator, Mapping
from pathlib import Path

from zmqchat import config, service_account
from zmqchat.cli.server.backup_unit import set_monitored
from zmqchat.cli.server.backups import RETENTION_DAYS
from zmqchat.cli.server.certificate import wait_for_certificate
from zmqchat.cli.server.choices import SetupChoices
from zmqchat.cli.server.layout import BACKUP_TIMER, ServerLayout, read_file, write_file
from zmqchat.cli.server.ownership import plan_ownership
from zmqchat.cli.server.plan import ServerChange
from zmqchat.cli.server.programs import restart, run
from zmqchat.cli.server.restic.setup import plan_restic
from zmqchat.config.environment import SECRET_VARIABLE
from zmqchat.config.joining import host_node_name
from zmqchat.errors import StartError


def plan_setup(layout: ServerLayout, choices: SetupChoices) -> Iterator[ServerChange]:
    yield from plan_account(layout)
    if not layout.config.exists():  # an existing server switches when its operator asks
        yield from plan_restic(layout)
    yield from plan_files(layout, choices)
    yield from plan_start(layout, choices.url)


def plan_start(layout: ServerLayout, url: str | None) -> Iterator[ServerChange]:
    since_ms = time.time() * 1000
    yield ServerChange("start the chat, now and after every reboot", lambda: _start(layout))
    yield ServerChange(
        f"back up every day into {layout.backups}, and keep {RETENTION_DAYS} days",
        lambda: _start_backups(layout),
    )
    yield ServerChange(
        f"get an HTTPS certificate for {url}, which renews itself",
        lambda: wait_for_certificate(layout, since_ms),
    )


def plan_account(layout: ServerLayout) -> Iterator[ServerChange]:
    """Plan the service account and the folders."""
    name = service_account.ACCOUNT
    try:
        pwd.getpwnam(name)
    except KeyError:
        options = ("--user-group", f"--home-dir={layout.data}", "--shell=/usr/sbin/nologin")
        yield ServerChange(
            f"create the system account {name}", lambda: run("useradd", "--system", *options, name)
        )
    if not layout.data.exists() or layout.data.stat().st_uid == 0:
        yield ServerChange(f"give {name} the folder {layout.data}", lambda: _give(layout.data))
    yield from plan_ownership(layout)


def _give(folder: Path) -> None:
    account = pwd.getpwnam(service_account.ACCOUNT)
    folder.mkdir(parents=True, exist_ok=True)
    folder.chmod(0o750)
    os.chown(folder, account.pw_uid, account.pw_gid)


def plan_files(layout: ServerLayout, choices: SetupChoices) -> Iterator[ServerChange]:
    """Plan the secret, the configuration and the units, without overwriting an operator's edits."""
    if _needs_secret(layout):
        yield ServerChange(f"create a secret in {layout.environment}", lambda: _add_secret(layout))
    if (current := SetupChoices.read(layout)) != choices:
        text = choices.as_yaml(layout)
        if current is not None and read_file(layout.config) != current.as_yaml(layout):
            raise StartError(
                f"{layout.config} has your own changes, so it is not replaced. Set these values"
                f" in it, and run this command again:\n{choices.format_keys()}"
            )
        is_moving = current is not None and current.url != choices.url
        note = f"; the chat will no longer be at {current.url}" if current and is_moving else ""
        yield ServerChange(
            f"write {layout.config}{note}", lambda: write_file(layout.config, text, 0o640)
        )
    yield from plan_units(layout)


def plan_units(layout: ServerLayout) -> Iterator[ServerChange]:
    if units := {path: unit for path, unit in layout.packaged_units().items() if not path.exists()}:
        yield ServerChange(f"add the services to {layout.units}", lambda: _write_units(units))


def _needs_secret(layout: ServerLayout) -> bool:
    """Only a new database gets a secret: a later one would lock visitors out of their chats."""
    variables = layout.read_variables()
    if variables.get(SECRET_VARIABLE) or variables.get(f"{SECRET_VARIABLE}_FILE"):
        return False
    url = layout.load_config().database if layout.config.exists() else layout.database_url
    database = config.sqlite_path(url)
    return database is not None and not Path(database).exists()


def _add_secret(layout: ServerLayout) -> None:
    text = f"{read_file(layout.environment)}\n{SECRET_VARIABLE}={config.new_key()}\n"
    write_file(layout.environment, text.lstrip(), 0o640)


def _write_units(units: Mapping[Path, str]) -> None:
    for path, text in units.items():
        write_file(path, text)


def _start(layout: ServerLayout) -> None:
    nodes = layout.load_config().nodes
    enable_service(f"zmqchat@{nodes[0].name if nodes else host_node_name()}")


def enable_service(service: str) -> None:
    run("systemctl", "enable", service)  # also reloads the units
    restart(service)


def _start_backups(layout: ServerLayout) -> None:
    layout.backups.mkdir(mode=0o700, parents=True, exist_ok=True)
    run("systemctl", "enable", "--now", BACKUP_TIMER)
    set_monitored(layout, is_monitored=True)
