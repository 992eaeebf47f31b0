"""A server from the setup of the last release is upgraded."""

import pytest

from tests.support import releases
from tests.system.server.installed_chat import INSTALL, SETUP, UNPACK, InstalledChat
from tests.system.server.machine import PATIENCE_S, start_machine
from zmqchat import __version__

pytestmark = [pytest.mark.large, pytest.mark.timeout(4 * PATIENCE_S)]


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    source = tmp_path_factory.mktemp("source")
    releases.unpack(source, ".")
    with start_machine(tmp_path_factory.mktemp("old"), source) as machine:
        machine.run(f"cp -r /srv/supplies/old .; bash old/scripts/install; {SETUP}")
        chat = InstalledChat(machine)
        chat.add_admin()
        chat.send("Before the upgrade")
        machine.run(f"realpath /opt/zmqchat >old-release; {UNPACK}")
        machine.run(f"{INSTALL} --yes")
        yield machine


def test_the_node_runs_the_new_release_with_the_old_data(machine):
    pid = machine.run("systemctl show --value --property MainPID zmqchat@n1")
    machine.run(f"grep -q /opt/zmqchat-{__version__}/ /proc/{pid}/maps")
    chat = InstalledChat(machine)
    assert "Before the upgrade" in chat.last_messages()
    chat.exchange("After the upgrade")


def test_the_old_release_can_read_the_upgrades_backup(machine):
    old = machine.run("cat old-release")
    machine.run(f"{old}/bin/zmqchat verify /var/backups/zmqchat/*before-upgrade.backup")


def test_the_node_can_use_a_forwarder(machine):
    forwarder = '{name: f1, xsub: "tcp://127.0.0.1:5559", xpub: "tcp://127.0.0.1:5560"}'
    machine.run(f"""
        systemctl stop zmqchat@n1
        echo 'forwarders: [{forwarder}]' >>/etc/zmqchat/nodes.yaml
        echo 'mesh: {{topology: forwarder}}' >>/etc/zmqchat/nodes.yaml
        systemctl start zmqchat-forwarder@f1
        systemctl start zmqchat@n1""")
    InstalledChat(machine).exchange("Through the forwarder")
    connections = machine.run("ss --no-header --tcp state established sport = :5560")
    assert connections
    assert machine.run("systemctl show --value --property NRestarts zmqchat-forwarder@f1") == "0"


def test_a_release_whose_node_does_not_start_is_rolled_back(machine):
    working, broken = machine.run("realpath /opt/zmqchat"), "/opt/zmqchat-broken"
    program = f'#!/bin/sh\n[ $1 != node ] && exec {broken}/bin/python -m zmqchat "$@"'
    machine.run(f"""
        cp --archive --link {working} {broken}
        echo '{program}' >broken.sh
        install broken.sh {broken}/bin/zmqchat""")
    status, output = machine.attempt(f"{broken}/bin/zmqchat server upgrade --yes --skip-backup")
    assert status != 0
    assert "the upgrade was undone" in output
    assert machine.run("realpath /opt/zmqchat") == working
    InstalledChat(machine).send("After the rollback")
