"""Indexes that find a wait's entries, marks and topic without its conversation's history."""

from typing import Any

# If an index began with the conversation, MySQL would drop that of the foreign key.
_INDEXES = (
    ("case_entry", "caseentry_reason_conversation", "added_reason, conversation_id"),
    ("case_entry", "caseentry_time_conversation", "create_time, conversation_id"),
    ("topic", "topic_conversation_start", "conversation_id, started_at, first_seq"),
    ("wait_mark", "waitmark_since_conversation", "since, conversation_id"),
)


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    for table, name, columns in _INDEXES:
        if name not in {index.name for index in db.get_indexes(table)}:
            db.execute_sql(f"CREATE INDEX {name} ON {table} ({columns})")
