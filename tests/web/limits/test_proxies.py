"""Client addresses, and which proxy headers are trusted."""

import pytest

from tests.web.limits.fake_requests import PROXY, request
from zmqchat.protocol.tokens import Tokens
from zmqchat.web.limits.proxies import Operators, Proxies, limit_key

URL = "https://chat.example.com"
INNER = "10.1.2.3"
PROXIES = Proxies([PROXY, "10.0.0.0/8", "2001:db8:1::/48"])
TOKENS = Tokens(b"s" * 32, "test")


@pytest.mark.parametrize(
    ("peer", "told", "address"),
    [
        ("192.0.2.1", None, "192.0.2.1"),
        ("192.0.2.1", "198.51.100.1", "192.0.2.1"),
        (PROXY, None, PROXY),
        (PROXY, "198.51.100.1", "198.51.100.1"),
        (PROXY, "6.6.6.6, 198.51.100.1", "198.51.100.1"),
        (PROXY, f"6.6.6.6,198.51.100.1 , {INNER}", "198.51.100.1"),
        (PROXY, f"10.9.9.9, {INNER}", "10.9.9.9"),
        (PROXY, "198.51.100.1, unknown", PROXY),
        (PROXY, "198.51.100.1, 300.1.1.1", PROXY),
        (PROXY, f"6.6.6.6, 198.51.100.1:50000, {INNER}:443", "198.51.100.1"),
        (PROXY, "[2001:db8:2::1]", "2001:db8:2::1"),
        (PROXY, "[2001:db8:2::1]:443", "2001:db8:2::1"),
        (PROXY, "2001:db8:2::1:50000", "2001:db8:2::1"),
        (PROXY, "2001:db8:2::1:443", "2001:db8:2::1:443"),
        (PROXY, "::ffff:198.51.100.1:443", "198.51.100.1"),
        (PROXY, "6.6.6.6, example.com:443", PROXY),
        (PROXY, "198.51.100.1:", PROXY),
        (PROXY, "", PROXY),
        (PROXY, ",,,", PROXY),
        (PROXY, "x" * 9000, PROXY),
        (PROXY, "::ffff:198.51.100.1", "198.51.100.1"),
        ("::ffff:127.0.0.1", "198.51.100.1", "198.51.100.1"),
        (PROXY, "2001:DB8:2:0:0:0:0:1", "2001:db8:2::1"),
        ("2001:db8:1::5", "2001:db8:2::1", "2001:db8:2::1"),
        ("FE80::1%eth0", None, "fe80::1"),
    ],
)
def test_client_address(peer: str, told: str | None, address: str) -> None:
    """The header is read from the right, past trusted proxies; untrusted or bad entries are not."""
    headers = {} if told is None else {"X_Forwarded_For": told}
    assert PROXIES.client_address(request(peer, **headers)) == address


def test_proxy_headers_are_ignored_without_trusted_proxies() -> None:
    """That is the default."""
    asked = request(PROXY, X_Forwarded_For="198.51.100.1", X_Forwarded_Proto="https")
    assert Proxies([]).client_address(asked) == PROXY
    assert not Proxies([]).is_secure(asked)


@pytest.mark.parametrize(
    ("peer", "protocol", "told", "secure"),
    [
        ("192.0.2.1", "https", None, True),
        ("192.0.2.1", "https", "http", True),
        ("192.0.2.1", "http", None, False),
        ("192.0.2.1", "http", "https", False),
        (PROXY, "http", "https", True),
        (PROXY, "http", "HTTPS ", True),
        (PROXY, "http", "wss", True),
        (PROXY, "http", "https, http", False),
        (PROXY, "http", "http", False),
        (PROXY, "http", "", False),
    ],
)
def test_whether_the_client_uses_tls(
    peer: str, protocol: str, told: str | None, secure: bool
) -> None:
    """Either directly with the node, or according to the last value from a trusted proxy."""
    headers = {} if told is None else {"X_Forwarded_Proto": told}
    assert PROXIES.is_secure(request(peer, protocol, **headers)) is secure


@pytest.mark.parametrize(
    ("address", "key"),
    [
        ("192.0.2.1", "192.0.2.1"),
        ("2001:db8:1:2:3:4:5:6", "2001:db8:1:2::/64"),
        ("2001:db8:1:2::", "2001:db8:1:2::/64"),
        ("::ffff:192.0.2.1", "192.0.2.1"),
        ("0.0.0.0x", "0.0.0.0x"),
    ],
)
def test_what_counts_as_one_address(address: str, key: str) -> None:
    """A client with one IPv6 address controls the whole network."""
    assert limit_key(address) == key


