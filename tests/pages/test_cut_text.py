"""No page cuts a pasted text silently."""

import re
from pathlib import Path

from zmqchat.web.assets.bundle import PAGES_DIR

IMPORT = re.compile(r'(?:^import|\bfrom) "(\.[^"]+)"', re.MULTILINE)
LIMIT = re.compile(r'maxlength="|\bmaxLength(:| =) ')


def list_scripts(entry: Path) -> set[Path]:
    found, pending = set(), [entry]
    while pending:
        if (script := pending.pop().resolve()) not in found and script.exists():
            found.add(script)
            pending += [script.parent / path for path in IMPORT.findall(script.read_text())]
    return found


def test_every_page_with_a_length_limit_reports_a_cut():
    checked = []
    for folder in PAGES_DIR.iterdir():
        scripts = list_scripts(folder / f"{folder.name}.js")
        if any(LIMIT.search(one.read_text()) for one in (*scripts, *folder.rglob("*.html"))):
            assert (PAGES_DIR / "ui/cut-text.js").resolve() in scripts, folder.name
            checked.append(folder.name)
    assert {"desk", "sign-in"} <= set(checked)
