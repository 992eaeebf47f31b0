"""Chooses the URL at which commands and other nodes reach one specific node.

A shared public URL leads to any node, and behind NAT it may be unreachable from the inside.
"""

import contextlib
import socket

from zmqchat.config.formats import Address, parse_endpoint
from zmqchat.config.schema import Config
from zmqchat.config.sections.network import Node


def find_internal_url(config: Config, node: Node, port: int) -> str:
    """Return the URL of a node that listens on ``port``, or "" for its public URL. Blocking."""
    if node.internal_url:
        return node.internal_url
    if not (config.acme.enabled or _shares_url(config, node)):
        return ""
    host = _mesh_host(config, node) if node.http_address.is_wildcard else node.http_address.host
    return f"{'https' if config.serves_https else 'http'}://{Address(host, port)}"


def _shares_url(config: Config, node: Node) -> bool:
    if node.url is None:
        return config.url is not None
    return node.url in (config.url, *(one.url for one in config.nodes if one.name != node.name))


def _mesh_host(config: Config, node: Node) -> str:
    """Return the node's address in the network of the mesh."""
    endpoint = parse_endpoint(node.mesh)
    if endpoint and (
        config.mesh.topology == "direct" or (config.join.enabled and not endpoint.is_loopback)
    ):
        return endpoint.host
    for forwarder in filter(None, (parse_endpoint(one.xsub) for one in config.forwarders)):
        with contextlib.suppress(OSError):
            return source_address(forwarder)
    return socket.gethostname()


def source_address(target: Address) -> str:
    """Return this machine's address on the route to ``target``, IPv4 if possible. Sends nothing."""
    family, kind, *_, address = min(socket.getaddrinfo(*target, type=socket.SOCK_DGRAM))
    with socket.socket(family, kind) as probe:
        probe.connect(address)
        return str(probe.getsockname()[0])
