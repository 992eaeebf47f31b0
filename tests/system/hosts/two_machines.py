"""Follows docs/operators/two-machines.md as printed, and makes its two usual mistakes."""

import re
import shlex
import sys

from tests.support.processes import PATIENCE_S, ROOT, wait_until
from tests.system.hosts.guide import ReturningVisitor
from tests.system.hosts.network import Host, Lan
from zmqchat.client import reconnecting

PAGE = (ROOT / "docs/operators/two-machines.md").read_text().replace("/path/to/checkout", str(ROOT))


def quote(text):
    assert f"`{text}`" in PAGE
    return text


def save(config, *hosts):
    for host in hosts:
        host.run(f"printf %s {shlex.quote(config)} > /opt/chat/nodes.yaml")


def wait_for_status(host, *wanted):
    """Wait until the status has exactly these problems, and return it."""
    output = ""

    def matches():
        nonlocal output
        output = host.run("cd /opt/chat; zmqchat status || true")
        found = [line for line in re.findall(r"(?m)^! (.*)", output) if " is slow: " not in line]
        return len(found) == len(wanted) and all(map(re.fullmatch, wanted, found, strict=False))

    wait_until(matches, str(wanted), state=lambda: output, within_s=3 * PATIENCE_S)
    if wanted:
        doctor = host.run("cd /opt/chat; zmqchat doctor || true")
        assert len(re.findall(r"(?m)^(error|warning +configuration)", doctor)) == 1, doctor
    return output


def main():
    lan = Lan("10.0.0")
    hosts = first, second = Host(lan, "chat1", 1), Host(lan, "chat2", 2)
    database, copy, *starts, check, start_forwarder = re.findall(
        r"```sh\n(.*?)```", PAGE, re.DOTALL
    )
    config, forwarders = re.findall(r"```yaml\n(.*?)```", PAGE, re.DOTALL)
    nodes = []

    def restart_with(text):
        for node in nodes:
            assert node.stop() == 0
        save(text, *hosts)
        nodes.clear()
        for host, command, name in zip(hosts, starts, ("n1", "n2"), strict=True):
            nodes.append(host.start(shlex.split(command), {}))
            nodes[-1].expect(f"{quote(f'{name} ready')}.*", 3 * PATIENCE_S)

    first.run(database)
    save(config, first)
    output = first.run(f"cd /opt/chat; exec 2>&1; {copy}")
    assert quote("OK") in output
    assert "warning" not in output, output
    restart_with(config)
    nodes[0].expect(f".* {quote('n2 joined the cluster')}")
    wait_for_status(second)
    links = second.run(f"cd /opt/chat; {check.replace('status', 'status || true')}")
    assert "http://10.0.0.1:8001/sign-in#link=" in links
    visitor = ReturningVisitor()
    visitor.write("on the second machine", quote("http://10.0.0.2:8001"))
    visitor.write("on the first machine", "http://10.0.0.1:8001")

    restart_with(re.sub(r"database: .*", "", config))
    assert "its own SQLite file" in nodes[0].output
    wait_for_status(first, r"n2 is running at http://10\.0\.0\.2:8001, but with another database")

    restart_with(re.sub(r', mesh: ".*"', "", config))
    assert "cannot reach n1, n2 at a loopback address" in nodes[0].output
    wait_for_status(first, r"n1 is not receiving .* n2 announces tcp://127\.0\.0\.1:\d+.*")

    forwarder = second.start(shlex.split(start_forwarder), {})
    forwarder.expect("forwarder ready.*")
    config = config.replace(quote("mesh: {keys_file: mesh.keys}"), forwarders)
    restart_with(config)
    forwarder.expect(f".* {quote('10.0.0.1 is connected')}, with 1 node")
    # A peer that leaves before it was logged counts as a port check.
    forwarder.expect(r".* 10\.0\.0\.2 is connected, with 1 node")
    wait_for_status(first)

    first.run(f"cd /opt/chat; {quote('zmqchat drain n2')}")
    forwarder.expect(r".* 10\.0\.0\.2 has left")
    save(re.sub(r".*name: n2.*\n", "", config), first)
    assert "of n1 has changed since the start: nodes" in wait_for_status(first)
    visitor.write("on the remaining node", "http://10.0.0.1:8001")
    sys.stdout.write(forwarder.output)


if __name__ == "__main__":
    reconnecting.START_TIMEOUT_S = PATIENCE_S
    main()
