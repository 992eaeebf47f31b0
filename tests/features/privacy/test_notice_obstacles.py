"""A person's export has the reasons why she gets no notices. Her wishes outlast her erasure."""

import pytest

from tests.features.email.intake.shop import SUPPORT, open_shop, verified
from tests.support.client import eventually
from zmqchat.store.channels import contacts
from zmqchat.store.outbound import notice_addresses
from zmqchat.store.outbound.notice_addresses import NoticeObstacle

pytestmark = pytest.mark.long

ANN = "ann@home.example"


async def test_export_and_erasure(tmp_path, db):
    async with open_shop(tmp_path, [SUPPORT], database=db.url) as shop:
        store = shop.store
        await shop.receive("Where is my tent?", SUPPORT, **verified(ANN))
        (name,) = await store.read(contacts.list_anchors, ANN)
        ((conversation,),) = db.run("SELECT id FROM conversation")

        def claim(transactions, conversation_id):
            with transactions.write() as now_ms:
                notice = (store.name_hash, now_ms, "anna", "n1", ANN, conversation_id)
                return notice_addresses.claim(transactions.database, *notice)

        ids = (conversation, conversation, conversation + 1)
        assert [await store.write(claim, one) for one in ids] == [True, True, False]
        for reason in NoticeObstacle:
            await store.write(notice_addresses.record, ANN, reason)
        exported = (await shop.ask(f"/api/customers/{name}/export")).body.decode()
        assert all(f'"{reason}"' in exported for reason in NoticeObstacle)

        path, body = "/api/customers/nobody/erasure", {"confirm": "erase", "email": ANN}
        await eventually(lambda: shop.call(path, body), lambda one: one["done"])
        kept = await store.read(notice_addresses.list_recorded, store.name_hash, [ANN])
        assert kept == {ANN: ["complained", "unsubscribed"]}
        assert not db.run("SELECT id FROM notice_claim")
