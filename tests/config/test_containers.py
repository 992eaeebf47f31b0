"""Runs the image's command and health check as the Compose files would, without containers."""

import json
import os
import re
import shlex
import subprocess
import sys
from contextlib import ExitStack

import pytest
import yaml

from tests.support.balancers import require_program
from tests.support.compose import COMMAND, DEPLOY, DOT_ENV, HEALTH_CHECK, read_services
from tests.support.ports import free_ports
from tests.support.processes import ZMQCHAT, Process, wait_until
from zmqchat import config


def read_config(service):
    warnings = []
    settings = config.default_config("127.0.0.1:0", service["environment"], warnings)
    assert warnings == []
    return settings


class LocalContainers:
    """Runs services as processes, with a loopback port for each port of each container."""

    def __init__(self, folder, stack):
        self._folder, self._stack, self._ports = folder, stack, {}

    def port(self, host, port):
        return self._ports.setdefault((host, str(port)), free_ports(1)[0])

    def _localize(self, host, text):
        text = re.sub(r"(\*|0\.0\.0\.0):", f"{host}:", text)
        return re.sub(r"(\w+):(\d{4})\b", lambda m: f"127.0.0.1:{self.port(*m.groups())}", text)

    def execute(self, host, service, *args):
        env = {name: self._localize(host, text) for name, text in service["environment"].items()}
        env.pop("TMPDIR", None)
        env.pop("ZMQCHAT_DAILY_BACKUP_FOLDER", None)
        argv = [*ZMQCHAT, *(self._localize(host, arg) for arg in args)]
        log = self._folder / f"{host}-{args[0]}.log"
        return self._stack.enter_context(Process(log, argv, env=env, cwd=self._folder))

    def start(self, host, service):
        command = service.get("command", COMMAND)
        process = self.execute(host, service, *command, "--parent", str(os.getpid()))
        process.expect(r"\w+ ready: .*")
        return process

    def is_healthy(self, host, service):
        kind, *_, code = service.get("healthcheck", {"test": HEALTH_CHECK})["test"]
        if kind == "CMD-SHELL":
            code = shlex.split(code)[-1]
        code = re.sub(r"\d{4}", lambda match: str(self.port(host, match[0])), code)
        argv = [sys.executable, "-c", code]
        return subprocess.run(argv, capture_output=True, check=False).returncode == 0

    def wait_until_healthy(self, host, service):
        wait_until(lambda: self.is_healthy(host, service), "the health check", state=lambda: host)


@pytest.fixture
def containers(tmp_path):
    with ExitStack() as stack:
        yield LocalContainers(tmp_path, stack)


def test_published_ports_lead_to_the_node():
    service = read_services("compose.yaml")["chat"]
    settings = read_config(service)
    addresses = [settings.acme.http.replace("*", "80"), settings.nodes[0].http.replace("*", "443")]
    assert service["ports"] == addresses


@pytest.mark.parametrize("name", ["compose.yaml", "compose.cluster.yaml"])
def test_published_ports_have_ipv6(name):
    file = yaml.safe_load((DEPLOY / name).read_text())
    (service,) = (one for one in file["services"].values() if "ports" in one)
    assert file["networks"][min(service["networks"])]["enable_ipv6"]


@pytest.mark.parametrize(
    ("name", "node"), [("compose.yaml", "chat"), ("compose.cluster.yaml", "n1")]
)
def test_backup_service_shares_the_nodes_data_but_gets_no_requests(name, node):
    services = read_services(name)
    backup = services["backup"]
    added = dict(backup["environment"].items() ^ services[node]["environment"].items())
    s3 = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_DEFAULT_REGION"]
    assert added == dict.fromkeys(["ZMQCHAT_RECOVERY_KEY", "ZMQCHAT_OFFSITE_TARGET", *s3])
    assert added.keys() <= backup["environment"].keys()
    assert backup["volumes"] == services[node]["volumes"]
    assert backup.get("networks", ["default"]) == ["default"]


@pytest.mark.parametrize("name", ["compose.yaml", "compose.cluster.yaml"])
def test_logs_are_bounded_and_the_image_is_built_once(name):
    services = read_services(name).values()
    assert all(one["logging"]["options"]["max-size"] for one in services)
    builder, *others = (one for one in services if one["image"] == "zmqchat")
    assert "build" in builder
    assert all("build" not in one and one["pull_policy"] == "never" for one in others)


def test_temporary_files_are_on_disk():
    for node in (
        read_services("compose.yaml")["chat"],
        read_services("compose.cluster.yaml")["node"],
    ):
        assert node["environment"]["TMPDIR"] in node["volumes"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "added", "replicas"),
    [
        ("compose.yaml", {}, []),
        ("compose.cluster.yaml", {}, [2]),
        ("compose.cluster.yaml", {"CHAT_REPLICAS": "8"}, [8]),
    ],
)
def test_compose_accepts_the_file(name, added, replicas, tmp_path):
    variables = DOT_ENV | added | {"COMPOSE_FILE": name}
    (tmp_path / ".env").write_text("".join(f"{key}={text}\n" for key, text in variables.items()))
    (tmp_path / name).write_text((DEPLOY / name).read_text())
    argv = (require_program("docker-compose"), "config", "--format=json")
    env = {"HOME": str(tmp_path), "DOCKER_HOST": f"unix://{tmp_path}/none"}
    done = subprocess.run(argv, cwd=tmp_path, env=env, capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (0, "")
    project = json.loads(done.stdout)
    assert project["networks"]["access"]["enable_ipv6"]
    scaled = [one for one in project["services"].values() if "deploy" in one]
    assert [one["deploy"]["replicas"] for one in scaled] == replicas
    assert not any({"ports", "hostname", "container_name"} & set(one) for one in scaled)


@pytest.mark.cluster
def test_single_node_is_healthy_before_it_has_a_certificate(containers):
    service = read_services("compose.yaml")["chat"]
    service["environment"]["ZMQCHAT_ACME_DIRECTORY"] = "https://unreachable:1400/directory"
    node = containers.start("chat", service)
    containers.wait_until_healthy("chat", service)
    link = containers.execute("chat", service, "user", "link", "super_admin")
    link.expect(rf".*https://{DOT_ENV['CHAT_DOMAIN']}/sign-in#link=.*")
    assert node.stop() == 0
    assert not containers.is_healthy("chat", service)


@pytest.mark.cluster
def test_cluster_starts(containers):
    """tests/system/hosts runs several replicas, with Caddy and a database server."""
    services = read_services("compose.cluster.yaml")
    read_config(services["node"])
    for host in ("f1", "f2", "node"):
        services[host]["environment"].pop("ZMQCHAT_DATABASE", None)
        containers.start(host, services[host])
        containers.wait_until_healthy(host, services[host])
    wait_until(
        lambda: containers.execute("node", services["node"], "status").wait() == 0,
        "a status without problems",
        state=lambda: "see node-status.log",
    )
