"""No part of an answer is lost or sent twice, and the agent sees the state of the worst."""

import asyncio

import pytest

from tests.features.messengers.sending.pager import LONG, PARTS, talking
from tests.features.privacy import copies
from tests.support.client import until
from zmqchat.errors import StoreUnavailable
from zmqchat.features.installed import DATA
from zmqchat.features.messengers.interface.errors import (
    OutageError,
    RejectedError,
    TooFastError,
    UnconfirmedError,
)
from zmqchat.features.messengers.sending import statuses
from zmqchat.features.privacy.purge import purge
from zmqchat.outbound.results import ObsoleteError
from zmqchat.protocol.delivery import FailureReason
from zmqchat.store.messages import file_budget
from zmqchat.store.outbound import channel_answers


async def test_a_retry_continues_with_the_same_part(db):
    script = (None, TooFastError("429", 0), OutageError("503"))
    async with talking(db, *script, quota=5) as (talk, pager):
        await talk.answer(LONG, "Bye.")
        assert await talk.deliver() == ["sent", "sent"]
        assert pager.texts == [*PARTS, "Bye."]
        assert len({part.id for part in pager.tried}) == (await talk.address()).sent_count == 4
        await talk.report("failed", outside_id="outside-1")  # from an earlier attempt
        assert await talk.states() == ["refused", "sent"]


@pytest.mark.parametrize(
    ("error", "state", "ids"),
    [(RejectedError("400"), "refused", 4), (UnconfirmedError(), "unknown", 3)],
)
async def test_send_again_skips_the_parts_that_were_sent(db, error, state, ids):
    async with talking(db, None, error) as (talk, pager):
        await talk.answer(LONG)
        assert (await talk.deliver(), pager.texts) == ([state], PARTS[:1])
        assert (await talk.send_again(), pager.texts) == (["sent"], PARTS)
        assert len({part.id for part in pager.tried}) == ids


@pytest.mark.parametrize(("is_repeatable", "state"), [(False, "unknown"), (True, "sent")])
async def test_after_a_crash_only_a_repeatable_part_is_retried(db, is_repeatable, state):
    script = (asyncio.CancelledError(), UnconfirmedError())
    async with talking(db, *script, is_repeatable=is_repeatable, quota=1) as (talk, pager):
        await talk.answer("Here.")
        with pytest.raises(asyncio.CancelledError):
            await talk.step()
        assert await talk.deliver() == [state]
        assert pager.tried == pager.tried[:1] * (3 if is_repeatable else 1)
        assert (await talk.address()).sent_count == 1
        await talk.report("delivered", part_id=pager.tried[0].id)
        assert await talk.states() == ["delivered"]


async def test_a_node_that_was_frozen_repeats_no_part(db):
    async with talking(db, max_file_bytes=3) as (talk, pager):
        pager.script = [talk.step]  # during the upload, another node sends the first part
        await talk.attach("Here.")
        with pytest.raises(ObsoleteError):
            await talk.step()
        assert (await talk.deliver(), pager.texts) == (["sent"], ["", "Here."])


@pytest.mark.parametrize("step", ["claim", "finish"])
async def test_the_response_to_a_commit_is_lost(db, step, monkeypatch):
    original = getattr(channel_answers, step)

    def lose_response(*args, **options):
        monkeypatch.setattr(channel_answers, step, original)
        original(*args, **options)
        raise StoreUnavailable("connection lost")

    monkeypatch.setattr(channel_answers, step, lose_response)
    async with talking(db, quota=3) as (talk, pager):
        await talk.answer(LONG)
        assert (await talk.deliver(), pager.texts) == (["sent"], PARTS)
        assert (await talk.address()).sent_count == 3


async def test_a_long_delay_is_kept_without_sleeping(db):
    async with talking(db, TooFastError("429", 600)) as (talk, pager):
        await talk.answer("Here.")
        assert (await talk.step()).wait_ms == 600_000
        assert (await talk.step()).wait_ms > 0
        assert (len(pager.tried), await talk.states()) == (1, ["queued"])


async def test_a_file_is_uploaded_until_that_is_confirmed(db):
    async with talking(db, None, UnconfirmedError(), max_file_bytes=3) as (talk, pager):
        await talk.answer("Here.")
        await talk.attach("")
        await talk.answer(LONG, reply_to=2)
        assert await talk.deliver() == ["sent"] * 3
        assert (pager.tried[1].file.content, pager.tried[1].upload_id) == (b"abc", "uploaded")
        assert [part.quoted_id for part in pager.tried[2:]] == ["outside-1", "", ""]


