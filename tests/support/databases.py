"""A private MariaDB or MySQL server for tests and scripts, started and killed at will.

with MariaServer(folder) as server:
    url = server.fresh()     # of an empty database
    server.kill()            # as a crash would
    server.start()           # on the same port, with what was committed

Servers use the shipped configuration. Change only paths, addresses and sizes here.
"""

import abc
import atexit
import contextlib
import functools
import itertools
import os
import shutil
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, Self

import pymysql
from pymysql.constants import CR

from tests.support import mysql
from tests.support.certificates import make_authority
from tests.support.compose import read_services
from tests.support.freezing import freeze
from tests.support.ports import free_ports
from tests.support.processes import ROOT, Process

DOCUMENTED = ROOT / "docs" / "databases"
PROGRAM = "/usr/sbin/mariadbd"  # not always on PATH
INSTALLER = "mariadb-install-db"
_LOG_SIZE = "innodb-log-file-size=64M"
USER = "zmqchat"
MISSING = "mariadbd is missing"

_TAKEN = "Address already in use"
_BUFFER_POOL = "innodb-buffer-pool-size=64M"


def is_installed() -> bool:
    """Whether this machine has a MariaDB server."""
    return _program() is not None and shutil.which(INSTALLER) is not None


def _program() -> str | None:
    return shutil.which("mariadbd") or shutil.which(PROGRAM)


def die_with_parent_prefix() -> Sequence[str]:
    """Return a command prefix that kills the command when the thread that started it exits."""
    setpriv = shutil.which("setpriv")
    return (setpriv, "--pdeathsig", "KILL") if setpriv else ()


class Server(abc.ABC):
    """A server with its data in ``folder``; it picks a free port unless given one.

    ``options`` are command-line options in addition to the shipped configuration.

    Call `start` and `launch` from the main thread: the server is killed when the thread that
    started it exits.
    """

    WITHOUT_TLS: str  # an option

    def __init__(self, folder: Path, *options: str, port: int = 0) -> None:
        self.folder = folder
        self.port = port
        self.process: Process | None = None
        self.prefix: Sequence[str] = ()  # a command that runs the server
        self._options = options
        self._numbers = itertools.count(1)
        # Unix socket paths are limited in length, and a test's folder may exceed the limit.
        self.socket = Path(f"/tmp/zmqchat-{os.getpid()}-{id(self):x}.sock")

    def __enter__(self) -> Self:
        self.install()
        try:
            self.start()
            self.add_user()
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()
        self.socket.unlink(missing_ok=True)
        shutil.rmtree(self.folder / "data", ignore_errors=True)

    # -- lifecycle-------------------------------------------------------------------------------

    def start(self) -> None:
        """Start or restart the server and wait until it responds."""
        self.launch()
        self.await_ready()

    def launch(self, *options: str) -> None:
        """Start the server without waiting, on a free port if it has none yet."""
        if self.port:
            self._run(self.port, *options)
            return
        while not self.port:
            (port,) = free_ports(1)
            process = self._run(port)
            if process.expect(rf".*({_TAKEN}|ready for connections).*")[1] != _TAKEN:
                self.port = port
            else:
                process.kill()

    def await_ready(self) -> None:
        """Wait until the server responds; safe in any thread."""
        assert self.process is not None
        self.process.expect(".*: ready for connections.*")

    def stop(self) -> None:
        assert self.process is not None
        assert self.process.stop() == 0, self.process.output_tail

    def kill(self) -> None:
        """Kill the server without warning, if it runs."""
        if self.process is not None:
            self.process.kill()

    def cpu_s(self) -> float:
        assert self.process is not None
        return self.process.cpu_s()

    def send(self, number: signal.Signals) -> None:
        """Send a signal; after SIGSTOP, return only once the server has stopped."""
        assert self.process is not None
        if number is signal.SIGSTOP:
            freeze(self.process)
        else:
            self.process.send(number)

    def _run(self, port: int, *options: str) -> Process:
        self.process = Process(self.folder / "server.log", (*self._argv(port), *options))
        return self.process

    def _argv(self, port: int) -> Sequence[str]:
        return (
            *die_with_parent_prefix(),
            *self.prefix,
            *self._command(),
            "--bind-address=127.0.0.1",
            f"--datadir={self.folder / 'data'}",
            f"--tmpdir={self.folder}",  # at startup, a server deletes all temporary tables in it
            f"--socket={self.socket}",
            f"--pid-file={self.folder / 'pid'}",
            f"--port={port}",
            *self._options,
        )

    @abc.abstractmethod
    def _command(self) -> Sequence[str]:
        """The executable and its vendor-specific options."""

    @abc.abstractmethod
    def install(self) -> None:
        """Make an empty data folder."""

    def add_user(self) -> None:
        for host in ("127.0.0.1", "localhost"):
            self.run(f"CREATE USER '{USER}'@'{host}'")
            self.run(f"GRANT ALL ON `chat\\_%`.* TO '{USER}'@'{host}'")

    # -- databases -------------------------------------------------------------------------------

    def fresh(self) -> str:
        """Create an empty database and return its URL."""
        name = f"chat_{next(self._numbers)}"
        # The store must not depend on the defaults that an operator chose.
        self.run(f"CREATE DATABASE {name} CHARACTER SET latin1")
        return self.url(name)

    def url(self, name: str) -> str:
        return f"mysql://{USER}@127.0.0.1:{self.port}/{name}"

    def socket_url(self, name: str) -> str:
        """The URL of a database through the local Unix socket."""
        return f"mysql://{USER}@localhost/{name}?socket={self.socket}"

    @contextlib.contextmanager
    def connection(self, database: str | None = None) -> Iterator[pymysql.Connection[Any]]:
        connection = pymysql.connect(
            user="root",
            defer_connect=True,
            database=database,
            autocommit=True,
            ssl_disabled=True,  # otherwise every connection loads the system's CA certificates
        )
        # PyMySQL would leave its own socket open if the server is down.
        with socket.socket(socket.AF_UNIX) as link:
            if error := link.connect_ex(str(self.socket)):
                raise pymysql.OperationalError(CR.CR_CONN_HOST_ERROR, os.strerror(error))
            connection.connect(link)
            with connection:
                yield connection

    def run(self, sql: str, database: str | None = None) -> list[tuple[Any, ...]]:
        with self.connection(database) as connection, connection.cursor() as cursor:
            cursor.execute(sql)
            return list(cursor.fetchall())


