"""Finds the Authentication-Results of the receiving server. Others may be the sender's own."""

import itertools
import re

from zmqchat.features.email.reading.headers import read_sender_check
from zmqchat.features.email.reading.mail import SenderCheck
from zmqchat.features.email.reading.mime import Part

MICROSOFT = "microsoft"
_FASTMAIL = "messagingengine.com"
_HEADER = "authentication-results"
_MAX_HEADERS = 10
_QQ_OR_NETEASE = re.compile(r"(?:^|\.)(?:(?:qq|foxmail|163|126|188)\.com|yeah\.net)\.?(?::\d+)?$")


def find_sender_check(mail: Part, sender: str) -> SenderCheck | None:
    """Read the top header.

    Fastmail writes several in a row, and its Received header separates them from the sender's.
    Other servers write theirs directly above the sender's, so a second one never counts.
    """
    rest = itertools.dropwhile(lambda header: header[0].lower() != _HEADER, mail.headers)
    block = itertools.takewhile(lambda header: header[0].lower() == _HEADER, rest)
    checks = (read_sender_check(mail.decode(value), sender) for _, value in block)
    top = next(checks, None)
    if top is None or normalize_server(top.server) != _FASTMAIL:
        return top
    own = itertools.takewhile(lambda check: check.server == top.server, checks)
    results = [check for check in (top, *itertools.islice(own, _MAX_HEADERS)) if check.dmarc]
    return min(results, key=lambda check: check.dmarc == "pass", default=top)


def normalize_server(name: str) -> str:
    """Return one name for all servers of a provider.

    >>> [normalize_server(name) for name in ("", "phl-mx-01.messagingengine.com", "MX.example")]
    ['microsoft', 'messagingengine.com', 'mx.example']
    """
    name = name.lower()
    if name in ("", "mx.microsoft.com"):
        return MICROSOFT
    return _FASTMAIL if name.endswith(f".{_FASTMAIL}") else name


def is_forgeable(*servers: str | None) -> bool:
    """Whether one of the servers is at a provider where the top header can be the sender's.

    QQ adds none to mail from QQ. NetEase reports no DMARC result, so a "pass" is never its own.
    """
    return any(_QQ_OR_NETEASE.search(server.lower()) for server in servers if server)
