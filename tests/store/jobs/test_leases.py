"""The leases of one holder share their renewal."""

import pytest

from tests.store.stores import opened
from zmqchat.store.db import key_values
from zmqchat.store.jobs import leases


@pytest.fixture(autouse=True)
def _always_due(monkeypatch):
    monkeypatch.setattr(leases, "RENEW_AFTER_S", 0)
    monkeypatch.setattr(leases, "LEASE_MS", 1_000_000)


async def test_a_renewal_covers_the_holders_other_leases_while_they_are_used(db):
    now_ms = 10**12
    async with opened(db, clock=lambda: now_ms) as store:
        holders = {"first": "n1", "second": "n1", "foreign": "n11"}
        held = [leases.Lease(store, key, holder) for key, holder in holders.items()]
        for lease in held:
            assert await lease.acquire_or_renew()
        for _ in range(2):  # nobody has asked for the second lease before the second round
            now_ms += 1
            assert await held[0].acquire_or_renew()
        end_ms = now_ms + leases.LEASE_MS
        values = [await store.read(key_values.get, key) for key in holders]
        assert values == [f"n1 {end_ms}", f"n1 {end_ms - 1}", f"n11 {end_ms - 2}"]


async def test_a_renewal_does_not_take_back_a_lost_lease(db):
    now_ms = 10**12
    async with opened(db, clock=lambda: now_ms) as store:
        kept, lost = (leases.Lease(store, key, "n1") for key in ("kept", "lost"))
        assert await kept.acquire_or_renew()
        assert await lost.acquire_or_renew()
        now_ms += leases.LEASE_MS
        assert await store.write(leases.acquire, "lost", "n11")
        assert await kept.acquire_or_renew()
        assert not await lost.acquire_or_renew()
        assert (await store.read(key_values.get, "lost")).startswith("n11 ")


async def test_a_stalled_renewal_does_not_vouch_for_an_old_lease(db):
    now_ms = 10**12
    async with opened(db, clock=lambda: now_ms) as store:
        lease = leases.Lease(store, "key", "n1")
        assert await lease.acquire_or_renew()
        now_ms += leases.LEASE_MS
        assert await store.write(leases.acquire, "key", "n2")
        lease.is_renewing = True
        lease.renewed_at -= 0.6 * leases.LEASE_MS / 1000
        assert not await lease.acquire_or_renew()
