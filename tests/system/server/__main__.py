"""An empty Debian server for trying the manual."""

import signal
import sys
from pathlib import Path

import click

from tests.system.server.machine import (
    DIRECTORY,
    VirtualMachine,
    missing_requirement,
    start_machine,
)

main = click.Group(help=__doc__)
folder_argument = click.argument("folder", type=click.Path(file_okay=False, path_type=Path))


@main.command()
@folder_argument
def start(folder: Path) -> None:
    """Run a machine in FOLDER, until Ctrl-C."""
    if missing := missing_requirement():
        raise click.ClickException(f"needs {missing}")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    folder.mkdir(parents=True, exist_ok=True)
    with start_machine(folder):
        click.echo("Ready. The release is in /srv/supplies, and the domain is chat.example.com.")
        click.echo(f"There is no internet: pass --acme-directory {DIRECTORY} to the setup.")
        signal.pause()


@main.command()
@folder_argument
@click.argument("script")
def run(folder: Path, script: str) -> None:
    """Run a Bash SCRIPT as root in the machine of FOLDER, without a terminal."""
    try:
        sys.exit(VirtualMachine(folder).attempt(script)[0])
    except FileNotFoundError, ConnectionRefusedError:
        raise click.ClickException(f"no machine runs in {folder}; start one first") from None


if __name__ == "__main__":
    main()
