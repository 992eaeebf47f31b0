"""Reads YAML files, and reports syntax errors in one line with position and cause.

YAML guesses the type of a value from its spelling. Values are therefore returned as `Scalar`
objects, which `scalars` converts by the schema.
"""

import dataclasses
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any, NamedTuple, override

import yaml

from zmqchat.config.text_file import MAX_FILE_BYTES, decode, read_limited
from zmqchat.errors import ConfigError
from zmqchat.file_access import describe_os_error

MAX_DEPTH = 20  # maximum nesting of lists and mappings; the schema needs 6
MAX_VALUES = 100_000  # keys and values, counting those that aliases repeat
_MAX_GUESSED_CHARS = 100  # YAML needs quadratic time to convert 1:1:1:… to a number
_MAX_TYPO_COLUMN = 1000
_REPLACEMENT_CHAR = "\ufffd"  # replaces a byte that could not be decoded
_TEXT_TAG = "tag:yaml.org,2002:str"
_HASH_TEXT = re.compile(r"[ \t]+(#[^\s#][^\r\n]*)")  # a comment would have a space after the #

# Typos that the YAML parser misinterprets, or reports on a later line.
_KEY = r"^[\s-]*[A-Za-z_]+"
WIDE_SPACE = "found a full-width space (U+3000); type a plain one"
_TYPOS = (
    (
        re.compile(rf"{_KEY}(?P<at>：)"),
        "found a full-width colon; type a plain one, and a space after it",
    ),
    (re.compile(rf"{_KEY}:(?P<at>[^\s/:\d])"), "no space after the colon"),
    (
        re.compile(rf"(?:{_KEY}:|^ *)(?P<at>[\u00a0\u2000-\u200b\u202f\ufeff])"),
        "found a no-break space",
    ),
    (re.compile(rf"(?:{_KEY}:|^ *)(?P<at>\u3000)"), WIDE_SPACE),
    (re.compile(r"^ *(?P<at>\t)"), "found a tab; indent with spaces"),
    (re.compile(r"^(?P<at>```)"), "found a Markdown fence; delete the lines with ```"),
    (re.compile(rf"{_KEY}: *(?P<at>[“”„‘’])"), "found a typographic quote; type a plain one"),
    (re.compile(rf"{_KEY}: +(?P<at>{{)\w+}}"), "put a text that starts with { in quotes"),
    (
        re.compile(r".*[{,] *\w+: +(?P<at>#)\w+ *[,}]"),
        "put a value that starts with # in quotes",
    ),
)
# Signs of Chinese and Japanese keyboards. A text may contain them, so they only explain an error.
_WIDE_SIGNS = (
    (re.compile(r"(?:.*?[\s\]}\"'])??(?P<at>＃)"), "found a full-width ＃; type a plain #"),
    (re.compile(r"(?:.*?[\]}\"',]|\s*-)(?P<at>\u3000)"), WIDE_SPACE),
    (
        re.compile(r"[^{\[]*[{\[].*?(?P<at>[，、])\s*(?:[A-Za-z_-]+[:：]|[{\"'])"),
        "found a full-width comma; type a plain one",
    ),
)
# Values such as *:8001, *.example.com, @example.com and [::1]:8001, which YAML reads as syntax.
_UNQUOTED = re.compile(r"(?:: |- |[\[,]) *(?P<value>(?:[*@%`]|\[[0-9A-Fa-f:]+\]:\d)[^\s,\]}]*)")


@dataclasses.dataclass(frozen=True)
class Scalar:
    """A key or a single value, as written in the file."""

    text: str
    guess: object = dataclasses.field(compare=False)  # the value by the rules of YAML 1.1
    line: int = dataclasses.field(compare=False)
    comment: str = dataclasses.field(compare=False)  # if it may be meant as part of the value
    is_plain: bool = dataclasses.field(compare=False)  # without quotes

    def __repr__(self) -> str:
        return self.text


class _Size(NamedTuple):
    values: int
    chars: int
    depth: int


