"""What happens to a simulated cluster, step by step; every step is checked for what must not be."""

from __future__ import annotations

from collections.abc import Iterable

import pytest

from tests.tools.simulation.checks import Checks, expect_agreement
from tests.tools.simulation.timeline import SimulationError
from tests.tools.simulation.world import World
from zmqchat.cluster.members import Health
from zmqchat.cluster.online import OnlineStatus

ALL = (1, 2, 3, 4, 5)
OTHERS = ALL[1:]
ONLINE, OFFLINE, UNKNOWN = OnlineStatus.ONLINE, OnlineStatus.OFFLINE, OnlineStatus.UNKNOWN


def story(
    *, nodes: int = 5, forwarders: Iterable[str] = (), guards_pauses: bool = True
) -> tuple[World, Checks]:
    """Begin in a cluster where u1 has had a session on node 1 for a second."""
    world = World(nodes, 7, forwarders=forwarders, guards_pauses=guards_pauses)
    checks = Checks(world)
    world.open(1, "u1")
    world.run(1.0)
    return world, checks


def expect(world: World, user: str, shown: OnlineStatus, viewers: Iterable[int]) -> None:
    """See that these nodes show a user so, now."""
    for viewer in viewers:
        seen = world.hosts[viewer].engine.online.users.get(user, OnlineStatus.OFFLINE)
        if seen is not shown:
            world.fail(f"{viewer} shows {user} {seen.value}, not {shown.value}")


def expect_down(world: World, node: int, *viewers: int) -> None:
    """See that a node is down to these, now."""
    for viewer in viewers:
        member = world.hosts[viewer].engine.members.get(node)
        if member is None or member.health is not Health.DOWN:
            world.fail(f"{node} is not down to {viewer}")


@pytest.mark.parametrize("forwarders", [(), ("f1", "f2")])
def test_a_killed_node_is_found_out_at_once(forwarders: tuple[str, ...]) -> None:
    """Its users are unknown in milliseconds, it is down after 1 s, they are offline 5 s later."""
    world, _ = story(forwarders=forwarders)
    expect(world, "u1", ONLINE, ALL)
    world.kill(1)
    world.run(0.3)
    expect(world, "u1", UNKNOWN, OTHERS)
    world.run(1.2)
    expect_down(world, 1, *OTHERS)
    world.run(4.4)
    expect(world, "u1", UNKNOWN, OTHERS)
    world.run(0.8)
    expect(world, "u1", OFFLINE, OTHERS)


def test_in_a_large_cluster_some_tell_of_a_killed_node() -> None:
    """Enough for all to find it down, and not each to everybody."""
    world, _ = story(nodes=100, forwarders=["f1"])
    world.kill(1)
    world.run(0.5)
    member = world.hosts[2].engine.members.get(1)
    assert member is not None
    assert member.case is not None
    assert 3 < len(member.case.reporters) < 50
    world.run(1.0)
    expect_down(world, 1, *range(2, 101))


def test_a_user_who_comes_back_elsewhere_is_never_offline() -> None:
    """Though its node died, and though that is found out later."""
    world, _ = story()
    world.kill(1)
    world.run(4.0)
    world.open(2, "u1")
    world.run(10.0)
    expect(world, "u1", ONLINE, OTHERS)


def test_a_crowd_whose_node_died_has_time_to_come_back() -> None:
    """A thousand users have ten seconds more than one."""
    world, _ = story()
    for number in range(1000):
        world.open(1, f"crowd{number}")
    world.run(1.0)
    world.kill(1)
    world.run(15.0)
    expect(world, "u1", UNKNOWN, OTHERS)
    world.run(2.0)
    expect(world, "u1", OFFLINE, OTHERS)


def test_of_a_node_that_died_without_a_forwarder_beats_alone_tell() -> None:
    """No forwarder saw it go: it is down D after the forwarder is back."""
    world, _ = story(forwarders=["f1"])
    world.stop_forwarder("f1")
    world.kill(1)
    world.run(3.0)
    world.start_forwarder("f1")
    world.run(3.0)
    expect(world, "u1", UNKNOWN, OTHERS)
    world.run(2.6)
    expect_down(world, 1, *OTHERS)
    world.run(5.0)
    expect(world, "u1", OFFLINE, OTHERS)


@pytest.mark.parametrize("away_s", [0.2, 2.0, 20.0])
def test_a_new_life_leaves_nothing_of_the_old_one(away_s: float) -> None:
    """However soon a killed node is back, its old sessions are gone and the new ones are there."""
    world, _ = story()
    world.kill(1)
    world.run(away_s)
    world.start(1)
    world.open(1, "u2")
    world.run(1.0)
    expect_agreement(world)
    world.run(10.0)
    expect(world, "u1", OFFLINE, ALL)
    expect(world, "u2", ONLINE, ALL)


