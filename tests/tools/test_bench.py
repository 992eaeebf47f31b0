"""End-to-end tests of scripts/bench, with real processes and few messages."""

import contextlib
import json
import signal
import subprocess
import sys
import time
import venv
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from tests.store.stores import TempSqlite
from tests.support.linux import require_linux
from tests.support.processes import PATIENCE_S
from tests.support.releases import LAST, released
from tests.tools.bench import load, report
from tests.tools.bench.__main__ import main
from tests.tools.bench.filled import fill
from tests.tools.bench.servers import Servers
from tests.tools.bench.settings import Settings
from tests.tools.bench.threads import threads

pytestmark = pytest.mark.large

ROOT = Path(__file__).parents[2]
FAULTS = {"lost", "doubled", "out_of_order", "unindexed", "undelivered", "errors", "disconnects"}


@contextlib.contextmanager
def _bench(folder: Path, *options: str) -> Iterator[subprocess.Popen[str]]:
    require_linux()
    with subprocess.Popen(
        [sys.executable, "-m", "tests.tools.bench", "--folder", str(folder), *options],
        cwd=ROOT,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as bench:
        try:
            yield bench
        finally:
            bench.terminate()


def _measured(folder: Path, *options: str) -> dict[str, Any]:
    few = ["--json", "--runs", "1", "--seconds", "60", "--messages", "200"]
    few += ["--warm-up", "0", "--texts", "same"]
    with _bench(folder, *few, *options) as bench:
        output, errors = bench.communicate(timeout=PATIENCE_S)
    assert bench.returncode == 0, errors
    assert list(folder.iterdir()) == []
    result = json.loads(output)
    assert result["faults"] == []
    figures: dict[str, Any] = result["figures"]
    return figures


def _check_delivered_once(found: dict[str, Any]) -> None:
    assert found["messages"]["median"] == 200
    assert found["messages_per_s"]["median"] > 0
    assert found["messages_per_cpu_s"]["median"] > 0
    assert all(found[fault]["most"] == 0 for fault in FAULTS)


@pytest.mark.cluster
def test_wide_load_reaches_a_shop_through_a_forwarder(tmp_path: Path) -> None:
    options = ("--only", "wide", "--topology", "forwarder", "--shop", "teams")
    found = _measured(tmp_path, *options)["wide"]
    _check_delivered_once(found)
    assert "cpu_percent_f1" in found
    assert found["webhook_events"]["median"] == 2 * 201  # opened and waiting; includes the probe


@pytest.mark.cluster
def test_windowed_load_is_compared_with_a_release(tmp_path: Path) -> None:
    released("setup.cfg")  # skips the test without the git history
    figures = _measured(tmp_path, "--only", "windowed", "--build", LAST)
    ours, theirs = figures["windowed"], figures[f"{LAST}_windowed"]
    _check_delivered_once(ours)
    _check_delivered_once(theirs)
    ratio = ours["messages_per_cpu_s"]["median"] / theirs["messages_per_cpu_s"]["median"]
    assert ours[f"messages_per_cpu_s_to_{LAST}_windowed"]["median"] == pytest.approx(ratio)


@pytest.mark.cluster
def test_latency_is_measured_while_agents_ask_hanging_endpoints(tmp_path: Path) -> None:
    figures = _measured(tmp_path, "--only", "assist", "--agents", "2")
    assert figures["assist"]["messages"] == figures["assist_without"]["messages"]
    assert figures["assist"]["messages"]["median"] == 400
    assert {"p99_ms", "model_hung", "shop_refused"} < figures["assist"].keys()


def test_threads_of_one_sender_are_measured(tmp_path: Path) -> None:
    start = threads(Settings(threads=75), tmp_path)["thread_start_verified"]
    assert start["statements_50"] > 0
    assert start["instructions_75"] > 0


def test_installed_build_does_not_run_the_checkout(tmp_path: Path) -> None:
    venv.create(tmp_path, symlinks=True)
    with _bench(tmp_path, "--build", str(tmp_path)) as bench:
        _, errors = bench.communicate(timeout=PATIENCE_S)
    assert "No module named zmqchat" in errors


@pytest.mark.cluster
def test_latency_is_measured_at_a_fixed_rate_with_a_webhook(tmp_path: Path) -> None:
    found = _measured(tmp_path, "--only", "https")["https"]
    _check_delivered_once(found)
    assert found["not_posted"]["most"] == 0
    assert found["webhook_delay_p50_ms"]["median"] > 0
    assert found["messages_per_s"]["median"] < 510
    ranks = [found[name]["median"] for name in ("p50_ms", "p99_ms", "p999_ms", "max_ms")]
    assert ranks == sorted(ranks)
    assert ranks[0] > 0


@pytest.mark.cluster
def test_idle_nodes_and_a_chosen_rate_after_a_warm_up(tmp_path: Path) -> None:
    options = ("--rates", "400", "--seconds", "1", "--warm-up", "100", "--texts", "varied")
    figures = _measured(tmp_path, "--only", "idle,rates", *options)
    _check_delivered_once(figures["rate_400"])
    assert figures["rate_400"]["messages_per_s"]["median"] < 410
    assert figures["idle"]["wakeups_per_s"]["median"] > 0
    assert 20 < figures["idle"]["mb_per_node"]["median"] < 300


async def test_a_backlog_that_never_drains_is_a_fault(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(load, "_BACKLOG_STALL_S", 0)
    place = TempSqlite(tmp_path)
    fill(place.path, 100, 2)
    place.run("UPDATE search_mark SET seq = seq - 3")
    backlog = await load.catch_up(Servers({}, {}, database=place.path))
    result = report.summary([{"wide": {**backlog}}])
    assert report.faults(result) == ["wide: unindexed 6 to 6, expected 0"]


@pytest.mark.cluster
def test_idle_sessions_are_compared_with_bare_tornado(tmp_path: Path) -> None:
    figures = _measured(tmp_path, "--only", "connects", "--connects", "100")
    ours, bare = figures["connects"], figures["bare_connects"]
    for name in ("cpu_ms_per_connect", "kib_per_connection"):
        assert ours[name]["median"] > 0
        ratio = ours[name]["median"] / bare[name]["median"]
        assert ours[f"{name}_to_bare_connects"]["median"] == pytest.approx(ratio)


@pytest.mark.cluster
def test_fan_out_reaches_every_session(tmp_path: Path) -> None:
    """200 messages to 5 sessions are 1,000 deliveries."""
    found = _measured(tmp_path, "--only", "fanout", "--agents", "5")["fanout"]
    assert found["deliveries"]["median"] == 1000


def test_bare_echo_is_measured_as_baseline(tmp_path: Path) -> None:
    figures = _measured(tmp_path, "--only", "echo", "--warm-up", "100")
    assert figures["echo_windowed"]["messages"]["median"] == 200
    assert figures["echo_wide"]["messages"]["median"] == 200


@pytest.mark.parametrize(
    ("options", "said"),
    [
        (["--only", "windowed,nothing"], "'nothing' is not one of echo, windowed"),
        (["--rates", "500,fast"], "expected positive numbers such as 500,1000, got '500,fast'"),
    ],
)
def test_bad_options_are_named(options: list[str], said: str) -> None:
    """A wrong option ends with exit code 2 and says what was expected."""
    result = CliRunner().invoke(main, options)
    assert result.exit_code == 2
    assert said in result.stderr


def test_an_unknown_build_is_named(tmp_path: Path) -> None:
    with _bench(tmp_path, "--build", "nothing") as bench:
        _, errors = bench.communicate(timeout=PATIENCE_S)
    assert bench.returncode == 2
    assert "expected a virtual environment or a commit" in errors


def test_sigterm_stops_servers_and_removes_folder(tmp_path: Path) -> None:
    with _bench(tmp_path, "--only", "echo", "--seconds", "60", "--texts", "same") as bench:
        children = _children_at_work(bench.pid)
        bench.send_signal(signal.SIGTERM)
        bench.communicate(timeout=PATIENCE_S)
    assert bench.returncode == 128 + signal.SIGTERM
    assert not any(map(_runs, children))
    assert list(tmp_path.iterdir()) == []


def test_servers_do_not_outlive_a_bench_that_was_killed(tmp_path: Path) -> None:
    """SIGKILL allows no cleanup, so the servers must exit by themselves."""
    with _bench(tmp_path, "--only", "echo", "--seconds", "60", "--texts", "same") as bench:
        children = _children_at_work(bench.pid)
        bench.kill()
        bench.communicate(timeout=PATIENCE_S)
    deadline = time.monotonic() + PATIENCE_S
    while running := [child for child in children if _runs(child)]:
        assert time.monotonic() < deadline, f"still running: {running}"
        time.sleep(0.02)


def _runs(pid: int) -> bool:
    """Whether a process exists and is not a zombie."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except FileNotFoundError:
        return False


def _children_at_work(pid: int) -> list[int]:
    """The children of a process, once they have used more CPU than starting takes."""
    deadline = time.monotonic() + PATIENCE_S
    children: list[int] = []
    while time.monotonic() < deadline:
        names = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        children = [int(name) for name in names]
        if sum(map(_cpu_ticks, children)) > 100:
            return children
        time.sleep(0.02)
    raise AssertionError(f"no load; children of the bench: {children}")


def _cpu_ticks(pid: int) -> int:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return int(fields[11]) + int(fields[12])


@pytest.mark.usefixtures("mail_servers")
def test_memory(tmp_path: Path) -> None:
    figures = _measured(tmp_path, "--only", "memory", "--quick", "--seconds", "0.2")
    assert figures["memory_rise"]["fetched_mail_mib"]["median"] > 0  # it starts the parser
    together = figures["memory_together"]
    assert together["peak_mib"]["median"] >= together["after_mib"]["median"] > 0
    assert figures["memory_chat_during"].keys() == figures["memory_chat_alone"].keys()


@pytest.mark.usefixtures("mail_servers")
def test_mail(tmp_path: Path) -> None:
    figures = _measured(tmp_path, "--only", "mail", "--quick")
    assert figures["mail_connect"]["enabled_to_first_mail_s"]["median"] > 0
    assert figures["large_mail"]["parser_peak_mb"]["median"] > 0
    assert figures["chat_alone"].keys() == figures["mail_to_desk"].keys()


def test_channels(tmp_path: Path) -> None:
    figures = _measured(tmp_path, "--only", "channels", "--quick", "--messages", "50")
    assert figures["channel_messages"]["messages_per_cpu_s"]["median"] > 0
    assert figures["answers_alone"].keys() == figures["answers_beside_stalled_channel"].keys()


def test_import(tmp_path: Path) -> None:
    figures = _measured(tmp_path, "--only", "import", "--import-sizes", "250", "--seconds", "0.2")
    assert figures["import_250"]["lost"]["most"] == 0
    assert 20 < figures["import_250"]["peak_mb"]["median"] < 300
    assert figures["chat_during_import_250"].keys() == figures["chat_before_import_250"].keys()
