"""Keeps this release from migrating a database that nodes before the previous release still use."""

import asyncio
from pathlib import Path
from typing import Literal
from urllib.parse import urlsplit

import msgspec

from zmqchat.config import Config, sqlite_path
from zmqchat.errors import StartError
from zmqchat.store.db import nodes
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.dialects.base import as_start_error
from zmqchat.store.db.records import NodeRecord
from zmqchat.store.db.release_levels import PREVIOUS_RELEASE
from zmqchat.web.monitoring.node_client import NodeResponse, send_to_all

# Not scaled: after a crash, a starting node waits this long for the port that it has just bound.
TIMEOUT_S = 5.0


class _NodeIdentity(msgspec.Struct):
    node: str
    database: str


class _ReadyBody(msgspec.Struct):
    """A response to /readyz. Only an operator's address gets the identity."""

    msg: str
    data: _NodeIdentity | Literal["ready"] | None = None


def refuse_old_nodes(config: Config) -> None:
    """Raise `StartError` if a node that is too old responds. Blocking; changes nothing.

    Call this before migrating. A crashed node is still registered, so a row proves nothing.
    """
    suspects = _read_suspects(config.database)
    if not suspects:
        return
    requests = send_to_all(
        suspects, "/readyz", {}, timeout_s=TIMEOUT_S, tls=config.tls, follow_redirects=False
    )
    responding = [one.node for one in asyncio.run(requests) if _is_from_node(one, config.database)]
    # Read again: an upgraded node may have started at the same address in the meantime.
    running = [node for node in _read_suspects(config.database) if node in responding]
    if running:
        names = ", ".join(f"{node.name} at {node.request_url}" for node in running)
        raise StartError(
            f"nodes of a release before {PREVIOUS_RELEASE} are running ({names}); nothing was"
            f" changed. Stop them and try again, or upgrade them to {PREVIOUS_RELEASE} first;"
            ' see "Skip a release" in docs/operators/upgrading.md'
        )


def _read_suspects(url: str) -> list[NodeRecord]:
    """List the old nodes that are registered as running. Works with every released schema."""
    dialect = dialect_from_url(url)
    if not dialect.exists():
        return []
    # The lock waits for another process that is creating or changing the tables.
    with (
        as_start_error(dialect),
        dialect.migration_lock() as database,
        database.connection_context(),
    ):
        if not {"node", "setting"}.issubset(database.get_tables()):
            return []
        registered = [node for node in nodes.list_registered(database) if node.http]
        old_names = nodes.list_outdated(database)
    # A newer node with another name may have taken over the address of a crashed one.
    taken = {node.request_url for node in registered if node.name not in old_names}
    return [node for node in registered if node.name in old_names and node.request_url not in taken]


def _is_from_node(response: NodeResponse, database: str) -> bool:
    """Whether the registered node has responded, rather than another program or cluster."""
    if response.problem:
        return False
    # The header also identifies a node that is not ready, but a proxy may replace it.
    has_header: bool = response.data.headers.get("Server") == "zmqchat"
    try:
        body = msgspec.json.decode(response.data.body, type=_ReadyBody)
    except msgspec.DecodeError, UnicodeDecodeError:
        return has_header
    if isinstance(body.data, _NodeIdentity):
        return body.data.node == response.node.name and _may_be_same(database, body.data.database)
    return has_header or body.data == "ready"


def _may_be_same(own_url: str, other_url: str) -> bool:
    """Return False for a copy of a database, which lists the nodes that use the original."""
    own_file = sqlite_path(own_url)
    other_file = sqlite_path(other_url)
    if own_file is None or other_file is None:
        # Compare only the names, since each node may reach the server at another address.
        return urlsplit(own_url).path == urlsplit(other_url).path
    try:
        return Path(own_file).samefile(other_file)
    except OSError:  # a container may have the same file under another path
        return True
