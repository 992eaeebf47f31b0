"""Shared by all commands: configuration, database, prompts, tables and exit codes."""

import contextlib
import functools
import os
import re
import signal
import sys
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click
import msgspec

from zmqchat import config
from zmqchat.cli import config_file
from zmqchat.cli.terminal import echo, echo_json, escape_controls
from zmqchat.file_access import match_directory_owner
from zmqchat.protocol.names import name_problem, normalize_name

if TYPE_CHECKING:
    from zmqchat.store.db.transactions import Transactions

SUCCESS = 0
ERROR = 1
USAGE = 2
INTERRUPTED = 128 + signal.SIGINT

DEFAULT_FILE = config_file.DEFAULT_FILE

_FILE_KEY = "zmqchat.config_file"  # in the `meta` of the running command
_FIRST_MIGRATION = "0001_chat"


config_option = click.option(
    "--config",
    "file",
    type=click.Path(path_type=Path),
    metavar="FILE",
    help=f"Configuration file; defaults to {DEFAULT_FILE} in the current directory, then"
    f" {config_file.SERVICE_FILE}.",
)


def load_config(
    file: Path | None,
    warnings: list[str] | None = None,
    *,
    read_keys: bool = True,
    may_be_new: bool = False,
    may_lack_nodes: bool = False,
    sources: dict[str, str] | None = None,
) -> config.Config:
    """Load ``file``, or the default configuration file; see `zmqchat.config.load`."""
    if file is None:
        config_file.warn_if_ambiguous()
    if (path := file or config_file.find_file()) is None:
        cfg = config_file.default_config(
            warnings, read_keys=read_keys, may_be_new=may_be_new, sources=sources
        )
    else:
        config_file.load_environment(path.with_name("environment"), warnings)
        cfg = config.load(
            path,
            warnings=warnings,
            read_keys=read_keys,
            sources=sources,
            may_lack_nodes=may_lack_nodes,
        )
        config_file.check_named_paths(path, cfg, os.environ)
    context = click.get_current_context(silent=True)
    if context is not None:
        context.meta[_FILE_KEY] = path
    if context is not None and (database := config.sqlite_path(cfg.database)) is not None:
        db_files = [Path(f"{database}{suffix}") for suffix in ("", "-wal", "-shm", ".migrate")]
        match_directory_owner(*db_files)  # root may have copied them there
        context.call_on_close(lambda: match_directory_owner(*db_files))
    return cfg


def with_config[Result](command: Callable[..., Result]) -> Callable[..., Result]:
    """Add the option --config to a command, and call the command with the loaded configuration."""

    @config_option
    @functools.wraps(command)
    def run(file: Path | None, **options: Any) -> Result:
        return command(load_config(file), **options)

    return run


def migrate_database(cfg: config.Config, *, is_quiet: bool = False) -> list[str]:
    """Create or migrate the cluster's database, and return the migrations that ran.

    A new database is reported, unless ``is_quiet``: the operator may be in the wrong folder.
    """
    from zmqchat.store.db.dialects import dialect_from_url
    from zmqchat.store.db.migrate import migrate
    from zmqchat.web.monitoring.release_check import refuse_old_nodes

    refuse_old_nodes(cfg)
    dialect = dialect_from_url(cfg.database)
    applied = migrate(dialect)
    context = click.get_current_context(silent=True)
    if _FIRST_MIGRATION in applied and context is not None and not is_quiet:
        source = config_file.describe_source(context.meta.get(_FILE_KEY))
        echo(f"note: created a new database, {dialect.location} ({source})", err=True)
    return applied


@contextlib.contextmanager
def open_database(
    cfg: config.Config, *, may_create: bool = False, is_quiet: bool = False
) -> Iterator[Transactions]:
    """Open the cluster's database; see `zmqchat.store.db.transactions.open_database`."""
    from zmqchat.store.db import transactions

    if may_create:
        migrate_database(cfg, is_quiet=is_quiet)
    with transactions.open_database(cfg.database) as opened:
        yield opened


def warn(text: str) -> None:
    echo(f"warning: {text}", err=True)


def parse_account_name(_: click.Context, param: click.Parameter, name: str) -> str:
    normalized = normalize_name(name)
    if (problem := name_problem(normalized)) is not None:
        raise click.BadParameter(problem, param=param)
    return normalized


def parse_days(_: click.Context, param: click.Parameter, age: str) -> int:
    match = re.fullmatch(r"([1-9][0-9]{0,4})d", age)
    if match is None:
        raise click.BadParameter(f"expected a number of days such as 90d, got {age}", param=param)
    return int(match[1])


def prompt_new_password() -> str:
    """Prompt for a password and its confirmation on the terminal."""
    if not sys.stdin.isatty():
        raise click.UsageError(
            "no terminal to prompt for the password; use --password-stdin",
            click.get_current_context(),
        )
    password: str = click.prompt("Password", hide_input=True, confirmation_prompt=True)
    return password


def confirm_action(question: str, *, yes: bool) -> bool:
    """Ask whether to continue, unless ``--yes`` was given."""
    if yes:
        return True
    if not sys.stdin.isatty():
        raise click.UsageError(
            "no terminal to prompt for confirmation; use --yes", click.get_current_context()
        )
    return click.confirm(escape_controls(question))


PIPED_TABLE_WIDTH = 1000  # table width when the output is piped; wide enough to avoid wrapping


def print_table(columns: Sequence[str], rows: Sequence[Sequence[str]]) -> None:
    """Print a table. Invisible characters are marked, as in user names from failed sign-ins."""
    from rich import box
    from rich.console import Console
    from rich.table import Table
    from rich.text import Text

    table = Table(*columns, box=box.SIMPLE_HEAD, pad_edge=False, collapse_padding=True)
    for row in rows:
        table.add_row(*(Text(_mark_invisible(escape_controls(cell))) for cell in row))
    Console(width=None if sys.stdout.isatty() else PIPED_TABLE_WIDTH).print(table)


def _mark_invisible(text: str) -> str:
    return "".join(char if char.isprintable() else "\N{REPLACEMENT CHARACTER}" for char in text)


def write_json(content: object) -> None:
    echo_json(msgspec.json.encode(content))
