"""The Bcc recipients of sent e-mails."""

from typing import Any

import peewee


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    if "blind_copies" not in {column.name for column in db.get_columns("sent_mail")}:
        kind = "TEXT" if isinstance(db, peewee.SqliteDatabase) else "MEDIUMTEXT"
        db.execute_sql(f"ALTER TABLE sent_mail ADD COLUMN blind_copies {kind}")
