"""The examples in docs/deploy agree with each other and with this version."""

import configparser
import json
import os
import re
import sys
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import yaml
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name
from packaging.version import Version

from tests.support.processes import ANY_PORT, ROOT, Process
from zmqchat import __version__, config
from zmqchat.features.installed import ROUTES
from zmqchat.web.server.http import STREAMED

DEPLOY = ROOT / "docs" / "deploy"
UNITS = ("zmqchat@.service", "zmqchat-forwarder@.service")

# Runs a program under the filter that systemd sets for RestrictAddressFamilies: socket() fails with
# EAFNOSUPPORT for any other family. The instructions are those of linux/filter.h.
SANDBOX = """
import ctypes, json, os, platform, socket, struct, sys
names, argv = json.loads(sys.argv[1])
number = {"x86_64": 41, "aarch64": 198}[platform.machine()]  # of the system call socket()
families = [getattr(socket, name) for name in names]
LOAD, EQUAL, RETURN, ALLOW, REFUSE = 0x20, 0x15, 0x06, 0x7FFF0000, 0x00050000 | 97
steps = [(LOAD, 0, 0, 0), (EQUAL, 0, len(families) + 2, number), (LOAD, 0, 0, 16)]
steps += [(EQUAL, len(families) - i, 0, family) for i, family in enumerate(families)]
steps += [(RETURN, 0, 0, REFUSE), (RETURN, 0, 0, ALLOW)]
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
program = ctypes.create_string_buffer(struct.pack("HxxxxxxP", len(steps), ctypes.addressof(code)))
prctl = ctypes.CDLL(None, use_errno=True).prctl
if prctl(38, 1, 0, 0, 0) or prctl(22, 2, program):  # NO_NEW_PRIVS, SECCOMP
    sys.exit(f"no filter: {os.strerror(ctypes.get_errno())}")
try:
    socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
except OSError as error:
    print("sandbox:", error.strerror, flush=True)
os.execv(argv[0], argv)
"""


def unit(name: str) -> configparser.ConfigParser:
    """Read a unit file."""
    parser = configparser.ConfigParser(interpolation=None)
    parser.optionxform = str  # type: ignore[assignment,method-assign]
    parser.read(ROOT / "zmqchat" / "cli" / "server" / "units" / name)
    return parser


@pytest.mark.cluster
@pytest.mark.skipif(sys.platform != "linux", reason="systemd runs on Linux")
@pytest.mark.parametrize("name", UNITS)
def test_units_allow_what_their_program_needs(name: str, tmp_path: Path) -> None:
    """Nodes and forwarders start with the address families that their unit allows."""
    if name == "zmqchat@.service":
        file = tmp_path / "nodes.yaml"
        file.write_text('nodes: [{name: n1, http: "127.0.0.1:0"}]')
        command = ["node", "--config", str(file)]
    else:
        command = ["forwarder", "--name", "f1", "--xsub", ANY_PORT, "--xpub", ANY_PORT]
    families = unit(name)["Service"]["RestrictAddressFamilies"].split()
    argv = [sys.executable, "-m", "zmqchat", *command, "--parent", str(os.getpid())]
    sandbox = [sys.executable, "-c", SANDBOX, json.dumps([families, argv])]
    with Process(tmp_path / "log", sandbox) as process:
        process.expect("sandbox: Address family not supported by protocol")
        process.expect(r"\w1 ready: .*")
        assert process.stop() == 0


@pytest.mark.parametrize("name", UNITS)
def test_systemd_never_gives_up(name: str) -> None:
    """A port may be taken for longer than the five starts that systemd allows by default."""
    assert unit(name)["Unit"]["StartLimitIntervalSec"] == "0"


def test_a_nodes_temporary_files_are_on_a_writable_disk() -> None:
    service = unit("zmqchat@.service")["Service"]
    assert (service["Environment"], service["PrivateTmp"]) == ("TMPDIR=/var/tmp", "yes")


def test_example_server_is_monitored() -> None:
    """Prometheus scrapes each node of server.yaml, by the name in its certificate."""
    nodes = config.load(DEPLOY / "server.yaml", {}).nodes
    (job,) = yaml.safe_load((DEPLOY / "prometheus.yaml").read_text())["scrape_configs"]
    (scraped,) = job["static_configs"]
    assert scraped["targets"] == [f"127.0.0.1:{node.http_address.port}" for node in nodes]
    assert {urlsplit(node.url).hostname for node in nodes} == {job["tls_config"]["server_name"]}


def test_nginx_accepts_every_body_that_a_node_accepts() -> None:
    """The routes that stream their bodies have a location without a limit."""
    text = (DEPLOY / "nginx.conf").read_text()
    (default_mib,) = re.findall(r"client_max_body_size +(\d+)m;", text)
    sizes = {operation.max_body for operation in ROUTES.operations} - {STREAMED}
    assert int(default_mib) * 2**20 > max(sizes)
    (unlimited,) = re.findall(r"location ~ (\S+) {[^}]*client_max_body_size 0;", text)
    streamed = [operation.path for operation in ROUTES.operations if operation.max_body == STREAMED]
    assert streamed
    assert [path for path in streamed if not re.match(unlimited, path)] == []


def test_guide_installs_the_current_version() -> None:
    release = Version(__version__).base_version
    assert (
        f"/opt/zmqchat-{release}/bin/pip install"
        in (ROOT / "docs/operators/manual-install.md").read_text()
    )


def test_every_package_has_a_tested_version() -> None:
    """constraints.txt pins every dependency to a version that setup.cfg allows."""
    lines = Path(ROOT / "constraints.txt").read_text().splitlines()
    pinned = (line.split("==") for line in lines if not line.startswith("#"))
    tested = {canonicalize_name(name): version for name, version in pinned}
    setup = configparser.ConfigParser(interpolation=None)
    setup.read(ROOT / "setup.cfg")
    listed = setup["options"]["install_requires"] + setup["options.extras_require"]["mysql"]
    for line in filter(None, listed.split("\n")):
        if not line.startswith("#"):
            wanted = Requirement(line)
            assert tested[canonicalize_name(wanted.name)] in wanted.specifier, line
