"""Generates docs/openapi.json from the `operation` declarations."""

from pathlib import Path

from zmqchat.features.installed import ROUTES
from zmqchat.web.openapi import render

FILE = Path(__file__).parents[2] / "docs" / "openapi.json"


def text() -> str:
    """Return the contents of docs/openapi.json."""
    return render(ROUTES)
