"""How fast and how right simulated clusters are: the promised figures as thresholds."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.tools.simulation.measure import crash, make_world, mended, quiet

ROOT = Path(__file__).parents[2]
HUNDRED = pytest.param(100, marks=pytest.mark.long)


@pytest.mark.parametrize("nodes", [3, 10, HUNDRED])
def test_changes_are_visible_everywhere_soon(nodes: int) -> None:
    """Without loss, within 250 ms up to 100 nodes; and nobody dies meanwhile."""
    figures = quiet(make_world(nodes, seed=1), 15.0)
    assert figures.visible.p99 <= 0.25
    assert figures.false_deaths == 0
    assert figures.bytes_per_second < 26_000


@pytest.mark.long
def test_a_thousand_nodes_for_twenty_seconds() -> None:
    """Changes within 400 ms, no false death, and less than 65 kB a second for a node."""
    figures = quiet(make_world(1000, seed=1), 20.0)
    assert figures.visible.p99 <= 0.4
    assert figures.false_deaths == 0
    assert figures.bytes_per_second < 65_000


@pytest.mark.parametrize(
    ("nodes", "loss", "seconds"),
    [
        (3, 0.3, 300.0),
        (10, 0.3, 60.0),
        pytest.param(10, 0.3, 300.0, marks=pytest.mark.long),
        pytest.param(10, 0.5, 300.0, marks=pytest.mark.long),
        pytest.param(100, 0.5, 30.0, marks=pytest.mark.long),
    ],
)
def test_loss_kills_nobody(nodes: int, loss: float, seconds: float) -> None:
    """Beats that are lost one by one are made good by those that others relay."""
    assert quiet(make_world(nodes, seed=2, loss=loss), seconds).false_deaths == 0


@pytest.mark.long
def test_without_relays_loss_does_kill() -> None:
    """So the test before this one can fail."""
    assert quiet(make_world(100, seed=2, loss=0.5, relays=0), 20.0).false_deaths > 0


@pytest.mark.parametrize("direct", [True, False])
@pytest.mark.parametrize("nodes", [3, 10, 30])
def test_a_crash_is_hidden_within_a_second_and_a_half(nodes: int, direct: bool) -> None:
    """Its users are unknown at once, and it is down soon after."""
    figures = crash(make_world(nodes, seed=3, direct=direct))
    assert figures.unknown.p99 <= 0.1
    assert figures.down.p99 <= 1.5


@pytest.mark.parametrize("direct", [True, False])
def test_a_stopped_process_is_hidden_within_six_seconds(direct: bool) -> None:
    """ZeroMQ's own heartbeats find it first."""
    assert crash(make_world(10, seed=3, direct=direct), paused=True).down.max <= 6.0


@pytest.mark.parametrize("seed", range(12))
@pytest.mark.parametrize("direct", [True, False])
def test_after_any_trouble_all_views_are_right_soon(seed: int, direct: bool) -> None:
    """Two intervals and half a second after the last link is up; nothing is wrong meanwhile."""
    mended(make_world(2 + seed % 9, seed, direct=direct), 30.0)


def test_trouble_with_every_frame_encoded_and_decoded() -> None:
    """Nothing hangs on objects that nodes share in the simulation."""
    mended(make_world(6, seed=5, direct=True, decode_each=True), 30.0)


def test_the_same_seed_is_the_same_run_whatever_the_hash_seed() -> None:
    """Event by event: nothing depends on the order of sets or on addresses in memory."""
    program = (
        "from tests.tools.simulation.measure import make_world\n"
        "from tests.tools.simulation.trouble import Trouble\n"
        "world = make_world(7, seed=11, direct=True)\n"
        "Trouble(world, 11).make(20.0)\n"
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
