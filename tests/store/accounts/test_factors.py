"""Second factors: single use, the attempt limit, and personal data."""

import asyncio

import pytest

from tests.store.accounts.staff import APP, hire
from tests.store.stores import opened
from zmqchat.errors import Limited, Refused
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.accounts import factors
from zmqchat.store.accounts.factors import Factor, FactorKind


async def test_only_one_of_two_nodes_accepts_a_code(db):
    async with opened(db) as store, opened(db) as other:
        await hire(store)
        code, *_ = await store.write(factors.add, APP, "setup", "")
        recovery = Factor("ann", FactorKind.RECOVERY_CODE, factors.recovery_key("ann", code))
        for factor in (APP._replace(counter=2), recovery):
            results = await asyncio.gather(
                store.write(factors.record_use, factor, f"first {factor.kind}"),
                other.write(factors.record_use, factor, f"second {factor.kind}"),
                return_exceptions=True,
            )
            assert {type(result) for result in results} == {type(None), Refused}

        records = await store.read(lambda database: [*factors.export_for_person(database, "ann")])
        assert len(records) == factors.RECOVERY_CODE_COUNT
        assert APP.verifier not in str(records)
        await store.write(privacy.erase, DATA, "ann", desk="desk")
        assert await store.read(factors.enrolled_users) == set()


async def test_wrong_codes_double_the_delay_until_a_code_is_correct(db):
    async with opened(db) as store:
        await hire(store)
        await store.write(factors.add, APP, "setup", "")
        now_ms = 1
        for _ in range(factors.MAX_ATTEMPTS):
            await store.write(factors.count_attempt, APP.key, now_ms)
        for delay_s in (30, 60, 120, 240, 480, 960, 1920, 3840, 3840):
            with pytest.raises(Limited, match=f"in {delay_s} s"):
                await store.write(factors.count_attempt, APP.key, now_ms)
            now_ms += delay_s * 1000
            await store.write(factors.count_attempt, APP.key, now_ms)
        await store.write(factors.record_use, APP._replace(counter=2), "challenge")
        for _ in range(factors.MAX_ATTEMPTS):
            await store.write(factors.count_attempt, APP.key, now_ms)


async def test_a_lock_keeps_its_length_after_the_clock_was_set_back(db):
    async with opened(db) as store:
        await hire(store)
        await store.write(factors.add, APP, "setup", "")
        for _ in range(factors.MAX_ATTEMPTS):
            await store.write(factors.count_attempt, APP.key, 7_200_000)
        with pytest.raises(Limited, match="in 30 s"):
            await store.write(factors.count_attempt, APP.key, 1000)
        await store.write(factors.count_attempt, APP.key, 31_000)