@pytest.mark.parametrize(
    ("peer", "headers", "included"),
    [
        (PROXY, {}, True),
        ("::1", {}, True),
        ("198.51.100.7", {}, True),
        ("198.51.100.8", {}, False),
        (PROXY, {"X_Forwarded_For": "198.51.100.7"}, True),
        (PROXY, {"X_Forwarded_For": PROXY}, True),
        (PROXY, {"X_Forwarded_For": "198.51.100.8"}, False),
        (PROXY, {"X_Forwarded_For": f"{PROXY}, 198.51.100.8"}, False),
        (PROXY, {"X_Forwarded_For": "unknown"}, False),
        (PROXY, {"Forwarded": "for=198.51.100.8"}, False),
        (PROXY, {"Via": "1.1 squid"}, False),
        ("::1", {"X_Forwarded_For": "198.51.100.7"}, False),
        ("::1", {"X_Real_Ip": "198.51.100.8"}, False),
        ("198.51.100.7", {"X_Forwarded_For": PROXY}, False),
        (PROXY, {"Host": "127.0.0.1:8001"}, True),
        ("::1", {"Host": "[::1]:8001"}, True),
        (PROXY, {"Host": "Chat.example.com"}, True),
        (PROXY, {"Host": "evil.example:8001"}, False),
        (PROXY, {"Host": "chat.example.com.evil.example"}, False),
        (PROXY, {"Host": ""}, False),
    ],
)
def test_operator_detection(peer: str, headers: dict[str, str], included: bool) -> None:
    """The request must come from an operator address and name a node, not a foreign host.

    A forwarded address counts only if the proxy is trusted.
    """
    listed = [PROXY, "::1", "198.51.100.7"]
    operators = Operators(listed, PROXIES, lambda: ["https://chat.example.com"], TOKENS, lambda: 0)
    assert operators.is_operator(request(peer, **headers)) is included


@pytest.mark.parametrize(
    ("peer", "hops", "address"),
    [
        (PROXY, INNER, None),  # a gateway may have replaced the visitor's address
        (PROXY, f"{PROXY}, {INNER}", None),
        (PROXY, f"198.51.100.7, {INNER}", None),
        (PROXY, f"10.0.0.5, {INNER}", None),
        (PROXY, f"{INNER}, {PROXY}", None),
        (INNER, "10.9.9.9", None),
        (INNER, None, INNER),
        (INNER, "198.51.100.7", "198.51.100.7"),
        (INNER, f"192.0.2.1, 198.51.100.7, {PROXY}", "198.51.100.7"),
        (INNER, f"198.51.100.7, 192.0.2.1, {PROXY}", None),
        (INNER, "192.0.2.1, 10.0.0.5", "10.0.0.5"),
    ],
)
def test_a_network_of_proxies_vouches_for_no_operator(peer, hops, address):
    listed = [PROXY, "10.0.0.0/8", "10.0.0.5/32", "198.51.100.0/24"]
    operators = Operators(listed, PROXIES, list, TOKENS, lambda: 0)
    headers = {} if hops is None else {"X_Forwarded_For": hops}
    assert operators.find_address(request(peer, **headers)) == address


def test_a_command_is_an_operator_for_a_minute() -> None:
    """From any address and through any proxy, if it has the cluster's secret."""
    now_ms = [1_000_000]
    operators = Operators([], PROXIES, list, TOKENS, lambda: now_ms[0])

    def includes(header: str) -> bool:
        return operators.is_operator(request("198.51.100.9", Via="1.1 squid", Authorization=header))

    good = TOKENS.command_header(now_ms[0])
    assert includes(good)
    assert not includes(Tokens(b"x" * 32, "test").command_header(now_ms[0]))
    assert not includes(good.replace("Command", "Bearer"))
    now_ms[0] += 60_000
    assert not includes(good)


@pytest.mark.parametrize(
    ("peer", "protocol", "headers", "problems"),
    [
        (PROXY, "http", {}, []),
        (PROXY, "http", {"X_Forwarded_For": PROXY, "X_Forwarded_Proto": "https"}, []),
        (PROXY, "http", {"X_Forwarded_For": INNER, "X_Forwarded_Proto": "http"}, ["scheme"]),
        (PROXY, "http", {"Forwarded": f"for={INNER};proto=https"}, ["address", "scheme"]),
        (PROXY, "http", {"Origin": URL}, ["address", "scheme"]),
        (PROXY, "https", {"Origin": URL}, []),
        (PROXY, "https", {"X_Forwarded_For": "unknown"}, ["address"]),
        ("192.0.2.1", "http", {"X_Forwarded_For": INNER}, ["untrusted"]),
        ("192.0.2.1", "https", {"X_Forwarded_For": INNER}, []),
    ],
)
def test_headers_that_switch_a_protection_off(peer, protocol, headers, problems):
    assert Proxies([PROXY], URL).find_problems(request(peer, protocol, **headers)) == problems
