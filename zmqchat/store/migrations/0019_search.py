"""A search index that ignores accents, and one of the names and addresses of customers.

Nodes of the previous release use ``message_tokens`` and ``indexed`` until they are replaced. The
next release can drop both tables: no node that still runs by then uses them.
"""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Make the tables; nodes fill them, some rows at a time.

    Rows go with what they were made from, whatever version of a node deletes that.
    """

    class Message(peewee.Model):
        id = peewee.BigIntegerField(primary_key=True)

        class Meta:
            database = db
            table_name = "message"

    class Conversation(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "conversation"

    class User(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "user"

    class CustomerDetails(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "customer_details"

    class SearchText(peewee.Model):
        message = peewee.ForeignKeyField(
            Message, column_name="message", primary_key=True, on_delete="CASCADE"
        )
        tokens = peewee.TextField()

        class Meta:
            database = db
            table_name = "search_text"

    class SearchMark(peewee.Model):
        conversation = peewee.ForeignKeyField(
            Conversation, column_name="conversation", primary_key=True, on_delete="CASCADE"
        )
        seq = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "search_mark"

    class UserWord(peewee.Model):
        id = peewee.BigAutoField()
        owner = peewee.ForeignKeyField(User, on_delete="CASCADE")
        word = peewee.CharField(64)

        class Meta:
            database = db
            table_name = "user_word"
            indexes = ((("word", "owner"), False),)

    class DetailsWord(peewee.Model):
        id = peewee.BigAutoField()
        owner = peewee.ForeignKeyField(CustomerDetails, on_delete="CASCADE")
        word = peewee.CharField(64)

        class Meta:
            database = db
            table_name = "details_word"
            indexes = ((("word", "owner"), False),)

    class Setting(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(64, unique=True)
        value = peewee.CharField(255)

        class Meta:
            database = db
            table_name = "setting"

    make_tables(db, SearchText, SearchMark, UserWord, DetailsWord)
    if isinstance(db, peewee.MySQLDatabase):
        _change_server(db)
    else:
        for statement in _SQLITE:
            db.execute_sql(statement)
    # How far the indexes go, in milliseconds since 1970; 0: nothing was indexed.
    for key in ("search_since", "user_words_since", "details_words_since"):
        if not Setting.select().where(Setting.key == key).exists():
            Setting.create(key=key, value="0")


_OLD = (("message_tokens", "message"), ("indexed", "conversation"))  # by what their rows belong to


def _change_server(db: Any) -> None:
    """Add what is not there yet: each statement is committed by itself."""
    # Plain bytes compare fastest, and the tokens have no others.
    db.execute_sql(
        "ALTER TABLE search_text MODIFY tokens MEDIUMTEXT"
        " CHARACTER SET ascii COLLATE ascii_bin NOT NULL"
    )
    if not any("tokens" in index.columns for index in db.get_indexes("search_text")):
        db.execute_sql("CREATE FULLTEXT INDEX search_text_tokens ON search_text (tokens)")
    db.execute_sql("SET foreign_key_checks = 0")  # else the server copies the whole table
    try:
        for table, owner in _OLD:
            if not db.get_foreign_keys(table):
                db.execute_sql(
                    f"ALTER TABLE {table} ADD CONSTRAINT {table}_owner FOREIGN KEY ({owner})"
                    f" REFERENCES {owner} (id) ON DELETE CASCADE"
                )
    finally:
        db.execute_sql("SET foreign_key_checks = 1")


# See 0004_search.
_SQLITE = (
    "CREATE VIRTUAL TABLE search_index USING fts5(tokens, content='search_text',"
    " content_rowid='message', tokenize='ascii', columnsize=0)",
    "CREATE TRIGGER search_text_added AFTER INSERT ON search_text BEGIN"
    " INSERT INTO search_index (rowid, tokens) VALUES (new.message, new.tokens); END",
    "CREATE TRIGGER search_text_removed AFTER DELETE ON search_text BEGIN"
    " INSERT INTO search_index (search_index, rowid, tokens)"
    " VALUES ('delete', old.message, old.tokens); END",
    *(
        f"CREATE TRIGGER {table}_owner AFTER DELETE ON {owner} BEGIN"  # noqa: S608 - our own names
        f" DELETE FROM {table} WHERE {owner} = old.id; END"
        for table, owner in _OLD
    ),
)
