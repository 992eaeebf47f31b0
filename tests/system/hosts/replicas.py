"""Scales and breaks the cluster of compose.cluster.yaml while customers write through Caddy.

Arguments: the topology, the largest number of replicas, and the number of customers.
"""

import asyncio
import collections
import contextlib
import itertools
import random
import resource
import signal
import sys
import time

from tests.support.compose import COMMAND, DEPLOY, DOT_ENV, read_services
from tests.support.processes import PATIENCE_S, unverified_tls, wait_until
from tests.system.hosts.network import Host, Lan
from zmqchat.client import Client, Token, Visitor, reconnecting
from zmqchat.protocol.client_events import Message

DOMAIN = DOT_ENV["CHAT_DOMAIN"]
MESSAGES_PER_S = 50  # at most, of all customers together
WAIT_S = 3 * PATIENCE_S
NO_DATABASE = "ip neighbour replace {} lladdr 02:00:00:00:00:99 dev eth0"  # drops silently
SETTINGS = {
    "ZMQCHAT_DAILY_BACKUP_FOLDER": "",  # tests/system/containers runs the backups
    "ZMQCHAT_JOIN_FORGET_AFTER_S": "10",
    "ZMQCHAT_LIMITS_IDENTITIES_PER_ADDRESS_PER_MIN": "10000",  # all customers have one address
    "ZMQCHAT_LIMITS_HANDSHAKES_PER_ADDRESS_PER_S": "1000",
    "ZMQCHAT_LIMITS_REQUESTS_PER_ADDRESS_PER_S": "10000",
}


class Replicas:
    """Does what Compose would. No address is used twice."""

    def __init__(self, topology):
        services = read_services("compose.cluster.yaml")
        self._lan, self._numbers = Lan("172.30.0"), itertools.count(2)
        self.env = services["node"]["environment"] | SETTINGS | {"ZMQCHAT_MESH_TOPOLOGY": topology}
        self.hosts, self._processes = {}, {}
        self.database = self._new_host("mysql")
        options = " ".join(services["mysql"]["command"])
        self.database.run(f"""
            apt-get install mariadb-server
            printf '[mysqld]\\nbind_address=0.0.0.0\\n' > /etc/mysql/mariadb.conf.d/90-all.cnf
            MYSQLD_OPTS='{options}' systemctl restart mariadb
            mariadb -e "CREATE DATABASE zmqchat;
                GRANT ALL ON zmqchat.* TO zmqchat IDENTIFIED BY '{DOT_ENV["ZMQCHAT_DB_PASSWORD"]}'"
        """)
        if topology == "direct":
            del self.env["ZMQCHAT_FORWARDERS"]
        else:
            for name in ("f1", "f2"):
                argv = ["zmqchat", *services[name]["command"]]
                self._new_host(name).start(argv, services[name]["environment"])
        self.start("replica-1", "replica-2")
        source, target, _ = services["caddy"]["volumes"][0].split(":")
        script = f"install -D {DEPLOY / source} {target}; systemctl restart caddy"
        self._new_host("caddy", DOMAIN).run(script, services["caddy"]["environment"])

    def _new_host(self, name, alias=""):
        return Host(self._lan, name, next(self._numbers), alias)

    def start(self, *names):
        for name in names:
            self.hosts[name] = self._new_host(name, "node")
            self._processes[name] = self.hosts[name].start(["zmqchat", *COMMAND], self.env)
        for name in names:
            self._processes[name].expect(f"{name} ready: .*", WAIT_S)

    def end(self, number, *names):
        for name in names:
            self._processes[name].send(number)
        for name in names:
            process = self._processes.pop(name)
            assert process.wait() in (0, -signal.SIGKILL), process.output_tail
            self.hosts.pop(name).unplug()

    def read_messages(self):
        rows = self.database.run("mariadb zmqchat -Ne 'SELECT msg FROM message ORDER BY seq'")
        return by_author(rows.splitlines())


def by_author(texts):
    grouped = collections.defaultdict(list)
    for text in texts:
        grouped[text.split()[0]].append(text)
    return grouped


