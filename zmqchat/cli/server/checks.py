"""Checks the machine, the domain and the ports before anything is changed."""

import contextlib
import errno
import os
import re
import socket
from collections.abc import Iterator, Sequence
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import NamedTuple

from zmqchat.cli.config_file import SYSTEMD_FOLDER
from zmqchat.cli.server.programs import ProgramError, list_services, run
from zmqchat.errors import StartError

_PORTS = (80, 443)
_RECORD_TYPES = {4: "A", 6: "AAAA"}
# With its proxy, DNS returns other addresses than those that the operator has entered.
_PROXY_ADVICE = 'At Cloudflare, set the records to "DNS only".'
_Addresses = Sequence[IPv4Address | IPv6Address]


class Obstacle(NamedTuple):
    """A reason why customers cannot reach the chat, or may be unable to."""

    text: str
    is_fatal: bool = True


def require_root_and_systemd() -> None:
    if os.geteuid() != 0:
        raise StartError("this command needs root: run it again with sudo in front")
    if not SYSTEMD_FOLDER.is_dir():
        raise StartError(
            "this machine does not run systemd: use a Debian or Ubuntu server,"
            " or see docs/operators/containers.md"
        )


def find_obstacles(domain: str) -> Iterator[Obstacle]:
    own = [ip_address(word) for word in run("hostname", "--all-ip-addresses").split()]
    yield from check_records(domain, _resolve(domain), own)
    if not list_services("active"):  # otherwise the chat itself has the ports
        for port in _PORTS:
            yield from check_port(port)


def _resolve(domain: str) -> _Addresses:
    try:
        found = socket.getaddrinfo(domain, None, type=socket.SOCK_STREAM)
    except socket.gaierror:
        return []
    return list(dict.fromkeys(ip_address(address[0]) for *_, address in found))


def check_records(domain: str, records: _Addresses, own: _Addresses) -> Iterator[Obstacle]:
    """Compare the addresses in the domain's DNS records with this machine's own."""
    public = {address.version: address for address in reversed(own) if address.is_global}
    if not records:
        target = public.get(4, "this server's public address")
        yield Obstacle(
            f"{domain} was not found. Check the spelling, or add an A record with {target} in the"
            " DNS settings of your domain. A new record can take an hour to appear."
        )
    for address in records:
        fact = f"{domain} points to {address}"
        if not address.is_global:
            yield Obstacle(
                f"on this server, {fact}, a private address. That is fine if it points to this"
                " server's public address on the internet.",
                is_fatal=False,
            )
        elif address in own:
            continue
        elif address.version in public:
            yield Obstacle(
                f"{fact}, but this server is {public[address.version]}. Correct the"
                f" {_RECORD_TYPES[address.version]} record in the DNS settings of your domain."
                f" {_PROXY_ADVICE} A change can take an hour to appear."
            )
        elif isinstance(address, IPv6Address):
            yield Obstacle(
                f"{fact}, but this server has no public IPv6 address. Delete the AAAA record in"
                f" the DNS settings of your domain. {_PROXY_ADVICE}"
            )
        else:  # NAT hides the public address
            yield Obstacle(
                f"{fact}. Check that this is the server's public address: it knows only its"
                " private one, as is usual in a cloud or behind a router.",
                is_fatal=False,
            )


def check_port(port: int) -> Iterator[Obstacle]:
    if any(_is_in_use(port, family) for family in (socket.AF_INET, socket.AF_INET6)):
        yield Obstacle(
            f"port {port} is in use by {_find_listener(port)}. If it serves your website, use"
            " another server for the chat, or see docs/operators/load-balancer.md."
            " Otherwise stop and disable it."
        )


def _is_in_use(port: int, family: socket.AddressFamily) -> bool:
    try:
        socket.create_server(("", port), family=family).close()
    except OSError as error:
        return error.errno == errno.EADDRINUSE
    return False


def _find_listener(port: int) -> str:
    with contextlib.suppress(ProgramError):
        sockets = run("ss", "--listening", "--tcp", "--processes", f"sport = :{port}")
        if match := re.search(r'"([^"]+)",pid=(\d+)', sockets):
            return f"{match[1]} (process {match[2]})"
    return "another program"
