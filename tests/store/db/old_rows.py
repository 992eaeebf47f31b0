"""Runs a migration again, on rows that a test has stored like an earlier release."""

import importlib

from zmqchat.store.db.dialects import dialect_from_url


def run_migration(url, name):
    database = dialect_from_url(url).database(for_writing=True)
    with database.connection_context():
        importlib.import_module(f"zmqchat.store.migrations.{name}").up(None, database)


def queue_customers_of_0_1(db):
    db.run("DELETE FROM setting WHERE `key` = 'waits_marked'")
    run_migration(db.url, "0068_first_cases")
