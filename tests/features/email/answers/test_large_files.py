"""Answers with large files wait for room in the node's memory, and small ones pass them."""

import asyncio

import pytest

from tests.features.email.answers.shop import ask_in_chat, inbox, open_shop
from tests.support.client import until
from tests.support.mail_servers.accounts import text_of
from zmqchat.config import Mail
from zmqchat.outbound.gate import Priority
from zmqchat.outbound.mail import gateway
from zmqchat.outbound.mail.outgoing_mail import OutgoingMail
from zmqchat.outbound.results import ObsoleteError
from zmqchat.store.messages import file_budget
from zmqchat.store.messages.file_budget import MAX_HELD_BYTES
from zmqchat.tasks import Tasks

pytestmark = pytest.mark.long

PLAN = b"%PDF-1.4".ljust(2000)


@pytest.fixture(autouse=True)
def small_limit(monkeypatch):
    monkeypatch.setattr(file_budget, "MAX_SMALL_BYTES", len(PLAN) - 1)


async def await_waiting(budget, count):
    await until(f"{count} waiting jobs", lambda: budget.waiting == count, lambda: budget.waiting)


async def answer_with_plan(shop, account):
    shop.ann = account
    await shop.question()
    await shop.answer("The plan.", file=await shop.upload("plan.pdf", PLAN))
    return shop.customer


async def test_small_mails_pass_but_not_in_the_same_conversation(tmp_path, mail_servers):
    waiting = [mail_servers.account() for _ in range(gateway.MAX_CONNECTIONS + 1)]
    async with open_shop(tmp_path, mail_servers) as shop:
        budget, ann = shop.store.file_budget, shop.ann
        async with budget.reserve(MAX_HELD_BYTES):
            customer = await answer_with_plan(shop, waiting[-1])
            await await_waiting(budget, 1)
            await shop.answer("Did you get it?")
            for account in waiting[:-1]:
                await answer_with_plan(shop, account)
            shop.ann = ann
            await shop.question()
            await shop.answer()
            await shop.await_states("sent")
            shop.customer = customer
            await shop.await_states("queued", "queued")
            assert not any(account.files() for account in waiting)
        await shop.await_states("sent", "sent")
        first, second = await inbox(waiting[-1], 2)
        assert [one.get_content() for one in first.iter_attachments()] == [PLAN]
        assert "Did you get it?" in text_of(second)
        assert [len(await inbox(account)) for account in waiting[:-1]] == [1, 1]
        assert not any(sender.failed for sender in shop.services.outbound.senders)


async def test_a_busy_server_does_not_keep_the_room(tmp_path, mail_servers, monkeypatch):
    monkeypatch.setattr(gateway, "FIRST_IDLE_RESERVATION_S", 0.01)
    async with open_shop(tmp_path, mail_servers) as shop:
        budget = shop.store.file_budget
        async with budget.reserve(MAX_HELD_BYTES):
            await answer_with_plan(shop, shop.ann)
            await await_waiting(budget, 1)
            gate = shop.services.outbound.mailer.gateway.for_mailbox("support").gate
            busy = [gate.enter() for _ in range(gateway.MAX_CONNECTIONS)]
            for connection in busy:
                await connection.__aenter__()
        async with budget.reserve(MAX_HELD_BYTES):
            await shop.await_states("queued")
        for connection in busy:
            await connection.__aexit__(None, None, None)
        await shop.await_states("sent")


async def test_a_large_mail_gets_its_turn_while_connections_and_room_stay_busy(
    tmp_path, mail_servers, monkeypatch
):
    monkeypatch.setattr(gateway, "FIRST_IDLE_RESERVATION_S", 0.001)

    async def keep_busy(enter):
        while True:
            async with enter():
                await asyncio.sleep(0.02)  # the duration of a job

    async with open_shop(tmp_path, mail_servers) as shop:
        budget = shop.store.file_budget
        gate = shop.services.outbound.mailer.gateway.for_mailbox("support").gate
        tasks = Tasks()
        for enter in [gate.enter] * 8 + [lambda: budget.reserve(MAX_HELD_BYTES)] * 2:
            tasks.spawn(keep_busy(enter))
        try:
            await answer_with_plan(shop, shop.ann)
            await shop.await_states("sent")
        finally:
            await tasks.cancel()


async def test_a_node_that_lost_its_lease_while_waiting_sends_nothing(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        budget = shop.store.file_budget
        async with budget.reserve(MAX_HELD_BYTES):
            await answer_with_plan(shop, shop.ann)
            await await_waiting(budget, 1)
            (sender,) = (
                one for one in shop.services.outbound.senders if one.label == "mailbox support"
            )
            await shop.here.node.jobs.remove(sender.poll_task)
            await sender._lease.release()
        await sender.flush()
        await shop.await_states("queued")
        assert not shop.ann.files()


async def test_a_chat_mail_waits_too(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, {"mail": Mail(after_s=0)}) as shop:
        budget = shop.store.file_budget
        await ask_in_chat(shop, shop.ann.address)
        await inbox(shop.ann)
        async with budget.reserve(MAX_HELD_BYTES):
            await shop.answer(file=await shop.upload("plan.pdf", PLAN))
            await await_waiting(budget, 1)
        _, mail = await inbox(shop.ann, 2)
        assert [one.get_content() for one in mail.iter_attachments()] == [PLAN]


async def test_a_failed_attempt_frees_the_files(tmp_path, mail_servers):
    """A traceback in a reference cycle may keep the e-mail until the next garbage collection."""
    mail = OutgoingMail("ann@home.example", b"", files=[memoryview(PLAN)])

    async def build():
        return mail

    async def withdraw():
        raise ObsoleteError

    async with open_shop(tmp_path, mail_servers) as shop:
        mail = mail._replace(to=shop.ann.address)
        send = shop.services.outbound.mailer.gateway.for_mailbox("support").send
        with pytest.raises(ObsoleteError):
            await send(build, Priority.NORMAL, 0, before_data=withdraw, file_bytes=len(PLAN))
        assert shop.store.file_budget.held == 0
    with pytest.raises(ValueError, match="released"):
        bytes(mail.files[0])
