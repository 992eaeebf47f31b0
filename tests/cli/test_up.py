"""`zmqchat up`: start order, restarts, shutdown and cleanup.

Small scripts simulate nodes: they print ``NAME ready: …`` and the signals that they receive. Delays
are shortened; everything else is as in production.
"""

import json
import os
import re
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.cli.supervised import is_alive, lines_from
from tests.support.linux import require_linux
from tests.support.processes import (
    PATIENCE_S,
    ROOT,
    Process,
    wait_until,
)
from zmqchat.cli.supervisor import Backoff, Timeouts, describe_exit
from zmqchat.cli.up import build_stages
from zmqchat.config import Config, Forwarder, Mesh, Node
from zmqchat.log import format_json_line

pytestmark = pytest.mark.long

UP = """
import json, sys
from zmqchat.cli.supervisor import Program, Timeouts
from zmqchat.cli.up import run
programs, times = json.loads(sys.argv[1])
sys.exit(run([[Program(name, tuple(argv)) for name, argv in stage] for stage in programs],
             Timeouts(*times), as_json="json" in sys.argv))
"""

CHILD = """
import os, signal, sys, time
name, body = sys.argv[1:]
def say(text): print(text, flush=True)
def ready(): say(f"{name} ready: http://127.0.0.1:1 mesh x")
def on_term(*_): say(f"{name} got TERM"); sys.exit(0)
signal.signal(signal.SIGTERM, on_term)
signal.signal(signal.SIGINT, lambda *_: say(f"{name} got INT"))
say(f"{name} has pid {os.getpid()}")
exec(body)
while True: signal.pause()
"""

NO_PROGRAM = "there is nothing to run"

Stage = dict[str, str]  # what each child does, by its name
StartUp = Callable[..., Process]

TIMEOUTS = Timeouts(
    first_delay_s=0.1, max_delay_s=0.2, stable_uptime_s=PATIENCE_S, stop_s=PATIENCE_S / 2
)


def program(name: str, body: str) -> tuple[str, list[str]]:
    """Return a script to run; -S, as it needs no packages."""
    if body == NO_PROGRAM:
        return name, ["/no/such/program"]
    return name, [sys.executable, "-S", "-c", CHILD, name, body]


@pytest.fixture
def start_up(tmp_path: Path) -> Iterator[StartUp]:
    """Start `up` with stages of scripts; at the end no child may be left."""
    started: list[Process] = []

    def start(*stages: Stage, timeouts: Timeouts = TIMEOUTS, log: str = "text") -> Process:
        programs = [[program(*child) for child in stage.items()] for stage in stages]
        argv = [sys.executable, "-c", UP, json.dumps([programs, timeouts]), log]
        started.append(Process(tmp_path / f"up{len(started)}.log", argv))
        return started[-1]

    yield start
    for process in started:
        with process:
            pass
        await_end(process)


def await_end(process: Process) -> None:
    """Wait until all children that printed their process id have exited."""
    wait_until(
        lambda: not any(map(is_alive, pids(process))),
        "the end of all children",
        state=lambda: process.output_tail,
    )


def pids(process: Process) -> list[int]:
    """Return the process ids that the children printed."""
    return [int(pid) for pid in re.findall(r" has pid (\d+)", process.output)]


# -- stages -------------------------------------------------------------------------------------

CONFIG = Config(
    nodes=[Node(name="n1", http="127.0.0.1:8001"), Node(name="n2", http="127.0.0.1:8002")],
    forwarders=[Forwarder(name="f1", xsub="tcp://127.0.0.1:1", xpub="tcp://127.0.0.1:2")],
    mesh=Mesh(topology="forwarder"),
)


def test_stages_list_forwarders_before_nodes() -> None:
    forwarders, nodes = build_stages(CONFIG, Path("x.yaml"), insecure=True)
    common = ("--config", "x.yaml", "--name")
    parent = ("--parent", str(os.getpid()))
    zmqchat = (sys.executable, "-P", "-m", "zmqchat")
    assert [program.argv for program in forwarders] == [
        (*zmqchat, "forwarder", *common, "f1", *parent)
    ]
    assert [program.argv for program in nodes] == [
        (*zmqchat, "node", *common, name, *parent, "--insecure") for name in ("n1", "n2")
    ]


def test_children_do_not_import_from_current_folder(tmp_path: Path) -> None:
    for module in ("yaml", "zmqchat"):
        (tmp_path / f"{module}.py").write_text("raise SystemExit('a module of this folder')")
    for child, *_ in build_stages(CONFIG, Path("none.yaml"), insecure=False):
        done = subprocess.run(child.argv, cwd=tmp_path, capture_output=True, text=True, check=False)
        assert done.stderr == "zmqchat: none.yaml: cannot be read: No such file or directory\n"


