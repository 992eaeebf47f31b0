"""The order of the page folders: who may import whom, in scripts, JSDoc types, styles and HTML."""

import functools
import re
from graphlib import TopologicalSorter
from pathlib import Path

import pytest

from zmqchat.web.assets.bundle import PAGES_DIR

# Each of these folders imports only from those before it. Every page may import from all of them.
SHARED = ("client", "styles", "ui", "net", "compose", "chat", "shell")
# The pages that build on other pages.
BUILDS_ON = {
    "framed": {"customer"},
    "mail": {"customer"},
    "no-site": {"customer"},
    "not-found": {"customer"},
    "preview": {"customer", "framed", "widget"},
    "read-log": {"settings"},
    "settings": {"customer", "profile", "team"},
    "welcome": {"settings"},
    "widget": {"customer"},
}
MAX_COMPONENT_IMPORTERS = 71  # lower it when a module stops importing desk/components.js

RELATIVE = re.compile(
    r'(?:\bfrom |\bimport[ (]|\{% (?:extends|include) )"([\w./-]+\.(?:js|css|html))"'
)
LINKED = re.compile(r'"/pages/\{\{ version \}\}/([\w/-]+\.css)"')
SOURCES = sorted(path for path in PAGES_DIR.rglob("*") if path.suffix in {".js", ".css", ".html"})


@functools.cache
def references() -> list[tuple[Path, Path]]:
    """Return each file with each file that it refers to, relative to the pages' folder."""
    found = []
    for path in SOURCES:
        text = path.read_text(encoding="utf-8")
        targets = [(path.parent / name).resolve() for name in RELATIVE.findall(text)]
        for target in targets + [PAGES_DIR / name for name in LINKED.findall(text)]:
            assert target.is_file(), f"{path} refers to {target}, which does not exist"
            found.append((path.relative_to(PAGES_DIR), target.relative_to(PAGES_DIR)))
    return found


def may_import(folder: str, other: str) -> bool:
    if folder in SHARED:
        return other in SHARED[: SHARED.index(folder) + 1]
    return other in {folder, *SHARED, *BUILDS_ON.get(folder, ())}


def test_folders_import_only_from_earlier_ones() -> None:
    upward = [
        f"{path} imports {target}"
        for path, target in references()
        if not may_import(path.parts[0], target.parts[0])
    ]
    assert upward == []


@pytest.mark.long
def test_pages_build_on_each_other_as_listed_and_without_a_cycle() -> None:
    used = {(path.parts[0], target.parts[0]) for path, target in references()}
    assert {(page, other) for page, others in BUILDS_ON.items() for other in others} <= used
    TopologicalSorter(BUILDS_ON).prepare()


def test_every_stylesheet_is_used() -> None:
    used = {PAGES_DIR / target for _, target in references()}
    used.add(PAGES_DIR / "widget/widget-card.css")  # see widget_bundle.py
    assert {path for path in SOURCES if path.suffix == ".css"} - used == set()


def test_no_further_module_imports_the_desk_components() -> None:
    importers = {path for path, target in references() if target == Path("desk/components.js")}
    advice = "new desk code takes what it needs as arguments, like desk/letters/state/"
    assert 0 < len(importers) <= MAX_COMPONENT_IMPORTERS, advice
