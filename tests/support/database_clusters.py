"""Private database clusters: three servers with a single writer, behind a proxy.

They use the configuration files from docs/operators/databases.md, with different ports, and with a
small limit for transactions, so that one that grows with the data fails in a test.
"""

import abc
import functools
import os
import shutil
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any

import pymysql

from tests.support import mysql
from tests.support.databases import (
    DOCUMENTED,
    USER,
    MariaServer,
    MysqlServer,
    Server,
    die_with_parent_prefix,
)
from tests.support.ports import free_ports
from tests.support.processes import Process, thread_states, wait_until
from tests.support.resource import Resource

HOST = "127.0.0.1"
MEMBERS = 3
MAX_TRANSACTION_BYTES = 8 * 2**20
ROUTER_PORTS = 5  # MySQL Router opens other ports besides the read-write one
GALERA_PORTS = 4  # per member: clients, group communication and two kinds of state transfer
HAPROXY = shutil.which("haproxy") or shutil.which("/usr/sbin/haproxy")
POLL_S = 0.5  # each query opens a connection, which is expensive
ANSWER_S = 5  # query timeout: the proxy may route to an unresponsive server

# State transfer between members fails as root, so root runs them as the user `nobody`.
IS_ROOT = os.geteuid() == 0
NOBODY = 65534
NOT_ROOT = ("setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups")
RECOVERING = """
position=$("$@" --wsrep-recover 2>&1 | sed -n 's/.*Recovered position: *//p')
exec "$@" ${position:+--wsrep-start-position=$position}
"""


class DatabaseCluster(Resource):
    """Replicating servers; the proxy at ``port`` routes to the writer."""

    state_query: str  # returns `well` when a member has joined and sees all the others
    well: str

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.members: list[Server] = []
        self.port = 0
        self.proxy: Process | None = None

    def held(self) -> Iterator[None]:
        self.folder.mkdir()
        self.members = self._make_members()
        with ExitStack() as cleaning:
            for member in self.members:
                cleaning.push(member)
            self._form()
            self.members[0].add_user()
            self._set_up_proxy()
            self.start_proxy()
            cleaning.callback(self.kill_proxy)
            self.await_all_joined()
            yield

    def fresh(self) -> str:
        """Create an empty database and return its URL through the proxy."""
        writer = self.writer()
        return writer.fresh().replace(f":{writer.port}/", f":{self.port}/")

    def run(self, sql: str, database: str | None = None) -> list[tuple[Any, ...]]:
        """Run a query through the proxy, retrying until it succeeds."""
        rows: list[tuple[Any, ...]] = []
        errors: list[pymysql.Error] = []

        def is_answered() -> bool:
            try:
                rows.extend(self._ask(sql, database))
            except pymysql.Error as error:
                errors.append(error)
                return False
            return True

        wait_until(is_answered, "an answer by the proxy", state=lambda: errors[-1], every_s=POLL_S)
        return rows

    def _ask(self, sql: str, database: str | None) -> list[tuple[Any, ...]]:
        connection = pymysql.connect(
            host=HOST,
            port=self.port,
            user=USER,
            database=database,
            connect_timeout=ANSWER_S,
            read_timeout=ANSWER_S,
            ssl_disabled=True,  # or PyMySQL loads all CA certificates for each connection
        )
        with closing(connection), connection.cursor() as cursor:
            cursor.execute(sql)
            return list(cursor.fetchall())

    # -- members ---------------------------------------------------------------------------------

    @abc.abstractmethod
    def _make_members(self) -> list[Server]: ...

    @abc.abstractmethod
    def _form(self) -> None:
        """Install and start the members as one cluster."""

    def writer(self) -> Server:
        """Find the member that the proxy routes to; wait for one if there is none."""
        ((port,),) = self.run("SELECT @@port")
        return next(member for member in self.members if member.port == port)

    def await_all_joined(self) -> None:
        """Wait until every member has joined."""
        wait_until(
            lambda: self._states() == [self.well] * MEMBERS,
            f"all members to be {self.well}",
            state=self._states,
            every_s=POLL_S,
        )

    def _states(self) -> list[str]:
        return [self._state_of(member) for member in self.members]

    def _state_of(self, member: Server) -> str:
        try:
            return str(member.run(self.state_query)[0][0])
        except pymysql.Error as error:
            return repr(error)

    # -- proxy -----------------------------------------------------------------------------------

    @abc.abstractmethod
    def _set_up_proxy(self) -> None:
        """Assign the proxy a port and write its configuration."""

    @abc.abstractmethod
    def _proxy_command(self) -> Sequence[str]: ...

    def start_proxy(self) -> None:
        """Start or restart the proxy; call from the main thread."""
        argv = (*die_with_parent_prefix(), *self._proxy_command())
        self.proxy = Process(self.folder / "proxy.log", argv)

    def kill_proxy(self) -> None:
        assert self.proxy is not None
        self.proxy.kill()


