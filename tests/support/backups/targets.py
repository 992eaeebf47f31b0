"""Garage as an S3 server, and OpenSSH as an SFTP server, both on the loopback address."""

import contextlib
import os
import secrets
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from tests.support.databases import die_with_parent_prefix
from tests.support.ports import free_ports
from tests.support.processes import CACHE, Process, wait_until

GARAGE = shutil.which("garage") or shutil.which(CACHE / "garage/bin/garage")
SSHD = shutil.which("sshd")
NSS_WRAPPER = next(Path("/usr/lib").glob("*/libnss_wrapper.so"), None)
_SFTP_ID = 64123  # of a user and a group that exist only for the server
_GARAGE_CONFIG = """
metadata_dir = "{folder}/meta"
data_dir = "{folder}/data"
db_engine = "sqlite"
compression_level = "none"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:{rpc_port}"
rpc_public_addr = "127.0.0.1:{rpc_port}"
rpc_secret = "{secret}"
[s3_api]
s3_region = "us-east-1"
root_domain = ".s3.test"
api_bind_addr = "127.0.0.1:{port}"
"""


@contextlib.contextmanager
def s3_bucket(folder: Path) -> Iterator[tuple[str, dict[str, str]]]:
    """Yield a target, and the variables with its credentials."""
    with s3_server(folder) as (_, target, credentials):
        yield target, credentials


@contextlib.contextmanager
def s3_server(folder: Path) -> Iterator[tuple[Process, str, dict[str, str]]]:
    (port, rpc_port), file = free_ports(2), folder / "garage.toml"
    key, secret = f"GK{secrets.token_hex(12)}", secrets.token_hex(32)
    folder.mkdir()
    file.write_text(
        _GARAGE_CONFIG.format(folder=folder, port=port, rpc_port=rpc_port, secret=secret)
    )
    garage = (GARAGE, "--config", str(file))

    def run(line: str, *, check: bool = True) -> str:
        argv = [*garage, *line.split()]
        return subprocess.run(argv, capture_output=True, text=True, check=check).stdout

    with Process(folder / "log", (*die_with_parent_prefix(), *garage, "server")) as server:
        server.expect(".*S3 API server listening.*")
        wait_until(
            lambda: f":{rpc_port}" in run("status", check=False),
            "Garage",
            state=lambda: server.output,
        )
        run(f"layout assign -z a -c 100G {run('node id -q')[:16]}")
        run("layout apply --version 1")
        run(f"key import --yes {key} {secret}")
        run("bucket create shop")
        run(f"bucket allow --read --write --key {key} shop")
        credentials = {"AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": secret}
        yield server, f"s3:http://127.0.0.1:{port}/shop/chat", credentials
        server.kill()


@contextlib.contextmanager
def sftp_server(folder: Path, host: str = "127.0.0.1") -> Iterator[str]:
    """Yield a target that accepts the keys in ``folder/authorized_keys``. Needs root.

    The server has its own list of users, and is unprivileged, so it needs no folder in /run.
    """
    (port,) = free_ports(1)
    subprocess.run(
        ["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / "key"], check=True
    )
    (folder / "authorized_keys").touch()
    (folder / "config").write_text(
        f"ListenAddress {host}:{port}\nHostKey {folder}/key\nPidFile none\nStrictModes no\n"
        f"AuthorizedKeysFile {folder}/authorized_keys\nAuthenticationMethods publickey\n"
        "Subsystem sftp internal-sftp\n"
    )
    (folder / "passwd").write_text(f"shop:*:{_SFTP_ID}:{_SFTP_ID}::{folder}:/bin/false\n")
    (folder / "group").write_text(f"shop:*:{_SFTP_ID}:\n")
    users = {f"NSS_WRAPPER_{name.upper()}": str(folder / name) for name in ("passwd", "group")}
    program = shutil.copy(SSHD, folder)
    for path in (folder, *folder.iterdir()):
        os.chown(path, _SFTP_ID, _SFTP_ID)
    drop = (f"--reuid={_SFTP_ID}", f"--regid={_SFTP_ID}", "--clear-groups")
    argv = ("setpriv", "--pdeathsig=KILL", *drop, program, "-D", "-e", "-f", f"{folder}/config")
    with Process(folder / "log", argv, env={"LD_PRELOAD": str(NSS_WRAPPER), **users}) as server:
        server.expect("Server listening.*")
        yield f"sftp://shop@{host}:{port}/chat"
