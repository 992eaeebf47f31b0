"""Wrong clocks lose nothing, delete nothing early, and leave nothing behind.

``ZMQCHAT_CLOCK_SEEDS=1-30`` runs other stories. A seed repeats the steps, but not their timing.
"""

import os

import pytest

from tests.model.clocks.story import DAY_S, HOUR_S, Story

pytestmark = pytest.mark.long

FIRST, _, LAST = os.environ.get("ZMQCHAT_CLOCK_SEEDS", "1").partition("-")
seeds = pytest.mark.parametrize("seed", range(int(FIRST), int(LAST or FIRST) + 1))


@seeds
async def test_stepped_clocks(tmp_path, monkeypatch, seed):
    story = Story(tmp_path, monkeypatch, seed)
    steps = [story.step_database_clock, story.chat, story.wait] * 3
    steps += [story.step_node_clock, story.come_or_go, story.come_or_go, story.restart_one]
    async with story.running():
        # The second correction happens while no node runs.
        for is_running, lead_s in ((True, 8 * HOUR_S), (False, 3 * 365 * DAY_S)):
            for step in story.rng.sample(steps, len(steps)):
                await step()
            story.set_database_clock(lead_s)
            await story.wait(10, ticks=2)
            await story.chat()
            await story.wait()
            await story.resume_and_leave()
            if is_running:
                story.set_database_clock(0)
            else:
                await story.restart_all()
            await story.check_recovery()
            await story.check_old_waits()


@seeds
async def test_switching_between_members_with_different_clocks(tmp_path, monkeypatch, seed):
    story = Story(tmp_path, monkeypatch, seed)
    async with story.running():
        snoozed = await story.snooze(40)
        waiting = (await story.add_customer(story.nodes[0])).conversation
        since = (await story.cases())[waiting]["waitingSince"]
        story.set_member_clock(story.some_lead_s())
        for _ in range(12):
            await story.switch_member()
            await story.rng.choice((story.chat, story.come_or_go))()
            await story.wait()
        story.set_database_clock(0)
        await story.check_recovery()
        await story.check_old_waits()
        cases = await story.cases()
        assert not cases[snoozed]["snoozed"]
        assert cases[waiting]["waitingSince"] <= since
