"""The core's part of a channel: routes, and that no answer is lost or sent twice."""

import asyncio
import contextlib
import time

import pytest
from msgspec.structs import replace

from tests.store.stores import draft, opened, store_draft
from zmqchat.errors import Refused, StoreUnavailable
from zmqchat.outbound.channels.channel import ChannelKind, HandoverResult
from zmqchat.outbound.channels.channels import Channels
from zmqchat.outbound.event_sender import Backlog, EventReader
from zmqchat.outbound.results import ObsoleteError
from zmqchat.outbound.sender import SenderContext
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.delivery import DeliveryState, FailureReason
from zmqchat.store.cases import case_entries
from zmqchat.store.channels import routes
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.jobs import leases
from zmqchat.store.messages import customer_profile, delivery_states, edits
from zmqchat.store.outbound import channel_answers, event_queue

ZOE, CHANNEL = "v-email-0123456789abcdef", "pager-1"


class Pager:
    """A channel with its node's parts. ``faults`` run once, "before" or "after" it sends."""

    gather_ms = 0
    count_together = staticmethod(len)

    def __init__(self, store, now_ms):
        self.store, self.now_ms, self.sent, self.faults = store, now_ms, [], {}
        self.restart({CHANNEL: self})

    def restart(self, channels):
        context = SenderContext(self.store, "n1", lambda: self.now_ms[0])
        self.channels = Channels(context, lambda *_: None, lambda: None)
        self.channels.add_kind(ChannelKind("email", lambda: channels, None))
        self.channels.update([])

    async def send(self, handover):
        if fault := self.faults.pop("before", None):
            await fault()
        await handover.begin()
        self.sent += [answer.route.to for answer in handover.answers]
        if fault := self.faults.pop("after", None):
            await fault()
        return HandoverResult(DeliveryState.SENT)

    async def question(self, to="1", customer=ZOE):
        def receive(transactions):
            with transactions.write() as now_ms:
                (stored,) = self.store.append_in_transaction(now_ms, [draft(customer, "Where?")])
                route = ReplyRoute(CHANNEL, to)
                routes.add(transactions.database, now_ms, customer, stored.message.seq, route)

        await self.store.write(receive)

    async def answer(self, customer=ZOE, **fields):
        await store_draft(self.store, replace(draft(customer, "Here.", agent="anna"), **fields))

    async def deliver(self):
        """Empty the queue, as the holder of the lease does."""
        while due := await self.store.read(event_queue.read_due, CHANNEL, 2**60, [], 1):
            (events,) = due.values()
            await self.channels.transports[CHANNEL].send(
                Backlog(EventReader(self.store), events, lambda: True)
            )

    async def states(self, customer=ZOE):
        reports = await self.store.read(delivery_states.list_reports, customer)
        return [report.reason or report.state for report in reports]


@contextlib.asynccontextmanager
async def answered(db):
    now_ms = [int(time.time() * 1000)]
    async with opened(db, clock=lambda: now_ms[0]) as store:
        pager = Pager(store, now_ms)
        await pager.question()
        await pager.answer()
        yield pager


async def test_an_answer_keeps_the_route_of_the_time_when_it_was_written(db):
    async with answered(db) as pager:
        await pager.question(to="2")
        await pager.answer()
        await pager.answer(after_seq=2)
        await pager.deliver()
        assert pager.sent == ["1", "2", "1"]


@pytest.mark.parametrize(("moment", "state"), [("before", "sent"), ("after", "unknown")])
async def test_a_crash_causes_no_duplicate(db, moment, state):
    async def crash():
        raise asyncio.CancelledError

    async with answered(db) as pager:
        pager.faults[moment] = crash
        with pytest.raises(asyncio.CancelledError):
            await pager.deliver()
        await pager.deliver()
        assert (pager.sent, await pager.states()) == (["1"], [state])
        assert await pager.channels.send_again(ZOE, UNRESTRICTED, [2]) == (state == "unknown")
        await pager.deliver()
        assert await pager.states() == ["sent"]


