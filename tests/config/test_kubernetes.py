"""The Kubernetes manifests agree with their guide, the image and this version.

These checks need no kubectl. tests/system/kubernetes applies the manifests to a real cluster.
"""

import re
from pathlib import PurePosixPath

import click
import pytest
import yaml

from tests.support.processes import ROOT
from zmqchat import config, running_node
from zmqchat.cli.main import commands
from zmqchat.cluster.peers import LEAVE_TIMEOUT_S
from zmqchat.config import environment
from zmqchat.features.installed import ROUTES
from zmqchat.web.auth.rights import Right
from zmqchat.web.server import listener, open_sockets

FOLDER = ROOT / "docs/deploy/kubernetes"
GUIDE = (ROOT / "docs/operators/kubernetes.md").read_text()
REFERENCE = (ROOT / "docs/reference/kubernetes.md").read_text()
DOCKERFILE = (ROOT / "docs/deploy/Dockerfile").read_text()
KUSTOMIZATION = yaml.safe_load((FOLDER / "kustomization.yaml").read_text())
OBJECTS = {
    (one["kind"], one["metadata"]["name"]): one
    for name in KUSTOMIZATION["resources"]
    for one in yaml.safe_load_all((FOLDER / name).read_text())
}
NODES, BACKUP = "zmqchat", "zmqchat-backup"
TRAEFIK_IDLE_S, TRAEFIK_THROTTLE_S = 90, 2  # its defaults

each_deployment = pytest.mark.parametrize("name", [NODES, BACKUP])


def get_pod(name):
    return OBJECTS["Deployment", name]["spec"]["template"]["spec"]


def get_container(name):
    (container,) = get_pod(name)["containers"]
    return container


def read_instruction(keyword):
    (value,) = re.findall(rf"^{keyword} (.+)", DOCKERFILE, re.MULTILINE)
    return value


def read_env_file(name):
    """Return the lines that the guide's commands write into a file."""
    lines = re.findall(rf"echo ['\"](.+)['\"] >> {name}", GUIDE)
    if written := re.search(rf"cat > {name} <<'END'\n(.*?)END", GUIDE, re.DOTALL):
        lines += written[1].split()
    assert lines, f"the guide does not create {name}"
    random_hex = re.compile(r"\$\(openssl rand -hex (\d+)\)")
    return [random_hex.sub(lambda match: "5e" * int(match[1]), line) for line in lines]


def collect_variables(name):
    """Return a container's variables, as kustomize generates them."""
    lines = []
    for source in get_container(name)["envFrom"]:
        ((kind, reference),) = source.items()
        generators = KUSTOMIZATION[kind.replace("Ref", "Generator")]
        (generator,) = (one for one in generators if one["name"] == reference["name"])
        lines += generator.get("literals", [])
        lines += (line for file in generator["envs"] for line in read_env_file(file))
    return dict(line.split("=", 1) for line in lines)


def load_config(variables):
    warnings = []
    loaded = config.default_config("", variables, warnings)
    assert warnings == []
    return loaded


def find_port(name):
    (port,) = (one for one in get_container(NODES)["ports"] if one["name"] == name)
    return port["containerPort"]


@each_deployment
def test_every_variable_is_known(name):
    variables = collect_variables(name)
    known = {*environment.overridden_keys(variables).values(), *environment.SECRET_VARIABLES}
    assert set(variables) - known <= {"IMAGE", environment.OFFSITE_VARIABLE}
    assert load_config(variables).join.enabled


def test_variables_of_the_reference_are_valid():
    added = dict(re.findall(r"^    (ZMQCHAT_\w+)=(.+)", REFERENCE, re.MULTILINE))
    assert set(environment.overridden_keys(added).values()) == set(added)
    assert len(load_config(collect_variables(NODES) | added).forwarders) == 2


def test_only_the_backup_pod_gets_the_recovery_key():
    assert environment.RECOVERY_KEY_VARIABLE in collect_variables(BACKUP)
    assert environment.RECOVERY_KEY_VARIABLE not in collect_variables(NODES)


def test_requests_reach_the_port_of_the_node():
    join = load_config(collect_variables(NODES)).join
    assert join.http == f"*:{find_port('http')}" == f"*:{read_instruction('EXPOSE')}"
    assert join.mesh.endswith(f":{find_port('mesh')}")

    (rule,) = OBJECTS["Ingress", NODES]["spec"]["rules"]
    (path,) = rule["http"]["paths"]
    backend = path["backend"]["service"]
    (port,) = OBJECTS["Service", backend["name"]]["spec"]["ports"]
    assert port["name"] == backend["port"]["name"]
    assert find_port(port["targetPort"]) == find_port("http")


