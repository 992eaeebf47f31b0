"""Mail whose author is easily mistaken: a forward, and the reminder before automatic closing."""

from tests.features.email.answers.shop import inbox, open_shop
from tests.store.stores import store_draft
from zmqchat.features.email.answers import channel
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.channels import addresses
from zmqchat.store.db.records import Draft
from zmqchat.store.messages import mail_limit

FORWARD = """See below.

---------- Forwarded message ---------
From: Tom <tom@work.example>
Date: Fri, 15 Jan 2027 09:00
Subject: Tent

The tent leaks."""


async def test_a_forward_belongs_to_its_sender(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.receive(shop.ann.compose(shop.account.address, FORWARD, subject="Fwd: Tent"))
        assert not await shop.store.read(addresses.find_all, "tom@work.example")
        (ann,) = await shop.store.read(addresses.find_all, shop.ann.address)
        (message,) = await shop.call(f"/chatMsg/getHistoryChat/{ann.customer}")
        assert "The tent leaks." in message["msg"]


async def test_a_reminder_counts_as_automatic_mail(tmp_path, mail_servers, monkeypatch):
    monkeypatch.setattr(channel, "GATHER_MS", 1)
    monkeypatch.setattr(mail_limit, "MAX_AUTOMATIC_PER_DAY", 1)
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        reminder = Draft(
            conversation=shop.customer,
            author=SYSTEM_AUTHOR.account,
            by_desk=True,
            sender=shop.services.config.support.account,
            receiver=shop.customer,
            agent=None,
            msg="Do you still need help?",
            client_id=None,
            assigns_case=False,
        )
        for states in (["sent"], ["sent", "failed too_many"]):
            await store_draft(shop.store, reminder)
            await shop.await_states(*states)
        assert (await inbox(shop.ann))[0]["Auto-Submitted"] == "auto-replied"
