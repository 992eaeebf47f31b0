"""What is told of customers beside their messages."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    class CustomerDetails(peewee.Model):
        id = peewee.BigAutoField()
        customer = peewee.CharField(64, unique=True)
        told = peewee.TextField()
        changed_at = peewee.BigIntegerField(index=True)

        class Meta:
            database = db
            table_name = "customer_details"

    make_tables(db, CustomerDetails)
