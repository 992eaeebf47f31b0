"""The conversations that release 0.4 stored on each channel continue in this version."""

import contextlib

import pytest

from tests.compat.write_stores import NO_MESSENGERS, restore
from tests.settings.admin import admin_node
from tests.support.client import eventually, until
from tests.support.messengers.mocks import MOCKS
from tests.support.releases import V0_4
from zmqchat.config import Mail
from zmqchat.features.email.intake.intake import Intake
from zmqchat.store.channels import addresses

pytestmark = pytest.mark.long


@pytest.fixture
def stored(make_db, tmp_path):
    restore(db := make_db(tmp_path), V0_4)
    return db


async def test_mail_threads_and_reply_keys_continue(stored, tmp_path):
    keys = [key for (key,) in stored.run("SELECT reply_key FROM sent_mail ORDER BY id")]
    async with admin_node(
        tmp_path, database=stored.url, mail=Mail(internal=True), messenger_urls=NO_MESSENGERS
    ) as shop:
        changes = {"enabled": True, "imap_server": None, "smtp_server": None}
        await shop.change("mailbox/support", changes)
        (eva,) = await shop.store.read(addresses.find_all, "eva@home.example")
        (mailbox,) = shop.services.config.mailboxes
        assert len(await shop.history(eva.customer)) == 7
        await shop.wait_for_states(eva.customer, "sent", "sent")
        assert len(keys) == 2
        for number, key in enumerate(keys):  # only the key connects this sender with Eva
            mail = (
                f"From: eva{number}@work.example\r\nTo: support@shop.example\r\n"
                f"Message-ID: <{number}@work.example>\r\nIn-Reply-To: <zm.{key}@shop.example>\r\n"
                f"\r\nQuestion {number}?"
            )
            await shop.services.component(Intake).receive(mailbox, mail.encode())
            (other,) = await shop.store.read(addresses.find_all, f"eva{number}@work.example")
            assert other.customer in str(
                await shop.call(f"/api/conversations/{eva.customer}/person")
            )
        own = mail.replace("eva1@work", "eva@home").replace("<1@", "<2@")
        await shop.services.component(Intake).receive(mailbox, own.encode())
        assert "Question 1?" in (await shop.history(eva.customer))[7]["msg"]


async def test_messenger_customers_continue(stored, tmp_path):
    with contextlib.ExitStack() as stack:
        mocks = [stack.enter_context(mock()) for mock in MOCKS.values()]
        urls = {mock.kind: mock.url for mock in mocks}
        async with admin_node(tmp_path, database=stored.url, messenger_urls=urls) as shop:
            for mock in mocks:
                (known,) = await shop.store.read(addresses.find_all, mock.address(1))
                texts = [one["msg"] for one in await shop.history(known.customer)]
                assert texts == [
                    f"Hello from {mock.kind}",
                    "Welcome!",
                    "order.txt",
                    "This one fails.",
                ]
                assert (await shop.delivery(known.customer))["states"][-1]["state"] == "failed"
                if mock.kind == "whatsapp":  # its mock has fixed secrets, and no read position
                    await _continue(shop, mock, known.customer)


async def _continue(shop, mock, customer):
    await shop.call(f"/api/messengers/{mock.kind}", {"enabled": True})
    mock.nodes = lambda: [shop.url]
    mock.write(1, "Still there?")
    await eventually(lambda: shop.history(customer), lambda all_: all_[-1]["msg"] == "Still there?")
    await shop.call("/api/messages", {"receiver": customer, "msg": "Yes."})
    await until("the answer", lambda: "Yes." in mock.texts(1), lambda: mock.shown)
