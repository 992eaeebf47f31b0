"""Where commands find the configuration when no --config names it.

1. ``nodes.yaml`` in the current folder
2. ``/etc/zmqchat/nodes.yaml``, which the services use
3. the defaults, with the database that `zmqchat up` created in the current folder

Variables come from the environment, else from the file ``environment`` beside nodes.yaml: services
read it, and a shell or a cron job wouldn't have them.
"""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Iterator
from pathlib import Path

import click

from zmqchat import config
from zmqchat.config.text_file import decode
from zmqchat.errors import ConfigError, StartError
from zmqchat.file_access import reason

DEFAULT_FILE = Path("nodes.yaml")
SERVICE_FILE = Path("/etc/zmqchat/nodes.yaml")
DEFAULT_PORT = 8001  # as in the examples

# A file for EnvironmentFile of systemd, as src/basic/env-file.c reads it: quoted parts come first,
# and any part may continue on the next line.
_IGNORED = re.compile(r"\s*(?:[#;][^\r\n]*)?(?:[\r\n]|\Z)")
_VARIABLE = re.compile(
    r"""\s*(?:export\s+)?(?P<name>[A-Za-z_][A-Za-z0-9_]*)[ \t]*=[ \t]*
    (?P<quoted>(?:(?:'[^']*'|"(?:[^"\\]|\\.)*")[ \t]*)*)
    (?P<plain>(?![ \t'"])(?:\\.|[^\\\r\n])*?)[ \t]*(?:[\r\n]|\Z)""",
    re.DOTALL | re.VERBOSE,
)
_QUOTED = re.compile(r"""'(?P<single>[^']*)'|"(?P<double>(?:[^"\\]|\\.)*)\"""", re.DOTALL)
_ESCAPED = re.compile(r"\\(.)", re.DOTALL)


def find_file() -> Path | None:
    """Return the configuration file to use, None if there is none."""
    # os.path: unlike pathlib, it treats a file in an inaccessible folder as missing.
    return next((file for file in (DEFAULT_FILE, SERVICE_FILE) if os.path.exists(file)), None)  # noqa: PTH110


def without_file() -> config.Config:
    """Return the configuration that `zmqchat up` has used in this folder without a file."""
    settings = config.without_file(f"127.0.0.1:{DEFAULT_PORT}")
    database = config.sqlite_path(settings.database)
    if database is not None and not os.path.exists(database):  # noqa: PTH110
        try:
            with contextlib.suppress(FileNotFoundError):
                SERVICE_FILE.stat()
        except PermissionError as error:
            raise ConfigError(f"{SERVICE_FILE}: cannot be read: {reason(error)}") from error
        raise click.UsageError(
            f"no --config given, no {DEFAULT_FILE} in this folder, and no {SERVICE_FILE}:"
            " zmqchat init writes one",
            click.get_current_context(silent=True),
        )
    return config.without_file(_registered_address(settings) or f"127.0.0.1:{DEFAULT_PORT}")


def _registered_address(settings: config.Config) -> str | None:
    """Return where the node of `zmqchat up` listens: on another port if the usual one was taken."""
    from zmqchat.store import nodes
    from zmqchat.store.transactions import open_database

    try:
        with open_database(settings.database) as transactions:
            live = nodes.registered(transactions.database)
    except StartError:  # the command itself reports this if it needs the database
        return None
    return next((one.http for one in live if one.name == settings.nodes[0].name and one.http), None)


# -- variables ----------------------------------------------------------------------------------


def set_environment(file: Path) -> None:
    """Load environment variables from a file, without overriding existing ones.

    A service has them already: its supervisor has read the file, even if only root can.
    """
    # os.path: reading nodes.yaml will report an inaccessible folder.
    if "NOTIFY_SOCKET" in os.environ or not os.path.isfile(file):  # noqa: PTH113
        return
    try:
        text = decode(file.read_bytes())
    except PermissionError as error:
        click.echo(f"zmqchat: {file}: is not used: {reason(error)}", err=True)
        return
    except OSError as error:
        raise ConfigError(f"{file}: cannot be read: {reason(error)}") from error
    except ValueError as error:
        raise ConfigError(f"{file}: {error}") from error
    for name, value in parse_variables(file, text):
        os.environ.setdefault(name, value)


def parse_variables(file: Path, text: str) -> Iterator[tuple[str, str]]:
    position = 0
    while position < len(text):
        if (ignored := _IGNORED.match(text, position)) is not None:
            position = ignored.end()
            continue
        if (match := _VARIABLE.match(text, position)) is None:
            line = text.count("\n", 0, position) + 1
            raise ConfigError(f"{file}: line {line}: expected NAME=VALUE")  # it may be a secret
        quoted = "".join(map(_unquoted, _QUOTED.finditer(match["quoted"])))
        yield match["name"], quoted + _ESCAPED.sub(_unescaped, match["plain"])
        position = match.end()


def _unquoted(part: re.Match[str]) -> str:
    if part["double"] is None:
        return part["single"]
    # As in a shell, a backslash before any other character stays.
    return _ESCAPED.sub(
        lambda one: _unescaped(one) if one[1] in '"\\`$\n' else one[0], part["double"]
    )


def _unescaped(escape: re.Match[str]) -> str:
    return "" if escape[1] in "\r\n" else escape[1]