@pytest.mark.parametrize("forwarders", [(), ("f1",)])
def test_a_stopped_node_recovers_by_itself(forwarders: tuple[str, ...]) -> None:
    """It is down within 6 s, and when it goes on nobody is in doubt about anybody any more."""
    world, _ = story(forwarders=forwarders)
    world.pause(1)
    world.run(6.0)
    expect_down(world, 1, *OTHERS)
    world.open(2, "u2")
    world.run(6.0)
    expect(world, "u1", OFFLINE, OTHERS)
    world.resume(1)
    world.run(0.4)
    expect_agreement(world)
    expect(world, "u1", ONLINE, ALL)
    expect(world, "u2", ONLINE, ALL)


def test_a_short_pause_is_no_news() -> None:
    """What a node missed it finds in its queues."""
    world, checks = story()
    world.pause(1)
    world.run(1.2)
    world.open(2, "u2")
    world.resume(1)
    expect_agreement(world)
    world.run(5.0)
    assert checks.deaths == 0


def test_without_the_only_forwarder_nobody_is_offline() -> None:
    """For half a minute all others are unknown, then presence is whole again."""
    world, checks = story(forwarders=["f1"])
    # It may have gone to a node that is not heard any more.
    world.close(1, next(iter(world.hosts[1].sessions)))
    world.run(0.2)
    world.stop_forwarder("f1")
    world.open(3, "u3")
    world.run(30.0)
    expect(world, "u1", UNKNOWN, OTHERS)
    expect(world, "u3", ONLINE, (3,))
    world.open(2, "u1")
    world.start_forwarder("f1")
    world.run(0.31)
    expect_agreement(world)
    world.run(20.0)
    expect(world, "u1", ONLINE, ALL)
    expect(world, "u3", ONLINE, ALL)
    assert checks.deaths == 0


def test_with_one_of_two_forwarders_nothing_changes() -> None:
    """Frames came twice; now they come once."""
    world, checks = story(forwarders=["f1", "f2"])
    world.stop_forwarder("f1")
    world.run(0.5)
    expect(world, "u1", ONLINE, ALL)
    world.run(9.0)
    world.start_forwarder("f1")
    assert checks.deaths == 0


@pytest.mark.parametrize("silent", [True, False])
def test_one_way_that_is_cut_kills_nobody(silent: bool) -> None:
    """Others relay the beats; what was missed is fetched when the way is back."""
    world, checks = story()
    world.cut(1, 2, silent=silent)
    world.open(1, "u2")
    world.run(20.0)
    expect(world, "u1", ONLINE, ALL)
    world.heal(1, 2)
    world.run(0.31)
    expect_agreement(world)
    expect(world, "u2", ONLINE, ALL)
    assert checks.deaths == 0


def test_a_burst_that_is_lost_is_fetched() -> None:
    """A node that did not read for a while has all of it soon after."""
    world, _ = story()
    world.stall(1, 2, 2.0)
    world.open(1, "u2")
    world.run(2.0)
    expect_agreement(world)


def test_of_two_nodes_one_dies() -> None:
    """Nobody can confirm it; its closed port does."""
    world, _ = story(nodes=2)
    world.kill(1)
    world.run(0.1)
    expect(world, "u1", UNKNOWN, (2,))
    world.run(2.2)
    expect_down(world, 1, 2)
    world.run(5.2)
    expect(world, "u1", OFFLINE, (2,))


def test_a_node_that_leaves_takes_its_users_along_slowly() -> None:
    """They have 30 s to come back elsewhere."""
    world, _ = story()
    world.leave(1)
    world.run(29.5)
    expect(world, "u1", ONLINE, OTHERS)
    world.run(1.0)


def test_a_newcomer_knows_everybody_within_a_second() -> None:
    """And is known."""
    world, _ = story()
    world.start(6)
    world.run(1.0)
    expect_agreement(world)
    expect(world, "u1", ONLINE, (*ALL, 6))


def test_a_clock_that_jumps_kills_nobody() -> None:
    """The node takes it for a pause of its own."""
    world, checks = story()
    world.jump_clock(2, 100.0)
    world.run(10.0)
    expect_agreement(world)
    expect(world, "u1", ONLINE, ALL)
    assert checks.deaths == 0


def test_without_the_guard_a_jump_does_kill() -> None:
    """So the test before this one can fail."""
    world, checks = story(guards_pauses=False)
    world.jump_clock(2, 100.0)
    world.run(10.0)
    assert checks.false_deaths > 0


def test_a_wrong_expectation_names_the_seed_and_the_last_events() -> None:
    """Whoever sees it can see it again."""
    world, _ = story()
    with pytest.raises(SimulationError) as failed:
        expect(world, "u1", OFFLINE, (2,))
    assert "2 shows u1 online, not offline" in str(failed.value)
    assert "seed 7" in str(failed.value)
    assert "u1 opens" in str(failed.value)
