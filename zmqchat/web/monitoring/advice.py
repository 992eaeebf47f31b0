"""The advice that depends on where zmqchat runs, or on the error of a database.

A container has no systemd and often no nodes.yaml. Its platform starts the processes, sets their
limits, and mounts their files.
"""

import os
import re
from pathlib import Path
from typing import NamedTuple

from zmqchat.config import Config
from zmqchat.config.environment import OFFSITE_VARIABLE
from zmqchat.config.image import is_in_image
from zmqchat.store.db.probe_findings import CONNECTIONS_FAIL

# Parts of a database's error.
LOCKED = "database is locked"
FULL = "disk is full"


class Advice(NamedTuple):
    """One remedy in two wordings. ``{0}`` is the name of a node or forwarder."""

    on_host: str
    in_container: str

    def format(self, *names: str) -> str:
        return (self.in_container if is_in_image() else self.on_host).format(*names)


START_NODE = Advice(
    "start it: `systemctl start zmqchat@{0}`, or without systemd, in the folder of nodes.yaml:"
    " `zmqchat node --name {0}`. If it is running, check its log and whether its url or"
    " internal_url is reachable",
    "start its container; if that is running, check its log and whether this container reaches it",
)
RESTART_HUNG_NODE = Advice(
    "check its machine and network. If these work, the process is hung; systemd and `zmqchat up`"
    " restart it after 20 s. Without them, find it with `pgrep -af zmqchat`, end it with `kill -9`,"
    " and run in the folder of nodes.yaml: `zmqchat node --name {0}`",
    "check its machine and network. If the process is hung, restart its container",
)
RENAME_NODE = Advice(
    "give every node a unique name: `zmqchat node --name`; only one machine may run {0}",
    "stop the old container of {0} before its successor starts (Kubernetes: strategy Recreate),"
    " or give every container its own ZMQCHAT_NODE or host name",
)
START_FORWARDER = Advice(
    "start or restart it: `zmqchat forwarder --name {0}`; if it is running, compare its ready line"
    " with this address, and check the firewall",
    "start or restart its container; if that is running, compare its ready line with this address,"
    " and check the network between the containers",
)
RAISE_FILE_LIMIT = Advice(
    "raise its open-file limit, for example with LimitNOFILE in a systemd unit",
    "raise its container's open-file limit: ulimits in Compose, or in the container runtime",
)
CORRECT_CONFIG = Advice(
    "correct the file, then restart the nodes",
    "correct the variable or the file, then recreate the containers",
)
CORRECT_SECRET_FILE = Advice(
    "correct the file, or its path in nodes.yaml",
    "correct the file, its mount, or its path in the variable or in nodes.yaml",
)
FIND_SQLITE_FILE = Advice(
    "if no node has run yet, start one, which creates it. Otherwise correct its path in nodes.yaml;"
    " if the file was deleted, leave the nodes running, and see docs/operators/troubleshooting.md",
    "if no node has run yet, start one, which creates it. Otherwise mount its volume; if the file"
    " was deleted, leave the nodes running, and see docs/operators/troubleshooting.md",
)
CHECK_SQLITE_FILE = (
    "check that the SQLite file is in its place, writable, and on a disk with free space. If it is"
    " gone, leave the nodes running, since they save a copy. To see the cause, run on the node's"
    " machine: `zmqchat doctor`"
)
UNLOCK_SQLITE_FILE = (
    "another process holds the write lock of the SQLite file, such as an sqlite3 shell, a backup"
    " program or a frozen node. Find it on the database's machine: `lslocks | grep WRITE` lists it"
    " with a path that ends in -shm. Let it finish, or end it. The nodes then continue by"
    " themselves; delete no file"
)
OPEN_SQLITE_FILE = Advice(
    "grant read and write access to the file, or correct its path in nodes.yaml",
    "mount its volume so that the container's user can write to it (Kubernetes: fsGroup)",
)
REACH_DATABASE = Advice(
    "check the server, the network to it, and its address in nodes.yaml",
    "check the server, the network to it, and its address in ZMQCHAT_DATABASE or nodes.yaml",
)
NAME_DATABASE = Advice(
    "correct its name in nodes.yaml, or create it and restore a backup",
    "correct its name in ZMQCHAT_DATABASE or nodes.yaml, or create it and restore a backup",
)
CORRECT_DATABASE_LOGIN = Advice(
    "correct the password in ZMQCHAT_DB_PASSWORD, or the user in nodes.yaml",
    "correct the password in ZMQCHAT_DB_PASSWORD, or the user in ZMQCHAT_DATABASE or nodes.yaml",
)
GRANT_DATABASE = Advice(
    "grant the account access to this database (docs/operators/databases.md), or correct the"
    " database's name in nodes.yaml",
    "grant the account access to this database (docs/operators/databases.md), or correct the"
    " database's name in ZMQCHAT_DATABASE or nodes.yaml",
)
CORRECT_TLS_FILES = Advice(
    "correct the path in ssl_ca, ssl_cert or ssl_key; each must be a PEM file that this user can"
    " read",
    "mount the file, or correct the path in ssl_ca, ssl_cert or ssl_key; each must be a PEM file"
    " that the container's user can read",
)
ADD_OFFSITE_TARGET = Advice(
    f"run zmqchat server backup offsite TARGET; for daily-backup, set {OFFSITE_VARIABLE},"
    " and make a first backup with zmqchat daily-backup --once",
    f"set {OFFSITE_VARIABLE} for the backup container, and run there: zmqchat daily-backup --once",
)
READ_OFFSITE_TARGET = Advice("run zmqchat doctor as root", "run it in the backup container")


