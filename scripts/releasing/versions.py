"""The places in the source that name the version."""

import re
import runpy
from datetime import date
from pathlib import Path

from click import ClickException
from packaging.version import Version

VERSION_FILE = "zmqchat/__init__.py"
NUMBER = "(0|[1-9][0-9]{0,3})"


def parse_version(text: str) -> Version:
    if not re.fullmatch(rf"{NUMBER}\.{NUMBER}\.{NUMBER}", text):
        raise ValueError(f"expected three numbers such as 1.2.0, not {text!r}")
    return Version(text)


def read_version(source: Path) -> Version:
    return Version(runpy.run_path(str(source / VERSION_FILE))["__version__"])


def write_version(source: Path, version: Version, day: date) -> None:
    """Update the package, the changelog, the supported versions and the manual's commands."""
    current = read_version(source)
    if version <= current:
        raise ClickException(f"the source is at {current}: choose a higher version")
    _replace(source / VERSION_FILE, r'(?<=^__version__ = ")[^"]+', str(version), "__version__")
    _replace(
        source / "CHANGELOG.md",
        r"^## Unreleased$(?!\s*(^## |\Z))",
        f"## {version} - {day}",
        "section '## Unreleased' that lists the changes",
    )
    _replace(
        source / "SECURITY.md",
        r"^Only .+ is supported\b.*$",
        f"Only the newest release of {version.major}.{version.minor} is supported.",
        "line 'Only ... is supported'",
    )
    for page in (source / "README.md", *source.glob("docs/**/*.md")):
        text = page.read_text("utf-8")
        text = text.replace(f"zmqchat-{current.base_version}", f"zmqchat-{version}")
        page.write_text(text, "utf-8")


def _replace(file: Path, pattern: str, replacement: str, expected: str) -> None:
    text, count = re.subn(pattern, replacement, file.read_text("utf-8"), flags=re.MULTILINE)
    if count != 1:
        raise ClickException(f"{file.name} needs exactly one {expected}")
    file.write_text(text, "utf-8")
