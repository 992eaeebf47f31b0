"""Ports that stay free while the server that a test restarts is down.

Each pytest worker has its own range, below the ports that nodes (from 20000) and the kernel (from
32768) choose at random. A socket that keeps retrying one of the kernel's ports may also connect to
itself.
"""

import itertools
import os
import secrets
import socket

PORTS_PER_WORKER = 1000
RANGES = 10
BLOCKED_BY_BROWSERS = 10_080

_worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
_first = 10_000 + _worker % RANGES * PORTS_PER_WORKER
_offsets = itertools.count(secrets.randbelow(PORTS_PER_WORKER))  # other test runs start elsewhere
_groups: dict[str, list[int]] = {}


def free_ports(count: int) -> list[int]:
    """Return consecutive free ports. None is returned again until the whole range is used up."""
    taken = set(itertools.chain(*_groups.values()))
    for _ in range(PORTS_PER_WORKER):
        ports = [_first + next(_offsets) % PORTS_PER_WORKER for _ in range(count)]
        if (
            ports[-1] - ports[0] == count - 1
            and all(map(_is_free, ports))
            and taken.isdisjoint(ports)
        ):
            return ports
    raise OSError(f"no {count} consecutive free ports among the {PORTS_PER_WORKER} from {_first}")


def group_ports(group: str, count: int) -> list[int]:
    """Return the ports that a group had last time, or new ones if they are no longer free."""
    key = f"{group}/{count}"
    if key not in _groups or not all(map(_is_free, _groups[key])):
        _groups[key] = free_ports(count)
    return _groups[key]


def free_endpoint() -> str:
    """Return a ZeroMQ endpoint on a free port."""
    return f"tcp://127.0.0.1:{free_ports(1)[0]}"


def _is_free(port: int) -> bool:
    if port == BLOCKED_BY_BROWSERS:
        return False
    try:
        socket.create_server(("127.0.0.1", port)).close()
    except OSError:
        return False
    return True
