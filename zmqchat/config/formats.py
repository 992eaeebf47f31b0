"""Formats of single values in nodes.yaml. Each has a description, a validator and a normalizer.

`rules` validates combinations of values.
"""

import ipaddress
import re
import string
import unicodedata
from collections.abc import Callable
from typing import NamedTuple
from urllib.parse import quote

import webcolors

from zmqchat.config import database_url
from zmqchat.config.days_off import list_days, normalize_days_off
from zmqchat.config.opening_hours import (
    is_zone,
    normalize_zone,
    parse_shifts,
)
from zmqchat.i18n.language_files import normalize_tag
from zmqchat.protocol.customer_profile import (
    MAX_FIELD_CHARS,
    MAX_FIELD_NAME_CHARS,
    ascii_domain,
    clean_email,
    is_email,
)
from zmqchat.protocol.file_types import FILE_TYPES
from zmqchat.protocol.names import MAX_NAME_CHARS, name_problem, one_line
from zmqchat.protocol.search_text import fold_letters
from zmqchat.protocol.webhooks import WEBHOOK_KINDS

_HOST = r"\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?"
_ADDRESS = re.compile(rf"({_HOST}):([0-9]{{1,5}})")
_ORIGIN = re.compile(rf"(https?)://({_HOST})(?::([0-9]{{1,5}}))?")
_ANY_ORIGIN = re.compile(rf"([a-z][a-z0-9+.-]*)://({_HOST})(?::([0-9]{{1,5}}))?")
# Schemes that browsers define. The first alternative also covers mistakes such as "htps".
_BROWSER_SCHEME = re.compile(r"[htps]+|wss?|ftp|file|data|blob|about|javascript")
_IMAGE_URL = re.compile(r"(https?://[^/\s]+)/[^\s\"'()\\]*")
_HTTP_URL = re.compile(r"(https?://[^/?#\s]+)(?:[/?][!-\"$-~]*)?")
_UPLOADED_PICTURE = re.compile(r"/api/pictures/[0-9a-f]{32}")
_LANGUAGE = re.compile(r"[a-z]{2,3}(?:-[a-z0-9]{2,8}){0,3}")
_IDENTIFIER = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]*")
_SQLITE = re.compile(r"sqlite:///([^?#]+)")
_MESH_KEY = re.compile(r"[0-9A-Fa-f]{64}")

MAX_LINK_CHARS = 1000
MAX_TITLE_CHARS = 60
MAX_TEXT_CHARS = 1000
MAX_WORD_CHARS = 60
MAX_QUESTIONS, MAX_QUESTION_CHARS = 3, 80
_MAX_PORT = 65_535
_DEFAULT_PORTS = {"http": "80", "https": "443"}


class ValueFormat(NamedTuple):
    """The format of a string value: a description (``expected``) and a validator.

    ``normalize`` returns the canonical spelling, and leaves invalid text unchanged.
    If ``secret`` is set, error messages never show the value.
    """

    expected: str
    is_valid: Callable[[str], bool]
    secret: bool = False
    normalize: Callable[[str], str] = str.strip


class Address(NamedTuple):
    """An address to listen on or connect to; IPv6 hosts have no brackets."""

    host: str
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    @property
    def is_loopback(self) -> bool:
        ip = _parse_ip(self.host)
        return self.host == "localhost" if ip is None else ip.is_loopback

    @property
    def is_wildcard(self) -> bool:
        ip = _parse_ip(self.host)
        return ip is not None and ip.is_unspecified


def parse_address(text: str) -> Address | None:
    """Parse ``host:port`` (``[host]:port`` for IPv6); return None if it is invalid."""
    if (match := _ADDRESS.fullmatch(text)) is None or int(match[2]) > _MAX_PORT:
        return None
    return Address(match[1].strip("[]"), int(match[2])) if _is_host(match[1]) else None


def parse_listen_address(text: str) -> Address | None:
    """Parse an address to listen on, like `parse_address`; ``*`` is the same as ``[::]``."""
    host, _, port = text.rpartition(":")
    return parse_address(f"[::]:{port}" if host == "*" else text)


