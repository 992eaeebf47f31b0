"""Settings in the database, with their secrets and pictures, and profiles of agents."""

from typing import Any

import peewee

from zmqchat.store.migrations import make_tables


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Create the tables. New columns are nullable, so that older nodes can still insert rows."""

    class ShopSetting(peewee.Model):
        id = peewee.BigAutoField()
        section = peewee.CharField(32)
        item = peewee.CharField(64)
        value = peewee.TextField()
        version = peewee.BigIntegerField()
        changed_at = peewee.BigIntegerField()
        changed_by = peewee.CharField(64)

        class Meta:
            database = db
            table_name = "shop_setting"
            indexes = ((("section", "item"), True),)

    class Secret(peewee.Model):
        id = peewee.BigAutoField()
        name = peewee.CharField(128, unique=True)
        value = peewee.TextField()

        class Meta:
            database = db
            table_name = "secret"

    class Picture(peewee.Model):
        id = peewee.BigAutoField()
        key = peewee.CharField(32, unique=True)
        type = peewee.CharField(128)
        data = peewee.BlobField()
        uploader = peewee.CharField(64)
        created_at = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "picture"

    class SiteSighting(peewee.Model):
        id = peewee.BigAutoField()
        site = peewee.CharField(64)
        origin = peewee.CharField(255)
        seen_at = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "site_sighting"
            indexes = ((("site", "origin"), True),)

    class WebhookDelivery(peewee.Model):
        id = peewee.BigAutoField()
        receiver = peewee.CharField(32, index=True)
        at = peewee.BigIntegerField()
        kind = peewee.CharField(16)
        status = peewee.BigIntegerField(null=True)
        response = peewee.TextField()
        duration_ms = peewee.BigIntegerField()

        class Meta:
            database = db
            table_name = "webhook_delivery"

    class ReplyTranslation(peewee.Model):
        id = peewee.BigAutoField()
        name = peewee.CharField(64, unique=True)
        texts = peewee.TextField()

        class Meta:
            database = db
            table_name = "reply_translation"

    make_tables(db, ShopSetting, Secret, Picture, SiteSighting, WebhookDelivery, ReplyTranslation)
    text = "TEXT" if isinstance(db, peewee.SqliteDatabase) else "MEDIUMTEXT"
    for table, name, kind in (
        ("user", "email", "VARCHAR(254)"),
        ("user", "picture", "VARCHAR(32)"),
        ("audit", "old_values", text),
        ("audit", "new_values", text),
    ):
        if name not in {column.name for column in db.get_columns(table)}:
            db.execute_sql(f"ALTER TABLE {table} ADD COLUMN {name} {kind}")
