"""Adds this machine to those that the cluster reports when they are gone, or removes it."""

from collections.abc import Iterator, Sequence

from zmqchat.cli.common import open_database
from zmqchat.cli.config_file import load_environment
from zmqchat.cli.server.layout import ServerLayout
from zmqchat.cli.server.plan import ServerChange
from zmqchat.cli.terminal import echo
from zmqchat.config.joining import host_node_name
from zmqchat.errors import ZmqchatError


def plan_monitoring(layout: ServerLayout, services: Sequence[str]) -> Iterator[ServerChange]:
    """Plan to add the machine, if one of its ``services`` is the node of `server join`."""
    name = host_node_name()
    if f"zmqchat@{name}" in services and layout.load_config().join.enabled:
        yield ServerChange(
            f"add {name} to the cluster's list of machines", lambda: _expect_machine(layout)
        )


def _expect_machine(layout: ServerLayout) -> None:
    from zmqchat.store.db import machines

    load_environment(layout.environment)  # for the database's password
    with open_database(layout.load_config()) as transactions:
        machines.expect(transactions, host_node_name())


def forget_machine(layout: ServerLayout) -> None:
    """A failure only prints a note, so that a machine can be removed without its cluster."""
    from zmqchat.store.db import machines

    name = host_node_name()
    try:
        config = layout.load_config()
        if config.join.enabled:
            load_environment(layout.environment)
            with open_database(config) as transactions:
                machines.forget(transactions, name)
    except ZmqchatError as error:
        advice = f"if other machines report this one, run there: zmqchat forget {name}"
        echo(f"note: {error}\nnote: {advice}", err=True)
