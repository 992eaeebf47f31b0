"""Inspects and breaks the pods of the current namespace."""

import json
import subprocess

from tests.support.processes import PATIENCE_S, wait_until
from tests.system.containers.machine import run


def list_nodes():
    """Return the nodes' pods by name, including those that are stopping."""
    return _list_pods("zmqchat")


def _list_pods(app):
    argv = ("kubectl", "get", "pods", f"--selector=app={app}", "--output=json")
    pods = json.loads(subprocess.check_output(argv))["items"]
    return {pod["metadata"]["name"]: pod for pod in pods}


def container(pod):
    """Return the status of a pod's only container, which is empty at first."""
    return pod["status"].get("containerStatuses", [{}])[0]


def count_restarts(app="zmqchat"):
    return sum(container(pod).get("restartCount", 0) for pod in _list_pods(app).values())


def wait_for(condition, what):
    """Wait for a condition on the result of `list_nodes`."""
    wait_until(
        lambda: condition(list_nodes()),
        what,
        state=lambda: run("kubectl get pods"),
        within_s=3 * PATIENCE_S,
        every_s=2,
    )


def wait_until_settled(count):
    """Wait until this many are ready, and no other one is left."""
    wait_for(
        lambda pods: [container(pod).get("ready") for pod in pods.values()] == [True] * count,
        f"{count} ready pods",
    )


def signal_until_restart(name, signal):
    """Send a signal to a pod's node, and wait until the kubelet has restarted it."""
    before = container(list_nodes()[name])["containerID"]
    run(f"ctr --namespace k8s.io tasks kill --signal {signal} {before.partition('://')[2]}")
    wait_for(lambda pods: container(pods[name])["containerID"] != before, f"a restart of {name}")
