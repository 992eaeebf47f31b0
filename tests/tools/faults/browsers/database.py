"""Finds the marks and the case actions in a cluster's database."""

from __future__ import annotations

import re
import sqlite3
from contextlib import closing
from pathlib import Path

from tests.tools.faults.browsers.checker import StoredText

MARK = re.compile(r"mk\d+x")

# A setting holds only its last value, so the audit log stands in for it.
TEXTS = """
    SELECT msg || coalesce(file, ''), 'message', customer, customer || '/' || seq
        FROM message JOIN conversation ON conversation.id = conversation_id
    UNION ALL SELECT msg, 'message', receiver, '' FROM scheduled_message
    UNION ALL SELECT msg, 'note', customer, ''
        FROM case_entry JOIN conversation ON conversation.id = conversation_id
    UNION ALL SELECT en, 'reply', '', '' FROM saved_reply
    UNION ALL SELECT new_values, 'setting', '', '' FROM audit WHERE action LIKE 'setting%'
"""
# Snoozes and handovers have notes, whose marks reveal a repeat.
CASE_ACTIONS = """
    SELECT agent, kind FROM case_entry WHERE kind IN ('done', 'reopen') AND agent != ''
    UNION ALL SELECT agent, 'unsnooze' FROM case_entry WHERE reason = 'unsnoozed'
"""


def read_texts(file: Path, names: dict[str, str]) -> list[StoredText]:
    """``names`` are the customers' display names, by account."""
    with closing(sqlite3.connect(file)) as database:
        return [
            StoredText(mark, kind, names.get(account, account), position)
            for text, kind, account, position in database.execute(TEXTS)
            for mark in sorted(set(MARK.findall(text or "")))
        ]


def read_case_actions(file: Path) -> list[tuple[str, str]]:
    with closing(sqlite3.connect(file)) as database:
        return database.execute(CASE_ACTIONS).fetchall()
