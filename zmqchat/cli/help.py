"""The grouped list of commands in `zmqchat --help`, and `zmqchat help`."""

from typing import override

import click

from zmqchat.cli.suggestions import SuggestingGroup
from zmqchat.cli.terminal import echo

SECTIONS = {
    "Run": ("up", "node", "forwarder", "demo", "server"),
    "Configure": ("init", "config", "settings", "certificate", "keygen", "model"),
    "Accounts": ("user", "token", "audit"),
    "Operate": ("status", "conns", "kick", "drain", "forget", "announce"),
    "Back up (for daily backups, see zmqchat help server backup)": (
        "backup",
        "daily-backup",
        "verify",
        "restore",
        "confirm-restore",
        "confirm-new-db",
    ),
    "Data": ("db", "files", "import", "replies", "export", "erase", "purge", "confirm-date"),
    "Diagnose": ("doctor", "trace", "mail", "bundle", "help"),
}


class SectionedGroup(SuggestingGroup):
    """Lists its commands by `SECTIONS`."""

    @override
    def format_commands(self, _: click.Context, formatter: click.HelpFormatter) -> None:
        width = max(map(len, self.commands))
        limit = formatter.width - width - 4  # the indentation, and the gap between the columns
        for title, names in SECTIONS.items():
            rows = [(n.ljust(width), self.commands[n].get_short_help_str(limit)) for n in names]
            with formatter.section(title):
                formatter.write_dl(rows)


@click.command("help")
@click.argument("names", metavar="[COMMAND]", nargs=-1)
def help_command(names: tuple[str, ...]) -> None:
    """Show the help of COMMAND, or list all commands."""
    context = click.get_current_context().find_root()
    for name in names:
        if isinstance(context.command, click.Group):
            _, command, _ = context.command.resolve_command(context, [name])
            context = click.Context(command or context.command, context, name)
    echo(context.get_help())
