"""A network namespace for each node, joined to ours by a virtual cable that can be pulled.

A pulled cable drops packets silently: connections stay open until they time out, and data is
retransmitted when the cable is back. A `Link` cannot simulate that, because the kernel keeps
acknowledging its packets. `namespace_problem` checks that namespaces are available.
"""

import contextlib
import functools
import os
import random
import shutil
import socket
import subprocess
import sys
from collections.abc import Iterator, Sequence

from tests.support.resource import Resource

CONNECT = "import socket, sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), 2).close()"
TRIED_S = 5.0


class Wire(Resource):
    """The network of one node: ``near`` is our address on the wire, ``far`` the node's."""

    def __init__(self, number: int) -> None:
        network = f"10.{random.randrange(64, 128)}.{random.randrange(256)}"
        self.near, self.far = f"{network}.{4 * number + 1}", f"{network}.{4 * number + 2}"
        self._name = f"zmqchat-{os.getpid()}-{number}"
        self._device = f"zc{os.getpid() % 10**7}n{number}"  # the kernel's limit is 15 characters

    @property
    def inside(self) -> Sequence[str]:
        """The prefix that runs a command in the node's namespace."""
        return ("ip", "netns", "exec", self._name)

    def held(self) -> Iterator[None]:
        _run("ip", "netns", "add", self._name)
        try:
            _run("ip", "link", "add", self._device, "type", "veth", "peer", "name", "wire",
                 "netns", self._name)  # fmt: skip
            _run("ip", "address", "add", f"{self.near}/30", "dev", self._device)
            _run(*self.inside, "ip", "address", "add", f"{self.far}/30", "dev", "wire")
            for device in ("lo", "wire"):
                _run(*self.inside, "ip", "link", "set", device, "up")
            self.plug()
            yield
        finally:
            _run("ip", "netns", "delete", self._name)  # and with it the device

    @contextlib.contextmanager
    def pulled(self) -> Iterator[None]:
        """Drop all packets while the block runs."""
        _run("ip", "link", "set", self._device, "down")
        try:
            yield
        finally:
            self.plug()

    def plug(self) -> None:
        """Let packets through again."""
        _run("ip", "link", "set", self._device, "up")

    def check_connectivity(self) -> None:
        """Connect from inside to here; raise CalledProcessError if that is not possible."""
        with socket.create_server((self.near, 0)) as server:
            port = server.getsockname()[1]
            _run(*self.inside, sys.executable, "-c", CONNECT, self.near, str(port))


def private_network() -> Sequence[str]:
    """The prefix that hides a command's wires from other programs; empty if it can have none."""
    if os.geteuid() != 0 or not all(map(shutil.which, ("ip", "unshare"))):
        return ()
    prefix = ("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh")
    return prefix if subprocess.run((*prefix, "true"), capture_output=True).returncode == 0 else ()


@functools.cache
def namespace_problem() -> str | None:
    """Return the reason why network namespaces are unavailable, or None."""
    if os.geteuid() != 0 or shutil.which("ip") is None:
        return "network namespaces need root, and the command ip"
    try:
        with Wire(0) as wire:
            wire.check_connectivity()
    except subprocess.SubprocessError as error:
        output = getattr(error, "stderr", None) or str(error)
        return f"no network namespaces: {output.strip()}"
    return None


def _run(*command: str) -> None:
    subprocess.run(command, check=True, capture_output=True, text=True, timeout=TRIED_S)
