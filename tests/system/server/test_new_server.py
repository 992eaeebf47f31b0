"""An empty server goes public in three commands. Each test leaves its chat running."""

import re

import pytest

from tests.support.processes import wait_until
from tests.system.server.installed_chat import (
    CURL,
    INSTALL,
    SERIAL,
    SETUP,
    UNPACK,
    URL,
    InstalledChat,
)
from tests.system.server.machine import PATIENCE_S, start_machine
from zmqchat.store.db.threads import NICE

pytestmark = [pytest.mark.large, pytest.mark.timeout(4 * PATIENCE_S)]

NODE_PID = "$(systemctl show --value --property MainPID zmqchat@n1)"
CHECKSUMS = "sha256sum /etc/zmqchat/{nodes.yaml,environment}"
MAIL = """From: {0}@example.org
To: support@example.com
Date: Mon, 5 Oct 2026 10:00:00 +0000
Message-ID: <{0}@example.org>
Subject: Order

A mail from {0}
"""


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    with start_machine(tmp_path_factory.mktemp("new")) as machine:
        machine.run(UNPACK)
        machine.run(INSTALL)
        machine.run(SETUP)
        InstalledChat(machine).add_admin()
        yield machine


@pytest.fixture
def chat(machine):
    return InstalledChat(machine)


def test_messages_pass_over_https(machine, chat):
    chat.exchange("Hello")
    redirected = f"{CURL} --location -o /dev/null -w '%{{url_effective}}' http://chat.example.com/"
    assert machine.run(redirected) == f"{URL}/"


def test_a_repeated_setup_keeps_edits_and_prints_a_link(machine, chat):
    machine.run("echo '# Edited.' >>/etc/zmqchat/nodes.yaml")
    before = machine.run(f"{CHECKSUMS}; {SERIAL}")
    (link,) = re.findall(rf"{URL}/\S*#link=(\S+)", machine.run(SETUP))
    assert machine.run(f"{CHECKSUMS}; {SERIAL}") == before
    chat.sign_in(link)


@pytest.mark.parametrize("unit", ["zmqchat@n1", "zmqchat-forwarder@f1", "zmqchat-backup"])
def test_units_are_hardened(machine, unit):
    machine.run(f"systemd-analyze security --threshold 24 {unit}.service | tail -n 1")


def test_a_node_can_lower_priorities_and_read_its_memory_use(machine):
    assert {"0", str(NICE)} <= set(machine.run(f"ps -L -o nice= {NODE_PID}").split())
    metrics = f"{CURL} --connect-to ::127.0.0.1: {URL}/metrics"
    machine.run(f"{metrics} | grep ^process_resident_memory_bytes")


def test_a_node_can_run_the_mail_parser(chat):
    chat.sign_in()
    mailbox = {"address": "support@example.com"}
    chat.post("/api/settings/mailbox/support", {"changes": mailbox})
    token = chat.post("/api/mailboxes/support/token", {})["token"]
    headers = ("-H", f"Authorization: Bearer {token}", "-H", "Content-Type: message/rfc822")
    chat.request("/api/mailboxes/support/mail", *headers, "--data-binary", MAIL.format("ben"))
    assert any("A mail from ben" in text for text in chat.last_messages())


def test_a_node_can_run_an_import(chat):
    def run():
        return chat.request("/api/import")["run"]

    def has_result():
        # An emulated process can need longer to start than its lease lasts. It then renews it.
        return run()["state"] not in ("running", "interrupted")

    chat.sign_in()
    mbox = "From eva@example.org Mon Oct  5 10:00:00 2026\n" + MAIL.format("eva")
    upload = chat.post("/api/import/uploads", {"name": "old.mbox", "size": len(mbox)})["id"]
    content = ("-H", "Content-Type: application/octet-stream", "--data-binary", mbox)
    chat.request(f"/api/import/uploads/{upload}", *content)
    request = {"source": "mbox", "uploads": [upload], "addresses": ["support@example.com"]}
    chat.post("/api/import", request)
    wait_until(has_result, "the import", state=run, within_s=PATIENCE_S, every_s=5)
    assert run()["state"] == "done"
    assert any("A mail from eva" in text for text in chat.last_messages())


