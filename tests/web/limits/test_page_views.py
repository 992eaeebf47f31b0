"""Which page views may connect a closed widget. The tests supply the time."""

import asyncio

import pytest

from tests.support.accounts import ask
from tests.web.one_node import one_node
from zmqchat.web.limits.page_views import FLOOR_BURST, FLOOR_PER_S, RECOVERY_S, PageViewLimiter


class SimulatedNode:
    """A queue that serves ``capacity`` admitted views per second."""

    def __init__(self, capacity):
        self.limiter = PageViewLimiter(0)
        self.capacity = capacity
        self.now = self.busy_until = self.longest_wait = 0

    def run(self, rate, seconds):
        """Return the admitted views per second."""
        admitted = 0
        for _ in range(int(rate * seconds)):
            self.now += 1 / rate
            wait = max(0, self.busy_until - self.now)
            self.longest_wait = max(self.longest_wait, wait)
            self.limiter.record_wait(self.now - wait, self.now)
            if self.limiter.admit(self.now):
                admitted += 1
                self.busy_until = self.now + wait + 1 / self.capacity
        return admitted / seconds


def test_a_node_that_keeps_up_defers_nothing():
    assert SimulatedNode(capacity=500).run(400, 10) == 400


def test_a_slow_node_admits_the_floor():
    node = SimulatedNode(capacity=0.1)
    assert node.run(FLOOR_PER_S, 600) == FLOOR_PER_S
    assert node.run(FLOOR_BURST, 1) == FLOOR_BURST
    assert node.run(100, 60) == pytest.approx(FLOOR_PER_S, abs=0.1)


@pytest.mark.parametrize("factor", [1.5, 3, 10])
def test_a_surge_is_deferred_only_as_far_and_as_long_as_needed(factor):
    node = SimulatedNode(capacity=40)
    assert node.run(40 * factor, 60) > 0.7 * 40
    assert node.longest_wait < 1
    node.run(30, RECOVERY_S + 1)
    assert node.run(30, 10) == 30


@pytest.mark.parametrize("queue", ["read", "write"])
async def test_a_waiting_store_defers_views_without_new_connections(
    tmp_path, monkeypatch, caplog, queue
):
    async with one_node(tmp_path) as node:
        services = node.services
        url = f"{node.record.url}/widget-look.js"
        now = services.limiter.now()
        entered, released = asyncio.Event(), asyncio.Event()
        original = getattr(services.store, queue)

        async def pause(*arguments, **options):
            entered.set()
            await released.wait()
            return await original(*arguments, **options)

        monkeypatch.setattr(services.limiter, "now", lambda: now)
        monkeypatch.setattr(services.store, queue, pause)
        now += 1
        try:
            for _ in range(FLOOR_BURST + 2):
                assert b"waitMs" not in (await ask(url)).body
            await entered.wait()
            now += 0.3
            script = (await ask(url)).body.decode()
        finally:
            released.set()
        assert script.startswith("document.currentScript.waitMs=30000;")
        assert "currentScript.looks=" in script
        assert "currentScript.available=false;" in script  # without waiting for the store
        deferred = {"result": "deferred"}
        assert services.registry.get_sample_value("zmqchat_widget_views_total", deferred) == 1
        assert "page views: node is overloaded" in caplog.text
