"""Queued events and leases after a fast clock was set back."""

from types import SimpleNamespace

import pytest

from tests.store.outbound.queued_events import ALL, ANSWERS, clock, waiting
from tests.store.stores import draft, opened, store_draft
from zmqchat.outbound.event_sender import EventSender, Outcome
from zmqchat.outbound.results import Verdict
from zmqchat.outbound.sender import SenderContext
from zmqchat.store.jobs import leases, stored_times
from zmqchat.store.outbound import event_queue
from zmqchat.store.outbound.clock_correction import EVENTS
from zmqchat.store.outbound.event_queue import Deferral, DeliveryFailure

JUMP_MS = 2 * 3600_000


async def test_a_webhook_gets_earlier_and_later_events_with_their_ids(db):
    tell, now = clock()
    sent = []

    async def send(backlog):
        sent.extend(backlog.events)
        return Outcome(Verdict.SENT, len(backlog.events))

    gate = SimpleNamespace(recoveries=0)
    hook = SimpleNamespace(label="hook", gate=gate, paused=False, reads_ahead=True, send=send)
    async with opened(db, clock=tell, receivers=[ALL]) as store:
        sender = EventSender(SenderContext(store, "n1", tell), ALL.name, hook)
        now[0] += JUMP_MS
        await store_draft(store, draft("u1", "before"))
        (queued,) = await waiting(store, ALL.name)
        now[0] -= JUMP_MS
        await store.write(stored_times.repair, EVENTS)
        await sender.poll()
        await sender.flush()
        assert sent == queued
        await store_draft(store, draft("u1", "after"))
        await store.write(stored_times.repair, EVENTS)
        await sender.poll()
        await sender.flush()
        await sender.stop()
        assert sent[-1].event.message.msg == "after"


async def test_an_answer_keeps_the_length_of_its_delay(db):
    tell, now = clock()
    async with opened(db, clock=tell, receivers=[ANSWERS]) as store:
        now[0] += JUMP_MS
        await store_draft(store, draft("u1", "hi", agent="anna"))
        now[0] -= JUMP_MS
        for _ in range(2):
            await store.write(stored_times.repair, EVENTS)
        assert not await waiting(store, ANSWERS.name, now[0] + ANSWERS.delay_ms - 1)
        ((event,),) = await waiting(store, ANSWERS.name, now[0] + ANSWERS.delay_ms)
        assert event.at_ms == now[0]


@pytest.mark.parametrize(("name", "freed"), [("mailbox-a", 2), ("telegram-a", 1)])
async def test_only_delays_that_the_sender_chose_are_ended(db, name, freed):
    tell, now = clock()
    async with opened(db, clock=tell, receivers=[ANSWERS._replace(name=name)]) as store:
        for customer in ("u1", "u2"):
            await store_draft(store, draft(customer, "hi", agent="anna"))
        now[0] += JUMP_MS
        due = await store.read(event_queue.list_due, name, now[0], [], 9)
        failed, deferred = due
        results = [DeliveryFailure(failed, due[failed][0].row, 99)], [Deferral(deferred, 1800_000)]
        await store.write(event_queue.record_results, name, [], *results)
        await store.write(stored_times.repair, EVENTS)
        assert not await waiting(store, name, now[0])
        now[0] -= JUMP_MS
        await store.write(stored_times.repair, EVENTS)
        assert len(await waiting(store, name, now[0])) == freed


async def test_a_lease_from_the_future_is_taken_after_a_period_without_renewal(db, monkeypatch):
    tell, now = clock()
    elapsed_s = 0
    monkeypatch.setattr(leases, "time", SimpleNamespace(monotonic=lambda: elapsed_s))
    async with opened(db, clock=tell) as store:
        lease = leases.Lease(store, "job", "n2")
        for _ in range(3):  # its holder is alive, on a member whose clock is fast
            now[0] += JUMP_MS + 1
            assert await store.write(leases.acquire, "job", "n1")
            now[0] -= JUMP_MS
            assert not await lease.acquire_or_renew()
            elapsed_s += leases.LEASE_MS / 1000 - 1
            assert not await lease.acquire_or_renew()
        elapsed_s += 1
        assert await lease.acquire_or_renew()
