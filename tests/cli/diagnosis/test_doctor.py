"""`zmqchat doctor` and `bundle`, on a cluster with faults."""

import asyncio
import json
import socket
import subprocess
import tarfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.cli.diagnosis.bundles import HOOK, content
from tests.cli.runner import Run
from tests.support.certificates import make_authority
from tests.support.client import V1Client
from tests.support.cluster_processes import ClusterProcesses
from tests.support.commands import run_command
from tests.support.freezing import freeze
from tests.support.processes import ZMQCHAT
from zmqchat.config import new_key
from zmqchat.protocol.client_events import Key
from zmqchat.web.server.tls import parse_validity

TEXT = "my number is 4711-0815"


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[ClusterProcesses]:
    """Two nodes, with every kind of secret."""
    keys = tmp_path / "mesh.keys"
    keys.write_text(new_key())
    for name in ("shop.secret", "hook.secret"):
        (tmp_path / name).write_text(f"{name} {new_key()}")
    for file in tmp_path.iterdir():
        file.chmod(0o600)
    (tmp_path / "cluster").mkdir()
    with (
        socket.create_server(("127.0.0.1", 0)) as webhook,
        ClusterProcesses(
            tmp_path / "cluster",
            keys_file=keys,
            auth={
                "mode": "open",
                "sites": [{"name": "shop", "secret_file": str(tmp_path / "shop.secret")}],
            },
            webhooks=[
                {
                    "url": f"http://127.0.0.1:{webhook.getsockname()[1]}{HOOK}",
                    "secret_file": str(tmp_path / "hook.secret"),
                    "internal": True,
                }
            ],
        ) as cluster,
    ):
        cluster.await_all_joined()
        cluster.database.chmod(0o600)
        yield cluster


def findings(run: Run, cluster: ClusterProcesses) -> tuple[int, dict[str, list[str]]]:
    """Return the exit code of `doctor`, and its findings by verdict, with their advice."""
    done = run("doctor", "--json", "--config", str(cluster.config_file))
    found: dict[str, list[str]] = {"fine": [], "doubtful": [], "wrong": [], "advice": []}
    for one in json.loads(done.out):
        found[one["verdict"]].append(f"{one['subject']}: {one['text']}")
        found["advice"].append(one["advice"])
        assert bool(one["advice"]) is (one["verdict"] != "fine")
    return done.code, found


@pytest.mark.long
def test_doctor_finds_problems(run: Run, cluster: ClusterProcesses, tmp_path: Path) -> None:
    """An exposed secret, a different key, a frozen node and a dead one."""
    code, found = findings(run, cluster)
    assert (code, found["wrong"]) == (0, [])
    assert "links: 2 of 2 links between nodes are up" in found["fine"]
    for url in cluster.urls:
        assert f"websocket: {url} accepts WebSockets" in found["fine"]
        assert f"body size: {url} forwards a letter of 1,048,576 bytes" in found["fine"]
    assert "clock: n1: matches the database's clock" in found["fine"]

    (tmp_path / "shop.secret").chmod(0o644)
    (tmp_path / "mesh.keys").write_text(new_key())
    freeze(cluster.processes["n1"])
    code, found = findings(run, cluster)
    assert code == 1
    open_file, silent = found["wrong"]
    assert open_file.startswith(f"secrets: {tmp_path}/shop.secret is accessible to all accounts")
    assert silent == "cluster: n1 is not responding: timed out after 2 s"
    assert any("nodes.yaml: `zmqchat node --name n1`" in one for one in found["advice"])
    other = "configuration: n2 is running with a different configuration: mesh"
    assert other in found["doubtful"]

    cluster.stop("n2")
    assert "cluster: n2 is not running" in findings(run, cluster)[1]["wrong"]


@pytest.mark.long
def test_doctor_queries_configured_nodes_without_database(
    run: Run, cluster: ClusterProcesses
) -> None:
    cluster.database.rename(cluster.folder / "gone")
    code, found = findings(run, cluster)
    assert code == 1
    assert any(line.startswith(f"database: {cluster.database}") for line in found["wrong"])


@pytest.mark.long
def test_bundle_omits_secrets_and_message_texts(cluster: ClusterProcesses, tmp_path: Path) -> None:
    asyncio.run(write(cluster))
    secrets = [TEXT, HOOK, *(file.read_text() for file in tmp_path.iterdir() if file.is_file())]
    log = tmp_path / "own.log"
    log.write_text(f"before {secrets[-1]} after http://127.0.0.1/sign-in#link=0nce")
    target = tmp_path / "bundle.tar.gz"
    logs = [f"--log={path}" for path in (log, *cluster.folder.glob("*.log"))]
    run_command(cluster, "bundle", str(target), *logs)
    assert target.stat().st_mode & 0o777 == 0o600
    with tarfile.open(target) as tar:
        packed = {one.name: content(tar, one) for one in tar}
    assert packed["zmqchat/logs/1-own.log"] == (
        "before (a secret) after http://127.0.0.1/sign-in#link=(a secret)"
    )
    assert "zmqchat_mesh_peers 1.0" in packed["zmqchat/metrics/n2.txt"]
    assert [node["name"] for node in json.loads(packed["zmqchat/status.json"])["nodes"]] == [
        "n1",
        "n2",
    ]
    assert {"zmqchat/doctor.json", "zmqchat/config.yaml"} < packed.keys()
    for name, text in packed.items():
        assert not [secret for secret in secrets if secret in text], name


def test_bundle_omits_secrets_with_invalid_config(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Errors may quote keys and webhook URLs."""
    key, hook = new_key(), f"https://hooks.example{HOOK}{'x' * 80}"
    monkeypatch.setenv("ZMQCHAT_DB_PASSWORD", "correct horse")
    file, log, target = (tmp_path / name for name in ("nodes.yaml", "n1.log", "bundle.tar.gz"))
    file.write_text(f"mesh: {{keys: '{key}'}}\nwebhooks: '{hook}'\n")
    log.write_text(f"key {key}, password correct horse, hook {hook} failed")
    argv = [*ZMQCHAT, "bundle", str(target), "--config", str(file), "--log", str(log)]
    subprocess.run(argv, check=True)
    with tarfile.open(target) as tar:
        packed = {one.name: content(tar, one) for one in tar}
    hidden = "(a secret)"
    assert (
        packed["zmqchat/logs/1-n1.log"] == f"key {hidden}, password {hidden}, hook {hidden} failed"
    )
    assert "webhooks: expected a list" in packed["zmqchat/doctor.json"]
    assert HOOK not in packed["zmqchat/doctor.json"]


async def write(cluster: ClusterProcesses) -> None:
    """Store a message."""
    client = await V1Client("ann").start(cluster.url_of["n1"])
    await client.say(TEXT, client_id="1")
    await client.wait_for(Key.ACK)
    await client.close()


def test_certificate_expiry_matches_openssl(tmp_path: Path) -> None:
    make_authority(tmp_path, "ca")
    asked = ["openssl", "x509", "-in", "ca.pem", "-noout", "-enddate", "-dateopt", "iso_8601"]
    told = subprocess.run(asked, cwd=tmp_path, capture_output=True, text=True, check=True).stdout
    validity = parse_validity((tmp_path / "ca.pem").read_text())
    assert validity is not None
    assert f"notAfter={validity.until:%Y-%m-%d %H:%M:%S}Z" == told.strip()
