"""Prints, as JSON, the public names of the version in PYTHONPATH."""

import json
import sys
from collections.abc import Iterator

import click

from zmqchat import client
from zmqchat.cli.main import commands
from zmqchat.errors import CloseCode, ErrorCode
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.webhooks import WEBHOOK_KINDS


def used_by(command: click.Command, path: str) -> Iterator[str]:
    """List a command with its options and all its subcommands."""
    yield path
    for parameter in command.params:
        if isinstance(parameter, click.Option):
            yield from (f"{path} {name}" for name in (*parameter.opts, *parameter.secondary_opts))
    if isinstance(command, click.Group):
        for name, below in command.commands.items():
            yield from used_by(below, f"{path} {name}")


if __name__ == "__main__":
    described = {
        "commands": list(used_by(commands, "zmqchat")),
        "client": [name for name in dir(client) if name[0].isupper()],
        "errors": [f"{code} {code.status}" for code in ErrorCode],
        "close codes": [int(code) for code in CloseCode],
        "keys": [f"{key.name} {key.value}" for key in Key],
        "webhooks": WEBHOOK_KINDS,
    }
    sys.stdout.write(json.dumps(described))
