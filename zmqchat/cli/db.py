"""`zmqchat db`: maintains the database."""

from __future__ import annotations

import click

from zmqchat.cli.common import ERROR, SUCCESS, with_config, write_json
from zmqchat.config import Config


@click.group("db")
def db_commands() -> None:
    """Maintain the database."""


@db_commands.command("migrate")
@with_config
def db_migrate(settings: Config) -> None:
    """Migrate the schema to this version, as every node does when it starts."""
    from zmqchat.store.dialects import dialect_from_url
    from zmqchat.store.migrate import migrate

    dialect = dialect_from_url(settings.database)
    applied = migrate(dialect)
    result = f"ran {', '.join(applied)}" if applied else "schema is current"
    click.echo(f"{dialect.where}: {result}")


@db_commands.command("compact")
@with_config
def db_compact(settings: Config) -> None:
    """Shrink an SQLite database file after a purge; all nodes must be stopped."""
    from zmqchat.store.dialects import dialect_from_url

    dialect = dialect_from_url(settings.database)
    click.echo(f"{dialect.where}: {dialect.compact() / 1e6:,.1f} MB smaller")


@db_commands.command("status")
@with_config
@click.option("--json", "json", is_flag=True, help="Write JSON.")
def db_status(settings: Config, json: bool) -> int:
    """Show the status of the database; exit code 1 for an old schema or a full disk."""
    from zmqchat.store.migrate import inspect_database

    overview = inspect_database(settings.database)
    if json:
        write_json(overview)
    else:
        rows = "".join(f", {count:,} {name}" for name, count in overview.rows.items())
        click.echo(f"{overview.database}: schema {overview.schema.value}{rows}")
        for warning in overview.warnings:
            click.echo(f"warning: {warning}")
        if overview.full_disk:
            click.echo(f"error: {overview.full_disk}")
    return SUCCESS if overview.is_current and not overview.full_disk else ERROR
