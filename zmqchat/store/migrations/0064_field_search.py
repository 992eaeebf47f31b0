"""The search index of customers' fields."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Create the tables. Their rows are deleted with their owners, even by an old node."""

    class Base(peewee.Model):
        id = peewee.BigAutoField()

        class Meta:
            database = db
            legacy_table_names = False

    class CustomerDetails(Base):
        pass

    class CustomerRecord(Base):
        pass

    class DetailsField(Base):
        owner = peewee.ForeignKeyField(CustomerDetails, on_delete="CASCADE")
        word = peewee.CharField(32)

        class Meta:
            indexes = ((("word", "owner"), False),)

    class RecordField(Base):
        owner = peewee.ForeignKeyField(CustomerRecord, on_delete="CASCADE")
        word = peewee.CharField(32)

        class Meta:
            indexes = ((("word", "owner"), False),)

    class Setting(Base):
        key = peewee.CharField(64, unique=True)
        value = peewee.CharField(255)

    make_tables(db, DetailsField, RecordField)
    if not any(index.columns == ["changed_at"] for index in db.get_indexes("customer_record")):
        db.execute_sql("CREATE INDEX customer_record_changed_at ON customer_record (changed_at)")
    has_rows = CustomerDetails.select().exists() or CustomerRecord.select().exists()
    progress = {
        "fields_backfill": "0" if has_rows else "0/",
        "details_fields_since": "0",
        "record_fields_since": "0",
    }
    for key, value in progress.items():
        # A backup by an old node can have these keys without the tables.
        if Setting.select().where(Setting.key == key).exists():
            Setting.update(value=value).where(Setting.key == key).execute()
        else:
            Setting.create(key=key, value=value)
