"""Converts the scalars of a YAML file or a variable to the types that the schema expects.

A text key gets the text as written, so `no`, `007` and `1.10` need no quotes. A number is always
decimal, although YAML reads `030` as 24 and `1:30` as 90. A value that is valid but surprising gets
a warning.
"""

import re
from pathlib import Path
from typing import Any, NamedTuple, get_args

from zmqchat.config import formats
from zmqchat.config.key_specs import KeySpec, section_keys
from zmqchat.config.opening_hours import describe_ambiguity
from zmqchat.config.schema import Config
from zmqchat.config.sections import group_chats
from zmqchat.config.text_file import MAX_FILE_BYTES
from zmqchat.config.values import format_value, is_valid, normalize
from zmqchat.config.yaml_file import WIDE_SPACE, Scalar, find_typo_in_line, parse_yaml, read_yaml
from zmqchat.errors import ConfigError

_DIGITS = "[0-9][0-9_]{0,25}"
_WHOLE_NUMBER = re.compile(rf"[+-]?{_DIGITS}")
_FRACTION = re.compile(rf"[+-]?(?:{_DIGITS}\.|(?:{_DIGITS})?\.{_DIGITS})(?:[eE][+-]?[0-9]+)?")
_UNDECODED_BYTE = re.compile(r"[\udc80-\udcff]")  # as `os.environ` represents it
# YAML starts a comment only at a plain # after a plain space.
_KEPT_COMMENT = re.compile(r"(?:(?<=[^\S \t\n])#|(?<!\S)＃).*")
_WIDE_COMMA = re.compile("[，、]")
_BOOLEANS = {"true": True, "yes": True, "on": True, "false": False, "no": False, "off": False}
# Formats in which a # or any other punctuation can be part of the value.
_FREE_TEXT = (formats.TITLE, formats.TEXT, formats.QUESTIONS, formats.ACCOUNT, formats.FILE)
_UNKNOWN_KEY = KeySpec(object)


class Document(NamedTuple):
    """The unvalidated content of a file, and warnings about values that may be misread."""

    content: Any
    warnings: list[str]


def read_document(
    file: Path, *, is_import: bool = False, max_bytes: int = MAX_FILE_BYTES
) -> Document:
    """Read a file in the layout of nodes.yaml; raise `ConfigError` if it is not valid YAML.

    In an import, an empty value is an error, since it would reset a setting.
    """
    converter = _Converter(str(file), is_import=is_import)
    return Document(
        converter.convert(read_yaml(file, max_bytes), KeySpec(Config), ""), converter.warnings
    )


def parse_variable(name: str, text: str, path: str) -> Document:
    """Convert an environment variable to the type of the key at the dotted ``path``.

    Only lists and maps are YAML, so a single value never needs quotes.
    """
    key, stripped = _find_key(KeySpec(Config), path), text.strip()
    if _UNDECODED_BYTE.search(text):
        raise ConfigError(f"{name}: expected UTF-8 text")
    if stripped == "null" and key.default is None:
        return Document(None, [])
    if (item := key.item_spec) is None and not key.is_map:
        doubt = _describe_hours(stripped, key)
        return Document(_by_type(stripped, key), [f"{name}: {doubt}"] if doubt else [])
    if item is not None and not item.is_section and not stripped.startswith(("[", "- ")):
        parts = filter(None, map(str.strip, text.split(",")))
        return Document([_by_type(part, item) for part in parts], [])
    if not isinstance(value := parse_yaml(text, name), dict if key.is_map else list):
        # The value is not shown, since it may be the secret URL of a webhook.
        form = "{name: value}" if key.is_map else "[{key: value}]"
        raise ConfigError(f"{name}: expected {key.expected} in YAML or JSON, in the form {form}")
    converter = _Converter(name, is_import=False)
    return Document(converter.convert(value, key, path), converter.warnings)


