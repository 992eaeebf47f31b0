"""The command line entry point, and a few small commands.

Exit codes: 0 success, 1 error, 2 usage or configuration error, 3 node replaced by a newer instance.
Errors that an operator can fix are printed to stderr, one line per problem; a traceback is a bug.
Each command imports its implementation when it runs, so that the other commands start quickly.
"""

import logging
import os
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import NoReturn

import click

from zmqchat import __version__, config
from zmqchat.cli.backup import backup_commands
from zmqchat.cli.certificate import certificate_commands
from zmqchat.cli.common import (
    DEFAULT_FILE,
    ERROR,
    INTERRUPTED,
    SUCCESS,
    USAGE,
    open_database,
    with_config,
)
from zmqchat.cli.config import config_commands
from zmqchat.cli.db import db_commands
from zmqchat.cli.demo import demo
from zmqchat.cli.diagnosis.bundle import bundle
from zmqchat.cli.diagnosis.doctor import doctor
from zmqchat.cli.diagnosis.ops import ops_commands
from zmqchat.cli.diagnosis.trace import trace
from zmqchat.cli.files import files_commands
from zmqchat.cli.help import SectionedGroup, help_command
from zmqchat.cli.importing import import_commands
from zmqchat.cli.mail import mail_commands
from zmqchat.cli.model import model_commands
from zmqchat.cli.privacy import privacy_commands
from zmqchat.cli.processes import forwarder, node, up
from zmqchat.cli.replies import replies_commands
from zmqchat.cli.server.commands import server_commands
from zmqchat.cli.settings import settings_commands
from zmqchat.cli.terminal import echo
from zmqchat.cli.token import token_commands
from zmqchat.cli.user import user_commands
from zmqchat.config.sections.data import Masking
from zmqchat.errors import ConfigError, NodeReplaced, ZmqchatError
from zmqchat.file_access import describe_os_error, match_directory_owner
from zmqchat.log import configure_logging
from zmqchat.process import EXIT_REPLACED
from zmqchat.protocol.client_events import Recipients
from zmqchat.service_account import rights_for


def main(args: Sequence[str] | None = None) -> NoReturn:
    """Run the command in ``args`` (default: ``sys.argv``) and exit."""
    try:
        result = commands.main(args, prog_name="zmqchat", standalone_mode=False)
        code = result if isinstance(result, int) else SUCCESS
    except click.exceptions.NoArgsIsHelpError as error:
        echo(error.format_message(), err=True)
        code = USAGE
    except click.UsageError as error:
        path = error.ctx.command_path if error.ctx else "zmqchat"
        text = _one_line(error.format_message())
        see = " See" if text.endswith(("?", "?)")) else "; see"
        code = _print_error(f"{text}{see} {path} --help", USAGE)
    except click.ClickException as error:
        code = _print_error(_one_line(error.format_message()), ERROR)
    except ConfigError as error:
        code = _print_error(str(error), USAGE)
    except NodeReplaced as error:
        code = _print_error(str(error), EXIT_REPLACED)
    except ZmqchatError as error:
        code = _print_error(str(error), ERROR)
    except OSError as error:
        prefix = (
            f"{os.fsdecode(error.filename)}: " if isinstance(error.filename, str | bytes) else ""
        )
        code = _print_error(f"{prefix}{describe_os_error(error)}", ERROR)
    except UnicodeEncodeError as error:
        if error.reason != "surrogates not allowed":
            raise
        code = _print_error(f"{os.fsencode(error.object)!r} is not UTF-8 text", USAGE)
    except click.Abort:
        code = INTERRUPTED
    sys.exit(code)


def _print_error(text: str, code: int) -> int:
    for line in text.splitlines():
        echo(f"zmqchat: {line}", err=True)
    return code


def _one_line(text: str) -> str:
    return " ".join(text.split()).rstrip(".")


@click.group(cls=SectionedGroup, context_settings={"help_option_names": ["-h", "--help"]})
@click.version_option(__version__, message="%(prog)s %(version)s")
def commands() -> None:
    """Run a live support chat on a cluster of nodes, without a broker."""
    configure_logging(level=logging.WARNING)  # nodes and forwarders set their own level


for command in (
    node,
    forwarder,
    up,
    demo,
    server_commands,
    config_commands,
    settings_commands,
    replies_commands,
    import_commands,
    db_commands,
    files_commands,
    certificate_commands,
    user_commands,
    token_commands,
    mail_commands,
    model_commands,
    *ops_commands,
    *backup_commands,
    *privacy_commands,
    doctor,
    trace,
    bundle,
    help_command,
):
    commands.add_command(command)


@commands.command()
def init() -> None:
    """Create a commented nodes.yaml in the current directory."""
    try:
        with DEFAULT_FILE.open("x", encoding="utf-8") as file:
            file.write(config.starter_yaml())
    except FileExistsError:
        raise click.ClickException(f"{DEFAULT_FILE} already exists; left unchanged") from None
    except OSError as error:
        raise click.ClickException(f"{DEFAULT_FILE}: {describe_os_error(error)}") from error
    match_directory_owner(DEFAULT_FILE)
    echo(f"wrote {DEFAULT_FILE}; start the chat with: zmqchat up")


# -- announcements ------------------------------------------------------------------------------


@commands.command()
@with_config
@click.argument("text")
@click.option(
    "--to", type=click.Choice([to.value for to in Recipients]), required=True, help="Recipients."
)
def announce(cfg: config.Config, text: str, to: str) -> None:
    """Show the announcement TEXT to connected users."""
    from zmqchat.features.announcements import queries as announcements

    with open_database(cfg) as transactions:
        transactions.masking = Masking(card_numbers=False)  # an operator's text is stored as typed
        announcements.add(transactions, text, Recipients(to))
    echo(f"stored the announcement; running nodes show it to connected users ({to})")


# -- mesh keys ----------------------------------------------------------------------------------


@commands.command()
@click.option(
    "--file",
    type=click.Path(path_type=Path),
    metavar="FILE",
    help="Append the key to this key file (see mesh.keys_file).",
)
def keygen(file: Path | None) -> None:
    """Generate a mesh key.

    The key is the secret shared by all nodes and forwarders.
    """
    key = config.new_key()
    if file is None:
        echo(key)
    else:
        with rights_for(file):
            config.append_key(file, key)
        match_directory_owner(file)
        echo(f"added a key to {file}; its fingerprint is {config.fingerprint(key)}")
