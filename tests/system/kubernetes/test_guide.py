"""Builds the image, and follows docs/operators/kubernetes.md on a real Kubernetes.

With ``-s``, it prints how long messages waited. It asserts no time.
"""

import re
import sys

import pytest

from tests import TIME_FACTOR
from tests.support.balancers import require_program
from tests.support.isolation import locate
from tests.support.processes import Process
from tests.system.kubernetes.cluster import control, images

SCENARIO_S = 3600

pytestmark = [pytest.mark.cluster, pytest.mark.large, pytest.mark.timeout(2 * SCENARIO_S)]


@pytest.fixture
def cluster():
    for program in ("curl", "sshd"):
        require_program(program)
    if obstacle := control.find_obstacle():
        pytest.skip(obstacle)
    if not locate("chromium"):
        pytest.skip("chromium is missing")
    images.build()
    with control.start():
        yield
        control.stop()


@pytest.mark.usefixtures("cluster")
def test_commands_of_the_guide(tmp_path):
    scenario = (sys.executable, "-um", "tests.system.kubernetes.scenario")
    argv = control.inside("env", f"ZMQCHAT_TIME_FACTOR={TIME_FACTOR}", *scenario)
    with Process(tmp_path / "scenario.log", argv) as process:
        status = process.wait(SCENARIO_S)
        sys.stdout.writelines(re.findall(r"(?m)^measured: .*\n", process.output))
        assert status == 0, process.output_tail
