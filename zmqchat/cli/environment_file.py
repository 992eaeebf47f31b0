"""Reads the file ``environment`` as systemd does, so commands see what the services see."""

import re
from pathlib import Path

from zmqchat.errors import ConfigError

# The syntax of systemd's EnvironmentFile (see its src/basic/env-file.c): a value consists of quoted
# parts followed by unquoted text, and any of them may continue on the next line.
_BLANK_OR_COMMENT = re.compile(r"\s*(?:[#;][^\r\n]*)?(?:[\r\n]|\Z)")
_ASSIGNMENT = re.compile(
    r"""\s*(?P<export>export\s+)?(?P<name>[A-Za-z_][A-Za-z0-9_]*)[ \t]*=[ \t]*
    (?P<quoted>(?:(?:'[^']*'|"(?:[^"\\]|\\.)*")[ \t]*)*)
    (?P<plain>(?![ \t'"])(?:\\.|[^\\\r\n])*?)[ \t]*(?:[\r\n]|\Z)""",
    re.DOTALL | re.VERBOSE,
)
_QUOTED = re.compile(r"""'(?P<single>[^']*)'|"(?P<double>(?:[^"\\]|\\.)*)\"""", re.DOTALL)
_ESCAPED = re.compile(r"\\(.)", re.DOTALL)


def parse_variables(
    file: Path, text: str, warnings: list[str] | None = None, *, allow_export: bool = False
) -> dict[str, str]:
    """Return the last value of each name. Messages quote no value, since it may be a secret."""
    variables, position, line = {}, 0, 1
    while position < len(text):
        match = _BLANK_OR_COMMENT.match(text, position) or _ASSIGNMENT.match(text, position)
        if match is None:
            raise ConfigError(f"{file}: line {line}: expected NAME=VALUE")
        if match.re is _ASSIGNMENT and (allow_export or not match["export"]):
            quoted = "".join(map(_unquote, _QUOTED.finditer(match["quoted"])))
            variables[match["name"]] = quoted + _ESCAPED.sub(_unescape, match["plain"])
        if warnings is not None and (surprise := _find_surprise(match, allow_export)):
            blank_lines = match[0].removesuffix(match[0].lstrip()).count("\n")
            warnings.append(f"{file}: line {line + blank_lines}: {surprise}")
        position, line = match.end(), line + match[0].count("\n")
    return variables


def _find_surprise(match: re.Match[str], allow_export: bool) -> str | None:
    """Describe how a line differs from what it would mean in a shell."""
    if match.re is _BLANK_OR_COMMENT:
        if match[0].endswith("\\\n"):
            return "before version 254, systemd also ignores the next line; remove the final \\"
    elif match["export"] and not allow_export:
        return f"{match['name']} is not set, since systemd ignores this line; remove 'export'"
    elif re.search(r"[ \t]#", match.string[match.start("plain") - 1 : match.end("plain")]):
        return (
            f"the # and the text after it are part of {match['name']};"
            " put a comment on its own line, or quote the whole value"
        )
    return None


def _unquote(part: re.Match[str]) -> str:
    if part["double"] is None:
        return part["single"]
    # As in a shell, a backslash before any other character is preserved.
    return _ESCAPED.sub(
        lambda match: _unescape(match) if match[1] in '"\\`$\n' else match[0], part["double"]
    )


def _unescape(escape: re.Match[str]) -> str:
    return "" if escape[1] in "\r\n" else escape[1]