class MariaServer(Server):
    """A server that runs the installed MariaDB."""

    WITHOUT_TLS = "--skip-ssl"
    FILES: Sequence[str] = ("server.cnf",)

    def _command(self) -> Sequence[str]:
        program = _program()
        assert program is not None, MISSING
        defaults = f"--defaults-file={self._write_config()}"
        return (program, defaults, *mysql.AS_ROOT)

    def _write_config(self) -> Path:
        text = "".join((DOCUMENTED / name).read_text() for name in self.FILES)
        path = self.folder / "my.cnf"
        # Galera would pass command-line options on to mariadb-backup, which rejects these.
        sizes = f"[mysqld]\n{_BUFFER_POOL}\n{_LOG_SIZE}\n"
        path.write_text(self._adapt(text) + sizes)
        return path

    def _adapt(self, config: str) -> str:
        config = config.replace("/etc/mysql/server-cert.pem", f"{self.folder}/server.pem")
        return config.replace("/etc/mysql/server-key.pem", f"{self.folder}/server.key")

    def install(self) -> None:
        self.folder.mkdir(parents=True, exist_ok=True)
        make_authority(self.folder, "server")
        shutil.copytree(_install_mariadb(), self.folder / "data")


@functools.cache
def _install_mariadb() -> Path:
    """Make the empty data folder that this process's servers copy."""
    folder = tempfile.mkdtemp(prefix="zmqchat-mariadb-")
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    installed = subprocess.run(
        [
            INSTALLER,
            "--no-defaults",
            f"--datadir={folder}/data",
            f"--tmpdir={folder}",
            "--auth-root-authentication-method=normal",
            "--skip-test-db",
            f"--{_LOG_SIZE}",
            *mysql.AS_ROOT,
        ],
        check=False,
        capture_output=True,
        text=True,
    )
    assert installed.returncode == 0, installed.stdout + installed.stderr
    return Path(folder, "data")


class MysqlServer(Server):
    """A server that runs the MySQL of `mysql.fetch`, with the options of the Compose cluster."""

    WITHOUT_TLS = "--tls-version="

    def _command(self) -> Sequence[str]:
        sizes = (f"--{_BUFFER_POOL}", "--innodb-redo-log-capacity=64M")
        return (*self._shipped_command(), *sizes, "--mysqlx=OFF")

    def _shipped_command(self) -> Sequence[str]:
        service = read_services("compose.cluster.yaml")["mysql"]
        # Unlike that file's MySQL 8.4, newer versions start with GTIDs, and so look replicated.
        return (*mysql.server_command(), *service["command"], "--gtid-mode=OFF")

    def install(self) -> None:
        assert mysql.is_fetched(), mysql.MISSING
        shutil.copytree(mysql.DATA, self.folder / "data")