def test_service_and_budget_select_only_the_nodes():
    nodes, backup = (
        OBJECTS["Deployment", name]["spec"]["template"]["metadata"]["labels"].items()
        for name in (NODES, BACKUP)
    )
    for selector in (
        OBJECTS["Service", NODES]["spec"]["selector"],
        OBJECTS["PodDisruptionBudget", NODES]["spec"]["selector"]["matchLabels"],
        get_pod(NODES)["topologySpreadConstraints"][0]["labelSelector"]["matchLabels"],
    ):
        assert selector.items() <= nodes
        assert not selector.items() <= backup


@pytest.mark.parametrize(
    ("kind", "path"), [("startup", "/livez"), ("liveness", "/livez"), ("readiness", "/readyz")]
)
def test_probes_use_public_routes(kind, path):
    """Only readiness may depend on the database."""
    assert get_container(NODES)[f"{kind}Probe"]["httpGet"] == {"path": path, "port": "http"}
    (right,) = (one.right for one in ROUTES.operations if one.path == path)
    assert right in (Right.ANYBODY, Right.OPTIONAL_AUTH)


def test_startup_probe_outlasts_an_outage():
    probe = get_container(NODES)["startupProbe"]
    assert probe["periodSeconds"] * probe["failureThreshold"] >= 24 * 3600


def test_update_leaves_time_for_the_ingress_and_the_handover():
    deployment = OBJECTS["Deployment", NODES]["spec"]
    assert deployment["strategy"]["rollingUpdate"]["maxUnavailable"] == 0
    assert deployment["minReadySeconds"] > TRAEFIK_THROTTLE_S
    wait_s = get_container(NODES)["lifecycle"]["preStop"]["sleep"]["seconds"]
    assert wait_s > TRAEFIK_THROTTLE_S
    stop_s = (
        running_node.BALANCER_NOTICE_S
        + open_sockets.MAX_DRAIN_S
        + listener.FINISH_TIMEOUT_S
        + LEAVE_TIMEOUT_S
        + 2 * open_sockets.CLOSE_TIMEOUT_S
    )
    assert get_pod(NODES)["terminationGracePeriodSeconds"] >= wait_s + 2 * stop_s


def test_ingress_closes_idle_connections_before_the_node():
    assert load_config(collect_variables(NODES)).limits.idle_timeout_s > TRAEFIK_IDLE_S


def parse_command(args):
    """Parse without running; raise `click.UsageError` for an unknown command or option."""
    command, context = commands, click.Context(commands)
    while args and isinstance(command, click.Group) and not args[0].startswith("-"):
        _, command, args = command.resolve_command(context, args)
    command.make_context("zmqchat", args)


def test_commands_exist():
    quoted = [line.split() for line in re.findall(r" -- zmqchat (.+)", GUIDE)]
    assert quoted
    for args in (*quoted, get_container(NODES)["args"], get_container(BACKUP)["args"]):
        parse_command(list(args))
    assert set(re.findall(r"deployment/([\w-]+)", GUIDE)) == {NODES, BACKUP}


@each_deployment
def test_pods_are_restricted(name):
    """Compares whole security contexts, so that an added field such as privileged fails too."""
    pod, container = get_pod(name), get_container(name)
    assert not {"hostNetwork", "hostPID", "hostIPC", "initContainers"} & set(pod)
    assert not any("hostPort" in port for port in container.get("ports", ()))
    user = int(read_instruction("USER").partition(":")[0])
    assert {"fsGroupChangePolicy": "OnRootMismatch"} | pod["securityContext"] == {
        "runAsNonRoot": True,
        "runAsUser": user,
        "runAsGroup": user,
        "fsGroup": user,
        "fsGroupChangePolicy": "OnRootMismatch",
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    assert container["securityContext"] == {
        "readOnlyRootFilesystem": True,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
    }
    kinds = {key for volume in pod["volumes"] for key in volume}
    assert kinds <= {"name", "emptyDir", "secret", "persistentVolumeClaim"}
    assert set(container["resources"]["requests"]) == {"cpu", "memory"}


def find_volume(name, path):
    """Return the volume that holds a path."""
    mounts = get_container(name)["volumeMounts"]
    (mount,) = (one for one in mounts if PurePosixPath(path).is_relative_to(one["mountPath"]))
    (volume,) = (one for one in get_pod(name)["volumes"] if one["name"] == mount["name"])
    return volume


@each_deployment
def test_written_folders_are_volumes(name):
    for path in ("/tmp", read_instruction("WORKDIR")):
        assert "emptyDir" in find_volume(name, path)


def test_backups_outlive_their_pod():
    volume = find_volume(BACKUP, load_config(collect_variables(BACKUP)).daily_backup_folder)
    assert ("PersistentVolumeClaim", volume["persistentVolumeClaim"]["claimName"]) in OBJECTS
