"""Parser for database server URLs: ``mysql://user@host:port/name?option=value``.

These URLs never contain the password, so they are safe to log.
"""

import re
from typing import NamedTuple
from urllib.parse import SplitResult, parse_qsl, unquote, urlsplit

SCHEMES = ("mysql", "mariadb")  # both use the MySQL protocol
FORMAT = "mysql://user@host[:port]/name[?option=value]"
DEFAULT_PORT = 3306
PASSWORD_OPTION = re.compile(r"(?i:pass(?:word\d?|wd)?|pwd)\s*=")  # in other connection strings

_SWITCHES = ("ssl_verify_identity", "multi_statements")  # other options take an absolute file path
OPTIONS = ("socket", "ssl_ca", "ssl_cert", "ssl_key", *_SWITCHES)


class ServerUrl(NamedTuple):
    """A parsed database server URL; certificates are PEM files."""

    scheme: str
    user: str
    host: str
    port: int
    name: str
    socket: str | None = None  # Unix socket, instead of host and port
    ssl_ca: str | None = None  # CA that verifies the server certificate; enables TLS
    ssl_cert: str | None = None  # client certificate, with its key
    ssl_key: str | None = None
    ssl_verify_identity: bool = True  # the certificate must be for this host
    multi_statements: bool = True  # a transaction's statements may share a request

    def __str__(self) -> str:
        location = self.socket or f"{self.host}:{self.port}"
        return f"{self.scheme}://{self.user}@{location}/{self.name}"


def is_server_url(text: str) -> bool:
    """Whether a URL has a database server's scheme. Use `parse` to validate the rest."""
    return text.partition(":")[0] in SCHEMES


def parse(text: str) -> ServerUrl:
    """Parse a URL; raise ValueError with the cause if it is invalid.

    The error never contains the URL, since it may include a password.
    """
    if not text.isprintable():
        raise ValueError(f"expected {FORMAT}, without control characters")
    try:
        parts = urlsplit(text)
        port = parts.port or DEFAULT_PORT
    except ValueError:
        raise ValueError(f"expected {FORMAT}; invalid host or port") from None
    if parts.password is not None or PASSWORD_OPTION.search(unquote(text)):
        raise ValueError("the URL must not contain the password; set ZMQCHAT_DB_PASSWORD instead")
    name = unquote(parts.path.removeprefix("/"))
    if not (parts.username and parts.hostname and name) or "/" in name or parts.fragment:
        raise ValueError(f"expected {FORMAT}; user, host or name is missing or invalid")
    return ServerUrl(
        parts.scheme,
        unquote(parts.username or ""),
        parts.hostname or "",
        port,
        name,
        **_parse_options(parts),  # type: ignore[arg-type]  # each value matches its field's type
    )


def _parse_options(parts: SplitResult) -> dict[str, str | bool]:
    options: dict[str, str | bool] = {}
    for option, value in parse_qsl(parts.query, keep_blank_values=True):
        if option.lower() in ("ssl-mode", "ssl_mode", "sslmode"):  # common in providers' URLs
            raise ValueError(
                f"unknown option {option}; for TLS, replace it with ssl_ca=/path/to/ca.pem,"
                " the certificate of the server's CA"
            )
        if option not in OPTIONS:
            shown = "***" if "@" in parts.query else option  # the rest of a password with a ?
            raise ValueError(f"unknown option {shown}; expected one of {', '.join(OPTIONS)}")
        if option in _SWITCHES:
            if value not in ("true", "false"):
                raise ValueError(f"{option}: expected true or false, got {value}")
            options[option] = value == "true"
        elif not value.startswith("/"):
            raise ValueError(f"{option}: expected an absolute path, got {value or 'nothing'}")
        else:
            options[option] = value
    if ("ssl_cert" in options) != ("ssl_key" in options):
        raise ValueError("ssl_cert and ssl_key must be set together")
    if "ssl_ca" not in options and any(option.startswith("ssl") for option in options):
        raise ValueError("ssl_ca is missing; it is required to verify the server certificate")
    return options
