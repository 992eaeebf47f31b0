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
from collections.abc import Iterator
from datetime import datetime
from typing import Any

from desk_api import call, listen, parse_port, run

LOOK_BACK_S = 10  # a change can become visible this long after its `updatedAt`
SCHEMA = """
    PRAGMA secure_delete = ON;
    CREATE TABLE IF NOT EXISTS conversation (name TEXT PRIMARY KEY, state TEXT, transcript TEXT);
    CREATE TABLE IF NOT EXISTS progress (id INTEGER PRIMARY KEY, synced_at REAL);
    INSERT OR IGNORE INTO progress VALUES (1, 0);
"""


@contextlib.contextmanager
def transaction() -> Iterator[sqlite3.Connection]:
    with contextlib.closing(sqlite3.connect("warehouse.db", timeout=60)) as database, database:
        database.executescript(SCHEMA)
        database.execute("BEGIN IMMEDIATE")
        yield database


def copy(name: str) -> None:
    """Replace a conversation's copy, or delete it if the conversation is gone."""
    # Fetch under the lock, or a slow sync could bring back a text that was just withdrawn.
    with transaction() as database:
        database.execute("DELETE FROM conversation WHERE name = ?", [name])
        for row in call("conversations", only=name)["data"]:
            transcript = call("conversations", name, "transcript", format="json")
            values = [name, json.dumps(row["case"]), json.dumps(transcript)]
            database.execute("INSERT INTO conversation VALUES (?, ?, ?)", values)


def list_changes() -> Iterator[tuple[str, float]]:
    """Yield each conversation with the time of its last change, newest first."""
    position: dict[str, str] = {}
    while True:
        page = call("conversations", limit=100, **position)
        for row in page["data"]:
            yield row["conversation"], datetime.fromisoformat(row["updatedAt"]).timestamp()
            position = {"before": row["cursor"]}
        if not page["hasMore"]:
            return


def sync() -> None:
    with transaction() as database:
        (synced_at,) = database.execute("SELECT synced_at FROM progress").fetchone()
    newest_at = synced_at
    for name, changed_at in list_changes():
        if changed_at < synced_at - LOOK_BACK_S:
            break
        copy(name)
        newest_at = max(newest_at, changed_at)
    with transaction() as database:  # last, so that an interrupted run skips nothing
        database.execute("UPDATE progress SET synced_at = ?", [newest_at])


def prune() -> None:
    """No event reports an erasure or an import, so compare the stored names with the node's."""
    with transaction() as database:
        stored = {name for (name,) in database.execute("SELECT name FROM conversation")}
    for name in stored ^ {name for name, _ in list_changes()}:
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
