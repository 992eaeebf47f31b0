"""The unique key of client ids begins with the client id."""

from typing import Any

import peewee

OLD = "message_conversation_id_author_client_id"
NEW = "message_client_id_conversation_id_author"


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Add the new key, and drop the old one, whose entries are spread over more pages.

    A server keeps both: nodes of the version before, which run until they are restarted, name the
    old one in their statements and could store nothing without it.
    """
    on_server = isinstance(db, peewee.MySQLDatabase)
    # SQLite need not keep entries for messages without an id; a server has no such index.
    some = "" if on_server else " WHERE client_id IS NOT NULL"
    names = {index.name for index in db.get_indexes("message")}
    if NEW not in names:
        columns = "client_id, conversation_id, author"
        db.execute_sql(f"CREATE UNIQUE INDEX {NEW} ON message ({columns}){some}")
    if OLD in names and not on_server:
        db.execute_sql(f"DROP INDEX {OLD}")