class GroupMember(MysqlServer):
    """A server that is configured for Group Replication."""

    def _shipped_command(self) -> Sequence[str]:
        return mysql.server_command(f"--defaults-file={DOCUMENTED / 'group-replication.cnf'}")


class GroupReplication(DatabaseCluster):
    """MySQL servers and MySQL Router."""

    state_query = (
        "SELECT GROUP_CONCAT(member_state) FROM performance_schema.replication_group_members"
    )
    well = ",".join(["ONLINE"] * MEMBERS)

    def _make_members(self) -> list[Server]:
        ports = free_ports(MEMBERS)
        return [
            GroupMember(
                self.folder / f"member{number}",
                f"--server-id={number}",
                f"--report-host={HOST}",
                f"--group-replication-local-address={HOST}:{port}",
                f"--group-replication-group-seeds={_addresses(ports)}",
                f"--group-replication-transaction-size-limit={MAX_TRANSACTION_BYTES}",
                port=port,
            )
            for number, port in enumerate(ports, 1)
        ]

    def _form(self) -> None:
        for member in self.members:
            member.install()
            member.launch()
        for member in self.members:
            member.await_ready()
            _run_file(member, "group-replication.sql")
        first, *joining = self.members
        first.run("SET GLOBAL group_replication_bootstrap_group = ON")
        first.run("START GROUP_REPLICATION")
        first.run("SET GLOBAL group_replication_bootstrap_group = OFF")
        for member in joining:
            member.run("START GROUP_REPLICATION")
        self.await_all_joined()
        _run_file(first, "router-metadata.sql")

    def _set_up_proxy(self) -> None:
        self.port = free_ports(ROUTER_PORTS)[0]
        plugins = mysql.FOLDER / "usr/lib/mysqlrouter/plugin"
        _check(
            *mysql.command("mysqlrouter"),
            f"--bootstrap=router@{HOST}:{self.members[0].port}",
            "--account=router",
            "--account-create=never",
            f"--directory={self.folder / 'router'}",
            f"--conf-base-port={self.port}",
            f"--conf-bind-address={HOST}",
            "--conf-set-option=DEFAULT.connect_timeout=2",
            "--conf-set-option=DEFAULT.read_timeout=2",
            f"--conf-set-option=DEFAULT.plugin_folder={plugins}",
            f"--report-host={HOST}",
            "--disable-rest",
            *mysql.AS_ROOT,
            text="another password\n" * 2,  # in router-metadata.sql
        )

    def _proxy_command(self) -> Sequence[str]:
        config = self.folder / "router" / "mysqlrouter.conf"
        return (*mysql.command("mysqlrouter"), f"--config={config}", *mysql.AS_ROOT)


