"""Finds the declarations of features that every process must apply, not only a node.

They are found by file name, as migrations are. No caller can then forget to pass them, and a
command loads only these small modules instead of every feature.
"""

import functools
from importlib import import_module
from pathlib import Path
from typing import Any

_FEATURES = Path(__file__).parents[1] / "features"


@functools.cache
def find_declared(module: str, name: str) -> tuple[Any, ...]:
    """Return ``name`` from each ``features/*/MODULE.py`` that defines it, ordered by folder."""
    folders = sorted(file.parent.name for file in _FEATURES.glob(f"*/{module}.py"))
    modules = (import_module(f"zmqchat.features.{folder}.{module}") for folder in folders)
    return tuple(getattr(one, name) for one in modules if hasattr(one, name))
