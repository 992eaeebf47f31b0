"""Adds the code to each cause that is stored as text only."""

import re
from typing import Any

from zmqchat.store.migrations import run_sql

# Such a cause may still have the code of the one that it replaced.
_UNCODED = """
SELECT id, kind, cause, failed_at FROM service_health
WHERE failed_at IS NOT NULL AND (coded_at IS NULL OR coded_at <> failed_at)"""
_SET_CODE = """
UPDATE service_health SET cause_code = ?, coded_at = failed_at WHERE id = ? AND failed_at = ?"""


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    for row_id, kind, cause, failed_at in run_sql(db, _UNCODED):
        run_sql(db, _SET_CODE, _find_code(kind, cause), row_id, failed_at)


def _find_code(kind: str, text: str) -> str:
    if kind in ("messenger", "messenger_out"):
        prefix = re.match(r"\[(\w{1,64})\] ", text)
        return prefix[1] if prefix else ""
    if kind in ("mail", "mailbox") and re.match(r"the sign-in was refused|53[045]\b", text):
        return "sign_in_refused"
    if kind == "mail" and re.match(r"[45]\d\d\b", text):
        return "refused"
    if "limits.sender_bytes_per_week" in text:
        return "sender_quota"
    return "disk_full" if "the disk is nearly full" in text else ""
