"""Revoked sign-ins."""

from tests.store.accounts.staff import ended
from tests.store.stores import TempDatabase, opened
from tests.support.dates import confirm_date
from zmqchat.store.accounts import access_checks, devices
from zmqchat.store.accounts.access_checks import SIGN_OUT_RETENTION_MS
from zmqchat.web.auth.authentication import COOKIE_TTL_S, RENEWAL_TTL_S


async def test_sign_out_is_idempotent_and_visible_to_all_nodes(db: TempDatabase) -> None:
    async with opened(db, "n1") as one, opened(db, "n2") as other:
        before_ms = await other.time_ms()
        for _ in range(2):
            await one.write(devices.sign_out, "a")
        assert await ended(other, "a", "A", "b", "") == ["a"]
        assert await other.read(access_checks.signed_out_since, before_ms) == {"a"}
        assert (
            await other.read(access_checks.signed_out_since, await other.time_ms() + 1000) == set()
        )


async def test_sign_out_is_retained_until_tokens_expire(db: TempDatabase) -> None:
    assert 1000 * (max(COOKIE_TTL_S, RENEWAL_TTL_S) + 60) < SIGN_OUT_RETENTION_MS
    now_ms = SIGN_OUT_RETENTION_MS
    async with opened(db, clock=lambda: now_ms) as store:
        await store.write(devices.sign_out, "a")
        now_ms += SIGN_OUT_RETENTION_MS
        await store.write(devices.sign_out, "b")
        assert await ended(store, "a") == ["a"]
        now_ms += 1
        await store.write(devices.sign_out, "c")
        assert await ended(store, "a", "b", "c") == ["b", "c"]


async def test_a_jump_of_the_clock_revives_no_sign_in(db: TempDatabase) -> None:
    now_ms = SIGN_OUT_RETENTION_MS
    async with opened(db, clock=lambda: now_ms) as store:
        await confirm_date(store)
        await store.write(devices.sign_out, "a")
        now_ms *= 1000
        await store.write(devices.sign_out, "b")
        assert await ended(store, "a") == ["a"]
