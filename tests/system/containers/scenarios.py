"""Follows docs/operators/containers.md, with the commands of the page.

The argument names a scenario. The current folder has this source in new/, and the last release's
in old/.
"""

import os
import re
import sys
import textwrap
from contextlib import chdir, contextmanager
from pathlib import Path

import requests

from tests.support.processes import PATIENCE_S, ROOT
from tests.system.containers import machine
from tests.system.containers.machine import ADDRESS, DOMAIN, LOCAL_DOMAIN, attempt, run, wait_for
from tests.system.hosts.guide import ReturningVisitor
from zmqchat import __version__
from zmqchat.client import reconnecting


def read_commands(heading, source=ROOT):
    """Return the indented blocks below a heading that use docker."""
    page = Path(source, "docs/operators/containers.md").read_text()
    section = page.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    blocks = re.findall(r"\n\n((?:    .*\n)+)", section)
    return [textwrap.dedent(block) for block in blocks if "docker " in block]


def sign_in(output, url):
    body = {"link": re.findall(r"/sign-in#link=(\S+)", output)[-1]}
    wait_for(f"curl --silent --fail --insecure {url}/livez")  # the certificate may be pending
    options = {"headers": {"Origin": url}, "verify": False, "timeout": PATIENCE_S}
    requests.post(f"{url}/api/sign-in", json=body, **options).raise_for_status()


@contextmanager
def compose_project(source):
    with chdir(f"{source}/docs/deploy"):
        try:
            yield
        finally:
            attempt("docker compose logs --tail 5; docker compose down --volumes >/dev/null 2>&1")


def wait_for_daily_backup():
    wait_for("docker compose logs backup | grep 'complete and intact'")


def newest_daily_backup():
    return max(Path("backups/daily").glob("*.backup")).name


def use_encrypted_backups(visitor, url, adapt=lambda commands: commands):
    switch, restore = read_commands("Encrypted and off-site backups")
    assert "/backups/daily/restic: the backup is complete" in run(switch)
    run("docker compose exec backup ssh -V")
    run("flock backups/daily true")  # the service may be making its own first one
    visitor.write("after the snapshot", url)
    run(adapt(restore).replace(" restore ", " restore --yes "))
    visitor.texts.remove("after the snapshot")
    visitor.write("after the restore of a snapshot", url)


def for_cluster(commands):
    return commands.replace("stop chat", "stop n1 node").replace(" chat ", " n1 ")


def one_command():
    start, back_up, restore = read_commands("One command")
    _, run_container, _ = start.splitlines()
    visitor = ReturningVisitor()
    try:
        run("cd new\n" + start.replace(" --follow", ""))
        wait_for("docker logs chat 2>&1 | grep 'ready:'")
        sign_in(run("docker logs chat"), "http://localhost:8000")
        visitor.write("first", "http://localhost:8000")
        wait_for("docker exec chat zmqchat status")
        run(back_up)

        run("docker rm --force chat; docker volume rm data")
        run(restore)
        run(run_container.replace("8000:", "9000:"))
        wait_for("docker ps --quiet --filter name=chat --filter health=healthy | grep .")
        assert "#link=" not in run("docker logs chat")
        url = f"http://{ADDRESS}:9000"
        sign_in(run("docker exec chat zmqchat user link super_admin"), url)
        visitor.write("after a restore, on another port", url)

        stop = "docker stop chat; docker inspect --format '{{.State.ExitCode}}' chat"
        assert run(stop).split()[-1] == "0"
        assert run(f"docker start chat; {stop}").split()[-1] in ("0", "143")  # not killed
        refused = attempt("mkdir roots; docker run --rm -v $PWD/roots:/var/lib/zmqchat zmqchat")
        assert "uid 10001" in refused.stdout
        declared = run("docker inspect -f '{{.Config.Volumes}} {{.Config.ExposedPorts}}' zmqchat")
        assert re.search("/var/lib/zmqchat.*8000/tcp", declared)
    finally:
        attempt("docker rm --force chat; docker volume rm data")


def one_node():
    (start,) = read_commands("One node")
    back_up, restore = read_commands("Backups")
    visitor = ReturningVisitor()
    with machine.authority("new/docs/deploy"), compose_project("new"):
        sign_in(run(f"cd ../..\n{start}"), f"https://{DOMAIN}")
        assert "#link=" not in run("docker compose logs")
        wait_for_daily_backup()
        visitor.write("first")
        run(back_up)
        wait_for("docker compose exec chat zmqchat status")
        saved = newest_daily_backup()

        run("docker compose down --volumes; docker compose up --wait")
        wait_for("docker compose exec chat zmqchat status | grep confirm-new-db")
        assert attempt(back_up).returncode
        assert newest_daily_backup() == saved
        run(restore.replace("FILE", saved).replace(" restore ", " restore --yes "))
        visitor.write("after a restore")
        run("docker compose exec chat zmqchat confirm-restore")
        run(back_up)
        wait_for("docker compose exec chat zmqchat status")
        use_encrypted_backups(visitor, f"https://{DOMAIN}")


def cluster():
    preparation = read_commands("One node")[0].partition("docker ")[0]
    (start,) = read_commands("A cluster")
    back_up, restore = read_commands("Backups")
    restore = for_cluster(restore)
    url = f"https://{LOCAL_DOMAIN}"
    visitor = ReturningVisitor()
    run("cd new\n" + preparation.replace(DOMAIN, LOCAL_DOMAIN))
    with compose_project("new"):
        sign_in(run(start), url)
        wait_for_daily_backup()
        visitor.write("first", url)
        run(back_up)
        # On a busy machine, the nodes are reported as slow, so the exit code doesn't count.
        status = "docker compose exec n1 zmqchat status > status || true; cat status"
        wait_for(f"{status}; test $(grep -c ' up .* 2/2' status) = 3 && ! grep backup status")
        visitor.write("after the backup", url)
        run(restore.replace("FILE", newest_daily_backup()).replace(" restore ", " restore --yes "))
        visitor.texts.remove("after the backup")
        visitor.write("after a restore", url)
        use_encrypted_backups(visitor, url, for_cluster)


def upgrade():
    (start,) = read_commands("One node", "old")
    (update,) = read_commands("Upgrade")
    version = "docker compose exec chat zmqchat --version"
    visitor = ReturningVisitor()
    with machine.authority("old/docs/deploy"), compose_project("old"):
        sign_in(run(f"cd ../..\n{start}"), f"https://{DOMAIN}")
        assert __version__ not in run(version)
        visitor.write("with the last release")
        wait_for_daily_backup()
        run("cp compose.yaml earlier.yaml; cd ../..; rm -r zmqchat; cp -a ../new/. .")
        run(update)
        assert __version__ in run(version)
        visitor.write("after the upgrade")
        # The service makes none at its start, since today's backup exists.
        backup = run("docker compose exec backup zmqchat daily-backup --once")
        assert "complete and intact" in backup
        wait_for("docker compose exec chat zmqchat status")

        run("mv earlier.yaml compose.yaml; docker compose up --wait --remove-orphans")
        assert __version__ in run(version)
        visitor.write("with the last release's Compose file")


if __name__ == "__main__":
    reconnecting.START_TIMEOUT_S = PATIENCE_S
    os.umask(0o022)
    scenarios = {one.__name__: one for one in (one_command, one_node, cluster, upgrade)}
    with machine.domains():
        try:
            scenarios[sys.argv[1]]()
        finally:
            attempt("docker rmi --no-prune zmqchat")  # the layers stay in the build cache
