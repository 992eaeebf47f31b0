"""The tables that list applied migrations. A release's table is created by its first migration."""

from zmqchat.store.db.migrate import SCRIPTS, Migration, _table_of

HISTORY_TABLES = sorted({_table_of(script) for script in Migration.load_directory(SCRIPTS)})
