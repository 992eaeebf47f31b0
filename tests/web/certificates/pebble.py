"""Pebble, the test server of Let's Encrypt, with a DNS server that maps every name to loopback."""

import contextlib
import http.client
import json
import socket
import ssl
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from tests.support.balancers import require_program
from tests.support.certificates import make_certificates
from tests.support.ports import free_ports
from tests.support.processes import Process, wait_until


class Pebble(NamedTuple):
    """A running certificate authority."""

    directory: str
    ca_file: str  # verifies the directory
    browser: ssl.SSLContext  # verifies the issued certificates
    challenge_port: int
    process: Process

    def count_orders(self) -> int:
        return self.process.output.count("Added order")


@contextlib.contextmanager
def run_pebble(folder: Path, lifetime_s: int = 90 * 86_400) -> Iterator[Pebble]:
    """Run an authority that reuses every authorization, and rejects a quarter of the nonces."""
    program = Path(require_program("pebble")).resolve()
    folder.mkdir()
    make_certificates(folder)
    api, management, challenge, dns, dns_management = free_ports(5)
    settings = {
        "listenAddress": f"127.0.0.1:{api}",
        "managementListenAddress": f"127.0.0.1:{management}",
        "certificate": "server.pem",
        "privateKey": "server.key",
        "httpPort": challenge,
        "certificateValidityPeriod": lifetime_s,
    }
    (folder / "pebble.json").write_text(json.dumps({"pebble": settings}))
    dns_argv = [f"{program}-challtestsrv", "-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="]
    dns_argv += [f"-dns01=127.0.0.1:{dns}", f"-management=127.0.0.1:{dns_management}"]
    argv = [str(program), "-strict", "-config=pebble.json", f"-dnsserver=127.0.0.1:{dns}"]
    env = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "100", "PEBBLE_WFE_NONCEREJECT": "25"}
    with (
        Process(folder / "dns.log", dns_argv),
        Process(folder / "pebble.log", argv, env=env, cwd=folder) as process,
    ):
        ports = (api, management, dns)
        wait_until(lambda: all(map(_is_open, ports)), "Pebble", state=lambda: process.output)
        ca_file = str(folder / "ca.pem")
        browser = ssl.create_default_context(cadata=_fetch_root(management, ca_file))
        yield Pebble(f"https://localhost:{api}/dir", ca_file, browser, challenge, process)


def _is_open(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def _fetch_root(port: int, ca_file: str) -> str:
    context = ssl.create_default_context(cafile=ca_file)
    with contextlib.closing(http.client.HTTPSConnection("localhost", port, context=context)) as api:
        api.request("GET", "/roots/0")
        return api.getresponse().read().decode()
