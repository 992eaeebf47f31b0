"""Thresholds for the latency and accuracy of presence in simulated clusters."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.tools.simulation.measure import convergence_time, crash, make_world, quiet

pytestmark = pytest.mark.long

ROOT = Path(__file__).parents[2]
HUNDRED = pytest.param(100, marks=pytest.mark.long)


@pytest.mark.parametrize("nodes", [3, 10, HUNDRED])
def test_changes_are_visible_everywhere_soon(nodes: int) -> None:
    """Within 250 ms for up to 100 nodes without loss, and with no false deaths."""
    figures = quiet(make_world(nodes, seed=1), 15.0)
    assert figures.visible.p99 <= 0.25
    assert figures.false_deaths == 0
    assert figures.bytes_per_second < 26_000


@pytest.mark.large
@pytest.mark.parametrize(
    ("nodes", "seconds", "max_bytes_per_s"), [(300, 12.0, 43_000), (1000, 20.0, 65_000)]
)
def test_large_cluster(nodes: int, seconds: float, max_bytes_per_s: int) -> None:
    """Changes propagate within 400 ms, with no false deaths; above 250 nodes, beats slow down."""
    figures = quiet(make_world(nodes, seed=1), seconds)
    assert figures.visible.p99 <= 0.4
    assert figures.false_deaths == 0
    assert figures.bytes_per_second < max_bytes_per_s


@pytest.mark.parametrize(
    ("nodes", "loss", "seconds"),
    [
        (3, 0.3, 300.0),
        (10, 0.3, 60.0),
        pytest.param(10, 0.3, 300.0, marks=pytest.mark.large),
        pytest.param(10, 0.5, 300.0, marks=pytest.mark.long),
        pytest.param(100, 0.5, 30.0, marks=pytest.mark.long),
    ],
)
def test_frame_loss_causes_no_false_deaths(nodes: int, loss: float, seconds: float) -> None:
    """Relayed heartbeats compensate for lost ones."""
    assert quiet(make_world(nodes, seed=2, loss=loss), seconds).false_deaths == 0


def test_frame_loss_without_relays_causes_false_deaths() -> None:
    """Negative control for the previous test."""
    assert quiet(make_world(100, seed=2, loss=0.5, relays=0), 10.0).false_deaths > 0


@pytest.mark.parametrize("direct", [True, False])
@pytest.mark.parametrize("nodes", [3, 10, pytest.param(30, marks=pytest.mark.long)])
def test_crash_is_detected_within_a_second_and_a_half(nodes: int, direct: bool) -> None:
    figures = crash(make_world(nodes, seed=3, direct=direct))
    assert figures.unknown.p99 <= 0.1
    assert figures.down.p99 <= 1.5


@pytest.mark.parametrize("direct", [True, False])
def test_paused_process_is_detected_within_six_seconds(direct: bool) -> None:
    """ZeroMQ's heartbeats detect it first."""
    assert crash(make_world(10, seed=3, direct=direct), paused=True).down.max <= 6.0


@pytest.mark.parametrize("seed", range(12))
@pytest.mark.parametrize("direct", [True, False])
def test_views_converge_after_random_faults(seed: int, direct: bool) -> None:
    """Within two intervals plus 0.5 s of the last repair."""
    convergence_time(make_world(2 + seed % 9, seed, direct=direct), 30.0)


def test_views_converge_with_every_frame_decoded() -> None:
    """The result must not depend on objects that simulated nodes share."""
    convergence_time(make_world(6, seed=5, direct=True, decode_each=True), 30.0)


def test_run_is_deterministic_for_any_hash_seed() -> None:
    program = (
        "from tests.tools.simulation.measure import make_world\n"
        "from tests.tools.simulation.random_faults import RandomFaults\n"
        "world = make_world(7, seed=11, direct=True)\n"
        "RandomFaults(world, 11).make(20.0)\n"
        "print(world.trace)"
    )
    traces = {
        subprocess.run(
            [sys.executable, "-c", program],
            cwd=ROOT,
            env={**os.environ, "PYTHONHASHSEED": hash_seed},
            check=True,
            capture_output=True,
            text=True,
        ).stdout
        for hash_seed in ("1", "2")
    }
    assert len(traces) == 1
    assert len(traces.pop().strip()) == 32
