"""A restore revives no scheduled message that was cancelled after the backup."""

import asyncio

import pytest

from tests.features.backup.shop import Shop
from tests.features.email.intake.shop import EVE, SUPPORT, open_shop
from tests.store.stores import draft
from zmqchat.features.backup import backup
from zmqchat.features.installed import DATA
from zmqchat.store.messages import cancellations, scheduled

pytestmark = pytest.mark.long


def test_only_later_cancellations_are_repeated(db, run, tmp_path):
    def add(client_id, author="ann"):
        message = draft("zoe", "Your invoice is overdue", agent=author, client_id=client_id)
        shop.call(scheduled.add, message, 2**42, is_held=False, node=1, max_scheduled=9)

    def cancel(client_id):
        shop.call(scheduled.cancel, "ann", client_id)

    shop = Shop(db, run, tmp_path)
    shop.add("ann")
    shop.add("ben")
    for client_id in "again", "twice":
        add(client_id)
        cancel(client_id)
    for client_id in "cancelled", "pending", "again", "twice":
        add(client_id)
    add("cancelled", "ben")
    shop.run("backup saved")
    cancel("cancelled")
    cancel("twice")
    for _ in range(2):
        kept, warnings = shop.restore()
        rows = db.run("SELECT author, client_id FROM scheduled_message ORDER BY id")
        assert rows == [("ann", "pending"), ("ann", "again"), ("ben", "cancelled")]
        assert warnings == ""
        assert kept == {
            f"kept cancelled: the scheduled message {one!r} of 'ann'"
            for one in ("cancelled", "twice")
        }


def test_a_cancellation_is_stored_for_a_year_and_is_no_nonce(db, run, tmp_path):
    shop = Shop(db, run, tmp_path)
    shop.add("ann")
    for count, client_id in ((1, "old"), (2, "recent"), (2, "new")):
        message = draft("zoe", "Your invoice is overdue", agent="ann", client_id=client_id)
        shop.call(scheduled.add, message, 2**42, is_held=False, node=1, max_scheduled=9)
        shop.call(scheduled.cancel, "ann", client_id)
        assert db.run("SELECT COUNT(*) FROM cancelled_message") == [(count,)]
        db.run(f"UPDATE cancelled_message SET at = at - {cancellations.RETENTION_MS * 2 // 3}")
    assert db.run("SELECT id FROM sso_nonce") == []


async def test_a_cancelled_letter_is_a_draft_again(db, tmp_path):
    file = tmp_path / "backup"
    content = {"kind": "new", "mailbox": SUPPORT.id, "to": EVE, "subject": "Bill", "msg": "overdue"}
    async with open_shop(tmp_path, database=db.url) as shop:
        tomorrow = shop.services.clock.now_ms() + 86_400_000
        body = {"version": "a.1", "content": content, "deliverAt": tomorrow}
        assert (await shop.call("/api/drafts/late/send", body, "anna"))["state"] == "held"
        await asyncio.to_thread(backup.save, db.url, file)
        await shop.call("/api/messages/scheduled/late", {"act": "cancel"}, "anna")
    await asyncio.to_thread(backup.restore, db.url, DATA, file, desk="desk")
    assert db.run("SELECT id FROM scheduled_message") == []
    ((state, stored),) = db.run("SELECT state, content FROM letter")
    assert state == "draft"
    assert "overdue" in stored