class _Converter:
    def __init__(self, source: str, *, is_import: bool) -> None:
        self.warnings: list[str] = []
        self._source = source
        self._is_import = is_import

    def convert(self, value: object, key: KeySpec, path: str) -> Any:
        if isinstance(value, Scalar):
            return self._scalar(value, key, path)
        if isinstance(value, list):
            item_key = key.item_spec or _UNKNOWN_KEY
            return [
                self.convert(item, item_key, f"{path}[{index}]") for index, item in enumerate(value)
            ]
        if not isinstance(value, dict):
            return value
        if key.is_map:
            return self._map(value, key, path)
        for name in value:
            self._check_signs(name, _UNKNOWN_KEY, path)
        return {
            name.text: self.convert(
                item, _find_key(key, name.text), f"{path}.{format_value(name.text)}"
            )
            for name, item in value.items()
        }

    def _map(self, value: dict[Scalar, object], key: KeySpec, path: str) -> dict[str, Any]:
        texts = {}
        lines: dict[str, int] = {}
        for name, text in value.items():
            # Programs that rewrite YAML turn the tag for Norwegian into false.
            written = "no" if name.guess is False else name.text
            tag = normalize(written, key.name_spec)
            text_path = f"{path}.{format_value(tag)}"
            if tag in lines:
                self._warn(name, text_path, f"replaces the text on line {lines[tag]}")
            lines[tag] = name.line
            texts[tag] = self.convert(text, key.entry_spec, text_path)
        return texts

    def _scalar(self, scalar: Scalar, key: KeySpec, path: str) -> object:
        text, guess = scalar.text, scalar.guess
        self._check_typo(scalar, key)
        self._check_signs(scalar, key, path)
        if guess is None and not text and self._is_import:
            problem = "no value; quote a value that starts with #, or write null to reset it"
            raise ConfigError(self._locate(scalar, path, problem))
        if scalar.comment and (not text or key.value_format in _FREE_TEXT):
            problem = f"{format_value(scalar.comment.strip())} is ignored as a comment"
            advice = "put the whole value in quotes, or a space after the #"
            self._warn(scalar, path, f"{problem}; {advice}")
        if guess is None or key is _UNKNOWN_KEY:
            return guess
        if key.range is not None or not is_valid(normalize(guess, key), key):
            return _by_type(text, key)
        if self._is_import and key.value_format is formats.PAGE_PREFIX:
            return guess  # parsed as in a form
        if surprise := _describe_surprise(scalar, key):
            self._warn(scalar, path, surprise)
        return guess

    def _check_typo(self, scalar: Scalar, key: KeySpec) -> None:
        """Report a key with a mistyped colon, which YAML reads as a text."""
        item = key.item_spec or key
        if (item.is_section or item.is_map) and (typo := find_typo_in_line(scalar.text)):
            raise ConfigError(f"{self._source}: line {scalar.line}: {typo[1]}")

    def _check_signs(self, scalar: Scalar, key: KeySpec, path: str) -> None:
        """Warn of the traces of a Chinese or Japanese keyboard."""
        if not scalar.is_plain:
            return
        if comment := _KEPT_COMMENT.search(scalar.text):
            cause = (
                "a full-width ＃"
                if comment[0][0] == "＃"
                else "a # after a full-width or no-break space"
            )
            problem = f"{format_value(comment[0])} is not a comment, since it starts with {cause}"
            self._warn(scalar, path, f"{problem}; type a plain space and #, or use quotes")
        elif key is _UNKNOWN_KEY and scalar.text.startswith("\u3000"):
            self._warn(scalar, path, WIDE_SPACE)
        elif _WIDE_COMMA.search(scalar.text) and not is_valid(normalize(scalar.text, key), key):
            self._warn(scalar, path, "a full-width comma separates nothing; type a plain one")

    def _warn(self, scalar: Scalar, path: str, problem: str) -> None:
        self.warnings.append(self._locate(scalar, path, problem))

    def _locate(self, scalar: Scalar, path: str, problem: str) -> str:
        parts = (self._source, f"line {scalar.line}", path.removeprefix("."), problem)
        return ": ".join(filter(None, parts))


def _find_key(key: KeySpec, path: str) -> KeySpec:
    """Find a key in a section. An import also accepts dotted paths, such as ``team.after_s``."""
    for name in path.split("."):
        keys = section_keys(key.value_type) if key.is_section else {}
        is_old_key = name == group_chats.KEY_IN_OLD_EXPORTS
        key = keys.get(group_chats.KEY if is_old_key else name, _UNKNOWN_KEY)
    return key


def _describe_surprise(scalar: Scalar, key: KeySpec) -> str | None:
    """Describe how a valid value differs from its text, if it does."""
    text, value = scalar.text.strip(), normalize(scalar.guess, key)
    if key.value_format in (formats.TITLE, formats.TEXT) and value != text:
        return f"{format_value(text)} is read as {format_value(value)}"
    if key.value_format is formats.PAGE_PREFIX and "*" in text:
        return "* is not a wildcard; a rule matches every page that starts with it"
    return _describe_hours(text, key)


def _describe_hours(text: str, key: KeySpec) -> str | None:
    """Only a warning, since a file or an export with such hours may mean them as they are read."""
    if key.value_format is formats.SHIFTS and (advice := describe_ambiguity(text)):
        return f"{format_value(text)} is read on the 24-hour clock; {advice}"
    return None


def _by_type(written: str, key: KeySpec) -> object:
    """Convert the text to the key's type; return it unchanged if that is not possible."""
    text = written.strip()
    if key.value_type in (bool, bool | None):
        return _BOOLEANS.get(text.lower(), written)
    if key.range is not None and _WHOLE_NUMBER.fullmatch(text):
        return int(text.replace("_", ""))
    if float in (key.value_type, *get_args(key.value_type)) and _FRACTION.fullmatch(text):
        return float(text.replace("_", ""))
    return written
