"""An example warehouse: it copies all conversations into the SQLite file warehouse.db.

    zmqchat token create warehouse --scope read
    python docs/warehouse.py sync          # every few minutes: new and changed conversations
    python docs/warehouse.py listen 9002   # always: the webhook events `edited` and `customer`
    python docs/warehouse.py prune         # every night: erased, expired and imported conversations

See docs/developers/examples.md.
"""

import contextlib
import json
import os
import sqlite3
import sys
import time
from collections.abc import Iterator
from datetime import datetime
from typing import Any

from desk_api import call, listen, parse_port, run

# A change can be dated before one that was already listed: by 10 s if it commits late, and by hours
# if the database's clock was set back.
LOOK_BACK_S = 25 * 3600
SCHEMA = """
    PRAGMA secure_delete = ON;
    CREATE TABLE IF NOT EXISTS conversation (name TEXT PRIMARY KEY, state TEXT, transcript TEXT);
    CREATE TABLE IF NOT EXISTS copied (name TEXT PRIMARY KEY, version TEXT);
    CREATE TABLE IF NOT EXISTS progress (id INTEGER PRIMARY KEY, synced_at REAL);
    INSERT OR IGNORE INTO progress VALUES (1, 0);
"""


@contextlib.contextmanager
def transaction() -> Iterator[sqlite3.Connection]:
    with contextlib.closing(sqlite3.connect("warehouse.db", timeout=60)) as database, database:
        database.executescript(SCHEMA)
        database.execute("BEGIN IMMEDIATE")
        yield database


def get_version(row: dict[str, Any]) -> str:
    """Return a value that differs after each change. `updatedAt` stands still while it is ahead."""
    return f"{row['updatedAt']} {row['lastSeq']} {row['case'] and row['case']['version']}"


def copy(name: str) -> None:
    """Replace a conversation's copy, or delete it if the conversation is gone."""
    # Fetch under the lock, or a slow sync could bring back a text that was just withdrawn.
    with transaction() as database:
        database.execute("DELETE FROM conversation WHERE name = ?", [name])
        database.execute("DELETE FROM copied WHERE name = ?", [name])
        for row in call("conversations", only=name)["data"]:
            transcript = call("conversations", name, "transcript", format="json")
            values = [name, json.dumps(row["case"]), json.dumps(transcript)]
            database.execute("INSERT INTO conversation VALUES (?, ?, ?)", values)
            database.execute("INSERT INTO copied VALUES (?, ?)", [name, get_version(row)])


def copy_if_changed(name: str, version: str) -> None:
    with transaction() as database:
        copied = database.execute("SELECT version FROM copied WHERE name = ?", [name]).fetchone()
    if copied != (version,):
        copy(name)


def list_changes() -> Iterator[tuple[str, str, float]]:
    """Yield each conversation with its version and the time of its last change, newest first."""
    position: dict[str, str] = {}
    while True:
        page = call("conversations", limit=100, **position)
        for row in page["data"]:
            changed_at = datetime.fromisoformat(row["updatedAt"]).timestamp()
            yield row["conversation"], get_version(row), changed_at
            position = {"before": row["cursor"]}
        if not page["hasMore"]:
            return


def sync() -> None:
    with transaction() as database:
        (synced_at,) = database.execute("SELECT synced_at FROM progress").fetchone()
    started_at, newest_at = time.time(), 0.0
    for name, version, changed_at in list_changes():
        newest_at = max(newest_at, changed_at)
        has_fallen = synced_at > min(newest_at, started_at)  # then the position proves nothing
        if changed_at < synced_at - LOOK_BACK_S and not has_fallen:
            break
        copy_if_changed(name, version)
    with transaction() as database:  # last, so that an interrupted run skips nothing
        database.execute("UPDATE progress SET synced_at = ?", [min(newest_at, started_at)])


def prune() -> None:
    """No event reports an erasure or an import, so compare all copies with the node's."""
    with transaction() as database:
        stored = {name for (name,) in database.execute("SELECT name FROM conversation")}
    for name, version, _ in list_changes():
        stored.discard(name)
        copy_if_changed(name, version)
    for name in stored:
        copy(name)


def handle(event: dict[str, Any]) -> None:
    if event["kind"] in ("edited", "customer"):  # these leave `updatedAt` unchanged
        copy(event["conversation"])


def main(arguments: list[str]) -> None:
    os.umask(0o077)  # other users of this machine must not read the transcripts
    match arguments:
        case ["sync"]:
            sync()
        case ["prune"]:
            prune()
        case ["listen", port]:
            listen(parse_port(port), handle)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    run(main)
