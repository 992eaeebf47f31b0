"""The command `zmqchat demo`."""

import click


@click.command()
def demo() -> None:
    """Try the product with a made-up shop.

    Runs two nodes that only this machine can reach, and prints a link to a page where you can chat
    and kill or freeze one of them. It ignores your configuration and data. Ctrl-C deletes
    everything that it has stored.

    The demo's load balancer avoids a frozen node at once, and a node is never frozen while it
    holds SQLite's write lock. A real outage can take longer.
    """
    from zmqchat.cli.demo_runner import run

    run()
