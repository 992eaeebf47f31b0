"""Requests from CLI commands to the running nodes.

Each request carries a token that is signed with the cluster secret and valid for one minute. Anyone
who can read the configuration and the database can create such a token.
"""

import time
from collections.abc import Collection
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from zmqchat import config
from zmqchat.cli.common import open_database
from zmqchat.cli.terminal import echo
from zmqchat.config.internal_url import find_internal_url
from zmqchat.config.joining import describe_host
from zmqchat.errors import ConfigError, StartError

if TYPE_CHECKING:
    from zmqchat.store.db.records import NodeRecord
    from zmqchat.store.db.transactions import Transactions
    from zmqchat.web.monitoring.cluster_status import ClusterStatus
    from zmqchat.web.monitoring.node_client import NodeResponse

_UNKNOWN_ADDRESS = (
    "not found on this machine, and its address is unknown without the database;"
    " run this command on its machine"
)


def query_nodes(
    cfg: config.Config,
    path: str,
    body: object = None,
    *,
    names: Collection[str] = (),
    timeout_s: float = 2.0,
) -> list[NodeResponse]:
    """Request a path from all live nodes, and return each response or error.

    A crashed node counts as live until it is forgotten. If ``body`` is set, the request is a POST.
    If ``names`` is set, only those nodes are queried; an unknown name raises `StartError`.
    """
    import asyncio

    from zmqchat.web.monitoring.node_client import request_all

    live_nodes, auth_header, problem = find_targets(cfg)
    if problem:
        text = f"{problem}{missing_secret_hint()}; falling back to the configured nodes"
        echo(text, err=True)
    live_names = [node.name for node in live_nodes]
    for name in names:
        if name not in live_names:
            running = f"running nodes: {', '.join(live_names) or 'none'}"
            is_configured = any(node.name == name for node in cfg.nodes)
            state = "not running" if is_configured else "neither configured nor running"
            raise StartError(f"node {name!r} is {state}; {running}")
    if problem and not live_nodes:
        raise StartError("no node was found")
    if not live_nodes:
        echo("no node is running", err=True)
    selected = [node for node in live_nodes if not names or node.name in names]
    responses = asyncio.run(
        request_all(selected, path, auth_header, body, timeout_s=timeout_s, tls=cfg.tls)
    )
    return [
        one._replace(problem=_UNKNOWN_ADDRESS)
        if problem and _is_unlocated(cfg, one.node.name, one.reason)
        else one
        for one in responses
    ]


def explain_unlocated(cfg: config.Config, cluster: ClusterStatus) -> ClusterStatus:
    """Correct a status, taken without the database, for nodes that may run on other machines."""
    names = {one.subject for one in cluster.problems if _is_unlocated(cfg, one.subject, one.reason)}
    nodes = [
        replace(node, problem=_UNKNOWN_ADDRESS) if node.name in names else node
        for node in cluster.nodes
    ]
    problems = [
        replace(one, detail=_UNKNOWN_ADDRESS, text=f"{one.subject}: {_UNKNOWN_ADDRESS}")
        if one.subject in names
        else one
        for one in cluster.problems
    ]
    return replace(cluster, nodes=nodes, problems=problems)


def _is_unlocated(cfg: config.Config, name: str, reason: str | None) -> bool:
    """Whether a request missed a node whose machine the configuration does not name."""
    from zmqchat.web.monitoring.node_client import RequestFailure

    node = next((node for node in cfg.nodes if node.name == name), None)
    if not node or len(cfg.nodes) == 1 or node.internal_url or not node.http_address.is_wildcard:
        return False
    if reason not in (RequestFailure.UNREACHABLE, RequestFailure.WRONG_NODE):
        return False
    if find_internal_url(cfg, node, node.http_address.port):
        return cfg.mesh.topology != "direct"
    return node.url is None


class Targets(NamedTuple):
    """The nodes to query, and the authentication header to send."""

    nodes: list[NodeRecord]
    auth_header: str
    problem: str = ""  # a database error; if set, the nodes come from the configuration


def find_targets(cfg: config.Config) -> Targets:
    """Return the live nodes, or those in the configuration if the database is unavailable."""
    try:
        return _registered_targets(cfg)
    except StartError as error:
        return _configured_targets(cfg, str(error))


def _registered_targets(cfg: config.Config) -> Targets:
    from zmqchat.protocol.tokens import Tokens
    from zmqchat.store.db import nodes

    with open_database(cfg) as transactions:
        live_nodes = [node for node in nodes.list_registered(transactions.database) if node.http]
        auth_header = Tokens(get_cluster_secret(transactions), cfg.cluster).command_header(
            transactions.now_ms()
        )
    return Targets(live_nodes, auth_header)


def _configured_targets(cfg: config.Config, problem: str) -> Targets:
    from zmqchat.protocol.tokens import Tokens
    from zmqchat.web.monitoring.node_client import make_record

    secret = config.read_cluster_secret()
    records = [make_record(cfg, node) for node in cfg.nodes]
    auth_header = Tokens(secret or b"", cfg.cluster).command_header(time.time_ns() // 1_000_000)
    if cfg.join.enabled and not (records := _ask_local_node(cfg, auth_header) or records):
        problem += (
            "; the nodes are unknown without it: run this command on the host of a running node,"
            f" with {config.SECRET_VARIABLE} set"
        )
    return Targets(records, auth_header, problem)


def missing_secret_hint() -> str:
    """Return a hint to append to a database error, or "" if ``ZMQCHAT_SECRET`` is set."""
    if config.read_cluster_secret() is not None:
        return ""
    return f"; without the database, nodes accept commands only if {config.SECRET_VARIABLE} is set"


def _ask_local_node(cfg: config.Config, auth_header: str) -> list[NodeRecord]:
    """Return the nodes that this host's unlisted node knows; none if it does not respond."""
    import asyncio

    from zmqchat.web.monitoring.cluster_status import PATH
    from zmqchat.web.monitoring.node_client import make_record, request_all

    try:
        local = make_record(cfg, describe_host(cfg))
    except StartError:  # in Compose, a stopped database has no name either
        scheme = "https" if cfg.serves_https else "http"
        url = f"{scheme}://localhost:{cfg.join.http.rpartition(':')[2]}"
        local = make_record(cfg, config.Node("", cfg.join.http, internal_url=url))
    (response,) = asyncio.run(
        request_all([replace(local, name="")], PATH, auth_header, tls=cfg.tls)
    )
    urls = {} if response.problem else response.data.get("nodeUrls", {})
    return [
        replace(local, name=name, url=cfg.url or url, internal_url=url)
        for name, url in urls.items()
    ]


def get_cluster_secret(transactions: Transactions) -> bytes:
    """Return the cluster secret; create it if no node has been started yet."""
    from zmqchat.store.db import key_values, nodes

    if (secret := config.read_cluster_secret()) is not None:
        return secret
    database = transactions.database
    if (
        nodes.list_registered(database)
        and key_values.get(database, key_values.CLUSTER_SECRET) is None
    ):
        raise ConfigError(
            f"{config.SECRET_VARIABLE}: not set; set it to the value that the nodes use"
        )
    return nodes.cluster_secret(transactions)
