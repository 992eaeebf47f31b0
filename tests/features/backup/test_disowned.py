"""*This isn't my conversation* holds through a restore."""

import asyncio

import pytest

from tests.features.backup.shop import Shop
from tests.store.stores import draft, opened, store_draft
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.protocol.tokens import LinkAccess
from zmqchat.store.cases import topics
from zmqchat.store.messages import customer_profile, delivery_states
from zmqchat.store.messages.delivery_states import DeliveryResult
from zmqchat.store.outbound import answer_mails, former_addresses

pytestmark = pytest.mark.long

TYPO = "ann.le@home.example"


def test_a_strangers_reading_stays_undone_and_a_corrected_chat_stays_read(db, run, tmp_path):
    shop, names = Shop(db, run, tmp_path), ("disowned", "corrected")

    async def mail_answers():
        async with opened(db) as store:
            for name in names:
                await store_draft(store, draft(name, "Where is my tent?"))
                await store_draft(store, draft(name, "On its way.", agent="ann"))
                await store.write(customer_profile.update, name, {"email": TYPO})
                recipient = answer_mails.hash_recipient(store.name_hash, name, TYPO)
                sent = DeliveryResult(2, DeliveryState.SENT, recipient_hash=recipient)
                await store.write(delivery_states.record, name, "email", [sent])

    def describe(name):
        row = shop.read(topics.find_conversation, name)
        (report,) = shop.read(delivery_states.list_reports, name)
        return row.customer_read_seq, bool(row.waiting_since), report.reason

    shop.add("ann")
    asyncio.run(mail_answers())
    db.run("UPDATE conversation SET customer_read_seq = 2")
    shop.run("backup saved")
    shop.call(former_addresses.disown, "disowned", LinkAccess("a", 0))
    shop.call(customer_profile.update, "corrected", {"email": "ann.lee@home.example"})
    for _ in range(2):
        shop.restore()
        assert [*map(describe, names)] == [(1, True, "wrong_recipient"), (2, False, None)]
    details, _, _ = shop.call(
        customer_profile.update, "disowned", {"proven": CustomerAttributes(TYPO)}
    )
    assert details.preferred_email == ""