def parse_endpoint(text: str) -> Address | None:
    """Parse ``tcp://host:port``; return None if it is invalid."""
    scheme, _, rest = text.partition("://")
    return parse_listen_address(rest) if scheme == "tcp" else None


def sqlite_path(url: str) -> str | None:
    match = _SQLITE.fullmatch(url)
    return match[1] if match is not None and match[1] != ":memory:" else None


def parse_network(text: str) -> ipaddress.IPv4Network | ipaddress.IPv6Network | None:
    try:
        return ipaddress.ip_network(text)
    except ValueError:
        return None


def _is_origin(text: str) -> bool:
    # Browsers send an origin in lower case and without a default port, and origins are compared
    # as strings.
    if (match := _ORIGIN.fullmatch(text)) is None or text != text.lower():
        return False
    scheme, host, port = match.groups()
    if port is not None and (not 0 < int(port) <= _MAX_PORT or port == _DEFAULT_PORTS[scheme]):
        return False
    return _is_host(host)


def is_app_origin(text: str) -> bool:
    """Whether this is an origin with a packaged app's own scheme."""
    if (match := _ANY_ORIGIN.fullmatch(text)) is None or text != text.lower():
        return False
    scheme, host, port = match.groups()
    if _BROWSER_SCHEME.fullmatch(scheme):
        return False
    return 0 < int(port or 1) <= _MAX_PORT and _is_host(host)


def _normalize_origin(text: str) -> str:
    """Normalize an origin as browsers do: lower-case ASCII, no default port, no trailing slash."""
    scheme, separator, rest = text.strip().lower().removesuffix("/").partition("://")
    host, colon, port = rest.partition(":")
    if not host.isascii():
        try:
            host = ascii_domain(host)
        except ValueError:
            return text
    is_default = port == _DEFAULT_PORTS.get(scheme)
    return f"{scheme}{separator}{host}{'' if is_default else colon + port}"


def _normalize_colour(text: str) -> str:
    """Convert colours such as ``#FFF``, ``2f6b3a`` and ``Hot pink`` to #rrggbb."""
    name = "".join(text.lower().split())
    digits = re.fullmatch(r"#?([0-9a-f]{3}|[0-9a-f]{6})", name)
    try:
        return str(
            webcolors.normalize_hex(f"#{digits[1]}") if digits else webcolors.name_to_hex(name)
        )
    except ValueError:
        return text


def _normalize_title(text: str) -> str:
    """Apply `one_line`, unless it would only change spaces, such as a no-break space."""
    title, cleaned = text.strip(), one_line(text)
    is_harmless = len(title.splitlines()) == 1 and cleaned.split() == title.split()
    return title if is_harmless or not cleaned else cleaned


def split_field_rule(text: str) -> tuple[str, str]:
    """Return the name and the value.

    >>> split_field_rule("Plan=Pro"), split_field_rule("Key = a=b"), split_field_rule("Plan")
    (('Plan', 'Pro'), ('Key', 'a=b'), ('Plan', ''))
    """
    name, _, value = one_line(text).partition("=" if "=" in text else "\N{FULLWIDTH EQUALS SIGN}")
    return name.strip(), value.strip()


def _is_field_rule(text: str) -> bool:
    name, value = split_field_rule(text)
    fits = 0 < len(name) <= MAX_FIELD_NAME_CHARS and 0 < len(value) <= MAX_FIELD_CHARS
    return fits and not value.startswith("=")  # "Plan == Pro" would never match


def _normalize_field_rule(text: str) -> str:
    return " = ".join(split_field_rule(text)) if _is_field_rule(text) else text


def _is_sender(text: str) -> bool:
    return is_email(text if "@" in text else f"any@{text}")


def _normalize_sender(text: str) -> str:
    """Spell an address or a domain as in a parsed mail."""
    sender = text.strip().lower().removeprefix("@")
    if not _is_sender(sender):
        return text
    prefix = "" if "@" in sender else "any@"
    return clean_email(prefix + sender).removeprefix(prefix)


