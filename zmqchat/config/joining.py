"""Derives a node's entry from its host, in a cluster without a list; see the section ``join``."""

import contextlib
import errno
import ipaddress
import logging
import re
import socket
import time
from collections.abc import Iterator

from zmqchat.config import database_url
from zmqchat.config.formats import Address, parse_endpoint, parse_listen_address
from zmqchat.config.internal_url import source_address
from zmqchat.config.rules import FIRST_EPHEMERAL_PORT
from zmqchat.config.schema import Config
from zmqchat.config.sections.network import Node
from zmqchat.errors import StartError
from zmqchat.protocol.names import MAX_NAME_CHARS

log = logging.getLogger(__name__)

RETRY_S = 2.0
_LOOPBACK = "127.0.0.1"


def host_node_name() -> str:
    """Return the host name, as a valid node name."""
    return re.sub(r"[^A-Za-z0-9._-]", "-", socket.gethostname()).strip("._-")[:MAX_NAME_CHARS]


def find_join_errors(config: Config) -> Iterator[str]:
    if not config.join.enabled:
        return
    mesh = config.mesh
    if not (mesh.keys or mesh.keys_file or mesh.insecure or _targets(config)[0].is_loopback):
        yield (
            "mesh.keys: missing; joining nodes would send unencrypted frames over the network:"
            " set ZMQCHAT_MESH_KEYS to the output of zmqchat keygen, or set mesh.insecure: true"
        )
    if (endpoint := parse_endpoint(config.join.mesh)) and endpoint.port >= FIRST_EPHEMERAL_PORT:
        yield f"join.mesh: expected a port below {FIRST_EPHEMERAL_PORT}, got {endpoint.port}"
    if config.acme.enabled and not config.url:
        yield "url: missing; required when join.enabled and acme.enabled are set"


def describe_host(config: Config) -> Node:
    """Return the entry of the node on this host. Blocking; see `find_own_address` for errors."""
    join = config.join
    mesh = parse_endpoint(join.mesh)
    host = mesh.host if mesh and not mesh.is_wildcard else find_own_address(config)
    listening = parse_listen_address(join.http)
    url = None
    if listening and listening.is_wildcard and not config.url:
        url = f"{'https' if config.serves_https else 'http'}://{Address(host, listening.port)}"
    mesh_port = mesh.port if mesh and config.mesh.topology == "direct" else 0
    return Node(host_node_name(), join.http, f"tcp://{Address(host, mesh_port)}", url)


def wait_for_host(config: Config) -> Node:
    """Like `describe_host`, but wait for a route: in Compose, a stopped service has no name."""
    is_waiting = False
    while True:
        try:
            return describe_host(config)
        except StartError as error:
            if config.join.network:
                raise
            if not is_waiting:
                log.warning("%s; will retry", error)
            is_waiting = True
        time.sleep(RETRY_S)


def find_join_warnings(config: Config, node: Node) -> Iterator[str]:
    is_guessed = database_url.is_server_url(config.database) and not config.join.network
    if is_guessed and (address := parse_endpoint(node.mesh)) and address.is_loopback:
        yield f"nodes on other hosts cannot reach this one at {address.host}; set join.network"


def find_own_address(config: Config) -> str:
    """Return the address at which other nodes reach this host, or raise `StartError`. Blocking."""
    network, targets = config.join.network, _targets(config)
    if network and "/" not in network and _is_own_address(network):
        return network  # the route to a secondary address would start at the primary one
    for target in targets:
        with contextlib.suppress(OSError, UnicodeError):
            address = source_address(target)
            if network is None or ipaddress.ip_address(address) in ipaddress.ip_network(network):
                return address
    if network:
        raise StartError(f"join.network: this host has no address in {network}")
    role = "forwarder" if _forwarder_addresses(config) else "database"
    raise StartError(
        f"cannot find this host's address: the {role} host {targets[0].host} is unknown or has no"
        f" route; check the {role}'s address, or set join.network"
    )


def has_moved(config: Config, node: Node) -> bool:
    """Whether the host has lost the node's address, and has another one. Blocking."""
    with contextlib.suppress(StartError):  # it has no address at the moment
        if (old := parse_endpoint(node.mesh)) and not _is_own_address(old.host):
            return find_own_address(config) != old.host
    return False


def _is_own_address(host: str) -> bool:
    try:
        with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET) as probe:
            probe.bind((host, 0))
    except OSError as error:
        return error.errno != errno.EADDRNOTAVAIL
    return True


def _targets(config: Config) -> list[Address]:
    """Return addresses in the cluster's network. The route to them reveals this host's address."""
    if config.join.network:
        network = ipaddress.ip_network(config.join.network)
        return [Address(str(next(iter(network.hosts()))), 1)]
    targets = _forwarder_addresses(config)
    if database_url.is_server_url(config.database):
        server = database_url.parse(config.database)
        targets.append(Address(_LOOPBACK if server.socket else server.host, server.port))
    return targets or [Address(_LOOPBACK, 1)]


def _forwarder_addresses(config: Config) -> list[Address]:
    forwarders = config.forwarders if config.mesh.topology == "forwarder" else []
    return list(filter(None, (parse_endpoint(one.xsub) for one in forwarders)))
