"""The alert queue and its sender, with injected time."""

import asyncio
import contextlib
from types import SimpleNamespace
from unittest.mock import AsyncMock

from tests.store.jobs.repairs import repair_times
from tests.store.stores import draft, opened, store_draft
from tests.support.waiting import NOBODY_HERE
from zmqchat.features.alerts import queue, unattended
from zmqchat.features.alerts.content import AlertContext
from zmqchat.features.alerts.sender import AlertSender
from zmqchat.outbound.gate import Gate
from zmqchat.outbound.results import SendResult, UndeliverableError
from zmqchat.outbound.sender import SenderContext
from zmqchat.store.db import key_values
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.jobs import restore_hold
from zmqchat.store.jobs.leases import LEASE_MS
from zmqchat.store.notifications import notifications
from zmqchat.store.notifications.notifications import Medium, Notification, NotificationKind

ACCEPTED = SendResult(ok=True, status=201, response="Created")
OVERLOADED = SendResult(ok=False, status=503, response="Overloaded")


def queue_alert(transactions, *targets):
    with transactions.write() as now_ms:
        (case,) = unattended.read(transactions.database, now_ms)
        notification = Notification(None, NotificationKind.WAITING, case.row, case.since_ms)
        deliveries = [(Medium.PUSH, target) for target in targets]
        notifications.add(transactions.database, now_ms, notification, deliveries)


class Recorder:
    """A clock, and a transport that records attempts. The target "slow" waits for ``resume``."""

    def __init__(self):
        self.now_ms = 1_800_000_000_000
        self.result = ACCEPTED
        self.attempts = asyncio.Queue()
        self.resume = asyncio.Event()

    async def send(self, _alert, target, _reload):
        self.attempts.put_nowait(target)
        if target == "slow":
            await self.resume.wait()
        return self.result

    def sender(self, store, owner, companion=None):
        context = SenderContext(store, owner, lambda: self.now_ms)
        alerts = AlertContext(lambda _: UNRESTRICTED, NOBODY_HERE, {})
        return AlertSender(context, Medium.PUSH, self, lambda: alerts, lambda: companion)

    async def run(self, sender, after_ms=0):
        """Advance the clock, poll once, and return the attempted targets."""
        self.now_ms += after_ms
        await sender.poll()
        await sender.flush()
        return [self.attempts.get_nowait() for _ in range(self.attempts.qsize())]


@contextlib.asynccontextmanager
async def waiting_customer(db, *targets):
    recorder = Recorder()
    async with opened(db, clock=lambda: recorder.now_ms) as store:
        await store_draft(store, draft("zoe", "Hello"))
        await store.write(queue_alert, *targets)
        yield store, recorder, recorder.sender(store, "n1")


async def test_failures_back_off_and_expire(db):
    async with waiting_customer(db, "phone") as (store, recorder, sender):
        recorder.result = OVERLOADED
        assert await recorder.run(sender) == ["phone"]
        assert await recorder.run(sender, 999) == []
        assert (sender.failed, sender.waiting) == (1, 1)

        recorder.result = SendResult(ok=False, status=429, response="", retry_after_s=500)
        assert await recorder.run(sender, 1) == ["phone"]
        assert await recorder.run(sender, 499_000) == []
        assert await recorder.run(sender, 1000) == ["phone"]
        assert await recorder.run(sender, 399_000) == []
        assert (sender.sent, sender.failed) == (0, 4)  # the expiry is a failure too
        assert await store.read(queue.read, Medium.PUSH) == []


async def test_a_permanent_rejection_is_a_failure_without_a_retry(db):
    async with waiting_customer(db, "phone") as (store, recorder, sender):
        recorder.send = AsyncMock(side_effect=UndeliverableError("550 unknown"))
        await recorder.run(sender)
        assert (sender.sent, sender.failed) == (0, 1)
        assert await store.read(queue.read, Medium.PUSH) == []


async def test_a_slow_target_delays_only_its_own_alerts(db):
    async with waiting_customer(db, "slow", "slow") as (store, recorder, sender):
        await sender.poll()
        assert await recorder.attempts.get() == "slow"
        await store.write(queue_alert, "phone")
        await sender.poll()
        assert await recorder.attempts.get() == "phone"
        recorder.resume.set()
        await sender.flush()
        assert sender.sent == 2
        assert await recorder.run(sender) == ["slow"]
        assert await recorder.run(sender) == []


async def test_another_node_continues_when_the_lease_expires(db):
    async with waiting_customer(db, "phone") as (store, recorder, sender):
        recorder.result = OVERLOADED
        assert await recorder.run(sender) == ["phone"]
        other = recorder.sender(store, "n2")
        assert await recorder.run(other, LEASE_MS - 1) == []
        assert await recorder.run(other, 1) == ["phone"]


async def test_nothing_is_sent_during_a_restore_hold_or_after_an_answer(db):
    async with waiting_customer(db) as (store, recorder, sender):
        await recorder.run(sender)
        assert await store.read(key_values.get, "alerts_push") is None  # no lease while idle

        await store.write(queue_alert, "phone", "phone")
        await store.write(restore_hold.begin)
        assert await recorder.run(sender) == []
        await store.write(restore_hold.confirm, "root")
        assert await recorder.run(sender) == ["phone"]
        assert await store.read(key_values.get, "alerts_push") is not None

        await store_draft(store, draft("zoe", "Hi", agent="anna"))
        assert await recorder.run(sender) == []
        assert await store.read(queue.read, Medium.PUSH) == []


async def test_alerts_follow_the_sender_that_uses_the_same_server(db):
    async with waiting_customer(db, "phone") as (store, recorder, _):
        gate = Gate(2)
        companion = SimpleNamespace(holds_lease=False, transport=SimpleNamespace(gate=gate))
        sender, recorder.result = recorder.sender(store, "n1", companion), OVERLOADED
        assert await recorder.run(sender) == []
        companion.holds_lease = True
        assert await recorder.run(sender) == ["phone"]
        assert await recorder.run(sender) == []
        gate.receiver_failed()
        gate.recover()
        assert await recorder.run(sender) == ["phone"]


async def test_an_alert_leaves_after_the_clock_was_set_back(db):
    """The wait began under the right clock. One from the future moves, and gets a new alert."""
    async with waiting_customer(db) as (store, recorder, sender):
        recorder.now_ms += 60_000
        await store.write(queue_alert, "phone")
        recorder.now_ms -= 60_000
        assert await recorder.run(sender) == []
        await repair_times(store)
        assert await recorder.run(sender) == ["phone"]
