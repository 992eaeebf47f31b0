"""Customer details, from the customer, their browser and the site; and e-mail addresses.

A page can send any value, so its facts are stored apart from those that the site's server has
signed.
"""

from __future__ import annotations

import contextlib
import re
import unicodedata
from typing import Annotated, Any

import idna
import msgspec
from msgspec import Meta

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.names import name_problem

MAX_FIELDS = 20
MAX_FIELD_NAME_CHARS = 40
MAX_FIELD_CHARS = 200
MAX_EMAIL_CHARS = 254

_EXPECTED_EMAIL = f"an e-mail address of at most {MAX_EMAIL_CHARS} characters"
_LOCAL = re.compile(r"[\w.!#$%&'*+/=?^`{|}~-]{1,64}", re.ASCII)
_LABEL = r"[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?"
_DOMAIN = re.compile(rf"(?:{_LABEL}\.)+(?!\d+$){_LABEL}", re.IGNORECASE | re.ASCII)
_MAX_DOMAIN_CHARS = 253
# Zero-width characters, which copied text often contains.
_INVISIBLE = dict.fromkeys(
    (0xAD, 0x200B, 0x200E, 0x200F, *range(0x202A, 0x202F), 0x2060, *range(0x2066, 0x206A), 0xFEFF)
)
_PAGE = re.compile(r"https?://[^\s/?#@]+(/[^\s?#]*)?")

ShortText = Annotated[str, Meta(max_length=64)]


class Visit(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """The page, browser and time zone of a customer, as the browser reports them, "" if unknown."""

    title: Annotated[str, Meta(max_length=200)] = ""  # of the page
    address: Annotated[str, Meta(max_length=1000)] = ""  # of the page, without its query
    site: ShortText = ""
    language: ShortText = ""  # such as de-CH
    browser: ShortText = ""
    system: ShortText = ""
    time_zone: ShortText = ""  # such as Europe/Zurich


class RawFacts(msgspec.Struct, frozen=True):
    """Customer facts as a site sends them, not validated; see `check_facts`."""

    email: Annotated[Any, Meta(extra_json_schema={"type": ["string", "null"]})] = None
    fields: Annotated[Any, Meta(extra_json_schema={"type": ["object", "null"]})] = None


class Facts(msgspec.Struct, frozen=True, omit_defaults=True):
    """Customer facts of a site, after validation."""

    email: str = ""
    fields: dict[str, str | int | float | bool] = {}


class Details(msgspec.Struct, frozen=True, omit_defaults=True):
    """All details of a customer."""

    email: str = ""  # entered by the customer
    visit: Visit = Visit()
    said: Facts = Facts()  # from a page, not proven
    proven: Facts = Facts()  # from a token that the site has signed

    @property
    def any_email(self) -> str:
        """The address to write to, "" if there is none."""
        return self.email or self.proven.email or self.said.email


def check_email(text: str) -> str:
    """Return an e-mail address as it is stored, or ""; raise `Refused` for anything else."""
    try:
        return clean_email(text) if text.strip() else ""
    except ValueError as error:
        raise _bad_argument("email", str(error), text) from None


def is_email(text: str) -> bool:
    try:
        return bool(clean_email(text))
    except ValueError:
        return False


def clean_email(text: str) -> str:
    """Return an address as people write it; raise `ValueError`.

    Removes what keyboards and copying add, and decodes domains, which some browsers encode.

    >>> clean_email("\u200bzoe＠example。com. "), clean_email("info@xn--strae-oqa.de")
    ('zoe@example.com', 'info@straße.de')
    """
    plain = unicodedata.normalize("NFKC", text.translate(_INVISIBLE)).replace("。", ".")
    email = plain.strip().removesuffix(".")
    encoded = smtp_address(email)
    if "@xn--" not in encoded and ".xn--" not in encoded:
        return email
    local, _, domain = email.rpartition("@")
    with contextlib.suppress(idna.IDNAError):  # some registries have emoji, which are not valid
        domain = idna.decode(domain, uts46=True)
    return f"{local}@{domain}"


def smtp_address(email: str) -> str:
    """Return a clean address in the form for SMTP and mail headers; raise `ValueError`.

    Some Japanese providers issued addresses with consecutive dots, which must be quoted.

    >>> smtp_address("info@straße.de"), smtp_address("a..b@example.com")
    ('info@xn--strae-oqa.de', '"a..b"@example.com')
    """
    local, _, domain = email.rpartition("@")
    if len(email) > MAX_EMAIL_CHARS or not _LOCAL.fullmatch(local):
        raise ValueError(_EXPECTED_EMAIL)
    quoted = local if all(local.split(".")) else f'"{local}"'
    return f"{quoted}@{ascii_domain(domain)}"


def ascii_domain(domain: str) -> str:
    """Encode a domain with IDNA 2008; raise `ValueError` if it is invalid.

    Python's own codec uses IDNA 2003, which turns straße.de into strasse.de.
    """
    try:
        encoded = domain if domain.isascii() else idna.encode(domain, uts46=True).decode()
    except idna.IDNAError:
        encoded = ""
    if len(encoded) > _MAX_DOMAIN_CHARS or not _DOMAIN.fullmatch(encoded):
        raise ValueError(_EXPECTED_EMAIL)
    return encoded


def check_visit(visit: Visit) -> Visit:
    if visit.address and not _PAGE.fullmatch(visit.address):
        raise _bad_argument("address", "the address of a page, without its query", visit.address)
    return visit


def check_facts(raw: RawFacts) -> tuple[Facts, list[str]]:
    """Return the valid facts, with all values as text, and why each other one is left out.

    Null means that there is no value, and so does the empty list that PHP writes for no fields.
    """
    email, given = "", raw.fields or {}
    fields: dict[str, Any] = {}
    problems: list[str] = []
    try:
        email = check_email(_to_text("email", raw.email or ""))
    except Refused as refused:
        problems.append(refused.detail)
    if not isinstance(given, dict):
        problems.append(_bad_argument("fields", "an object", type(given).__name__).detail)
        given = {}
    for name, value in given.items():
        if value is None:
            continue
        if len(fields) == MAX_FIELDS:
            problems.append(
                _bad_argument("fields", f"at most {MAX_FIELDS}", str(len(given))).detail
            )
            break
        try:
            fields |= _checked_field(name, value)
        except Refused as refused:
            problems.append(refused.detail)
    return Facts(email, fields), problems


def _checked_field(name: str, value: object) -> dict[str, Any]:
    label = unicodedata.normalize("NFC", name).strip()
    if len(label) > MAX_FIELD_NAME_CHARS or name_problem(label):
        raise _bad_argument("fields", f"names of 1 to {MAX_FIELD_NAME_CHARS} characters", name)
    text = _to_text(f"fields: {label}", value)
    if len(text) > MAX_FIELD_CHARS:
        raise _bad_argument(
            f"fields: {label}", f"at most {MAX_FIELD_CHARS} characters", f"{len(text)}"
        )
    return {label: text}


def _to_text(what: str, value: object) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    if not isinstance(value, str | int | float):
        raise _bad_argument(what, "text, a number or a boolean", type(value).__name__)
    # A surrogate, left where JavaScript has cut an emoji in half, cannot be stored.
    return str(value).encode(errors="replace").decode().strip()


def _bad_argument(what: str, expected: str, got: str) -> Refused:
    return Refused(ErrorCode.BAD_ARGUMENT, f"{what}: expected {expected}, got {got[:80]!r}")
