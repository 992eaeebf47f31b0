"""Normalizes user input and explains why invalid values are rejected.

Forms are more lenient than nodes.yaml, because they immediately show how the input was parsed.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any
from urllib.parse import quote, urlsplit

import msgspec

from zmqchat.config import formats
from zmqchat.config.cards import (
    GROUP_CHAT_LABEL,
    GROUP_CHAT_SECTION,
    CardId,
    Values,
)
from zmqchat.config.days_off import expand_days_off
from zmqchat.config.key_specs import KeySpec
from zmqchat.config.opening_hours import describe_ambiguity, normalize_hours
from zmqchat.config.values import find_errors, format_value, is_valid, normalize
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.names import is_blank, one_line
from zmqchat.settings.pasted_lists import (
    AmbiguousEntryError,
    split_senders,
    split_words,
    split_words_strictly,
)
from zmqchat.settings.sections import all_sections, editable_keys

MAX_ITEMS = 400  # the maximum number of list entries, or of translations of one text
MAX_ADDRESS_CHARS = 255
_MAX_PASTED_CHARS = 30_000  # of one line
_MAX_CHARS = {
    formats.TITLE: formats.MAX_TITLE_CHARS,
    formats.ORIGIN: MAX_ADDRESS_CHARS,
    formats.SITE_ORIGIN: MAX_ADDRESS_CHARS,
    formats.HOST_PORT: MAX_ADDRESS_CHARS,
}
_ADDRESS_FORMATS = (
    formats.ORIGIN,
    formats.SITE_ORIGIN,
    formats.HTTP_URL,
    formats.IMAGE_URL,
    formats.LINK_URL,
    formats.HOST_PORT,
    formats.ISSUER,
)
_FILE_NAME = re.compile(r"[^/?#]+\.(php|html?|aspx?|jsp)([/?#]|$)", re.IGNORECASE)
_URL_PUNCTUATION = "%/?#[]@!$&*+,;=:"
_URL = re.compile(r"(?:(?P<scheme>[A-Za-z]+)://)?(?P<host>[^/?#\s]+)(?P<rest>(?:[/?#].*)?)")


class SettingProblem(msgspec.Struct, frozen=True):
    """Why a value was rejected. ``reason`` is a stable code (see docs/owners/settings.md)."""

    path: str
    reason: str
    message: str
    entry: str | msgspec.UnsetType = msgspec.UNSET  # the first invalid word, sender or field rule


class InvalidSetting(Refused):
    """A change was rejected, and nothing was stored."""

    def __init__(self, problems: Sequence[SettingProblem]) -> None:
        super().__init__(
            ErrorCode.INVALID_SETTING, "; ".join(problem.message for problem in problems)
        )
        self.problems = problems
        self.data = {"problems": problems}


def make_problem(card_id: CardId, path: str, reason: str, text: str) -> SettingProblem:
    return SettingProblem(path, reason, f"{card_id.label}: {path}: {text}")


def is_valid_id(card_id: CardId) -> bool:
    section = all_sections().get(card_id.section)
    return section is not None and section.is_valid_id(card_id.item_id)


def parse_card_id(section: str, item: str) -> CardId:
    card_id = CardId(GROUP_CHAT_SECTION if section == GROUP_CHAT_LABEL else section, item)
    if section != card_id.section_label or not is_valid_id(card_id):
        name = str(CardId(section, item))
        raise Refused(ErrorCode.NOT_FOUND, f"unknown settings section {name[:100]!r}")
    return card_id


def parse_changes(
    card_id: CardId,
    raw_values: Mapping[str, Any],
    *,
    is_strict: bool = False,
    is_import: bool = False,
) -> Values:
    """Normalize the values, replacing empty values with their defaults.

    Raises `Refused` if any value is invalid, or with ``is_strict``, for a word such as 1,000.
    Hours such as 9:00-5:00 are refused too, except in an import: exports have them for a night.
    """
    keys, parsers = editable_keys(card_id.section), all_sections()[card_id.section].parsers
    values = dict(raw_values)
    problems = []
    for path, value in raw_values.items():
        try:
            if path in keys:
                if not is_import:
                    _refuse_ambiguous_hours(value, keys[path])
                entries = _split_entries(value, keys[path], is_strict=is_strict)
                values[path] = _parse(entries, keys[path], parsers.get(path))
        except AmbiguousEntryError as error:
            entry = format_value(error.entry)
            message = f"{card_id.label}: {path}: {entry} is ambiguous: {error}"
            problems.append(SettingProblem(path, "invalid", message, entry))
            continue
        if problem := check_value(card_id, path, values[path]):
            problems.append(problem)
    if problems:
        raise InvalidSetting(problems)
    return values


def check_value(card_id: CardId, path: str, value: object) -> SettingProblem | None:
    key = editable_keys(card_id.section).get(path)
    if key is None:
        return make_problem(
            card_id, path[:100], "unknown", "unknown key, or allowed in nodes.yaml only"
        )
    if value is None and key.required:
        return make_problem(card_id, path, "required", "must not be empty")
    items = _as_list(value)
    if len(items) > MAX_ITEMS:
        return make_problem(card_id, path, "too_long", f"expected at most {MAX_ITEMS} entries")
    value_format = (key.item_spec or key).value_format or formats.TEXT
    if value_format.is_valid is formats.HOST_PORT.is_valid:  # also with another description
        value_format = formats.HOST_PORT
    limit = _MAX_CHARS.get(value_format, formats.MAX_TEXT_CHARS)
    if any(isinstance(item, str) and len(item) > limit for item in items):
        return make_problem(card_id, path, "too_long", f"expected at most {limit} characters")
    if (error := next(find_errors(value, key, path), None)) is not None:
        return SettingProblem(path, "invalid", f"{card_id.label}: {error}", _name_entry(items, key))
    if value_format in _ADDRESS_FORMATS and not all(map(_has_valid_host, filter(None, items))):
        return make_problem(card_id, path, "invalid", "invalid host name")
    return None


def _name_entry(items: list[Any], key: KeySpec) -> str | msgspec.UnsetType:
    """Return the first invalid entry of a pasted list, which the form cannot find by itself."""
    spec = key.item_spec
    if spec is None or spec.value_format not in (*_SPLITTERS, formats.FIELD_RULE):
        return msgspec.UNSET
    return next((format_value(item) for item in items if not is_valid(item, spec)), msgspec.UNSET)


def _has_valid_host(address: str) -> bool:
    """Return False for hosts that resolvers and URL parsers reject, such as ``shop..example``."""
    try:
        (urlsplit(address if "/" in address else f"//{address}").hostname or "").encode("idna")
    except ValueError:
        return False
    return re.search(r"^(\w+://)?\[[\d.]+\]", address) is None  # IPv4 in brackets


def _as_list(value: object) -> list[Any]:
    if isinstance(value, dict):
        return list(value.values())
    return value if isinstance(value, list) else [value]


def _is_empty(value: object) -> bool:
    return value is None or (isinstance(value, str) and is_blank(value))


def _parse(value: Any, key: KeySpec, parser: Callable[[str], str] | None) -> Any:
    if _is_empty(value):
        return None if key.required else key.default
    if key.item_spec is not None and isinstance(value, list) and len(value) <= MAX_ITEMS:
        items = [_parse(item, key.item_spec, parser) for item in value if not _is_empty(item)]
        if key.item_spec.value_format is formats.DAYS_OFF and all(
            isinstance(item, str) for item in items
        ):
            return expand_days_off(items)
        return [item for index, item in enumerate(items) if item not in items[:index]]
    if isinstance(value, str) and len(value) <= formats.MAX_TEXT_CHARS:
        if key.range is not None and value.strip().isdecimal():
            return int(value)
        if parser := parser or _PARSERS.get(key.value_format):
            value = parser(value.strip())
    if key.is_map and isinstance(value, dict):
        value = {
            name: "" if isinstance(text, str) and is_blank(text) else text
            for name, text in value.items()
        }
    return normalize(value, key)


def _refuse_ambiguous_hours(value: object, key: KeySpec) -> None:
    is_text = isinstance(value, str) and len(value) <= formats.MAX_TEXT_CHARS
    if (
        is_text
        and key.value_format is formats.SHIFTS
        and (advice := describe_ambiguity(str(value)))
    ):
        raise AmbiguousEntryError(str(value), advice)


def _split_entries(value: object, key: KeySpec, *, is_strict: bool) -> object:
    """Split lines that have several words or senders. `check_value` reports anything else."""
    splitters = _STRICT_SPLITTERS if is_strict else _SPLITTERS
    split = splitters.get(key.item_spec.value_format) if key.item_spec else None
    if split is None or _is_empty(value):
        return value
    lines: list[Any] = value if isinstance(value, list) else [value]
    if not all(isinstance(line, str) and len(line) <= _MAX_PASTED_CHARS for line in lines):
        return value
    return [entry for line in lines for entry in split(line) if not _is_empty(entry)]


def _split_url(text: str) -> tuple[str, str]:
    """Split a URL into origin and remainder; the scheme defaults to HTTPS for non-local hosts."""
    match = _URL.fullmatch(text)
    if match is None:
        return text, ""
    is_local = re.fullmatch(r"(?i)(localhost|127\.0\.0\.1|\[::1\])(:\d+)?", match["host"])
    if not (match["scheme"] or is_local or "." in match["host"]):
        return text, ""  # a single word
    scheme = match["scheme"] or ("http" if is_local else "https")
    return formats.ORIGIN.normalize(f"{scheme}://{match['host']}"), match["rest"]


def _parse_site_origin(text: str) -> str:
    origin = formats.SITE_ORIGIN.normalize(text)
    return origin if formats.is_app_origin(origin) else _split_url(text)[0]


def _parse_url(text: str) -> str:
    origin, rest = _split_url(text)
    return origin + quote(rest, safe=_URL_PUNCTUATION)


def _parse_page_prefix(text: str) -> str:
    """Accept ``pricing``, ``/pricing/*``, ``index.php?page=1`` and ``shop.example/pricing``."""
    text = text.removesuffix("*").removesuffix("#")
    if "://" in _split_url(text)[0] and not text.startswith("/") and not _FILE_NAME.match(text):
        return _parse_url(text)
    return quote("/" + text.removeprefix("/"), safe=_URL_PUNCTUATION + "'()") if text else text


def parse_mail_server(text: str, scheme: str, default_port: int) -> str:
    server = text.lower().removeprefix(f"{scheme}://").removesuffix("/")
    return server if ":" in server else f"{server}:{default_port}"


_SPLITTERS: dict[formats.ValueFormat | None, Callable[[str], list[str]]] = {
    formats.WORD: split_words,
    formats.SENDER: split_senders,
}
_STRICT_SPLITTERS = _SPLITTERS | {formats.WORD: split_words_strictly}
_PARSERS: dict[formats.ValueFormat | None, Callable[[str], str]] = {
    formats.ORIGIN: lambda text: _split_url(text)[0],
    formats.SITE_ORIGIN: _parse_site_origin,
    formats.HTTP_URL: _parse_url,
    formats.IMAGE_URL: _parse_url,
    formats.LINK_URL: _parse_url,
    formats.ISSUER: _parse_url,
    formats.PAGE_PREFIX: _parse_page_prefix,
    formats.HOST_PORT: lambda text: parse_mail_server(text, "smtp", 587),
    formats.SHIFTS: normalize_hours,
    formats.TITLE: one_line,
    formats.TEXT: one_line,
}
