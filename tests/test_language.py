"""Texts for users and developers are in standard technical English, without unusual phrases."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parent.parent

CHECKED = [
    "zmqchat",
    "tests",
    "scripts",
    "docs",
    "README.md",
    "ARCHITECTURE.md",
    "CONTRIBUTING.md",
    "CHANGELOG.md",
]
SUFFIXES = {".py", ".js", ".css", ".html", ".md", ".yaml", ".sh", ".conf", ".cnf", ".service"}
EXEMPT = (
    "zmqchat/store/migrations/0",  # published migrations never change
    "tests/test_language.py",
)

# Each with what to write instead.
PHRASES = {
    r"whoever|somebody|nobody": "the client, the user, the caller, no node",
    r"tells? (whether|what|how|who|when|where|why|all)": "reports, returns, shows, lists",
    r"(is|was|are) told": "receives, is notified",
    r"what is (kept|told|wrong|left|old|older|meant)": "a noun, such as data or problems",
    r"an? \w+ a (second|minute|hour|day|line)": "per",
    r"keys? of the mesh": "mesh keys",
    r"looks? after": "maintains, monitors",
    r"goes? on|going on": "continues",
    r"signs? of life": "heartbeat",
    r"shuts? \w+ out|lets? \w+ in": "disable, enable, accept, reject",
    r"(is|are) there already": "already exists",
    r"stands? (twice|in|there)": "is duplicated, is in",
    r"in force": "effective, current",
    r"for ever": "permanently",
    r"by now|anew|once more|all the same": "again, still, anyway, or nothing",
    r"any more": "no longer, or nothing",
    r"mend(s|ed)?": "fix",
    r"all is well": "no problems",
    r"of its own": "unique, separate",
    r"as (many|much|often) as (may|can) be": "the maximum",
}
ANY_PHRASE = re.compile(rf"\b(?:{'|'.join(PHRASES)})\b", re.IGNORECASE)
# Tests and docs quote texts of the pages, and tests use any words as data.
QUOTED = re.compile(r'(?<!")"[^"]+"(?!")|\*[^*]+\*')


@pytest.mark.parametrize("path", CHECKED)
def test_no_unusual_phrases(path):
    """Checks help, logs, errors, comments and docs; a failure names the alternative."""
    files = _files(ROOT / path)
    assert files
    found = [
        f"{file.relative_to(ROOT)}:{number}: {match[0]!r}, better: {_alternative(match[0])}"
        for file in files
        for number, line in enumerate(file.read_text(encoding="utf-8").splitlines(), 1)
        for match in ANY_PHRASE.finditer(line if _is_source(file) else QUOTED.sub("", line))
    ]
    assert not found, "\n".join(found)


def _files(path):
    return [
        file
        for file in (sorted(path.rglob("*")) if path.is_dir() else [path])
        if file.suffix in SUFFIXES
        and "node_modules" not in file.parts
        and not file.relative_to(ROOT).as_posix().startswith(EXEMPT)
    ]


def _is_source(file):
    return file.suffix == ".py" and file.is_relative_to(ROOT / "zmqchat")


def _alternative(text):
    return next(
        better for phrase, better in PHRASES.items() if re.fullmatch(phrase, text, re.IGNORECASE)
    )
