"""Writes ``conversation_per`` into each stored mailbox that lacks it.

The default has changed to ``thread``. With the key, nodes of the last release place mail alike.
"""

import json
from typing import Any

_SELECT = "SELECT id, version, value FROM shop_setting WHERE section = 'mailbox'"
_UPDATE = "UPDATE shop_setting SET value = ? WHERE id = ? AND version = ?"


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """A card that is damaged, or that a running node has just saved, stays as it is."""
    for row_id, version, text in db.execute_sql(_SELECT).fetchall():
        try:
            values = json.loads(text)
        except ValueError:
            continue
        if isinstance(values, dict) and "conversation_per" not in values:
            values["conversation_per"] = "thread"
            value = json.dumps(values, ensure_ascii=False, separators=(",", ":"))
            db.execute_sql(_UPDATE.replace("?", db.param), (value, row_id, version))
