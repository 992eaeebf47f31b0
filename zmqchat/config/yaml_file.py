"""Reads YAML files, and reports syntax errors in one line with position and cause."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import yaml

from zmqchat.config.text_file import decode
from zmqchat.errors import ConfigError
from zmqchat.file_access import describe_os_error

_MAX_DEPTH = 20  # maximum nesting of lists and mappings; the schema needs 5
_REPLACEMENT_CHAR = "\ufffd"  # replaces a byte that could not be decoded

# Typos that the YAML parser misinterprets, or reports on a later line.
_KEY = r"^[\s-]*[A-Za-z_]+"
_TYPOS = (
    (
        re.compile(rf"{_KEY}(?P<at>：)"),
        "found a full-width colon; type a plain one, and a space after it",
    ),
    (re.compile(rf"{_KEY}:(?P<at>[^\s/:\d])"), "no space after the colon"),
    (
        re.compile(rf"{_KEY}:(?P<at>[\u00a0\u2000-\u200b\u202f\u3000\ufeff])"),
        "found a no-break space",
    ),
    (re.compile(r"^ *(?P<at>[\u00a0\u2000-\u200b\u202f\u3000\ufeff])"), "found a no-break space"),
    (re.compile(r"^ *(?P<at>\t)"), "found a tab; indent with spaces"),
    (re.compile(rf"{_KEY}: *(?P<at>[“”„‘’])"), "found a typographic quote; type a plain one"),
)


class _Loader(yaml.SafeLoader):
    """A safe loader that also rejects duplicate keys, deep nesting and undecodable values."""

    depth = 0

    def compose_node(self, parent: yaml.Node | None, index: int) -> yaml.Node | None:
        """Build a node, limiting its depth so that Python's recursion limit is never reached."""
        if self.depth > _MAX_DEPTH:
            raise yaml.composer.ComposerError(
                problem=f"nested more than {_MAX_DEPTH} levels deep",
                problem_mark=self.peek_event().start_mark,  # type: ignore[no-untyped-call]
            )
        self.depth += 1
        node: yaml.Node | None = super().compose_node(parent, index)
        self.depth -= 1
        if isinstance(node, yaml.ScalarNode) and _REPLACEMENT_CHAR in node.value:
            raise yaml.composer.ComposerError(
                problem="a character is not UTF-8; save the file as UTF-8",
                problem_mark=node.start_mark,
            )
        return node

    def construct_mapping(self, node: yaml.MappingNode, deep: bool = False) -> dict[Any, Any]:
        """Build a mapping; the plain loader would silently keep the last duplicate key."""
        lines: dict[str, int] = {}
        for key, _ in node.value:
            if (name := str(key.value)) in lines:
                raise yaml.constructor.ConstructorError(
                    problem=f"duplicate key {name}, first defined on line {lines[name]}",
                    problem_mark=key.start_mark,
                )
            lines[name] = key.start_mark.line + 1
        return super().construct_mapping(node, deep)


class _StrictLoader(_Loader):
    """Also rejects two YAML pitfalls: empty values, and numbers with a leading zero."""

    def construct_scalar(self, node: yaml.ScalarNode | yaml.MappingNode) -> str:
        if node.tag.endswith(":null") and not node.value:
            problem = "no value; quote a value that starts with #, or write null to reset it"
        elif node.tag.endswith(":int") and re.match(r"0\d", node.value):
            problem = f"YAML reads {node.value} as an octal number; remove the zero, or quote it"
        else:
            return str(super().construct_scalar(node))
        raise yaml.constructor.ConstructorError(problem=problem, problem_mark=node.start_mark)


def read_yaml(path: Path, *, strict: bool = False) -> object:
    """Return the content of a YAML file; raise `ConfigError` with the line and the cause."""
    try:
        # A comment may be in any code page; a value that cannot be decoded is rejected.
        text = decode(path.read_bytes(), errors="replace")
    except OSError as error:
        raise ConfigError(f"{path}: cannot be read: {describe_os_error(error)}") from error
    loader = _StrictLoader if strict else _Loader
    try:
        raw: object = yaml.load(text, loader)  # nosec B506 # noqa: S506 - a safe loader
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        position = f"{_error_position(text, error)}: " if mark else ""
        cause = " ".join(", ".join(filter(None, [error.context, error.problem])).split())
        if "expected <block end>" in cause:
            cause = "unexpected text; check the indentation and the quotes"
        problem = f"{position}{cause}"
        if typo := _find_typo(text):
            # A match on another line may just be part of a string value.
            is_cause = mark is not None and typo.startswith(f"line {mark.line + 1},")
            problem = typo if is_cause else f"{typo}; or {problem}"
        raise ConfigError(f"{path}: {problem}") from error
    except yaml.reader.ReaderError as error:
        line = text.count("\n", 0, error.position) + 1
        raise ConfigError(
            f"{path}: line {line}: not YAML: character U+{error.character:04X} is not allowed;"
            " save the file as UTF-8"
        ) from error
    except (yaml.YAMLError, ValueError) as error:  # ValueError: an invalid date, e.g. 2024-13-32
        raise ConfigError(f"{path}: not YAML: {' '.join(str(error).split())}") from error
    if not isinstance(raw, dict) and (typo := _find_typo(text)):
        raise ConfigError(f"{path}: {typo}")
    return raw


def _error_position(text: str, error: yaml.MarkedYAMLError) -> str:
    """Return the position of an error; the parser may report it on a line after its cause."""
    mark, start = error.problem_mark or error.context_mark, error.context_mark
    assert mark is not None  # nosec B101 # noqa: S101 - the caller has checked it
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
        for pattern, problem in _TYPOS:
            if match := pattern.match(line):
                return f"line {number}, column {match.start('at') + 1}: {problem}"
    return None
