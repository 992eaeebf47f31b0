"""The rules of `HostResolver`, with a stopped clock and timers that only the test fires."""

import asyncio
import contextlib
import logging

import pytest

from tests.support.client import until
from zmqchat.mesh import host_names

XSUB, XPUB = "tcp://f1:7001", "tcp://f1:7002"
A, B = "10.0.0.1", "10.0.0.2"
RETRY_S, REFRESH_S = 1000, 5000


class Resolver(host_names.HostResolver):
    """Follows the name f1, whose addresses are ``answer``."""

    def __init__(self):
        super().__init__(self._answer)
        self.answer, self.now, self.lookups, self.changes = [A], 0.0, 0, []
        self.on_change(lambda: self.changes.append(self.resolved(XSUB)))

    def _now(self):
        return self.now

    def _answer(self, _name):
        self.lookups += 1
        return self.answer

    async def settle(self):
        """Wait for the lookup in progress; return the delay of the next one."""
        host = self._hosts["f1"]
        await until("the lookup", lambda: not host.is_resolving, lambda: vars(host))
        return round(host.timer.when() - asyncio.get_running_loop().time(), -3)

    async def look_up_again(self, *answer):
        self.answer = answer
        self._resolve("f1")
        return await self.settle()


@pytest.fixture(autouse=True)
def _long_intervals(monkeypatch, caplog):
    monkeypatch.setattr(host_names, "RETRY_S", RETRY_S)
    monkeypatch.setattr(host_names, "REFRESH_S", REFRESH_S)
    caplog.set_level(logging.INFO, host_names.__name__)


@contextlib.asynccontextmanager
async def resolver():
    with contextlib.closing(Resolver()) as names:
        assert names.resolved(XSUB) is None
        names.start()
        await names.settle()
        yield names


@pytest.mark.parametrize(
    ("endpoint", "expected"),
    [
        ("tcp://10.0.0.1:1", "tcp://10.0.0.1:1"),
        ("tcp://[0::1]:1", "tcp://[::1]:1"),
        ("ipc://f1:1", "ipc://f1:1"),
        ("tcp://:1", "tcp://:1"),
    ],
)
def test_addresses_and_invalid_endpoints_need_no_lookup(endpoint, expected):
    names = Resolver()
    assert names.resolved(endpoint) == expected
    names.on_link(endpoint, connected=False)
    names.forget(endpoint)
    assert not names._hosts


async def test_failure_recovery_and_a_move_are_each_logged_once(caplog):
    async with resolver() as names:
        for answer in ([A], [], [], [A], [A], [B]):
            await names.look_up_again(*answer)
        assert names.changes == [f"tcp://{A}:7001", f"tcp://{B}:7001"]
    assert caplog.messages == [
        f"cannot resolve f1: no address found; using its last address {A}, and "
        "retrying every 1000 s",
        "DNS lookup for f1 recovered",
        f"f1: connecting to {B} instead of {A}",
    ]


async def test_lookups_slow_down_only_while_they_succeed_and_all_links_are_up():
    async with resolver() as names:
        names.resolved(XPUB)
        names.on_link(XSUB, connected=True)
        assert await names.look_up_again(A) == RETRY_S
        names.on_link(XPUB, connected=True)
        assert await names.look_up_again(A) == REFRESH_S
        assert await names.look_up_again() == RETRY_S


async def test_only_the_loss_of_a_link_causes_a_lookup():
    async with resolver() as names:
        for connected, lookups in ((False, 1), (True, 1), (False, 2), (False, 2)):
            names.on_link(XSUB, connected=connected)
            await names.settle()
            assert names.lookups == lookups


async def test_next_address_is_tried_after_a_link_has_been_down_for_a_while(caplog):
    async with resolver() as names:
        names.on_link(XSUB, connected=True)
        names.now += RETRY_S
        await names.look_up_again(B, A)
        names.on_link(XSUB, connected=False)
        await names.settle()
        for elapsed_s, address in ((RETRY_S - 1, A), (1, B), (RETRY_S - 1, B), (1, A)):
            names.now += elapsed_s
            await names.look_up_again(B, A)
            assert names.resolved(XSUB) == f"tcp://{address}:7001"
    assert caplog.messages == []


async def test_name_is_forgotten_with_its_last_endpoint():
    async with resolver() as names:
        names.resolved(XPUB)
        host = names._hosts["f1"]
        names.forget(XSUB)
        assert not host.timer.cancelled()
        names.forget(XPUB)
        assert host.timer.cancelled()
        names._on_result("f1", host, [B], "")  # a lookup that ends late
        assert (names._hosts, len(names.changes)) == ({}, 1)


async def test_name_keeps_its_address_when_another_one_moves_and_is_forgotten():
    async with resolver() as names:
        other, names.answer = "tcp://f2:7001", [B]
        await until("its address", lambda: names.resolved(other) is not None, str)
        assert names.resolved(other) == f"tcp://{B}:7001"
        names.forget(other)
        assert names.resolved(XSUB) == f"tcp://{A}:7001"