class GaleraMember(MariaServer):
    """A server that recovers its replication position before starting, like Debian's service."""

    FILES = ("server.cnf", "galera.cnf", "galera-tls.cnf")

    def _adapt(self, config: str) -> str:
        start = 'wsrep_provider_options="'
        group = f"gmcast.listen_addr=ssl://{HOST}:{self.port + 1}"
        transfer = f"ist.recv_addr={HOST}:{self.port + 2}"
        return super()._adapt(config).replace(start, f"{start}{group};{transfer};")

    def _argv(self, port: int) -> Sequence[str]:
        user = (*NOT_ROOT, "env", f"--chdir={self.folder}", f"TMPDIR={self.folder}")
        return (*(user if IS_ROOT else ()), "sh", "-c", RECOVERING, "sh", *super()._argv(port))

    def send(self, number: signal.Signals) -> None:
        """Avoid `freeze`: in a container, root cannot list the locks of another user's process."""
        process = self.process
        assert process is not None
        process.send(number)
        if number is signal.SIGSTOP:
            states = functools.partial(thread_states, process.pid)
            wait_until(lambda: set(states()) == {"T"}, "all threads to stop", state=states)


class Galera(DatabaseCluster):
    """MariaDB servers and HAProxy, which routes to one of them at a time."""

    state_query = (
        "SELECT GROUP_CONCAT(variable_value ORDER BY variable_name) "
        "FROM information_schema.global_status "
        "WHERE variable_name IN ('wsrep_cluster_size', 'wsrep_local_state_comment')"
    )
    well = f"{MEMBERS},Synced"

    def held(self) -> Iterator[None]:
        # Another user may not be able to enter the test's folder.
        with tempfile.TemporaryDirectory(prefix="zmqchat-galera-", dir="/tmp") as home:
            self._home = Path(home)
            yield from super().held()

    def _make_members(self) -> list[Server]:
        ports = free_ports(GALERA_PORTS * MEMBERS)
        group_ports = ports[1::GALERA_PORTS]
        return [
            GaleraMember(
                self._home / f"member{number}",
                f"--wsrep-node-address={HOST}",
                f"--wsrep-cluster-address=gcomm://{_addresses(group_ports)}",
                f"--wsrep-sst-receive-address={HOST}:{group_port + 2}",
                "--wsrep-sst-auth=root:",  # the server does not run as the user mysql
                f"--wsrep-max-ws-size={MAX_TRANSACTION_BYTES}",
                port=group_port - 1,
            )
            for number, group_port in enumerate(group_ports, 1)
        ]

    def _form(self) -> None:
        first, *joining = self.members
        first.install()
        # Members that start with the cluster's state need no transfer, which waits for 10 s.
        self._bootstrap(first)
        first.stop()
        for member in joining:
            shutil.copytree(first.folder, member.folder, ignore=shutil.ignore_patterns("*.cache"))
        self._bootstrap(first)
        for member in joining:
            member.start()
        self.await_all_joined()
        first.run("CREATE USER haproxy")

    def _bootstrap(self, member: Server) -> None:
        if IS_ROOT:
            _check("chown", "-R", f"{NOBODY}:{NOBODY}", str(self._home))
        member.launch("--wsrep-new-cluster")
        member.await_ready()

    def _set_up_proxy(self) -> None:
        (self.port,) = free_ports(1)
        text = (DOCUMENTED / "haproxy.cfg").read_text()
        text = text.replace("127.0.0.1:3307", f"{HOST}:{self.port}")
        for number, member in enumerate(self.members, 1):
            text = text.replace(f"db{number}.example.org:3306", f"{HOST}:{member.port}")
        (self.folder / "haproxy.cfg").write_text(text)

    def _proxy_command(self) -> Sequence[str]:
        assert HAPROXY is not None, "haproxy is missing"
        return (HAPROXY, "-db", "-f", str(self.folder / "haproxy.cfg"))


def _addresses(ports: Sequence[int]) -> str:
    return ",".join(f"{HOST}:{port}" for port in ports)


def _run_file(member: Server, name: str) -> None:
    client = (*mysql.command("mysql"), "--no-defaults", "--user=root", f"--socket={member.socket}")
    _check(*client, text=(DOCUMENTED / name).read_text())


def _check(*argv: str, text: str = "") -> None:
    done = subprocess.run(argv, input=text, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) == 0
