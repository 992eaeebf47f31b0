"""Teams, auditors and the read log."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Create the tables. New columns have defaults, so that older nodes can still insert rows."""

    class TeamMember(peewee.Model):
        id = peewee.BigAutoField()
        team = peewee.CharField(32)
        agent = peewee.CharField(64)
        is_lead = peewee.BooleanField()

        class Meta:
            database = db
            table_name = "team_member"
            indexes = ((("agent", "team"), True),)

    class ReadLog(peewee.Model):
        id = peewee.BigAutoField()
        at = peewee.BigIntegerField(index=True)
        agent = peewee.CharField(64, index=True)
        kind = peewee.CharField(16)
        conversation = peewee.CharField(64, null=True, index=True)
        detail = peewee.CharField(255, null=True)

        class Meta:
            database = db
            table_name = "read_log"

    make_tables(db, TeamMember, ReadLog)
    for table, name, kind in (
        ("user", "is_auditor", "SMALLINT NOT NULL DEFAULT 0"),
        ("conversation", "team", "VARCHAR(32)"),
        ("case_entry", "team", "VARCHAR(32)"),
        ("case_entry", "reason", "VARCHAR(16)"),
    ):
        if name not in {column.name for column in db.get_columns(table)}:
            db.execute_sql(f"ALTER TABLE {table} ADD COLUMN {name} {kind}")
    if "conversation_team" not in {index.name for index in db.get_indexes("conversation")}:
        db.execute_sql("CREATE INDEX conversation_team ON conversation (team)")
