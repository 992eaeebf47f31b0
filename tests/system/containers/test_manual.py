"""Builds the image, and follows the manual on Docker, or else on Podman with stand-in images."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests import TIME_FACTOR
from tests.support.balancers import require_program
from tests.support.processes import CACHE, Process
from tests.support.releases import unpack
from tests.support.wheels import copy_source

PODMAN = Path(__file__).with_name("podman")
SCENARIO_S = 3600

pytestmark = [pytest.mark.cluster, pytest.mark.large, pytest.mark.timeout(2 * SCENARIO_S)]


def has_unused_docker():
    """The manual's commands would replace containers, volumes and images of the same names."""
    if not shutil.which("docker"):
        return False
    script = "docker ps -qa && docker volume ls -q && docker images -q zmqchat"
    listed = subprocess.run(("sh", "-c", script), capture_output=True)
    return listed.returncode == 0 and not listed.stdout


def prepare_podman(old_source):
    for program in ("podman", "runc", "iptables", "debootstrap", "docker-compose", "micromamba"):
        require_program(program)
    store = CACHE / "containers"
    subprocess.run((PODMAN / "download", store, old_source), check=True)
    return (str(PODMAN / "run"), str(store))


@pytest.mark.parametrize("scenario", ["one_command", "one_node", "cluster", "upgrade"])
def test_commands_of_the_manual(tmp_path, scenario):
    for program in ("pebble", "openssl", "curl", "ip", "unshare"):
        require_program(program)
    if os.geteuid() != 0 or subprocess.run(("unshare", "--mount", "--net", "true")).returncode:
        pytest.skip("needs root and namespaces")
    copy_source(tmp_path / "new")
    unpack(tmp_path / "old", ".")
    engine = ("unshare", "--mount") if has_unused_docker() else prepare_podman(tmp_path / "old")
    argv = (*engine, sys.executable, "-um", "tests.system.containers.scenarios", scenario)
    env = {"ZMQCHAT_TIME_FACTOR": str(TIME_FACTOR), "no_proxy": "*"}
    process = Process(tmp_path / "scenario.log", argv, env=env, cwd=tmp_path)
    try:
        assert process.wait(SCENARIO_S) == 0, process.output_tail
    finally:
        process.kill()
