"""A server from the setup of release 0.4 is upgraded, rolled back, and switched to restic."""

import pytest

from tests.support import releases
from tests.system.server.installed_chat import INSTALL, SETUP, UNPACK, InstalledChat
from tests.system.server.machine import PATIENCE_S, start_machine

pytestmark = [pytest.mark.large, pytest.mark.timeout(4 * PATIENCE_S)]


@pytest.fixture
def machine(tmp_path_factory):
    source = tmp_path_factory.mktemp("source")
    releases.unpack(releases.V0_4, source, ".")
    with start_machine(tmp_path_factory.mktemp("0.4"), source) as machine:
        machine.run(f"cp -r /srv/supplies/old .; bash old/scripts/install; {SETUP}; {UNPACK}")
        yield machine


def test_both_releases_work_after_root_has_taken_the_configuration(machine):
    chat, old = InstalledChat(machine), machine.run("realpath /opt/zmqchat")
    chat.add_admin()
    chat.send("Before the upgrade")
    status, output = machine.attempt(f"{INSTALL} --yes")
    assert status != 0
    assert "nodes of a release before" in output
    machine.run("systemctl stop 'zmqchat@*'")
    machine.run(f"{INSTALL} --yes")
    machine.run("systemctl start zmqchat@n1")
    assert machine.run("find /etc/zmqchat ! -user root") == ""
    machine.run(f"{old}/bin/zmqchat verify /var/backups/zmqchat/*before-upgrade.backup")
    for release in (old, machine.run("realpath /opt/zmqchat")):
        machine.run(f"""
            ln -sfn {release} /opt/zmqchat
            rm /var/backups/zmqchat/*.backup
            systemctl restart zmqchat@n1
            systemctl restart zmqchat-backup
            ls /var/backups/zmqchat/*.backup""")
        assert "Before the upgrade" in chat.last_messages()
    machine.run("""
        zmqchat server backup switch --yes
        systemctl restart zmqchat-backup
        ls /var/backups/zmqchat/restic/snapshots/*""")
