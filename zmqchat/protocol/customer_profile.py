"""Validates e-mail addresses and the details supplied by customers, browsers and sites.

A page can send arbitrary values. These unverified values are stored in the field ``said``. Values
that the site's server has signed are stored separately, in the field ``proven``.
"""

import contextlib
import re
import unicodedata
from typing import Annotated, Any, Literal

import idna
import msgspec
from msgspec import Meta

from zmqchat.errors import InvalidField, Refused
from zmqchat.protocol.names import name_problem, one_line, without_controls

MAX_FIELDS = 20
MAX_FIELD_NAME_CHARS = 40
MAX_FIELD_CHARS = 200
MAX_EMAIL_CHARS = 254
MAX_TITLE_CHARS = 200
MAX_ADDRESS_CHARS = 1000

_EXPECTED_EMAIL = f"an e-mail address of at most {MAX_EMAIL_CHARS} characters"
_LOCAL_PART = re.compile(r"[\w.!#$%&'*+/=?^`{|}~-]{1,64}", re.ASCII)
_DOMAIN_LABEL = r"[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?"
_DOMAIN = re.compile(rf"(?:{_DOMAIN_LABEL}\.)+(?!\d+$){_DOMAIN_LABEL}", re.IGNORECASE | re.ASCII)
_MAX_DOMAIN_CHARS = 253
# Zero-width characters, which copied text often contains.
_INVISIBLE = dict.fromkeys(
    (0xAD, 0x200B, 0x200E, 0x200F, *range(0x202A, 0x202F), 0x2060, *range(0x2066, 0x206A), 0xFEFF)
)
_PAGE_URL = re.compile(r"https?://[^\s/?#@]+(/[^\s?#]*)?")

ShortText = Annotated[str, Meta(max_length=64)]