def test_direct_mesh_starts_no_forwarder() -> None:
    direct = Config(nodes=CONFIG.nodes, forwarders=CONFIG.forwarders)
    forwarders, nodes = build_stages(direct, Path("x.yaml"), insecure=False)
    assert forwarders == []
    assert [program.name for program in nodes] == ["n1", "n2"]


def test_restart_delay_doubles_and_resets_after_stable_run() -> None:
    backoff = Backoff(Timeouts())
    assert [backoff.next_delay(0.5) for _ in range(7)] == [1, 2, 4, 8, 16, 30, 30]
    assert backoff.next_delay(10.0) == 1
    assert backoff.next_delay(9.9) == 2


def test_describe_exit_distinguishes_code_from_signal() -> None:
    assert describe_exit(3) == "exited with code 3"
    assert describe_exit(-signal.SIGKILL) == "was killed by SIGKILL"


# -- start and stop -----------------------------------------------------------------------------


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_stages_start_in_order_and_stop_in_reverse(
    start_up: StartUp, number: signal.Signals
) -> None:
    """Nodes start when the forwarder is ready and are gone before it is asked to stop."""
    slow = "time.sleep(0.3); ready()"
    up = start_up({"f1": slow}, {"n1": "ready()", "n2": slow})
    up.expect(r"up \| customer (http://127\.0\.0\.1:1)/  desk \1/desk  \(f1, n1, n2\)")
    up.send(number)
    assert up.wait() == 0
    lines = [line for line in up.output.splitlines() if " has pid " not in line]
    assert lines[0] == "f1 | f1 ready: http://127.0.0.1:1 mesh x"
    assert set(lines[1:3]) == {f"n{i} | n{i} ready: http://127.0.0.1:1 mesh x" for i in (1, 2)}
    assert "stopping; a second signal kills all processes immediately" in lines_from(up)
    assert set(lines[-3:-1]) == {"n1 | n1 got TERM", "n2 | n2 got TERM"}
    assert lines[-1] == "f1 | f1 got TERM"


def test_sighup_reopens_log_and_reaches_ready_children(start_up: StartUp) -> None:
    on_hangup = "signal.signal(signal.SIGHUP, lambda *_: say('n1 got HUP')); ready()"
    up = start_up({"f1": "ready()"}, {"n1": on_hangup, "n2": "say('n2 starts')"})
    up.expect(r"n2 \| n2 starts")
    up.expect(r"n1 \| n1 ready: .*")
    up._log.rename(up._log.with_suffix(".1"))
    up._log.touch()
    up.send(signal.SIGHUP)
    up.expect(r"n1 \| n1 got HUP")
    assert up.returncode is None


def test_closed_terminal_stops_everything() -> None:
    near, far = os.openpty()
    stages = [[program("n1", "ready()")]]
    argv = [sys.executable, "-c", UP, json.dumps([stages, TIMEOUTS])]
    with subprocess.Popen(argv, stdin=far, stdout=far, stderr=far, cwd=ROOT) as up:
        os.close(far)
        shown = b""
        while b"customer http" not in shown:
            shown += os.read(near, 1000)
        os.close(near)
        up.send_signal(signal.SIGHUP)
        assert up.wait(PATIENCE_S) in (0, 1)


def test_json_log_has_only_json_lines(start_up: StartUp) -> None:
    logged = format_json_line("n1", "hello", logger="zmqchat.node")
    up = start_up({"n1": f"say({logged!r}); ready()"}, log="json")
    up.expect(".*customer http.*")
    assert up.stop() == 0
    lines = [json.loads(line) for line in up.output.splitlines()]
    assert logged in up.output.splitlines()
    assert {line["node"] for line in lines} == {"n1", "up"}
    assert "n1 ready: http://127.0.0.1:1 mesh x" in [line["message"] for line in lines]


def test_ctrl_c_does_not_reach_children(start_up: StartUp) -> None:
    """A terminal signals its process group, so the children must be outside it."""
    up = start_up({"n1": "ready()"})
    up.expect(r"up \| customer .*")
    os.killpg(up.pid, signal.SIGINT)
    assert up.wait() == 0
    assert lines_from(up, "n1")[-1] == "n1 got TERM"
    assert "n1 got INT" not in up.output


def test_second_signal_kills_immediately(start_up: StartUp) -> None:
    up = start_up(
        {"n1": "signal.signal(signal.SIGTERM, lambda *_: say('n1 stays')); ready()"},
        timeouts=TIMEOUTS._replace(stop_s=2 * PATIENCE_S),
    )
    up.expect(r"up \| customer .*")
    up.send(signal.SIGINT)
    up.expect(r"n1 \| n1 stays")
    up.send(signal.SIGINT)
    assert up.wait() == 0  # long before stop_s


