"""The checks before a setup. Addresses are only compared, never contacted."""

import os
import socket
from ipaddress import ip_address

import click
import pytest

from zmqchat.cli.server.checks import check_port, check_records, require_root_and_systemd
from zmqchat.cli.server.choices import parse_domain
from zmqchat.errors import StartError


@pytest.mark.parametrize(
    ("text", "domain"),
    [
        ("HTTPS://Chat.Example.com/", "chat.example.com"),
        ("chat.example.com.", "chat.example.com"),
        ("bücher.example", "xn--bcher-kva.example"),
    ],
)
def test_domain_is_normalized(text: str, domain: str) -> None:
    assert parse_domain(text) == domain


@pytest.mark.parametrize(
    "text",
    ["", "localhost", "192.0.2.10", "::1", "a.test:443", "a.test/chat", "*.a.test", "ab." * 90],
)
def test_invalid_domain_is_refused(text: str) -> None:
    with pytest.raises(click.BadParameter, match="expected a name such as"):
        parse_domain(text)


@pytest.mark.parametrize(
    ("records", "own", "advice", "is_fatal"),
    [
        ("", "10.0.0.2 1.2.3.4", "add an A record with 1.2.3.4", True),
        ("", "10.0.0.2", "add an A record with this server's public address", True),
        ("1.2.3.4 1.2.3.5", "1.2.3.4", "1.2.3.5, but this server is 1.2.3.4. Correct the A ", True),
        ("1.2.3.4 2a00::1", "1.2.3.4 fd00::1", "Delete the AAAA record", True),
        ("1.2.3.4 2a00::1", "1.2.3.4 2a00::2", "2a00::2. Correct the AAAA record", True),
        ("1.2.3.4 2a00::1", "10.0.0.2 2a00::1", "behind a router", False),
        ("104.16.0.1", "1.2.3.4", "DNS only", True),
        ("2606:4700::1", "1.2.3.4", "DNS only", True),
        ("127.0.1.1", "1.2.3.4", "a private address", False),
    ],
)
def test_only_doubtful_records_are_reported(
    records: str, own: str, advice: str, is_fatal: bool
) -> None:
    addresses = ([ip_address(word) for word in text.split()] for text in (records, own))
    (obstacle,) = check_records("chat.example.com", *addresses)
    assert advice in obstacle.text
    assert obstacle.is_fatal is is_fatal


def test_only_a_port_in_use_is_reported() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        (obstacle,) = check_port(port)
    assert obstacle.text.startswith(f"port {port} is in use by ")
    assert list(check_port(0)) == []


def test_other_accounts_are_referred_to_sudo(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    with pytest.raises(StartError, match="sudo"):
        require_root_and_systemd()
