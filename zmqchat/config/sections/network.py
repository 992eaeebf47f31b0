"""The sections of nodes.yaml about nodes and their connections; see `schema`."""

from typing import Annotated, Literal, override

import msgspec
from msgspec import Meta

from zmqchat.config.formats import (
    ENDPOINT,
    FILE,
    IDENTIFIER,
    LISTEN_ADDRESS,
    MESH_KEY,
    NETWORK,
    ORIGIN,
    Address,
    parse_listen_address,
)


class Mesh(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Connections between nodes."""

    topology: Annotated[
        Literal["direct", "forwarder"],
        "'direct' connects every node to every other node; 'forwarder' connects every node to"
        " every forwarder in the list.",
    ] = "direct"
    insecure: Annotated[
        bool,
        "Allow non-loopback mesh and forwarder endpoints without keys. Frames are then neither"
        " encrypted nor authenticated, so use this only on an isolated network.",
    ] = False
    keys: Annotated[
        list[Annotated[str, MESH_KEY]],
        "Secrets shared by all nodes and forwarders; zmqchat keygen creates them. Links are then"
        " encrypted, and peers without one of the keys are rejected. The first key is in use; a"
        " second one is accepted during key rotation. The variable ZMQCHAT_MESH_KEYS overrides"
        " keys and keys_file. Without keys, frames are encrypted with the cluster secret.",
    ] = []
    keys_file: Annotated[
        str | None,
        FILE,
        "File containing the keys, one per line; an alternative to keys. The path is relative to"
        " nodes.yaml.",
    ] = None

    @override
    def __repr__(self) -> str:
        """Omit the keys, because the repr appears in logs and error messages."""
        summary = f"{len(self.keys)} keys" if self.keys else "no keys"
        return f"Mesh({self.topology}, insecure={self.insecure}, {summary})"


class Join(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Nodes that are not listed; see docs/operators/joining.md."""

    enabled: Annotated[
        bool,
        "A node takes its name and address from its host, and finds the others through the"
        " database. The key nodes is then optional.",
    ] = False
    http: Annotated[str, LISTEN_ADDRESS, "Address to listen on for browsers, as in nodes."] = (
        "*:8001"
    )
    mesh: Annotated[
        str,
        ENDPOINT,
        "Endpoint for other nodes in the 'direct' topology, as in nodes; * stands for the node's"
        " address.",
    ] = "tcp://*:5561"
    network: Annotated[
        str | None,
        NETWORK,
        "Network in which the nodes reach each other. By default, a node uses its address on the"
        " route to the first forwarder, or else to the database.",
    ] = None
    forget_after_s: Annotated[
        int, Meta(ge=5, le=86_400), "Seconds until a node that is down is forgotten."
    ] = 60
    forget_machines: Annotated[
        bool,
        "Also forget machines that were added with server join, instead of reporting them"
        " until they are removed.",
    ] = False


class Tls(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """HTTPS without a proxy. Set both cert and key, or neither."""

    cert: Annotated[
        str | None,
        FILE,
        "PEM file containing the nodes' certificate and any intermediate certificates. When set,"
        " nodes accept only HTTPS. The path is relative to nodes.yaml. On SIGHUP, a node reloads"
        " cert and key.",
    ] = None
    key: Annotated[
        str | None,
        FILE,
        "PEM file containing the certificate's unencrypted private key.",
    ] = None
    ca: Annotated[
        str | None,
        FILE,
        "PEM file containing private CA certificates. Nodes, and commands such as zmqchat status,"
        " trust these in addition to the system CAs when connecting to a node's url. The"
        " certificate in cert is always trusted.",
    ] = None

    @property
    def is_enabled(self) -> bool:
        return self.cert is not None


class Forwarder(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A process that relays frames: nodes publish to ``xsub`` and subscribe to ``xpub``."""

    name: Annotated[str, IDENTIFIER, "Name for logs and for --name.", Meta(examples=["f1"])]
    xsub: Annotated[
        str, ENDPOINT, "Endpoint that nodes publish to.", Meta(examples=["tcp://127.0.0.1:5559"])
    ]
    xpub: Annotated[
        str, ENDPOINT, "Endpoint that nodes subscribe to.", Meta(examples=["tcp://127.0.0.1:5560"])
    ]


class Node(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One server process."""

    name: Annotated[str, IDENTIFIER, "Name for logs and for --name.", Meta(examples=["n1"])]
    http: Annotated[
        str,
        LISTEN_ADDRESS,
        "Address to listen on for browsers: an IP address or name of this machine, or * for all"
        " addresses, IPv4 and IPv6. [::] is the same as *; 0.0.0.0 is IPv4 only. Port 0 picks a"
        " free port.",
        Meta(examples=["127.0.0.1:8001"]),
    ]
    mesh: Annotated[
        str,
        ENDPOINT,
        "Endpoint for other nodes in the 'direct' topology, IPv4 or IPv6. Port 0 picks a free"
        " port. The port must be below 32768: in the ephemeral range, a reconnecting socket may"
        " connect to itself.",
    ] = "tcp://127.0.0.1:0"
    url: Annotated[
        str | None,
        ORIGIN,
        "Public URL of the node. Defaults to the top-level url, or else to the address in http,"
        " prefixed with http://, or with https:// if tls is set. A URL is required when http is a"
        " wildcard or the node is behind a proxy. Several nodes can have the same URL.",
    ] = None
    internal_url: Annotated[
        str | None,
        ORIGIN,
        "URL at which commands and other nodes reach this node. Defaults to the node's own url. If"
        " the public URL is the top-level or a shared one, it defaults to the address in http,"
        " with the node's address in the mesh in place of a wildcard.",
    ] = None

    @property
    def http_address(self) -> Address:
        """Return the address to listen on for browsers.

        Raises `ValueError` for an address that `zmqchat.config.load` would have rejected.
        """
        if (address := parse_listen_address(self.http)) is None:
            raise ValueError(f"{self.name}: expected {LISTEN_ADDRESS.expected}, got {self.http}")
        return address

    def public_url(self, port: int, *, secure: bool = False) -> str:
        """Return the URL without regard to the top-level ``url``; see `Config.node_url`.

        ``port`` is the port that was actually bound. Set ``secure`` if the node uses TLS.
        """
        scheme = "https" if secure else "http"
        return self.url or f"{scheme}://{self.http_address._replace(port=port)}"
