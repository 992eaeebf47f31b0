"""When a provider has room for a notice."""

from tests.store.stores import opened
from zmqchat.store.outbound import sending_limits
from zmqchat.store.outbound.sending_limits import DAY_MS, FOLLOW_UP_MS, LIMIT_LIFETIME_MS, TRIAL_MS


async def test_notices_get_half_of_a_daily_limit_and_wait_for_refused_answers(db, monkeypatch):
    monkeypatch.setattr(sending_limits, "MIN_DAILY_MAILS", 6)
    now = [1_800_000_000_000]
    async with opened(db, clock=lambda: now[0]) as store:

        async def fill(provider="a", most=6):
            """Send notices while there is room, and return their number."""
            for count in range(most):
                now[0] += 1
                if not await store.read(sending_limits.has_room_for_notice, provider, now[0]):
                    return count
                await store.write(sending_limits.record_accepted, provider, now[0], is_notice=True)
            return most

        async def refuse(provider="a", *, holds=False, names_day=False):
            facts = {"holds_notices": holds, "is_limit": True, "names_day": names_day}
            await store.write(sending_limits.record_refused, provider, **facts)

        assert await fill() == 6
        await refuse(names_day=True)
        now[0] += 60_000  # the provider's day has ended
        await store.write(sending_limits.record_accepted, "a", now[0], is_notice=False)
        assert await fill() == 0
        now[0] += DAY_MS
        assert (await fill(), await fill("b")) == (3, 6)

        await refuse("b")
        now[0] += TRIAL_MS
        await refuse("b")
        now[0] += DAY_MS
        assert await fill("b") == 3, "a limit that lasts is a daily one"
        now[0] += LIMIT_LIFETIME_MS
        assert await fill() == 6

        await refuse(holds=True)
        now[0] += 60_000
        assert await fill() == 0
        await store.write(sending_limits.record_accepted, "a", now[0], is_notice=False)
        assert await fill() == 0
        now[0] += FOLLOW_UP_MS
        assert await fill() == 6
        now[0] += DAY_MS
        await refuse()
        assert await fill(most=20) == 20, "passing limits halve nothing"

        assert await fill("c", most=5) == 5
        await refuse("c", names_day=True)
        assert await fill("c") == 6, "so few e-mails do not show the quota"
