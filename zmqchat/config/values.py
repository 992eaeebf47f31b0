"""Normalizes and validates values by the definition of their key; see `key_specs`."""

import datetime
import difflib
import re
from collections.abc import Iterator
from typing import Any, Literal, get_args, get_origin

import msgspec

from zmqchat.config.database_url import PASSWORD_OPTION
from zmqchat.config.key_specs import KeySpec, section_keys

_MAX_SHOWN_CHARS = 80
_MAX_SUGGESTIONS = 3
_SECRET = re.compile(
    r"(?<=://)(?:[^/]*:.*|[^/]*)(?=@)"  # a URL's credentials; a password may contain any sign
    r"|(?<=:).*(?=@(?:tcp|unix)\()"  # the password in a connection string for Go
    rf"|{PASSWORD_OPTION.pattern}.*"
    r"|[0-9A-Fa-f]{64}",  # a mesh key
    re.DOTALL,
)


def normalize(value: Any, key: KeySpec) -> Any:
    """Normalize a value, and any nested values, according to the key's definition.

    Invalid values are not changed; `find_errors` reports them.
    """
    if key.is_section and isinstance(value, dict):
        specs = section_keys(key.value_type)
        return {
            name: normalize(item, specs[name]) if name in specs else item
            for name, item in value.items()
        }
    if key.item_spec is not None and isinstance(value, list):
        return [normalize(item, key.item_spec) for item in value]
    if key.is_map and isinstance(value, dict):
        texts = {
            normalize(tag, key.name_spec): normalize(text, key.entry_spec)
            for tag, text in value.items()
        }
        return {tag: text for tag, text in texts.items() if text != ""}
    if get_origin(key.value_type) is Literal:
        # YAML parses `off` as false.
        word = "off" if value is False else value.strip().lower() if isinstance(value, str) else ""
        return next(
            (option for option in get_args(key.value_type) if option.lower() == word), value
        )
    if key.value_format is None:
        return value
    if isinstance(value, datetime.date):  # YAML parses unquoted dates
        value = value.isoformat()
    return key.value_format.normalize(value) if isinstance(value, str) else value


def find_errors(value: object, key: KeySpec, path: str) -> Iterator[str]:
    """Yield the errors in a key's value, including any nested values."""
    if key.is_section and isinstance(value, dict):
        yield from _section_errors(value, section_keys(key.value_type), f"{path}." if path else "")
    elif key.item_spec is not None and isinstance(value, list):
        for index, item in enumerate(value):
            yield from find_errors(item, key.item_spec, f"{path}[{index}]")
    elif key.is_map and isinstance(value, dict):
        for tag, text in value.items():
            yield from find_errors(tag, key.name_spec, path)
            yield from find_errors(text, key.entry_spec, f"{path}.{format_value(tag)}")
    elif not is_valid(value, key):
        advice = _quoting_hint(value, key)
        # Also hide a secret that was given as a single value where a list is expected.
        value_format = (key.item_spec or key).value_format
        is_secret = (
            value_format is not None and value_format.secret and isinstance(value, str | int)
        )
        actual = f"{len(str(value))} characters" if is_secret else format_value(value)
        yield f"{path}: expected {key.expected}, got {actual}{advice}"


def _quoting_hint(value: object, key: KeySpec) -> str:
    is_placeholder = isinstance(value, dict) and list(value.values()) == [None]  # such as {name}
    return "; put it in quotes" if is_placeholder and key.value_format is not None else ""


def _nest(path: str, value: object) -> str:
    """Write a dotted key as YAML. Any value but a boolean may be a secret."""
    shown = format_value(value) if isinstance(value, bool) else "..."
    return path.replace(".", ": {") + f": {shown}" + "}" * path.count(".")


def _find_nested(name: str, specs: dict[str, KeySpec]) -> list[str]:
    """Return the dotted paths of the keys with this name, one level further down."""
    nested = {
        (f"{one}[]" if key.item_spec else one): key.item_spec or key for one, key in specs.items()
    }
    return [
        f"{path}.{name}"
        for path, key in nested.items()
        if key.is_section and name in section_keys(key.value_type)
    ]


def _section_errors(
    values: dict[Any, Any], specs: dict[str, KeySpec], prefix: str
) -> Iterator[str]:
    suggested = set()
    for name, value in values.items():
        if name in specs:
            yield from find_errors(value, specs[name], f"{prefix}{name}")
            continue
        matches = difflib.get_close_matches(str(name), specs, n=1, cutoff=0.7)
        suggested.update(matches)
        advice = f"did you mean {matches[0]}?" if matches else f"expected one of {', '.join(specs)}"
        if not matches and 0 < len(paths := _find_nested(str(name), specs)) <= _MAX_SUGGESTIONS:
            advice = f"did you mean {' or '.join(prefix + path for path in paths)}?"
        if "." in str(name) and str(name).partition(".")[0] in specs:
            advice = f"write it as {_nest(format_value(name), value)}"
        yield f"{prefix}{format_value(name)}: unknown key; {advice}"
    for name, key in specs.items():
        if key.required and name not in values and name not in suggested:
            yield f"{prefix}{name}: missing; expected {key.expected}"


def is_valid(value: object, key: KeySpec) -> bool:
    """Whether a single value, as opposed to a section or a list, is valid for the key."""
    if key.is_section or key.item_spec is not None:
        return value is None and key.default is None
    try:
        msgspec.convert(value, key.value_type, strict=True)
    except msgspec.ValidationError:
        return False
    if key.range is not None and isinstance(value, int | float):
        return key.range[0] <= value <= key.range[1]  # false for NaN
    return (
        key.value_format is None or not isinstance(value, str) or key.value_format.is_valid(value)
    )


def format_value(value: object) -> str:
    """Format a value for an error: one short line, without secrets."""
    if isinstance(value, dict | list):
        return "a list" if isinstance(value, list) else "a mapping"
    if value is None or isinstance(value, bool):
        return {None: "nothing", True: "true", False: "false"}[value]
    text = _SECRET.sub("***", str(value))
    if len(text) > _MAX_SHOWN_CHARS:
        text = f"{text[:_MAX_SHOWN_CHARS]}…"
    return text if text == text.strip() != "" and text.isprintable() else repr(text)
