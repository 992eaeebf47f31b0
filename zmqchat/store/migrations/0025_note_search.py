"""The search index of internal notes."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Create the table. Its rows are deleted with their note, even by a node of an old release."""

    class CaseEntry(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            table_name = "case_entry"

    class NoteWord(peewee.Model):
        id = peewee.BigAutoField()
        owner = peewee.ForeignKeyField(CaseEntry, on_delete="CASCADE")
        word = peewee.CharField(64)

        class Meta:
            database = db
            table_name = "note_word"
            indexes = ((("word", "owner"), False),)

    class Setting(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(64, unique=True)
        value = peewee.CharField(255)

        class Meta:
            database = db
            table_name = "setting"

    make_tables(db, NoteWord)
    if not any(index.columns == ["create_time"] for index in db.get_indexes("case_entry")):
        db.execute_sql("CREATE INDEX caseentry_create_time ON case_entry (create_time)")
    if not Setting.select().where(Setting.key == "note_words_since").exists():
        Setting.create(key="note_words_since", value="0")
