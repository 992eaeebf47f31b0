"""Hosts made of namespaces, on a network without a route to the outside.

`run_isolated` starts a scenario in namespaces of its own, so its processes, devices and mounts end
with it. Each `Host` writes to a private layer over /etc, /opt and /var.
"""

import contextlib
import json
import os
import shlex
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests import TIME_FACTOR
from tests.support.balancers import require_program
from tests.support.processes import PATIENCE_S, Process, wait_until

ISOLATED = ("unshare", "--net", "--pid", "--mount-proc", "--kill-child")
SCENARIO_S = 1500
PROGRAMS = Path(__file__).with_name("bin")
LAYERS = """
mount -t tmpfs -o mode=755 none /run
for folder in /etc /opt /var; do
    layer=/run/layers$folder
    mkdir -p $layer/upper $layer/work
    mount -t overlay -o lowerdir=$folder,upperdir=$layer/upper,workdir=$layer/work none $folder
done
"""


def run_isolated(folder, module, *arguments, within_s=SCENARIO_S):
    for program in ("ip", "unshare", "nsenter", "setpriv", "caddy", "mariadbd"):
        require_program(program)
    if os.geteuid() != 0 or Path("/etc/zmqchat").exists():
        pytest.skip("needs root, on a machine where zmqchat is not set up")
    probe = f"{LAYERS}ip link add name lan type bridge; ip link add type veth; ls {__file__}"
    done = subprocess.run((*ISOLATED, "sh", "-ec", probe), capture_output=True, text=True)
    if done.returncode:
        pytest.skip(f"no namespaces: {done.stderr.strip()}")
    # The shell is process 1, which reaps orphans.
    argv = (*ISOLATED, "sh", "-c", '"$@"; exit', "sh", sys.executable, "-um", module, *arguments)
    env = {"ZMQCHAT_TIME_FACTOR": str(TIME_FACTOR), "PATH": f"{os.environ['PATH']}:/usr/sbin"}
    scenario = Process(folder / "scenario.log", argv, env=env, cwd=folder)
    try:
        assert scenario.wait(within_s) == 0, scenario.output_tail
    finally:
        scenario.kill()
    return scenario.output


def shell(script, *prefix):
    argv = (*prefix, "bash", "-eo", "pipefail", "-c", script)
    done = subprocess.run(argv, capture_output=True, text=True)
    assert done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}"
    return done.stdout


class Lan:
    """The network ``prefix``.0/24. One hosts file in the current folder stands in for DNS."""

    def __init__(self, prefix):
        assert (os.getppid(), shell("ip route")) == (1, ""), "start scenarios with run_isolated"
        self.prefix = prefix
        self.hosts_file = Path("hosts").resolve()
        self.names = {"127.0.0.1": "localhost"}
        self.publish_names()
        os.umask(0o022)
        shell(f"""
            mount --bind {self.hosts_file} /etc/hosts
            ip link add name lan address 02:00:00:00:00:01 type bridge
            ip address add {prefix}.254/24 dev lan
            ip link set lan up
            ip link set lo up
        """)

    def publish_names(self):
        """Overwrite without truncating, so that no reader finds the file empty."""
        self.hosts_file.touch()
        with self.hosts_file.open("r+") as file:
            file.write("".join(f"{a} {names}\n" for a, names in self.names.items()).ljust(2000))


class Host:
    """A machine with its own name, address and system folders, and the programs in bin/."""

    def __init__(self, lan, name, number, alias=""):
        self.name, self.address = name, f"{lan.prefix}.{number}"
        self._lan, self._device = lan, f"host{number}"
        self._holder = Process(
            Path(f"{name}.log"),
            (
                "unshare",
                "--net",
                "--mount",
                "--uts",
                "sh",
                "-ec",
                f"{LAYERS}echo up; exec sleep infinity",
            ),
        )
        self._holder.expect("up")
        self._inside = (
            *("nsenter", f"--target={self._holder.pid}", "--net", "--mount", "--uts", "env"),
            "--unset=TMPDIR",  # the accounts of its services may have no access
            f"PATH={PROGRAMS}:{os.environ['PATH']}",
            f"TEST_FOLDER={Path.cwd()}",
            f"TEST_PYTHON={sys.executable}",
            f"TEST_PATIENCE_S={3 * PATIENCE_S:.0f}",
            *(f"{name}=/run/home" for name in ("HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME")),
        )
        Path(f"{self.address}.pid").write_text(str(self._holder.pid))
        shell(f"""
            ip link add {self._device} type veth peer name eth0 netns {self._holder.pid}
            ip link set {self._device} master lan up
        """)
        # A replacement gets the same MAC address, so that the others' ARP caches stay valid.
        self.run(f"""
            mkdir -p ~ /run/systemd/system
            hostname {name}
            touch /etc/hosts
            mount --bind {lan.hosts_file} /etc/hosts
            ip address add {self.address}/24 dev eth0
            ip link set eth0 address 02:00:00:00:01:{number:02x} up
            ip link set lo up
        """)
        lan.names[self.address] = f"{name} {alias}"
        lan.publish_names()

    def run(self, script, env=None):
        return shell(script, *self._inside, *(f"{k}={v}" for k, v in (env or {}).items()))

    def start(self, argv, env):
        command = (*self._inside, "sh", "-c", f"cd && exec {shlex.join(argv)}")
        return Process(Path(f"{self.name}.log"), command, env=env)

    def wait_for_clean_status(self, names, env=None):
        """Wait until `zmqchat status` exits with 0, and lists exactly these nodes."""
        output = ""

        def is_clean():
            nonlocal output
            output = self.run("cd; zmqchat status --json 2>&1 || echo failed", env)
            if output.endswith("failed\n"):
                return False
            return sorted(node["name"] for node in json.loads(output)["nodes"]) == sorted(names)

        wait_until(is_clean, str(names), state=lambda: output, within_s=3 * PATIENCE_S, every_s=1)

    def cut_off(self):
        """Drop all packets, while the host's link stays up."""
        shell(f"ip link set {self._device} nomaster")

    def reconnect(self):
        shell(f"ip link set {self._device} master lan")

    def kill(self):
        """Kill all programs of this host. Its files remain."""
        while pids := self._list_pids() - {self._holder.pid}:
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        self.run("rm -rf /run/units")

    def _list_pids(self):
        namespace = Path(f"/proc/{self._holder.pid}/ns/net").readlink()
        pids = set()
        for link in Path("/proc").glob("[0-9]*/ns/net"):
            with contextlib.suppress(OSError):  # the process has ended
                if link.readlink() == namespace:
                    pids.add(int(link.parts[2]))
        return pids

    def destroy(self):
        """Lose the host with its disk. The others see no connection close."""
        self.cut_off()
        self.kill()
        self.unplug()

    def unplug(self):
        shell(f"ip link delete {self._device}")
        self._holder.kill()
        del self._lan.names[self.address]
        self._lan.publish_names()
