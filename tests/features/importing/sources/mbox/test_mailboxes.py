"""Imported mail, and a mailbox that is connected before or afterwards."""

import asyncio

import pytest

from tests.features.email.intake.shop import PER_SENDER, SUPPORT, open_shop
from tests.features.email.mailboxes import shop as real
from tests.features.importing.sources.mbox.mailbox import (
    TOM,
    answer,
    count,
    question,
    run_import,
    write,
)
from tests.features.privacy import copies
from tests.store.stores import TempSqlite
from tests.support.client import eventually
from tests.support.jobs import SENDERS, keep_running
from zmqchat.store.channels import addresses, threads


async def import_mails(folder, *mails, **options):
    path = write(folder / "all.mbox", *mails)
    return await asyncio.to_thread(run_import, TempSqlite(folder).url, path, **options)


@pytest.mark.parametrize("mailboxes", [[], [SUPPORT]], ids=["later", "before"])
@pytest.mark.long
async def test_no_mail_arrives_twice_and_replies_continue_their_thread(tmp_path, mailboxes):
    old = [question(1, "Tent?\r\nFrom Ann"), answer(2, "Yes", 1), question(3, "Hi", Subject="Pegs")]
    new = question(4, "When?", 2)
    async with open_shop(tmp_path) as shop:
        await import_mails(tmp_path, *old, mailboxes=mailboxes)
        assert await shop.intake.receive(SUPPORT, old[0]) == "duplicate"
        assert await shop.intake.receive(SUPPORT, new) == "stored"
        assert await shop.texts() == ["My order\n\nTent?\nFrom Ann", "Yes", "Pegs\n\nHi", "When?"]
        assert [one["seq"] for one in await shop.mails()] == [1, 3, 4]
        customer = await shop.customer()
        found = await shop.store.read(threads.list_recent, customer)
        assert [(one.seqs, one.unanswered_seq) for one in found] == [([1, 2, 4], 4), ([3], None)]

        key = await shop.sent_key(customer)
        sent = answer(5, "Today", 4, Message_ID=f"<zm.{key}@shop.example>")
        report = await import_mails(tmp_path, *old, new, sent, mailboxes=[SUPPORT])
        assert (report.added.messages, report.known_messages, report.skipped) == (0, 5, {})


@pytest.mark.long
async def test_customers_who_wrote_to_the_mailbox_before_the_import(tmp_path):
    async with open_shop(tmp_path, [PER_SENDER]) as shop:
        await shop.receive()
        await shop.receive(From=TOM)
        await asyncio.to_thread(copies.erase, TempSqlite(tmp_path), await shop.customer(TOM))
        old = (question(1, "Old"), question(2, "Old", From=TOM))
        report = await import_mails(tmp_path, *old, mailboxes=[PER_SENDER])
        assert count(report.skipped) == {"newer_messages": 1, "erased": 1}
        assert (await import_mails(tmp_path, old[1])).added.messages == 0


async def test_an_answer_leaves_through_a_mailbox_that_is_connected_later(tmp_path, mail_servers):
    keep_running(SENDERS)
    box, ann = mail_servers.account("support"), mail_servers.account()
    async with real.open_shop(tmp_path) as shop:
        old = question(1, "Tent?", From=ann.address, To=box.address, Cc=TOM)
        await import_mails(tmp_path, old, addresses=[box.address])
        await shop.add(box)
        known = await eventually(lambda: shop.store.read(addresses.find, real.CHANNEL, ann.address))
        await shop.post("/api/messages", msg="In stock again", receiver=known.customer)
        (reply,) = await eventually(lambda: asyncio.to_thread(ann.mails))
        assert (reply["Subject"], reply["In-Reply-To"], reply["Cc"]) == (
            "Re: My order",
            "<1@x>",
            None,
        )
