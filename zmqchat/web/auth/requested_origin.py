"""The origin under which a client has reached a node that does not know its public URL.

Only localhost and IP addresses count: another site can point a name of its own at the node (DNS
rebinding). The result is for the requesting client alone. Never build a link from it.
"""

import ipaddress
import re

from zmqchat.config.environment import URL_VARIABLE

URL_ADVICE = (
    f"set {URL_VARIABLE} to the chat's public address, as in {URL_VARIABLE}=https://chat.example.com;"
    " without it, the chat works only as localhost or by IP address"
)

_HOST = re.compile(r"(?:localhost|(?P<v4>[0-9.]+)|\[(?P<v6>[0-9a-f:.]+)\])(?::[0-9]{1,5})?")


def origin_from_host(host: str, *, is_secure: bool) -> str | None:
    """Return the origin for a Host header, or None if the header cannot be trusted."""
    match = _HOST.fullmatch(host.lower())
    if match is None:
        return None
    try:
        if match["v4"]:
            ipaddress.IPv4Address(match["v4"])
        if match["v6"]:
            ipaddress.IPv6Address(match["v6"])
    except ValueError:
        return None
    return f"{'https' if is_secure else 'http'}://{match[0]}"
