"""Keeps the cluster from changing or reaching anything outside its namespaces.

Its network has no route out. /sys and all sysctls but those of that network are read-only.
"""

import os
import socket
import subprocess
from pathlib import Path

from tests.system.kubernetes.cluster import cgroups
from tests.system.kubernetes.cluster.layout import ADDRESS, DOMAIN, MACHINE, SERVICE_NETWORK, STATE

NAMESPACES = ("--net", "--mount", "--pid", "--uts", "--ipc")
# The kubelet insists on these machine-wide values, so it is shown plain files that contain them.
KUBELET_SYSCTLS = {
    "vm/overcommit_memory": 1,
    "vm/panic_on_oom": 0,
    "kernel/panic": 10,
    "kernel/panic_on_oops": 1,
    "kernel/keys/root_maxkeys": 1_000_000,
    "kernel/keys/root_maxbytes": 25_000_000,
}
NETWORK_SYSCTLS = {
    "ipv4/ip_forward": 1,
    "bridge/bridge-nf-call-iptables": 1,
    # Each pod would add a link-local address, at which Chromium aborts its requests.
    "ipv6/conf/default/disable_ipv6": 1,
}


def confine():
    """Set up the new namespaces, as their first process."""
    assert os.getpid() == 1, "this would change the machine itself"
    socket.sethostname(MACHINE)
    _protect_kernel()
    _replace_folders()
    _mount("--make-rshared", "/")  # only with the pods: unshare has made every mount private
    _create_network()


def _protect_kernel():
    hierarchies = cgroups.list_hierarchies()
    _mount("-t", "sysfs", "-o", "ro", "sysfs", "/sys")
    _mount("-t", "tmpfs", "tmpfs", "/sys/fs/cgroup")
    for hierarchy in hierarchies:  # in the cgroup namespace, our group is the root
        hierarchy.mount_point.mkdir(exist_ok=True)
        _mount(*hierarchy.mount_arguments, hierarchy.mount_point)
    for folder in ("/proc/sys", "/proc/sys/net"):
        _mount("--bind", folder, folder)
    _mount("-o", "remount,bind,ro", "/proc/sys")
    for name, value in KUBELET_SYSCTLS.items():
        _cover(Path("/proc/sys", name), f"{value}\n")


def _replace_folders():
    _mount("-t", "tmpfs", "tmpfs", "/run")
    for name in ("lib", "log"):
        (STATE / name).mkdir(exist_ok=True)
        _mount("--bind", STATE / name, f"/var/{name}")
    _cover(Path("/etc/hosts"), f"127.0.0.1 localhost\n{ADDRESS} {MACHINE} {DOMAIN}\n")


def _create_network():
    for name, value in NETWORK_SYSCTLS.items():
        if (file := Path("/proc/sys/net", name)).exists():
            file.write_text(str(value))
    commands = f"""
        link set lo up
        link add machine0 type bridge
        address add {ADDRESS}/24 dev machine0
        link set machine0 up
        route add {SERVICE_NETWORK} dev machine0"""
    subprocess.run(("ip", "-batch", "-"), input=commands, text=True, check=True)


def _cover(file, text):
    replacement = STATE / "covers" / file.name
    replacement.parent.mkdir(exist_ok=True)
    replacement.write_text(text)
    _mount("--bind", replacement, file)


def _mount(*arguments):
    subprocess.run(("mount", *arguments), check=True)
