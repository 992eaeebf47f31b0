"""Stops, starts and queries the cluster's MariaDB."""

import subprocess

from tests.support.processes import PATIENCE_S
from tests.system.containers.machine import run

KUBECTL = "kubectl --namespace database"


def stop():
    run(f"{KUBECTL} scale deployment/mariadb --replicas 0")
    run(f"{KUBECTL} wait --for delete pod --all --timeout {PATIENCE_S}s")


def start():
    run(f"{KUBECTL} scale deployment/mariadb --replicas 1")


def query(statement):
    """Return the result's rows, as lines."""
    client = f"{KUBECTL} exec deployment/mariadb -c mariadb -- mariadb --skip-column-names -e"
    return subprocess.check_output((*client.split(), statement), text=True).splitlines()


def list_messages(side):
    """Return the stored texts that one side of the `Chat` has sent."""
    return query(f"SELECT msg FROM zmqchat.message WHERE msg LIKE '{side} #%' ORDER BY seq")