class _Loader(yaml.SafeLoader):
    """A safe loader that also rejects duplicate keys, oversized content and undecodable values."""

    def __init__(self, text: str) -> None:
        super().__init__(text)
        self._text = text
        # The limits are meant for aliases. A large export can exceed them without any.
        self._max_values = max(MAX_VALUES, 2 * min(text.count("\n"), 2 * MAX_VALUES))
        self._max_chars = max(MAX_FILE_BYTES, len(text))
        self._depth = self._deepest = self._values = self._chars = 0
        self._anchor_sizes: dict[str, _Size] = {}

    @override
    def compose_node(self, parent: yaml.Node | None, index: yaml.Node | int | None) -> yaml.Node:
        """Build a node. An alias counts as a copy, since later steps treat it as one."""
        event = self.peek_event()  # type: ignore[no-untyped-call]
        if isinstance(event, yaml.AliasEvent):
            node = super().compose_node(parent, index)
            if (size := self._anchor_sizes.get(event.anchor or "")) is None:
                raise _error(f"the alias *{event.anchor} contains itself", event.start_mark)
            self._count(size, event.start_mark)
            return node
        values, chars, deepest = self._values, self._chars, self._deepest
        self._deepest = 0
        self._count(_Size(1, len(getattr(event, "value", "")), 0), event.start_mark)
        self._depth += 1
        node = super().compose_node(parent, index)
        self._depth -= 1
        if event.anchor is not None:
            self._anchor_sizes[event.anchor] = _Size(
                self._values - values, self._chars - chars, self._deepest - self._depth
            )
        self._deepest = max(deepest, self._deepest)
        return node

    def _count(self, size: _Size, mark: Any) -> None:
        self._values += size.values
        self._chars += size.chars
        self._deepest = max(self._deepest, self._depth + size.depth)
        if self._deepest > MAX_DEPTH:
            raise _error(f"nested more than {MAX_DEPTH} levels deep", mark)
        if self._values > self._max_values:
            raise _error(f"more than {self._max_values:,} keys and values, counting aliases", mark)
        if self._chars > self._max_chars:
            raise _error(f"more than {self._max_chars:,} characters, counting aliases", mark)

    @override
    def construct_object(self, node: yaml.Node, deep: bool = False) -> Any:
        if not isinstance(node, yaml.ScalarNode):
            return super().construct_object(node, deep)
        # JSON writes an emoji as two escapes, which YAML does not join.
        text = node.value.encode("utf-16", "surrogatepass").decode("utf-16", "replace")
        if _REPLACEMENT_CHAR in text:
            raise _error("a character is not UTF-8; save the file as UTF-8", node.start_mark)
        comment = None if node.style else _HASH_TEXT.match(self._text, node.end_mark.index)
        guess, line = self._guess(node, text), node.start_mark.line + 1
        return Scalar(text, guess, line, comment[1] if comment else "", not node.style)

    def _guess(self, node: yaml.ScalarNode, text: str) -> object:
        if node.tag == _TEXT_TAG or len(text) > _MAX_GUESSED_CHARS or text in ("=", "<<"):
            return text
        try:
            return self.yaml_constructors.get(node.tag, _Loader.construct_undefined)(self, node)
        except ValueError, LookupError, AttributeError:  # such as the date 2024-13-32
            return text

    @override
    def construct_mapping(self, node: yaml.MappingNode, deep: bool = False) -> dict[Any, Any]:
        """Build a mapping; the plain loader would silently keep the last duplicate key."""
        lines: dict[str, int] = {}
        for key, _ in node.value:
            if not isinstance(key, yaml.ScalarNode):
                continue  # rejected below
            if (name := key.value) in lines:
                problem = f"duplicate key {name}, first defined on line {lines[name]}"
                raise _error(problem, key.start_mark)
            lines[name] = key.start_mark.line + 1
        return super().construct_mapping(node, deep)


def _error(problem: str, mark: Any) -> yaml.MarkedYAMLError:
    return yaml.MarkedYAMLError(problem=problem, problem_mark=mark)


def read_yaml(path: Path, max_bytes: int = MAX_FILE_BYTES) -> object:
    """Return a file's mappings, lists and scalars; raise `ConfigError` with line and cause."""
    try:
        data = read_limited(path, max_bytes)
    except OSError as error:
        raise ConfigError(f"{path}: cannot be read: {describe_os_error(error)}") from error
    # A comment may be in any code page; a value that cannot be decoded is rejected.
    return parse_yaml(decode(data, errors="replace"), str(path))


