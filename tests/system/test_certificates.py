"""A cluster that serves HTTPS directly, and certificate reload on SIGHUP."""

import json
import shutil
import signal
import ssl
import urllib.request
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import yaml

from tests.support.certificates import make_authority
from tests.support.cluster_processes import ClusterProcesses
from tests.support.commands import run_command
from tests.support.processes import ZMQCHAT, Process, unverified_tls, wait_until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.skipif(shutil.which("openssl") is None, reason="needs openssl"),
]

OVERLOAD = {"busy", "commits", "deliveries"}  # problems that a slow machine causes
TLS = {"cert": "tls.pem", "key": "tls.key"}


def install(folder: Path, name: str) -> bytes:
    """Create and install a certificate for the cluster; return it as nodes present it."""
    make_authority(folder, name)
    for end in ("pem", "key"):
        shutil.copy(folder / f"{name}.{end}", folder / f"tls.{end}")
    return ssl.PEM_cert_to_DER_cert((folder / f"{name}.pem").read_text())


def shown_by(url: str) -> bytes:
    """The certificate that a node presents."""
    parts = urlsplit(url)
    pem = ssl.get_server_certificate((str(parts.hostname), int(parts.port or 0)))
    return ssl.PEM_cert_to_DER_cert(pem)


def test_a_cluster_over_https_renews_its_certificate(tmp_path: Path) -> None:
    """Nodes give clients https URLs, and load a new certificate on SIGHUP."""
    first = install(tmp_path, "first")
    with ClusterProcesses(tmp_path, tls=TLS) as cluster:
        assert all(url.startswith("https://127.0.0.1:") for url in cluster.urls)
        for url in cluster.urls:
            assert shown_by(url) == first
            path = f"{url}/chatMsg/getWebSocketAddress/u1"
            with urllib.request.urlopen(path, context=unverified_tls()) as answer:
                assert json.load(answer)["data"].startswith("wss://127.0.0.1:")
        second = install(tmp_path, "second")
        cluster.send("n1", signal.SIGHUP)
        wait_until(
            lambda: shown_by(cluster.urls[0]) == second,
            "the new certificate",
            state=lambda: cluster.log("n1"),
        )
        assert shown_by(cluster.urls[1]) == first
        (tmp_path / "tls.pem").write_text("nothing")
        cluster.send("n1", signal.SIGHUP)
        cluster.processes["n1"].expect(
            r".*ERROR .*cannot reload the certificate, keeping the current one: tls: .*"
        )
        assert shown_by(cluster.urls[0]) == second


def test_nodes_and_commands_trust_the_clusters_own_certificate(tmp_path: Path) -> None:
    """Even if self-signed: nodes fetch page files from each other, and commands query nodes."""
    install(tmp_path, "first")
    with ClusterProcesses(tmp_path, tls=TLS) as cluster:
        status = {}

        def all_respond() -> bool:
            """On a busy machine, a node may miss the command's short timeout."""
            status.update(json.loads(run_command(cluster, "status", "--json", check=False)))
            return {one["kind"] for one in status["troubles"]} <= OVERLOAD

        wait_until(all_respond, "both nodes to respond", state=lambda: status)
        assert len(status["nodes"]) == 2
        urllib.request.urlopen(f"{cluster.urls[0]}/", context=unverified_tls()).close()
        assert "cannot get page files" not in cluster.log("n1")


def test_up_announces_https_and_forwards_sighup(tmp_path: Path) -> None:
    first = install(tmp_path, "first")
    nodes = [{"name": "n1", "http": "127.0.0.1:0"}]
    (tmp_path / "nodes.yaml").write_text(
        yaml.safe_dump({"nodes": nodes, "tls": TLS, "auth": {"mode": "open"}})
    )
    with Process(tmp_path / "log", (*ZMQCHAT, "up"), cwd=tmp_path) as up:
        url = up.expect(r"up \| customer (https://\S+)/  desk \1/desk  \(n1\)")[1]
        assert shown_by(url) == first
        second = install(tmp_path, "second")
        up.send(signal.SIGHUP)
        wait_until(lambda: shown_by(url) == second, "a renewal", state=lambda: up.output_tail)
        assert up.stop() == 0


@pytest.mark.parametrize("spoiled", ["tls.pem", "tls.key"])
def test_unusable_certificate_stops_the_node(tmp_path: Path, spoiled: str) -> None:
    """It prints one line and exits with the code for an invalid configuration."""
    install(tmp_path, "first")
    (tmp_path / spoiled).unlink()
    nodes = [{"name": "n1", "http": "127.0.0.1:0"}]
    (tmp_path / "nodes.yaml").write_text(
        yaml.safe_dump({"nodes": nodes, "tls": TLS, "auth": {"mode": "open"}})
    )
    with Process(tmp_path / "log", (*ZMQCHAT, "node"), cwd=tmp_path) as node:
        assert node.wait() == 2
        (line,) = node.output.splitlines()
    key = spoiled.replace("pem", "cert")
    assert (
        line == f"zmqchat: {key}: {tmp_path}/{spoiled}: cannot be read: No such file or directory"
    )
    assert not (tmp_path / "zmqchat.db").exists()