def test_child_is_killed_after_stop_timeout(start_up: StartUp) -> None:
    up = start_up(
        {"n1": "signal.signal(signal.SIGTERM, signal.SIG_IGN); ready()"},
        timeouts=TIMEOUTS._replace(stop_s=0.2),
    )
    up.expect(r"up \| customer .*")
    assert up.stop() == 0
    assert lines_from(up)[-1] == "n1 did not stop within 0.2 s: killed"


def test_signal_during_startup_stops_everything(start_up: StartUp) -> None:
    up = start_up({"f1": ""}, {"n1": "ready()"})
    up.expect(r"f1 \| f1 has pid \d+")
    assert up.stop() == 0
    assert lines_from(up, "n1") == []


# -- failures -----------------------------------------------------------------------------------


def test_dead_child_is_restarted(start_up: StartUp) -> None:
    up = start_up({"n1": "ready()", "n2": "ready()"})
    up.expect(r"up \| customer .*n1, n2\)")
    for life, killed in enumerate((signal.SIGKILL, signal.SIGTERM), start=1):
        os.kill(pids_of(up, "n1")[-1], killed)
        await_restart(up, "n1", life + 1)
    assert lines_from(up)[-2:] == [
        "n1 was killed by SIGKILL; restarting in 0.1 s",
        "n1 exited with code 0; restarting in 0.2 s",
    ]
    assert len(pids_of(up, "n2")) == 1


def await_restart(up: Process, name: str, number: int) -> None:
    """Wait until a child has been ready a given number of times."""
    wait_until(
        lambda: len([line for line in lines_from(up, name) if " ready: " in line]) == number,
        f"life {number} of {name}",
        state=lambda: up.output_tail,
    )


def pids_of(up: Process, name: str) -> list[int]:
    """Return the process ids of all runs of a child."""
    return [int(line.split()[-1]) for line in lines_from(up, name) if " has pid " in line]


NOTIFYING = """
import socket
sender = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
def notify(state): sender.sendto(state, os.environ["NOTIFY_SOCKET"].replace("@", chr(0)).encode())
def beat():
    while True: notify(b"WATCHDOG=1"); time.sleep(0.1)
"""


def test_frozen_child_is_restarted(start_up: StartUp) -> None:
    """A child that never sent heartbeats is left alone."""
    require_linux()
    up = start_up(
        {"n1": f"{NOTIFYING}\nnotify(b'WATCHDOG=1'); ready(); beat()", "n2": "ready()"},
        timeouts=TIMEOUTS._replace(heartbeat_s=3.0),
    )
    up.expect(r"up \| customer .*n1, n2\)")
    for name in ("n1", "n2"):
        os.kill(pids_of(up, name)[0], signal.SIGSTOP)
    up.expect(r"up \| \S+Z n1 sent no heartbeat for 3 s: killed")
    await_restart(up, "n1", 2)
    assert len(pids_of(up, "n2")) == 1
    os.kill(pids_of(up, "n2")[0], signal.SIGCONT)


FREEZE = "os.kill(os.getpid(), signal.SIGSTOP)"


@pytest.mark.parametrize(
    ("body", "times", "reason"),
    [
        (FREEZE, {"start_s": 2.0}, "sent no heartbeat within 2 s of its start"),
        (
            f"notify(b'WATCHDOG=1'); {FREEZE}",
            {"heartbeat_s": 3.0},
            "sent no heartbeat for 3 s",
        ),
        (f"notify(b'STOPPING=1'); {FREEZE}", {"stop_s": 2.0}, "did not stop within 2 s"),
    ],
    ids=["before its first heartbeat", "while it starts", "while it stops"],
)
def test_child_frozen_in_any_phase_is_restarted(
    start_up: StartUp, tmp_path: Path, body: str, times: dict[str, float], reason: str
) -> None:
    require_linux()
    once = f"p = {str(tmp_path / 'flag')!r}\nif not os.path.exists(p): open(p, 'w'); {body}"
    up = start_up(
        {"f1": f"{NOTIFYING}\n{once}\nready(); beat()"},
        {"n1": "ready()"},
        timeouts=TIMEOUTS._replace(**times),
    )
    up.expect(rf"up \| \S+Z f1 {reason}: killed")
    up.expect(r"up \| \S+Z f1 was killed by SIGKILL; restarting in .*")
    up.expect(r"up \| customer .*\(f1, n1\)")


