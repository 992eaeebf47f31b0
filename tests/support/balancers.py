"""Three nodes behind Caddy, nginx or HAProxy, configured as the manual says.

Only names, ports and certificates are replaced. Global settings confine each program to its folder
and to the loopback interface.
"""

import getpass
import re
import shutil
import ssl
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from tests.support.certificates import make_authority
from tests.support.cluster_processes import ClusterProcesses, Config
from tests.support.database_clusters import HOST, is_listening
from tests.support.linux import require_linux
from tests.support.ports import free_ports
from tests.support.processes import ROOT, Process, wait_until

BALANCERS = ("caddy", "nginx", "haproxy")
DEPLOY = ROOT / "docs/deploy"
GUIDE = ROOT / "docs/operators/load-balancer.md"

# Without automatic HTTPS and stapling, Caddy contacts no certificate authority.
CADDY_GLOBALS = """{
    auto_https off
    ocsp_stapling off
    admin off
    grace_period 1s
}
"""
NGINX_GLOBALS = """
daemon off;
user {user};
pid nginx.pid;
error_log stderr;
worker_rlimit_nofile 8192;
events {{ worker_connections 8192; }}
http {{
    access_log off;
    client_body_temp_path temp;
    proxy_temp_path temp;
    fastcgi_temp_path temp;
    scgi_temp_path temp;
    uwsgi_temp_path temp;
    include {site};
}}
"""


def find_program(name: str) -> str | None:
    return shutil.which(name) or shutil.which(f"/usr/sbin/{name}")


def require_program(name: str) -> str:
    require_linux()
    return find_program(name) or pytest.skip(f"{name} is missing")


class BalancedCluster(ClusterProcesses):
    """A cluster with accounts, whose public address is `url`; `urls` lead directly to the nodes."""

    def __init__(self, folder: Path, program: str, host: str = "localhost", **options: Any) -> None:
        self.port, self._http_port, *ports = free_ports(5)
        self.url = f"https://{host}:{self.port}"
        self._host = host
        super().__init__(
            folder,
            nodes=len(ports),
            own_config=self._with_fixed_ports,
            url=self.url,
            auth=options.pop("auth", {"mode": "accounts"}),
            trusted_proxies=[HOST],
            **{"operators": [HOST]} | options,  # the start waits for each node's metrics
        )
        self._program = program
        self._addresses = {f"n{i}": f"{HOST}:{port}" for i, port in enumerate(ports, 1)}
        make_authority(folder, "chat")
        self._certificate, self._key = folder / "chat.pem", folder / "chat.key"
        self.tls = ssl.create_default_context(cafile=self._certificate)

    def held(self) -> Iterator[None]:
        configure = {"caddy": self._caddy, "nginx": self._nginx, "haproxy": self._haproxy}
        argv = (self._program, *configure[Path(self._program).name]())
        env = dict.fromkeys(("HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME"), str(self.folder))
        with (
            contextmanager(super().held)(),
            Process(self.folder / "balancer.log", argv, env=env) as balancer,
        ):
            wait_until(lambda: is_listening(self.port), argv[0], state=lambda: balancer.output_tail)
            yield

    def _with_fixed_ports(self, _name: str, config: Config) -> Config:
        nodes = [{"name": name, "http": address} for name, address in self._addresses.items()]
        return {**config, "nodes": nodes}

    def _await_ready(self, name: str) -> None:
        super()._await_ready(name)
        self.url_of[name] = f"http://{self._addresses[name]}"

    def _caddy(self) -> Sequence[str]:
        site = f"{self.url}}} {{\nbind {HOST}\ntls {self._certificate} {self._key}"
        text = CADDY_GLOBALS + (DEPLOY / "Caddyfile").read_text()
        file = self._write_site(text, {"chat.example.com} {": site})
        return "run", "--adapter", "caddyfile", "--config", file

    def _nginx(self) -> Sequence[str]:
        replacements = {
            "chat.example.com": self._host,
            "listen 80": f"listen {HOST}:{self._http_port}",
            "listen 443": f"listen {HOST}:{self.port}",
            "listen [::]": "# listen [::]",  # the machine may have no IPv6
            "/etc/ssl/chat.pem": str(self._certificate),
            "/etc/ssl/private/chat.key": str(self._key),
        }
        site = self._write_site((DEPLOY / "nginx.conf").read_text(), replacements)
        file = self.folder / "nginx.conf"
        file.write_text(NGINX_GLOBALS.format(user=getpass.getuser(), site=site))
        return "-p", str(self.folder), "-c", str(file)

    def _haproxy(self) -> Sequence[str]:
        both = self.folder / "both.pem"
        both.write_text(self._certificate.read_text() + self._key.read_text())
        (text,) = re.findall(r"^listen zmqchat\n[^`]+", GUIDE.read_text(), re.MULTILINE)
        replacements = {":443": f"{HOST}:{self.port}", "/etc/ssl/private/chat.pem": str(both)}
        return "-db", "-n", "4096", "-f", self._write_site(text, replacements)

    def _write_site(self, text: str, replacements: dict[str, str]) -> str:
        nodes = {f"{HOST}:{port}": new for port, new in enumerate(self._addresses.values(), 8001)}
        for old, new in (nodes | replacements).items():
            assert old in text, old
            text = text.replace(old, new)
        file = self.folder / "site.conf"
        file.write_text(text)
        return str(file)