def _is_image_url(text: str) -> bool:
    if _UPLOADED_PICTURE.fullmatch(text):
        return True
    match = _IMAGE_URL.fullmatch(text)
    return match is not None and _is_origin(match[1].lower())


def origin_of(url: str) -> str:
    """Return the normalized origin of an HTTP URL, or "" if the URL is not valid."""
    match = _HTTP_URL.fullmatch(url)
    return ORIGIN.normalize(match[1]) if match and _is_http_url(url) else ""


def _is_http_url(text: str) -> bool:
    match = _HTTP_URL.fullmatch(text)
    origin = None if match is None else _ORIGIN.fullmatch(match[1])
    return origin is not None and int(origin[3] or 1) <= _MAX_PORT and _is_host(origin[2])


def _is_page_prefix(text: str) -> bool:
    url = f"https://host{text}" if text.startswith("/") else text
    return _is_http_url(url.replace("#", "/"))


def _is_host(text: str) -> bool:
    # A host that starts with a bracket or ends in a number must be an IP address.
    looks_numeric = text.startswith("[") or text.rpartition(".")[2].isdecimal()
    return not looks_numeric or _parse_ip(text.strip("[]")) is not None


def _parse_ip(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(host)
    except ValueError:
        return None


IDENTIFIER = ValueFormat(
    f"1 to {MAX_NAME_CHARS} letters, digits, dots, dashes or underscores, starting with a letter"
    " or digit",
    lambda text: len(text) <= MAX_NAME_CHARS and _IDENTIFIER.fullmatch(text) is not None,
)
SLUG = ValueFormat(
    "1 to 32 lower-case letters, digits or dashes, starting with a letter or digit",
    lambda text: re.fullmatch(r"[a-z0-9][a-z0-9-]{0,31}", text) is not None,
)
PAGE_PREFIX = ValueFormat(
    "a path such as /pricing, or a URL such as https://shop.example.com/pricing",
    _is_page_prefix,
    normalize=lambda text: quote(text.strip(), safe=string.punctuation),
)
ACCOUNT = ValueFormat(
    f"a name of 1 to {MAX_NAME_CHARS} characters, without control characters",
    lambda text: name_problem(text) is None,
    normalize=lambda text: unicodedata.normalize("NFC", text).strip(),
)
DOMAIN = ValueFormat(
    "a lower-case domain name, such as chat.example.com",
    lambda text: re.fullmatch(r"([a-z0-9-]+\.)+[a-z][a-z0-9-]*", text) is not None,
)
HOST_PORT = ValueFormat("host:port", lambda text: parse_address(text) is not None)
LISTEN_ADDRESS = ValueFormat("host:port", lambda text: parse_listen_address(text) is not None)
ENDPOINT = ValueFormat("tcp://host:port", lambda text: parse_endpoint(text) is not None)
ORIGIN = ValueFormat(
    "http://host[:port] or https://host[:port], without a path",
    _is_origin,
    normalize=_normalize_origin,
)
SITE_ORIGIN = ValueFormat(
    f"{ORIGIN.expected}, or an app's origin such as capacitor://localhost",
    lambda text: _is_origin(text) or is_app_origin(text),
    normalize=_normalize_origin,
)
NETWORK = ValueFormat(
    "an IP address or a network, such as 192.0.2.7, 10.0.0.0/8 or 2001:db8::/32",
    lambda text: parse_network(text) is not None,
)
TITLE = ValueFormat(
    f"1 to {MAX_TITLE_CHARS} characters",
    lambda text: 1 <= len(text.strip()) <= MAX_TITLE_CHARS,
    normalize=_normalize_title,
)
TEXT = ValueFormat(f"at most {MAX_TEXT_CHARS} characters", lambda text: len(text) <= MAX_TEXT_CHARS)
QUESTIONS = ValueFormat(
    f"at most {MAX_QUESTIONS} lines of at most {MAX_QUESTION_CHARS} characters",
    lambda text: (
        text.count("\n") < MAX_QUESTIONS and max(map(len, text.split("\n"))) <= MAX_QUESTION_CHARS
    ),
    normalize=lambda text: "\n".join(filter(None, map(str.strip, text.splitlines()))),
)
QUESTION_ARTICLE = ValueFormat(
    "an article's address, a space and a question, such as 'returns Can I send it back?'",
    lambda text: re.fullmatch(rf"[^\s/]+ .{{1,{MAX_QUESTION_CHARS}}}", text) is not None,
    normalize=lambda text: " ".join(text.strip().split(maxsplit=1)),
)
LANGUAGE = ValueFormat(
    "a language tag, such as en, de or pt-br",
    lambda text: _LANGUAGE.fullmatch(text) is not None,
    normalize=normalize_tag,
)
TIME_ZONE = ValueFormat(
    "a time zone, such as Europe/Berlin or Asia/Shanghai", is_zone, normalize=normalize_zone
)
SHIFTS = ValueFormat(
    'hours such as "9:00-17:00", "9:00-12:30, 13:30-17:00" or "22:00-6:00", or "closed"',
    lambda text: parse_shifts(text) is not None,
)
DAYS_OFF = ValueFormat(
    "a date such as 2026-12-25, a yearly date such as 12-25, or a range of up to a year such as"
    " 2026-12-24..2027-01-02",
    lambda text: bool(list_days(text)),
    normalize=normalize_days_off,
)
COLOUR = ValueFormat(
    "a colour in #rrggbb format or a CSS colour name",
    lambda text: re.fullmatch("#[0-9A-Fa-f]{6}", text) is not None,
    normalize=_normalize_colour,
)
KEY_NAME = ValueFormat(
    "1 to 32 lower-case letters, digits or underscores, starting with a letter",
    lambda text: re.fullmatch(r"[a-z][a-z0-9_]{0,31}", text) is not None,
)
IMAGE_URL = ValueFormat("an image URL such as https://host/path", _is_image_url)
LINK_URL = ValueFormat(
    f"an http or https URL of at most {MAX_LINK_CHARS:,} characters",
    lambda text: len(text) <= MAX_LINK_CHARS and _is_http_url(text.replace("#", "/")),
)
HTTP_URL = ValueFormat("a URL of the form https://host[:port]/path", _is_http_url, secret=True)
ISSUER = ValueFormat(
    "a URL of at most 255 characters, such as https://id.example.com/realms/shop",
    lambda text: _is_http_url(text) and "?" not in text and len(text) <= 255,
    normalize=lambda text: text.strip().removesuffix("/.well-known/openid-configuration"),
)
WEBHOOK_EVENT = ValueFormat(
    f"one of {', '.join(WEBHOOK_KINDS)}", lambda text: text in WEBHOOK_KINDS
)
EMAIL = ValueFormat("an e-mail address", lambda text: text.isascii() and is_email(text))
SENDER = ValueFormat(
    "an e-mail address or a domain, such as bank.example", _is_sender, normalize=_normalize_sender
)
WORD = ValueFormat(
    f"a word or phrase of at most {MAX_WORD_CHARS} characters",
    lambda text: len(text) <= MAX_WORD_CHARS and any(map(str.isalnum, fold_letters(text))),
    normalize=one_line,
)
FIELD_RULE = ValueFormat(
    f"a field's name of at most {MAX_FIELD_NAME_CHARS} characters, = and a value of at most"
    f" {MAX_FIELD_CHARS}, such as Plan = Enterprise",
    _is_field_rule,
    normalize=_normalize_field_rule,
)
FILE = ValueFormat("a file path", lambda text: text.strip() != "" and "\0" not in text)
FILE_TYPE = ValueFormat(f"one of {', '.join(FILE_TYPES)}", lambda text: text in FILE_TYPES)
MESH_KEY = ValueFormat(
    "64 hexadecimal digits, as generated by zmqchat keygen",
    lambda text: _MESH_KEY.fullmatch(text) is not None,
    secret=True,
)
DATABASE = ValueFormat(
    f"sqlite:///path or {database_url.FORMAT}",
    lambda text: sqlite_path(text) is not None or database_url.is_server_url(text),
    secret=True,  # a connection string in another form may have a password anywhere
)
