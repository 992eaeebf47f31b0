"""`zmqchat db`: maintains the database."""

import click
import msgspec

from zmqchat.cli.common import (
    ERROR,
    SUCCESS,
    migrate_database,
    open_database,
    with_config,
    write_json,
)
from zmqchat.cli.counts import format_count
from zmqchat.cli.progress import Progress
from zmqchat.cli.terminal import echo
from zmqchat.config import Config

_SPACE_LABELS = {
    "files": "files (zmqchat purge --files-only --older-than DAYS deletes old ones)",
    "originals": "originals of e-mails",
    "other": "messages, search index and other data",
    "unused": "unused, and filled before the database grows",
    "room": "room: the unused space and the free disk",
}


@click.group("db")
def db_commands() -> None:
    """Maintain the database."""


@db_commands.command("migrate")
@with_config
def db_migrate(config: Config) -> None:
    """Migrate the schema to this version.

    Every node also does this when it starts.
    """
    from zmqchat.store.db.dialects import dialect_from_url

    applied = migrate_database(config)
    result = f"ran {', '.join(applied)}" if applied else "schema is current"
    echo(f"{dialect_from_url(config.database).location}: {result}")


@db_commands.command("compact")
@with_config
def db_compact(config: Config) -> None:
    """Return the space of deleted or moved data to the disk.

    All nodes must be stopped. On MariaDB and MySQL, this rebuilds the tables of files and e-mail
    originals.
    """
    from zmqchat.store.db.dialects import dialect_from_url

    dialect = dialect_from_url(config.database)
    echo(f"{dialect.location}: reclaimed {dialect.compact() / 1e6:,.1f} MB")


@db_commands.command("dismiss-loss")
@with_config
def db_dismiss_loss(config: Config) -> None:
    """End the warning that the database went back in time.

    First repeat the erasures and revocations that the failover has undone.
    """
    from zmqchat.store.db import epochs

    with open_database(config) as transactions, transactions.write() as now_ms:
        was_reported = epochs.dismiss_loss(transactions.database, now_ms)
    echo("dismissed the warning" if was_reported else "no loss is being reported")


@db_commands.command("deduplicate")
@with_config
def db_deduplicate(config: Config) -> None:
    """Remove second copies of e-mail attachments.

    Originals can still be downloaded in full. Nodes can keep running.
    """
    import asyncio

    from zmqchat.features.email.intake.repacking import repack_all
    from zmqchat.store.messages.file_reader import FileReader
    from zmqchat.store.messages.moved_chunks import make_command_fetch

    with open_database(config) as transactions, Progress() as progress:
        files = FileReader.blocking(transactions.reader, make_command_fetch(config))
        count = asyncio.run(repack_all(transactions, files, progress))
    echo(f"checked {format_count(count, 'e-mail original')}; zmqchat db status shows sizes")


@db_commands.command("status")
@with_config
@click.option("--json", "json", is_flag=True, help="Write JSON.")
def db_status(config: Config, json: bool) -> int:
    """Show the status of the database, and what takes its space.

    Exits with 1 if the schema is not current or the disk is full.
    """
    from zmqchat.store.db.dialects import dialect_from_url
    from zmqchat.store.db.migrate import SchemaState, inspect_database
    from zmqchat.store.db.space import measure

    overview = inspect_database(config.database)
    space = measure(dialect_from_url(config.database)) if overview.is_current else None
    if json:
        write_json(msgspec.structs.asdict(overview) | {"space": space})
    else:
        rows = "".join(f", {format_count(count, name)}" for name, count in overview.rows.items())
        state = overview.schema.value
        if overview.schema is SchemaState.PENDING:
            state = "missing or outdated; run zmqchat db migrate"
        echo(f"{overview.database}: schema {state}{rows}")
        for name, label in _SPACE_LABELS.items():
            if (size := getattr(space, name, None)) is not None:
                echo(f"{size / 1e6:12,.1f} MB  {label}")
        for warning in overview.warnings:
            echo(f"warning: {warning}")
        if overview.full_disk:
            echo(f"error: {overview.full_disk}")
    return SUCCESS if overview.is_current and not overview.full_disk else ERROR