@pytest.mark.parametrize("seqs", [None, [2, 3]])
async def test_a_withdrawn_answer_is_not_sent_again(db, seqs):
    async def refuse(_):
        return HandoverResult(DeliveryState.FAILED, FailureReason.REFUSED)

    async with answered(db) as pager:
        await pager.answer()
        pager.send = refuse
        await pager.deliver()
        await pager.store.write(edits.change, ZOE, 2, "anna", None)
        assert await pager.channels.send_again(ZOE, UNRESTRICTED, seqs) == 1
        assert await pager.states() == ["refused", "queued"]


async def test_an_answer_that_is_withdrawn_at_the_last_moment_does_not_leave(db):
    async with answered(db) as pager:
        pager.now_ms[0] += 3_600_000
        pager.faults["before"] = lambda: pager.store.write(edits.change, ZOE, 2, "anna", None)
        with pytest.raises(ObsoleteError):
            await pager.deliver()
        await pager.deliver()
        assert (pager.sent, await pager.states()) == ([], ["withdrawn"])
        assert (await pager.store.read(case_entries.read_case, ZOE)).waiting_since


async def test_an_answer_that_may_have_left_cannot_be_withdrawn(db):
    async def withdraw():
        with pytest.raises(Refused, match="cannot change"):
            await pager.store.write(edits.change, ZOE, 2, "anna", None)

    async def withdraw_and_crash():
        await withdraw()
        raise asyncio.CancelledError

    async with answered(db) as pager:
        pager.faults["after"] = withdraw_and_crash
        with pytest.raises(asyncio.CancelledError):
            await pager.deliver()
        await pager.deliver()
        pager.now_ms[0] += 1
        assert await pager.channels.send_again(ZOE, UNRESTRICTED, [2])
        await withdraw()


@pytest.mark.parametrize("moment", ["before", "after"])
async def test_a_node_that_was_frozen_causes_no_duplicate(db, moment):
    async with answered(db) as pager:
        pager.faults[moment] = pager.deliver  # another node takes over meanwhile
        with contextlib.suppress(ObsoleteError):
            await pager.deliver()
        assert (pager.sent, await pager.states()) == (["1"], ["sent"])


@pytest.mark.parametrize("step", ["claim", "finish"])
async def test_the_response_to_a_commit_is_lost(db, step, monkeypatch):
    original = getattr(channel_answers, step)

    def lose_response(*args, **options):
        monkeypatch.setattr(channel_answers, step, original)
        original(*args, **options)
        raise StoreUnavailable("connection lost")

    monkeypatch.setattr(channel_answers, step, lose_response)
    async with answered(db) as pager:
        await pager.deliver()
        assert (pager.sent, await pager.states()) == (["1"], ["sent"])


async def test_a_bounce_that_is_faster_than_the_result_stands(db):
    async with answered(db) as pager:
        bounce = [delivery_states.DeliveryResult(2, DeliveryState.FAILED, "refused", attempt=1)]
        pager.faults["after"] = lambda: pager.store.write(
            delivery_states.record, ZOE, "email", bounce
        )
        await pager.deliver()
        assert await pager.states() == ["refused"]


async def test_an_expired_answer_fails(db):
    async with answered(db) as pager:
        pager.now_ms[0] += 3 * event_queue.MAX_AGE_MS
        assert not await pager.store.write(event_queue.discard_expired, CHANNEL, "")
        await pager.channels.fail_stranded()
        assert await pager.states() == ["unavailable"]
        assert (await pager.store.read(case_entries.read_case, ZOE)).waiting_since


async def test_answers_fail_once_no_node_has_their_channel(db):
    async with answered(db) as pager:
        await pager.store.write(customer_profile.update, "yan", {"email": "yan@home.example"})
        await pager.question("yan@home.example", "yan")
        pager.restart({})
        await pager.channels.find_former_channels()
        invented = ZOE.replace("0", "1")
        for customer in ("yan", invented, "only-chat"):
            await pager.answer(customer)
        await pager.store.write(leases.acquire, leases.RECEIVER_PREFIX + CHANNEL, "n2")
        for expected in ("queued", "channel_off"):
            pager.now_ms[0] += leases.LEASE_MS - 1
            await pager.channels.fail_stranded()
            assert await pager.states() == await pager.states("yan") == [expected]
        assert await pager.states(invented) == ["channel_off"]
        assert await pager.states("only-chat") == []
