"""Removes the addresses of erased customers, and frees the leases that a restore left held."""

import hmac
from typing import Any

from zmqchat.store.migrations import id_ranges, run_sql

_CUSTOMERS = "SELECT customer FROM channel_address WHERE id BETWEEN ? AND ? AND thread = ''"
_HELD_LEASE = f"restore_hold {2**62}"


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    for (key,) in run_sql(db, "SELECT value FROM setting WHERE `key` = 'erase_key'"):
        _delete_erased_addresses(db, bytes.fromhex(key))
    # The hold itself stays, and is enough to stop the deliveries.
    for (key,) in run_sql(db, "SELECT `key` FROM setting WHERE value = ?", _HELD_LEASE):
        free = "UPDATE setting SET value = '- 0' WHERE `key` = ? AND value = ?"
        run_sql(db, free, key, _HELD_LEASE)


def _delete_erased_addresses(db: Any, key: bytes) -> None:
    """The address of an erased customer could never write again."""
    for ids in id_ranges(db, "channel_address"):
        names = [name for (name,) in run_sql(db, _CUSTOMERS, *ids)]
        by_hash = {hmac.digest(key, name.encode(), "sha256").hex(): name for name in names}
        marks = ", ".join("?" * len(by_hash)) or "NULL"
        erased = f"SELECT name_hash FROM erasure WHERE name_hash IN ({marks})"  # noqa: S608
        for (name_hash,) in run_sql(db, erased, *by_hash):
            name = by_hash[name_hash]
            for (route,) in run_sql(db, "SELECT id FROM reply_route WHERE customer = ?", name):
                run_sql(db, "DELETE FROM reply_route WHERE id = ?", route)
            run_sql(db, "DELETE FROM channel_address WHERE customer = ?", name)
