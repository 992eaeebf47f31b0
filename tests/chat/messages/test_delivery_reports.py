"""A channel's result reaches the agents of both nodes without a poll."""

import time

import msgspec

from tests.chat.two_nodes import MANY, two_nodes
from tests.support.cases import author_of
from tests.support.client import DESK, identity_of, until
from zmqchat.config.sections.outbound import Mail
from zmqchat.protocol.client_events import Key, Send
from zmqchat.protocol.delivery import EMAIL_CHANNEL, DeliveryState
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.messages import delivery_states
from zmqchat.store.messages.delivery_states import DeliveryResult, Recorded

AGENT = identity_of(DESK)
# These nodes have no mailer, so nothing connects to the server.
WITH_MAIL = msgspec.structs.replace(
    MANY, mail=Mail(server="mail.invalid:25", sender="shop@shop.example")
)


async def test_each_state_is_reported_once_and_only_to_agents(tmp_path):
    async with two_nodes(tmp_path, WITH_MAIL) as (here, there, _):
        for node in (here, there):
            node.repeat(node.delivery_reporter.recheck)
        desks = [await node.enter(DESK) for node in (here, there)]
        customer, legacy = await there.enter("u1"), await there.enter(DESK, v1=False)
        await there.say(customer, "Refund?")
        for seq in (2, 3):
            await here.scheduled.send(Send("Approved.", DESK, "u1"), AGENT)
            results = [DeliveryResult(seq, DeliveryState.SENT)]
            recorded = await here.store.write(delivery_states.record, "u1", EMAIL_CHANNEL, results)
            here.delivery_reporter.publish("u1", recorded)
            for desk in desks:
                reports = await desk.wait_for(Key.DELIVERY, seq - 1)
                assert [report["seq"] for report in reports] == list(range(2, seq + 1))
        assert customer.of(Key.DELIVERY) == legacy.of(Key.DELIVERY) == []


async def test_report_does_not_hide_an_equal_one_of_another_conversation(tmp_path, monkeypatch):
    async with two_nodes(tmp_path, WITH_MAIL) as (here, _, _):
        desk, names = await here.enter(DESK), ["u1", "u2"]
        for name in names:
            await here.say(await here.enter(name), "Refund?")
            await here.scheduled.send(Send("Approved.", DESK, name), AGENT)
        now_ns = time.time_ns()
        monkeypatch.setattr(time, "time_ns", lambda: now_ns)
        for name in names:
            results = [DeliveryResult(2, DeliveryState.SENT)]
            await here.store.write(delivery_states.record, name, EMAIL_CHANNEL, results)
            for _ in range(3):
                await here.delivery_reporter.recheck.run_once()
        assert [report["conversation"] for report in desk.of(Key.DELIVERY)] == names


async def test_changed_cases_are_published_without_waking_the_poll(tmp_path):
    def list_done():
        found = desk.of(Key.CASE)
        return [one["conversation"] for one in found if one["case"]["status"] == "done"]

    async with two_nodes(tmp_path, WITH_MAIL) as (here, there, _):
        desk, updates = await there.enter(DESK), []
        for name in ("u1", "u2"):
            await here.say(await here.enter(name), "Refund?")
            updates.append(await here.store.write(cases.act, name, Close(author_of(AGENT))))
        recorded = Recorded(case_updates=updates[:1], elsewhere=[("u2", updates[1])])
        here.delivery_reporter.publish("u1", recorded)
        assert not here.delivery_reporter.recheck._wake.is_set()
        await until("both cases", lambda: list_done() == ["u1", "u2"], list_done)
