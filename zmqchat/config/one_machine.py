"""Warnings about values that work only on one machine, in a file whose nodes are on several.

They are no errors: containers have their own addresses, and can still share a file.
"""

from collections.abc import Iterable, Iterator, Sequence
from urllib.parse import urlsplit

from zmqchat.config.formats import Address, parse_endpoint, parse_network, sqlite_path
from zmqchat.config.schema import Config
from zmqchat.config.sections.network import Node

GUIDE = "docs/operators/two-machines.md"
# `zmqchat doctor` recognises these two warnings by their start.
SEPARATE_DATABASES = "database: the nodes are on different machines"
UNREACHABLE_NODES = "nodes: other machines cannot reach"
_UNREACHABLE_FORWARDERS = "forwarders: other machines cannot reach"


def find_one_machine_values(config: Config) -> Iterator[str]:
    if are_on_several_machines(config.nodes):
        for problem in _list_problems(config):
            yield f"{problem}; see {GUIDE}"


def are_on_several_machines(nodes: Sequence[Node]) -> bool:
    """Names in public URLs show nothing, since one proxy can serve several."""
    listening = [node.http_address for node in nodes]
    wildcard_ports = [one.port for one in listening if one.is_wildcard and one.port]
    public = [_parse_host(node.url) for node in nodes if node.http_address.is_wildcard]
    return len(set(wildcard_ports)) < len(wildcard_ports) or any(
        _count_hosts(addresses) > 1
        for addresses in (
            listening,
            [parse_endpoint(node.mesh) for node in nodes],
            [_parse_host(node.internal_url) for node in nodes],
            [address for address in public if parse_network(address.host)],
        )
    )


def _parse_host(url: str | None) -> Address:
    return Address(urlsplit(url or "").hostname or "", 0)


def _count_hosts(addresses: Iterable[Address | None]) -> int:
    named = (one for one in addresses if one and one.host)
    return len({one.host for one in named if not (one.is_loopback or one.is_wildcard)})


def _list_problems(config: Config) -> Iterator[str]:
    if sqlite_path(config.database):
        yield (
            f"{SEPARATE_DATABASES}, so each would have its own SQLite file"
            " and a separate inbox; use MariaDB or MySQL, also in ZMQCHAT_DATABASE if the shell or"
            " the file named environment sets it"
        )
    if config.mesh.topology == "direct":
        if names := [node.name for node in config.nodes if is_loopback_endpoint(node.mesh)]:
            yield _describe_loopback(UNREACHABLE_NODES, "mesh", names)
    elif names := [
        one.name
        for one in config.forwarders
        if is_loopback_endpoint(one.xsub) or is_loopback_endpoint(one.xpub)
    ]:
        yield _describe_loopback(_UNREACHABLE_FORWARDERS, "xsub and xpub", names)
    if names := [node.name for node in config.nodes if _is_only_on_loopback(node)]:
        yield _describe_loopback(UNREACHABLE_NODES, "http", names)


def is_loopback_endpoint(endpoint: str) -> bool:
    address = parse_endpoint(endpoint)
    return address is not None and address.is_loopback


def _is_only_on_loopback(node: Node) -> bool:
    """A URL of its own can lead to a proxy on the node's machine."""
    return node.http_address.is_loopback and not (node.url or node.internal_url)


def _describe_loopback(start: str, keys: str, names: list[str]) -> str:
    return (
        f"{start} {', '.join(names)} at a loopback address;"
        f" set {keys} to the machine's address in the network"
    )
