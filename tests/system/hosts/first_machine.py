"""Loses the first machine of docs/operators/several-machines.md, and replaces it by the page."""

import json

import pytest

from tests.support.processes import PATIENCE_S
from tests.system.hosts import guide
from tests.system.hosts.network import Host, Lan, shell
from zmqchat.client import reconnecting

TARGET = "/mnt/chat"


def main():
    lan = Lan("10.0.0")
    shell("mount -t tmpfs -o mode=755 none /mnt")  # the off-site disk, which all hosts see
    sections = guide.read_sections()
    first = Host(lan, "chat1", 1, guide.DOMAIN)
    others = [Host(lan, f"chat{number}", number) for number in (2, 3)]
    first.run(guide.SETUP)
    for heading in ("Prepare", "Switch", "Complete the backups"):
        guide.run_commands(first, sections[heading])
    for host in others:
        guide.run_commands(first, sections["Add a node"].replace("10.0.0.2", host.address))
    visitor = guide.ReturningVisitor()
    visitor.write("before the loss")
    first.run(f"zmqchat server backup offsite {TARGET}")
    settings = json.loads(first.run("cat /etc/zmqchat/backup.json"))
    key = {"RESTIC_PASSWORD": settings["recovery_key"]}
    first.destroy()

    new = Host(lan, "chat5", 5, guide.DOMAIN)
    new.run(guide.UNPACK)
    # The steps for a single server fail, and refer to the page.
    with pytest.raises(AssertionError, match=guide.REPLACEMENT) as failure:
        new.run(f"~/{guide.RELEASE}/scripts/install; zmqchat server recover --yes {TARGET}", key)
    assert "-wal" not in str(failure.value)
    new.run("rm -r /etc/zmqchat")

    output = guide.run_commands(new, sections[guide.REPLACEMENT], key)
    assert "zmqchat forget chat1" in output, output
    new.run("zmqchat forget chat1")
    new.wait_for_clean_status(["chat2", "chat3", "chat5"])
    visitor.write("through the new machine")
    visitor.write("on a survivor", f"http://{others[0].address}:8001")
    # Caddy can read its file, and the next replacement will find it in the backups.
    assert new.run("stat -c %a /etc/caddy/Caddyfile") == "644\n"
    assert "10.0.0.3:8001 10.0.0.2:8001 10.0.0.5:8001" in new.run("cat /etc/zmqchat/Caddyfile")
    assert new.run("zmqchat server backup list --offsite").count("verified") >= 2


if __name__ == "__main__":
    reconnecting.START_TIMEOUT_S = PATIENCE_S
    main()
