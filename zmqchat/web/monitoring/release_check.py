"""Keeps this release from migrating a database that nodes before the previous release still use."""

from __future__ import annotations

import asyncio
from http import HTTPStatus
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
from zmqchat.web.monitoring.node_client import NodeResponse, send_to_all

# Not scaled: after a crash, a starting node waits this long for the port that it has just bound.
TIMEOUT_S = 5.0
# Upgrade from 0.9: it has the level of 0.8, so its nodes are suspects too. A public file clears
# them, since a node tells its version only to operators. Afterwards, use `nodes.PREVIOUS_LEVEL`.
_TRUSTED_LEVEL = nodes.FeatureLevel.RELEASE_0_10
_FILE_SINCE_0_9 = "/pages/client/reconnect-delays.js"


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
    suspects = _read_suspects(config.database, _TRUSTED_LEVEL)
    if not suspects:
        return
    responses = _ask(config, suspects, "/readyz")
    responding = [one.node for one in responses if _is_from_node(one, config.database)]
    too_old = _without_0_9(config, responding)
    # Read again: an upgraded node may have started at the same address in the meantime.
    running = [node for node in _read_suspects(config.database, _TRUSTED_LEVEL) if node in too_old]
    if running:
        names = ", ".join(f"{node.name} at {node.request_url}" for node in running)
        raise StartError(
            f"nodes of a release before {nodes.PREVIOUS_RELEASE} are running ({names}); nothing was"
            f" changed. Stop them and try again, or upgrade them to {nodes.PREVIOUS_RELEASE} first;"
            ' see "Skip a release" in docs/operators/upgrading.md'
        )


def _ask(config: Config, suspects: list[NodeRecord], path: str) -> list[NodeResponse]:
    return asyncio.run(
        send_to_all(suspects, path, {}, timeout_s=TIMEOUT_S, tls=config.tls, follow_redirects=False)
    )


def _without_0_9(config: Config, suspects: list[NodeRecord]) -> list[NodeRecord]:
    """Upgrade from 0.9: a node of its level is too old only if it says that it lacks the file."""
    older = _read_suspects(config.database, nodes.PREVIOUS_LEVEL)
    return [
        one.node
        for one in _ask(config, suspects, _FILE_SINCE_0_9)
        if one.node in older or (not one.problem and one.data.status == HTTPStatus.NOT_FOUND)
    ]


def _read_suspects(url: str, level: nodes.FeatureLevel) -> list[NodeRecord]:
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
        old_names = nodes.list_outdated(database, level)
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
    except (msgspec.DecodeError, UnicodeDecodeError):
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
