"""Generates docs/openapi.json and docs/reference/rest.md from the `operation` declarations."""

from __future__ import annotations

from pathlib import Path

from scripts.reference import rest
from zmqchat.features.installed import ROUTES
from zmqchat.web.openapi import render

FILE = Path(__file__).parents[2] / "docs" / "openapi.json"


def text() -> str:
    """Return the contents of docs/openapi.json."""
    return render(ROUTES)


if __name__ == "__main__":
    FILE.write_text(text())
    rest.FILE.write_text(rest.text())
