"""The command `zmqchat demo`."""

from __future__ import annotations

import click


@click.command()
def demo() -> None:
    """Try the product with a made-up shop.

    Runs two nodes that only this machine can reach, and prints a link to a page where you can chat
    and kill one of them. It ignores your configuration and data. Ctrl-C deletes everything that it
    has stored.
    """
    from zmqchat.cli.demo_runner import run

    run()