class Crowd:
    """Customers who write numbered messages, and a bot that reads them all."""

    def __init__(self):
        self.loop = asyncio.get_running_loop()
        self.sent, self.shown = {}, {}  # texts by client
        self.is_writing = True

    async def read(self, client):
        self.shown[client] = []
        async for event in client:
            if isinstance(event, Message):
                self.shown[client].append(event.msg)

    async def write(self, client, name, interval_s):
        sent = self.sent[client]
        while self.is_writing:
            await asyncio.sleep(random.uniform(0.5, 1.5) * interval_s)
            text = f"{name} {len(sent)}"
            await client.send(text)
            sent.append(text)

    def count_by_node(self):
        return collections.Counter(one.welcome.node for one in self.sent if one.connected)

    def wait(self, condition, what):
        began = time.monotonic()
        wait_until(condition, what, state=self.count_by_node, within_s=WAIT_S, every_s=0.2)
        sys.stdout.write(
            f"{time.monotonic() - began:5.1f} s  {what}: {dict(self.count_by_node())}\n"
        )

    def wait_until_served(self, when):
        before = {client: len(texts) for client, texts in self.sent.items()}
        self.wait(
            lambda: all(len(self.sent[one]) > count for one, count in before.items()),
            f"every customer wrote {when}",
        )

    def spread_to(self, names):
        """Reconnect customers of the fullest node until each of these has half a fair share."""

        def is_spread():
            counts = self.count_by_node()
            if all(counts[name] >= len(self.sent) / (2 * len({*counts, *names})) for name in names):
                return True
            if counts.total() < 0.9 * len(self.sent):  # let the earlier ones arrive first
                return False
            for fullest, count in counts.most_common(1):
                clients = [one for one in self.sent if one.welcome.node == fullest]
                for client in random.sample(clients, min(len(clients), 1 + count // 20)):
                    asyncio.run_coroutine_threadsafe(client.reconnect(), self.loop)
            return False

        self.wait(is_spread, "customers on every node")


def scale_and_break(cluster, crowd, largest):
    def settle(when):
        crowd.wait_until_served(when)
        cluster.database.wait_for_clean_status(list(cluster.hosts), cluster.env)
        crowd.spread_to(list(cluster.hosts))

    names = [f"replica-{number}" for number in range(1, largest + 1)]
    cluster.start(*names[2:])
    settle(f"with {largest} replicas")

    cluster.end(signal.SIGKILL, *names[:2])
    cluster.start(names[0], "replacement")  # the second name never returns
    settle("after two were killed")

    cut_off = cluster.hosts[names[2]]
    cut_off.run(NO_DATABASE.format(cluster.database.address))
    crowd.wait(lambda: not crowd.count_by_node()[cut_off.name], "no customers on a cut-off node")
    crowd.wait_until_served("while it was cut off")
    cut_off.run(f"ip neighbour delete {cluster.database.address} dev eth0")
    settle("after its link returned")

    cluster.end(signal.SIGTERM, *list(cluster.hosts)[2:])
    settle("with 2 replicas")


async def main(topology, largest, customers):
    cluster, crowd = Replicas(topology), Crowd()
    token = cluster.database.run("cd; zmqchat token create reader", cluster.env)
    async with contextlib.AsyncExitStack() as stack, asyncio.TaskGroup() as tasks:
        options = {"retries": 1000, "timeout": 5, "tls": unverified_tls()}
        bot, *clients = [
            await stack.enter_async_context(Client.connect(f"https://{DOMAIN}", login, **options))
            for login in (Token(token), *[Visitor("Ann")] * customers)
        ]
        crowd.sent = {client: [] for client in clients}
        readers = [tasks.create_task(crowd.read(client)) for client in (bot, *clients)]
        writers = [
            tasks.create_task(crowd.write(client, f"c{number}", max(1, customers / MESSAGES_PER_S)))
            for number, client in enumerate(clients)
        ]
        await asyncio.to_thread(scale_and_break, cluster, crowd, largest)
        crowd.is_writing = False
        await asyncio.wait_for(asyncio.gather(*writers), WAIT_S)

        everything = list(itertools.chain(*crowd.sent.values()))
        expected = {**crowd.sent, bot: everything}
        await asyncio.to_thread(
            crowd.wait,
            lambda: all(len(crowd.shown[one]) >= len(texts) for one, texts in expected.items()),
            f"all {len(everything)} messages shown",
        )
        for client, texts in expected.items():
            assert by_author(crowd.shown[client]) == by_author(texts), crowd.shown[client]
        assert cluster.read_messages() == by_author(everything)
        for reader in readers:
            reader.cancel()


if __name__ == "__main__":
    reconnecting.START_TIMEOUT_S = PATIENCE_S
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    asyncio.run(main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3])))
