"""Failure scenarios in a simulated cluster, with invariants checked at every step."""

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
    *, nodes: int = 5, forwarders: Iterable[str] = (), detect_pauses: bool = True
) -> tuple[World, Checks]:
    """Create a cluster in which u1 has been connected to node 1 for a second."""
    world = World(nodes, 7, forwarders=forwarders, detect_pauses=detect_pauses)
    checks = Checks(world)
    world.open(1, "u1")
    world.run(1.0)
    return world, checks


def expect(world: World, user: str, shown: OnlineStatus, viewers: Iterable[int]) -> None:
    """Assert that these nodes show the user with this status."""
    for viewer in viewers:
        seen = world.hosts[viewer].engine.online.users.get(user, OnlineStatus.OFFLINE)
        if seen is not shown:
            world.fail(f"{viewer} shows {user} {seen.value}, not {shown.value}")


def expect_down(world: World, node: int, *viewers: int) -> None:
    """Assert that these nodes consider the node down."""
    for viewer in viewers:
        member = world.hosts[viewer].engine.members.get(node)
        if member is None or member.health is not Health.DOWN:
            world.fail(f"{node} is not down to {viewer}")


@pytest.mark.parametrize("forwarders", [(), ("f1", "f2")])
def test_killed_node_is_detected_immediately(forwarders: tuple[str, ...]) -> None:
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


def test_only_some_nodes_of_a_large_cluster_report_a_killed_node() -> None:
    world, _ = story(nodes=100, forwarders=["f1"])
    world.kill(1)
    world.run(0.5)
    member = world.hosts[2].engine.members.get(1)
    assert member is not None
    assert member.suspicion is not None
    assert 3 < len(member.suspicion.reporters) < 50
    world.run(1.0)
    expect_down(world, 1, *range(2, 101))


def test_user_who_fails_over_is_never_offline() -> None:
    world, _ = story()
    world.kill(1)
    world.run(4.0)
    world.open(2, "u1")
    world.run(10.0)
    expect(world, "u1", ONLINE, OTHERS)


def test_linger_grows_with_the_number_of_users() -> None:
    """A thousand users get ten seconds more than one."""
    world, _ = story()
    for number in range(1000):
        world.open(1, f"crowd{number}")
    world.run(1.0)
    world.kill(1)
    world.run(15.0)
    expect(world, "u1", UNKNOWN, OTHERS)
    world.run(2.0)
    expect(world, "u1", OFFLINE, OTHERS)


def test_death_during_forwarder_outage_is_detected_by_heartbeats() -> None:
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
def test_new_incarnation_replaces_all_old_sessions(away_s: float) -> None:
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
def test_paused_node_is_declared_down_and_recovers(forwarders: tuple[str, ...]) -> None:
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


def test_short_pause_changes_nothing() -> None:
    """The node finds the missed frames in its queues."""
    world, checks = story()
    world.pause(1)
    world.run(1.2)
    world.open(2, "u2")
    world.resume(1)
    expect_agreement(world)
    world.run(5.0)
    assert checks.deaths == 0


def test_forwarder_outage_makes_users_unknown_but_not_offline() -> None:
    world, checks = story(forwarders=["f1"])
    # The user may have moved to an unreachable node.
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


def test_losing_one_of_two_forwarders_changes_nothing() -> None:
    world, checks = story(forwarders=["f1", "f2"])
    world.stop_forwarder("f1")
    world.run(0.5)
    expect(world, "u1", ONLINE, ALL)
    world.run(9.0)
    world.start_forwarder("f1")
    assert checks.deaths == 0


@pytest.mark.parametrize("silent", [True, False])
def test_one_way_cut_causes_no_false_deaths(silent: bool) -> None:
    """Peers relay the heartbeats, and missed entries are fetched once the link is back."""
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


def test_burst_lost_during_a_stall_is_fetched() -> None:
    world, _ = story()
    world.stall(1, 2, 2.0)
    world.open(1, "u2")
    world.run(2.0)
    expect_agreement(world)


def test_death_is_detected_in_a_two_node_cluster() -> None:
    """No third node can confirm it, but the closed port does."""
    world, _ = story(nodes=2)
    world.kill(1)
    world.run(0.1)
    expect(world, "u1", UNKNOWN, (2,))
    world.run(2.2)
    expect_down(world, 1, 2)
    world.run(5.2)
    expect(world, "u1", OFFLINE, (2,))


def test_users_of_a_leaving_node_linger() -> None:
    """They have 30 s to reconnect elsewhere."""
    world, _ = story()
    world.leave(1)
    world.run(29.5)
    expect(world, "u1", ONLINE, OTHERS)
    world.run(1.0)


def test_new_node_converges_within_a_second() -> None:
    world, _ = story()
    world.start(6)
    world.run(1.0)
    expect_agreement(world)
    expect(world, "u1", ONLINE, (*ALL, 6))


def test_clock_jump_causes_no_false_deaths() -> None:
    """The node treats the jump as a local pause."""
    world, checks = story()
    world.jump_clock(2, 100.0)
    world.run(10.0)
    expect_agreement(world)
    expect(world, "u1", ONLINE, ALL)
    assert checks.deaths == 0


def test_clock_jump_without_pause_guard_causes_false_deaths() -> None:
    """Negative control for the previous test."""
    world, checks = story(detect_pauses=False)
    world.jump_clock(2, 100.0)
    world.run(10.0)
    assert checks.false_deaths > 0


def test_failure_reports_seed_and_last_events() -> None:
    world, _ = story()
    with pytest.raises(SimulationError) as failed:
        expect(world, "u1", OFFLINE, (2,))
    assert "2 shows u1 online, not offline" in str(failed.value)
    assert "seed 7" in str(failed.value)
    assert "u1 opens" in str(failed.value)
