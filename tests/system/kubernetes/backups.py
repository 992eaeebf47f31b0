"""The guide's backups and restores, with an SFTP server on the cluster's machine."""

import re
from contextlib import contextmanager
from pathlib import Path

from tests.support.backups.targets import sftp_server
from tests.system.containers.machine import attempt, run
from tests.system.kubernetes import database, guide, pods
from tests.system.kubernetes.cluster.layout import ADDRESS
from tests.system.kubernetes.guide import follow, read_commands

SFTP_FOLDER = Path("/run/sftp")  # the cluster has its own /run
WAIT_FOR_POD = "kubectl rollout status deployment/zmqchat-backup"
CONFIRM = "kubectl exec deployment/zmqchat -- zmqchat confirm-restore"


@contextmanager
def offsite_target():
    """Run the server, and make the first backup to it."""
    _, commands = read_commands("Back up")
    SFTP_FOLDER.mkdir()
    with sftp_server(SFTP_FOLDER, ADDRESS) as target:
        _authorize_key_of(re.sub(r"sftp:[^']+", target, commands))
        back_up()
        yield


def back_up():
    commands, _ = read_commands("Back up")
    output = follow(f"{WAIT_FOR_POD}\n{commands}")
    assert re.search(r"sftp:.*complete and intact", output)


def restore_in_new_pod():
    (commands,) = read_commands("Restore")
    follow(f"kubectl delete pod --selector app=zmqchat-backup\n{WAIT_FOR_POD}\n{commands}{CONFIRM}")


def restore_on_new_cluster(nodes):
    """Lose all but the operator's folder and the off-site backup."""
    run("kubectl delete namespace zmqchat")
    database.query("DROP DATABASE zmqchat; CREATE DATABASE zmqchat")
    installation = "".join(read_commands("Install"))
    follow("\n".join(re.findall(r"(?m)^kubectl (?:create|label) .*", installation)))
    _set_count(0)
    follow(f"kubectl apply -k .\n{WAIT_FOR_POD}")
    _set_count(nodes)
    (commands,) = read_commands("Restore")
    commands = commands.replace(" extract ", " extract --offsite ")
    _authorize_key_of(commands)
    follow(commands + CONFIRM)
    assert pods.count_restarts("zmqchat-backup") == 0


def _authorize_key_of(commands):
    """The first attempt with a new volume fails, and prints its public key."""
    refused = attempt(f"cd {guide.FOLDER}\n{commands}")
    assert refused.returncode
    (SFTP_FOLDER / "authorized_keys").write_text(re.search(r"ssh-\S+ AAAA\S+", refused.stdout)[0])


def _set_count(nodes):
    follow(f"sed -i 's/count: [0-9]*/count: {nodes}/' kustomization.yaml")
