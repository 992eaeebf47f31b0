"""Clusters on several hosts. Each scenario leaves its hosts' logs in the test's folder."""

import os
import subprocess
import sys

import pytest

from tests.support.balancers import require_program
from tests.support.mail_servers import servers
from tests.support.processes import ZMQCHAT
from tests.system.hosts.network import SCENARIO_S, run_isolated

# CI's container may not create namespaces.
pytestmark = [pytest.mark.cluster, pytest.mark.large, pytest.mark.timeout(2 * SCENARIO_S)]


def require_server_setup():
    for program in ("pebble", "restic", "openssl"):
        require_program(program)
    as_nobody = (require_program("setpriv"), "--reuid=65534", "--regid=65534", "--clear-groups")
    if subprocess.run((*as_nobody, *ZMQCHAT, "--version"), cwd="/", capture_output=True).returncode:
        pytest.skip("needs root, and a checkout that other accounts can read")


def test_guide_puts_two_nodes_on_two_machines(tmp_path):
    require_program("openssl")
    run_isolated(tmp_path, "tests.system.hosts.two_machines")


def test_guide_leads_from_one_machine_to_three(tmp_path):
    require_server_setup()
    run_isolated(tmp_path, "tests.system.hosts.guide")


def test_guide_replaces_the_first_machine(tmp_path):
    require_server_setup()
    run_isolated(tmp_path, "tests.system.hosts.first_machine")


@pytest.mark.alone
def test_three_equal_machines_survive_the_loss_of_any(tmp_path, capsys):
    require_server_setup()
    for program in ("haproxy", "mariadb-backup", "socat", "chromium-headless-shell"):
        require_program(program)
    if not servers.is_installed():
        pytest.skip(servers.MISSING)
    waits = run_isolated(tmp_path, "tests.system.hosts.three_machines")
    with capsys.disabled():
        sys.stdout.write(f"\n{waits}")


@pytest.mark.alone
@pytest.mark.timeout(5 * SCENARIO_S)
def test_three_machines_recover_from_a_total_loss(tmp_path, capsys):
    """RECOVERY_MB=3000 runs it with real limits, and needs twelve times that on the disk."""
    require_server_setup()
    for program in ("haproxy", "mariadb-backup", "socat"):
        require_program(program)
    size = os.environ.get("RECOVERY_MB", "")
    figures = run_isolated(tmp_path, "tests.system.hosts.total_loss", size, within_s=4 * SCENARIO_S)
    with capsys.disabled():
        sys.stdout.write(f"\n{figures}")


@pytest.mark.alone
@pytest.mark.parametrize(
    ("topology", "replicas", "customers"),
    [("forwarder", 3, 12), ("forwarder", 8, 500), ("direct", 8, 500)],
)
def test_replicas_scale_and_fail_without_losing_a_message(tmp_path, topology, replicas, customers):
    run_isolated(tmp_path, "tests.system.hosts.replicas", topology, str(replicas), str(customers))
