"""Remembers the time of a snooze after a customer's message has ended it."""

from typing import Any

_COLUMNS = ("promised_until", "was_promised_until")


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    existing = {column.name for column in db.get_columns("conversation")}
    for name in _COLUMNS:
        if name not in existing:
            db.execute_sql(f"ALTER TABLE conversation ADD COLUMN {name} BIGINT")
    # No agent chose the time of a snooze that lasts exactly one day or three days.
    db.execute_sql(
        "UPDATE conversation SET promised_until = snoozed_until"
        " WHERE snoozed_at >= 0 AND is_done = 0"
        " AND snoozed_until - snoozed_at NOT IN (86400000, 259200000)"
    )