def parse_yaml(text: str, source: str) -> object:
    """Like `read_yaml`, for a text. Errors start with ``source``."""
    try:
        raw: object = yaml.load(text, _Loader)  # noqa: S506 - a safe loader
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        position = f"{_error_position(text, error)}: " if mark else ""
        cause = " ".join(", ".join(filter(None, [error.context, error.problem])).split())
        if "expected <block end>" in cause:
            cause = "unexpected text; check the indentation and the quotes"
        if unquoted := _describe_unquoted(text, error):
            raise ConfigError(f"{source}: {unquoted}") from error
        problem = f"{position}{cause}"
        if typo := _find_typo(text) or _find_wide_sign(text, error):
            # A match on another line may just be part of a string value.
            is_cause = mark is not None and typo.startswith(f"line {mark.line + 1},")
            problem = typo if is_cause else f"{typo}; or {problem}"
        raise ConfigError(f"{source}: {problem}") from error
    except yaml.reader.ReaderError as error:
        line = text.count("\n", 0, error.position) + 1
        raise ConfigError(
            f"{source}: line {line}: not YAML: character U+{error.character:04X} is not allowed;"
            " save the file as UTF-8"
        ) from error
    except (yaml.YAMLError, ValueError, OverflowError) as error:  # e.g. the escape \UFFFFFFFF
        raise ConfigError(f"{source}: not YAML: {' '.join(str(error).split())}") from error
    if not isinstance(raw, dict) and (typo := _find_typo(text)):
        raise ConfigError(f"{source}: {typo}")
    return raw


def _describe_unquoted(text: str, error: yaml.MarkedYAMLError) -> str | None:
    """Advise quotes if the syntax error is inside a value that needs them."""
    mark = error.problem_mark
    if mark is None or not isinstance(error, yaml.scanner.ScannerError | yaml.parser.ParserError):
        return None
    line_start = mark.index - mark.column
    for match in _UNQUOTED.finditer(text, line_start):
        start = match.start("value")
        if start <= mark.index <= match.end():
            position = f"line {mark.line + 1}, column {start - line_start + 1}"
            return f"{position}: put a value that starts with {text[start]} in quotes"
    return None


def _error_position(text: str, error: yaml.MarkedYAMLError) -> str:
    """Return the position of an error; the parser may report it on a line after its cause."""
    mark, start = error.problem_mark or error.context_mark, error.context_mark
    assert mark is not None  # noqa: S101 - the caller has checked it
    current_line = mark.line + 1
    lines = text.splitlines()
    content_lines = [
        number for number, line in enumerate(lines[: current_line - 1], 1) if _has_content(line)
    ]
    previous_line = content_lines[-1] if content_lines else current_line
    if (
        "simple key" in (error.context or "")
        and start is not None
        and start.line + 1 < current_line
    ):
        return f"line {start.line + 1}"  # a key without a colon
    is_at_line_start = current_line > len(lines) or not lines[current_line - 1][
        : mark.column
    ].strip(" -")
    # PyYAML calls bracketed lists and mappings "flow" collections.
    has_unclosed_bracket = is_at_line_start and "flow" in (error.context or "")
    # If a key has no colon, the parser joins it to the key on the next line.
    is_joined = "mapping values are not allowed" in (error.problem or "")
    if (
        has_unclosed_bracket or (is_joined and ":" not in lines[previous_line - 1])
    ) and previous_line < current_line:
        return f"line {previous_line} or {current_line}"
    return f"line {current_line}, column {mark.column + 1}"


def _has_content(line: str) -> bool:
    return line.strip() != "" and not line.lstrip().startswith("#")


def _find_typo(text: str) -> str | None:
    """Return the first typo that may be the cause of an error."""
    for number, line in enumerate(text.splitlines(), 1):
        if typo := find_typo_in_line(line):
            return f"line {number}, column {typo[0]}: {typo[1]}"
    return None


def _find_wide_sign(text: str, error: yaml.MarkedYAMLError) -> str | None:
    """Return a full-width sign on the line of an error, or on one of the two above it."""
    mark = error.problem_mark or error.context_mark
    lines = enumerate(text.splitlines()[: mark.line + 1 if mark else 0], 1)
    for number, line in reversed([one for one in lines if _has_content(one[1])][-3:]):
        if typo := find_typo_in_line(line[:_MAX_TYPO_COLUMN], _WIDE_SIGNS):
            return f"line {number}, column {typo[0]}: {typo[1]}"
    return None


def find_typo_in_line(
    line: str, typos: Iterable[tuple[re.Pattern[str], str]] = _TYPOS
) -> tuple[int, str] | None:
    """Return the column and a description of the first typo."""
    for pattern, problem in typos:
        if match := pattern.match(line):
            return match.start("at") + 1, problem
    return None
