"""A team member's confirmed e-mail address. The addresses stored so far count as confirmed."""

from typing import Any


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    columns = {column.name for column in db.get_columns("user")}
    if "confirmed_email" not in columns:
        db.execute_sql("ALTER TABLE user ADD COLUMN confirmed_email VARCHAR(254)")
    # This column comes last, so that a repeated run confirms no address that was added later.
    if "confirmation_sent_to" not in columns:
        db.execute_sql("UPDATE user SET confirmed_email = email WHERE email IS NOT NULL")
        db.execute_sql("ALTER TABLE user ADD COLUMN confirmation_sent_to VARCHAR(254)")
