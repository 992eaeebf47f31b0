"""Finds the marks and the case actions in a cluster's database."""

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
    UNION ALL SELECT texts, 'reply', '', '' FROM reply_translation
    UNION ALL SELECT new_values, 'setting', '', '' FROM audit WHERE action LIKE 'setting%'
"""
# Snoozes and handovers have notes, whose marks reveal a repeat.
CASE_ACTIONS = """
    SELECT agent, kind FROM case_entry WHERE kind IN ('done', 'reopen') AND agent != ''
    UNION ALL SELECT agent, 'unsnooze' FROM case_entry WHERE reason = 'unsnoozed'
"""
# A held letter that is due soon is left out, because it must still arrive. The desk shows a
# mail that a fault interrupted as unknown, and offers to send it again.
KEPT_LETTERS = """
    SELECT agent, content FROM letter WHERE state = 'draft'
    UNION ALL SELECT agent, msg || letter FROM scheduled_message
        WHERE letter IS NOT NULL AND (is_held OR due_at > (strftime('%s') + 300) * 1000)
    UNION ALL SELECT agent, msg FROM message JOIN delivery_state ON message.id = message_id
        WHERE state = 'unknown'
"""


def read_kept_letters(file: Path) -> set[tuple[str, str]]:
    """Return each mark with its author."""
    with closing(sqlite3.connect(file)) as database:
        rows = database.execute(KEPT_LETTERS)
        return {(agent, mark) for agent, text in rows for mark in MARK.findall(text)}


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
