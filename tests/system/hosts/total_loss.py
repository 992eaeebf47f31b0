"""Three equal machines make their backups, are all lost, and are recovered by the manual.

The optional argument is the size of the files in MB. With it, the database has its real limits,
so the files must exceed 2 GiB: a smaller restore is one transaction, and is never half done.
"""

import asyncio
import contextlib
import hashlib
import json
import os
import re
import shutil
import signal
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tests.support.database_clusters import MAX_TRANSACTION_BYTES
from tests.support.processes import PATIENCE_S, unverified_tls, wait_until
from tests.system.hosts.guide import SETUP, UNPACK, read_sections
from tests.system.hosts.network import SCENARIO_S, Lan, shell
from tests.system.hosts.three_machines import OFFSITE, PAGE, ThreeMachines, query, report
from zmqchat.client import Client, Visitor, reconnecting
from zmqchat.store.messages.files import CHUNK_BYTES

FILE_BYTES = 2_000_000
MAX_MEMORY_MB = 250
LIMITS = {
    "files_per_min": 10_000,
    "files_per_address_per_min": 10_000,
    "file_bytes_per_conversation": 10**11,
}
MARIADB_DEFAULTS = "[mysqld]\nwsrep_max_ws_size=2147483647\ninnodb_log_file_size=96M"
LARGE_FOLDERS = ("/run/mysql-data", "/run/mysql-tmp", "/var/backups")
RECOVER = "zmqchat server recover --yes --keep-config"


@contextlib.contextmanager
def timing(step, size):
    start = time.monotonic()
    yield
    seconds = time.monotonic() - start
    load = os.getloadavg()[0]
    report(f"{step}: {seconds:.1f} s, {size / 1e6 / seconds:.1f} MB/s, at a load of {load:.1f}")


def run_in_little_memory(host, command, env=None):
    peak_mb = 0
    process = host.start(command.split(), env)

    def has_ended():
        nonlocal peak_mb
        if found := re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text()):
            peak_mb = int(found[1]) * 1024 / 1e6
        return process.returncode is not None

    wait_until(has_ended, command, state=lambda: process.output, within_s=SCENARIO_S, every_s=0.1)
    assert process.returncode == 0, process.output
    report(f"{command}: peak memory {peak_mb:.0f} MB, without restic")
    assert 0 < peak_mb < MAX_MEMORY_MB


class FileSender:
    """A customer who remembers the hash of each file."""

    def __init__(self, host):
        self._hashes = {}
        self._tls = unverified_tls()
        asyncio.run(self._sign_in(f"https://{host.address}:8001"))

    async def _sign_in(self, url):
        async with Client.connect(url, Visitor("Ann"), timeout=PATIENCE_S, tls=self._tls) as client:
            await client.send("my files")
            self._files = f"files/{client.welcome.user}"
            self._token = client.token

    def _request(self, host, path, body=None, kind="application/json"):
        headers = {"Authorization": f"Bearer {self._token}", "Content-Type": kind}
        request = urllib.request.Request(f"https://{host.address}:8001/api/{path}", body, headers)
        with urllib.request.urlopen(request, timeout=PATIENCE_S, context=self._tls) as response:
            return response.read()

    def send(self, host):
        content = b"%PDF-1.7\n" + os.urandom(FILE_BYTES)
        response = self._request(host, f"{self._files}?name=a.pdf", content, "application/pdf")
        file = json.loads(response)["data"]["id"]
        self._request(host, "messages", json.dumps({"msg": "", "file": file}).encode())
        self._hashes[file] = hashlib.sha256(content).digest()

    def check(self, hosts):
        for number, (file, expected) in enumerate(self._hashes.items()):
            content = self._request(hosts[number % len(hosts)], f"{self._files}/{file}")
            assert hashlib.sha256(content).digest() == expected, file