def test_the_account_cannot_change_the_configuration_or_read_the_backups(machine):
    as_account = "setpriv --reuid zmqchat --regid zmqchat --init-groups"
    for path in ("", "nodes.yaml", "environment"):
        machine.run(f"{as_account} test -r /etc/zmqchat/{path} -a ! -w /etc/zmqchat/{path}")
    machine.run(f"{as_account} test ! -r /etc/zmqchat/backup.json -a ! -r /var/backups/zmqchat")


def test_the_timer_makes_a_backup(machine):
    machine.run("""
        systemctl stop zmqchat-backup.service
        touch before-timer
        date --set '25 hours'""")
    snapshots = "find /var/backups/zmqchat/restic/snapshots -type f -newer before-timer"
    machine.wait_for(f"{snapshots} | grep . || systemctl is-failed zmqchat-backup")
    machine.wait_for("[[ $(systemctl is-active zmqchat-backup) != activating ]]")
    machine.run("! systemctl is-failed zmqchat-backup")


def test_the_units_backup_is_restored(machine, chat):
    chat.send("Before the backup")
    machine.run("""
        systemctl restart zmqchat-backup
        systemctl stop zmqchat@n1
        rm /var/lib/zmqchat/zmqchat.db*
        zmqchat server backup extract /root/extracted.backup
        zmqchat restore --yes /root/extracted.backup
        zmqchat confirm-restore
        systemctl start zmqchat@n1""")
    assert "Before the backup" in chat.last_messages()


def test_an_emptied_server_is_recovered_from_its_offsite_target(machine, chat):
    target = "/home/offsite"  # the unit's sandbox hides /home by default
    machine.run(f"mkdir {target}; zmqchat server backup offsite {target}")
    chat.send("Before the disk died")
    before = machine.run(CHECKSUMS)
    machine.run(f"""
        systemctl restart zmqchat-backup
        key=$(zmqchat server backup key | sed -n 's/.*Recovery key: //p')
        zmqchat server remove --yes
        rm -r /etc/zmqchat /var/lib/zmqchat /var/backups/zmqchat /etc/systemd/system/zmqchat*
        userdel zmqchat
        RESTIC_PASSWORD=$key zmqchat server recover --yes {target}
        zmqchat confirm-restore
        systemctl restart zmqchat-backup""")
    assert machine.run(CHECKSUMS) == before
    assert "Before the disk died" in chat.last_messages()


def test_the_certificate_renews_itself(machine, chat):
    serial, pid = machine.run(SERIAL), machine.run(f"echo {NODE_PID}")
    machine.run("date --set '61 days'")
    machine.wait_for(f"serial=$({SERIAL}); [[ $serial != {serial} ]]")
    chat.wait_until_ready()
    assert machine.run(f"echo {NODE_PID}") == pid


def test_a_frozen_node_is_replaced(machine, chat):
    pid = machine.run(f"echo {NODE_PID}")
    machine.run(f"kill -STOP {pid}")
    machine.wait_for(f"[[ ! -e /proc/{pid} ]]")
    chat.wait_until_ready()
    chat.send("After freezing")


def test_the_chat_is_back_after_a_reboot(machine, chat):
    machine.run("hwclock --systohc")  # other tests advance the clock
    machine.reboot()
    chat.wait_until_ready()
    chat.send("After the reboot")
    machine.run("systemctl is-active zmqchat-backup.timer")


def test_removal_keeps_the_data(machine, chat):
    chat.send("Before the removal")
    before = machine.run(CHECKSUMS)
    machine.run("zmqchat server remove --yes")
    assert machine.run("find /etc/systemd/system -name 'zmqchat*' ! -name '*.d'") == ""
    machine.run("! pgrep --uid zmqchat")
    machine.run(SETUP)
    assert machine.run(CHECKSUMS) == before
    assert "Before the removal" in chat.last_messages()