_GRANT_PRIVILEGES = "grant the account the privileges in docs/operators/databases.md"
# By a pattern in the error's text, which includes the code; the first match applies.
_BY_DATABASE_ERROR: dict[str, str | Advice] = {
    "cannot load the TLS files": CORRECT_TLS_FILES,
    "Unknown database": NAME_DATABASE,
    r"\((1045|1698)\)": CORRECT_DATABASE_LOGIN,  # access denied
    r"\(1044\)": GRANT_DATABASE,
    r"\(114[23]\)": _GRANT_PRIVILEGES,
    r"\(1130\)": "create the account for this machine's address on the server",
    r"\(1129\)": "unblock this machine on the server: `mysqladmin flush-hosts`",
    r"\((1820|1862)\)": "the password has expired: set a new one on the server with ALTER USER,"
    " and in ZMQCHAT_DB_PASSWORD",
    r"\((1040|1203|1226)\)": "raise the limit of the server or the account, or stop other programs"
    " that use it up",
    "ccount is locked": "unlock the account on the server: ALTER USER ... ACCOUNT UNLOCK",
    "ssl_verify_identity": "in the database's address, use a host that the certificate names; if"
    " it names none, keep ssl_ca and add ssl_verify_identity=false",
    "certificate verify failed": "set ssl_ca to the current certificate of the server's CA, and"
    " check that the server's own has not expired",
    r"SSL is required|\(3159\)": "enable TLS on the server, and set ssl_ca to its CA's certificate",
    r"\[SSL[:\]]": "check the server's TLS settings, and ssl_cert and ssl_key if it requires them",
    r"\[Errno 2\]": "start the server, or correct the path in the address's socket option",
    r"\(2\d{3}\)|connection was closed": REACH_DATABASE,  # the driver's own codes
}
# By a part of the database problem that a running node reports. {} is the node's name.
_BY_NODE_DATABASE_ERROR = {
    "read-only": "the server is read-only: free up its disk, or give {} the primary's address",
    "(1045)": "if the password has changed, restart {} with the new one now",
    "(1044)": _GRANT_PRIVILEGES,
    "(1142)": _GRANT_PRIVILEGES,
    "cannot load the TLS files": "make the TLS files that the error names readable for {}",
    CONNECTIONS_FAIL: "before the open connections end, run `zmqchat db status` on {}'s machine",
}


def for_node_database(error: str) -> str:
    return next((advice for part, advice in _BY_NODE_DATABASE_ERROR.items() if part in error), "")


def for_database_server(error: str) -> str:
    matches = (advice for part, advice in _BY_DATABASE_ERROR.items() if re.search(part, error))
    return next(matches, "correct the cause that the error names; see the server's log").format()


def for_sqlite_file(error: str) -> str:
    if re.search("is not a database|is malformed", error):
        return (
            "if the path is right, the file is damaged: restore a backup; see"
            " docs/operators/restore-problems.md"
        )
    return UNLOCK_SQLITE_FILE if LOCKED in error else OPEN_SQLITE_FILE.format()


def for_silent_node(config: Config, name: str, remedy: Advice) -> str:
    """A container that joined by itself may have a successor, and then never returns."""
    is_replaceable = config.join.enabled and all(node.name != name for node in config.nodes)
    if is_in_image() and is_replaceable:
        return (
            "if its container was replaced, do nothing: the other nodes forget it after"
            f" {config.join.forget_after_s} s. Otherwise, {remedy.format(name)}"
        )
    return remedy.format(name)


def is_read_only_mount(path: Path) -> bool:
    """Whether the platform has set the mode. It may show the file to this container alone."""
    return is_in_image() and bool(os.statvfs(path).f_flag & os.ST_RDONLY)


def for_exposed_file(path: Path) -> str:
    if is_read_only_mount(path) or (is_in_image() and path.stat().st_uid != os.geteuid()):
        return (
            "remove the rights of others where it is mounted from: on the host's file, or in"
            " Kubernetes with defaultMode: 0440 and an fsGroup"
        )
    return f"chmod o= {path}"