class MachinesWithDisks(ThreeMachines):
    """A host's folders are in memory otherwise."""

    def __init__(self, lan, has_real_limits):
        self._has_real_limits = has_real_limits
        super().__init__(lan)

    def new_host(self, number, alias=""):
        host = super().new_host(number, alias)
        for folder in LARGE_FOLDERS:
            disk = f"$TEST_FOLDER/disks/{number}{folder}"
            host.run(f"mkdir -p {disk} {folder}; mount --bind {disk} {folder}")
        if self._has_real_limits:
            host.run(f"echo '{MARIADB_DEFAULTS}' > /etc/mysql/mariadb.conf.d/85-defaults.cnf")
        return host

    def set_up_for_files(self):
        first = self.hosts[1]
        first.run(SETUP)
        first.run(f"zmqchat server backup offsite {OFFSITE}")
        self.follow("Prepare", first)
        first.run(f"echo 'limits: {json.dumps(LIMITS)}' >> /etc/zmqchat/cluster.yaml")
        self.follow("Create the database", first)
        self.follow("Switch", first)
        # Stands in for the load balancer: a client connects to the public address.
        first.start(("socat", "TCP-LISTEN:443,fork,reuseaddr", f"TCP:{first.address}:8001"), {})
        self.add(2)
        self.add(3)
        self.wait_until_complete()

    def lose_all(self):
        super().lose_all()
        shutil.rmtree("disks")


def upload(customer, hosts, count):
    single = count // 10
    with timing(f"upload {single} files, one at a time", single * FILE_BYTES):
        for _ in range(single):
            customer.send(hosts[0])
    rest = [hosts[number % len(hosts)] for number in range(single, count)]
    with (
        timing(f"upload {len(rest)} files, to all nodes at once", len(rest) * FILE_BYTES),
        ThreadPoolExecutor(len(hosts)) as pool,
    ):
        list(pool.map(customer.send, rest))


def make_backups(hosts, size):
    """Two of them overlap, as the timers allow."""

    def back_up(host):
        with timing(f"nightly backup of {host.name}", size):
            run_in_little_memory(host, "zmqchat server backup")

    back_up(hosts[0])
    with ThreadPoolExecutor() as pool:
        list(pool.map(back_up, hosts[1:]))


def kill_midway(host, process, size):
    def is_midway():
        assert process.returncode is None, process.output
        process.send(signal.SIGSTOP)  # it must not finish during a slow query
        count = host.run("mariadb -Nse 'SELECT COUNT(*) FROM zmqchat.file_chunk' || echo 0")
        if int(count) * CHUNK_BYTES >= size / 2:
            return True
        process.send(signal.SIGCONT)
        return False

    poll_s = 0.1 + size / 1e9
    wait_until(is_midway, "half", state=lambda: process.output, within_s=SCENARIO_S, every_s=poll_s)
    process.kill()


def recover(machines, key, size):
    env = {"RESTIC_PASSWORD": key}
    script = read_sections(PAGE)["Restore a backup"]
    before, after = re.sub(r"s3:\S+", OFFSITE, script).split(f"{RECOVER} $target\n")
    command = f"{RECOVER} {OFFSITE}"
    host = machines.hosts[2] = machines.new_host(2)
    with timing("recover the configuration", size):
        host.run(f"{UNPACK}{before}", env)
    machines.follow("Create the database", host)
    report(f"transactions are limited to {query(host, 'SELECT @@wsrep_max_ws_size')[0]} bytes")
    kill_midway(host, host.start(command.split(), env), size)
    report("killed the restore midway")
    for refused in ("zmqchat server join --yes", "zmqchat backup half.backup"):
        with pytest.raises(AssertionError, match="is half restored"):
            host.run(f"cd; {refused}")
    with timing("repeat the restore", size):
        run_in_little_memory(host, command, env)
    host.run(f"cd; {after}zmqchat confirm-restore")
    for number in (1, 3):
        with timing(f"add chat{number}, with its first backup", size):
            machines.add(number)
    machines.wait_until_complete()


def main(megabytes=""):
    wanted_bytes = int(megabytes) * 10**6 if megabytes else 4 * MAX_TRANSACTION_BYTES
    count = wanted_bytes // FILE_BYTES
    size = count * FILE_BYTES
    lan = Lan("10.0.0")
    shell("mkdir offsite; mount --bind offsite /mnt")
    machines = MachinesWithDisks(lan, has_real_limits=bool(megabytes))
    machines.set_up_for_files()
    hosts = list(machines.hosts.values())
    customer = FileSender(hosts[0])
    upload(customer, hosts, count)
    make_backups(hosts, size)
    key = machines.read_recovery_key()
    machines.lose_all()
    recover(machines, key, size)
    with timing(f"download {count} files, and compare their hashes", size):
        customer.check(list(machines.hosts.values()))
    machines.lose_all()


if __name__ == "__main__":
    reconnecting.START_TIMEOUT_S = PATIENCE_S
    main(*sys.argv[1:])
