"""The team's note about a customer, and the fields from the shop's back end."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class CustomerRecord(peewee.Model):
        id = peewee.BigAutoField()
        customer = peewee.CharField(64)
        address = peewee.CharField(255)
        note = peewee.TextField()
        author = peewee.CharField(64, null=True, index=True)
        noted_at = peewee.BigIntegerField(null=True)
        fields_json = peewee.TextField()
        changed_at = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "customer_record"
            legacy_table_names = False
            indexes = ((("customer", "address"), True),)

    make_tables(db, CustomerRecord)
