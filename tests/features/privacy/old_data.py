"""Stores data that is old enough for retention to delete."""

from tests.store.messages.uploading import upload, with_file
from tests.store.stores import TempDatabase, draft, opened, store_draft
from zmqchat.features.privacy.purge import DAY_MS
from zmqchat.store.db import audit_log
from zmqchat.store.db.records import AuditEntry

NOW_MS = 1000 * DAY_MS


async def fill(db: TempDatabase, until_ms: int = NOW_MS) -> None:
    """Store a text, a file and an audit entry for each of three ages."""
    now_ms = 0
    async with opened(db, clock=lambda: now_ms) as store:
        for user, days in (("u1", 100), ("u2", 50), ("u1", 1)):
            now_ms = until_ms - days * DAY_MS
            await store_draft(store, draft(user, "hello"))
            await store_draft(store, with_file(draft(user, "file"), await upload(store, user)))
            await store.write(audit_log.record, AuditEntry("sign_in", "anna"))
    db.run("UPDATE conversation SET imported_seq = last_seq")  # or retention spares the questions
