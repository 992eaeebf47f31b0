"""The operator's machine: a shell, the chat's domains, and a certificate authority."""

import json
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

from tests.support.processes import PATIENCE_S, Process, wait_until

DOMAIN = "chat.example.com"
LOCAL_DOMAIN = "chat.localhost"  # for which Caddy asks no authority
ADDRESS = "192.0.2.77"  # of the machine, for containers and visitors


def attempt(script):
    sys.stdout.write(f"$ {script}\n")
    done = subprocess.run(
        ("bash", "-ec", script), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    )
    sys.stdout.write(done.stdout)
    return done


def run(script):
    done = attempt(script)
    done.check_returncode()
    return done.stdout


def wait_for(script):
    wait_until(
        lambda: attempt(script).returncode == 0,
        script,
        state=lambda: run("docker ps --all"),
        within_s=3 * PATIENCE_S,
        every_s=2,
    )


@contextmanager
def domains():
    """Point the domains at this machine. Needs a mount namespace of its own."""
    Path("hosts").write_text(f"127.0.0.1 localhost\n{ADDRESS} {DOMAIN} {LOCAL_DOMAIN}\n")
    run(f"mount --bind hosts /etc/hosts; ip address replace {ADDRESS}/32 dev lo")
    try:
        yield
    finally:
        run(f"ip address delete {ADDRESS}/32 dev lo")


@contextmanager
def authority(deploy):
    """Run Pebble, and make compose.yaml in the folder ``deploy`` use it for Let's Encrypt."""
    address = f"{ADDRESS}:14000"
    run(f"""openssl req -x509 -newkey rsa:2048 -nodes -keyout pebble.key -out pebble.pem \\
        -subj /CN=pebble -addext subjectAltName=IP:{ADDRESS} 2>/dev/null""")
    files = {"certificate": "pebble.pem", "privateKey": "pebble.key"}
    settings = {"listenAddress": address, "httpPort": 80, **files}
    Path("pebble.json").write_text(json.dumps({"pebble": settings}))
    Path(deploy, "compose.override.yaml").write_text(f"""
        services:
          chat:
            volumes: ["{Path.cwd()}/pebble.pem:/pebble.pem:ro"]
            environment:
              ZMQCHAT_ACME_DIRECTORY: https://{address}/dir
              ZMQCHAT_TLS_CA: /pebble.pem
    """)
    env = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"}
    argv = ("pebble", "-config", "pebble.json")
    with Process(Path.cwd() / "pebble.log", argv, env=env) as pebble:
        pebble.expect(".*Listening on.*")
        yield
