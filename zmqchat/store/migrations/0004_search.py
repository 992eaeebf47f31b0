"""The tokens that messages are found by, and how far they have been made."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Make the tables; nodes fill them, some messages at a time, also with what is there."""

    class MessageTokens(peewee.Model):
        message = peewee.BigIntegerField(primary_key=True)
        tokens = peewee.TextField()

        class Meta:
            database = db
            table_name = "message_tokens"

    class Indexed(peewee.Model):
        conversation = peewee.BigIntegerField(primary_key=True)
        seq = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "indexed"

    class Setting(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(64, unique=True)
        value = peewee.CharField(255)

        class Meta:
            database = db
            table_name = "setting"

    make_tables(db, MessageTokens, Indexed)
    if isinstance(db, peewee.MySQLDatabase):
        _index_on_server(db)
    else:
        for statement in _SQLITE:
            db.execute_sql(statement)
    # Conversations that changed before this moment have all their tokens; 0: none of them.
    if not Setting.select().where(Setting.key == "indexed_since").exists():
        Setting.create(key="indexed_since", value="0")


def _index_on_server(db: Any) -> None:
    """Add what is not there yet: each statement is committed by itself."""
    # Plain bytes compare fastest, and the tokens have no others.
    db.execute_sql(
        "ALTER TABLE message_tokens MODIFY tokens MEDIUMTEXT"
        " CHARACTER SET ascii COLLATE ascii_bin NOT NULL"
    )
    if not any("tokens" in index.columns for index in db.get_indexes("message_tokens")):
        db.execute_sql("CREATE FULLTEXT INDEX message_tokens_tokens ON message_tokens (tokens)")


# The index keeps no text of its own, nor lengths that only a ranking would need. It keeps where in
# a text a token is: only with that are runs of three and more characters found by it alone.
_SQLITE = (
    "CREATE VIRTUAL TABLE message_index USING fts5(tokens, content='message_tokens',"
    " content_rowid='message', tokenize='ascii', columnsize=0)",
    "CREATE TRIGGER message_tokens_added AFTER INSERT ON message_tokens BEGIN"
    " INSERT INTO message_index (rowid, tokens) VALUES (new.message, new.tokens); END",
    "CREATE TRIGGER message_tokens_removed AFTER DELETE ON message_tokens BEGIN"
    " INSERT INTO message_index (message_index, rowid, tokens)"
    " VALUES ('delete', old.message, old.tokens); END",
)