async def test_a_quota_joins_short_answers_and_lets_none_leave_in_part(db):
    async with talking(db, quota=3) as (talk, pager):
        await talk.answer("Hi.", "Yes.", LONG)
        assert await talk.deliver() == ["sent", "sent", "quota_used"]
        assert pager.texts == ["Hi.\n\nYes."]
        await talk.report("read", outside_id="outside-1")
        await talk.ask()
        assert await talk.send_again() == ["read", "read", "sent"]


async def test_windows_and_blocks_are_checked_when_an_answer_leaves(db):
    blocked = RejectedError("403", FailureReason.BLOCKED)
    async with talking(db, blocked, window_s=60) as (talk, pager):
        await talk.answer("Hi.", "Yes.")
        talk.now_ms[0] += 60_000
        assert await talk.deliver() == ["window_closed"] * 2
        await talk.ask()
        assert (await talk.send_again(), len(pager.tried)) == (["blocked"] * 2, 1)


async def test_statuses_may_be_repeated_and_out_of_order(db):
    async with talking(db) as (talk, _):
        await talk.answer(LONG)
        await talk.deliver()
        for number, status, state in [
            (3, "read", "sent"),
            (1, "read", "sent"),
            (1, "failed", "sent"),
            (2, "delivered", "delivered"),
            (3, "sent", "delivered"),
            (2, "read", "read"),
            (2, "read", "read"),
        ]:
            await talk.report(status, outside_id=f"outside-{number}")
            assert await talk.states() == [state]


async def test_a_failure_that_is_faster_than_the_response_stops_the_answer(db):
    async with talking(db) as (talk, pager):
        pager.script = [lambda: talk.report("failed", part_id=pager.tried[0].id)]
        await talk.answer(LONG)
        assert (await talk.deliver(), len(pager.tried)) == (["refused"], 1)
        assert await talk.reasons() == ["undelivered"]
        assert await talk.send_again() == ["sent"]
        assert not await talk.report("failed", part_id=pager.tried[0].id)


async def test_an_id_counts_only_for_its_channel_and_customer(db):
    async with talking(db, None, UnconfirmedError()) as (talk, pager):
        await talk.answer("Hi.", "Yes.")
        await talk.deliver()
        assert not await talk.report("read", "messenger-other", part_id=pager.tried[0].id)
        assert not await talk.report("read", outside_id="outside-1", address="max")
        for bad in ("", "\ud800", "\0", "x" * 999):
            assert not await talk.report("read", outside_id=bad, part_id=bad)
            assert await talk.store.read(statuses.find_seq, talk.customer, bad) is None
        assert await talk.store.read(statuses.find_seq, talk.customer, "outside-1") == 2
        assert await talk.store.read(statuses.find_seq, "max", "outside-1") is None


@pytest.mark.parametrize("is_erased", [True, False])
async def test_erasure_and_retention_delete_outside_ids(db, is_erased):
    async with talking(db) as (talk, _):
        await talk.answer("Hi.")
        await talk.deliver()
        export = next(one.export for one in DATA.personal_data if one.name == "answer part")
        (record,) = await talk.store.read(lambda database: list(export(database, talk.customer)))
        assert copies.places(db, record["outsideId"])
        if is_erased:
            await asyncio.to_thread(copies.erase, db, talk.customer)
        else:
            talk.now_ms[0] += 2 * 86_400_000
            await talk.store.write(purge, DATA, days=1)
        assert not db.run("SELECT id FROM messenger_part")


async def test_a_large_file_waits_for_room_in_memory(db, monkeypatch):
    monkeypatch.setattr(file_budget, "MAX_SMALL_BYTES", 2)
    async with talking(db, max_file_bytes=3) as (talk, pager):
        budget = talk.store.file_budget
        await talk.attach("")
        async with budget.reserve(file_budget.MAX_HELD_BYTES):
            delivery = asyncio.create_task(talk.deliver())
            await until("the file to wait", lambda: budget.waiting, lambda: pager.tried)
            assert pager.tried == []
        assert (await delivery, budget.held) == (["sent"], 0)
