"""Real nodes obtain their certificates from Pebble."""

import contextlib
import http.client
import json
import socket
import ssl

import pytest

from tests.support.ports import free_ports
from tests.support.processes import ZMQCHAT, Process, wait_until
from tests.web.certificates.pebble import run_pebble
from zmqchat import config
from zmqchat.web.certificates.folder import CertificateFolder
from zmqchat.web.certificates.keys import make_placeholder

pytestmark = pytest.mark.cluster


class Machine:
    """A configuration with acme, its nodes and its commands."""

    def __init__(self, path, pebble, *, nodes=1, domain="localhost"):
        self.path, self.pebble, self.ports = path, pebble, free_ports(nodes)
        self.url = f"https://{domain}:{self.ports[0]}"
        self.configure(pebble.challenge_port)

    def configure(self, challenge_port):
        settings = {
            "url": self.url,
            "nodes": [
                {"name": f"n{number}", "http": f"127.0.0.1:{port}"}
                for number, port in enumerate(self.ports, 1)
            ],
            "tls": {"ca": self.pebble.ca_file},
            "acme": {
                "enabled": True,
                "email": "owner@example.com",
                "directory": self.pebble.directory,
                "http": f"127.0.0.1:{challenge_port}",
            },
        }
        (self.path / "nodes.yaml").write_text(json.dumps(settings))
        self.folder = CertificateFolder.from_config(config.load(self.path / "nodes.yaml"))

    @contextlib.contextmanager
    def node(self, name="n1"):
        argv = (*ZMQCHAT, "node", "--name", name)
        with Process(self.path / f"{name}.log", argv, cwd=self.path) as process:
            process.expect(f"{name} ready: .*")
            yield process
        assert "Traceback" not in process.output

    def run(self, command):
        with Process(self.path / "command.log", (*ZMQCHAT, *command.split()), cwd=self.path) as one:
            return one.wait(), one.output

    def served(self, index=0):
        """Return the serial number of a node's certificate, if a browser accepts it."""
        with (
            contextlib.suppress(ssl.SSLCertVerificationError),
            socket.create_connection(("127.0.0.1", self.ports[index])) as plain,
            self.pebble.browser.wrap_socket(plain, server_hostname=self.folder.domain) as secure,
        ):
            return secure.getpeercert()["serialNumber"]
        return None

    def wait(self, condition, what):
        return wait_until(condition, what, state=(self.path / "n1.log").read_text, every_s=0.2)


@pytest.fixture
def pebble(tmp_path):
    with run_pebble(tmp_path / "pebble") as running:
        yield running


def get(port, path, headers=None):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
        connection.request("GET", path, headers={"Host": "other.example", **(headers or {})})
        with connection.getresponse() as response:
            return response.status, response.getheader("Location")


def test_two_nodes_share_one_certificate_for_an_international_domain(tmp_path, pebble):
    machine = Machine(tmp_path, pebble, nodes=2, domain="bücher.localhost")
    with machine.node(), machine.node("n2"):
        first = machine.wait(machine.served, "a certificate")
        machine.wait(lambda: machine.served(1) == first, "the same on n2")
        assert pebble.count_orders() == 1
        url = f"https://xn--bcher-kva.localhost:{machine.ports[0]}"
        assert get(pebble.challenge_port, "/desk?a=%20") == (308, f"{url}/desk?a=%20")
        assert get(pebble.challenge_port, "/.well-known/acme-challenge/other") == (404, None)
        assert get(pebble.challenge_port, "/", {"Content-Length": "999999999"}) == (413, None)
        assert machine.run("certificate renew")[0] == 0
        assert {machine.served(0), machine.served(1)} - {first, None}
    with machine.node():
        assert machine.served() not in (first, None)
    assert pebble.count_orders() == 2
    assert {file.stat().st_mode & 0o777 for file in machine.folder.path.iterdir()} == {0o600}


def test_a_failure_is_reported_until_its_cause_is_removed(tmp_path, pebble):
    machine = Machine(tmp_path, pebble)
    machine.configure(*free_ports(1))
    cause = "cannot validate localhost; check its DNS records and port 80"
    with machine.node() as node:
        node.expect(f".*will retry on .*{cause}.*")
        code, output = machine.run("certificate show --json")
        assert code == 1
        assert json.loads(output)["error"].startswith(cause)
        assert machine.served() is None
        machine.wait(lambda: cause in machine.run("status --json")[1], "the health record")
        findings = machine.run("doctor")[1]
        assert "no certificate yet" in findings
        assert "SIGHUP" not in findings
    machine.configure(pebble.challenge_port)
    with machine.node():
        machine.wait(machine.served, "a certificate")
        machine.wait(lambda: cause not in machine.run("status --json")[1], "the recovery")
        assert machine.run("certificate show")[0] == 0


@pytest.mark.large
def test_an_expired_certificate_is_replaced_and_then_renewed_in_time(tmp_path):
    with run_pebble(tmp_path / "pebble", lifetime_s=30) as pebble:
        machine = Machine(tmp_path, pebble)
        machine.folder.create()
        machine.folder.write_issued(b"", make_placeholder().decode())
        assert "expired on" in machine.run("certificate show")[1]
        with machine.node():
            first = machine.wait(machine.served, "a certificate")
            machine.wait(lambda: machine.served() not in (first, None), "its renewal")


def test_a_taken_port_and_a_missing_node_are_named(tmp_path, pebble):
    machine = Machine(tmp_path, pebble)
    with socket.create_server(("127.0.0.1", pebble.challenge_port)):
        code, output = machine.run("node")
    assert code == 1
    assert "(acme.http): Address already in use" in output
    code, output = machine.run("certificate renew")
    assert code == 1
    assert "no running node" in output