@pytest.mark.parametrize("code", [1, 2])
def test_failed_first_start_stops_everything(start_up: StartUp, code: int) -> None:
    up = start_up(
        {"f1": "ready()"}, {"n1": "ready()", "n2": f"say('n2: no such port'); sys.exit({code})"}
    )
    assert up.wait() == code
    assert lines_from(up, "n2")[-1] == "n2: no such port"
    assert lines_from(up)[-1] == f"n2 did not start and exited with code {code}; stopping"
    assert lines_from(up, "f1")[-1] == "f1 got TERM"


def test_replaced_node_does_not_stop_others(start_up: StartUp, tmp_path: Path) -> None:
    """Everything stops once all nodes are replaced."""
    flag = tmp_path / "flag"
    await_flag = f"while not os.path.exists({str(flag)!r}): time.sleep(0.01)"
    up = start_up(
        {"f1": "ready()"},
        {"n1": "sys.exit(3)", "n2": f"ready()\n{await_flag}\nsys.exit(3)"},
    )
    up.expect(r"up \| \S+Z n1 was replaced and exited with code 3; the other nodes keep running")
    up.expect(r"up \| customer .*\(f1, n2\)")
    flag.touch()
    assert up.wait() == 3
    assert lines_from(up)[-1] == "n2 was replaced and exited with code 3; stopping"


def test_failed_restart_is_retried(start_up: StartUp, tmp_path: Path) -> None:
    flag = tmp_path / "flag"
    up = start_up(
        {"n1": f"p = {str(flag)!r}; os.path.exists(p) and sys.exit(2); open(p, 'w'); ready()"}
    )
    up.expect(r"up \| customer .*")
    os.kill(pids(up)[0], signal.SIGKILL)
    up.expect(r"up \| \S+Z n1 exited with code 2; restarting in 0\.2 s")
    flag.unlink()
    await_restart(up, "n1", 2)
    assert up.stop() == 0


def test_launch_error_is_raised_and_leaves_no_child(start_up: StartUp) -> None:
    up = start_up({"n1": "ready()"}, {"n2": NO_PROGRAM})
    assert up.wait() == 1
    assert "FileNotFoundError" in up.output
    assert lines_from(up, "n1")[-1] == "n1 got TERM"


def test_children_die_with_killed_parent(start_up: StartUp) -> None:
    require_linux()
    stubborn = (
        "signal.signal(signal.SIGTERM, signal.SIG_IGN)\n"
        f"sys.path.insert(0, {str(ROOT)!r})\n"
        "from zmqchat.process import exit_with_parent\n"
        "exit_with_parent(os.getppid()); ready()"
    )
    up = start_up({"n1": stubborn})
    up.expect(r"up \| customer .*")
    up.kill()
    await_end(up)


def test_child_exits_if_parent_has_already_ended(tmp_path: Path) -> None:
    require_linux()
    call = f"exit_with_parent({os.getpid() + 1}); print('lives')"
    program = f"from zmqchat.process import exit_with_parent; {call}"
    with Process(tmp_path / "log", [sys.executable, "-c", program]) as orphan:
        assert orphan.wait() == -signal.SIGKILL
        assert orphan.output == ""


# -- the log ------------------------------------------------------------------------------------


def test_log_lines_are_prefixed_with_process_name(start_up: StartUp) -> None:
    """Long lines and invalid UTF-8 pass through."""
    body = (
        "ready(); say('x' * 200_000); os.write(2, b'\\xff\\n');"
        " os.write(1, b'last words'); sys.exit()"
    )
    up = start_up({"n1": body, "longer": "ready()"})
    up.expect(r"longer \| longer ready: .*")
    up.expect(r"n1     \| last words")
    lines = lines_from(up, "n1")
    first_run = lines[: lines.index("last words")]  # it may have been restarted already
    assert sum(line.count("x") for line in first_run if "xx" in line) == 200_000
    assert "\ufffd" in lines_from(up, "n1")


def test_broken_log_pipe_stops_everything(tmp_path: Path) -> None:
    child = [
        sys.executable,
        "-S",
        "-c",
        CHILD,
        "n1",
        "ready()\nwhile True: say('.'); time.sleep(.01)",
    ]
    argv = [sys.executable, "-c", UP, json.dumps([[[("n1", child)]], TIMEOUTS])]
    environ = {**os.environ, "PYTHONPATH": str(ROOT)}
    with (
        (tmp_path / "errors").open("wb") as errors,
        subprocess.Popen(argv, env=environ, stdout=subprocess.PIPE, stderr=errors) as up,
    ):
        assert up.stdout is not None
        pid = int(up.stdout.readline().split()[-1])
        up.stdout.close()
        assert up.wait(PATIENCE_S) == 1
    assert not is_alive(pid)
    assert (tmp_path / "errors").read_text() == ""
