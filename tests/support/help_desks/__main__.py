"""Runs both mocks for trying an import: ``python -m tests.support.help_desks [CUSTOMERS]``."""

import threading

import click

from tests.support.help_desks.chatwoot import MockChatwoot
from tests.support.help_desks.intercom import MockIntercom


@click.command()
@click.argument("customers", type=click.IntRange(1, 100_000), default=30)
def main(customers: int) -> None:
    """Serve mocks of Chatwoot and Intercom, and print the commands that import from them."""
    with MockChatwoot() as chatwoot, MockIntercom() as intercom:
        for name, desk in (("chatwoot", chatwoot), ("intercom", intercom)):
            desk.fill(customers)
            command = f"zmqchat import {name} --url {desk.url} --allow-internal"
            click.echo(f"ZMQCHAT_IMPORT_TOKEN={desk.token} {command}")
        threading.Event().wait()


if __name__ == "__main__":
    main()
