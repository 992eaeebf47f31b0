"""Links and references to the manual lead to a file and a heading that exist.

test_site.py checks the same pages as a website.
"""

import re
import xml.etree.ElementTree as ET
from functools import cache

import pytest

from tests.support.github_markdown import Document, resolve
from tests.support.processes import ROOT

INDEX = ROOT / "docs/README.md"
MANUAL = sorted(ROOT.glob("docs/**/*.md"))
PAGES = [*sorted(ROOT.glob("*.md")), *MANUAL]
# A path from the repository's root, in a message, a comment or an example file.
REFERENCE = re.compile(r"(?<![\w/.-])docs/[\w/@-]+\.\w+(?:#[\w-]+)?")


@cache
def read(page):
    return Document.from_markdown(page.read_text(encoding="utf-8"))


def is_broken(page, link):
    if not (target := resolve(page, link)):
        return False
    file, anchor = target
    return not file.exists() or (anchor and file in PAGES and anchor not in read(file).anchors)


def test_links_of_pages():
    links = [(page, link) for page in PAGES for link in read(page).links]
    assert len(links) > 100
    broken = [f"{page.relative_to(ROOT)}: {link}" for page, link in links if is_broken(page, link)]
    assert not broken, "\n".join(broken)


@pytest.mark.long
def test_references_in_source_and_examples():
    files = [file for name in ("zmqchat", "scripts", "docs") for file in (ROOT / name).rglob("*")]
    references = [
        (file, reference)
        for file in sorted({*files, *PAGES, ROOT / "nodes.yaml"})
        if file.is_file() and file.suffix not in {".gif", ".png", ".pyc"}
        for reference in REFERENCE.findall(file.read_text(encoding="utf-8", errors="replace"))
    ]
    assert len(references) > 50
    broken = [
        f"{file.relative_to(ROOT)}: {reference}"
        for file, reference in references
        if is_broken(ROOT / "README.md", reference)
    ]
    assert not broken, "\n".join(broken)


def test_index_lists_every_page():
    listed = {target[0] for link in read(INDEX).links if (target := resolve(INDEX, link))}
    missing = [str(page.relative_to(ROOT)) for page in set(MANUAL) - listed - {INDEX}]
    assert not missing, "list these in docs/README.md"


def test_no_page_has_a_mermaid_diagram():
    """The site would show its source: drawing it needs a script from another host."""
    pages = [page.name for page in PAGES if "```mermaid" in page.read_text(encoding="utf-8")]
    assert not pages, "draw an SVG file in docs/diagrams"


@pytest.mark.long
def test_diagrams_are_used_and_self_contained():
    used = {target[0] for page in PAGES for to in read(page).links if (target := resolve(page, to))}
    for diagram in (ROOT / "docs/diagrams").iterdir():
        source = diagram.read_text(encoding="utf-8")
        assert ET.fromstring(source).findtext("{*}title"), diagram
        assert "prefers-color-scheme: dark" in source, diagram
        assert not re.search(r"href=|@import|url\((?!#)", source), diagram
        assert diagram in used


def test_anchors_are_those_of_github():
    page = "# From 0.3 to 0.4\n## `POST /api/{user}` & *more*\n## Limits\n## Limits\n    # code"
    anchors = ["from-03-to-04", "post-apiuser--more", "limits", "limits-1"]
    assert Document.from_markdown(page).anchors == anchors
