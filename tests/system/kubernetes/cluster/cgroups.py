"""The cluster's cgroups. They are below the caller's, so that the caller's limits still apply."""

import os
import subprocess
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from tests.support.processes import wait_until

NAME = "zmqchat-kubernetes"
CPU_SHARES = 4096  # by default, all its processes together would get the share of one


@dataclass(frozen=True)
class Hierarchy:
    """A mounted cgroup hierarchy. That of version 2 has no controllers."""

    controllers: str
    mount_point: Path
    callers_group: str

    @property
    def group(self):
        return self.mount_point / self.callers_group.lstrip("/") / NAME

    @property
    def mount_arguments(self):
        if not self.controllers:
            return ("-t", "cgroup2", "cgroup2")
        is_named = self.controllers.startswith("name=")
        return ("-t", "cgroup", "-o", "none," * is_named + self.controllers, "cgroup")


def list_hierarchies():
    hierarchies = []
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, group = line.split(":", 2)
        kind = ("-t", "cgroup", "-O", controllers) if controllers else ("-t", "cgroup2")
        argv = ("findmnt", "--noheadings", "--first-only", "--output=TARGET", *kind)
        if mount_point := subprocess.run(argv, capture_output=True, text=True).stdout.strip():
            hierarchies.append(Hierarchy(controllers, Path(mount_point), group))
    return hierarchies


def create():
    """Create a group in each hierarchy, and return their folders."""
    groups = []
    for hierarchy in list_hierarchies():
        group = hierarchy.group
        group.mkdir(exist_ok=True)
        if hierarchy.controllers == "cpuset":
            for name in ("cpuset.cpus", "cpuset.mems"):
                (group / name).write_text((group.parent / name).read_text())
        if (group / "cpu.shares").exists():
            (group / "cpu.shares").write_text(str(CPU_SHARES))
        groups.append(group)
    return groups


def join(groups):
    for group in groups:
        (group / "cgroup.procs").write_text(str(os.getpid()))


def contains(group, pid):
    return group.exists() and str(pid) in (group / "cgroup.procs").read_text().split()


def remove(groups):
    """Remove the groups and those below them, once their processes have ended."""

    def remaining():
        for group in groups:
            for folder, _, _ in os.walk(group, topdown=False):
                with suppress(OSError):  # still in use
                    Path(folder).rmdir()
        return [group for group in groups if group.exists()]

    wait_until(lambda: not remaining(), "empty cgroups", state=remaining, every_s=0.5)
