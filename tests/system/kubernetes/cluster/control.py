"""Starts, enters and stops the cluster from outside. A machine runs one at a time."""

import json
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from tests.support.processes import CACHE, PATIENCE_S, ROOT, child_pids, wait_until
from tests.system.kubernetes.cluster import cgroups, init, layout
from tests.system.kubernetes.cluster.confinement import NAMESPACES

RECORD = layout.FOLDER / "running.json"
START_LOG = layout.LOGS / "start.log"
PATH = os.pathsep.join(
    map(str, (*layout.CONDA_FOLDERS, Path(sys.executable).parent, os.environ["PATH"], "/usr/sbin"))
)
PROGRAMS = (
    *("kube-apiserver", "kubelet", "kubectl", "etcd", "traefik"),
    *("containerd", "runc", "iptables", "ip", f"{layout.CNI_PLUGINS}/bridge"),
    *("podman", "debootstrap", "micromamba", "openssl"),
)
ENVIRONMENT = {
    "PATH": PATH,
    "HOME": str(layout.HOME),
    "XDG_CACHE_HOME": str(CACHE.parent),
    "LANG": "C.UTF-8",
    "PYTHONPATH": str(ROOT),
    "KUBECONFIG": str(layout.KUBECONFIG),
    "CURL_CA_BUNDLE": str(layout.CERTIFICATE),
}


def find_obstacle():
    """Return why this machine cannot run the cluster, or None."""
    if missing := [name for name in PROGRAMS if not shutil.which(name, path=PATH)]:
        return f"{missing[0]} is missing"
    if os.geteuid() != 0 or subprocess.run(("unshare", "--mount", "--net", "true")).returncode:
        return "needs root and namespaces"
    return None


def is_running():
    pid, groups = _read_record()
    return any(cgroups.contains(group, pid) for group in groups)


def start(*, outlives_caller=False):
    """Start an empty cluster with the images that were last built."""
    assert not is_running(), "a cluster is running; stop it first"
    stop()  # one that was killed has left its cgroups
    shutil.rmtree(layout.STATE, ignore_errors=True)
    layout.LOGS.mkdir(parents=True)
    layout.HOME.mkdir()
    groups = cgroups.create()
    guard = () if outlives_caller else ("setpriv", "--pdeathsig=KILL")
    unshare = ("unshare", "--cgroup", *NAMESPACES, "--mount-proc", "--kill-child")
    with START_LOG.open("w") as log:
        process = subprocess.Popen(
            (*guard, *unshare, sys.executable, "-m", init.__name__),
            stdin=subprocess.DEVNULL,
            stdout=log,
            stderr=log,
            cwd=layout.STATE,
            env=ENVIRONMENT,
            start_new_session=True,
            preexec_fn=lambda: cgroups.join(groups),  # noqa: PLW1509 - it only writes files
        )
    RECORD.write_text(json.dumps([process.pid, [str(group) for group in groups]]))

    def has_started():
        assert process.poll() is None, START_LOG.read_text()
        return init.STARTED in START_LOG.read_text()

    try:
        wait_until(
            has_started,
            "the cluster",
            state=START_LOG.read_text,
            within_s=10 * PATIENCE_S,
            every_s=1,
        )
    except BaseException:
        stop()
        process.wait()
        raise
    return process


def inside(*argv):
    """Return the command line that runs a command on the cluster's machine, in the same folder."""
    assert is_running(), "no cluster is running"
    (first,) = child_pids(_read_record()[0])
    variables = [f"{name}={value}" for name, value in ENVIRONMENT.items()]
    environment = ("env", "--ignore-environment", f"--chdir={Path.cwd()}", *variables)
    return ("nsenter", f"--target={first}", *NAMESPACES, *environment, *argv)


def stop():
    """End all its processes. The logs stay until the next start."""
    pid, groups = _read_record()
    if is_running():
        os.kill(pid, signal.SIGKILL)
    cgroups.remove(groups)
    RECORD.unlink(missing_ok=True)


def _read_record():
    pid, groups = json.loads(RECORD.read_text()) if RECORD.exists() else (None, [])
    return pid, [Path(group) for group in groups]
