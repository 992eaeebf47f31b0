"""A server that was installed by the guide of release 0.3 is upgraded while it is stopped."""

import pytest

from tests.support import releases
from tests.system.server.installed_chat import INSTALL, SERIAL, UNPACK, URL, InstalledChat
from tests.system.server.machine import PATIENCE_S, start_machine
from zmqchat import __version__

pytestmark = [pytest.mark.large, pytest.mark.timeout(4 * PATIENCE_S)]

SECOND_URL = f"{URL}:8443"


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    source = tmp_path_factory.mktemp("source")
    releases.unpack(releases.V0_3, source, ".")
    with start_machine(tmp_path_factory.mktemp("old"), source) as machine:
        machine.run("bash -e /srv/supplies/guest/old-guide.sh")
        chat = InstalledChat(machine)
        chat.add_admin()
        chat.send("Before the upgrade")
        machine.run(UNPACK)
        machine.run("systemctl stop 'zmqchat@*'")
        machine.run(f"{INSTALL} --yes")
        machine.run("systemctl start zmqchat@n1 zmqchat@n2")
        yield machine


def test_both_nodes_run_the_new_release_with_the_old_data(machine):
    for unit in ("zmqchat@n1.service", "zmqchat@n2.service"):
        pid = machine.run(f"systemctl show --value --property MainPID {unit}")
        machine.run(f"grep -q /opt/zmqchat-{__version__}/ /proc/{pid}/maps")
        machine.run(f"systemd-analyze security --threshold 24 {unit} | tail -n 1")
    chat = InstalledChat(machine)
    assert "Before the upgrade" in chat.last_messages()
    chat.exchange("After the upgrade", SECOND_URL)


def test_the_old_release_can_read_the_upgrades_backup(machine):
    machine.run("/opt/zmqchat-0.2.0/bin/zmqchat verify /var/backups/zmqchat/*before-upgrade.backup")


def test_cron_and_certbot_still_work(machine):
    machine.run("/etc/cron.daily/zmqchat-backup")
    serial = machine.run(SERIAL)
    machine.run("certbot renew --force-renewal --no-random-sleep-on-renew")
    machine.wait_for(f"serial=$({SERIAL}); [[ $serial != {serial} ]]")


def test_the_nodes_can_use_a_forwarder(machine):
    forwarder = '{name: f1, xsub: "tcp://127.0.0.1:5559", xpub: "tcp://127.0.0.1:5560"}'
    machine.run(f"""
        systemctl stop zmqchat@n1 zmqchat@n2
        echo 'forwarders: [{forwarder}]' >>/etc/zmqchat/nodes.yaml
        echo 'mesh: {{topology: forwarder}}' >>/etc/zmqchat/nodes.yaml
        systemctl start zmqchat-forwarder@f1
        systemctl start zmqchat@n1 zmqchat@n2""")
    InstalledChat(machine).exchange("Through the forwarder", SECOND_URL)
    connections = machine.run("ss --no-header --tcp state established sport = :5560")
    assert len(connections.splitlines()) >= 2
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