class Visit(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """A customer's page, browser and time zone, as reported by the browser ("" if unknown)."""

    title: Annotated[str, Meta(max_length=MAX_TITLE_CHARS)] = ""  # page title
    address: Annotated[str, Meta(max_length=MAX_ADDRESS_CHARS)] = (
        ""  # page URL without the query string
    )
    site: ShortText = ""
    language: ShortText = ""  # such as de-CH
    browser: ShortText = ""
    system: ShortText = ""  # operating system
    time_zone: ShortText = ""  # such as Europe/Zurich
    chat_language: ShortText = ""  # set if it differs from the browser's

    @property
    def used_language(self) -> str:
        return self.chat_language or self.language


class RawAttributes(msgspec.Struct, frozen=True):
    """Unvalidated customer attributes sent by a site; see `check_attributes`."""

    email: Annotated[Any, Meta(extra_json_schema={"type": ["string", "null"]})] = None
    fields: Annotated[Any, Meta(extra_json_schema={"type": ["object", "null"]})] = None


class CustomerAttributes(msgspec.Struct, frozen=True, omit_defaults=True):
    """Validated customer attributes supplied by a site."""

    email: str = ""
    fields: dict[str, str | int | float | bool] = {}
    # Only from a token with the claim ``email_verified: true``.
    is_email_verified: bool = msgspec.field(default=False, name="emailVerified")


class Details(msgspec.Struct, frozen=True, omit_defaults=True):
    """Everything known about a customer."""

    email: str = ""  # entered by the customer or an agent
    visit: Visit = Visit()
    # Unverified values sent by a page.
    said: CustomerAttributes = CustomerAttributes()
    # Verified values from a token signed by the site.
    proven: CustomerAttributes = CustomerAttributes()

    @property
    def preferred_email(self) -> str:
        """Where e-mails go: the entered address, or else the site's; "" if there is none."""
        return self.email or self.proven.email or self.said.email

    def gets_mail_at(self, address: str) -> bool:
        """Whether a chat's e-mails go to this address. Any other that it once had is *former*."""
        return bool(address) and _to_comparable(address) == _to_comparable(self.preferred_email)


def _to_comparable(address: str) -> str:
    return (clean_email(address) if is_email(address) else address).lower()


class Edits(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """Where the current values came from. One applies only while it equals the current value."""

    name: str = ""  # entered by an agent, like ``email``
    replaced_name: str = ""  # the name that the customer or the site had given
    email: str = ""
    links_revoked_at: int = 0  # links in earlier e-mails no longer open the conversation
    verified_email: str = ""  # its link was opened in the browser that had entered it
    disowned: tuple[str, ...] = ()  # hashes of the addresses whose holders refused the conversation


AddressSource = Literal["customer", "agent", "site", "page", "channel"]


class CustomerAddress(msgspec.Struct, frozen=True):
    """One of a customer's e-mail addresses."""

    address: str
    source: AddressSource
    verified: bool


def list_addresses(details: Details, edits: Edits) -> list[CustomerAddress]:
    """List a customer's distinct addresses, starting with the one that e-mails go to."""
    verified = {details.proven.email.lower() if details.proven.is_email_verified else ""}
    if edits.verified_email == details.email:
        verified.add(details.email.lower())
    sources: list[tuple[str, AddressSource]] = [
        (details.email, "agent" if details.email == edits.email else "customer"),
        (details.proven.email, "site"),
        (details.said.email, "page"),
    ]
    found: dict[str, CustomerAddress] = {}
    for address, source in sources:
        if key := address.lower():
            found.setdefault(key, CustomerAddress(address, source, key in verified))
    return list(found.values())


def email_for_customer(details: Details, edits: Edits) -> str:
    """Return the address that the customer's page may show.

    It is never one that an agent entered: the visitor may only claim to be its owner.
    """
    if details.email == edits.email:
        details = msgspec.structs.replace(details, email="")
    return details.preferred_email


def check_email(text: str) -> str:
    """Normalize an e-mail address. Return "" if it is blank; raise `Refused` if it is invalid."""
    try:
        return clean_email(text) if text.strip() else ""
    except ValueError as error:
        raise _bad_argument("email", str(error), text, reason="invalid_email") from None


def is_email(text: str) -> bool:
    try:
        return bool(clean_email(text))
    except ValueError:
        return False


def clean_email(text: str) -> str:
    """Return an address in its human-readable form; raise `ValueError` if it is invalid.

    Removes stray characters from typing or pasting, and decodes the Punycode domains that some
    browsers submit.

    >>> clean_email("\u200bzoe＠example。com. "), clean_email("info@xn--strae-oqa.de")
    ('zoe@example.com', 'info@straße.de')
    """
    normalized = unicodedata.normalize("NFKC", text.translate(_INVISIBLE)).replace("。", ".")
    email = normalized.strip().removesuffix(".")
    encoded = smtp_address(email)
    if "@xn--" not in encoded and ".xn--" not in encoded:
        return email
    local, _, domain = email.rpartition("@")
    with contextlib.suppress(idna.IDNAError):  # emoji domains exist, but are not valid IDNA
        domain = idna.decode(domain, uts46=True)
    return f"{local}@{domain}"


def smtp_address(email: str) -> str:
    """Encode a normalized address for SMTP and e-mail headers; raise `ValueError` if invalid.

    Some Japanese providers issued addresses with consecutive dots, which must be quoted.

    >>> smtp_address("info@straße.de"), smtp_address("a..b@example.com")
    ('info@xn--strae-oqa.de', '"a..b"@example.com')
    """
    local, _, domain = email.rpartition("@")
    if len(email) > MAX_EMAIL_CHARS or not _LOCAL_PART.fullmatch(local):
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
    visit = Visit(*map(one_line, msgspec.structs.astuple(visit)))
    if visit.address and not _PAGE_URL.fullmatch(visit.address):
        raise _bad_argument("address", "a page URL without its query string", visit.address)
    return visit


def check_attributes(raw: RawAttributes) -> tuple[CustomerAttributes, list[str]]:
    """Return the valid attributes as strings, and an error message for each invalid one.

    Null is treated as missing. So is an empty list, which PHP produces for an empty object.
    """
    email, raw_fields = "", raw.fields or {}
    fields: dict[str, Any] = {}
    problems: list[str] = []
    try:
        email = check_email(_to_text("email", raw.email or ""))
    except Refused as refused:
        problems.append(refused.detail)
    if not isinstance(raw_fields, dict):
        problems.append(_bad_argument("fields", "an object", type(raw_fields).__name__).detail)
        raw_fields = {}
    for name, value in raw_fields.items():
        if value is None:
            continue
        if len(fields) == MAX_FIELDS:
            problems.append(
                _bad_argument("fields", f"at most {MAX_FIELDS}", str(len(raw_fields))).detail
            )
            break
        try:
            fields |= validate_field(name, value)
        except Refused as refused:
            problems.append(refused.detail)
    return CustomerAttributes(email, fields), problems


def validate_field(name: str, value: object) -> dict[str, Any]:
    label = unicodedata.normalize("NFC", name).strip()
    if len(label) > MAX_FIELD_NAME_CHARS or name_problem(label):
        raise _bad_argument("fields", f"names of 1 to {MAX_FIELD_NAME_CHARS} characters", name)
    text = _to_text(f"fields: {label}", value)
    if len(text) > MAX_FIELD_CHARS:
        raise _bad_argument(
            f"fields: {label}", f"at most {MAX_FIELD_CHARS} characters", f"{len(text)}"
        )
    return {label: without_controls(text)}


def _to_text(field: str, value: object) -> str:
    if isinstance(value, bool):
        return str(value).lower()
    if not isinstance(value, str | int | float):
        raise _bad_argument(field, "text, a number or a boolean", type(value).__name__)
    # Replace lone surrogates, which cannot be stored. They appear when JavaScript cuts an emoji
    # in half.
    return str(value).encode(errors="replace").decode().strip()


def _bad_argument(field: str, expected: str, actual: str, reason: str | None = None) -> Refused:
    return InvalidField(field, f"expected {expected}, got {actual[:80]!r}", reason=reason)
