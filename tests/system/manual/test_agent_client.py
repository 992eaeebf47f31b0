"""Runs the files of docs/developers/agent-client.md in Node.js, against two nodes."""

import shutil
import signal
from pathlib import Path

import pytest
import yaml

from tests.support.accounts import PASSWORD
from tests.support.cluster_processes import ClusterProcesses
from tests.support.manual import Manual
from tests.support.processes import PATIENCE_S, ROOT, Process

pytestmark = [pytest.mark.cluster, pytest.mark.long, pytest.mark.programs("node")]

PAGE = "docs/developers/agent-client.md"


def test_agent_signs_in_answers_and_reconnects(tmp_path):
    manual = Manual(tmp_path)
    settings = yaml.safe_load(manual.blocks(PAGE, "yaml")[0])
    origin = manual.quote(PAGE, "http://localhost")
    project = shutil.copytree(ROOT / "docs/agent-client", tmp_path / "project")
    (project / "package.json").write_text('{"type": "module"}')
    config = project / "vite.config.mjs"

    settings |= {"auth": {"mode": "accounts"}, "limits": {"free_disk_bytes": 0}}
    with ClusterProcesses(tmp_path, keep_ports=True, **settings) as cluster:
        n1, n2 = cluster.urls
        config.write_text(config.read_text().replace("http://127.0.0.1:8001", n1))
        add_user = manual.quote(PAGE, "zmqchat user add")
        assert "anna" in manual.run(f"{add_user} --password-stdin <<<'{PASSWORD}'")
        script = Path(__file__).with_name("agent-client.mjs")
        argv = ["node", script, origin, n2, PASSWORD, PATIENCE_S]
        with Process(tmp_path / "agent.log", list(map(str, argv)), cwd=project) as agent:
            for request, act in (("kill n1", cluster.kill), ("start n1", cluster.start)):
                agent.expect(request)
                act("n1")
                agent.send(signal.SIGUSR2)
            assert agent.wait() == 0, agent.output
